"""sasl_kerberos.py - Kerberos on real servers, and logins of the shell and the C library. usage: sasl_kerberos.py [PROGRAM [CASE...]]

It checks the refusals and their log lines, replaced keytabs, renewed tickets, and a KDC that is stopped or silent.
sasl_clients.py compares the results with Apache's.
"""
import base64
import concurrent.futures
import contextlib
import os
import pwd
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import time

from kdc import MODULE, REALM, Kdc
from support.checks import PATIENCE_S, ROOT, cannot_run, expect, expect_text, run, wait_until
from support.console import Shell
from support.launcher import QUICK, Ensemble, mode
from support.raw_client import RawClient

try:
    import kerberos
except ImportError:
    cannot_run("the module kerberos")

SERVICE = "zookeeper/localhost"
PEER = "zkquorum/localhost"
ALICE = "alice@" + REALM
SETTINGS = QUICK + "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\nmaxSessionTimeout=60000\n"
QUORUM = "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n" \
         "quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST\n"
DIGEST = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="s3 cret"; };\n'
AUTHFAILED = -115
LIFE_S = 10  # of short tickets


def write(path, text):
    with open(path, "w", encoding="utf-8", newline="") as file:
        file.write(text)
    return path


def read(path):
    with open(path, "rb") as file:
        return file.read()


class Login:
    """A GSSAPI login of MIT's library, with the default ticket cache. The first token is made at once."""

    def __init__(self, service="zookeeper@localhost", mutual=False, **options):
        flags = kerberos.GSS_C_INTEG_FLAG | (kerberos.GSS_C_MUTUAL_FLAG if mutual else 0)
        self.context = kerberos.authGSSClientInit(service, gssflags=flags, **options)[1]
        self.mutual = mutual
        self.first = self.call(kerberos.authGSSClientStep, b"")

    def call(self, function, token):
        function(self.context, base64.b64encode(token).decode())
        return base64.b64decode(kerberos.authGSSClientResponse(self.context) or "")

    def finish(self, port, choice=b"\1\0\0\0"):
        """The names that the server then lists for the connection, or its error code."""
        with Connection(port) as connection:
            code, token = connection.sasl(self.first)
            if code == 0 and self.mutual:
                self.call(kerberos.authGSSClientStep, token)
                code, token = connection.sasl(b"")
            if code == 0:
                expect("the offer", self.call(kerberos.authGSSClientUnwrap, token), b"\1\0\0\0")
                code, token = connection.sasl(self.call(kerberos.authGSSClientWrap, choice))
            return code or re.findall(r"[a-z/]+@" + REALM, connection.ask(107, b"")[1].decode("latin-1"))


class Connection(RawClient):
    def ask(self, operation, record):
        reply = self.exchange(struct.pack(">ii", 1, operation) + record)
        return struct.unpack(">i", reply[12:16])[0], reply[16:]

    def sasl(self, token):
        code, record = self.ask(102, struct.pack(">i", len(token)) + token)
        return code, record[4:]


class Library(Shell):
    """clients/sasl_client.c"""

    def tell(self, line):
        count = len(self.out)
        self.feed(line)
        return wait_until(f"the C client's response to {line}", lambda: self.out[count:])[0]


