"""The load test repeats a mix in which TCP holds back a client's pings, but not if the server has stopped reading them."""
import socket

from help_flow import Client, Crowd, Stalled, now
from support.checks import PATIENCE_S, check, run

TIMEOUT_S = 1.5
IP_MINTTL = 21  # the socket drops each segment with a lower time to live


def stalls(server_reads, drops):
    """Whether a client that pings without reading ends the mix. `drops` names the side that loses every segment."""
    crowd = Crowd(PATIENCE_S)
    with socket.create_server(('127.0.0.1', 0)) as listener:
        client = crowd.add(Client('a deaf client', listener.getsockname()[1], TIMEOUT_S))
        server, _ = listener.accept()
    client.session, client.rate = 1, 0
    client.write()
    server.recv(1, socket.MSG_PEEK)
    server.setblocking(False)
    if drops:
        {'client': client.socket, 'server': server}[drops].setsockopt(socket.IPPROTO_IP, IP_MINTTL, 255)

    def serve():
        try:
            server.recv(1000, 0 if server_reads else socket.MSG_PEEK)
        except BlockingIOError:
            pass

    end = now() + (PATIENCE_S if server_reads and drops else 2 * TIMEOUT_S)
    try:
        crowd.run(lambda: now() > end, serve)
    except Stalled:
        return True
    finally:
        crowd.close()
        server.close()
    return False


def main(*_):
    check(stalls(server_reads=True, drops='client'), 'pings that TCP holds back were not noticed')
    check(not stalls(server_reads=True, drops=None), 'a client whose pings arrive ended the mix')
    check(not stalls(server_reads=False, drops='server'), 'a server that does not read was excused')


run(main)
