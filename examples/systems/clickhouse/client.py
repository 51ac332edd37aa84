#!/usr/bin/python3
"""A set in a replicated table, through the HTTP interface. With a list of servers, it creates the table on each."""
import http.client
import json
import sys
from contextlib import closing
from typing import Any

INDEFINITE = 13  # Maelstrom's error code


def query(server: str, text: str, seconds: float = 10) -> str:
    with closing(http.client.HTTPConnection(server, 8123, timeout=seconds)) as connection:
        connection.request('POST', '/', text)
        response = connection.getresponse()
        body = response.read().decode()
    if response.status != 200:
        raise http.client.HTTPException(body)
    return body


def call(server: str, request: dict[str, Any]) -> dict[str, Any]:
    seconds = request['timeout_ms'] / 1000
    if request['type'] == 'read':
        rows = query(server, 'SELECT DISTINCT element FROM elements', seconds)
        return {'type': 'read_ok', 'value': [int(row) for row in rows.split()]}
    query(server, f'INSERT INTO elements VALUES ({request["element"]:d})', seconds)
    return {'type': 'add_ok'}


if len(sys.argv) > 1:
    for name in sys.argv[1].split(','):
        query(name, 'CREATE TABLE IF NOT EXISTS elements (element Int64) '
                    f"ENGINE = ReplicatedMergeTree('/elements', '{name}') ORDER BY element")
for line in sys.stdin:
    message = json.loads(line)
    try:
        reply = call(message['dest'], message['body'])
    except (OSError, http.client.HTTPException) as error:
        reply = {'type': 'error', 'code': INDEFINITE, 'text': repr(error)}
    print(json.dumps({'body': {**reply, 'in_reply_to': message['body']['msg_id']}}), flush=True)
