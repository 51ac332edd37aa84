#!/usr/bin/env python3
"""Tests SASL between servers on real processes.

usage: sasl_quorum.py PROGRAM [digest] [gssapi] [reconfig] [switch-on]    (default: all)

  digest     DIGEST-MD5 inside TLS, in an ensemble with Apache's servers
  gssapi     Kerberos with one principal for each host, in an ensemble with Apache's servers
  reconfig   Kerberos admits the hosts of the current membership, also while the KDC is down
  switch-on  the three rolling restarts that switch SASL on

APACHE_JARS names a directory with an Apache release to use instead of Debian's. TERRARIUM_RELEASE names the program of an
earlier release, with which switch-on then begins.
"""
import os
import re
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time

from kdc import Kdc
from support.checks import PATIENCE_S, Failure, cannot_run, wait_until
from support.launcher import APACHE_MAIN, Ensemble, class_path, mode
from support.ports import free_ports

PROGRAM = os.path.abspath(sys.argv[1])
TIMING = 'tickTime=1000\ninitLimit=30\nsyncLimit=20\n4lw.commands.whitelist=srvr\n'
KEYS = ('quorum.auth.enableSasl=true\n', 'quorum.auth.learnerRequireSasl=true\n', 'quorum.auth.serverRequireSasl=true\n')
PRINCIPAL = 'quorum.auth.kerberos.servicePrincipal=zk/_HOST\n'
JAVA = ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xshare:auto', '-Dzookeeper.fips-mode=false']
DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
PASSWORD, WRONG_PASSWORD = 'right-Xq7', 'wrong-Zk3'


def write(path, text):
    with open(path, 'w', encoding='ascii') as file:
        file.write(text)
    return path


def digest_jaas(path, password):
    return write(path, f'QuorumServer {{ {DIGEST} user_peer="{PASSWORD}"; }};\n'
                       f'QuorumLearner {{ {DIGEST} username="peer" password="{password}"; }};\n')


def kerberos_jaas(kdc, server, initiator=None):
    """A JAAS file for a server that logs in as `initiator`, by default as its own host."""
    own = f'zk/127.0.0.{server}'
    initiator = initiator or own
    keytab = kdc.keytab(initiator.replace('/', '-') + '.keytab', *sorted({own, initiator}))
    return write(keytab + '.jaas', kdc.section('QuorumServer', own, keytab) + kdc.section('QuorumLearner', initiator, keytab))


class Servers(Ensemble):
    """Server N has the loopback address 127.0.0.N, so that each has a host of its own. Server 4 is an observer."""

    def __init__(self, directory, count, lines, properties=(), tls=None):
        super().__init__(directory, PROGRAM, count, TIMING + lines)
        self.properties = properties
        self.tls = tls
        if count >= 4:
            self.configure(4, 'peerType=observer\n')

    def member(self, server):
        return super().member(server, f'127.0.0.{server}') + (':observer' if server == 4 else '')

    def run(self, kind, server, jaas):
        """Start a server with an empty log."""
        write(self.directory(server) + '/server.out', '')
        properties = [*self.properties, f'java.security.auth.login.config={jaas}']
        if kind == 'Apache':
            command = [*JAVA, *('-D' + pair for pair in properties), '-cp', class_path(), APACHE_MAIN]
        else:
            command = [PROGRAM, 'server', *(word for pair in properties for word in ('--set', pair))]
        self.start(server, command=[*command, self.config(server)])

    def mode(self, server):
        """The server's role, or None if it does not serve."""
        self.check_alive(server)
        found = mode(self.port(server), PATIENCE_S)
        if found is None:
            time.sleep(0.1)  # Polling must not starve a JVM that is starting.
        return found

    def await_mode(self, server, *modes):
        wait_until(f'server {server} to be {" or ".join(modes)}', lambda: self.mode(server) in modes)

    def await_log(self, server, pattern):
        wait_until(f'server {server} to log {pattern}', lambda: re.search(pattern, self.log(server)))

    def replicate(self, path, source, target):
        self.ask('cli', '-server', self.host(source), 'create', path, 'x', code=0)
        self.ask('cli', '-server', self.host(target), 'sync', '/', code=0)
        self.ask('cli', '-server', self.host(target), 'get', path, code=0)

    def answers_without_login(self, leader):
        """Whether the leader responds to an OBSERVERINFO that no login precedes."""
        with socket.create_connection((f'127.0.0.{leader}', self.quorum_port(leader)), PATIENCE_S) as plain:
            with self.tls.wrap_socket(plain) if self.tls else plain as link:
                link.sendall(struct.pack('>iqiqiqi', 16, 0, 20, 9, 0x10000, 0, -1))
                try:
                    return link.recv(4) != b''
                except (ConnectionError, ssl.SSLEOFError):
                    return False

    def __exit__(self, error, *_):
        for server in self.servers:
            if os.path.exists(self.directory(server) + '/server.out'):
                log = self.log(server)
                if error is not None:
                    print(f'---- server {server}\n{log[-5000:]}')
                elif PASSWORD in log or WRONG_PASSWORD in log:
                    super().__exit__()
                    raise Failure(f'the log of server {server} has a password')
        super().__exit__()