class Lab(contextlib.ExitStack):
    """The KDC and the processes of one case."""

    def __init__(self, program, directory, c_client):
        super().__init__()
        self.program = program
        self.directory = directory
        self.c_client = c_client
        self.kdc = self.enter_context(Kdc(directory + "/kdc"))
        os.environ.update(self.kdc.environment)
        self.keytab = self.kdc.keytab("server.keytab", SERVICE, PEER)
        self.alice = self.kdc.keytab("alice.keytab", "alice")
        self.kinit()
        self.count = 0

    def kinit(self, *options):
        return self.kdc.ticket_cache("default.ccache", "alice", self.alice, *options)

    def configure(self, jaas=None, count=1, config=None):
        """Servers that find the KDC by Java's property. They are not started yet."""
        self.count += 1
        jaas = jaas or "".join(self.kdc.section(name, principal, self.keytab) for name, principal in
                               (("Server", SERVICE), ("QuorumServer", PEER), ("QuorumLearner", PEER)))
        lines = f"{SETTINGS}{QUORUM if count > 1 else ''}java.security.krb5.conf={config or self.kdc.config}\n" \
                f"java.security.auth.login.config={write(f'{self.directory}/{self.count}.jaas', jaas)}\n"
        servers = self.enter_context(Ensemble(f"{self.directory}/{self.count}", self.program, count, lines))
        for server in servers.servers:
            write(servers.config(server), read(servers.config(server)).decode().replace("=127.0.0.1:", "=localhost:"))
        return servers

    def start(self, servers, *which, variables=()):
        for server in which or servers.servers:
            servers.start(server, command=["env", "KRB5_CONFIG=/dev/null", *variables, self.program, "server", servers.config(server)])
        return servers

    def serve(self, variables=(), **options):
        servers = self.start(self.configure(**options), variables=variables)
        for server in servers.servers:
            wait_until(f"server {server} to serve", lambda port=servers.port(server): mode(port, PATIENCE_S))
        return servers

    def cli(self, servers, *words, code=0, script=None, last=("whoami",)):
        """Run the command `last` in the shell, or in zkCli.sh with the flags `script`. Returns both streams."""
        command = [self.program, "cli"] if script is None else [ROOT + "/bin/zkCli.sh"]
        done = subprocess.run([*command, "-server", servers.host(1), *words, *last], capture_output=True, text=True,
                              env=dict(os.environ, TERRARIUM=self.program, CLIENT_JVMFLAGS=script or ""), timeout=PATIENCE_S, check=False)
        expect(f"the exit code of {words} {script or ''} ({done.stdout}{done.stderr})", done.returncode, code)
        return done.stdout + done.stderr

    def check(self, servers, *settings, **variables):
        """The output of --check, which must find no error."""
        done = subprocess.run([self.program, "server", "--check", *(word for line in settings for word in ("--set", line)),
                               servers.config(1)], capture_output=True, text=True, env=dict(os.environ, **variables),
                              timeout=PATIENCE_S, check=False)
        expect(f"the exit code of --check ({done.stdout}{done.stderr})", done.returncode, 0)
        return done.stdout + done.stderr

    def spawn(self, kind, *command):
        process = kind(command)
        self.callback(process.process.wait)
        self.callback(process.process.kill)
        return process

    def shell(self, servers, *words):
        shell = self.spawn(Shell, self.program, "cli", "-server", servers.host(1), *words)
        shell.wait_out("state:SaslAuthenticated")
        return shell

    def library(self, hosts, *words):
        return self.spawn(Library, self.c_client, hosts, *words)


def expect_log(servers, pattern, server=1):
    wait_until(f"{pattern!r} in the log of server {server}", lambda: re.search(pattern, servers.log(server)))


def refused(servers, login, pattern, **options):
    """Use a new server for each call, because it limits how often it logs refusals."""
    expect(pattern, login.finish(servers.port(1), **options), AUTHFAILED)
    expect_log(servers, pattern)


# ---- the acceptor ----

def case_tokens(lab):
    servers = lab.serve()
    login = Login()
    expect("no authorization id", login.finish(servers.port(1)), [ALICE])
    expect("mutual authentication", Login(mutual=True).finish(servers.port(1)), [ALICE])
    expect("Java's choice", Login().finish(servers.port(1), b"\1\1\0\0" + ALICE.encode()), [ALICE])
    refused(servers, login, "is a replay .* use TLS")
    refused(lab.serve(), login, "is a replay")  # the replay cache outlives a server
    for wish in ("root@" + REALM, "alice", ALICE + "\0"):
        refused(lab.serve(), Login(), f"{ALICE} wants to act as .* must be empty", choice=b"\1\0\0\0" + wish.encode())
    for layers in (0, 2, 4, 7):
        refused(lab.serve(), Login(), "has chosen a SASL security layer", choice=bytes([layers, 0, 0, 0]))
    refused(lab.serve(), Login(), "too short", choice=b"\1")
    refused(lab.serve(), Login(mech_oid=kerberos.GSS_MECH_OID_SPNEGO), "not a valid Kerberos ticket")
    refused(lab.serve(), Login("zkquorum@localhost"), "no key for the peer's ticket.*check the host name")
    anyone = lab.serve(jaas=f'Server {{ {MODULE} required useKeyTab=true keyTab="{lab.keytab}" principal="*"; }};')
    expect("any key of the keytab", Login("zkquorum@localhost").finish(anyone.port(1)), [ALICE])
    servers = lab.serve()
    with Connection(servers.port(1)) as connection:  # it has a recorded token, but not the key
        code, offer = connection.sasl(Login().first)
        expect("the offer sent back", (code, connection.sasl(offer)[0]), (0, AUTHFAILED))
    expect_log(servers, "has not proved that it has the ticket's key")
    first = Login().first
    for token in (b"\0", first[:40], first[:-1] + bytes([first[-1] ^ 1]), b"\x60" * 60000):
        with Connection(servers.port(1)) as connection:
            expect("a corrupt token", connection.sasl(token)[0], AUTHFAILED)
    expect("afterwards", Login().finish(servers.port(1)), [ALICE])


