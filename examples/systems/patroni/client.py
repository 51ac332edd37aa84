#!/usr/bin/python3
"""A set in a table. usage: client.py SERVERS [create]. The table is created once both replicas stream."""
import json
import socket
import sys
import threading
from typing import Any

import psycopg2

UNAVAILABLE, INDEFINITE = 11, 13  # Maelstrom's error codes
cursors: dict[str, Any] = {}


def connect(first: str) -> Any:
    """The library takes the first server that accepts writes."""
    connection = psycopg2.connect(host=f'{first},{sys.argv[1]}', user='postgres', target_session_attrs='read-write',
                                  connect_timeout=2, tcp_user_timeout=1000, keepalives_idle=1, keepalives_interval=1)
    connection.autocommit = True
    return connection.cursor()


def call(cursor: Any, request: dict[str, Any]) -> dict[str, Any]:
    if request['type'] == 'read':
        cursor.execute('SELECT * FROM elements')
        return {'type': 'read_ok', 'value': [element for element, in cursor]}
    cursor.execute('INSERT INTO elements VALUES (%s)', (request['element'],))
    return {'type': 'add_ok'}


def call_in_time(cursor: Any, request: dict[str, Any]) -> dict[str, Any]:
    """A commit waits for its synchronous replica without a limit."""
    with socket.socket(fileno=socket.dup(cursor.connection.fileno())) as connection:
        timer = threading.Timer(request['timeout_ms'] / 1000, connection.shutdown, [socket.SHUT_RD])
        timer.start()
        try:
            return call(cursor, request)
        finally:
            timer.cancel()


if 'create' in sys.argv:
    primary = connect('n1')
    primary.execute("CREATE TABLE IF NOT EXISTS elements (element bigint);"
                    "SELECT * FROM pg_stat_replication WHERE state = 'streaming' AND application_name LIKE 'n_'")
    sys.exit(primary.rowcount < 2)
for line in sys.stdin:
    message = json.loads(line)
    dest, body = message['dest'], message['body']
    try:
        cursors[dest] = cursors.get(dest) or connect(dest)
        reply = call_in_time(cursors[dest], body)
    except psycopg2.Error as error:
        reply = {'type': 'error', 'code': INDEFINITE if cursors.pop(dest, None) else UNAVAILABLE, 'text': str(error)}
    print(json.dumps({'body': {**reply, 'in_reply_to': body['msg_id']}}), flush=True)
