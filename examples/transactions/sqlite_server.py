#!/usr/bin/python3
"""Serves an SQLite database, with one process for each connection. usage: sqlite_server.py FILE

client.py imports the other end. A request is a line of SQL, and a reply is a list of rows or a message, in JSON.
"""
import json
import socket
import socketserver
import sqlite3
import sys
from typing import Any

PORT = 7000
Error = OSError


class Cursor:
    def __init__(self, host: str) -> None:
        self.stream = socket.create_connection((host, PORT), 2).makefile('rw')
        self.reply: Any = None

    def execute(self, statement: str) -> None:
        print(statement, file=self.stream, flush=True)
        line = self.stream.readline()
        self.reply = json.loads(line) if line.endswith('\n') else 'the connection has ended'
        if isinstance(self.reply, str):
            raise Error(self.reply)

    def fetchall(self) -> Any:
        return self.reply


class Session(socketserver.StreamRequestHandler):
    timeout = 5  # a client that has vanished must not keep its lock

    def handle(self) -> None:
        database = sqlite3.connect(sys.argv[1], timeout=0.1, isolation_level=None)
        for line in self.rfile:
            try:
                reply: Any = database.execute(line.decode()).fetchall()
            except sqlite3.Error as error:
                reply = str(error)
            self.wfile.write(json.dumps(reply).encode() + b'\n')


if __name__ == '__main__':
    # After a kill, the log may end with a commit that is not synced. A read must not return it before it is.
    sqlite3.connect(sys.argv[1]).executescript('PRAGMA journal_mode=WAL; PRAGMA wal_checkpoint').connection.close()
    socketserver.ForkingTCPServer.allow_reuse_address = True
    socketserver.ForkingTCPServer(('', PORT), Session).serve_forever()