def case_times(lab):
    strict = lab.kdc.write_config("strict.conf", lab.kdc.port, "clockskew = 1")
    skewed = Login()

    def short_login():
        lab.kinit("-l", "2s")
        with contextlib.suppress(kerberos.GSSError):  # a slow machine can miss the ticket's lifetime
            return Login()
        return None
    expired = wait_until("a login with a short ticket", short_login)
    time.sleep(4.1)
    refused(lab.serve(config=strict), skewed, "clock skew .* NTP")
    servers = lab.serve(config=strict)
    refused(servers, expired, "ticket has expired: .*kinit")
    expect_text("the shell", lab.cli(servers, "-kerberos", code=2), "default.ccache has expired: run kinit")


def case_skewed_kdc(lab):
    """By default, the library adapts to the clock of a KDC that has issued a ticket for a keytab."""
    rigid = "-Djava.security.krb5.conf=" + lab.kdc.write_config("rigid.conf", lab.kdc.port, "kdc_timesync = 0")
    keytab = ("-keytab", lab.alice)
    strict = [("-kerberos",), (*keytab, rigid)]
    servers = lab.serve()
    for ahead_s, logins in ((3600, [*strict, keytab]), (-3600, strict), (-200000, [keytab])):
        lab.kdc.stop()
        lab.kdc.start(ahead_s)
        for words in logins:
            expect_text(f"{words}, {ahead_s} s", lab.cli(servers, *words, code=1), "clock skew between this host and the KDC .* NTP")


def case_keytabs(lab):
    good = shutil.copy(lab.keytab, lab.directory + "/good.keytab")

    def check(pattern):
        servers = lab.configure()
        for words in (("--check",), ()):
            done = subprocess.run([lab.program, "server", *words, servers.config(1)], capture_output=True, text=True,
                                  timeout=PATIENCE_S, check=False)
            expect(f"server {words} fails", done.returncode != 0, True)
            expect_text(f"server {words}", done.stdout + done.stderr, pattern)

    damages = [(lambda: os.remove(lab.keytab), "cannot read the keytab .*server.keytab: correct keyTab"),
               (lambda: write(lab.keytab, "not a keytab\n"), "cannot read the keytab .* ktadd"),
               (lambda: shutil.copy(lab.alice, lab.keytab), f"has no entry for {SERVICE}@{REALM} .*{ALICE}.* ktadd")]
    if os.geteuid() != 0:
        damages.append((lambda: os.chmod(lab.keytab, 0), "cannot read the keytab .*: let the user"))
    for damage, pattern in damages:
        servers = lab.serve()
        damage()
        refused(servers, Login(), pattern)
        check(pattern)
        os.replace(shutil.copy(good, lab.keytab + ".new"), lab.keytab)
        expect("the restored keytab", Login().finish(servers.port(1)), [ALICE])

    servers = lab.serve()
    newer = lab.kdc.keytab("newer.keytab", SERVICE, new_keys=True)
    lab.kinit()
    refused(servers, Login(), "different keys or key versions: .*Export the keytab again")
    os.replace(newer, lab.keytab)
    expect("the new key", Login().finish(servers.port(1)), [ALICE])
    refused(lab.serve(variables=[f"KRB5RCACHEDIR={lab.directory}/missing"]), Login(), "replay cache: set .* KRB5RCACHEDIR")


