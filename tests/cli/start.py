"""Tests a server's first start: errors come with advice, and supervisors, signals and log files work as usual.
usage: python3 start.py PROGRAM SOURCE-DIRECTORY"""
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

from support.checks import PATIENCE_S, complain, finish
from support.launcher import spawn
from support.ports import free_ports

PROGRAM, SOURCE = os.path.abspath(sys.argv[1]), os.path.abspath(sys.argv[2])
SCRIPTS = SOURCE + "/bin"

NOBODY = 65534


def write(path, text, mode=0o644):
    with open(path, "wb") as file:
        file.write(text if isinstance(text, bytes) else text.encode())
    os.chmod(path, mode)
    return path


def read(path):
    if not os.path.exists(path):
        return ""
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def read_bytes(path):
    with open(path, "rb") as file:
        return file.read()


def expect(what, text, *patterns):
    for pattern in patterns:
        if not re.search(pattern, text, re.M):
            complain("%s: no line like: %s\n    %s" % (what, pattern, "\n    ".join(text.splitlines()[:20])))


class Server:
    """A server in the foreground; its standard error is the file `log`."""

    def __init__(self, *arguments, **options):
        self.log = tempfile.mktemp(dir=".")
        environment = dict(os.environ, **options.pop("environment", {}))
        if options.pop("journal", False):
            status = os.stat(write(self.log, ""))
            environment["JOURNAL_STREAM"] = "%d:%d" % (status.st_dev, status.st_ino)
        self.process = spawn([PROGRAM, "server", *arguments], self.log, env=environment, **options)

    def wait(self, pattern, path=None):
        """Wait for such a line in the log; returns its text."""
        end = time.monotonic() + PATIENCE_S
        while True:
            ended = self.process.poll() is not None
            text = read(path or self.log)
            if re.search(pattern, text, re.M) or ended or time.monotonic() > end:
                expect("server", text, pattern)
                return text
            time.sleep(0.01)

    def end(self, number=signal.SIGTERM):
        self.process.send_signal(number)
        return self.process.wait(PATIENCE_S)


def refuse(code, patterns, *arguments, **options):
    """Start a server, which must fail with this exit code and message."""
    server = Server(*arguments, **options)
    try:
        got = server.process.wait(PATIENCE_S)
    except subprocess.TimeoutExpired:
        got = "none"
        server.end(signal.SIGKILL)
    text = read(server.log)
    if got != code:
        complain("server %s: exit code %s, not %s\n%s" % (arguments, got, code, text))
    expect("server %s" % (arguments,), text, *patterns)


def config(port, *lines):
    return write("zoo.cfg", "tickTime=2000\nclientPort=%d\ndataDir=%s/data\nadmin.enableServer=false\n%s" %
                 (port, os.getcwd(), "".join(line + "\n" for line in lines)))


def check_words(port):
    refuse(2, ["is a directory: specify the configuration file in it"], ".")
    refuse(2, ["zoo.cfg: No such file"], "no/zoo.cfg")
    if not os.path.exists("/etc/terrarium/zoo.cfg"):
        refuse(2, ["neither /etc/terrarium/zoo.cfg nor conf/zoo.cfg exists: specify a configuration", "server 2181 DATADIR"])
    refuse(2, ["data: invalid port: .*server PORT DATADIR"], "data", str(port))
    refuse(2, ["99999: invalid port"], "99999", "data")
    refuse(2, ["2181: no such file; if this is a port, add a data directory.*server PORT DATADIR"], "2181")
    config(port, "clientPort=21811", "clientPort=many")
    refuse(2, [r"/zoo.cfg: line 6: clientPort: is not a number: \"many\"; .*--check"], "zoo.cfg")


