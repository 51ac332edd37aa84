"""Test a distributed protocol that is written in Python with Terrarium's deterministic simulator.

Implement the protocol as a subclass of Node, and pass the class to main(). The simulator calls its methods to deliver
inputs. The protocol must get time, random numbers, files and messages only from Node. Otherwise runs are not
reproducible. A *world* is one simulated run, with its cluster, workload and faults.

These two commands are equivalent:

    python3 lease.py run scenarios/first.scn
    terrarium sim run --guest "python3 lease.py" scenarios/first.scn

Terrarium's sdk/pipe.md describes how this library communicates with the simulator. The library is a
single file, so that a project can keep its own copy.
"""

from __future__ import annotations

import json
import os
import random
import re
import shlex
import shutil
import sys
import sysconfig
from typing import Any, Callable, Iterable, Mapping, NamedTuple, Optional, Sequence, Union

# Called with None when a file operation has succeeded, or with the text of its error.
Done = Callable[[Optional[str]], None]

_FOLDERS = ("data", "log", "conf")
_FIRST_TAG = 1 << 40  # Disk numbers its operations from here, far from the tags that a user passes to do()
_BUGGIFY_SALT = 0x62756767696679
_MASK = (1 << 64) - 1
_SURROGATE = re.compile("[\ud800-\udfff]")

# Messages are ASCII, so that every string reaches the receiver as it was sent.
_ascii_json = json.JSONEncoder(separators=(",", ":"), allow_nan=False).encode
_unicode_json = json.JSONEncoder(separators=(",", ":"), allow_nan=False, ensure_ascii=False).encode


def _json(value: Any) -> str:
    """U+FFFD replaces each lone surrogate, because UTF-8 cannot encode those."""
    text = _unicode_json(value)
    return text if text.isascii() else _SURROGATE.sub("\ufffd", text)


def _bytes(data: object) -> str:
    if not isinstance(data, (bytes, bytearray, memoryview)):
        raise TypeError(f"expected bytes, not {type(data).__name__}")
    return str(data, "latin-1")


def _call(handler: Callable[..., Any], /, *args: Any, **fields: Any) -> Any:
    """Call the user's code. If the arguments do not fit, _place() finds the handler in this frame."""
    return handler(*args, **fields)


# ---- Processes ----


class Client:
    """A client that has requested an operation and waits for its result."""

    def __init__(self, process: Process, tag: int) -> None:
        self._process, self._tag = process, tag

    def _answer(self, fate: str, text: str) -> None:
        self._process.do("answer", tag=self._tag, fate=fate, text=text)

    def answer(self, text: str = "") -> None:
        """Report that the operation succeeded."""
        self._answer("ok", text)

    def fail(self, text: str = "") -> None:
        """Report that the operation failed and certainly had no effect."""
        self._answer("failed", text)

    def lose(self, text: str = "") -> None:
        """Report that the outcome is unknown: the operation may or may not have taken effect."""
        self._answer("unknown", text)