def case_handmade_keytabs(lab):
    """Java takes a key whatever its version, and whatever the letter case of its principal."""
    def handmade(principal, version, password="pw"):
        subprocess.run(["ktutil"], text=True, capture_output=True, timeout=PATIENCE_S, check=True, input=(
            f"addent -password -p {principal} -k {version} -e aes256-cts -s {REALM}{SERVICE.replace('/', '')}\n"
            f"{password}\nwkt {lab.keytab}\n"))

    servers = lab.serve()
    lab.kdc.admin("cpw", "-pw", "pw", SERVICE)  # version 2
    for entries in ([(SERVICE, 1)], [(SERVICE, 7)], [(SERVICE, 1, "old"), (SERVICE, 3)], [(SERVICE.upper(), 1)],
                    [(SERVICE.upper(), 9, "other"), (SERVICE, 1), (SERVICE.title(), 9, "other")]):
        os.remove(lab.keytab)
        for entry in entries:
            handmade(*entry)
        expect(entries, Login().finish(servers.port(1)), [ALICE])
        expect_text(entries, lab.cli(servers, "-keytab", lab.keytab, "-user", SERVICE), "sasl: " + SERVICE)
    os.remove(lab.keytab)
    handmade(SERVICE, 1, "wrong")
    handmade(PEER, 2)  # the right key, but not of the section's principal
    refused(servers, Login(), "different keys or key versions")


def case_krb5_conf(lab):
    """The server needs the default realm for the short name, and the shell needs the KDC."""
    kdc = f"127.0.0.1:{lab.kdc.port}"
    defaults = f"[libdefaults]\ndefault_realm = {REALM}\ndns_lookup_kdc = false\n"
    realms = f"[realms]\n{REALM} = {{\nkdc = {kdc}\n}}\n"
    plain = defaults + realms
    os.mkdir(lab.directory + "/conf.d")
    part = write(lab.directory + "/conf.d/defaults.conf", " " + defaults)
    write(lab.directory + "/conf.d/a.conf.orig", "[broken")

    def log_in(what, *settings, variables=()):
        servers = lab.configure()
        lines = re.sub("java.security.krb5.conf=.*\n", "", read(servers.config(1)).decode())
        write(servers.config(1), "\n".join([lines, "kerberos.removeRealmFromPrincipal=true", *settings, ""]))
        lab.start(servers, variables=variables)
        wait_until("the server", lambda: mode(servers.port(1), PATIENCE_S))
        words = ["-D" + setting for setting in settings]
        expect_text(what, lab.cli(servers, *words, "-keytab", lab.alice), "(?m)^sasl: alice$")
        servers.kill(1)

    for text in (" " + plain, "\ufeff" + plain, plain.replace("\n", "\r"), "\t" + plain.replace("\n", " \r\n  "),
                 plain.replace("[libdefaults]", "[ LibDefaults ]").replace("[realms]", "[REALMS]"),
                 re.sub(r"= ([\w.:]+)", r"= '\1'", plain), plain.replace("\n", " # a comment\n"),
                 plain.replace(kdc, f"127.0.0.1:1, {kdc} 127.0.0.1:1"), plain.replace(" {\n", "\n\n# a comment\n{ "),
                 plain.replace("dns_", "empty =\ntwo words = 1\ndns_"), plain.replace(kdc, "::1\nkdc = " + kdc),
                 f"  include {part} \n{realms}", f"includedir {lab.directory}/conf.d/\n{realms}"):
        log_in(repr(text), "java.security.krb5.conf=" + write(lab.directory + "/typed.conf", text))
    log_in("a colon", "java.security.krb5.conf=" + write(lab.directory + "/a:b.conf", plain))
    log_in("KRB5_CONFIG", variables=[f"KRB5_CONFIG={lab.directory}/missing:{part}"])
    log_in("properties", "java.security.krb5.realm=" + REALM, "java.security.krb5.kdc=127.0.0.1:1:" + kdc,
           f"java.security.krb5.conf={lab.directory}/missing")
    loop = write(lab.directory + "/loop.conf", f" include {lab.directory}/loop.conf\n{plain}".lstrip())
    expect_text("a file that includes itself", lab.cli(lab.configure(), "-Djava.security.krb5.conf=" + loop, "-kerberos", code=2),
                "cannot read the Kerberos configuration")


