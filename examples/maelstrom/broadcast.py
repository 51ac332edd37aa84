#!/usr/bin/env python3
"""A node for Maelstrom's broadcast workload (docs/your-system/maelstrom.md).

usage: broadcast.py [--no-retry]
"""
import json
import sys
import threading
import time
from typing import Any

Body = dict[str, Any]


class Node:
    def __init__(self) -> None:
        self.name = ''
        self.values: set[int] = set()
        self.unconfirmed: dict[str, set[int]] = {}  # for each neighbour
        self.lock = threading.Lock()

    def send(self, dest: str, body: Body) -> None:
        print(json.dumps({'src': self.name, 'dest': dest, 'body': body}), flush=True)

    def learn(self, values: set[int], source: str) -> None:
        news = values - self.values
        self.values |= news
        for neighbour, unconfirmed in self.unconfirmed.items():
            if news and neighbour != source:
                unconfirmed |= news
                self.send(neighbour, {'type': 'gossip', 'values': sorted(news)})

    def handle(self, source: str, body: Body) -> Body | None:
        """Returns the members of the reply, if there is one."""
        match body['type']:
            case 'init':
                self.name = body['node_id']
            case 'topology':
                self.unconfirmed = {neighbour: set() for neighbour in body['topology'][self.name]}
            case 'broadcast':
                self.learn({body['message']}, source)
            case 'read':
                return {'messages': sorted(self.values)}
            case 'gossip':
                self.learn(set(body['values']), source)
                return {'values': body['values']}
            case 'gossip_ok':
                self.unconfirmed[source] -= set(body['values'])
                return None
        return {}

    def retry(self) -> None:
        while True:
            time.sleep(0.5)
            with self.lock:
                for neighbour, values in self.unconfirmed.items():
                    if values:
                        self.send(neighbour, {'type': 'gossip', 'values': sorted(values)})


node = Node()
if '--no-retry' not in sys.argv:
    threading.Thread(target=node.retry, daemon=True).start()
for line in sys.stdin:
    message = json.loads(line)
    request = message['body']
    with node.lock:
        reply = node.handle(message['src'], request)
        if reply is not None:
            node.send(message['src'], {'type': request['type'] + '_ok', 'in_reply_to': request.get('msg_id'), **reply})
