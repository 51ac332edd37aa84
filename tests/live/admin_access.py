"""Tests access control on the admin port and on test-server's control port. usage: admin_access.py [PROGRAM]

The test runs in its own network namespace, where extra loopback addresses represent other machines. If it cannot
create the namespace, it skips the checks that need them.
"""
import contextlib
import http.client
import json
import os
import socket
import subprocess
import sys

from support import launcher
from support.checks import expect, run, run_checks, wait_until
from support.ports import free_ports

ELSEWHERE = "192.0.2.7"
ISOLATED = "ADMIN_ACCESS_ISOLATED"
PRIVILEGED = (("GET", "snapshot"), ("GET", "snap"), ("POST", "restore"), ("POST", "rest"), ("POST", "hand_over"),
              ("POST", "shed_connections?percentage=0"), ("POST", "shed?percentage=0"))
INVENTED = {"Authorization": "digest nobody:invented-password"}
FROM_PAGES = ({"Origin": "https://site.invalid"}, {"origin": "null"}, {"Sec-Fetch-Site": "cross-site"},
              {"Sec-Fetch-Site": "same-site"})
FOREIGN_HOSTS = ("site.invalid", "localhost.site.invalid:80", "127.0.0.1.site.invalid", ELSEWHERE, "")
LOCAL_HOSTS = ("localhost", "LocalHost:9", "127.0.0.1:9", "[::1]:9")


def request(address, port, method, path, headers=None, body=None):
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=60)) as connection:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()


def accepts(address, port):
    try:
        socket.create_connection((address, port), 60).close()
    except ConnectionRefusedError:
        return False
    return True


class Server(launcher.Server):
    def __init__(self, program, directory, *lines):
        port, self.admin, self.metrics = free_ports(3)
        super().__init__(program, "%s/%d" % (directory, port), port, [
            "clientPortAddress=127.0.0.1", "forceSync=no", "admin.serverPort=%d" % self.admin, "admin.rateLimiterIntervalInMS=0",
            "metricsProvider.className=PrometheusMetricsProvider", "metricsProvider.httpPort=%d" % self.metrics, *lines], base="")

    def start(self):
        super().start()
        self.shell("ls", "/")

    def shell(self, *words):
        subprocess.run([self.program, "cli", "-server", "127.0.0.1:%d" % self.port, "-waitforconnection", *words],
                       check=True, capture_output=True)

    def ask(self, method, command, headers=None, body=None, address="127.0.0.1"):
        return request(address, self.admin, method, "/commands/" + command, headers, body)

    def log_lines(self, *words):
        return [line for line in self.log().split("\n") if all(word in line for word in words)]

    def digest(self, credentials):
        return subprocess.run([self.program, "digest", credentials], check=True, capture_output=True, text=True).stdout.strip()


def expect_refused(server, headers, address):
    for method, command in PRIVILEGED:
        status, body = server.ask(method, command, headers, address=address)
        expect("%s from %s with %s" % (command, address, headers), (status, b"terrarium.adminRemote" in body), (403, True))


def check_callers_are_logged(program, directory):
    with Server(program, directory, "admin.serverAddress=127.0.0.1", "metricsProvider.httpHost=127.0.0.1",
                "audit.enable=true") as server:
        status, backup = server.ask("GET", "snapshot", INVENTED)
        expect("a snapshot over loopback", status, 200)
        expect("a restore over loopback", server.ask("POST", "restore", INVENTED, backup)[0], 200)
        server.shell("ls", "/")
        server.ask("POST", "hand_over", INVENTED)
        server.ask("POST", "shed?percentage=0", INVENTED)
        for command in ("snapshot", "restore", "hand_over", "shed_connections"):
            lines = server.log_lines(command, "127.0.0.1", "nobody")
            expect("%s in the audit log and in the log" % command, {"operation=" in line for line in lines}, {True, False})
        for header in ("digest invented-password", "Basic invented-password:", "invented-password"):
            server.ask("GET", "snapshot", {"Authorization": header})
        expect("passwords in the log", server.log_lines("invented-password"), [])
        for _ in range(100):
            server.ask("GET", "snapshot", {"Authorization": "digest flood:x", **FROM_PAGES[0]})
        expect("refusals are logged, but not without limit", 0 < len(server.log_lines("flood")) < 100)