def case_hopeless_settings(lab):
    def servers(old="", new="", **options):
        config = write(f"{lab.directory}/{lab.count}.conf", read(lab.kdc.config).decode().replace(old, new))
        return lab.configure(count=3, config=config, **options)

    short = "kerberos.removeRealmFromPrincipal=true"
    expect("findings", re.findall("no login can succeed.*|no default realm.*", lab.check(servers(), short)), [])
    stranger = lab.kdc.section("QuorumServer", PEER, lab.keytab) + lab.kdc.section("QuorumLearner", "alice", lab.alice)
    for output, pattern in (
            (lab.check(servers(), KRB5RCACHEDIR=lab.directory + "/missing"), "Server: cannot write the Kerberos replay cache"),
            (lab.check(servers("rdns", "permitted_enctypes = camellia256-cts\nrdns")), "Server: .* permitted encryption type"),
            (lab.check(servers("kdc = 127", "kcd = 127")), "QuorumLearner: krb5.conf names no KDC for the realm " + REALM),
            (lab.check(servers(jaas=stranger)), f"QuorumLearner: its principal {ALICE} must have the form")):
        expect_text("--check", output, "no login can succeed with the JAAS section " + pattern)
    expect_text("--check", lab.check(servers("default_realm", "default realm"), short), "has no default realm")
    expect_text("--check", lab.check(servers(), "java.security.krb5.kdc=localhost"), "krb5.kdc has no effect alone")


# ---- the shell and the C library ----

def reconnect(lab, servers, shell, library, name):
    expect("the C client", library.tell("whoami"), "OK " + name)
    start = len(shell.out)
    servers.kill(1)
    lab.start(servers)
    shell.wait_out("state:SaslAuthenticated", start)
    expect_text("the shell, again", "\n".join(shell.ask("whoami")[0]), "sasl: " + name)
    wait_until("the C client's next login", lambda: library.tell("whoami") == "OK " + name)


def case_digest_clients(lab):
    servers = lab.serve(jaas=DIGEST)
    password = write(lab.directory + "/password", "\ufeffs3 cret\r\n")
    jaas = write(lab.directory + "/client.jaas", 'Client { DigestLoginModule required username="${who}" password="s3 cret"; };\n'
                 'Other { DigestLoginModule required username="bob" password="hunter2"; };\n')
    flags = f"-Xmx1g -Dwho=bob -Djava.security.auth.login.config={jaas}"
    expect_text("zkCli.sh", lab.cli(servers, script=flags), "sasl: bob")
    wrong = lab.cli(servers, script=flags + " -Dzookeeper.sasl.clientconfig=Other", code=1)
    expect_text("a wrong password", wrong, "the SASL login failed: the server refused")
    expect("the password is printed", "hunter2" in wrong, False)
    for script in (flags + " -Dzookeeper.sasl.client=false", f"-Djava.security.auth.login.config={lab.directory}/1.jaas"):
        expect("a login with " + script, "sasl:" in lab.cli(servers, script=script), False)
    for words, pattern in (
            (["-user", "bob"], "needs -password-file"), (["-password-file", password], "needs -user"),
            (["-kerberos", "-password-file", password], "is for DIGEST-MD5"),
            (["-user", "bob", "-password-file", write(lab.directory + "/empty", "\n")], "first line is empty"),
            (["-user", "b" * 20000, "-password-file", password], "more than 16384 bytes"),
            ([f"-Djava.security.auth.login.config={jaas}.missing"], "missing cannot be read"),
            ([f"-Djava.security.auth.login.config={jaas}", "-Dzookeeper.sasl.clientconfig=None"], "no section None"),
            ([f"-Djava.security.auth.login.config={password}"], "line 1"), (["-Dzookeeper.sasl.clientconfig=Other"], "needs a JAAS file")):
        expect_text("the shell", lab.cli(servers, *words, code=2), pattern)
    expect_text("the other mechanism", lab.cli(servers, "-kerberos", code=1), "the SASL login failed")

    strict = lab.configure(jaas=DIGEST)
    write(strict.config(1), read(strict.config(1)).decode() + "sessionRequireClientSASLAuth=true\n")
    wait_until("the strict server", lambda port=lab.start(strict).port(1): mode(port, PATIENCE_S))
    expect_text("no login", lab.cli(strict, code=1, last=("ls", "/")), "the server requires a login: use -user")

    stranger = lab.library(servers.host(1), "digest", "bob", "hunter2")
    expect("the C client with a wrong password", stranger.tell("whoami"), "AUTHFAILED")
    expect_text("its reason", stranger.tell("why"), "the server refused")
    lab.library(servers.host(1), "digest", "bob").wait_out("needs a user and a password")
    reconnect(lab, servers, lab.shell(servers, "-user", "bob", "-password-file", password),
              lab.library(servers.host(1), "digest", "bob", "s3 cret"), "bob")


