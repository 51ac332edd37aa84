"""A tiny store with a deliberate bug. Your server replaces it. usage: store.py DIRECTORY [--fixed]

A request is a JSON list of commands, which run as one transaction. The reply has the previous value of each one's key.
"""
import contextlib
import json
import os
import socket
import sys
from pathlib import Path
from typing import Any

PORT = 7000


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


def sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def save(values: dict[str, Any], file: Path) -> None:
    temporary = file.with_suffix('.tmp')
    temporary.write_text(json.dumps(values))
    sync(temporary)
    temporary.rename(file)
    if '--fixed' in sys.argv:  # the bug: without this, a power loss can undo the rename
        sync(file.parent)


def serve(file: Path) -> None:
    values = json.loads(file.read_text()) if file.exists() else {}
    save(values, file)  # after a kill, the file may not be durable yet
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
                save(values, file)
            with contextlib.suppress(OSError):
                connection.sendall(json.dumps(results).encode())


if __name__ == '__main__':
    try:
        serve(Path(sys.argv[1], 'values.json'))
    except OSError as error:
        sys.exit(f'the store stops: {error}')