def refuse(servers, kind, jaas, cause):
    """Server 3 has credentials that are not valid, and both Terrarium's server 1 and Apache's server 2 must refuse it.

    `cause` is what server 1 must log, or None if its rate limit may suppress the line."""
    seen = len(servers.log(1))
    servers.run(kind, 3, jaas)
    if cause is not None:
        wait_until(f'server 1 to refuse {kind}', lambda: re.search(f'closed the connection from .*{cause}', servers.log(1)[seen:]))
    if kind == 'Terrarium':
        for other in (1, 2):
            servers.await_log(3, f'election port of server {other} .*login-rejected')
    assert servers.mode(3) is None, f'{kind} serves without valid credentials'
    assert PASSWORD not in servers.log(3) and WRONG_PASSWORD not in servers.log(3)
    servers.kill(3)


def mix(servers, jaas, observer, intruders):
    """`jaas` has the JAAS file of each server. Apache's server 2 dials a smaller id and is dialed by a larger one."""
    servers.run('Terrarium', 1, jaas[1])
    servers.run('Apache', 2, jaas[2])
    servers.await_mode(2, 'leader')
    servers.await_mode(1, 'follower')
    servers.replicate('/apache-leads', 1, 2)
    assert not servers.answers_without_login(2)

    servers.run(observer, 4, jaas[4])
    servers.await_mode(4, 'observer')
    servers.await_log(1, 'opened the connection from .* to the observer master port')
    servers.replicate('/terrarium-is-master', 4, 2)
    servers.kill(4)

    for intruder in intruders:
        refuse(servers, *intruder)

    servers.run('Terrarium', 3, jaas[3])
    servers.await_mode(3, 'follower')
    servers.kill(2)
    leader = wait_until('a new leader', lambda: [server for server in (1, 3) if servers.mode(server) == 'leader'])[0]
    servers.run('Apache', 2, jaas[2])
    servers.await_mode(2, 'follower')
    servers.kill(4 - leader)  # From here on, the leader needs Apache's server for its quorum.
    servers.replicate('/terrarium-leads', 2, leader)
    assert not servers.answers_without_login(leader)
    servers.await_log(leader, 'closed the connection from .* to the quorum port.*login-missing')

    servers.run('Terrarium', 4, jaas[4])
    servers.await_mode(4, 'observer')
    servers.await_log(4, 'opened the connection to the observer master port of server 2')
    servers.replicate('/apache-is-master', 4, 2)


def required():
    if class_path() is None:
        cannot_run('java or ZooKeeper', 'default-jdk-headless libzookeeper-java')
    return ''.join(KEYS) + f'observerMasterPort={free_ports(1)[0]}\n'


def test_digest(work):
    key, certificate = work + '/key.pem', work + '/certificate.pem'
    subprocess.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=zookeeper', '-keyout', key, '-out', certificate],
                   check=True, capture_output=True)
    with open(key, 'a', encoding='ascii') as both, open(certificate, encoding='ascii') as file:
        both.write(file.read())
    tls = ssl.create_default_context(cafile=certificate)
    tls.check_hostname = False
    tls.load_cert_chain(key)
    lines = (f'sslQuorum=true\nssl.quorum.keyStore.location={key}\nssl.quorum.trustStore.location={certificate}\n'
             'ssl.quorum.hostnameVerification=false\n')
    right, wrong = digest_jaas(work + '/right.jaas', PASSWORD), digest_jaas(work + '/wrong.jaas', WRONG_PASSWORD)
    unknown = write(work + '/unknown.jaas', f'QuorumServer {{ {DIGEST} user_peer="{PASSWORD}"; }};\n'
                                            f'QuorumLearner {{ {DIGEST} username="other" password="{PASSWORD}"; }};\n')
    with Servers(work, 4, required() + lines, tls=tls) as servers:
        mix(servers, dict.fromkeys(servers.servers, right), 'Apache',
            [('Apache', wrong, 'the password is wrong'), ('Terrarium', unknown, 'the user is unknown')])