def case_unusable_jaas(lab):
    """Apache's zkCli.sh continues without a login, and scripts depend on that: JVMFLAGS often names the server's private file."""
    servers = lab.serve()
    missing = lab.directory + "/missing"

    def flag(name, text):
        return "-Djava.security.auth.login.config=" + write(f"{lab.directory}/{name}.jaas", text)
    cache = f'Client {{ {MODULE} required useTicketCache=true ticketCache="{missing}"'
    for option, pattern in (
            (f"-Djava.security.auth.login.config={missing}", "missing cannot be read"), (flag("syntax", "Client {"), "not closed"),
            ("-Dzookeeper.sasl.clientconfig=Other", "needs a JAAS file"), (flag("cache", cache + "; };"), "run kinit"),
            (flag("both", f'{cache} useKeyTab=true keyTab="{missing}"; }};'), "cannot read the keytab")):
        output = lab.cli(servers, script=option)
        expect_text("zkCli.sh", output, f"(?s){pattern}.*continuing without a SASL login")
        expect("a login with " + option, "sasl:" in output, False)
        expect_text("the shell", lab.cli(servers, option, code=2), pattern)
        lab.cli(servers, "-Dterrarium.sasl.optional=false", script=option, code=2)
    lab.cli(servers, "-keytab", missing, script="", code=2)

    names = flag("names", f'Client {{ {MODULE} required useTicketCache=true ticketCache="${{user.dir}}/${{user.name}}.missing"; }};')
    expect_text("predefined properties", lab.cli(servers, names, code=2), re.escape(f"{os.getcwd()}/{pwd.getpwuid(os.getuid()).pw_name}.missing"))
    os.environ["JAVA_TOOL_OPTIONS"] = flag("good", lab.kdc.section("Client", "alice", lab.alice))
    lab.callback(os.environ.pop, "JAVA_TOOL_OPTIONS")
    expect_text("JAVA_TOOL_OPTIONS", lab.cli(servers, script=""), "sasl: " + ALICE)
    os.environ["JAVA_TOOL_OPTIONS"] += " -Dzookeeper.sasl.client=false"
    expect("a login that JAVA_TOOL_OPTIONS switches off", "sasl:" in lab.cli(servers, script=""), False)


