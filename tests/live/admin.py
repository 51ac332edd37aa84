"""Compares the responses of Terrarium and Apache to admin commands. usage: admin.py PROGRAM [TEST...]

Both must return the same keys and types for every command, and the same values unless those depend on the time or
the environment. EXCEPT lists the intended differences, with reasons."""
import contextlib
import glob
import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.security import make_acl, make_digest_acl

from support import launcher
from support.checks import PATIENCE_S, Failure, check, finish, verify, wait_until
from support.launcher import APACHE_MAIN, BRIEF_JVM, NO_ADMIN, STANDARD
from support.ports import free_ports

COMMANDS = {
    "configuration": ["conf", "config"], "connection_stat_reset": ["crst"], "connections": ["cons"], "dirs": [], "dump": [],
    "environment": ["env", "envi"], "get_trace_mask": ["gtmk"], "hash": [], "initial_configuration": ["icfg"],
    "is_read_only": ["isro"], "last_snapshot": ["lsnp"], "leader": ["lead"], "monitor": ["mntr"],
    "observer_connection_stat_reset": ["orst"], "observers": ["obsr"], "ruok": [], "server_stats": ["srvr"],
    "set_trace_mask": ["stmk"], "stat_reset": ["srst"], "stats": ["stat"], "system_properties": ["sysp"], "voting_view": [],
    "watch_summary": ["wchs"], "watches": ["wchc"], "watches_by_path": ["wchp"], "zabstate": []}
RESETS = ("connection_stat_reset", "stat_reset", "observer_connection_stat_reset")
# Answers that must be equal except for ports, directories and session ids.
EQUAL = ("configuration", "is_read_only", "leader", "watch_summary", "watches", "watches_by_path", "ruok", "voting_view",
         "get_trace_mask", "set_trace_mask", "zabstate") + RESETS
EXCEPT = {
    # Properties of Java itself; Apache shows os.* and user.* there, ours as well.
    "system_properties": re.compile(r"(java|jdk|sun|file|path|line|native|stdin|stdout|stderr|jetty|http|ftp|socksNonProxyHosts|awt)\b|user\.(language|timezone|country|dir|script|variant)|zookeeper\.terrarium\.|zookeeper\.admin\.enableServer"),
    # Named by clients, or about a queue that our server does not have (docs/operate/admin.md).
    "monitor": re.compile(r"(avg|min|max|cnt|sum|p50|p95|p99|p999)_.*(_(read|write)_per_namespace|learner_handler_qp_(size|time_ms))|.*_ack_latency$"),
}
started = []
work = tempfile.mkdtemp(prefix="admin.")


