"""shell_same.py - runs the same commands with Terrarium's shell and server and with Apache's, and compares the output.

Times, zxids and session ids are normalised, lists of ephemeral nodes are sorted. Apache's shell prints events in a thread of its
own, so the script waits for the events that a line causes (the number before the bar) before it continues.
usage: python3 shell_same.py [PROGRAM]; exit code 77 without Apache's jars."""
import os
import re

from support import console
from support.checks import Failure, cannot_run, run
from support.launcher import Server, class_path, compat, series
from support.ports import free_ports

SCRIPT = """
help
create /z data
create /z again
create -e /z/e
create -s /z/s- x
create -c /zc
create -t 60000 /ttl
create -t 60000 -s /ttl- x
create -s -e /z/se- y
get /z
get -s /z
get /nope
ls /
ls -s /z
ls -R /z
ls -s -R /z
stat /z
stat /nope
set /z new
set -s /z new2
set -v 9 /z bad
set -v 2 /z good
set -v2 /z bad
set -v=3 -s /z better
getAcl /z
getAcl -s /z
setAcl /z world:anyone:cdrwa
setAcl /z bogus
setAcl -s /z world:anyone:cdrw
setAcl /z world:anyone:r
setAcl -v 0 /zc world:anyone:crwda
setAcl -v 0 /zc world:anyone:crwda
addauth digest u:p
whoami
create /za d auth::cdrwa
create /zi d ip:127.0.0.1:cdrwa,digest:u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=:r
getAcl /za
getAcl /zi
setAcl -R /za auth::r
getAcl /za
set /za x
setquota -n 5 /z
listquota /z
delquota /z
sync /z
sync /nope
delete /z
delete -v 7 /zc
deleteall /z
getEphemerals
getEphemerals /z
getEphemerals /q
getAllChildrenNumber /
getAllChildrenNumber /nope
version
config
config -s
history
create -x /a
create -t
create -t x /a
create -t -5 /a
create -c -s /a
create -e -t 5 /a
create -c -t 5 /a
create a
create /a/b/
create /a//b
create /a/../b
create /a/./b
create /a/...
create ""
create "/a b" "c d"
create '/a "b"' 'it "is"'
get "/a b"
get '/a "b"'
get '/a b
ls "/a b"
create /acl d bogus
create /acl d digest:x:zz
create /acl d nope:x:r
create /acl d world:anyone:r,,
get -sw /acl
set /acl -5
get /acl
ls -?
ls
ls / true
1|create /n
get /n
get -s /n
get /n true
1|set /n 1
stat /n true
1|delete /n 3
get
setquota /a
setquota -n 5 -b 6 /a
setquota -n
setquota -n x /acl
setquota -n 0 /acl
setquota -b -1 /acl
create /q
create /q/r xyz
create /q/r/s
setquota -n 1 /q
listquota /q
setquota -b 2 /q/r
setquota -b 2 /q/r/s
setquota -n 4 /
setquota -N 5 /q
setquota -B 500 /q
listquota /q
delquota -n /q
listquota /q
delquota -n -b /q
ls -R /zookeeper
delquota /q
listquota /q
delquota /q
ls -R /zookeeper
setquota -b 1 /q/r/s
setquota -n 5 /q
setquota -n 5 /q/r
delquota /q/r/s
setquota -n 1 /zookeeper/quota
setquota -n 1 /missing
addWatch -m foo /q
addWatch /zc
1|set /zc 1
1|create /zc/below
1|delete /zc/below
1|removewatches /zc
removewatches /zc
get -w /q
1|removewatches -d /q
ls -w /q
removewatches -d /q
1|removewatches -c /q
stat -w /later
1|create /later
ls -w /q
1|create /q/child
create /q/child2
addWatch -m persistent /q
1|create /q/child3
1|set /q x
1|removewatches -a /q
reconfig
reconfig -add x -members y
reconfig -members x -file y
reconfig -v xyz -remove 1
reconfig -remove 1
config -c
create -e /eph
create -e /eph2
create /eph/x
getEphemerals
getEphemerals /
getEphemerals /eph2
getAllChildrenNumber
getAllChildrenNumber /q
deleteall /q -b x
deleteall /nope
deleteall
deleteall q
deleteall /q -b 2
ls /q
sync
sync /
version x
history
redo
redo 3
redo 9999
redo 1000000
redo -1
printwatches off
printwatches
printwatches on
printwatches
addauth
setAcl /eph
setAcl /eph world:anyone:
getAcl -s /eph
delete /
delete /zookeeper
create /zookeeper/x
2|connect SERVER
ls /
1|close
close
ls /
history
1|connect
ls -w /
get -s /zookeeper/config
lss
"" x
foo bar
1|quit
"""

# The options that 3.9 has added. They run before the last line of SCRIPT.
NEWER = """
1|create /bin
get -b /bin
get -x /bin
set -b /bin AAEfIH5/gP8KYWJjZGVmZ2hpamtsbW5vcHFyc3R1dnd4eXo=
get -b /bin
get -x /bin
get -bxs /bin
set /bin MDEyMzQ1Njc4OWFiY2RlZg== -b -s
get -x /bin
set -b -v 2 /bin YWI
get /bin
set -b /bin YQ
get -b /bin
set -b /bin YWJj
get -s -b /bin
set -b /bin ""
get -b /bin
get -x /bin
get -x /nope
set -b /bin
addWatch -m PERSISTENT /bin
removewatches -r /bin
addWatch -m PERSISTENT_RECURSIVE /bin
1|removewatches -p /bin
removewatches -p /bin
1|create /bin/below
1|removewatches -r /bin
create /bin/below/locked d world:anyone:r
deleteall -b 0 /bin/below/locked
create /bin/below/locked d world:anyone:rc
create /bin/below/locked/x
deleteall -b -1 /bin
ls -R /bin
"""
IS_NEWER = compat().endswith("3.9")