def case_kerberos_clients(lab):
    servers = lab.serve()
    cache = lab.kinit()
    before = read(cache)
    keytab_jaas = write(lab.directory + "/keytab.jaas", lab.kdc.section("Client", "alice", lab.alice))
    cache_jaas = write(lab.directory + "/cache.jaas", f"Client {{ {MODULE} required useTicketCache=true; }};")
    both_jaas = write(lab.directory + "/both.jaas", lab.kdc.section("Client", "alice", lab.alice).replace(
        "useTicketCache=false", f'useTicketCache=true ticketCache="{cache}.missing"'))
    for jaas in (keytab_jaas, cache_jaas, both_jaas):
        expect_text(jaas, lab.cli(servers, script=f"-Djava.security.auth.login.config={jaas}"), "sasl: " + ALICE)
    literal = "-Dzookeeper.sasl.client.canonicalize.hostname=false"
    for words in (["-kerberos"], ["-keytab", lab.alice], ["-kerberos", literal, f"-Dzookeeper.server.principal={SERVICE}"]):
        expect_text(words, lab.cli(servers, *words), "sasl: " + ALICE)
    bench = subprocess.run([lab.program, "bench", "write", "--hosts", servers.host(1), "--jaas", keytab_jaas, "--sessions", "3",
                            "--rate", "50", "--warm", "0", "--seconds", "1"], capture_output=True, text=True)
    expect("the benchmark: " + bench.stderr, bench.returncode, 0)
    expect("the user's ticket cache has changed", read(cache) != before, False)

    outdated = lab.kdc.keytab("outdated.keytab", "carol")
    lab.kdc.keytab("carol.keytab", "carol", new_keys=True)
    deleted = lab.kdc.keytab("deleted.keytab", "dave")
    lab.kdc.admin("delprinc", "dave")
    for words, code, pattern in (
            (["-kerberos", literal], 1, "zookeeper/127.0.0.1@.* does not know this service"),
            (["-kerberos", "-Dzookeeper.sasl.client.username=zk"], 1, "zk/localhost@"),
            (["-keytab", outdated], 1, "different keys or key versions: export the keytab again"),
            (["-keytab", deleted], 1, "does not know this principal"),
            (["-keytab", lab.alice, "-user", "carol"], 2, "has no entry for carol@"),
            (["-kerberos", "-user", "carol"], 2, f"belongs to {ALICE}: run kinit for carol"),
            (["-kerberos", f"-Djava.security.krb5.conf={cache}.missing"], 2, "cannot use the Kerberos configuration"),
            (["-kerberos", f"-Djava.security.krb5.conf={write(cache + '.conf', '[libdefaults')}"], 2, "cannot read the Kerberos configuration")):
        expect_text(words, lab.cli(servers, *words, code=code), pattern)
    stranger = lab.library(servers.host(1), "cache", cache + ".missing")
    expect("the C client without a ticket", stranger.tell("whoami"), "AUTHFAILED")
    expect_text("its reason", stranger.tell("why"), "no ticket-granting ticket .* run kinit")
    reconnect(lab, servers, lab.shell(servers, "-kerberos"), lab.library(servers.host(1), "keytab", lab.alice), ALICE)


# ---- tickets and the KDC ----

def case_renewal(lab):
    """Both clients log in after their first tickets have expired, and the KDC has stopped since."""
    servers = lab.serve()
    lab.kdc.admin("modprinc", "-maxlife", f"{LIFE_S}s", "-maxrenewlife", "1h", "alice")
    lab.kdc.admin("modprinc", "-maxrenewlife", "1h", f"krbtgt/{REALM}")
    cache = lab.kinit("-r", "1h")
    shell = lab.shell(servers, "-keytab", lab.alice)
    library = lab.library(servers.host(1), "cache", cache)
    expect("the C client", library.tell("whoami"), "OK " + ALICE)
    expired = time.time() + LIFE_S + 1
    lab.kdc.admin("modprinc", "-maxlife", "1h", "alice")  # for the keytab; a renewal keeps the lifetime
    wait_until("the first tickets to expire", lambda: time.time() > expired)
    expect_text("the cache", lab.cli(servers, "-kerberos", code=2), "has expired")
    expect("the C client, renewed", library.tell("move"), "OK " + ALICE)
    library.end()
    lab.kdc.stop()
    start = len(shell.out)
    servers.kill(1)
    lab.start(servers)
    shell.wait_out("state:SaslAuthenticated", start)


def case_stopped_kdc(lab):
    lab.kdc.admin("modprinc", "-maxlife", "4s", PEER)
    servers = lab.serve(count=3)
    hosts = ",".join(f"localhost:{servers.port(server)}" for server in servers.servers)
    shell = lab.shell(servers, "-keytab", lab.alice)
    library = lab.library(hosts, "keytab", lab.alice)
    expect("the C client", library.tell("whoami"), "OK " + ALICE)
    Login()  # puts a ticket into the cache
    leader, = (server for server in servers.servers if mode(servers.port(server), PATIENCE_S) == "leader")
    follower = 2 if leader == 3 else 3

    lab.kdc.stop()
    expired = time.time() + 5
    while time.time() < expired:  # the servers' tickets expire meanwhile
        expect("a write", library.tell("write"), "OK")
        expect_text("the shell", "\n".join(shell.ask("whoami")[0]), "sasl: " + ALICE)
        time.sleep(0.2)
    expect("lost connections", (library.tell("events"), [line for line in shell.out if "Disconnected" in line]), ("0", []))
    expect_log(servers, f"WARN.* cannot renew the Kerberos ticket for {PEER}.* the KDC cannot be reached: check", follower)
    expect("a new connection of the C client", library.tell("move"), "OK " + ALICE)
    expect("a new client that has a ticket", Login().finish(servers.port(1)), [ALICE])
    expect_text("a new client without one", lab.cli(servers, "-keytab", lab.alice, code=1), "the KDC cannot be reached: check")
    patient = lab.library(hosts, "keytab", lab.alice)
    wait_until("the C client's reason", lambda: "the KDC cannot be reached" in patient.tell("why"))
    servers.kill(follower)
    lab.start(servers, follower)
    expect_log(servers, "log(ging)? ?in.* cannot get a ticket .* the KDC cannot be reached: check", follower)

    lab.kdc.start()
    wait_until("the follower to return", lambda: mode(servers.port(follower), PATIENCE_S))
    expect("the C client that waited", (patient.tell("whoami"), patient.tell("why")), ("OK " + ALICE, ""))