class Server(launcher.Server):
    """A running server of kind "ours" or "apache". With `logs`, Apache's has a logger."""

    def __init__(self, kind, lines=(), members=(), number=None, admin=True, admin_port=None, logs=False):
        self.kind = kind
        port, free, self.metrics = free_ports(3)
        self.admin = admin_port or free
        own = ["admin.serverPort=%d" % self.admin, "4lw.commands.whitelist=*"]
        if kind == "ours":
            own += ["terrarium.compat=3.8", "metricsProvider.className=x.PrometheusMetricsProvider",
                    "metricsProvider.httpPort=%d" % self.metrics]
        super().__init__(sys.argv[1], tempfile.mkdtemp(dir=work), port, [*own, *lines, *members], number,
                         STANDARD + ("" if admin else NO_ADMIN))
        if kind == "apache":
            self.command = self.java(logs)
        self.start()
        started.append(self)

    def java(self, logs):
        """Apache's AdminServer needs Jetty, so the class path has all of Debian's jars."""
        jars = ["/usr/share/java/zookeeper.jar"] + glob.glob("/usr/share/java/*.jar")
        options = []
        if logs:  # slf4j-nop would win
            jars = [jar for jar in jars if not re.search("slf4j-(?!api|log4j12)|over-slf4j|/logback", jar)]
            with open(self.directory + "/log4j.properties", "w") as file:
                file.write("log4j.rootLogger=WARN, C\nlog4j.appender.C=org.apache.log4j.ConsoleAppender\n"
                           "log4j.appender.C.encoding=UTF-8\nlog4j.appender.C.layout=org.apache.log4j.PatternLayout\n"
                           "log4j.appender.C.layout.ConversionPattern=%d{ISO8601} %p %c{2}: %m%n\n"
                           "log4j.logger.org.apache.zookeeper.audit=INFO\n")
            options = ["-Dlog4j.configuration=file:%s/log4j.properties" % self.directory]
        return ["java", *BRIEF_JVM, "-Xmx256m", "-Dfile.encoding=UTF-8", *options, "-cp", ":".join(jars), APACHE_MAIN]

    def stop(self):
        return super().stop(20)

    def word(self, word):
        return launcher.word(self.port, word)

    def request(self, path, method="GET", port=None):
        connection = http.client.HTTPConnection("127.0.0.1", port or self.admin, timeout=PATIENCE_S)
        connection.request(method, path, headers=launcher.token(self.data))
        response = connection.getresponse()
        body = response.read()
        connection.close()
        return response, body

    def ask(self, command):
        response, body = self.request("/commands/" + command)
        verify(response.status == 200, self.kind, command, "answers with status", response.status)
        verify(response.getheader("Content-Type", "").startswith("application/json"), self.kind, command,
               response.getheader("Content-Type"))
        return json.loads(body)

    def wait_for(self, what, test, seconds=PATIENCE_S):
        def reached():
            with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
                if test():
                    return True
            check(self.process.poll() is None, "the server has exited")
            return False
        try:
            wait_until(what, reached, seconds)
        except Failure as failure:
            raise Failure("%s: %s\n%s" % (self.kind, failure, self.log()[-3000:])) from None

    def wait_serving(self):
        self.wait_for("service", lambda: self.ask("ruok")["error"] is None)


# ---- comparing ----

def shape(value):
    """Keys and types. Numeric keys (sessions, ids, times) count as the same key; of a list only the first item counts."""
    if isinstance(value, dict):
        return {("<number>" if re.fullmatch(r"-?\d+", key) else key): shape(item) for key, item in value.items()}
    if isinstance(value, list):
        return [shape(value[0])] if value else []
    if isinstance(value, bool) or value is None:
        return str(value and "bool" or "bool" if value is not None else None)
    return "number" if isinstance(value, (int, float)) else "text"


def masked(text, server, session):
    """Removes values that cannot be equal: sessions, ports, directories."""
    text = text.replace(str(session), "SESSION").replace(server.directory, "DIRECTORY")
    for name, port in sorted(server.masks.items()):
        text = re.sub(r"\b%d\b" % port, name, text)
    return text


def without(command, keys):
    pattern = EXCEPT.get(command)
    return {key for key in keys if not (pattern and pattern.match(key))}


def compare(command, apache, ours, sessions, servers):
    verify(without(command, apache) == without(command, ours), command, "keys that differ:",
           without(command, apache) ^ without(command, ours))
    for key in without(command, apache) & set(ours):
        verify(shape(apache[key]) == shape(ours[key]), command, key, "apache:", shape(apache[key]), "ours:", shape(ours[key]))
    if command in EQUAL:
        a, b = (masked(json.dumps(answer, sort_keys=True), server, session)
                for answer, server, session in zip((apache, ours), servers, sessions))
        verify(a == b, command, "apache:", a, "ours:", b)


def use(server):
    """A client that gives every command something to show. It stays connected."""
    client = KazooClient("127.0.0.1:%d" % server.port, timeout=10)
    client.start(timeout=PATIENCE_S)
    client.create("/a", b"x")
    client.create("/with \"quotes\" and \u00fc", b"", ephemeral=True)
    client.create("/quota", b"")
    client.ensure_path("/zookeeper/quota/quota")
    client.create("/zookeeper/quota/quota/zookeeper_limits", b"count=100,bytes=-1")
    client.create("/zookeeper/quota/quota/zookeeper_stats", b"count=1,bytes=0")
    for _ in range(140):
        client.set("/a", b"y")
    client.get("/a", watch=lambda event: None)
    client.exists("/nothing", watch=lambda event: None)
    client.get_children("/", watch=lambda event: None)
    return client


