"""help_sasl_clients.py - three ZooKeeper clients that log in with SASL and report what the server lets them do.

A report is "refused", or the client's identity followed by those of the given paths that it can read and write, as in
"sasl:alice /alice". The identity is what the ACL `auth` expands to, or "anonymous". A path that allows only one of the two
operations has the suffix "(partly)".
"""
import logging
import os
import re
import socket
import struct
import subprocess
from dataclasses import dataclass

from help_migration import JAVA, digest_section, jaas_flag
from help_tls import Client, sized
from support.checks import PATIENCE_S, ROOT, cannot_run, wait_until
from support.console import Shell
from support.launcher import class_path

try:
    import kerberos  # noqa: F401 (pure-sasl needs it for GSSAPI)
    import puresasl.client
    from kazoo import exceptions
    from kazoo.client import KazooClient
    from kazoo.security import CREATOR_ALL_ACL, make_acl
except ImportError as error:
    cannot_run(f'the Python module {error.name}')

REFUSED = 'refused'
ENDLESS = 'endless login'
ROUNDS_MAX = 20
logging.getLogger('kazoo').setLevel(logging.CRITICAL)


@dataclass
class Login:
    """Credentials: a password (DIGEST-MD5), a keytab and a ticket cache (GSSAPI), or neither."""
    user: str = None
    password: str = None
    keytab: str = None
    cache: str = None
    service: str = 'zookeeper'
    acts_as: str = None  # an authorization id, which only kazoo can send


def client_flags(kdc, logins):
    """The JVM flags of a client. Its JAAS file has a section for each login."""
    sections = [kdc.section(name, login.user, login.keytab) if login.keytab
                else digest_section(name, username=login.user, password=login.password)
                for name, login in logins.items() if login.user]
    return [jaas_flag('clients.jaas', ''.join(sections)), '-Djava.security.krb5.conf=' + kdc.config]


def access(path, successes):
    """The words of a report for a path, given how many of its two operations succeeded."""
    return ([], [path + '(partly)'], [path])[successes]


class JavaClient:
    """One JVM for all sessions. Apache's client uses DIGEST-MD5 only with fips-mode=false."""
    name = 'Java'

    def __init__(self, flags):
        self.jvm = Shell([*JAVA, *flags, '-Dzookeeper.fips-mode=false', '-cp', class_path(),
                          ROOT + '/tests/live/clients/SaslLogin.java'])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.jvm.process.kill()
        self.jvm.process.wait()

    def report(self, address, section, login, paths):
        count = len(self.jvm.out)
        self.jvm.feed(' '.join([address, section, login.service, *paths]))
        wait_until(f"Java's session as {section}", lambda: len(self.jvm.out) > count or self.jvm.process.poll() is not None)
        return self.jvm.out[count] if len(self.jvm.out) > count else f'the JVM has exited: {self.jvm.err}'


class CountingSaslClient(puresasl.client.SASLClient):
    """kazoo repeats its token for as long as the server replies without a token or an error. This ends that loop."""
    rounds = 0
    logged_in = False

    def process(self, challenge=None):
        self.rounds += 1
        if self.rounds > ROUNDS_MAX:
            raise RuntimeError(ENDLESS)
        return super().process(challenge)

    def dispose(self):
        """kazoo calls this only after a successful login."""
        self.logged_in = True
        super().dispose()


puresasl.client.SASLClient = CountingSaslClient


