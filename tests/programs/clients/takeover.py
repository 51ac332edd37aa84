"""A Maelstrom node for `echo`. The lowest node that was heard in the last two seconds leads, and the others forward.

usage: takeover.py FOLDER [rigid|curt|fragile]
It then never takes over from n1, fails at once without n1, or cannot start after a crash in a checkpoint.
"""
import json
import os
import select
import sys
import time


class Node:
    def __init__(self, folder, mode=''):
        self.folder, self.mode = folder, mode
        self.name, self.heard, self.leader, self.served = '', {}, 'n1', 0
        if mode == 'fragile' and any(name.endswith('.tmp') for name in os.listdir(folder)):
            os.abort()

    def send(self, to, **body):
        print(json.dumps({'src': self.name, 'dest': to, 'body': body}), flush=True)

    def checkpoint(self):
        path = f'{self.folder}/state-{self.served}.tmp'
        with open(path, 'w') as file:
            file.write('served')
        os.rename(path, f'{self.folder}/state')

    def take(self, sender, body):
        if body['type'] == 'init':
            self.name, self.heard = body['node_id'], dict.fromkeys(body['node_ids'], time.monotonic())
            self.send(sender, type='init_ok', in_reply_to=body['msg_id'])
        elif body['type'] == 'beat':
            self.heard[sender] = time.monotonic()
        elif self.leader != self.name:
            self.send(self.leader, **{'client': sender, **body})
        else:
            self.served += 1
            if self.served % 10 == 0:
                self.checkpoint()
            fails = self.mode == 'curt' and self.name != 'n1'
            reply = {'type': 'error', 'code': 13} if fails else {'type': 'echo_ok', 'echo': body['echo']}
            self.send(body.get('client', sender), **reply, in_reply_to=body['msg_id'])

    def tick(self, first):
        patience = 1e9 if self.mode == 'rigid' else 2
        leader = min(name for name, at in self.heard.items() if time.monotonic() - at < patience or name == self.name)
        if leader == self.name and (leader != self.leader or first):
            print(f'{time.time()} {self.name} takes over, as "#[{self.served}]" <leader>', file=sys.stderr)
        self.leader = leader
        for name in self.heard:
            if name > self.name:
                self.send(name, type='beat')

    def run(self):
        due, rest = 0, b''
        while True:
            if select.select([0], [], [], 0.25)[0]:
                *lines, rest = (rest + os.read(0, 65536)).split(b'\n')
                for message in map(json.loads, lines):
                    self.take(message['src'], message['body'])
            if self.name and time.monotonic() >= due:
                self.tick(due == 0)
                due = time.monotonic() + 0.4


Node(*sys.argv[1:]).run()