# ---- the tests ----

def test_standalone():
    servers = [Server("apache"), Server("ours")]
    for server in servers:
        server.masks = {"CLIENT": server.port, "ADMIN": server.admin}
        server.wait_serving()
    clients = [use(server) for server in servers]
    sessions = [client.client_id[0] for client in clients]
    for command in sorted(COMMANDS, key=lambda name: name in RESETS):  # resets last
        compare(command, *[server.ask(command) for server in servers], sessions, servers)
    for argument in ("?traceMask=306", "?traceMask=18", "?traceMask=x", "?other=1", "?traceMask=-1&traceMask=5"):
        compare("set_trace_mask", *[server.ask("set_trace_mask" + argument) for server in servers], sessions, servers)
    compare("get_trace_mask", *[server.ask("get_trace_mask") for server in servers], sessions, servers)
    compare("nosuch", *[server.ask("nosuch") for server in servers], sessions, servers)
    for command, names in COMMANDS.items():
        for name in names:
            verify(servers[1].ask(name).get("command") == command, name, "is not", command)
    for path in ("/commands", "/commands/"):
        pages = [server.request(path)[1].replace(b"\r", b"") for server in servers]
        verify(pages[0] == pages[1], path, pages)
    apache_hash, our_hash = [[d["zxid"] for d in server.ask("hash")["digests"]] for server in servers]
    verify(apache_hash == our_hash and len(our_hash) > 0, "hash", apache_hash, our_hash)
    check_methods(servers)
    check_metrics(servers)
    for client in clients:
        client.stop()
    verify([server.stop() for server in servers][1] == 0, "ours does not stop well")


def check_methods(servers):
    for method, path in (("POST", "/commands/ruok"), ("TRACE", "/commands/ruok"), ("HEAD", "/commands/ruok"), ("GET", "/"),
                         ("GET", "/commandsx"), ("OPTIONS", "/commands/ruok"), ("DELETE", "/commands/ruok")):
        statuses = [server.request(path, method)[0].status for server in servers]
        verify(statuses[0] == statuses[1], method, path, "apache and ours:", statuses)


def metrics_of(server):
    response, body = server.request("/metrics", port=server.metrics)
    verify(response.getheader("Content-Type", "").startswith("text/plain; version=0.0.4"), response.getheader("Content-Type"))
    samples, types = {}, {}
    for line in body.decode().splitlines():
        match = re.fullmatch(r"# TYPE ([a-z0-9_]+) (gauge|counter|summary)", line)
        if match:
            verify(match[1] not in types, "two types of", match[1])
            types[match[1]] = match[2]
            continue
        if line.startswith("# HELP "):
            continue
        match = re.fullmatch(r"([a-zA-Z_][a-zA-Z0-9_]*)(\{(?:[a-z]+=\"(?:[^\"\\]|\\.)*\",)+\})? (-?\d+\.\d+(?:E-?\d+)?)", line)
        verify(match, "metrics: no sample:", line)
        if match:
            verify((match[1], match[2]) not in samples, "twice:", line)
            samples[match[1], match[2]] = float(match[3])
    return samples, types


