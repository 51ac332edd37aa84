"""notes.py - runs the examples of a ZooKeeper beginner's tutorial against Terrarium: the scripts and their output, the
shell, sequential and ephemeral nodes, one-time watches, and the usual Java programs, compiled against Debian's jars.
usage: python3 notes.py [PROGRAM]; exit code 77 without java, javac or the jars of ZooKeeper and Curator."""
import os
import re
import subprocess

from support import console
from support.checks import ROOT, cannot_run, expect, run
from support.launcher import JARS, Server, class_path
from support.ports import free_ports

STAT = ["cZxid = 0x", "ctime = ", "mZxid = 0x", "mtime = ", "pZxid = 0x", "cversion = ", "dataVersion = ", "aclVersion = ",
        "ephemeralOwner = 0x", "dataLength = ", "numChildren = "]


def expect_stat(lines, what):
    expect(what, [bool(line.startswith(start)) for line, start in zip(lines, STAT)], [True] * len(STAT))


def stand_alone(program, directory):
    server = Server(program, directory + "/alone", free_ports(1)[0])
    try:
        code, out, err = server.script("start")
        expect("start", (code, out), (0, "Starting zookeeper ... STARTED\n"))
        expect("start", err.split(":")[0], "Using config")
        expect("status", server.script("status")[1].split("\n")[:2],
               ["Client port found: %d. Client address: localhost. Client SSL: false." % server.port, "Mode: standalone"])
        expect("a second start", server.script("start")[0], 1)
    finally:
        expect("stop", server.script("stop")[1], "Stopping zookeeper ... STOPPED\n")
    expect("status of a stopped server", server.script("status")[0], 1)
    expect("upgrade", server.script("upgrade")[0], 1)


def start_in_turn(servers):
    for server in servers:
        expect("start", server.script("start")[:2], (0, "Starting zookeeper ... STARTED\n"))
        if server is servers[0]:
            code, _, complaint = server.script("status")
            expect("status without a quorum", (code, "is running but has no quorum" in complaint), (1, True))
        else:
            server.wait_mode("leader", "follower")
    modes = [server.wait_mode("leader", "follower") for server in servers]
    expect("modes of servers started in turn", modes, ["follower", "leader", "follower"])


def shell_session(command):
    shell = console.Shell(command)
    shell.wait_events(1)
    expect("ls", shell.ask("ls /")[0], ["[zookeeper]"])
    lines = shell.ask("ls -s /")[0]
    expect("ls -s", lines[0], "[zookeeper]")
    expect_stat(lines[1:], "ls -s")
    expect("create", shell.ask('create /user "tom"')[1], ["Created /user"])
    expect("create", shell.ask('create /user/other "jack"')[1], ["Created /user/other"])
    expect("get", shell.ask("get /user")[0], ["tom"])
    lines = shell.ask("get -s /user/other")[0]
    expect("get -s", lines[0], "jack")
    expect_stat(lines[1:], "get -s")
    expect("get -s", lines[10:], ["dataLength = 4", "numChildren = 0"])
    expect("set", shell.ask('set /user "luck"'), ([], []))
    lines = shell.ask("get -s /user")[0]
    expect("get -s", [lines[0], lines[6], lines[7], lines[11]],
           ["luck", "cversion = 1", "dataVersion = 1", "numChildren = 1"])
    expect("deleteall", shell.ask("deleteall /user"), ([], []))
    numbers = []
    for name in ["/user", "/user", "/name", "/name"]:
        made = shell.ask('create -s %s "tom"' % name)[1][0]
        numbers.append(int(re.fullmatch("Created " + name + r"(\d{10})", made).group(1)))
    expect("sequence numbers under one parent", [number - numbers[0] for number in numbers], [0, 1, 2, 3])
    expect("create -e", shell.ask('create -e /nick "tom"')[1], ["Created /nick"])
    made = shell.ask('create -e -s /nick "tom"')[1][0]
    expect("create -e -s", made, "Created /nick%010d" % (numbers[3] + 2))
    shell.feed("sync /")
    shell.feed("quit")
    expect("quit", shell.end(), 0)
    return ["name%010d" % n for n in numbers[2:]] + ["user%010d" % n for n in numbers[:2]] + ["zookeeper"]


