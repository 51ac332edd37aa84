"""A durable key-value server for the client of service.py. usage: store.py FOLDER log|snapshot [buggy]

The buggy log repeats a failed fsync without writing again.
The buggy snapshot is renamed without an fsync of its folder.
"""
import json
import os
import socket
import sys
import time
import zlib

BUGGY = 'buggy' in sys.argv


def insist(action, *args):
    while True:
        try:
            return action(*args)
        except OSError:
            time.sleep(0.05)


def write(file, data, offset):
    while data:
        count = os.pwrite(file, data, offset)
        data, offset = data[count:], offset + count


def record(keys):
    text = json.dumps(keys).encode()
    return b'%08x%s\n' % (zlib.crc32(text), text)


def read(name):
    """The valid records at the start of a file."""
    with open(name, 'a+b') as file:
        file.seek(0)
        records = []
        for line in file:
            if line != b'%08x%s\n' % (zlib.crc32(line[8:-1]), line[8:-1]):
                break
            records.append(line)
        return records


def replace(name, data):
    with open('new', 'wb') as file:
        file.write(data)
        file.flush()
        os.fsync(file)
    os.rename('new', name)
    if not BUGGY or name == 'log':
        os.fsync(folder)


def append(data, offset):
    write(log, data, offset)
    if BUGGY:
        insist(os.fsync, log)
    else:
        os.fsync(log)


os.chdir(sys.argv[1])
folder, kind = os.open('.', os.O_RDONLY), sys.argv[2]
records = insist(read, kind)
keys = json.loads(records[-1][8:]) if records else {}
insist(replace, kind, record(keys))  # what it has read may be only in the page cache
log, end = os.open(kind, os.O_WRONLY), len(record(keys))
with socket.create_server(('', 7000)) as listener:
    print('ready', flush=True)
    while True:
        try:
            with listener.accept()[0] as connection:
                connection.settimeout(1)
                _, body = json.loads(connection.makefile().readline())
                key = str(body['key'])
                reply = {'type': body['type'] + '_ok', 'value': keys.get(key)}
                if body['type'] == 'cas' and keys.get(key, 0) != body['from']:
                    reply.update(type='error', code=22)
                elif body['type'] != 'read':
                    keys[key] = body.get('value', body.get('to'))
                    insist(append, record(keys), end) if kind == 'log' else insist(replace, kind, record(keys))
                    end += len(record(keys))
                connection.sendall(json.dumps(reply).encode())
        except (OSError, ValueError):
            pass