def check_metrics(servers):
    samples, types = metrics_of(servers[1])
    names = {name for name, _ in samples}
    for name, value in servers[0].ask("monitor").items():
        if EXCEPT["monitor"].match(name) or isinstance(value, str) or value is None or "per_namespace" in name:
            continue
        part = re.match(r"(avg|min|max|cnt|sum|p50|p95|p99|p999)_(.*)", name)
        if part and part[2] + "_count" in names:
            verify(types[part[2]] == "summary" and (part[2], '{quantile="0.5",}') in samples, "metrics:", part[2])
        else:
            verify(name in names, "metrics:", name, "is missing")
    verify(samples.get(("quota_count_limit_per_namespace", '{key="quota",}')) == 100, "quota", samples.get(("quota_count_limit_per_namespace", '{key="quota",}')))
    verify(samples["process_resident_memory_bytes", None] > 1e6, "no memory of the process")
    for disk in ("data_disk", "log_disk"):
        verify(0 < samples[disk + "_free_bytes", None] <= samples[disk + "_size_bytes", None], "no space of", disk)
    verify(samples["znode_count", None] == servers[1].ask("monitor")["znode_count"], "znode_count")
    before = samples["updatelatency_count", None]
    client = KazooClient("127.0.0.1:%d" % servers[1].port, timeout=10)
    client.start(timeout=PATIENCE_S)
    for _ in range(10):
        client.set("/a", b"z")
    client.stop()
    after = metrics_of(servers[1])[0]["updatelatency_count", None]
    verify(after >= before + 10, "updatelatency_count", before, after)


def test_ensemble():
    """A leader, followers, an observer; then no quorum."""
    groups = []
    for kind in ("apache", "ours"):
        ports = free_ports(8)
        members = ["server.%d=127.0.0.1:%d:%d%s" % (i + 1, ports[i], ports[4 + i], ":observer" if i == 3 else "")
                   for i in range(4)]
        servers = [Server(kind, ["peerType=observer"] if i == 3 else [], members, i + 1) for i in range(4)]
        for i, server in enumerate(servers):
            server.masks = {"ADMIN": server.admin}
            for k in range(4):
                server.masks.update({"QUORUM%d" % (k + 1): ports[k], "ELECTION%d" % (k + 1): ports[4 + k],
                                     "CLIENT%d" % (k + 1): servers[k].port})
        groups.append(servers)
    for server in groups[0] + groups[1]:
        server.wait_serving()
    groups[1][0].wait_for("its observer", lambda: any(s.ask("observers")["synced_observers"] == 1 for s in groups[1]))
    clients = [use(servers[0]) for servers in groups]
    sessions = [client.client_id[0] for client in clients]
    roles = [{(i + 1 if i == 3 else server.ask("monitor")["server_state"]): server for i, server in enumerate(servers)}
             for servers in groups]
    verify(set(roles[0]) == set(roles[1]) == {"leader", "follower", 4}, "roles", roles)
    for role in ("leader", "follower", 4):
        pair = [role_of[role] for role_of in roles]
        for command in sorted(COMMANDS, key=lambda name: name in RESETS):
            answers = [server.ask(command) for server in pair]
            if command in ("initial_configuration", "leader", "zabstate", "voting_view", "connections", "stats", "dump",
                           "watches", "watches_by_path"):
                # Null in Apache's; who leads, and whom the client asked, is chance. Of the rest keys count.
                for answer in answers:
                    flatten_chance(command, answer)
                verify(shape(answers[0]) == shape(answers[1]), role, command, shape(answers[0]), shape(answers[1]))
            elif command not in EQUAL or command == "configuration":
                for answer in answers:
                    answer.pop("server_id", None)
                compare(command, *answers, sessions, [Masked(server) for server in pair])
            else:
                verify(shape(answers[0]) == shape(answers[1]), role, command, answers)
    verify(roles[1]["leader"].ask("leader")["is_leader"] is True, "the leader does not know it")
    verify(roles[1]["follower"].ask("zabstate")["zabstate"] == "broadcast", "zabstate of a follower")
    for client in clients:
        client.stop()
    for server in groups[0]:
        server.stop()
    check_alone(groups[1])


class Masked:
    """A server whose own ports, directories and ids are ignored."""

    def __init__(self, server):
        self.directory = server.directory
        self.masks = dict(server.masks)
        self.masks["CLIENT"] = server.port
        for key in [key for key in self.masks if re.fullmatch(r"CLIENT\d", key)]:
            del self.masks[key]


def flatten_chance(command, answer):
    if command == "initial_configuration":
        answer["initial_configuration"] = ""
    for key in ("connections", "expiry_time_to_session_ids", "session_id_to_watched_paths", "path_to_session_ids"):
        if key in answer:
            answer[key] = None