def check_plain(port):
    """What `server PORT DATADIR` would start with is checked as a file is."""
    done = subprocess.run([PROGRAM, "server", "--check", "--set", "admin.enableServer=false", str(port), os.getcwd() + "/data"],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    expect("--check PORT DATADIR", "exit code %d\n%s" % (done.returncode, done.stdout), "^exit code 0$", "^server: (0 errors|nothing)")


def check_owner(port):
    """Files of another user; the test needs one to run as."""
    if os.getuid() != 0:
        print("skipped: the tests with files of another user, which need root")
        return
    os.chmod(".", 0o755)
    os.makedirs("data/version-2", exist_ok=True)
    refuse(3, ["data/version-2: Permission denied; run the server as the owner"], config(port), user=NOBODY)
    os.chmod("zoo.cfg", 0o600)
    refuse(2, ["zoo.cfg: this user cannot read the file"], "zoo.cfg", user=NOBODY)


def check_given(port):
    """What root makes in a directory of the server's user is that user's, who goes on with it."""
    if os.getuid() != 0:
        print("skipped: the tests with files of another user, which need root")
        return
    config(port, "audit.enable=true", "terrarium.auditFile=%s/given/audit.log" % os.getcwd(), "dataDir=%s/given" % os.getcwd())
    os.makedirs("given/version-2")
    write("given/version-2/snapshot.5", "ZKSN")
    write("given/version-2/log.1", read_bytes(SOURCE + "/tests/vectors/disk/log.1"))
    for base, _, names in os.walk("given"):
        for name in [base] + [os.path.join(base, name) for name in names]:
            os.chown(name, NOBODY, NOBODY)
    done = subprocess.run([PROGRAM, "recover", "--go-on", "given"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    server = Server("--log-file", "given/server.log", "zoo.cfg")
    server.wait("serving clients", "given/server.log")
    server.end()
    expect("audit", read("given/audit.log"), "serverStart")
    owners = {os.path.join(base, name): os.stat(os.path.join(base, name)).st_uid for base, _, names in os.walk("given") for name in names}
    if set(owners.values()) != {NOBODY}:
        complain("not all files are nobody's: %s\n%s" % (owners, done.stdout))


def check_damaged(port):
    """An invalid snapshot, and no other one."""
    config(port, "dataDir=%s/damaged" % os.getcwd())
    os.makedirs("damaged/version-2")
    write("damaged/version-2/snapshot.5", "no snapshot")
    refuse(3, ["snapshot.5: .*no older snapshot can be loaded",
               "ERROR cannot load the data in .*/damaged/version-2; .* move this directory away"], "zoo.cfg")


def check_inner(port):
    """Who sees the files of a server in version-2 names that directory; an empty server would begin inside it."""
    os.makedirs("apache/version-2")
    write("apache/version-2/log.1", "ZKLG")
    wanted = "dataDir: .*apache/version-2 is the version-2 directory itself: specify its parent, .*apache$"
    for _ in range(2):  # also when an empty directory is there already
        refuse(2, [wanted], str(port), "apache/version-2")
        os.makedirs("apache/version-2/version-2", exist_ok=True)
    config(port, "dataDir=%s/apache/version-2" % os.getcwd())
    refuse(2, [wanted], "zoo.cfg")
    text = subprocess.run([PROGRAM, "server", "--check", "zoo.cfg"], capture_output=True, text=True, check=False).stdout
    expect("server --check", text, "apache/version-2 is the version-2 directory itself")
    os.rename("apache/version-2", "apache/loose")
    refuse(2, ["dataDir: .*apache/loose directly contains snapshots or transaction logs: move them into .*apache/loose/version-2"],
           str(port), "apache/loose")
    write("apache/loose/log.1", "what another program logs")
    server = Server(str(port), "apache/loose")
    server.wait("serving clients")
    server.end()
    write("apache/loose/log.1", "ZKLG")  # now there are data in apache/loose/version-2: those count
    server = Server(str(port), "apache/loose")
    server.wait("serving clients")
    server.end()


def check_addresses(port):
    config(port, "clientPortAddress=203.0.113.1")
    refuse(1, ["no interface of this machine has that address; correct clientPortAddress"], "zoo.cfg")
    config(port, "clientPortAddress=no-such-host.invalid")
    refuse(1, ["the name does not resolve; add it to /etc/hosts"], "zoo.cfg")
    write("data/myid", "1\n")
    config(port, "initLimit=5", "syncLimit=5", "electionPortBindRetry=1", "server.1=203.0.113.1:2888:3888",
           "server.2=127.0.0.1:2888:3888", "server.3=127.0.0.1:2889:3889")
    refuse(14, ["no interface .*; correct the host in this server's server.N line, or correct dataDir/myid"], "zoo.cfg")
    os.remove("data/myid")


def check_windows(port):
    """A file from an editor on Windows, with a typing error."""
    text = read(config(port, "tickTme=3000", "maxClientCnxns=5", "maxClientCnxns=6", "dataDir=~/data"))
    write("zoo.cfg", b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode())
    server = Server("zoo.cfg")
    text = server.wait("serving clients as standalone, zxid")
    expect("a typo", text, "WARN .*zoo.cfg:5: tickTme is an unknown key and is ignored; did you mean tickTime[?]",
           "WARN .*zoo.cfg:6: maxClientCnxns is set again in line 7",
           "WARN .*zoo.cfg:8: dataDir: ~/data: ~ is not expanded: use an absolute path",
           r"INFO  terrarium [0-9.]+ \(commit .*, process %d, configuration /.*/zoo.cfg" % server.process.pid,
           r"listening on 0.0.0.0:%d \(client port\)" % port)
    if "terrarium.fact" in text:
        complain("a server complains of what it wrote itself")
    if server.end(signal.SIGINT) != 0:
        complain("SIGINT")


def check_settings(port):
    """Settings of the command line, letters beyond ASCII, and what a server says loudly of its configuration."""
    here = os.getcwd()
    admin, = free_ports(1)
    config(port, "admin.enableServer=true", "admin.serverPort=%d" % admin, "forceSync=no")
    server = Server("--set", "dataLogDir=%s/prüfung" % here, "--set", "nio.numWorkerThreads=4", "zoo.cfg")
    expect("warnings", server.wait("serving clients"), "WARN .*zoo.cfg:7: forceSync=no: writes are not fsynced",
           r"WARN  --set \(or JVMFLAGS\): nio.numWorkerThreads has no effect")
    server.end()
    if not os.path.exists("prüfung/version-2"):
        complain("--set drops letters beyond ASCII")
    config(port)
    refuse(2, [r"--set \(or JVMFLAGS\): maxCnxns: is not a number: \"many\""], "--set", "maxCnxns=many", "zoo.cfg")
    refuse(2, ["is not valid UTF-8"], "--set", b"dataLogDir=pr\xfcfung", "zoo.cfg")
    write("members", "server.1=127.0.0.1:2888:3888\nserver.2=127.0.0.1:2889:no\n")
    write("data/myid", "1\n")
    config(port, "initLimit=5", "syncLimit=5", "dynamicConfigFile=%s/members" % here)
    refuse(2, [r"/members: line 2: server.2: has a port that is not a number"], "zoo.cfg")
    os.remove("members")
    refuse(2, [r"/members: No such file"], "zoo.cfg")
    os.remove("data/myid")
    # Apache's server keeps the data of this file under a name with two letters for the one.
    os.makedirs("prÃ¼f/version-2")
    config(port, "dataDir=%s/prüf" % here)
    refuse(2, ["dataDir: .*/prüf contains no data, but .*/prÃ¼f does.* Rename the directory"], "zoo.cfg")
    os.rename("prÃ¼f", "prüf")
    # The file may be in UTF-16; a server that may rewrite it must still know the settings of its command line.
    config(port, "dataDir=%s/prüf" % here, "reconfigEnabled=true")
    write("zoo.cfg", read("zoo.cfg").encode("utf-16"))
    server = Server("--set", "4lw.commands.whitelist=ruok", "zoo.cfg")
    server.wait("serving clients")
    answer = subprocess.run([PROGRAM, "word", "ruok", "127.0.0.1:%d" % port], capture_output=True, text=True, check=False)
    expect("a setting beside UTF-16", answer.stdout, "^imok$")
    server.end()


def check_awaited(port):
    """Test suites and compose files wait for two lines of Apache's log; some look at standard output alone."""
    admin, = free_ports(1)
    config(port, "admin.enableServer=true", "admin.serverAddress=127.0.0.1", "admin.serverPort=%d" % admin)
    awaited = [r"binding to port 0.0.0.0/0.0.0.0:%d$" % port,
               "Started AdminServer on address 127.0.0.1, port %d and command URL /commands$" % admin]
    server = Server("--log-file", "quiet", "zoo.cfg")
    server.wait("serving clients", "quiet")
    server.end()
    expect("the log", read("quiet"), *awaited)
    if "binding" in read(server.log):
        complain("standard output without --announce")
    server = Server("--announce", "--log-file", "file", "zoo.cfg")
    expect("standard output", server.wait("Started AdminServer"), *awaited)
    server.wait("serving clients", "file")
    server.end()
    if len(read(server.log).splitlines()) != 2:
        complain("--announce writes other lines, too")


def expect_silent_peer(port, *lines):
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        ports = free_ports(3)
        config(port, "dataDir=%s/proxied" % os.getcwd(), "initLimit=5", "syncLimit=2", *lines,
               "server.1=127.0.0.1:%d:%d" % (ports[0], proxy.getsockname()[1]), "server.2=127.0.0.1:%d:%d" % tuple(ports[1:]))
        server = Server("zoo.cfg")
        end = time.monotonic() + PATIENCE_S
        pattern = r"WARN .*127\.0\.0\.1\D+%d\b" % proxy.getsockname()[1]
        while not re.search(pattern, read(server.log)) and time.monotonic() < end:
            if select.select([proxy], [], [], 0.05)[0]:
                proxy.accept()[0].close()
        expect("a peer that accepts and closes", read(server.log), pattern)
        server.end()


def check_silent_peer(port):
    """A proxy accepts and closes connections for a server that is not there: a warning names its address, with TLS too."""
    os.mkdir("proxied")
    write("proxied/myid", "2\n")
    expect_silent_peer(port)
    subprocess.run([SOURCE + "/tests/live/make_keys.sh", "proxied"], check=True, capture_output=True)
    expect_silent_peer(port, "sslQuorum=true", "ssl.quorum.keyStore.location=proxied/server.pem",
                       "ssl.quorum.trustStore.location=proxied/ca.pem")


def check_comment(port):
    """A comment after dataDir is part of the path, as in Apache. The server warns about it when it starts."""
    config(port, "dataDir=%s/fresh  # snapshots" % os.getcwd())
    server = Server("zoo.cfg")
    expect("a comment after dataDir", server.wait("serving clients"), r"WARN .*zoo\.cfg:\d+: dataDir: .*fresh  # snapshots")
    server.end()


def check_turned_away(port):
    """Whoever is turned away is told of in the log: who, why, and what helps."""
    config(port, "maxClientCnxns=2")
    server = Server("zoo.cfg")
    server.wait("serving clients")
    hello = b"\0\0\0\x2c\0\0\0\0%s\0\0\x17\x70" + b"\0" * 8 + b"\0\0\0\x10" + b"\0" * 16
    for sent in (b"\x16\x03\x01\x02\0\1", b"GET / HTTP/1.1\r\n\r\n", hello % b"\0\0\0\x77\0\0\0\1",
                 hello % (b"\0" * 8) + b"\0\x12\x4f\xb2" + b"x" * 100):
        with socket.create_connection(("127.0.0.1", port)) as client:
            client.sendall(sent)
            try:
                while client.recv(100):
                    pass
            except ConnectionResetError:
                pass
    clients = [socket.create_connection(("127.0.0.1", port)) for _ in range(3)]
    server.wait("maxClientCnxns")
    expect("turned away", read(server.log), "WARN  rejected client 127.0.0.1: it uses TLS .* connect to secureClientPort",
           "WARN  rejected client 127.0.0.1: it sent an HTTP request .* use admin.serverPort",
           "WARN  rejected client 127.0.0.1: it has seen zxid 0x7700000001, but this server's last zxid is 0x0: ",
           "WARN  rejected client 127.0.0.1: it sent a request of 1200050 bytes, .* raise jute.maxbuffer",
           "WARN  rejected client 127.0.0.1: the host already has 2 connections, .* or raise maxClientCnxns")
    expect("the phrases that alerts for Apache search for", read(server.log), r"Too many connections from /127\.0\.0\.1 - max is 2",
           "Len error", "as it has seen zxid 0x7700000001")
    for client in clients:
        client.close()
    server.end()


def check_restart(port):
    """Start again at once after kill -9, with a client that is still connected."""
    config(port)
    for _ in range(3):
        server = Server("zoo.cfg")
        server.wait("serving clients")
        client = socket.create_connection(("127.0.0.1", port))
        client.sendall(b"\0")
        if server.end(signal.SIGKILL) != -signal.SIGKILL:
            complain("SIGKILL")
    server = Server("zoo.cfg")
    server.wait("serving clients")
    server.end()


def check_rotation(port):
    """Both ways of logrotate: the file is renamed, or copied and truncated."""
    config(port)
    server = Server("--log-file", "log", "zoo.cfg")
    server.wait("serving clients", "log")
    os.truncate("log", 0)
    os.rename("log", "log.1")
    server.process.send_signal(signal.SIGHUP)
    server.wait("reopened the log file", "log")
    os.truncate("log", 0)
    server.end()
    if not re.match(r"20..-..-.. \S+ INFO  stopping on signal 15", read("log")):
        complain("after the log was cut off it begins: %r" % read("log")[:80])


def check_systemd(port):
    """Lines for the journal have a priority and no time; a service of Type=notify reports when it is ready."""
    config(port, "tickTme=3000")
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    listener.bind("notify")
    listener.settimeout(PATIENCE_S)
    environment = {"NOTIFY_SOCKET": os.getcwd() + "/notify", "WATCHDOG_USEC": "200000"}
    server = Server("zoo.cfg", journal=True, environment=environment)

    def told(text):
        """What is told next with that in it."""
        while True:
            message = listener.recv(4096).decode()
            if text in message:
                return message

    expect("notify", told("READY=1"), "^READY=1$", "^STATUS=serving clients as standalone")
    for _ in range(3):
        told("WATCHDOG=1")
    server.process.send_signal(signal.SIGSTOP)  # a server that hangs does not beat
    os.waitid(os.P_PID, server.process.pid, os.WSTOPPED)
    listener.setblocking(False)
    try:
        while listener.recv(4096):
            pass
    except BlockingIOError:
        pass
    time.sleep(0.5)
    if select.select([listener], [], [], 0)[0]:
        complain("WATCHDOG=1 from a server that hangs")
    listener.settimeout(PATIENCE_S)
    server.process.send_signal(signal.SIGCONT)
    told("WATCHDOG=1")
    before = time.monotonic_ns() // 1000
    server.process.send_signal(signal.SIGHUP)
    begun = re.fullmatch(r"RELOADING=1\nMONOTONIC_USEC=(\d+)", told("RELOADING=1"))
    if begun is None or not before <= int(begun[1]) <= time.monotonic_ns() // 1000:
        complain("RELOADING=1 without the time")
    told("READY=1")
    server.end()
    expect("the journal", read(server.log), "^<4>/.*tickTme is an unknown key", "^<6>serving clients", "^<6>stopping")


def script(*arguments, **options):
    """Run zkServer.sh with the configuration of this directory; returns its exit code and output."""
    environment = dict(os.environ, TERRARIUM=PROGRAM, ZOO_LOG_DIR=os.getcwd() + "/logs")
    done = subprocess.run([SCRIPTS + "/zkServer.sh", "--config", os.getcwd()] + list(arguments), env=environment,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **options)
    return "exit code %d\n%s" % (done.returncode, done.stdout)


def check_script(port):
    """Error messages of zkServer.sh, and Java properties of existing installations."""
    expect("no file", script("start", "none.cfg"), "^exit code 1$", "none.cfg does not exist: .* copy zoo_sample.cfg")
    config(port, "clientPort=many")
    script("start")
    config(port, "tickTime=often", "maxClientCnxns=9")
    text = script("start")
    expect("a second failure", text, "^exit code 1$", "FAILED TO START", 'tickTime: is not a number: "often"')
    if "many" in text:
        complain("zkServer.sh shows the errors of an earlier start")
    config(port, "maxClientCnxns=9")
    write("java.env", 'SERVER_JVMFLAGS="-Xmx1g -Dzookeeper.4lw.commands.whitelist=* -Dzookeeper.maxClientCnxns=5 '
          '-Dzookeeper.log.dir=/x -Dzookeeper.minSessionTimeout=77 -Dzookeeper.minSessionTimeout=78"\n')
    expect("java.env", script("start"), "^exit code 0$", "STARTED")
    answer = subprocess.run([PROGRAM, "word", "conf", "127.0.0.1:%d" % port], capture_output=True, text=True, check=False)
    expect("settings of Java", answer.stdout, "^maxClientCnxns=9$", "^minSessionTimeout=78$")
    if os.getuid() == 0:
        os.chmod("zoo.cfg", 0o644)
        expect("stop by another", script("stop", user=NOBODY), "^exit code 1$", "FAILED TO STOP", "belongs to root")
        expect("start by another", script("start", user=NOBODY), "^exit code 1$", "already running")
    expect("stop", script("stop"), "^exit code 0$", "STOPPED")
    expect("version", script("version"), "Apache ZooKeeper, version 3[.]9[.]")
    os.remove("java.env")


def check_shell_with_tls(port):
    """The shell with TLS, set up as guides for Apache's say; and its messages when that fails."""
    secure = free_ports(1)[0]
    subprocess.run([SOURCE + "/tests/live/make_keys.sh", "."], check=True)
    here = os.getcwd()
    config(port, "secureClientPort=%d" % secure, "ssl.keyStore.location=%s/server.pem" % here,
           "ssl.trustStore.location=%s/ca.pem" % here, "jute.maxbuffer=10000")
    server = Server("zoo.cfg")
    server.wait("serving clients")
    keys = ["client.secure=true", "clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            "ssl.keyStore.location=%s/client.pem" % here, "ssl.trustStore.location=%s/ca.pem" % here]
    write("client.cfg", "".join("zookeeper.%s\n" % key for key in keys).encode("utf-16"))  # as PowerShell writes it

    def shell(what, patterns, *words, **environment):
        done = subprocess.run([SOURCE + "/bin/zkCli.sh"] + list(words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              env=dict(os.environ, TERRARIUM=PROGRAM, **environment), text=True, check=False)
        expect("the shell " + what, "exit code %d\n%s" % (done.returncode, done.stdout), *patterns)

    at_tls, at_plain = ["-server", "localhost:%d" % secure], ["-server", "localhost:%d" % port]
    shell("with a client configuration", ["^exit code 0$", "^x509: CN=client"], *at_tls, "-client-configuration",
          "client.cfg", "whoami")
    shell("with CLIENT_JVMFLAGS", ["^exit code 0$", "^Created /by-tls"], *at_tls, "create", "/by-tls",
          CLIENT_JVMFLAGS=" ".join(["-Xmx256m"] + ["-Dzookeeper." + key for key in keys]))
    shell("without TLS at a port for it", ["^exit code 1$", "closed the connection: .* requires TLS"], *at_tls, "ls", "/")
    shell("with TLS at a plain port", ["^exit code 1$", "closed the connection: .* does not use TLS"], *at_plain,
          "-client-configuration", "client.cfg", "ls", "/")
    shell("with too large a request", ["^exit code 1$", "closed the connection, .*jute.maxbuffer"], *at_plain,
          "create", "/large", "x" * 20000)
    shell("at an address without certificate", ["^exit code 1$", "the TLS connection failed: the certificate .*, not for 127.0.0.2"], "-server",
          "127.0.0.2:%d" % secure, "-client-configuration", "client.cfg", "ls", "/")
    shell("with keys that are not there", ["^exit code 2$", "nowhere.pem: "], *at_tls, "-Dzookeeper.client.secure=true",
          "-Dzookeeper.ssl.keyStore.location=nowhere.pem", "ls", "/")
    server.end()


def check_stale_pid(port):
    """After a reboot the pid file may have the number of any other process."""
    config(port)
    other = subprocess.Popen(["sleep", "1000"])
    for command, wanted in (("stop", "STOPPED"), ("start", "STARTED"), ("restart", "STARTED"), ("stop", "STOPPED")):
        if not os.path.exists("data/zookeeper_server.pid"):
            write("data/zookeeper_server.pid", str(other.pid))
        expect("zkServer.sh " + command, script(command), wanted)
    if other.poll() is not None:
        complain("zkServer.sh killed a process that is no server")
    other.kill()
    other.wait()


def check_help():
    """Every command has a help text, with an example whose files exist."""
    overview = subprocess.run([PROGRAM, "--help"], capture_output=True, text=True, check=True).stdout
    commands = re.findall(r"^  (sim \w+|\w+) ", overview, re.M)
    if len(commands) < 13 or max(map(len, overview.splitlines())) > 100:
        complain("overview:", overview)
    for command in commands:
        text = subprocess.run([PROGRAM] + command.split() + ["--help"], capture_output=True, text=True, check=True).stdout
        expect(command + " --help", text, "^usage: terrarium " + command, "^example: terrarium " + command)
        whole = subprocess.check_output([PROGRAM, *command.split(), "--help-all"], text=True)
        for option in re.findall(r"--(?!help-all)[a-z-]+", text):
            expect(command + " --help-all", whole, option + r"\b")
        lines = text.splitlines()
        if command in ("sim fuzz", "sim run", "bench") and (len(lines) > 23 or max(map(len, lines)) > 80):
            complain(command + " --help does not fit on a screen:", text)
        for path in re.findall(r"scenarios/[\w/]+\.scn", text):
            if not os.path.exists(os.path.join(SOURCE, path)):
                complain("%s --help: there is no %s" % (command, path))


def main():
    global PROGRAM, SCRIPTS
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        shutil.copy(PROGRAM.removesuffix("-server"), directory)  # it has the help of the simulator
        PROGRAM = shutil.copy(PROGRAM, directory)  # other users may not reach the clone
        SCRIPTS = shutil.copytree(SCRIPTS, directory + "/bin")
        os.mkdir("data")
        port = free_ports(1)[0]
        for check in (check_words, check_plain, check_owner, check_given, check_damaged, check_inner, check_addresses, check_windows,
                      check_settings, check_awaited, check_turned_away, check_restart, check_rotation, check_systemd, check_script,
                      check_shell_with_tls, check_stale_pid, check_silent_peer, check_comment):
            check(port)
        check_help()
        os.chdir("/")
    finish()


main()