def check_web_pages_are_refused(program, directory):
    with Server(program, directory, "admin.serverAddress=127.0.0.1", "metricsProvider.httpHost=127.0.0.1") as server:
        for headers in (*FROM_PAGES, *({"Host": host} for host in FOREIGN_HOSTS)):
            for method, command in (*PRIVILEGED, ("GET", "dump"), ("GET", "stmk?traceMask=1")):
                expect("%s with %s" % (command, headers), server.ask(method, command, {**INVENTED, **headers})[0], 403)
        for headers in ({"Sec-Fetch-Site": "none"}, {"Sec-Fetch-Site": "same-origin"}, *({"Host": host} for host in LOCAL_HOSTS)):
            expect("snapshot with %s" % headers, server.ask("GET", "snapshot", {**INVENTED, **headers})[0], 200)
        server.shell("setAcl", "/", "ip:127.0.0.1:cdrwa,digest:%s:cdrwa" % server.digest("bob:pw"))
        expect_refused(server, {"Authorization": "ip", "Host": "site.invalid"}, "127.0.0.1")
        expect("a named user behind a proxy",
               server.ask("GET", "snapshot", {"Authorization": "digest bob:pw", "Host": "site.invalid"})[0], 200)


def check_other_machines_need_a_named_identity(program, directory):
    def snapshot(server, credentials):
        return server.ask("GET", "snapshot", {"Authorization": credentials}, address=ELSEWHERE)[0]

    with Server(program, directory) as server:
        expect("monitoring", server.ask("GET", "monitor", address=ELSEWHERE)[0], 200)
        expect("monitoring by a proxy", server.ask("GET", "monitor", {"Host": "zk1"})[0], 200)
        for headers in (INVENTED, {"Authorization": "ip"}, {**INVENTED, "Host": "localhost"}):
            expect_refused(server, headers, ELSEWHERE)
        expect("the refusal is logged", server.log_lines("restore", ELSEWHERE, "nobody") != [])
        bob, eve, root = server.digest("bob:pw"), server.digest("eve:pw"), server.digest("super:pw")
        server.shell("setAcl", "/", "world:anyone:cdrwa,digest:%s:cdrwa,digest:%s:r" % (bob, eve))
        expect("by user", [snapshot(server, "digest " + user) for user in ("bob:pw", "bob:no", "eve:pw")], [200, 403, 403])
        server.shell("setAcl", "/", "world:anyone:cdrwa,ip:%s:cdrwa" % ELSEWHERE)
        expect("by address", snapshot(server, "ip"), 200)
    with Server(program, directory, "DigestAuthenticationProvider.superDigest=" + root) as server:
        expect("the super user", snapshot(server, "digest super:pw"), 200)
    with Server(program, directory, "skipACL=yes") as server:
        expect_refused(server, INVENTED, ELSEWHERE)
    with Server(program, directory, "terrarium.adminRemote=*") as server:
        expect("everything is listed", snapshot(server, "digest nobody:x"), 200)
        expect("a page", server.ask("GET", "ruok", FROM_PAGES[0], address=ELSEWHERE)[0], 403)
    with Server(program, directory, "terrarium.adminRemote=ruok,snapshot") as server:
        expect("a listed command", snapshot(server, "digest nobody:x"), 200)
        server.shell("setAcl", "/", "digest:%s:cdrwa" % bob)
        expect("a listed command still needs permissions", snapshot(server, "digest nobody:x"), 403)
        status, body = server.ask("POST", "restore", {"Authorization": "digest bob:pw"}, address=ELSEWHERE)
        expect("a command that is not listed", (status, b"terrarium.adminRemote" in body), (403, True))
        expect("the same by a proxy", server.ask("GET", "dump", {"Host": "site.invalid"})[0], 403)


