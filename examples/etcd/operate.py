#!/usr/bin/env python3
"""Moves etcd's leadership, and removes or adds a member, through its JSON gateway. Each action may be repeated.

usage: operate.py transfer|remove|add SERVER SERVER,SERVER,...
"""
import http.client
import json
import sys
import time
from typing import Any

Body = dict[str, Any]
verb, target, peers = sys.argv[1:]
URL = f'http://{target}:2380'


class Refusal(Exception):
    pass


def call(server: str, path: str, timeout: float = 3, **request: Any) -> Body:
    connection = http.client.HTTPConnection(server, 2379, timeout)
    connection.request('POST', f'/v3/{path}', json.dumps(request))
    response = connection.getresponse()
    reply: Body = json.load(response)
    if response.status != 200:
        raise Refusal(reply['message'])
    return reply


def insist(server: str, path: str, **request: Any) -> Body:
    """etcd changes its members only after five healthy seconds, and promotes only a learner that has caught up."""
    while True:
        try:
            return call(server, path, **request)
        except Refusal as refusal:
            if 'unhealthy cluster' not in str(refusal) and 'in sync with leader' not in str(refusal):
                raise
            time.sleep(0.5)


def find_server() -> str:
    """Another server, whose list of members is up to date because it has just served a linearizable read."""
    for server in peers.split(','):
        try:
            if server != target and call(server, 'kv/range', timeout=0.5, key='eA=='):
                return server
        except (Refusal, OSError):
            pass
    raise Refusal('no other server has a quorum')


def operate() -> None:
    server = find_server()
    members = call(server, 'cluster/member/list')['members']
    member = next((it for it in members if URL in it['peerURLs']), None)
    if verb == 'add':
        member = member or insist(server, 'cluster/member/add', peerURLs=[URL], isLearner=True)['member']
        if member.get('isLearner'):
            insist(server, 'cluster/member/promote', ID=member['ID'])
    elif verb == 'remove':
        if member:
            insist(server, 'cluster/member/remove', ID=member['ID'])
    else:
        leader = {it['ID']: it.get('name') for it in members}.get(call(server, 'maintenance/status').get('leader'))
        if not leader or not member:
            raise Refusal(f'there is no leader, or {target} is no member')
        call(leader, 'maintenance/transfer-leadership', targetID=member['ID'])


try:
    operate()
except (Refusal, OSError) as error:
    sys.exit(str(error))
