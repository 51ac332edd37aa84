#!/usr/bin/env python3
"""A set in ZooKeeper, with one znode for each element. Unlike an overwritten value, a lost znode stays lost."""
import json
import logging
import sys
import threading
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

INDEFINITE = 13  # Maelstrom's error code
sessions: dict[str, Any] = {}


def call(server: str, request: dict[str, Any]) -> dict[str, Any]:
    timeout = request['timeout_ms'] / 2000  # for the connection, and again for the reply
    if server not in sessions:
        sessions[server] = KazooClient(server, timeout=30)
        if not sessions[server].start_async().wait(timeout):
            raise KazooTimeoutError()
    session = sessions[server]
    if request['type'] == 'add':
        session.create_async(f'/{request["element"]}').get(timeout=timeout)
        return {'type': 'add_ok'}
    # A read is linearizable only after a transaction, because a deposed leader still answers a sync.
    barrier = session.transaction()
    barrier.check('/', 0)
    write, read = barrier.commit_async(), session.get_children_async('/')
    write.get(timeout=timeout)
    return {'type': 'read_ok', 'value': [int(name) for name in read.get(timeout=timeout) if name.isdigit()]}


def close(session: Any) -> None:
    session.stop()
    session.close()


logging.disable()
for line in sys.stdin:
    message = json.loads(line)
    dest, body = message['dest'], message['body']
    try:
        reply = call(dest, body)
    except (KazooException, KazooTimeoutError) as error:
        reply = {'type': 'error', 'code': INDEFINITE, 'text': type(error).__name__}
        threading.Thread(target=close, args=[sessions.pop(dest)]).start()  # it can take seconds
    print(json.dumps({'body': {**reply, 'in_reply_to': body['msg_id']}}), flush=True)