class Process:
    """One simulated process. After a crash, a new instance starts with the files that survived on its disk.

    Define one method for each verb (client operation) of the protocol, such as take(self, client, ...).

    This class has messages, time and whole files. The subclass Node adds everything else, so that new names never
    collide with those of an existing subclass of Process.
    """

    def __init__(self, name: str, options: dict[str, Any]) -> None:
        self.name = name
        self.options = options
        self.now = 0  # the monotonic clock of this process, in microseconds
        self.wall_ms = 0  # the wall clock, in milliseconds since 1970; it can jump
        self.wake_at: Optional[int] = None  # set this to the time at which wake() should be called
        self.random = random.Random()  # use no other source of random numbers
        self.files: dict[str, bytes] = {}  # the files on disk when the process started
        self._effects: list[Union[str, dict[str, Any]]] = []
        self._then: dict[int, Done] = {}
        self.__ignores_errors = False

    # ---- Inputs: override these methods. ----
    def start(self) -> None:
        """Called when the process starts or restarts. self.files contains the files on its disk."""

    def wake(self) -> None:
        """Called when the clock reaches self.wake_at."""

    def message(self, sender: str, kind: str, /, **fields: Any) -> None:
        """Called when a message from send() arrives. Messages may be lost, duplicated or delayed."""

    def event(self, **event: Any) -> None:
        """Called for each input that has no method or callback of its own. event["what"] is its name in pipe.md.

        Examples are "done" and "data" for file effects from do(), and connection events.
        """

    # ---- Effects: call these methods. ----
    def send(self, to: str, kind: str, /, **fields: Any) -> None:
        """Send a message to the process named `to`."""
        self.do("send", to=to, message={"type": kind, **fields})

    def write(self, file: str, data: bytes, then: Optional[Done] = None) -> None:
        """Replace a whole file atomically. `then` is called with None when the file is durable, or with an error."""
        tag = len(self._then) + 1 if then else 0
        if then:
            while tag in self._then:
                tag += 1
            self._then[tag] = then
        else:
            self.__ignores_errors = True
        self.do("replace", file=file, bytes=data, tag=tag)

    def say(self, trace: str, text: str = "", /, **numbers: int) -> None:
        """Report a trace event to the timeline and the checks."""
        self.do("trace", name=trace, text=text, **numbers)

    def state(self, state: str) -> None:
        """Set the state of this process to one of the protocol's `states`."""
        self.do("state", state=state)

    def do(self, effect: str, **fields: Any) -> None:
        """Produce any of the effects that sdk/pipe.md lists."""
        for key, value in fields.items():
            if isinstance(value, (bytes, bytearray, memoryview)):
                fields[key] = _bytes(value)
        whole = {"do": effect, **fields}
        # Encoding the effect now makes an error point at the caller.
        text = _ascii_json(whole) if effect == "send" else _json(whole)
        # A plain Process sends the lists and dictionaries in a message as they are at the end of the step.
        late = effect == "send" and not isinstance(self, Node) and ("[" in text or text.count("{") > 2)
        self._effects.append(whole if late else text)

    def __deliver(self, what: str, event: dict[str, Any]) -> None:
        if what == "boot":
            self.random.seed(event["seed"])
            self.files = {file["file"]: file.get("bytes", "").encode("latin-1") for file in event["files"]}
            _call(self.start)
        elif what == "message":
            message = event.get("message")
            if isinstance(message, dict) and isinstance(message.get("type"), str):  # skip corrupt messages
                _call(self.message, event["from"], message.pop("type"), **message)
        elif what == "ask":
            ask = event["ask"]
            verb = ask.pop("verb")
            method = getattr(self, verb, None) or getattr(self, verb.replace("-", "_"), None)
            if not callable(method):
                raise TypeError(f"{type(self).__name__} has no method for the verb {verb!r}")
            _call(method, Client(self, event["tag"]), **ask)
        elif what == "done" and event["tag"] in self._then:
            _call(self._then.pop(event["tag"]), event.get("error"))
        elif what != "wake" and not (what == "done" and event["tag"] == 0 and self.__ignores_errors):
            _call(self.event, what=what, **event)

    def _step(self, event: dict[str, Any]) -> str:
        what = event.pop("in")
        self.now, self.wall_ms = event.pop("now"), event.pop("wall")
        if self.wake_at is not None and self.now >= self.wake_at:
            self.wake_at = None
            if what != "boot":
                _call(self.wake)
        if not (isinstance(self, Node) and Node._deliver(self, what, event)):
            self.__deliver(what, event)
        effects = ",".join([one if isinstance(one, str) else _ascii_json(one) for one in self._effects])
        self._effects = []
        wake = "" if self.wake_at is None else f',"wake":{_ascii_json(self.wake_at)}'
        return f'{{"do":[{effects}]{wake}}}'