def watches(command):
    one, other = console.Shell(command), console.Shell(command)
    one.wait_events(1)
    other.wait_events(1)
    other.ask("create /user")
    expect("ls -w", one.ask("ls -w /user")[0], ["[]"])
    other.ask('create /user/name "tom"')
    other.ask('create /user/name2 "jack"')
    one.wait_events(2)
    expect("sync", one.ask("sync /")[0], ["Sync is OK"])
    expect("get -w", one.ask("get -w /user/name")[0], ["tom"])
    other.ask('set /user/name "tom2"')
    other.ask('set /user/name "tom3"')
    one.wait_events(3)
    one.ask("sync /")
    expect("each watch once", one.events()[1:],
           ["WatchedEvent state:SyncConnected type:NodeChildrenChanged path:/user",
            "WatchedEvent state:SyncConnected type:NodeDataChanged path:/user/name"])
    for shell in [one, other]:
        shell.feed("quit")
        shell.end()


def compile_programs(directory):
    jars = [class_path()] + ["%s/%s.jar" % (JARS, name) for name in
                             ["curator-client", "curator-framework", "curator-recipes", "guava"]]
    path = ":".join(jars)
    done = subprocess.run(["javac", "-nowarn", "-d", directory, "-cp", path, ROOT + "/tests/live/notes/Notes.java"],
                          capture_output=True, text=True, check=False)
    expect("javac: " + done.stderr, done.returncode, 0)
    return ["java", "-XX:TieredStopAtLevel=1", "-cp", directory + ":" + path, "Notes"]


def programs(java, command, hosts):
    lock = console.Shell(java + ["lock", hosts])
    shell = console.Shell(command)
    shell.wait_events(1)
    shell.ask("create /notes")
    shell.ask("create /servers")
    raw = console.Shell(java + ["raw", hosts])
    raw.wait_out("^not exist$")
    raw.wait_out(r"^children \[name0000000000, name0000000001\]$")
    expect("the raw client", [line for line in raw.out if "created" in line or "exist" in line],
           ["created /notes/name0000000000", "created /notes/name0000000001", "exist", "not exist"])
    shell.ask("create /notes/more")
    raw.wait_out(r"^children \[more, name0000000000, name0000000001\]$")
    raw.end()

    follower = console.Shell(java + ["watch", hosts])
    follower.wait_out("^online$")
    registry = console.Shell(java + ["register", hosts])
    follower.wait_out("^online server01:111 server02:111 server03:111$")
    start = len(follower.out)
    registry.end()
    follower.wait_out("^online$", start)
    follower.end()

    lock.wait_out("^both done$")
    lock.end()
    first, second = [line for line in lock.out if line.endswith("has the lock")]
    steps = [line for line in lock.out if line.startswith("thread")]
    expect("one holder at a time", [line.split()[1] for line in steps], [first.split()[1]] * 4 + [second.split()[1]] * 4)
    shell.feed("quit")
    shell.end()


def main(program, directory):
    if class_path() is None or not os.path.exists(JARS + "/curator-recipes.jar") or not os.path.exists("/usr/bin/javac"):
        cannot_run("java, javac or a jar", "libzookeeper-java libcurator-recipes-java default-jdk-headless")
    java = compile_programs(directory)
    stand_alone(program, directory)
    ports = free_ports(9)
    lines = ["server.%d=127.0.0.1:%d:%d" % (i + 1, ports[3 + i], ports[6 + i]) for i in range(3)]
    servers = [Server(program, "%s/%d" % (directory, i + 1), ports[i], lines, i + 1) for i in range(3)]
    hosts = ",".join("127.0.0.1:%d" % port for port in ports[:3])
    command = [program, "cli", "-server", hosts]
    try:
        start_in_turn(servers)
        print("started in turn")
        left = shell_session(command)
        again = console.Shell(command)
        expect("ephemeral nodes after quit", again.ask("ls /")[0][-1:], ["[" + ", ".join(left) + "]"])
        again.end()
        print("the shell")
        watches(command)
        print("watches")
        programs(java, command, hosts)
        print("the Java programs")
    finally:
        for server in servers:
            server.script("stop")


run(main)
