"""Compares the program with released.txt, the list of everything that users' programs, scripts and configurations can use.

usage: /usr/bin/python3 released.py BUILD-DIRECTORY [--names | --update]

Each entry must still exist, and each command, option, configuration key, scenario word, metric and installed header must
have an entry. --names also requires an entry for each name in the installed headers, and needs clang. --update adds the
missing entries; it never removes one."""
import http.client
import json
import os
import re
import subprocess
import sys
import tempfile

from released_names import C_KINDS, broken_names, declared_names
from support.checks import PATIENCE_S, check
from support.launcher import Server, mode
from support.ports import free_ports

SOURCE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--names"], ["--update"]):
    sys.exit(__doc__)
BUILD = os.path.abspath(sys.argv[1])
PROGRAM = BUILD + "/terrarium"
LIST = SOURCE + "/tests/cli/released.txt"


def run(*arguments):
    result = subprocess.run([PROGRAM, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True, check=False)
    return result.returncode, result.stdout


def commands():
    """Subcommands, their options, and the commands of the shell."""
    for command in re.findall(r"^  (sim [\w-]+|\w[\w-]*)  ", run("--help")[1], re.M):
        yield "command " + command
        for letter, name in re.findall(r"^  (?:(-\w), )?(--?[A-Za-z][\w-]*)", run(*command.split(), "--help-all")[1], re.M):
            yield "option %s %s" % (command, name)
            if letter:
                yield "option %s %s" % (command, letter)
    for line in re.findall(r"^\t(.*)", run("cli", "-server", "127.0.0.1:1", "help")[1], re.M):
        yield "shell " + line.split()[0]
        for option in re.findall(r"(?<![\w-])-\w+", line):
            yield "shell %s %s" % (line.split()[0], option)


def keys_of(value, path):
    """The names in a JSON value; what stands in lists, and below names that are data, is left out."""
    if isinstance(value, dict):
        for key, inner in value.items():
            yield path + " " + key
            if isinstance(inner, dict) and not re.search(r"[^\w]", key):
                yield from keys_of(inner, path + " " + key)


def metrics():
    """What a server tells of itself: lines of mntr and Prometheus, names in answers of the AdminServer."""
    client, admin, prometheus = free_ports(3)
    lines = ["admin.serverPort=%d" % admin, "4lw.commands.whitelist=*", "metricsProvider.httpPort=%d" % prometheus,
             "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"]

    def get(port, path):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
        connection.request("GET", path)
        return connection.getresponse().read().decode()

    with tempfile.TemporaryDirectory() as work, Server(PROGRAM, work, client, lines, base="") as server:
        check(server.starts() and mode(client) == "standalone", "the server does not serve: " + server.log())
        for line in run("word", "mntr", "127.0.0.1:%d" % client)[1].splitlines():
            yield "mntr " + line.split()[0]
        for name in re.findall(r"^(\w+)", get(prometheus, "/metrics"), re.M):
            yield "metric " + name
        for command in re.findall(r"/commands/(\w+)", get(admin, "/commands")):
            yield "json " + command
            if command not in ("snapshot", "restore", "shed_connections", "hand_over"):
                yield from keys_of(json.loads(get(admin, "/commands/" + command)), "json " + command)


def unknown_keys(keys):
    """Which of these keys a configuration may not have any more."""
    with tempfile.TemporaryDirectory() as work:
        with open(work + "/zoo.cfg", "w", encoding="ascii") as config:
            config.write("".join(key + "=x\n" for key in keys + ["no.such.key"]))
        unknown = re.findall(r"(\S+) is an unknown key", run("server", "--check", work + "/zoo.cfg")[1])
    assert unknown[-1:] == ["no.such.key"], "server --check does not say which keys are unknown"
    return unknown[:-1]


def words_and_keys():
    return subprocess.check_output([BUILD + "/tests/list_words"], text=True).splitlines()


def gone_entries(released, have, headers):
    of = {}
    for line in released:
        of.setdefault(line.split()[0], []).append(line)
    gone = [line for kind in ("command", "option", "shell", "mntr", "metric", "json", "word", "header")
            for line in of.get(kind, []) if line not in have]
    if not any(line.startswith("word libraft:") for line in have):
        print("skipped: the scenario words of libraft, which this build lacks")
        gone = [line for line in gone if not line.startswith("word libraft:")]
    gone += unknown_keys([line.split()[1] for line in of["key"]])
    gone += broken_names(SOURCE, headers, [line for kind in C_KINDS for line in of[kind]])
    for line in of["exit"]:
        code, arguments = line.split()[1], line.split()[2:]
        got = run(*(argument.replace("SOURCE", SOURCE) for argument in arguments))[0]
        gone += [] if got == int(code) else ["%s (now %d)" % (line, got)]
    return gone


def main():
    with open(BUILD + "/tests/installed_headers.txt", encoding="ascii") as file:
        headers = file.read().split()
    have = {*commands(), *metrics(), *words_and_keys(), *("header " + header for header in headers)}
    if sys.argv[2:]:
        have.update(declared_names(SOURCE, headers))
    with open(LIST, encoding="ascii") as file:
        released = file.read().splitlines()
    missing = sorted(have.difference(released))
    if sys.argv[2:] == ["--update"]:
        released, added, missing = sorted(released + missing), missing, []
        with open(LIST, "w", encoding="ascii") as file:
            file.writelines(line + "\n" for line in released)
        print("added %d entries to tests/cli/released.txt" % len(added))
    gone = gone_entries(released, have, headers)
    for heading, lines in (("released, but gone or changed:", gone),
                           ("not in tests/cli/released.txt; `./dev released` adds them:", missing)):
        if lines:
            print(heading, *lines, sep="\n  ")
    sys.exit(1 if gone or missing else 0)


main()
