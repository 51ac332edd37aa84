"""A key-value server on PySyncObj, with the protocol of client.py. usage: server FOLDER NAME PEER,..."""
import contextlib
import os
import socket
import sys
import threading

from pysyncobj import SyncObj, SyncObjConf, SyncObjConsumer, SyncObjException, journal, replicated

CLIENT_PORT, RAFT_PORT = 7000, 7001
JOURNAL_BYTES = 1 << 20
TIMEOUT_SECONDS = 5
STATES = ("follower", "candidate", "leader")


class Store(SyncObjConsumer):  # type: ignore[misc]
    def __init__(self) -> None:
        super().__init__()
        self.values: dict[str, str] = {}

    @replicated  # type: ignore[untyped-decorator]
    def execute(self, verb: str, key: str, *arguments: str) -> str:
        """Reads go through the log too, because the local state may be stale."""
        found = self.values.get(key, "0")
        if verb == "put" or (verb == "cas" and found.rstrip(".") == arguments[0]):
            self.values[key] = arguments[-1]
        return found


def preallocate(path: str) -> None:
    """Makes room in the journal for large values."""
    journal.createJournal(path)
    if os.path.getsize(path) < JOURNAL_BYTES:
        os.truncate(path, JOURNAL_BYTES)


def serve(store: Store, connection: socket.socket) -> None:
    with connection, connection.makefile() as lines, contextlib.suppress(OSError):
        while (line := lines.readline()).endswith("\n"):
            try:
                reply = f"ok {store.execute(*line.split(), sync=True, timeout=TIMEOUT_SECONDS)}\n"
            except SyncObjException as error:
                reply = f"error {error.errorCode}\n"
            connection.sendall(reply.encode())


def main() -> None:
    folder, name, peers = sys.argv[1:]
    settings = SyncObjConf(
        journalFile=f"{folder}/journal", fullDumpFile=f"{folder}/snapshot",
        useFork=False, connectionRetryTime=1, onStateChanged=lambda _, new: print(f"became {STATES[new]}"))
    preallocate(settings.journalFile)
    store = Store()
    others = [f"{peer}:{RAFT_PORT}" for peer in peers.split(",") if peer != name]
    SyncObj(f"{name}:{RAFT_PORT}", others, settings, consumers=[store])  # the store keeps a reference
    listener = socket.create_server(("", CLIENT_PORT))
    while True:
        threading.Thread(target=serve, args=(store, listener.accept()[0]), daemon=True).start()
