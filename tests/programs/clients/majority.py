"""A g-set on three nodes for the client of service.py. usage: majority.py NAME redials|user-timeout|keeps

Each request needs the elements of another node. The mode says what ends a connection that has no replies.
"""
import contextlib
import itertools
import json
import socket
import sys
import threading

NAME, MODE = sys.argv[1:]
elements, connections, numbers = set(), {}, itertools.count()


def exchange(peer):
    if peer not in connections:
        connections[peer] = socket.create_connection((peer, 7001), 0.2)
        if MODE == 'user-timeout':
            connections[peer].setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 90000)
    number, replies = next(numbers), b''
    try:
        connections[peer].sendall(json.dumps([number, list(elements)]).encode() + b'\n')
        while not (replies.endswith(b'\n') and b'[%d, [' % number in replies):
            if not (chunk := connections[peer].recv(65536)):
                raise ConnectionResetError
            replies += chunk
    except OSError as error:
        if MODE == 'redials' or error.errno is not None or isinstance(error, ConnectionError):
            connections.pop(peer).close()
        raise
    elements.update(json.loads(replies.splitlines()[-1])[1])


def serve_peer(connection):
    with contextlib.suppress(OSError, ValueError), connection:
        for number, values in map(json.loads, connection.makefile()):
            elements.update(values)
            connection.sendall(json.dumps([number, list(elements)]).encode() + b'\n')


def accept_peers(listener):
    while True:
        threading.Thread(target=serve_peer, args=(listener.accept()[0],)).start()


def serve(body):
    elements.update([body['element']] if 'element' in body else [])
    served = False
    for peer in 'n1', 'n2', 'n3':
        if peer != NAME:
            with contextlib.suppress(OSError):
                exchange(peer)
                served = True
    return {'type': body['type'] + '_ok', 'value': list(elements)} if served else {'type': 'error', 'code': 13}


threading.Thread(target=accept_peers, args=(socket.create_server(('', 7001)),)).start()
with socket.create_server(('', 7000)) as listener:
    while True:
        with contextlib.suppress(OSError, ValueError), listener.accept()[0] as connection:
            connection.settimeout(1)
            connection.sendall(json.dumps(serve(json.loads(connection.makefile().readline())[1])).encode())
