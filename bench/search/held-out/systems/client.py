#!/usr/bin/env python3
"""The client of the servers around released libraries.

It sends the lines `get KEY`, `put KEY VALUE` and `cas KEY NUMBER VALUE`. A value is a number, padded with dots.
A server replies with `error TEXT` or `ok VALUE`, where the value is the one that a `get` or `cas` has found.
The reply `refused TEXT` states that the request has had no effect.
"""
import json
import socket
import sys
from typing import Any

PORT = 7000
REFUSED, INDEFINITE, OTHER_VALUE = 11, 13, 22  # Maelstrom's error codes
GARBLED = -1  # no workload writes this value, so the checker reports it
Body = dict[str, Any]


def encode(request: Body) -> str:
    if request["type"] == "read":
        return f"get {request['key']}\n"
    size = request.get("bytes", 0)
    if request["type"] == "write":
        return f"put {request['key']} {str(request['value']).ljust(size, '.')}\n"
    return f"cas {request['key']} {request['from']} {str(request['to']).ljust(size, '.')}\n"


def decode(request: Body, line: bytes) -> Body:
    if not line.startswith(b"ok "):
        code = REFUSED if line.startswith(b"refused ") else INDEFINITE
        return {"type": "error", "code": code, "text": line.decode(errors="replace").strip()}
    try:
        value = int(line[3:].rstrip(b".\n"))
    except ValueError:
        value = GARBLED
    if request["type"] == "read":
        return {"type": "read_ok", "value": value}
    if request["type"] == "cas" and value != request["from"]:
        return {"type": "error", "code": OTHER_VALUE, "value": value}
    return {"type": f"{request['type']}_ok"}


def exchange(connection: socket.socket, line: str) -> bytes:
    connection.sendall(line.encode())
    reply = b""
    while not reply.endswith(b"\n"):
        if not (chunk := connection.recv(65536)):
            raise ConnectionError("the server has closed the connection")
        reply += chunk
    return reply


def call(connections: dict[str, socket.socket], host: str, request: Body) -> Body:
    timeout = request["timeout_ms"] / 1000
    if host not in connections:
        try:
            connections[host] = socket.create_connection((host, PORT), timeout)
        except OSError as error:
            return {"type": "error", "code": REFUSED, "text": repr(error)}
    try:
        connections[host].settimeout(timeout)
        return decode(request, exchange(connections[host], encode(request)))
    except OSError as error:
        connections.pop(host).close()  # a late reply must not answer the next request
        return {"type": "error", "code": INDEFINITE, "text": repr(error)}


def main() -> None:
    connections: dict[str, socket.socket] = {}
    for line in sys.stdin:
        message = json.loads(line)
        reply = call(connections, message["dest"], message["body"])
        print(json.dumps({"body": {**reply, "in_reply_to": message["body"]["msg_id"]}}), flush=True)


if __name__ == "__main__":
    main()