def check_alone(servers):
    """One of our servers without the others: it reports that, and its counters continue."""
    last = servers[0]
    for server in servers[1:]:
        verify(server.stop() == 0, "does not stop well")
    last.wait_for("the end of its service", lambda: last.ask("ruok")["error"] is not None)
    for command in COMMANDS:
        error = last.ask(command)["error"]
        if command in ("environment", "get_trace_mask", "system_properties", "zabstate"):
            verify(error is None, command, error)
        elif command != "set_trace_mask":
            verify(error == "This ZooKeeper instance is not currently serving requests", command, error)
    # It may just have begun to follow the second one, which is stopped now.
    last.wait_for("an election", lambda: last.ask("zabstate")["zabstate"] == "election")
    state = last.ask("zabstate")
    verify(state["zabstate"] == "election" and state["voting"] is True and state["myid"] == 1, state)
    samples = metrics_of(last)[0]
    verify(("looking_count", None) in samples and ("znode_count", None) not in samples, "metrics without service")
    verify(last.stop() == 0, "does not stop well")


def test_http():
    """Things that Jetty does for Apache: limits, invalid requests, ports in use."""
    taken = socket.create_server(("127.0.0.1", 0))
    server = Server("ours", ["admin.commandURL=/ask/me/", "admin.idleTimeout=1000", "admin.serverAddress=127.0.0.1"])
    without_port = Server("ours", ["admin.serverAddress=127.0.0.1"], admin_port=taken.getsockname()[1])
    switched_off = Server("ours", admin=False)
    for one in (server, without_port, switched_off):
        one.wait_for("service", lambda one=one: "Mode: standalone" in one.word("srvr"))
    twin = Server("ours", ["admin.serverAddress=127.0.0.1"], admin_port=server.admin)
    twin.wait_for("service", lambda: "Mode: standalone" in twin.word("srvr"))
    verify("cannot listen" in twin.log(), "two servers share a port:", twin.log())
    twin.stop()
    verify("cannot listen" in without_port.log(), "a taken port is not told:", without_port.log())
    try:
        switched_off.request("/commands/ruok")
        verify(False, "admin.enableServer=false serves")
    except OSError:
        pass
    verify(json.loads(server.request("/ask/me/ruok")[1])["error"] is None, "admin.commandURL")
    verify(b'href="/ask/me/ruok"' in server.request("/ask/me")[1], "links of the index", server.request("/ask/me")[1][:200])
    verify(server.request("/commands/ruok")[0].status == 404, "the default path is served as well")

    began = time.monotonic()
    with socket.create_connection(("127.0.0.1", server.admin), 25) as silent:  # the default is 30 s
        verify(silent.recv(1) == b"" and time.monotonic() - began > 0.5, "admin.idleTimeout: closed after",
               time.monotonic() - began)
    for rubbish in (b"\x00\xff" * 500 + b"\r\n\r\n", b"GET /ask/me/ruok\r\n\r\n", b"GET " + b"x" * 200000,
                    b"POST /ask/me/ruok HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999999999999\r\n\r\n",
                    b"GET /ask/me/set_trace_mask?traceMask=%0a%00%ff HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
                    b"GET /ask/me/" + b"y" * 6000 + b" HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"):
        with socket.create_connection(("127.0.0.1", server.admin), 10) as s:
            try:
                s.sendall(rubbish)
                while s.recv(65536):
                    pass
            except ConnectionError:
                pass
    many = [socket.create_connection(("127.0.0.1", server.admin), 10) for _ in range(200)]
    verify(server.word("ruok") == "imok", "clients suffer")
    for s in many:
        s.close()
    server.wait_for("room for connections", lambda: server.request("/ask/me/ruok")[0].status == 200)
    kept = http.client.HTTPConnection("127.0.0.1", server.admin, timeout=PATIENCE_S)  # the body is ignored, the connection stays open
    for _ in range(50):
        kept.request("GET", "/ask/me/monitor", body=b"z" * 1000)
        verify(json.loads(kept.getresponse().read())["command"] == "monitor", "requests on one connection")
    kept.close()
    for one in (server, without_port, switched_off):
        verify(one.stop() == 0, "does not stop well:", one.log()[-500:])
    server.start()  # even while connections of the last one are still closing
    server.wait_for("the same port", lambda: server.request("/ask/me/ruok")[0].status == 200, 10)
    server.stop()
    taken.close()


