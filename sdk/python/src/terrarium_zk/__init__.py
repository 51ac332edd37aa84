"""A ZooKeeper ensemble with fault injection, for testing programs that use ZooKeeper.

    with Ensemble() as zk:
        client = zk.client()                      # a started KazooClient
        zk.do("crash leader for 2s")
        zk.next("create below /lock", "commit, no reply")

This module is also a pytest plugin with two fixtures:

- `zk` is an ensemble that is empty and healthy at the start of each test.
- `zk_ensemble` is the same ensemble, in the state in which the previous test left it.

A test fails if one of its faults never fired. Begin a command with `optional` if it need not fire.

pytest loads the plugin automatically if the package terrarium-sdk is installed. If you use a copy of this file instead,
load it with `-p terrarium_zk` or `pytest_plugins = ["terrarium_zk"]`.

The `terrarium` program must be on PATH, or the environment variable TERRARIUM must contain its path. Terrarium's
docs/your-system/test-server.md lists the fault injection commands.
"""

from __future__ import annotations

import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.parse
import warnings
import zlib
from types import TracebackType
from typing import TYPE_CHECKING, Any, Iterator, Optional, Type

if TYPE_CHECKING:
    from kazoo.client import KazooClient

STORY_LINES = 20  # the number of timeline lines that a failing test prints
NAME_BYTES = 200  # the longest name of a recording; file systems allow 255
__tracebackhide__ = True  # pytest omits this module from tracebacks


class Refused(Exception):
    """The test server rejected a command. The message gives the reason."""


class FaultNeverFired(AssertionError):
    """An injected fault never fired, so the test did not test it. The message names the fault."""


class ServerFailed(ConnectionError):
    """The test server exited early, or could not store a recording or its data. The message has its last output."""


def _describe(unfired: list[str]) -> str:
    return "\n".join([*(f"this fault never fired: {command}" for command in unfired),
                      'Check its operation and path, or begin the command with "optional" if it need not fire.'])


def _program() -> str:
    name = os.environ.get("TERRARIUM") or "terrarium"
    path = shutil.which(name)
    if path is None:
        raise FileNotFoundError(f"cannot find the program {name}: install Terrarium, or set TERRARIUM to its path")
    return path