class Disk:
    """The files of a process, in the folders "data", "log" and "conf".

    Each operation calls `then` when it has completed. Without `then`, only a failure is reported, to Node.event().
    """

    def __init__(self, process: Process) -> None:
        self._process = process
        self._files: dict[str, dict[str, bytes]] = {folder: {} for folder in _FOLDERS}
        self._then: dict[int, Callable[..., None]] = {}
        self._tag = _FIRST_TAG

    def files(self, folder: str = "data") -> dict[str, bytes]:
        """The names and contents of the files that a folder had when the process started."""
        return self._files[self._folder(folder)]

    def replace(self, file: str, data: bytes, then: Optional[Done] = None, *, folder: str = "data") -> None:
        """Replace a whole file atomically.

        The later effects of this step wait until the file is durable. If the replacement fails, they are discarded and
        their callbacks are never called.
        """
        self._do("replace", file, folder, then, bytes=_bytes(data))

    def append(self, file: str, offset: int, data: bytes, then: Optional[Done] = None, *, folder: str = "data") -> None:
        """Append to a file, or create it. `offset` must be its current size. The data is not durable until a sync."""
        self._do("append", file, folder, then, offset=offset, bytes=_bytes(data))

    def sync(self, file: str, then: Optional[Done] = None, *, folder: str = "data") -> None:
        """Make the earlier appends to a file durable."""
        self._do("sync", file, folder, then)

    def truncate(self, file: str, size: int, then: Optional[Done] = None, *, folder: str = "data") -> None:
        """Shorten a file to `size` bytes. The change is durable when it has completed."""
        self._do("truncate", file, folder, then, size=size)

    def rename(self, file: str, to: str, then: Optional[Done] = None, *, folder: str = "data") -> None:
        """Rename a file within its folder, replacing the file `to` if it exists."""
        self._do("rename", file, folder, then, to=to)

    def remove(self, file: str, then: Optional[Done] = None, *, folder: str = "data") -> None:
        """Delete a file."""
        self._do("remove", file, folder, then)

    def read(self, file: str, offset: int, length: int, then: Callable[[bytes, Optional[str]], None], *,
             folder: str = "data") -> None:
        """Read a part of a file, and call then(data, error). The data is shorter only at the end of the file."""
        self._do("read", file, folder, then, offset=offset, length=length)

    @staticmethod
    def _folder(folder: str) -> str:
        if folder not in _FOLDERS:
            raise ValueError(f"the folder must be data, log or conf, not {folder!r}")
        return folder

    def _do(self, effect: str, file: str, folder: str, then: Optional[Callable[..., None]], **fields: Any) -> None:
        tag = 0
        if then is not None:
            if not callable(then):
                raise TypeError(f"the callback of {effect}() must be a function, not {then!r}")
            tag = self._tag = self._tag + 1
            self._then[tag] = then
        self._process.do(effect, file=file, folder=self._folder(folder), tag=tag, **fields)


class Net:
    """The packets and connections of a process. An address is a process name with a port, such as "n1:7000"."""

    def __init__(self, process: Process) -> None:
        self._process = process
        self._listener = self._conn = 0

    def packet(self, to: str, kind: str, data: bytes, /, **fields: int) -> None:
        """Send bytes as a datagram, which arrives in Node.packet(). Traces and scenarios see `kind` and `fields`."""
        self._process.do("packet", to=to, type=kind, fields=fields, bytes=_bytes(data))

    def listen(self, address: str) -> int:
        """Accept connections at an address. Returns the number of the listener, for Node.listening()."""
        self._listener += 1
        self._process.do("listen", listener=self._listener, address=address)
        return self._listener

    def dial(self, address: str, limit_us: int = 0) -> int:
        """Connect to an address, with a timeout unless it is 0. Returns the number of the connection.

        The result is Node.opened() or Node.closed().
        """
        self._conn += 1
        self._process.do("dial", conn=self._conn, address=address, limit=limit_us)
        return self._conn

    def write(self, conn: int, data: bytes) -> None:
        """Send bytes on a connection. They arrive in order, but not necessarily in the same pieces."""
        self._process.do("write", conn=conn, bytes=_bytes(data))

    def throttle(self, conn: int, stop: bool = True) -> None:
        """Stop reading from a connection, or resume."""
        self._process.do("throttle", conn=conn, stop=stop)

    def drain(self, conn: int) -> None:
        """Request one call of Node.drained() when at most 256 KiB are still queued on a connection."""
        self._process.do("drained", conn=conn)

    def close(self, conn: int, reset: bool = False) -> None:
        """Close a connection after its queued bytes, or reset it at once. Only the peer receives Node.closed()."""
        self._process.do("close", conn=conn, reset=reset)