def test_whitelist():
    servers = [Server(kind, ["4lw.commands.whitelist=ruok, isro ,mntrx"]) for kind in ("apache", "ours")]
    for server in servers:
        server.wait_serving()
    for word in ("ruok", "isro", "mntr", "stat", "dump", "envi", "wchs", "gtmk"):
        answers = [server.word(word) for server in servers]
        verify(answers[0] == answers[1], "whitelist:", word, answers)
    verify(servers[1].word("srvr").startswith("Zookeeper version: "), "srvr is always there")
    for server in servers:
        server.stop()


def refused(call, *arguments, **options):
    try:
        call(*arguments, **options)
    except KazooException:
        return
    verify(False, call.__name__, arguments, "was not refused")


def change_everything(client):
    anyone = make_acl("world", "anyone", all=True)
    client.create("/a", b"1")
    client.create("/a/seq-", b"", sequence=True)
    client.create("/e", b"", ephemeral=True)
    client.create("/es", b"", ephemeral=True, sequence=True)
    for path in ("/a", "/none/x", "/e/x"):
        refused(client.create, path)
    client.set("/a", b"2")
    refused(client.set, "/nope", b"3")
    refused(client.set, "/a", b"", version=9)
    client.set_acls("/a", [anyone, make_digest_acl("bob", "pw", read=True)])
    refused(client.set_acls, "/nope", [anyone])
    refused(client.set_acls, "/a", [])
    refused(client.delete, "/a")
    client.create("/d")
    client.delete("/d")
    refused(client.delete, "/d")
    good = client.transaction()
    good.create("/m", b"")
    good.create("/m/e", b"", ephemeral=True)
    good.set_data("/m", b"z")
    good.check("/m", 1)
    good.delete("/m/e")
    good.commit()
    for bad_path in ("/m2", "/m3/x"):
        bad = client.transaction()
        bad.create(bad_path, b"")
        bad.check("/m", 77)
        bad.commit()
    client.get("/a")
    client.sync("/a")
    client.add_auth("digest", "bob:pw")
    client.create("/b \u00fc", b"")
    client.add_auth("digest", "carl:pw2")
    client.set("/b \u00fc", b"")


def audit_lines(text, session):
    """Levels and fields, without times; users in any order, since Apache keeps them in a set."""
    lines = []
    for line in text.splitlines():
        match = re.fullmatch(r"\S+ \S+ (INFO|ERROR) +(?:audit|audit\.Slf4jAuditLogger): (.*)", line)
        if match:
            fields = match[2].replace("0x%x" % session, "SESSION").split("\t")
            lines.append((match[1], ["user=" + ",".join(sorted(field[5:].split(","))) if field.startswith("user=") else field
                                     for field in fields]))
    return lines