def case_silent_kdc(lab):
    """The library waits for such a KDC for more than 20 s."""
    lab.kdc.admin("modprinc", "-maxlife", "4s", PEER)
    servers = lab.serve(count=2)
    follower, = (server for server in servers.servers if mode(servers.port(server), PATIENCE_S) == "follower")
    Login()  # puts a ticket into the cache
    lab.kdc.process.send_signal(signal.SIGSTOP)  # the kernel still accepts its connections
    expect_text("the shell", lab.cli(servers, "-timeout", "6500", "-keytab", lab.alice, code=1),
                "the KDC has not responded .* check")
    # That took more than 4 s, so the follower's renewal is blocked by now. It would log a warning if it had ended.
    expect("a login", Login().finish(servers.port(follower)), [ALICE])
    servers.running[follower].terminate()
    expect("the exit code", servers.running[follower].wait(12), 0)
    expect("the renewal has ended", "cannot renew" in servers.log(follower), False)


def case_backup_kdc(lab):
    """Each silent KDC costs a second for each request, so a ticket takes longer than one login waits for it."""
    silent = [lab.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(3)]
    for listener in silent:
        listener.bind(("127.0.0.1", 0))
    lines = "".join(f"kdc = 127.0.0.1:{listener.getsockname()[1]}\n" for listener in silent)
    config = write(lab.directory + "/backup.conf", read(lab.kdc.config).decode().replace("udp_preference_limit = 1", "").replace(
        "kdc = 127", lines + "kdc = 127"))
    ensemble = lab.start(lab.configure(count=2, config=config))
    servers = lab.serve()
    expect_text("the shell", lab.cli(servers, "-Djava.security.krb5.conf=" + config, "-keytab", lab.alice), "sasl: " + ALICE)
    wait_until("the quorum", lambda: mode(ensemble.port(1), PATIENCE_S))


def case_new_key_between_servers(lab):
    """Server 2 has a ticket that is valid for a day, but whose key server 1 no longer has."""
    servers = lab.serve(count=2)
    os.replace(lab.kdc.keytab("newer.keytab", SERVICE, PEER, new_keys=True), lab.keytab)
    servers.kill(1)
    lab.start(servers, 1)
    expect_log(servers, "different keys or key versions")
    wait_until("the quorum to return", lambda: mode(servers.port(1), PATIENCE_S))


CASES = {name[5:]: case for name, case in globals().items() if name.startswith("case_")}


def run_case(program, directory, name):
    began = time.monotonic()
    with Lab(program, f"{directory}/{name}", directory + "/sasl_client") as lab:
        CASES[name](lab)
    shutil.rmtree(lab.directory)
    print(f"ok {name} ({time.monotonic() - began:.1f} s)", flush=True)


def main(program, directory):
    subprocess.run([os.environ.get("CC", "cc"), "-std=c11", "-Wall", "-Wextra", "-Werror", ROOT + "/tests/live/clients/sasl_client.c",
                    "-o", directory + "/sasl_client", f"-I{ROOT}/client", "-L" + os.path.dirname(program), "-lterrarium", "-pthread"], check=True)
    # The cases mostly wait. They need processes, because the library finds the KDC through the environment.
    with concurrent.futures.ProcessPoolExecutor(3) as pool:
        for case in [pool.submit(run_case, program, directory, name) for name in sys.argv[2:] or CASES]:
            case.result()


if __name__ == "__main__":
    run(main)
