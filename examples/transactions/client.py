#!/usr/bin/python3
"""Runs list-append transactions in SQL.

usage: client.py postgres|mariadb|sqlite LEVEL
       client.py postgres|mariadb|sqlite create HOST
"""
import importlib
import json
import sys
from typing import Any

UNAVAILABLE, INDEFINITE, CONFLICT = 11, 13, 30  # Maelstrom's error codes
# Serialization failures, deadlocks and lock timeouts: the transaction has certainly not committed.
CONFLICTS = {'40001', '40P01', 1020, 1205, 1213, 'database is locked'}
UPSERT = "ON CONFLICT (k) DO UPDATE SET v = lists.v || ' ' || excluded.v"
system, level = sys.argv[1], sys.argv[2].replace('-', ' ')
module, begin, upsert = {
    'postgres': ('psycopg2', [f'BEGIN ISOLATION LEVEL {level}'], UPSERT),
    'mariadb': ('pymysql', [f'SET TRANSACTION ISOLATION LEVEL {level}', 'BEGIN'],
                "ON DUPLICATE KEY UPDATE v = CONCAT(v, ' ', VALUES(v))"),
    'sqlite': ('sqlite_server', ['BEGIN'], UPSERT)}[system]
sql = importlib.import_module(module)
cursors: dict[str, Any] = {}


def connect(host: str) -> Any:
    if system == 'postgres':  # a standby refuses this connection, and the simulator then tries the next server
        connection = sql.connect(host=host, user='postgres', target_session_attrs='read-write', connect_timeout=2,
                                 sslmode='disable', gssencmode='disable', tcp_user_timeout=1000, keepalives_idle=1,
                                 keepalives_interval=1)
        connection.autocommit = True
        return connection.cursor()
    if system == 'mariadb':
        return sql.connect(host=host, user='root', database='test', connect_timeout=2, read_timeout=2).cursor()
    return sql.Cursor(host)


def run_step(cursor: Any, function: str, key: int, value: int | None) -> list[Any]:
    if function == 'append':
        cursor.execute(f"INSERT INTO lists VALUES ({key:d}, '{value:d}') {upsert}")
        return [function, key, value]
    cursor.execute(f'SELECT v FROM lists WHERE k = {key:d}')
    return [function, key, [int(element) for text, in cursor.fetchall() for element in text.split()]]


def run_transaction(host: str, steps: list[Any]) -> dict[str, Any]:
    code = UNAVAILABLE
    try:
        cursor = cursors[host] = cursors.get(host) or connect(host)
        try:
            for statement in begin:
                cursor.execute(statement)
            results = [run_step(cursor, *step) for step in steps]
            code = INDEFINITE  # from here on, the transaction may commit although the client gets an error
            cursor.execute('COMMIT')
            return {'type': 'txn_ok', 'txn': results}
        except sql.Error as error:
            if getattr(error, 'pgcode', error.args[0]) not in CONFLICTS:
                raise
            cursor.execute('ROLLBACK')
            return {'type': 'error', 'code': CONFLICT, 'text': str(error)}
    except sql.Error as error:
        cursors.pop(host, None)
        return {'type': 'error', 'code': code, 'text': str(error)}


if level == 'create':
    connect(sys.argv[3]).execute('CREATE TABLE IF NOT EXISTS lists (k int PRIMARY KEY, v text)')
    sys.exit()
for line in sys.stdin:
    message = json.loads(line)
    reply = run_transaction(message['dest'], message['body']['txn'])
    print(json.dumps({'body': {**reply, 'in_reply_to': message['body']['msg_id']}}), flush=True)
