"""A key-value server for the client of service.py, with a slot in a file for each key. usage: slots.py FOLDER [buggy]

The first slot has the size of the file. The buggy server can make that durable before the file has grown.
"""
import contextlib
import json
import os
import socket
import sys

SLOT_BYTES, FIRST_SLOTS = 512, 40


def write(slot, value):
    os.pwrite(file, json.dumps(value).encode().ljust(SLOT_BYTES), slot * SLOT_BYTES)
    os.fsync(file)


def read(slot):
    return json.loads(os.pread(file, SLOT_BYTES, slot * SLOT_BYTES).strip(b'\0') or 'null')


def grow(count, syncs):
    os.ftruncate(file, count * SLOT_BYTES)
    if syncs:
        os.fsync(file)
    write(0, count)


def serve(body):
    key = body['key']
    old = read(slots[key])[1] if key in slots else 0
    if body['type'] == 'cas' and old != body['from']:
        return {'type': 'error', 'code': 22}
    if body['type'] != 'read':
        if slots.setdefault(key, len(slots) + 1) == read(0):
            grow(read(0) + 1, syncs='buggy' not in sys.argv)
        write(slots[key], [key, body.get('value', body.get('to'))])
    return {'type': body['type'] + '_ok', 'value': old}


file = os.open(f'{sys.argv[1]}/slots', os.O_RDWR | os.O_CREAT)
os.fsync(file)  # what it reads may be only in the page cache
os.fsync(os.open(sys.argv[1], os.O_RDONLY))
if read(0) is None:
    grow(FIRST_SLOTS, syncs=True)
assert os.fstat(file).st_size >= read(0) * SLOT_BYTES, 'the file is too short'
slots = {read(slot)[0]: slot for slot in range(1, read(0)) if read(slot)}
with socket.create_server(('', 7000)) as listener:
    while True:
        with contextlib.suppress(OSError, ValueError), listener.accept()[0] as connection:
            connection.settimeout(1)
            connection.sendall(json.dumps(serve(json.loads(connection.makefile().readline())[1])).encode())