class Ensemble:
    """An ensemble that runs in a child process, which exits when this process does.

    `options` are passed to `terrarium test-server`. Its warnings become Python warnings.
    """

    def __init__(self, servers: int = 3, *options: str) -> None:
        self._clients: list[KazooClient] = []
        strictness = [option for option in options if option in ("--strict", "--no-strict")]
        self._strict = strictness[-1:] != ["--no-strict"]
        self._stopped = False
        self._test_ended_early = False  # the current pytest test has failed or was skipped
        self._unreported: list[str] = []  # faults that never fired, from outside the tests that use `zk`
        command = [_program(), "test-server", "--json", "--servers", str(servers), *options]
        self._errors = tempfile.TemporaryFile()
        self._errors_read = 0
        self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self._errors)
        assert self._process.stdout is not None
        line = self._process.stdout.readline()
        if not line:
            self._process.communicate()
            with self._errors:
                raise RuntimeError("terrarium test-server did not start: " + self._new_output())
        addresses = json.loads(line)
        self.hosts: str = addresses["connect"]  # the connect string, such as "127.0.0.1:39121,..."
        self._control: str = addresses["control"].replace("http://", "")

    def _new_output(self) -> str:
        """Return the server's standard error since the last call. pread() leaves the server's file position alone."""
        file = self._errors.fileno()
        output = os.pread(file, os.fstat(file).st_size - self._errors_read, self._errors_read)
        self._errors_read += len(output)
        return output.decode(errors="replace").strip()

    def _failure(self) -> ServerFailed:
        return ServerFailed(f"terrarium test-server exited with code {self._process.returncode}: {self._new_output()}")

    def _ask(self, method: str, path: str, body: str = "") -> str:
        if self._stopped:
            raise ConnectionRefusedError("the ensemble has been stopped")
        connection = http.client.HTTPConnection(self._control, timeout=60)  # urllib would use an HTTP proxy
        try:
            connection.request(method, path, body.encode())
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        except ConnectionError as error:
            try:
                self._process.wait(timeout=5)  # its sockets close shortly before it has an exit code
            except subprocess.TimeoutExpired:
                raise error from None
            raise self._failure() from None
        finally:
            connection.close()
        if response.status != 200:
            raise Refused(text.strip())
        return text

    def do(self, *orders: str) -> None:
        """Run commands such as "crash leader for 2s", and return when they have taken effect."""
        self._ask("POST", "/do", "\n".join(orders))

    def next(self, requests: str, *outcomes: str, optional: bool = False) -> None:
        """Inject faults into the next matching requests. Each outcome applies to one request.

        Example: next("create below /lock", "commit, no reply"). With `optional`, the faults need not fire.
        """
        self.do(f"{'optional ' if optional else ''}next {requests}: {'; '.join(outcomes)}")

    def save(self, name: str = "clean") -> None:
        """Save the state of the whole ensemble under a name."""
        self._ask("POST", "/save/" + urllib.parse.quote(name))

    def back(self, name: str = "clean") -> None:
        """Restore a saved state. All clients are disconnected, and sessions created after the save expire."""
        self._ask("POST", "/back/" + urllib.parse.quote(name))

    def leader(self) -> Optional[str]:
        """Return the leader's name, such as "s3", or None if there is no leader."""
        leader: Optional[str] = json.loads(self._ask("GET", "/"))["leader"]
        return leader

    def story(self) -> str:
        """Return the timeline, which has one line for each request, fault and server event."""
        return self._ask("GET", "/story")

    def scenario(self) -> str:
        """Return the requests and faults as a scenario that `terrarium sim run` can replay."""
        return self._ask("GET", "/scenario")

    def faults(self) -> dict[str, Any]:
        """Return the report of GET /faults, which shows how often each fault has fired."""
        report: dict[str, Any] = json.loads(self._ask("GET", "/faults"))
        return report

    def _clear_faults(self) -> list[str]:
        """Discard the pending faults, pass on the server's warnings, and return the commands that fail the test."""
        report = json.loads(self._ask("POST", "/faults/clear"))
        unfired: list[str] = report["unfired"]
        notes = self._new_output().splitlines()
        for command in report["partly_fired"]:
            if self._strict:
                unfired.append(f"{command} (some of its outcomes)")
            else:
                notes.append(f"this fault fired less often than planned: {command}")
        for note in notes:
            warnings.warn(note, stacklevel=3)
        return unfired

    def check_faults(self) -> None:
        """Discard the pending faults, and raise FaultNeverFired if a fault since the last check never fired."""
        unfired = self._clear_faults()
        if unfired:
            raise FaultNeverFired(_describe(unfired))

    def client(self, **options: Any) -> KazooClient:
        """Return a started KazooClient. It is stopped with the ensemble, or at the end of the test.

        `options` are passed to KazooClient. This method needs the package kazoo.
        """
        from kazoo.client import KazooClient

        # Test servers recover within milliseconds, so the client retries quickly. A custom handler keeps kazoo's
        # defaults, because the retry settings would have to name that handler's sleep function.
        if "handler" not in options:
            for retry in ("connection_retry", "command_retry"):
                options.setdefault(retry, {"max_tries": -1, "delay": 0.01, "backoff": 1, "max_jitter": 0.01})
        client = KazooClient(hosts=options.pop("hosts", self.hosts), **options)
        self._clients.append(client)
        client.start()
        return client

    def stop_clients(self) -> None:
        """Stop all clients that client() has returned."""
        while self._clients:
            client = self._clients.pop()
            client.stop()
            client.close()

    def stop(self) -> None:
        """Stop the clients and the ensemble. Raise FaultNeverFired or ServerFailed if the run cannot be trusted."""
        if self._stopped:
            return
        try:
            unfired = self._unreported + self._clear_faults()  # first, because a closing client could fire a fault
        finally:
            try:
                self.stop_clients()
            finally:
                self._stopped = True
                self._process.terminate()
                self._process.wait()
                failure = self._failure()
                self._errors.close()
                if self._process.stdout is not None:
                    self._process.stdout.close()
        if self._process.returncode not in (0, -signal.SIGTERM):  # SIGTERM ends a wrapper script
            raise failure
        if unfired:
            raise FaultNeverFired(_describe(unfired))

    def __enter__(self) -> Ensemble:
        return self

    def __exit__(self, kind: Optional[Type[BaseException]], error: Optional[BaseException],
                 trace: Optional[TracebackType]) -> None:
        try:
            self.stop()
        except (FaultNeverFired, ServerFailed) as second:
            if error is None:
                raise
            print(second, file=sys.stderr)  # the block's own exception takes precedence


