"""Compares the program with released.txt, the list of everything that users' programs, scripts and configurations can use.

usage: python3 released.py BUILD-DIRECTORY [--names | --json | --update]

Each entry must still exist, and each command, option, configuration key, scenario word, metric and installed header must
have an entry. --names also requires an entry for each name in the installed headers, and needs clang. --json compares only
the simulator's JSON, which the other forms leave out. --update adds all missing entries; it never removes one."""
import os
import re
import subprocess
import sys
import tempfile

from released_json import simulator_json
from released_metrics import ROLES, ensemble_metrics, standalone_metrics
from released_names import C_KINDS, broken_names, declared_names

SOURCE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--names"], ["--json"], ["--update"]):
    sys.exit(__doc__)
BUILD = os.path.abspath(sys.argv[1])
OPTION = "".join(sys.argv[2:])
PROGRAM = BUILD + "/terrarium"
LIST = SOURCE + "/tests/cli/released.txt"


def run(*arguments):
    result = subprocess.run([PROGRAM, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True, check=False)
    return result.returncode, result.stdout


def commands():
    """Subcommands, their options, and the commands of the shell."""
    yield from help_options([])
    yield from help_options(["sim"])
    for command in re.findall(r"^  (sim [\w-]+|\w[\w-]*)  ", run("--help")[1], re.M):
        yield "command " + command
        yield from help_options(command.split())
        for letter, name in re.findall(r"^  (?:(-\w), )?(--?[A-Za-z][\w-]*)", run(*command.split(), "--help-all")[1], re.M):
            yield "option %s %s" % (command, name)
            if letter:
                yield "option %s %s" % (command, letter)
    for line in re.findall(r"^\t(.*)", run("cli", "-server", "127.0.0.1:1", "help")[1], re.M):
        yield "shell " + line.split()[0]
        for option in re.findall(r"(?<![\w-])-\w+", line):
            yield "shell %s %s" % (line.split()[0], option)


def help_options(command):
    """No help text lists all of these. Each counts if it prints the usage."""
    for option in ("--help", "--help-all"):
        code, output = run(*command, option)
        if code == 0 and "usage: " in output:
            yield " ".join(["option", *command, option])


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


def in_each_role(entries):
    """A member of an ensemble reports all that a standalone server does. The list has only what a role adds."""
    return {role + " " + line for role in ROLES for line in entries if line.startswith(("mntr ", "metric ", "json "))}


def gone_entries(released, have, headers):
    of = {}
    for line in released:
        of.setdefault(line.split()[0], []).append(line)
    gone = [line for kind in ("command", "option", "shell", "mntr", "metric", "json", "word", "header", *ROLES)
            for line in of.get(kind, []) if line not in have]
    gone += sorted(in_each_role(released) - have)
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
    with_json, only_json = OPTION in ("--json", "--update"), OPTION == "--json"
    have = set(simulator_json(PROGRAM) if with_json else ())
    if not only_json:
        have.update(commands(), standalone_metrics(PROGRAM), ensemble_metrics(PROGRAM), words_and_keys(),
                    ("header " + header for header in headers))
    if OPTION in ("--names", "--update"):
        have.update(declared_names(SOURCE, headers))
    with open(LIST, encoding="ascii") as file:
        released = file.read().splitlines()
    missing = sorted(have.difference(released, in_each_role(have)))
    if OPTION == "--update":
        released, added, missing = sorted(released + missing), missing, []
        with open(LIST, "w", encoding="ascii") as file:
            file.writelines(line + "\n" for line in released)
        print("added %d entries to tests/cli/released.txt" % len(added))
    gone = [] if only_json else gone_entries(released, have, headers)
    if with_json:
        gone += [line for line in released if line.startswith("sim-json ") and line not in have]
    for heading, lines in (("released, but gone or changed:", gone),
                           ("not in tests/cli/released.txt; `./dev released` adds them:", missing)):
        if lines:
            print(heading, *lines, sep="\n  ")
    sys.exit(1 if gone or missing else 0)


main()
