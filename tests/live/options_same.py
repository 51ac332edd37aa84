"""options_same.py - checks that the shell and the scripts have every command and option that is in Apache's jars.

No list is written down here: the names come from Apache's classes and usage texts. shell_same.py compares what the commands do.
usage: APACHE_JARS=DIRECTORY python3 options_same.py [PROGRAM]"""
import glob
import os
import re
import shutil
import string
import subprocess
import zipfile

from support.checks import PATIENCE_S, ROOT, cannot_run, check, expect, run, verify
from support.launcher import Server, class_path
from support.ports import free_ports

PACKAGE = "org.apache.zookeeper."
UNPARSED = {"close", "connect", "history", "printwatches", "quit", "redo", "whoami"}  # they would run with any option


def execute(*command, text="", **options):
    done = subprocess.run(command, input=text, capture_output=True, text=True, errors="replace", timeout=PATIENCE_S, check=False,
                          **options)
    return done.returncode, done.stdout, done.stderr


def java(name, *words, text=""):
    return execute("java", "-XX:TieredStopAtLevel=1", "-cp", class_path(), PACKAGE + name, *words, text=text)


def constants(classes, pattern):
    """The texts like `pattern` in the classes. In a class file, a text follows the byte 1 and its length in two bytes."""
    found = set()
    with zipfile.ZipFile(glob.glob(os.environ["APACHE_JARS"] + "/zookeeper-3*.jar")[0]) as jar:
        for name in jar.namelist():
            if re.fullmatch(f"{PACKAGE}{classes}.class", name):
                code = jar.read(name).decode("latin-1")
                found.update(code[at.end():at.end() + ord(at[1])] for at in re.finditer("\1\0([\1-\x30])", code))
    return sorted(text for text in found if re.fullmatch(pattern, text))


def check_shell(program, server):
    """A probe ends with two unknown options, so no command runs. The error names the first word that the parser refuses."""
    usage = java("ZooKeeperMain", "-server", server, "help")[2]
    commands = re.findall(r"^\t(\S+)", usage, re.M)
    check("getAcl" in commands, "no commands in " + usage)
    expect("the usage", execute(program, "cli", "-server", server, text="help\n")[2], usage)
    names = [*string.ascii_letters, *string.digits, "?", *constants(r"cli/\w+Command", "[a-z]{2,12}")]
    probes = [f"{command} -{name} -~1 -~2" for command in commands if command not in UNPARSED for name in names]
    wanted = java("ZooKeeperMain", "-server", server, text="\n".join(probes))[2].splitlines()
    found = execute(program, "cli", "-server", server, text="\n".join(probes))[2].splitlines()
    expect("the numbers of messages", (len(wanted), len(found)), (len(probes), len(probes)))
    for probe, apache, own in zip(probes, wanted, found):
        verify(own == apache, f"{probe}: {own!r}, but Apache prints {apache!r}")
    options = [probe for probe, apache in zip(probes, wanted) if "-~" in apache and len(probe.split()[1]) == 2]
    print(f"{len(commands)} commands with {len(options)} options of one letter; {len(probes)} probes")

    flags = constants(r"ZooKeeperMain\$MyCommandOptions", "-[a-z-]+")
    check("-server" in flags, f"no -server in {flags}")
    for flag in flags:  # as the last word, an option with a value lacks it
        code, _, error = execute(ROOT + "/bin/zkCli.sh", "-server", server, flag)
        verify(code == 0 or "no argument found" in error, "zkCli.sh", flag, error)


def spellings(letter, name, value):
    """The ways to write an option for Commons CLI."""
    names = ["--" + name, "-" + name, "--" + name[:2], "-" + name[:2]]
    if value is None:
        return [[word] for word in names]
    return [[f"-{letter}{value}"], [f"-{name}{value}"],
            *(words for word in ["-" + letter, *names] for words in ([word, value], [f"{word}={value}"]))]


def check_tool(script, tool, directory, values, base):
    """Each spelling of each option must have the effect of its letter. `base` has the other arguments, by letter."""
    def effect(words, letter):
        for path in glob.glob(directory + "/log.1.*"):
            os.remove(path)
        rest = [word for key, more in base.items() if key != letter for word in more]
        code, out, error = execute(f"{ROOT}/bin/{script}", *words, *rest, cwd=directory)
        return code, re.sub(r"\d+\.\d+ seconds", "", out), error, sorted(os.listdir(directory))

    options = re.findall(r"^ -(\w),--(\w+)( <)?", "".join(java(tool)[1:]), re.M)
    check(len(options) >= 6, f"too few options of {tool}: {options}")
    for letter, name, takes_value in options:
        value = values[letter] if takes_value else None
        wanted = effect(["-" + letter] + ([value] if takes_value else []), letter)
        verify("Unrecognized" not in wanted[2] and (letter == "h" or "usage" not in wanted[1]), script, letter, wanted)
        for words in spellings(letter, name, value):
            found = effect(words, letter)
            verify(found == wanted, script, words, found)
    print(f"{script}: {len(options)} options")


def main(program, directory):
    if "APACHE_JARS" not in os.environ or class_path() is None:
        cannot_run("APACHE_JARS or java", "default-jre-headless")
    os.environ["TERRARIUM"] = program
    port, = free_ports(1)
    server = Server(program, directory + "/server", port, [])
    expect("zkServer.sh start", server.script("start")[0], 0)
    try:
        check_shell(program, f"127.0.0.1:{port}")
    finally:
        server.script("stop")

    files = shutil.copytree(ROOT + "/tests/vectors/disk", directory + "/files")
    check_tool("zkTxnLogToolkit.sh", "server.persistence.TxnLogToolkit", files, {"z": "5"},
               {"c": ["-c"], "z": ["-z5"], "": ["--", "log.1"]})
    values = {"l": "snapshot.0", "r": "snapshot.18", "b": "1", "n": "2"}
    check_tool("zkSnapshotComparer.sh", "server.SnapshotComparer", files, values,
               {key: ["-" + key, values[key]] for key in values})
    flags = constants("server/SnapshotFormatter", "-[a-z]+")
    check(flags, "SnapshotFormatter has no options")
    for flag in flags:
        expect("zkSnapShotToolkit.sh " + flag, execute(ROOT + "/bin/zkSnapShotToolkit.sh", flag, files + "/snapshot.18")[0], 0)


run(main)
