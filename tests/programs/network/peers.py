"""Two hosts under a network fault. usage: peers.py CASE c1|c2 HOST

c1 is the server at HOST. The client c2 prints "do FAULT", waits for a line of input that confirms the fault, and
finally prints "result WHAT after SECONDS". The same program runs in the simulator and on Linux.
"""
import contextlib
import errno
import select
import signal
import socket
import struct
import sys
import threading
import time

CASE, NAME, HOST = sys.argv[1:]
ADDRESS = (HOST, 7000)
TCP = socket.IPPROTO_TCP
NEVER_READS = ('killed_with_unread_input', 'reset_during_cut', 'user_timeout_of_closed_window')
began = 0.0


def do(fault):
    print('do', fault, flush=True)
    sys.stdin.readline()


def later(seconds, fault):
    threading.Timer(seconds, do, [fault]).start()


def begin():
    global began
    began = time.monotonic()


def connected(**options):
    """The server has greeted, and everything is acknowledged."""
    peer = socket.socket()
    for name, value in options.items():
        peer.setsockopt(TCP if name.startswith('TCP') else socket.SOL_SOCKET, getattr(socket, name), value)
    peer.connect(ADDRESS)
    peer.recv(5, socket.MSG_WAITALL)
    begin()
    return peer


def answer(peer):
    return peer.recv(100).decode() or 'EOF'


def with_keepalive(**options):
    return connected(SO_KEEPALIVE=1, TCP_KEEPIDLE=2, TCP_KEEPINTVL=1, TCP_KEEPCNT=2, **options)


def request(peer):
    begin()
    peer.send(b'ping')
    return answer(peer)


def dial(**options):
    begin()
    peer = socket.socket()
    for name, value in options.items():
        peer.setsockopt(TCP, getattr(socket, name), value)
    peer.connect(ADDRESS)
    return 'connected'


def killed():
    peer = connected()
    peer.send(b'ping')
    peer.recv(1, socket.MSG_PEEK)
    do('kill')
    begin()
    return answer(peer) + ' ' + answer(peer)


def killed_with_unread_input():
    peer = connected()
    peer.send(b'ping')
    time.sleep(0.2)
    do('kill')
    begin()
    return answer(peer)


def killed_while_paused():
    peer = connected()
    do('pause')
    peer.send(b'ping')
    time.sleep(0.2)
    do('kill')
    begin()
    return answer(peer)


def send_after_end_of_file():
    peer = connected()
    do('kill')
    answer(peer)
    peer.send(b'ping')
    time.sleep(0.2)
    begin()
    peer.send(b'ping')


def killed_during_cut():
    peer = connected()
    do('cut')
    do('kill')
    begin()
    later(2.4, 'heal')
    return answer(peer)


def reset_during_cut():
    """The reset is lost for good."""
    peer = connected()
    peer.send(b'ping')
    time.sleep(0.2)
    do('cut')
    do('kill')
    time.sleep(0.1)
    do('heal')
    return 'readable' if select.select([peer], [], [], 2)[0] else request(peer)


def back_off():
    peer = connected()
    do('cut')
    later(2.4, 'heal')
    return request(peer)


def rebooted_host():
    peer = connected()
    do('power')
    later(2.4, 'boot')
    return request(peer)


def dead_host():
    peer = connected()
    do('power')
    return request(peer)


def user_timeout():
    peer = connected(TCP_USER_TIMEOUT=2000)
    do('cut')
    return request(peer)


def user_timeout_of_closed_window():
    peer = connected(TCP_USER_TIMEOUT=2000)
    while True:
        peer.send(bytes(65536))


def user_timeout_of_paused_peer():
    peer = connected(TCP_USER_TIMEOUT=1000)
    do('pause')
    later(3, 'resume')
    return request(peer)


def keepalive():
    peer = with_keepalive()
    do('cut')
    return answer(peer)


def keepalive_with_user_timeout():
    peer = with_keepalive(TCP_USER_TIMEOUT=5500)
    do('cut')
    return answer(peer)


def keepalive_of_paused_peer():
    peer = with_keepalive()
    do('pause')
    return 'readable' if select.select([peer], [], [], 5)[0] else 'open'


def keepalive_of_rebooted_host():
    peer = with_keepalive()
    do('power')
    do('boot')
    return answer(peer)


def connect_during_cut():
    do('cut')
    later(0.3, 'heal')
    return dial()


def connect_during_long_cut():
    do('cut')
    later(5.7, 'heal')
    return dial()


def connect_to_dead_host():
    do('power')
    return dial()


def connect_with_few_retries():
    do('cut')
    return dial(TCP_SYNCNT=1)


def connect_with_user_timeout():
    do('cut')
    return dial(TCP_USER_TIMEOUT=1500)


def connect_to_killed():
    do('kill')
    return dial()


def full_backlog():
    do('pause')
    waiting = [socket.create_connection(ADDRESS) for _ in range(2)]
    later(1.4, 'resume')
    return f'{dial()} behind {len(waiting)}'


def short_write():
    peer = connected()
    do('cut')
    peer.setblocking(False)
    begin()
    while peer.send(bytes(30001)) == 30001:
        pass
    return 'short'


def time_wait():
    """The server does not set SO_REUSEADDR."""
    peer = connected()
    do('kill')
    answer(peer)
    peer.close()
    do('start')
    time.sleep(1)
    return dial()


def serve(peer):
    with contextlib.suppress(ConnectionError):  # a traceback would become part of the result
        peer.send(b'hello')
        while CASE not in NEVER_READS and peer.recv(100):
            peer.send(b'pong')
    signal.pause()


def server():
    listener = socket.socket()
    if 'host' in CASE:  # on Linux, a power loss is a kill whose resets are lost
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
    try:
        listener.bind(('', ADDRESS[1]))
    except OSError:
        signal.pause()
    listener.listen(1)
    print('listens', flush=True)
    while True:
        threading.Thread(target=serve, args=[listener.accept()[0]]).start()


def client():
    sys.stdin.readline()
    try:
        result = globals()[CASE]()
    except OSError as error:
        result = errno.errorcode[error.errno]
    print(f'result {result} after {time.monotonic() - began:.2f}', flush=True)
    signal.pause()


server() if NAME == 'c1' else client()