class Kazoo:
    name = 'kazoo'

    @staticmethod
    def client(address, login):
        options = None
        if login.password:
            options = {'mechanism': 'DIGEST-MD5', 'username': login.user, 'password': login.password}
        elif login.cache:
            options = {'mechanism': 'GSSAPI', 'service': login.service, 'authorization_id': login.acts_as}
            os.environ['KRB5CCNAME'] = 'FILE:' + login.cache
        return KazooClient(address, timeout=40, sasl_options=options, connection_retry={'max_tries': 0})

    def create(self, address, login, acls):
        """Creates the znodes {path: 'scheme:id'}."""
        client = self.client(address, login)
        client.start(PATIENCE_S)
        for path, owner in acls.items():
            client.create(path, acl=[make_acl(*owner.split(':', 1), all=True)])
        client.stop()
        client.close()

    @staticmethod
    def allowed(result):
        try:
            result.get(timeout=PATIENCE_S)
            return True
        except exceptions.NoAuthError:
            return False

    @staticmethod
    def identity(client):
        try:
            # kazoo can forget a request that is queued at the moment at which its login fails.
            result = client.create_async('/mine', acl=CREATOR_ALL_ACL, sequence=True)
            wait_until("kazoo's first reply", lambda: result.ready() or not client.connected)
            if not result.ready():
                raise exceptions.ConnectionClosedError()
            path = result.get()
        except exceptions.InvalidACLError:
            return 'anonymous'
        return ','.join(f'{acl.id.scheme}:{acl.id.id}' for acl in client.get_acls(path)[0])

    def report(self, address, _, login, paths):
        client = self.client(address, login)
        states = []
        client.add_listener(states.append)
        try:
            client.start_async()
            wait_until('kazoo to connect', lambda: states)
            words = [self.identity(client)]
            for path in paths:
                words += access(path, self.allowed(client.get_async(path)) + self.allowed(client.set_async(path, b'')))
            return ' '.join(words)
        except (exceptions.AuthFailedError, exceptions.SessionClosedRequireSaslError, exceptions.ConnectionClosedError):
            return ENDLESS if getattr(client, 'sasl_cli', None) and client.sasl_cli.rounds > ROUNDS_MAX else REFUSED
        except exceptions.ConnectionLoss as error:
            # A request gets this error instead of those above if it was already queued when the server refused the login.
            login_failed = hasattr(client, 'sasl_cli') and not client.sasl_cli.logged_in
            return REFUSED if login_failed else f'error {error!r}'
        except exceptions.KazooException as error:
            return f'error {error!r}'
        finally:
            client.stop()
            client.close()


class TerrariumShell:
    """zkCli.sh with the flags of the Java client. The identity comes from `whoami`."""
    name = 'shell'

    def __init__(self, program, flags):
        self.program = program
        self.flags = flags

    def run(self, address, section, login, script):
        flags = self.flags + ([f'-Dzookeeper.sasl.clientconfig={section}', f'-Dzookeeper.sasl.client.username={login.service}']
                              if login.user else ['-Dzookeeper.sasl.client=false'])
        return subprocess.run([ROOT + '/bin/zkCli.sh', '-server', address], input=script, capture_output=True, text=True,
                              env=dict(os.environ, TERRARIUM=self.program, CLIENT_JVMFLAGS=' '.join(flags)),
                              timeout=PATIENCE_S, check=False)

    def report(self, address, section, login, paths):
        whoami = self.run(address, section, login, 'whoami\n')
        if whoami.returncode != 0:
            refused = re.search('the SASL login failed|client failed to authenticate', whoami.stderr)
            return REFUSED if refused else f'error: {whoami.stderr}'
        done = self.run(address, section, login, ''.join(f'get -s {path}\nset -s {path} x\n' for path in paths))
        denied = re.findall(r'^Insufficient permission : (\S+)$', done.stderr, re.M)
        if done.stdout.count('cZxid = ') + len(denied) != 2 * len(paths):
            return f'error: {done.stderr}'
        names = re.findall(r'^sasl: (.*)$', whoami.stdout, re.M)
        return ' '.join([','.join('sasl:' + name for name in names) or 'anonymous']
                        + [word for path in paths for word in access(path, 2 - denied.count(path))])


def send_bad_token(port):
    """Sends a token that no mechanism accepts, and then a read. The clients above hide the server's exact response."""
    def exchange(message):
        try:
            link.sendall(message)
            return stream.read(struct.unpack('>i', stream.read(4))[0])
        except (ConnectionError, struct.error):
            return None

    with socket.create_connection(('127.0.0.1', port), PATIENCE_S) as link, link.makefile('rb') as stream:
        exchange(Client.CONNECT)
        for _ in range(2):  # DIGEST-MD5 may answer the first token with its challenge.
            reply = exchange(sized(struct.pack('>ii', 1, 102) + sized(b'not a token')))
            if reply is None:
                return 'closed without a reply'
            error, token_length = struct.unpack('>ii', reply[12:20].ljust(8, b'\xff'))
            if token_length <= 0:
                break
        read = exchange(sized(struct.pack('>ii', 2, 4) + sized(b'/open') + b'\0'))
        return f'error {error}, ' + ('the client can read' if read and read[12:16] == bytes(4) else 'closed')