def test_gssapi(work):
    with Kdc(work + '/kdc') as kdc:
        os.environ.update(kdc.environment)
        files = {server: kerberos_jaas(kdc, server) for server in (1, 2, 3, 4)}
        foreign, hostless = kerberos_jaas(kdc, 3, 'zk/elsewhere.test'), kerberos_jaas(kdc, 3, 'alice')
        with Servers(work, 4, required() + PRINCIPAL, [f'java.security.krb5.conf={kdc.config}']) as servers:
            # Apache's observers cannot expand _HOST for an observer master: QuorumPeer.updateObserverMasterList omits its name.
            mix(servers, files, 'Terrarium', [('Terrarium', foreign, 'zk/elsewhere.test@.*login-foreign-host'),
                                              ('Terrarium', hostless, None)])


def test_reconfig(work):
    with Kdc(work + '/kdc') as kdc, Servers(work, 4, ''.join(KEYS) + PRINCIPAL + 'reconfigEnabled=true\nskipACL=yes\n') as servers:
        os.environ.update(kdc.environment)
        files = {server: kerberos_jaas(kdc, server) for server in servers.servers}
        for server in (1, 2, 3):
            with open(servers.config(server), encoding='ascii') as file:
                text = file.read()
            line = re.search(r'server\.4=.*', text).group()
            write(servers.config(server), text.replace(line, ''))
        for server in servers.servers:
            servers.run('Terrarium', server, files[server])
        for server in (1, 2, 3):
            servers.await_mode(server, 'leader', 'follower')
            servers.await_log(server, 'zk/127.0.0.4@.*login-foreign-host')
        assert servers.mode(4) is None

        servers.ask('cli', '-server', servers.host(1), 'reconfig', '-add', f'{line};{servers.port(4)}', code=0)
        servers.await_mode(4, 'observer')
        kdc.stop()
        servers.replicate('/without-kdc', 4, 1)
        kdc.start()

        servers.ask('cli', '-server', servers.host(1), 'reconfig', '-remove', '4', code=0)
        servers.kill(4)
        servers.run('Terrarium', 4, files[4])
        servers.await_log(4, 'login-rejected')
        assert servers.mode(4) is None
        with open(servers.config(1), encoding='ascii') as file:
            assert 'Krb5LoginModule' not in file.read(), 'the rewritten zoo.cfg has the JAAS text'


def test_switch_on(work):
    jaas = digest_jaas(work + '/right.jaas', PASSWORD)
    with Servers(work, 3, '') as servers:
        for server in servers.servers:
            servers.start(server, command=[os.environ.get('TERRARIUM_RELEASE', PROGRAM), 'server', servers.config(server)])
        for step, key in enumerate(KEYS):
            for server in (2, 3, 1):
                for other in servers.servers:
                    servers.await_mode(other, 'leader', 'follower')
                servers.replicate(f'/before-{step}-{server}', server, server % 3 + 1)
                leader, = [other for other in servers.servers if servers.mode(other) == 'leader']
                assert step == 2 or servers.answers_without_login(leader)
                servers.stop(server)
                with open(servers.config(server), 'a', encoding='ascii') as file:
                    file.write(key)
                servers.run('Terrarium', server, jaas)
        for server in servers.servers:
            servers.await_mode(server, 'leader', 'follower')
        servers.replicate('/after', 1, 2)
        leader, = [server for server in servers.servers if servers.mode(server) == 'leader']
        assert not servers.answers_without_login(leader)


TESTS = {'digest': test_digest, 'gssapi': test_gssapi, 'reconfig': test_reconfig, 'switch-on': test_switch_on}
for chosen in sys.argv[2:] or TESTS:
    with tempfile.TemporaryDirectory() as folder:
        began = time.monotonic()
        TESTS[chosen](folder)
        print(f'{chosen}: ok after {time.monotonic() - began:.1f} s', flush=True)
