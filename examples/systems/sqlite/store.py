#!/usr/bin/python3
"""A set in an SQLite database. usage: store.py serve FILE SYNCHRONOUS | store.py client"""
import contextlib
import json
import socket
import sqlite3
import sys
from typing import Any

INDEFINITE = 13  # Maelstrom's error code
PORT = 7000


def call(database: sqlite3.Connection, request: dict[str, Any]) -> dict[str, Any]:
    if request['type'] == 'read':
        return {'type': 'read_ok', 'value': [element for element, in database.execute('SELECT * FROM elements')]}
    database.execute('INSERT OR IGNORE INTO elements VALUES (?)', (request['element'],))
    return {'type': 'add_ok'}


def serve(path: str, synchronous: str) -> None:
    database = sqlite3.connect(path, isolation_level=None)
    database.executescript(f'PRAGMA journal_mode=WAL; PRAGMA synchronous={synchronous};'
                           'CREATE TABLE IF NOT EXISTS elements (element INTEGER PRIMARY KEY)')
    # After a kill, the log may end with a commit that is not synced. A read must not return it before it is.
    database.execute('PRAGMA wal_checkpoint')
    listener = socket.create_server(('', PORT))
    while True:
        with listener.accept()[0] as connection, contextlib.suppress(OSError, ValueError):
            connection.settimeout(0.2)
            request = json.loads(connection.makefile().readline())
            connection.sendall(json.dumps(call(database, request)).encode())


def translate() -> None:
    for line in sys.stdin:
        message = json.loads(line)
        body = message['body']
        try:
            with socket.create_connection((message['dest'], PORT), body['timeout_ms'] / 1000) as connection:
                connection.sendall(json.dumps(body).encode() + b'\n')
                reply = json.loads(connection.makefile().read())
        except (OSError, ValueError) as error:
            reply = {'type': 'error', 'code': INDEFINITE, 'text': repr(error)}
        print(json.dumps({'body': {**reply, 'in_reply_to': body['msg_id']}}), flush=True)


if sys.argv[1] == 'serve':
    serve(*sys.argv[2:])
else:
    translate()
