"""Three services, each in a correct and a buggy form. usage: bugs.py KIND correct|buggy NAME

n1 is the server, and the other nodes are its clients.
"""
import socket
import sys
import threading
import time

KIND, FORM, NAME = sys.argv[1:]
BUGGY = FORM == 'buggy'
RECORD_BYTES = 30001
PARTS = 10


def timeout_server(peer):
    while peer.recv(1):
        time.sleep(0.5)
        peer.send(b'a')


def timeout_client(peer):
    """The bug: no timeout for the reply, which a server that has lost power never sends."""
    peer.settimeout(None if BUGGY else 3)
    while peer.send(b'q') and peer.recv(1):
        print('progress')


def record(number):
    return bytes([number % 251]) * RECORD_BYTES


def short_write_server(peer):
    stream = peer.makefile('rb')
    number = 0
    while len(got := stream.read(RECORD_BYTES)) == RECORD_BYTES:
        if got != record(number):
            print('corrupt')
        number += 1
        peer.send(b'a')


def short_write_client(peer):
    """The bug: a send that succeeds is taken as complete. Records wait while the buffer is full."""
    peer.setblocking(False)
    number, rest, heard = 0, b'', time.monotonic()
    while time.monotonic() < heard + 5:
        time.sleep(0.2)
        if not rest:
            number, rest = number + 1, record(number)
        try:
            sent = peer.send(rest)
            rest = b'' if BUGGY else rest[sent:]
            if peer.recv(100):
                heard = time.monotonic()
                print('progress')
        except BlockingIOError:
            pass


def transfer_server(peer):
    for _ in range(PARTS):
        peer.sendall(b'part,')
        time.sleep(0.1)
    peer.sendall(b'end')


def transfer_client(peer):
    """The bug: an end of file is taken as the end of the transfer."""
    got = peer.makefile('rb').read()
    if BUGGY or got.endswith(b'end'):
        print('progress' if got == b'part,' * PARTS + b'end' else 'corrupt')


def session(function, peer):
    with peer:
        try:
            function(peer)
        except OSError:
            pass


if NAME == 'n1':
    listener = socket.create_server(('', 7000))
    while True:
        threading.Thread(target=session, args=(globals()[KIND + '_server'], listener.accept()[0])).start()
while True:
    time.sleep(0.2)
    try:
        session(globals()[KIND + '_client'], socket.create_connection(('n1', 7000), timeout=3))
    except OSError:
        pass