class Request:
    """One attempt of a client to run an operation of the service (docs/your-system/protocols.md).

    It can be kept for later.
    """

    def __init__(self, process: Process, event: Mapping[str, Any]) -> None:
        self._process = process
        self.client: str = event["client"]
        self.id: int = event["id"]  # increases with each operation of this client, and is the same in retries
        self.op: str = event["op"]  # get, put, cas, append, add, read, acquire or release
        self.key: str = event.get("key", "")
        self.expected: int = event.get("expected", 0)
        self.value: int = event.get("value", 0)

    def reply(self, value: Optional[int] = None, *, values: Optional[Iterable[int]] = None) -> None:
        """Report that the operation succeeded, with its result if it has one."""
        self._reply("ok", value=value, values=None if values is None else list(values))

    def fail(self, leader: Optional[str] = None) -> None:
        """Report that this attempt certainly had no effect. `leader` is the process that the client should try."""
        self._reply("failed", leader=leader or None)

    def lose(self) -> None:
        """Report that the outcome is unknown: the operation may or may not take effect."""
        self._reply("unknown")

    def _reply(self, fate: str, **fields: Any) -> None:
        given = {name: value for name, value in fields.items() if value is not None}
        self._process.do("reply", client=self.client, id=self.id, fate=fate, **given)


class Node(Process):
    """A Process with the whole step contract: self.disk, self.net, services, probes and buggify."""

    def __init__(self, name: str, options: dict[str, Any]) -> None:
        super().__init__(name, options)
        self.disk = self.__disk = Disk(self)
        self.net = Net(self)
        self._buggify_rates: Mapping[str, int] = {}
        self.__buggify_state = 0

    # ---- Inputs: override these methods. ----
    def packet(self, sender: str, kind: str, data: bytes, /, **fields: int) -> None:
        """Called when a packet from net.packet() arrives. Packets may be lost, duplicated or delayed."""

    def request(self, request: Request) -> None:
        """Called when a request arrives from a client of the service."""
        raise NotImplementedError(f"the guest declares a service, so {type(self).__name__} must override request()")

    def listening(self, listener: int, error: Optional[str]) -> None:
        """Called when net.listen() has completed."""

    def opened(self, conn: int, listener: int, peer: str) -> None:
        """Called when a connection is usable. `listener` is 0 if this process dialed it."""

    def received(self, conn: int, data: bytes) -> None:
        """Called with the next bytes of a connection."""

    def drained(self, conn: int) -> None:
        """Called once after net.drain()."""

    def closed(self, conn: int, error: Optional[str]) -> None:
        """Called when a connection was refused, reset or closed by the peer. `error` is None for an orderly end."""

    def look(self) -> Mapping[str, Mapping[str, object]]:
        """Return the state for the web page by group, such as {"raft": {"term": 3}}. It must not change anything."""
        return {}

    # ---- Effects: call these methods. ----
    def write(self, file: str, data: bytes, then: Optional[Done] = None) -> None:
        """The same as disk.replace()."""
        self.__disk.replace(file, data, then)

    def halt(self, code: int = 0, why: str = "") -> None:
        """Make this process exit after the effects that it has produced so far. The call itself returns."""
        self.do("halt", code=code, why=why)

    def probe(self, name: str) -> None:
        """Count that this run has reached one of the situations in the protocol's `probes`."""
        self.do("probe", name=name)

    def buggify(self, site: str) -> bool:
        """Return True if the process should take a rare but legal branch. `site` is one of the protocol's `buggify`."""
        rate_ppm = self._buggify_rates.get(site)
        if rate_ppm is None:
            raise ValueError(f"the site {site!r} is not declared: add it to buggify=[...] in main()")
        if rate_ppm == 0:
            return False
        # SplitMix64, as in every SDK, so that a scenario has the same effect in each language.
        bits = self.__buggify_state = (self.__buggify_state + 0x9E3779B97F4A7C15) & _MASK
        bits = ((bits ^ bits >> 30) * 0xBF58476D1CE4E5B9) & _MASK
        bits = ((bits ^ bits >> 27) * 0x94D049BB133111EB) & _MASK
        return (bits ^ bits >> 31) % 1000000 < rate_ppm

    def _deliver(self, what: str, event: dict[str, Any]) -> bool:
        """Returns False for an input that Process must handle."""
        data, error = event.get("bytes", "").encode("latin-1"), event.get("error")
        if what == "boot":
            self.__buggify_state = event["seed"] ^ _BUGGIFY_SALT
            for file in event["files"]:
                self.__disk._files[file["folder"]][file["file"]] = file.get("bytes", "").encode("latin-1")
            return False
        if what == "packet":
            _call(self.packet, event["from"], event.get("type", ""), data, **event.get("fields", {}))
        elif what == "request":
            _call(self.request, Request(self, event))
        elif what in ("done", "data") and event["tag"] in self.__disk._then:
            _call(self.__disk._then.pop(event["tag"]), *((error,) if what == "done" else (data, error)))
        elif what == "listening":
            _call(self.listening, event["listener"], error)
        elif what == "opened":
            _call(self.opened, event["conn"], event["listener"], event["peer"])
        elif what == "bytes":
            _call(self.received, event["conn"], data)
        elif what == "drained":
            _call(self.drained, event["conn"])
        elif what == "closed":
            _call(self.closed, event["conn"], error)
        else:
            return False
        return True


