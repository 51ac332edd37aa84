"""A server listens only where Apache's would, and `server --check` names the change. usage: listening.py PROGRAM

It runs in a network namespace of its own, and compares the kernel's list of listening sockets. resolver.c resolves the names.
"""
import ipaddress
import os
import socket
import struct
import subprocess
import sys
from pathlib import Path

from support.checks import ROOT, cannot_run, check, expect, run, run_checks, wait_until
from support.launcher import NO_ADMIN, QUICK, Server, try_word

NAMES = 'both 0 2001:db8::1 192.0.2.1\nalias 0 192.0.2.1\nonly6 0 2001:db8::1\nlocal 0 ::1 127.0.0.1\n'
CLIENT, QUORUM, ELECTION, OBSERVERS, ADMIN, METRICS = 2181, 2888, 3888, 2191, 8080, 7000
HTTP = ['admin.enableServer=true', 'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider']
IPV4_ONLY = 'java.net.preferIPv4Stack=true'


def ip(*words):
    subprocess.run(['ip', *words], check=True)


def listening(port):
    found = set()
    for table in 'tcp', 'tcp6':
        for fields in map(str.split, Path('/proc/net', table).read_text().splitlines()[1:]):
            address, number = fields[1].split(':')
            if fields[3] == '0A' and int(number, 16) == port:
                words = [int(address[at:at + 8], 16) for at in range(0, len(address), 8)]
                found.add(str(ipaddress.ip_address(struct.pack(f'={len(words)}I', *words))))
    return found


def make(program, name, lines, server_id=1, port=CLIENT):
    return Server(program, os.path.abspath(name), port, lines, server_id, QUICK + NO_ADMIN)


def wait_serving(server):
    """A client port with a host name can open after the server has begun to serve."""
    wait_until('the server to serve', lambda: server.process.poll() is not None
               or all(words in server.log() for words in ('serving clients', '(client port)')))
    check(server.process.poll() is None, server.log())


def checked(server):
    done = subprocess.run([*server.command, '--check', server.config], capture_output=True, text=True, check=False)
    return done.returncode, ''.join(line for line in done.stdout.splitlines() if 'Upgrade step' in line)


def member(*hosts):
    return ['standaloneEnabled=false', 'multiAddress.enabled=true', 'server.1=' + '|'.join(f'{host}:{QUORUM}:{ELECTION}' for host in hosts)]


def everywhere(host):
    return [*HTTP, *(f'{key}={host}' for key in ('clientPortAddress', 'admin.serverAddress', 'metricsProvider.httpHost'))]


def each_port_has_the_addresses_of_its_setting(program):
    peers, clients = (QUORUM, ELECTION), (CLIENT, ADMIN, METRICS)
    for index, (lines, ports, addresses) in enumerate((
            (member('192.0.2.1', '192.0.2.2'), peers, {'192.0.2.1', '192.0.2.2'}),
            (member('192.0.2.1', 'alias'), peers, {'192.0.2.1'}),
            (member('192.0.2.1', '0.0.0.0'), peers, {'::'}),
            (member('192.0.2.1', '192.0.2.2') + ['quorumListenOnAllIPs=true'], peers, {'::'}),
            (member('both'), peers, {'192.0.2.1'}),
            (member('only6'), peers, {'2001:db8::1'}),
            (member('local'), peers, {'127.0.0.1', '::1'}),
            (member('local') + [IPV4_ONLY], peers, {'127.0.0.1'}),
            (member('both') + ['quorumListenOnAllIPs=true', IPV4_ONLY], (CLIENT, *peers), {'0.0.0.0'}),
            (everywhere(''), clients, {'127.0.0.1'}),
            (everywhere('0.0.0.0'), clients, {'::'}),
            (everywhere('0.0.0.0') + [IPV4_ONLY], clients, {'0.0.0.0'}),
            (everywhere('both'), clients, {'192.0.2.1'}),
            (everywhere('both') + ['java.net.preferIPv6Addresses=true'], clients, {'2001:db8::1'}))):
        with make(program, f'case-{index}', lines) as server:
            wait_serving(server)
            for port in ports:
                expect(f'port {port} with {lines}', wait_until('the port', lambda port=port: listening(port)), addresses)


