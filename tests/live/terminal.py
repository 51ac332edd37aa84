"""terminal.py - tests the interactive shell (prompt, completion, events printed above the input line, no secrets in the
history) and ./dev ensemble. usage: python3 terminal.py [PROGRAM]"""
import os
import pty
import select
import subprocess
import time

from support.checks import PATIENCE_S, ROOT, Failure, run
from support.launcher import Server
from support.ports import free_ports


class Terminal:
    def __init__(self, command, home):
        self.text = ""
        self.process, self.descriptor = pty.fork()
        if self.process == 0:
            os.environ.update(TERM="xterm", HOME=home, LC_ALL="C.UTF-8")
            os.execv(command[0], command)

    def wait(self, wanted, start=0):
        """Read until `wanted` comes after the character `start`."""
        end = time.monotonic() + PATIENCE_S
        while wanted not in self.text[start:]:
            if time.monotonic() > end:
                raise Failure("the terminal does not show %r but %r" % (wanted, self.text[start:]))
            if select.select([self.descriptor], [], [], 0.1)[0]:
                try:
                    self.text += os.read(self.descriptor, 65536).decode("utf-8", "replace")
                except OSError:
                    break
        if wanted not in self.text[start:]:
            raise Failure("the terminal ended without %r" % wanted)

    def type(self, keys, wanted):
        start = len(self.text)
        os.write(self.descriptor, keys.encode())
        self.wait(wanted, start)


def prompt_at(program, port, directory):
    server = "127.0.0.1:%d" % port
    prompt = "[zk: %s(CONNECTED) %%d] " % server
    terminal = Terminal([program, "cli", "-server", server], directory)
    terminal.wait(prompt % 0)
    terminal.type("cr", "cr")
    terminal.type("\t", "eate ")
    terminal.type("/node x\r", prompt % 1)
    terminal.type("get -w /no\t", "de")
    terminal.type("\r", prompt % 2)
    terminal.type("addauth digest u:secret\r", prompt % 3)
    terminal.type("half a line", "half a line")
    start = len(terminal.text)
    subprocess.run([program, "cli", "-server", server, "set", "/node", "y"], capture_output=True, check=True)
    terminal.wait("WatchedEvent state:SyncConnected type:NodeDataChanged path:/node", start)
    terminal.wait((prompt % 3) + "half a line", start)
    terminal.type("\x15l\t", "listquota   ls")
    terminal.type("\x15quit\r", "WatchedEvent state:Closed type:None path:null")
    code = os.waitstatus_to_exitcode(os.waitpid(terminal.process, 0)[1])
    if code != 0:
        raise Failure("the shell ended with %d" % code)
    with open(directory + "/.terrarium_history", encoding="utf-8") as file:
        kept = file.read()
    if "create" not in kept or "secret" in kept:
        raise Failure("the history holds %r" % kept)


def ensemble(program, directory):
    environment = dict(os.environ, ENSEMBLE_DIR=directory + "/ensemble", TERRARIUM=program,
                       ENSEMBLE_PORTS=" ".join(str(port) for port in free_ports(9)))

    def call(word):
        done = subprocess.run([ROOT + "/tools/ensemble", word], env=environment, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    try:
        code, text = call("up")
        if code != 0 or "The ensemble is running" not in text:
            raise Failure("ensemble up: %d, %s" % (code, text))
        code, text = call("status")
        if code != 0 or text.count("Mode: follower") != 2 or text.count("Mode: leader") != 1:
            raise Failure("ensemble status: %d, %s" % (code, text))
    finally:
        code, text = call("down")
    if code != 0 or text.count("STOPPED") != 3 or call("status")[0] != 1:
        raise Failure("ensemble down: %d, %s" % (code, text))


def main(program, directory):
    server = Server(program, directory + "/alone", free_ports(1)[0])
    try:
        server.script("start")
        prompt_at(program, server.port, directory)
        print("a terminal")
    finally:
        server.script("stop")
    ensemble(program, directory)
    print("an ensemble")


run(main)