NORMAL = [
    (r"^(WatchedEvent .*) zxid: -?\d+$", r"\1"),  # docs/operate/apache-differences.md
    (r"^(cZxid|mZxid|pZxid) = 0x[1-9a-f][0-9a-f]*$", r"\1 = 0xZXID"),
    (r"^ephemeralOwner = 0x[1-9a-f][0-9a-f]*$", "ephemeralOwner = 0xSESSION"),
    (r"^(ctime|mtime) = (?!Thu Jan 01 00:00:00 UTC 1970)[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d \S+ \d{4}$", r"\1 = TIME"),
    (r"^ZooKeeper CLI version: 3\.[89]\.\d+.*$", "ZooKeeper CLI version: 3.8.0"),
    (r"127\.0\.0\.1:\d+", "SERVER"),
]


def as_before_3_9(lines):
    """Undo the changes of 3.9 to the usage of get and set."""
    text = re.sub(r"get \[-s] \[-w] \[-b] \[-x] path((\n -[bswx]   .*){4}\n)?", "get [-s] [-w] path", "\n".join(lines))
    return text.replace("set path data [-s] [-v version] [-b]", "set [-s] [-v version] path data").split("\n")


def normal(lines):
    result = []
    for line in lines if IS_NEWER else as_before_3_9(lines):
        for pattern, text in NORMAL:
            line = re.sub(pattern, text, line)
        if line.startswith("[/"):
            line = "[" + ", ".join(sorted(line[1:-1].split(", "))) + "]"
        result.append(line)
    return result


def reconnect_in_order(lines):
    """At `connect`, Apache's shell prints the events of the old and of the new session in two threads, in any order."""
    events = [line for state in ("Closed", "SyncConnected")
              for line in ("", "WATCHER::", "", "WatchedEvent state:%s type:None path:null" % state)]
    for at in range(len(lines)):
        if sorted(lines[at:at + len(events)]) == sorted(events):
            return lines[:at] + events + lines[at + len(events):]
    return lines


def session(command, port):
    """Standard output, standard error and exit code of the whole script."""
    shell = console.Shell(command + ["-server", "127.0.0.1:%d" % port])
    count = 1
    shell.wait_events(count)
    *lines, last = SCRIPT.strip().split("\n")
    for line in lines + (NEWER.strip().split("\n") if IS_NEWER else []) + [last]:
        events, bar, text = line.partition("|")
        if bar == "":
            events, text = 0, line
        shell.feed(text.replace("SERVER", "127.0.0.1:%d" % port))
        count += int(events)
        if text != "quit" or command[0] != "java":
            shell.wait_events(count)
    code = shell.end()
    # At `quit`, Apache's shell may exit before or while it prints the last event. The event of `close` is compared instead.
    while shell.out[-1] in ("", "WATCHER::") or shell.out[-1].startswith("WatchedEvent state:Closed"):
        shell.out.pop()
    out = normal(shell.out)
    return reconnect_in_order(out) if command[0] == "java" else out, normal(shell.err), code


def differences(one, other):
    for at, (a, b) in enumerate(zip(one + ["(the end)"], other + ["(the end)"])):
        if a != b:
            return "line %d:\n  %s\n  expected: %s\n  after: %s" % (at + 1, b, a, one[max(0, at - 3):at])
    return None


def main(program, directory):
    path = class_path()
    if path is None:
        cannot_run("Apache's client or java", "libzookeeper-java default-jre-headless")
    ports = free_ports(4)
    settings = ["extendedTypesEnabled=true", "4lw.commands.whitelist=*"]
    # Without the property, Java 25 warns about Netty's use of Unsafe among the shell's own messages.
    java = ["java", "-XX:TieredStopAtLevel=1", "-Dsun.misc.unsafe.memory.access=allow", "-cp", path,
            "org.apache.zookeeper.ZooKeeperMain"]
    ours = [program, "cli"]
    apaches = [Server(None, "%s/apache%d" % (directory, i), ports[i], settings, 1) for i in range(2)]
    servers = [Server(program, "%s/ours%d" % (directory, i), ports[2 + i], settings + [compat()])
               for i in range(2)]
    for apache in apaches:
        apache.start()
    try:
        for server in servers:
            if server.script("start")[0] != 0:
                raise Failure("zkServer.sh start failed")
        expected = session(java, ports[0])
        print("%d lines of output, %d of complaints, exit code %d" % (len(expected[0]), len(expected[1]), expected[2]))
        for name, command, port in [("our shell, our server", ours, ports[2]), ("our shell, Apache's server", ours, ports[1]),
                                    ("Apache's shell, our server", java, ports[3])]:
            if command == ours and "APACHE_JARS" in os.environ and series() != "3.9":
                continue  # it is compared with Debian's release and with 3.9
            found = session(command, port)
            for stream in range(2):
                wrong = differences(expected[stream], found[stream])
                if wrong is not None:
                    raise Failure("%s: %s, %s" % (name, ["output", "complaints"][stream], wrong))
            if found[2] != expected[2]:
                raise Failure("%s: exit code %d, not %d" % (name, found[2], expected[2]))
            print("%s: equal" % name)
    finally:
        for apache in apaches:
            apache.kill()
        for server in servers:
            server.script("stop")


run(main)
