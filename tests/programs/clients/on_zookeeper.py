"""A set whose servers keep it in ZooKeeper, for the client of service.py.

usage: on_zookeeper.py HOSTS ID form|serve|stale. With `stale`, a read trusts any ZooKeeper server.
"""
import json
import socket
import struct
import sys

CREATE, SET_DATA, GET_CHILDREN, CLOSE = 1, 5, 8, -11
NODE_EXISTS = -110
hosts, turn, mode = sys.argv[1].split(','), int(sys.argv[2]), sys.argv[3]
session = None


def text(value):
    return struct.pack('>i', len(value)) + value.encode()


def exchange(packet):
    session.sendall(struct.pack('>i', len(packet)) + packet)
    length, = struct.unpack('>i', session.recv(4, socket.MSG_WAITALL))
    reply = b''
    while len(reply) < length:
        reply += session.recv(length - len(reply)) or struct.unpack('>i', b'')
    return reply


def call(operation, body):
    global session, turn
    try:
        if session is None:
            turn += 1
            session = socket.create_connection(hosts[turn % len(hosts)].split(':'), 0.4)
            exchange(struct.pack('>iqiq', 0, 0, 10000, 0) + text('\0' * 16))
        reply = exchange(struct.pack('>ii', 1, operation) + body)
        if struct.unpack_from('>i', reply, 12)[0] not in (0, NODE_EXISTS):
            raise OSError('ZooKeeper has returned an error')
        return reply[16:]
    except (OSError, struct.error) as error:
        session = None
        raise OSError(error)


def create(path):
    call(CREATE, text(path) + text('') + struct.pack('>ii', 1, 31) + text('world') + text('anyone') + bytes(4))


def apply(body):
    if body['type'] == 'add':
        create(f'/set/{body["element"]}')
        return {'type': 'add_ok'}
    if mode != 'stale':
        call(SET_DATA, text('/set') + text('') + struct.pack('>i', -1))
    rest, values = call(GET_CHILDREN, text('/set') + b'\0')[4:], []
    while rest:
        end = 4 + struct.unpack_from('>i', rest)[0]
        values.append(int(rest[4:end]))
        rest = rest[end:]
    return {'type': 'read_ok', 'value': values}


if mode == 'form':
    sys.exit(create('/set'))
listener = socket.create_server(('', 7000))
print('ready', flush=True)
while True:
    with listener.accept()[0] as connection:
        try:
            connection.settimeout(0.4)
            connection.sendall(json.dumps(apply(json.loads(connection.makefile().readline())[1])).encode())
        except (OSError, ValueError):
            pass