def check_ipv6(program, directory):
    for host, addresses in (("0.0.0.0", ["127.0.0.1", "::1"]), ("::", ["127.0.0.1", "::1"]), ("[::1]", ["::1"]),
                            ("127.0.0.1", ["127.0.0.1"])):
        with Server(program, directory, "admin.serverAddress=" + host, "metricsProvider.httpHost=" + host) as server:
            for port in (server.admin, server.metrics):
                expect("addresses of " + host, [one for one in ("127.0.0.1", "::1") if accepts(one, port)], addresses)
            for address in addresses:
                expect("a snapshot by " + address, server.ask("GET", "snapshot", INVENTED, address=address)[0], 200)
                expect("metrics by " + address, request(address, server.metrics, "GET", "/metrics")[0], 200)


@contextlib.contextmanager
def test_server(program, *options):
    """Yields the control port and the client port."""
    with subprocess.Popen([program, "test-server", "--servers", "1", "--json", *options], stdout=subprocess.PIPE) as process:
        try:
            where = json.loads(process.stdout.readline())
            yield [int(where[key].rsplit(":", 1)[1]) for key in ("control", "connect")]
        finally:
            process.kill()


def check_control_port_refuses_web_pages(program, _):
    with test_server(program) as (control, client):
        for headers in (*FROM_PAGES, *({"Host": host} for host in FOREIGN_HOSTS)):
            for method, path in (("POST", "/do"), ("POST", "/save/x"), ("GET", "/story")):
                expect("%s with %s" % (path, headers), request("127.0.0.1", control, method, path, headers, "crash s1")[0], 403)
        expect("the server still runs", accepts("127.0.0.1", client))
        expect("a command", request("127.0.0.1", control, "POST", "/do", {"Host": "localhost"}, "crash s1")[0], 200)
        wait_until("the crash", lambda: not accepts("127.0.0.1", client))


def check_test_server_addresses(program, _):
    for options, is_open in (([], False), (["--host", "localhost"], False), (["--host", "LOCALHOST"], False),
                             (["--host", "127.0.0.1"], False), (["--host", "zk"], True),
                             (["--host", "localhost", "--bind", "0.0.0.0"], True), (["--host", "zk", "--bind", "127.0.0.1"], False)):
        with test_server(program, *options) as ports:
            for port in ports:
                expect("with %s" % options, (accepts("127.0.0.1", port), accepts(ELSEWHERE, port)), (True, is_open))


def has_ipv6():
    with contextlib.suppress(OSError), socket.socket(socket.AF_INET6) as probe:
        probe.bind(("::1", 0))
        return True
    return False


def main(program, directory):
    checks = [check_callers_are_logged, check_web_pages_are_refused, check_control_port_refuses_web_pages]
    if ISOLATED in os.environ:
        checks += [check_other_machines_need_a_named_identity, check_test_server_addresses]
        if has_ipv6():
            checks.append(check_ipv6)
        else:
            print("skipped: IPv6, which this machine lacks")
    else:
        print("skipped: requests from other machines and IPv6, because no network namespace can be created")
    run_checks(checks, program, directory)


def isolate():
    """Run this program again in a network namespace, if one can be made."""
    command = ["unshare", "--net", *([] if os.getuid() == 0 else ["--map-root-user"]), "sh", "-c",
               'PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && ip address add %s/32 dev lo && exec "$@"' % ELSEWHERE, "sh"]
    if ISOLATED not in os.environ and subprocess.run([*command, "true"], capture_output=True, check=False).returncode == 0:
        os.execvpe(command[0], [*command, sys.executable, *sys.argv], {**os.environ, ISOLATED: "1"})


if __name__ == "__main__":
    isolate()
    run(main)