def an_observer_master_listens_on_its_line(program):
    lines = ['multiAddress.enabled=true', f'observerMasterPort={OBSERVERS}',
             *(f'server.{n}=127.0.1.{n}:{QUORUM}:{ELECTION}|127.0.2.{n}:{QUORUM}:{ELECTION}' for n in (1, 2))]
    with make(program, 'follower', lines) as follower, make(program, 'leader', lines, 2, CLIENT + 1):
        wait_serving(follower)
        wait_until('both addresses', lambda: listening(OBSERVERS) == {'127.0.1.1', '127.0.2.1'}, 20)


def a_network_may_come_up_later(program):
    with make(program, 'later', member('192.0.2.1', '198.51.100.1')) as server:
        wait_serving(server)
        ip('address', 'add', '198.51.100.1/32', 'dev', 'lo')
        socket.create_connection(('198.51.100.1', ELECTION)).close()


def the_script_passes_the_flag_of_java(program):
    server = make(program, 'script', [])
    Path(server.directory, 'java.env').write_text(f'JVMFLAGS=-D{IPV4_ONLY}\n')
    try:
        expect('start', server.script('start')[0], 0)
        wait_until('the server', lambda: try_word(CLIENT, 'srvr'))
        expect('the client port', listening(CLIENT), {'0.0.0.0'})
    finally:
        server.script('stop')


def the_check_names_each_change(program):
    for index, (lines, key, code) in enumerate((
            (['clientPortAddress='], 'clientPortAddress', 1), (['clientPortAddress=both'], 'clientPortAddress', 0),
            (member('192.0.2.1', '192.0.2.2'), 'quorumListenOnAllIPs', 0), (member('both'), 'server.1', 0), ([IPV4_ONLY], 'IPv4Stack', 0),
            (member('local') + ['clientPortAddress=alias'], None, 0))):
        server = make(program, f'check-{index}', lines)
        expect(f'{lines} without data', checked(server), (0, ''))
        with server:
            wait_serving(server)
            subprocess.run([program, 'cli', '-server', f'{min(listening(CLIENT)).replace("::", "0.0.0.0")}:{CLIENT}', 'create', '/a'],
                           capture_output=True, check=True)
            expect(f'{lines} while this program runs', checked(server), (0, ''))
            server.stop()
        found, steps = checked(server)
        check(found == code and (key in steps if key else not steps), f'{lines}: exit {found}, with the steps {steps!r}')
    for lines in member('only6'), ['clientPortAddress=::1']:
        expect(f'{lines} without IPv6', checked(make(program, 'unusable', [*lines, IPV4_ONLY]))[0], 1)


def main(program, directory):
    os.chdir(directory)
    ip('link', 'set', 'lo', 'up')
    for address in '192.0.2.1/32', '192.0.2.2/32', '192.0.2.3/32', '2001:db8::1/128':
        ip('address', 'add', address, 'dev', 'lo')
    subprocess.run(['cc', '-shared', '-fPIC', '-o', 'resolver.so', ROOT + '/tests/live/resolver.c'], check=True)
    Path('names').write_text(NAMES)
    os.environ.update(LD_PRELOAD=os.path.abspath('resolver.so'), TEST_NAMES=os.path.abspath('names'))
    run_checks([each_port_has_the_addresses_of_its_setting, an_observer_master_listens_on_its_line, a_network_may_come_up_later,
                the_script_passes_the_flag_of_java, the_check_names_each_change], program)


if 'TEST_OWN_NETWORK' not in os.environ:
    unshare = ['unshare', '--net', *['--map-root-user'] * (os.getuid() != 0)]
    if subprocess.run([*unshare, 'sh', '-c', 'ip link set lo up && ip address add 2001:db8::1 dev lo'], check=False).returncode != 0:
        cannot_run('a network namespace with IPv6', 'iproute2')
    os.execvpe('unshare', [*unshare, sys.executable, *sys.argv], dict(os.environ, TEST_OWN_NETWORK='1'))
run(main)