def test_audit():
    lines = ["audit.enable=true", "admin.enableServer=false"]
    servers = [Server(kind, lines, logs=True) for kind in ("apache", "ours")]
    told = []
    for server in servers:
        server.wait_for("service", lambda server=server: "Mode: standalone" in server.word("srvr"))
        client = KazooClient("127.0.0.1:%d" % server.port, timeout=10)
        client.start(timeout=PATIENCE_S)
        session = client.client_id[0]
        change_everything(client)
        client.stop()
        server.wait_for("the end of ephemerals", lambda server=server: "znode=/es" in server.log().rsplit("ephemeralZNode", 1)[-1])
        server.stop()
        told.append(audit_lines(server.log(), session))
    verify(len(told[0]) > 25, "audit:", len(told[0]), "lines of Apache")
    for apache, ours in zip(*told):
        verify(apache == ours, "audit: apache:", apache, "ours:", ours)
    verify(len(told[0]) == len(told[1]), "audit: lines:", len(told[0]), len(told[1]))

    # A file of its own, which is renamed; names with line breaks; nothing is logged twice.
    path = os.path.join(work, "audit.log")
    server = Server("ours", lines + ["terrarium.auditFile=" + path, "extendedTypesEnabled=true"])
    server.wait_for("service", lambda: "Mode: standalone" in server.word("srvr"))
    client = KazooClient("127.0.0.1:%d" % server.port, timeout=10)
    client.start(timeout=PATIENCE_S)
    client.create("/first")
    os.rename(path, path + ".1")
    server.process.send_signal(1)
    server.wait_for("the new file", lambda: os.path.exists(path))
    refused(client.create, "/x\n2026-01-01 00:00:00,000 INFO  audit: user=root\toperation=delete")
    client.create("/long" + "x" * 5000)
    client.stop()
    server.stop()
    with open(path + ".1") as file:
        old = file.read()
    with open(path) as file:
        new = file.read()
    verify(old.count("znode=/first\t") == 1 and old.count("\n") == 2, "audit file:", old)
    verify("znode=/x\\x0a2026-01-01 00:00:00,000 INFO  audit: user=root\\x09operation=delete\t" in new, "escapes:", new[:500])
    verify("znode=/long" + "x" * 5000 + "\t" in new and new.count("\n") == 3, "long lines:", new[-300:])
    verify("audit: session" not in server.log(), "audit lines in the log as well")


def test_secure():
    """Connections that came in at the secure client port are listed apart; admin.forceHttps is not answered in the clear."""
    key = os.path.join(work, "server.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=localhost", "-keyout", key,
                    "-out", key + ".cert"], check=True, stderr=subprocess.DEVNULL)
    with open(key, "a") as file, open(key + ".cert") as cert:
        file.write(cert.read())
    port = free_ports(1)[0]
    tls = ["secureClientPort=%d" % port, "ssl.keyStore.location=" + key, "ssl.trustStore.location=" + key + ".cert", "ssl.keyStore.type=PEM",
           "ssl.trustStore.type=PEM", "ssl.clientAuth=none", "ssl.keyStore.password="]
    server = Server("ours", tls)
    server.wait_serving()
    plain = KazooClient("127.0.0.1:%d" % server.port, timeout=10)
    secure = KazooClient("127.0.0.1:%d" % port, timeout=10, use_ssl=True, verify_certs=False)
    for client in (plain, secure):
        client.start(timeout=PATIENCE_S)
        client.get("/")
    for command in ("connections", "stats"):
        answer = server.ask(command)
        ports = [[item["remote_socket_address"] for item in answer[kind]] for kind in ("connections", "secure_connections")]
        verify(len(ports[0]) == 1 and len(ports[1]) == 1, command, ports)
        verify(shape(answer["connections"]) == shape(answer["secure_connections"]), command, answer)
    verify(server.ask("connections")["secure_connections"][0]["session_id"] == secure.client_id[0], "the session of TLS")
    for client in (plain, secure):
        client.stop()
    server.stop()
    forced = Server("ours", ["admin.forceHttps=true"])
    forced.wait_for("service", lambda: "Mode: standalone" in forced.word("srvr"))
    try:
        forced.request("/commands/ruok")
        verify(False, "admin.forceHttps=true serves in the clear")
    except OSError:
        pass
    verify(any("WARN" in line and "admin.forceHttps" in line for line in forced.log().splitlines()), forced.log())
    forced.stop()


TESTS = {"http": test_http, "secure": test_secure, "audit": test_audit, "whitelist": test_whitelist,
         "standalone": test_standalone, "ensemble": test_ensemble}


def main():
    os.environ["ASAN_OPTIONS"] = "detect_leaks=0"  # the server's memory is only freed when it ends
    try:
        for test in [TESTS[name] for name in sys.argv[2:] or TESTS]:
            began = time.monotonic()
            test()
            print("admin: %s, %.1f s" % (test.__name__, time.monotonic() - began), flush=True)
    finally:
        for server in started:
            server.kill()
        shutil.rmtree(work, ignore_errors=True)
    finish()


main()