# ---- Checks and conditions ----

class Checks:
    """The invariants of the protocol. One instance observes all processes of a world."""

    def __init__(self, options: dict[str, Any]) -> None:
        self.options = options

    def saw(self, trace: str, process: Optional[str], now: int, /, **numbers: int) -> None:
        """Called for each trace event, and with "start" or "crash" when a process starts or crashes.

        The last call has the trace "end" and no process. Raise Violation if an invariant is violated.
        """


class Violation(Exception):
    """A violated invariant. Raise it in Checks.saw() with the name of the check and an explanation.

    Example: Violation("one-holder", "l2 takes the lock while l3 has it").
    """


class Verdict(NamedTuple):
    """The result of a condition."""

    holds: bool
    why: str = ""  # why the condition does not hold, for the report
    process: Optional[str] = None  # the process that `when ... as NAME` binds


class Condition(NamedTuple):
    """A condition for lines such as `within 1s expect converged`. Pass main() conditions={"converged": Condition(...)}.

    test(up, **arguments) receives a dictionary of the running processes by name, and must not change them. It returns
    a bool or a Verdict. `params` have the same form as those of a verb.
    """

    help: str
    test: Callable[..., Union[bool, Verdict]]
    params: Sequence[Mapping[str, Any]] = ()


# ---- Byzantine nodes ----

class Altered(NamedTuple):
    """A message or packet that a Byzantine node has altered, and is about to send (docs/byzantine/faults.md).

    Pass main() byzantine={"resign": function}. The function receives an Altered, and signs again whatever the `faulty`
    nodes have signed, but nothing else. It returns the new fields of a message, the new bytes of a packet, or None to
    send it as it is. It must not change the state of any process.
    """

    sender: str
    to: str
    faulty: list[str]
    kind: str
    fields: dict[str, Any]  # after the alteration, so they may be malformed
    data: Optional[bytes]  # the original bytes of a packet; None for a message


# ---- The program ----

class _RealFiles:
    """Refuses a step that reads a real file which a step has written, because no crash would take anything from it.

    A log for debugging and a file of settings are harmless, since steps only write the first and only read the second.
    """

    def __init__(self) -> None:
        self.in_step = False
        self.written: set[str] = set()
        self.refusal: Optional[Exception] = None

    def audit(self, event: str, args: tuple[Any, ...]) -> None:
        if not self.in_step:
            return
        if event == "open":
            mode = args[2] & (os.O_WRONLY | os.O_RDWR)
            self.access(args[0], writes=mode != os.O_RDONLY, reads=mode != os.O_WRONLY and not args[2] & os.O_TRUNC)
        elif event == "os.rename":
            self.access(args[1], writes=True, reads=False)
        elif event == "sqlite3.connect" and not re.search(r"^$|:memory:|mode=(memory|ro)", os.fsdecode(args[0])):
            self.access(args[0], writes=True, reads=True)

    def access(self, file: Any, writes: bool, reads: bool) -> None:
        if isinstance(file, int):
            return
        path = os.path.abspath(os.fsdecode(file))
        if path.endswith(".pyc") or (os.path.exists(path) and not os.path.isfile(path)):
            return  # the cache of an import, or a device
        if reads and path in self.written:
            self.refusal = RuntimeError(f"a process keeps state in the real file {os.path.basename(path)}, which "
                                        "survives every crash; use self.disk instead")
            raise self.refusal
        if writes:
            self.written.add(path)

    def watch(self, step: Callable[[dict[str, Any]], str], line: dict[str, Any]) -> str:
        self.in_step, self.refusal = True, None
        try:
            response = step(line)
        finally:
            self.in_step = False
        if self.refusal:  # the protocol has caught it, as it would for a missing file
            raise self.refusal
        return response


