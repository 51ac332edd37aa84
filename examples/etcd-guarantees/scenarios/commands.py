#!/usr/bin/env python3
"""The client of the written scenarios. It reads lines such as `put n1`, and calls the JSON gateway of that server."""
import json
import sys
from typing import Any
from urllib.request import Request, urlopen

KEY = 'aw=='  # "k", in Base64
tokens: dict[str, str] = {}


def send(server: str, path: str, **body: Any) -> Any:
    headers = {'Authorization': tokens[server]} if server in tokens else {}
    return urlopen(Request(f'http://{server}:2379/v3/{path}', json.dumps(body).encode(), headers))


def call(server: str, path: str, **body: Any) -> Any:
    with send(server, path, **body) as response:
        return json.load(response)


def enable_auth(server: str) -> None:
    for name in 'root', 'app':
        call(server, 'auth/role/add', name=name)
        call(server, 'auth/user/add', name=name, password=name)
        call(server, 'auth/user/grant', user=name, role=name)
    call(server, 'auth/role/grant', name='app', perm={'permType': 'READWRITE', 'key': KEY})
    call(server, 'auth/enable')


def log_in(server: str, user: str) -> None:
    tokens.pop(server, None)
    tokens[server] = call(server, 'auth/authenticate', name=user, password=user)['token']


def put(server: str, times: str = '1') -> None:
    for _ in range(int(times)):
        print('put at revision', call(server, 'kv/put', key=KEY)['header']['revision'])


def delete(server: str) -> None:
    print('deleted at revision', call(server, 'kv/deleterange', key=KEY)['header']['revision'])


def get(server: str) -> None:
    print('key=k version=' + call(server, 'kv/range', key=KEY)['kvs'][0]['version'])


def compact(server: str, revision: str) -> None:
    call(server, 'kv/compaction', revision=revision)


def watch(server: str, revision: str) -> None:
    with send(server, 'watch', create_request={'key': KEY, 'start_revision': revision}) as stream:
        stream.readline()  # the watch has been created
        events = json.loads(stream.readline())['result']['events']
        print('the first event has revision', events[0]['kv']['mod_revision'])


COMMANDS: dict[str, Any] = {'enable-auth': enable_auth, 'log-in': log_in, 'put': put, 'delete': delete, 'get': get,
                            'compact': compact, 'watch': watch}
for line in sys.stdin:
    command, *arguments = line.split()
    COMMANDS[command](*arguments)
    print('done:', command, *arguments)
