#!/usr/bin/python3
"""Translates the simulator's requests into calls of python-etcd3 (docs/your-system/servers.md).

usage: client.py [--serializable]
"""
import json
import sys
from typing import Any

import etcd3
import grpc

INDEFINITE, MISMATCH = 13, 22  # Maelstrom's error codes
SERIALIZABLE = '--serializable' in sys.argv
Body = dict[str, Any]
clients: dict[str, Any] = {}


def connect(server: str, timeout_ms: int) -> Any:
    if server not in clients:
        clients[server] = etcd3.client(server, timeout=timeout_ms / 1000,
                                       grpc_options=[('grpc.use_local_subchannel_pool', 1)])
    return clients[server]


def text(request: Body, member: str) -> str:
    return str(request[member]).ljust(request.get('bytes', 0))


def call(etcd: Any, request: Body) -> Body:
    key, txn = request['key'], etcd.transactions
    if request['type'] == 'read':
        value, _ = etcd.get(key, serializable=SERIALIZABLE)
        return {'type': 'read_ok', 'value': int(value or 0)}
    if request['type'] == 'write':
        etcd.put(key, text(request, 'value'))
        return {'type': 'write_ok'}
    expected = txn.value(key) == text(request, 'from') if request['from'] else txn.version(key) == 0
    swapped, results = etcd.transaction([expected], [txn.put(key, text(request, 'to'))], [txn.get(key)])
    if swapped:
        return {'type': 'cas_ok'}
    return {'type': 'error', 'code': MISMATCH, 'value': int(results[0][0][0]) if results[0] else 0}


for line in sys.stdin:
    message = json.loads(line)
    body = message['body']
    try:
        reply = call(connect(message['dest'], body['timeout_ms']), body)
    except (etcd3.Etcd3Exception, grpc.RpcError) as error:
        reply = {'type': 'error', 'code': INDEFINITE, 'text': type(error).__name__}
        clients.pop(message['dest']).close()  # gRPC can take half a minute to reconnect by itself
    print(json.dumps({'body': {**reply, 'in_reply_to': body['msg_id']}}), flush=True)
