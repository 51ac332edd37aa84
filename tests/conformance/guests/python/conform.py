"""The conformance guest in Python. It is the specification of those in the other languages."""

from __future__ import annotations

import os
import random
from typing import Any, Mapping, Optional, Union

from terrarium_sim import Altered, Checks, Client, Condition, Done, Node, Request, Verdict, Violation, main

FOLDERS = ("data", "log", "conf")


def pattern(offset: int, size: int) -> bytes:
    return bytes((at + at // 256) % 256 for at in range(offset, offset + size))


def checksum(data: bytes, total: int = 0) -> int:
    for byte in data:
        total = (total * 31 + byte) % 1000000007
    return total


def finish(client: Client) -> Done:
    return lambda error: client.fail(error) if error else client.answer()


class Conform(Node):
    def start(self) -> None:
        self.value, self.text = 0, ""
        self.conn = self.size = self.sum = self.written = 0
        self.deadline = 0
        self.store: dict[str, int] = {}
        self.log: list[int] = []
        for index, folder in enumerate(FOLDERS):
            for name, data in sorted(self.disk.files(folder).items()):
                self.say("file", name, folder=index, size=len(data), sum=checksum(data))

    # ---- Files ----
    def freplace(self, client: Client, file: str, size: int, folder: str) -> None:
        self.disk.replace(file, pattern(0, size), finish(client), folder=folder)
        self.say("replaced")

    def fappend(self, client: Client, file: str, offset: int, size: int, folder: str) -> None:
        self.disk.append(file, offset, pattern(offset, size), finish(client), folder=folder)

    def fscribble(self, client: Client, file: str, offset: int, size: int, folder: str) -> None:
        self.disk.append(file, offset, pattern(offset, size), folder=folder)
        client.answer()

    def fsync(self, client: Client, file: str, folder: str) -> None:
        self.disk.sync(file, finish(client), folder=folder)

    def ftruncate(self, client: Client, file: str, size: int, folder: str) -> None:
        self.disk.truncate(file, size, finish(client), folder=folder)

    def frename(self, client: Client, file: str, to: str, folder: str) -> None:
        self.disk.rename(file, to, finish(client), folder=folder)

    def fremove(self, client: Client, file: str, folder: str) -> None:
        self.disk.remove(file, finish(client), folder=folder)

    def fread(self, client: Client, file: str, offset: int, size: int, folder: str) -> None:
        def then(data: bytes, error: Optional[str]) -> None:
            if error:
                client.fail(error)
            else:
                client.answer(f"size={len(data)} sum={checksum(data)}")
        self.disk.read(file, offset, size, then, folder=folder)

    def event(self, **event: Any) -> None:
        self.say("unclaimed", event.get("error", ""))

    # ---- Datagrams ----
    def note(self, client: Client, to: str, number: int, text: str) -> None:
        self.send(to, "NOTE", number=number, text=text)
        client.answer()

    def message(self, sender: str, kind: str, /, **fields: Any) -> None:
        self.text = fields["text"]
        self.say("noted", f"{kind} from {sender} {self.text}", number=fields["number"])

    def blob(self, client: Client, to: str, term: int, size: int) -> None:
        self.net.packet(to, "BLOB", pattern(0, size), term=term)
        client.answer()

    def packet(self, sender: str, kind: str, data: bytes, /, **fields: int) -> None:
        self.say("unpacked", f"{kind} from {sender}", term=fields["term"], size=len(data), sum=checksum(data))

    # ---- Connections ----
    def listen(self, client: Client, address: str) -> None:
        self.net.listen(address)
        client.answer()

    def dial(self, client: Client, address: str, limit: int) -> None:
        self.net.dial(address, limit)
        client.answer()

    def stream(self, client: Client, size: int) -> None:
        self.net.write(self.conn, pattern(self.written, size))
        self.written += size
        client.answer()

    def throttle(self, client: Client, how: str) -> None:
        self.net.throttle(self.conn, how == "stop")
        client.answer()

    def drain(self, client: Client) -> None:
        self.net.drain(self.conn)
        client.answer()

    def hangup(self, client: Client, how: str) -> None:
        self.net.close(self.conn, how == "reset")
        client.answer()

    def listening(self, listener: int, error: Optional[str]) -> None:
        self.say("listening", error or "")

    def opened(self, conn: int, listener: int, peer: str) -> None:
        self.conn, self.size, self.sum, self.written = conn, 0, 0, 0
        self.say("opened", peer, accepted=int(listener != 0))

    def received(self, conn: int, data: bytes) -> None:
        self.size, self.sum = self.size + len(data), checksum(data, self.sum)
        self.say("received", size=self.size, sum=self.sum)

    def drained(self, conn: int) -> None:
        self.say("drained")

    def closed(self, conn: int, error: Optional[str]) -> None:
        self.say("closed", error or "")

    # ---- Time, state and outcomes ----
    def sleep(self, client: Client, time: int) -> None:
        self.deadline = self.wake_at = self.now + time
        client.answer(f"now={self.now} wall={self.wall_ms}")

    def wake(self) -> None:
        self.say("woke", late=self.now - self.deadline)

    def quit(self, client: Client, code: int, why: str) -> None:
        self.halt(code, why)

    def assign(self, client: Client, number: int) -> None:
        self.value = number
        self.state("set" if number else "zero")
        self.say("assigned", "by verb", number=number)
        client.answer()

    def echo(self, client: Client, fate: str, text: str) -> None:
        {"ok": client.answer, "failed": client.fail, "unknown": client.lose}[fate](text)

    def garble(self, client: Client) -> None:
        self.say("garbled", "a\udcffb")
        client.answer("a\udcffb")

    def roll(self, client: Client, count: int) -> None:
        client.answer("".join("1" if self.buggify("rare") else "0" for _ in range(count)))

    def dice(self, client: Client) -> None:
        order = "".join({"a", "b", "c", "d", "e", "f", "g", "h"})
        client.answer(f"{self.random.randrange(1000000)} {random.randrange(1000000)} {order}")

    def explode(self, client: Client, where: str) -> None:
        if where == "own":
            raise RuntimeError("boom")  # explode own
        self.buggify("undeclared")  # explode sdk

    def look(self) -> Mapping[str, Mapping[str, object]]:
        return {"node": {"value": self.value, "text": self.text}}

    # ---- The service ----
    def request(self, request: Request) -> None:
        self.probe("request")
        stale = self.options["bug"] == "stale" and request.op in ("get", "read")
        previous = self.store.get(request.key, 0)
        if self.name != "n1" and not stale:
            request.fail(leader="n1")
        elif request.op == "get":
            request.reply(previous)
        elif request.op == "put":
            self.store[request.key] = request.value
            if request.value == 13:
                request.lose()
            else:
                request.reply()
        elif request.op == "cas":
            if previous == request.expected:
                self.store[request.key] = request.value
            request.reply(previous)
        elif request.op == "append":
            self.log.append(request.value)
            request.reply(len(self.log) - 1)
        else:
            request.reply(values=self.log)


class Limits(Checks):
    starts = crashes = 0

    def saw(self, trace: str, process: Optional[str], now: int, /, **fields: Any) -> None:
        self.starts += trace == "start"
        self.crashes += trace == "crash"
        if trace == "assigned" and fields["number"] == 666:
            raise Violation("harmless", f"{process} was assigned 666 {fields['text']} at {now} µs")
        if trace == "end" and self.crashes > self.options["crashes"]:
            raise Violation("few-crashes", f"{self.starts} starts and {self.crashes} crashes")


def equal(up: dict[str, Conform], number: int) -> Verdict:
    for name, node in up.items():
        if node.value != number:
            return Verdict(False, f"{name} has {node.value}")
    return Verdict(True, process=next(reversed(up), None))


def resign(altered: Altered) -> Union[dict[str, Any], bytes]:
    if altered.data is not None:
        return pattern(0, len(altered.data) + altered.fields["term"])
    number, faulty = altered.fields["number"], "+".join(altered.faulty)
    return {"number": number, "text": f"{altered.kind} {number} of {altered.sender} for {altered.to} by {faulty}"}


def param(name: str, kind: str = "number") -> dict[str, Any]:
    return {"name": name, "kind": "choice", "words": kind} if "|" in kind else {"name": name, "kind": kind}


FILE, TO, ADDRESS, TEXT = param("file", "word"), param("to", "word"), param("address", "word"), param("text", "text")
OFFSET, SIZE, NUMBER = param("offset"), param("size"), param("number")
FOLDER = {**param("folder", "data|log|conf"), "optional": True, "standard": "data"}
VERBS = {
    "freplace": [FILE, SIZE, FOLDER],
    "fappend": [FILE, OFFSET, SIZE, FOLDER],
    "fscribble": [FILE, OFFSET, SIZE, FOLDER],
    "fsync": [FILE, FOLDER],
    "ftruncate": [FILE, SIZE, FOLDER],
    "frename": [FILE, TO, FOLDER],
    "fremove": [FILE, FOLDER],
    "fread": [FILE, OFFSET, SIZE, FOLDER],
    "note": [TO, NUMBER, TEXT],
    "blob": [TO, param("term"), SIZE],
    "listen": [ADDRESS],
    "dial": [ADDRESS, param("limit", "time")],
    "stream": [SIZE],
    "throttle": [param("how", "stop|go")],
    "drain": [],
    "hangup": [param("how", "orderly|reset")],
    "sleep": [param("time", "time")],
    "quit": [param("code"), param("why", "text")],
    "assign": [NUMBER],
    "echo": [param("fate", "ok|failed|unknown"), TEXT],
    "garble": [],
    "roll": [param("count")],
    "dice": [],
    "explode": [param("where", "own|sdk")],
}

main(
    Conform,
    Limits,
    guest="conform",
    summary="exercises every operation of an SDK",
    processes="n",
    options=[
        {**param("crashes"), "standard": "100"},
        {**param("bug", "none|stale"), "standard": "none", "planted": True},
    ],
    verbs={name: {"params": params} for name, params in VERBS.items()},
    messages={"NOTE": ["number"], "BLOB": ["term"]},
    traces={"file": ["folder", "size", "sum"], "replaced": [], "unclaimed": [], "noted": ["number"],
            "unpacked": ["term", "size", "sum"], "listening": [], "opened": ["accepted"], "received": ["size", "sum"],
            "drained": [], "closed": [], "woke": ["late"], "assigned": ["number"], "garbled": []},
    states=["zero", "set"],
    roles={"setter": "set"},
    checks={"harmless": "no process is assigned 666", "few-crashes": "the crashes do not exceed the option crashes"},
    conditions={"equal": Condition("every running process has the value {number}", equal, [NUMBER])},
    probes=["request", "never reached"],
    buggify=["rare", "unused"],
    byzantine={"resign": resign},
    service={"kind": os.environ.get("CONFORM_SERVICE", "kv")},
)