# ---- pytest ----


def _shared_ensemble() -> Iterator[Ensemble]:
    """A three-server ZooKeeper ensemble that all tests share. It is not reset between tests."""
    with Ensemble() as ensemble:
        ensemble.save("clean")
        yield ensemble


def _clean_ensemble(zk_ensemble: Ensemble) -> Iterator[Ensemble]:
    """A three-server ZooKeeper ensemble that is empty and healthy at the start of the test."""
    earlier = zk_ensemble._clear_faults()  # of tests that use only zk_ensemble; this test is not to blame
    zk_ensemble._unreported += [f"{command} (injected through zk_ensemble)" for command in earlier]
    zk_ensemble.back("clean")
    yield zk_ensemble
    try:
        unfired = [] if zk_ensemble._stopped else zk_ensemble._clear_faults()
    finally:
        zk_ensemble.stop_clients()
    if unfired and not zk_ensemble._test_ended_early:
        timeline = zk_ensemble.story().splitlines()[-STORY_LINES:]
        raise FaultNeverFired("\n".join([_describe(unfired), "", *timeline]))


_recordings: dict[str, str] = {}  # the test of each file name


def _save_recording(ensemble: Ensemble, test: str) -> str:
    name = re.sub(r"\W+", "-", test).strip("-")
    if len(name.encode()) > NAME_BYTES or _recordings.setdefault(name, test) != test:
        name = f"{name.encode()[:NAME_BYTES].decode(errors='ignore')}-{zlib.crc32(test.encode()):08x}"
    path = os.path.join("found", name + ".scn")
    scenario = ensemble.scenario()
    os.makedirs("found", exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(scenario)
    return path


def pytest_runtest_makereport(item: Any, call: Any) -> None:
    """Add the end of the timeline to the report of a failed test, and write a scenario file that replays the test."""
    # An installed plugin is loaded into every suite, and a suite may have an unrelated fixture named `zk`.
    ensembles = [value for value in (getattr(item, "funcargs", None) or {}).values() if isinstance(value, Ensemble)]
    for ensemble in ensembles:
        ensemble._test_ended_early = call.when != "teardown" and call.excinfo is not None
    if not ensembles or call.when != "call" or call.excinfo is None or call.excinfo.typename == "Skipped":
        return
    if getattr(call, "terrarium_reported", False):  # the hook runs twice if a conftest.py also imports it
        return
    call.terrarium_reported = True
    lines: list[str] = []
    try:
        lines += [*ensembles[0].story().splitlines()[-STORY_LINES:], ""]
        lines += [f"this fault never fired: {command}" for command in ensembles[0].faults()["unfired"]]
        lines.append(f"again: terrarium sim run {_save_recording(ensembles[0], item.nodeid)}")
    except (OSError, http.client.HTTPException, Refused) as error:  # for example, the test has stopped the ensemble
        lines.append(f"cannot read the timeline or save the scenario: {error}")
    item.add_report_section("call", "ZooKeeper", "\n".join(lines))


if "pytest" in sys.modules:  # programs that do not use pytest need not install it
    _fixture = sys.modules["pytest"].fixture
    zk_ensemble = _fixture(scope="session", name="zk_ensemble")(_shared_ensemble)
    zk = _fixture(name="zk")(_clean_ensemble)