class _Guest:
    """Responds to the simulator's requests."""

    def __init__(self, process: type[Process], checks: type[Checks], about: dict[str, Any]) -> None:
        self.make_process, self.make_checks, self.about = process, checks, about
        self.processes: dict[str, Process] = {}
        self.real_files = _RealFiles()

    def describe(self) -> dict[str, Any]:
        """The first line. The simulator cannot see for itself whether the declared checks are implemented."""
        first: dict[str, Any] = {"version": 1, **self.about}
        implemented = getattr(self.make_checks, "saw", None) is not Checks.saw
        if first.get("checks") and not implemented:
            first["warnings"] = ["the declared checks cannot fail: pass main() a Checks subclass with a saw()"]
        elif implemented and not first.get("checks"):
            first["warnings"] = ["saw() is never called: pass main() the names of its checks as checks={...}"]
        if self.about.get("conditions"):
            if not all(isinstance(one, Condition) for one in self.about["conditions"].values()):
                raise TypeError("each value in conditions={...} must be a Condition(help, test)")
            first["conditions"] = {name: {"help": one.help, "params": one.params}
                                   for name, one in self.about["conditions"].items()}
        if "resign" in (first.get("byzantine") or {}):
            first["byzantine"] = {**first["byzantine"], "resigns": True}
            if not callable(first["byzantine"].pop("resign")):
                raise TypeError('"resign" in byzantine={...} must be a function')
        if isinstance(self.make_process, type):
            if issubclass(self.make_process, Node):
                if self.make_process.look is not Node.look:
                    first.setdefault("looks", True)
            elif any(first.get(name) for name in ("service", "looks")):
                raise TypeError(f"for a service or look(), {self.make_process.__name__} must be a subclass of Node")
        return first

    def respond(self, line: dict[str, Any]) -> str:
        if "saw" in line:
            return _json(self.observe(line))
        if "step" in line:
            return self.real_files.watch(self.step, line)
        if "test" in line:
            return _json(self.test(line))
        if "look" in line:
            return _json(self.look(line))
        if "resign" in line:
            return _ascii_json(self.resign(line))
        self.begin(line)
        return "{}"

    def begin(self, line: dict[str, Any]) -> None:
        random.seed(line["world"])  # for code that uses the global generator instead of Process.random
        self.processes.clear()
        self.real_files.written.clear()  # a finding must not depend on earlier worlds
        self.options = line["options"]
        self.buggify_rates = {**dict.fromkeys(self.about.get("buggify") or (), 0), **line.get("buggify", {})}
        self.checks = _call(self.make_checks, self.options)

    def step(self, line: dict[str, Any]) -> str:
        del line["step"]
        name = line.pop("process")
        if line["in"] == "boot":
            process = self.processes[name] = _call(self.make_process, name, self.options)
            if isinstance(process, Node):
                process._buggify_rates = self.buggify_rates
        return self.processes[name]._step(line)

    def observe(self, line: dict[str, Any]) -> dict[str, Any]:
        try:
            result = _call(self.checks.saw, line.pop("saw"), line.pop("process", None), line.pop("now"), **line)
            if isinstance(result, Violation):
                raise result
            if hasattr(result, "send"):
                raise TypeError("the body of saw() never runs: remove `async` and `yield`")
        except Violation as violation:
            if len(violation.args) < 2:
                raise TypeError("Violation needs the name of a check and an explanation").with_traceback(
                    violation.__traceback__)
            return {"fail": violation.args[0], "why": str(violation.args[1])}
        return {}

    def test(self, line: dict[str, Any]) -> dict[str, Any]:
        handler = self.about["conditions"][line["test"]].test
        result = _call(handler, {name: self.processes[name] for name in line["up"]}, **line.get("args", {}))
        if not isinstance(result, (bool, Verdict)):
            raise TypeError(f"a condition must return a bool or a Verdict, not {result!r}")
        verdict = Verdict(result) if isinstance(result, bool) else result
        return {"holds": bool(verdict.holds), "why": verdict.why or None, "process": verdict.process}

    def look(self, line: dict[str, Any]) -> dict[str, Any]:
        handler = getattr(self.processes[line["look"]], "look")
        groups = _call(handler)
        if not isinstance(groups, Mapping) or not all(isinstance(group, Mapping) for group in groups.values()):
            raise TypeError('look() must return dictionaries by group, such as {"raft": {"term": 3}}')
        return {"fields": [{"group": str(group), "name": str(name), "value": str(value)}
                           for group, fields in groups.items() for name, value in fields.items()]}

    def resign(self, line: dict[str, Any]) -> dict[str, Any]:
        handler = self.about["byzantine"].get("resign")
        if handler is None:
            raise TypeError('instead of "resigns", pass main() byzantine={"resign": function}')
        if "message" in line:
            kind, fields, data = line["message"].pop("type", ""), line["message"], None
        else:
            kind, fields, data = line["type"], line.get("fields", {}), line.get("bytes", "").encode("latin-1")
        result = _call(handler, Altered(line["resign"], line["to"], line["faulty"], kind, fields, data))
        if result is None:
            return {}
        if data is not None:
            return {"bytes": _bytes(result)}
        if not isinstance(result, Mapping):
            raise TypeError(f"resign must return the fields of the message or None, not {result!r}")
        return {"message": {"type": kind, **result}}


