"""Servers verify each other's host names, and `server --check` predicts their verdict.

usage: tls_hosts.py PROGRAM [PREVIOUS]. With the program of the previous release, it instead upgrades the installation of
docs/operate/tutorial.md, with TLS, one server at a time. resolver.c resolves the names, and only 127.0.0.1 is used.
"""
import os
import re
import subprocess
import sys
import threading
from pathlib import Path

from help_tls import AUTHORITY, Client, Node, certify, read, stores, write
from support.checks import PATIENCE_S, ROOT, check, expect, run, run_checks, wait_until
from support.launcher import QUICK, Ensemble

NEVER_MS = 3600000
NAMES = (''.join(f'zk{n} 0 127.0.0.1\n' for n in range(1, 5))
         + f'alias 0 127.0.0.1\nprinter 0 192.0.2.9\nzookeeper 0 192.0.2.10\nsilent {NEVER_MS}\nunknown 0\n')
EXPLICIT = 'ssl.quorum.hostnameVerification=true\n'
RECONFIG = 'reconfigEnabled=true\nskipACL=yes\n'
OFF = 'ssl.quorum.hostnameVerification=false\n'


class Hosts(Ensemble):
    """Servers at the hosts zk1, zk2 ..., each with the certificate that `keys` names."""

    def __init__(self, name, program, keys, lines=QUICK, trust='ca.crt'):
        super().__init__(os.path.abspath(name), program, len(keys), lines + 'sslQuorum=true\n')
        for server, key in zip(self.servers, keys):
            self.configure(server, stores('ssl.quorum.', key + '.pem', trust))

    def member(self, server):
        return super().member(server, f'zk{server}')

    def wait(self, *servers):
        wait_until(f'the servers {servers} to serve', lambda: self.check_alive(*servers) or all(map(self.mode, servers)))

    def checked(self, server):
        done = subprocess.run([self.program, 'server', '--check', self.config(server)], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout


# ---- the rules ----

def a_peer_that_connects_is_verified(program):
    """The server's line has only an address, so every name needs a lookup."""
    for lines, admitted, refused in (
            ('', ['address', 'alias', 'common_name', 'silent_and_alias', 'zookeeper'],
             ['printer', 'unknown', 'wildcard', 'misleading', 'silent']),
            (EXPLICIT, ['alias'], ['printer', 'zookeeper']),
            ('ssl.quorum.clientHostnameVerification=false', ['printer'], []),
            (OFF, ['printer'], [])):
        with Node(program, 'sslQuorum=true\nssl.quorum.handshakeDetectionTimeoutMillis=3000\n'
                  + stores('ssl.quorum.', 'address.pem', 'pinned.crt') + lines) as node:
            check(node.starts(), 'no start')
            for name in admitted + refused:
                expect(f'{name} with {lines!r}', Client(name).vote(node), name in admitted)
            expect('the exit code, perhaps during a lookup', node.stop(), 0)


def a_peer_that_accepts_is_verified(program):
    """The check of peers that connect is off, and only server 2 keeps the connections that it opens."""
    for index, (key, lines, admitted) in enumerate((
            ('zk1', '', True), ('address', '', True), ('alias', '', True), ('zookeeper', '', True), ('printer', OFF, True),
            ('printer', '', False), ('wildcard', '', False), ('zookeeper', EXPLICIT, False))):
        with Hosts(f'dialed-{index}', program, [key, 'zk2'], QUICK + lines + 'ssl.quorum.clientHostnameVerification=false\n',
                   'pinned.crt') as hosts:
            expect(f'--check for {key} with {lines!r}', hosts.checked(1)[0], 0 if admitted else 1)
            hosts.start(1, 2)
            if admitted:
                hosts.wait(1, 2)
            else:
                wait_until('the refusal in the log', lambda hosts=hosts, key=key: f'CN={key}' in hosts.log(2))
                wait_until('the cause in its own log', lambda hosts=hosts, key=key: f'CN={key}' in hosts.log(1))
                check(not hosts.mode(1) and not hosts.mode(2), f'{key} has joined')


def the_check_knows_the_certificate_for_connecting(program):
    hosts = Hosts('separate', program, ['zk1', 'zk2'])
    for key, code in ('printer', 1), ('zk2', 0), ('alias', 0):
        hosts.configure(1, stores('ssl.quorum.client.', key + '.pem', None))
        expect(key, hosts.checked(1)[0], code)


def add_server(hosts, key):
    """Adds server 4, which the running servers have in none of their lines."""
    trust = re.findall('trustStore.location=(.*)', read(hosts.config(1)))[-1]
    new = Hosts(hosts.work + '-new', hosts.program, [key] * 4, QUICK + RECONFIG, trust)
    line = new.member(4)
    write(new.config(4), re.sub(r'^server\.([123])=.*', lambda found: hosts.member(int(found[1])), read(new.config(4)), flags=re.M))
    with new:
        new.start(4)
        new.wait(4)
        hosts.ask('cli', '-server', hosts.host(1), 'reconfig', '-add', f'{line};{new.port(4)}', code=0)
        leader = next(server for server in hosts.servers if hosts.mode(server) == 'leader')
        hosts.stop(leader)  # three of four are a quorum only with the new server
        wait_until('a write with the new vote', lambda: succeeds(hosts, new.host(4), 'create', '-s', '/added'))


def succeeds(hosts, servers, *command):
    return subprocess.run([hosts.program, 'cli', '-server', servers, *command], capture_output=True, timeout=PATIENCE_S,
                          check=False).returncode == 0


def a_reconfiguration_adds_a_new_host(program):
    for name, lines in ('default', ''), ('explicit', EXPLICIT):
        with Hosts('reconfig-' + name, program, ['zk1', 'zk2', 'zk3'], QUICK + RECONFIG + lines) as hosts:
            hosts.start(1, 2, 3)
            hosts.wait(1, 2, 3)
            add_server(hosts, 'zk4')


# ---- the upgrade ----

class Writer(threading.Thread):
    """Creates znodes through all servers, and remembers those that were acknowledged."""

    def __init__(self, hosts):
        super().__init__(daemon=True)
        self.hosts, self.created, self.done = hosts, [], threading.Event()
        self.start()

    def run(self):
        number = 0
        while not self.done.wait(0.1):
            number += 1
            if succeeds(self.hosts, ','.join(map(self.hosts.host, self.hosts.servers)), 'create', f'/n{number}'):
                self.created.append(f'n{number}')

    def wait_for_progress(self):
        count = len(self.created)
        wait_until('two more writes', lambda: len(self.created) > count + 1)


def upgrade(program, name, keys, trust='ca.crt', step=None):
    """`step` changes a server's files as --check says; None: it must ask for nothing."""
    guide = re.findall(r'^(?:tickTime|initLimit|syncLimit|autopurge\.\w+)=.*\n', read(ROOT + '/docs/operate/tutorial.md'), re.M)[:4]
    with Hosts(name, program, keys, ''.join(guide) + RECONFIG, trust) as hosts:
        for server in hosts.servers:
            hosts.start(server, command=[PREVIOUS, 'server', hosts.config(server)])
        hosts.wait(1, 2, 3)
        writer = Writer(hosts)
        writer.wait_for_progress()
        for server in hosts.servers:
            code, output = hosts.checked(server)
            demands = re.search('error: .*Upgrade step', output)
            check((code == 1 and demands) if step else code == 0, f'{name}: --check on zk{server} exits with {code}: {output}')
            if step:
                step(hosts, server)
                expect(f'{name}: --check after the step', hosts.checked(server)[0], 0)
        for server in sorted(hosts.servers, key=lambda server: hosts.mode(server) == 'leader'):
            hosts.stop(server)
            writer.wait_for_progress()
            hosts.start(server)
            hosts.wait(1, 2, 3)
        writer.done.set()
        writer.join()
        for server in hosts.servers:
            hosts.ask('cli', '-server', hosts.host(server), 'sync', '/', code=0)
            children = re.findall(r'\w+', hosts.ask('cli', '-server', hosts.host(server), 'ls', '/', code=0))
            expect(f'{name}: the writes that zk{server} lacks', set(writer.created) - set(children), set())
        if step is not switch_off:
            add_server(hosts, keys[0] if keys[0] == keys[1] else 'zk4')


def pin(hosts, server):
    hosts.configure(server, stores('ssl.quorum.', None, 'pinned.crt'))


def switch_off(hosts, server):
    hosts.configure(server, OFF)


def with_a_certificate_for_each_host(program):
    upgrade(program, 'each', ['zk1', 'zk2', 'zk3'])


def with_a_shared_self_signed_certificate(program):
    upgrade(program, 'self-signed', ['own'] * 3, 'own.crt')


def with_a_shared_certificate_of_an_authority(program):
    upgrade(program, 'pinned', ['zookeeper'] * 3, step=pin)
    upgrade(program, 'unchecked', ['zookeeper'] * 3, step=switch_off)


def main(program, directory):
    os.chdir(directory)
    certify('ca', extensions=AUTHORITY)
    for name in 'zk1', 'zk2', 'zk3', 'zk4', 'alias', 'printer', 'zookeeper', 'silent', 'unknown':
        certify(name, 'ca', f'subjectAltName=DNS:{name}')
    certify('address', 'ca')
    certify('own', None, 'subjectAltName=DNS:zookeeper')
    certify('wildcard', 'ca', 'subjectAltName=DNS:*.example.invalid')
    certify('silent_and_alias', 'ca', 'subjectAltName=DNS:silent,DNS:printer,DNS:alias')
    for name, extensions in ('common_name', 'keyUsage=digitalSignature'), ('misleading', 'subjectAltName=DNS:printer'):
        os.mkdir(name)
        certify(name + '/alias', 'ca', extensions)  # the common name counts only without a DNS name
        os.rename(name + '/alias.pem', name + '.pem')
    write('pinned.crt', read('ca.crt') + read('zookeeper.crt'))
    subprocess.run(['cc', '-shared', '-fPIC', '-o', 'resolver.so', ROOT + '/tests/live/resolver.c'], check=True)
    Path('names').write_text(NAMES)
    os.environ.update(LD_PRELOAD=os.path.abspath('resolver.so'), TEST_NAMES=os.path.abspath('names'))
    run_checks([with_a_certificate_for_each_host, with_a_shared_self_signed_certificate, with_a_shared_certificate_of_an_authority]
               if PREVIOUS else [a_peer_that_connects_is_verified, a_peer_that_accepts_is_verified,
                                 the_check_knows_the_certificate_for_connecting, a_reconfiguration_adds_a_new_host], program)


PREVIOUS = os.path.abspath(sys.argv[2]) if sys.argv[2:] else None
run(main)
