"""A tiny store with a deliberate bug. Your server replaces it. usage: store.py DIRECTORY [--fixed]

A request is a JSON list of commands, which run as one transaction. The reply has the previous value of each one's key.
"""
from __future__ import annotations

import json
import os
import socket
import sys

TYPE_CHECKING = False  # a search starts this program hundreds of times, so it imports little
if TYPE_CHECKING:
    from typing import Any

PORT = 7000
FILE, TEMPORARY = 'values.json', 'values.tmp'


def execute(host: str, timeout: float, *commands: list[Any]) -> Any:
    """The client library of the store."""
    with socket.create_connection((host, PORT), timeout) as connection:
        connection.sendall(json.dumps(commands).encode() + b'\n')
        return json.loads(connection.makefile().read())


def apply(values: dict[str, Any], command: str, key: str, *arguments: Any) -> Any:
    previous = values.get(key)
    if command == 'put' or (command == 'swap' and previous == arguments[0]):
        values[key] = arguments[-1]
    elif command == 'append':
        values[key] = [*(previous or []), arguments[0]]
    return previous


def sync(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def save(values: dict[str, Any]) -> None:
    with open(TEMPORARY, 'w') as file:
        json.dump(values, file)
    sync(TEMPORARY)
    os.rename(TEMPORARY, FILE)
    if '--fixed' in sys.argv:  # the bug: without this, a power loss can undo the rename
        sync('.')


def serve(directory: str) -> None:
    os.chdir(directory)
    values = {}
    if os.path.exists(FILE):
        with open(FILE) as file:
            values = json.load(file)
    save(values)  # after a kill, the file may not be durable yet
    listener = socket.create_server(('0.0.0.0', PORT))
    print(f'ready with {len(values)} keys', flush=True)
    while True:
        with listener.accept()[0] as connection:
            connection.settimeout(0.2)
            try:
                commands = json.loads(connection.makefile().readline())
            except (OSError, ValueError):
                continue
            before = dict(values)
            results = [apply(values, *command) for command in commands]
            if values != before:
                save(values)
            try:
                connection.sendall(json.dumps(results).encode())
            except OSError:
                continue


if __name__ == '__main__':
    try:
        serve(sys.argv[1])
    except OSError as error:
        sys.exit(f'the store stops: {error}')