def _place(error: BaseException) -> str:
    """The innermost "FILE:LINE: " of an error in the user's code, or else in another library than this one."""
    libraries = tuple(sysconfig.get_path(name) + os.sep for name in ("stdlib", "purelib", "platlib")) + ("<frozen",)
    places = []
    trace = error.__traceback__
    while trace:
        frame = trace.tb_frame
        handler = getattr(frame.f_locals.get("handler"), "__code__", None)
        if frame.f_globals is not globals():
            places.append((frame.f_code.co_filename, trace.tb_lineno))
        elif handler and handler.co_filename != frame.f_code.co_filename:
            places.append((handler.co_filename, handler.co_firstlineno))
        trace = trace.tb_next
    places = [place for place in places if not place[0].startswith(libraries)] or places
    return f"{os.path.basename(places[-1][0])}:{places[-1][1]}: " if places else ""


def _serve(guest: _Guest) -> None:
    first = _json(guest.describe())
    sys.addaudithook(guest.real_files.audit)
    # Keep the protocol's own output out of the pipe, even that of C extensions and of handlers made before main().
    with os.fdopen(os.dup(1), "wb") as pipe:
        os.dup2(2, 1)
        sys.stdout = sys.stderr
        response = first
        while True:
            pipe.write(response.encode() + b"\n")
            pipe.flush()
            line = sys.stdin.buffer.readline()
            if not line:
                return
            try:
                response = guest.respond(json.loads(line.decode(errors="replace")))
            except Exception as error:  # the simulator reports it and ends the world
                response = _json({"error": f"{_place(error)}{type(error).__name__}: {error}"})


def main(process: type[Process], checks: type[Checks] = Checks, /, **about: Any) -> None:
    """Run the protocol. `about` describes it to the simulator: guest, summary, processes, options, verbs and so on.

    With command-line arguments, the program runs `terrarium sim` on itself. It looks for `terrarium` in the environment
    variable TERRARIUM, and then on PATH. Without arguments, it serves the simulator on standard input and output.
    """
    if len(sys.argv) > 1:
        name = os.path.basename(sys.executable)
        command = shlex.join([name if shutil.which(name) == sys.executable else sys.executable, sys.argv[0]])
        program = shutil.which(os.environ.get("TERRARIUM", "")) or "terrarium"
        words = [program, "sim", sys.argv[1], "--guest", command, *sys.argv[2:]]
        try:
            os.execvp(words[0], words)
        except FileNotFoundError:
            sys.exit("terrarium: not found: install it, add its directory to PATH, or set TERRARIUM to its path")
    if sys.stdin.isatty():
        sys.exit(f"usage: {sys.argv[0]} run|fuzz|twice|shrink|explain|mutants ... (see terrarium sim --help)")
    _serve(_Guest(process, checks, about))
