"""Terrarium has every metric and admin command of a standalone Apache 3.10, and counts TTL znodes and operations alike.

usage: metrics_same.py PROGRAM [apache]. With `apache`, it is compared with the release in APACHE_JARS.
"""
import re
import struct
import sys
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / 'bench'))
import raw  # noqa: E402
from support.checks import PATIENCE_S, check, expect, run  # noqa: E402
from support.launcher import Server, word  # noqa: E402
from support.ports import free_ports  # noqa: E402

CREATE_TTL, WITH_TTL, NODEEXISTS = 21, 5, -110


def with_ttl(path):
    return raw.create(path, flags=WITH_TTL) + struct.pack('>q', 3600000)


def observe(program, directory, *lines):
    """The metrics after some requests, and the admin commands."""
    port, admin = free_ports(2)
    settings = ['extendedTypesEnabled=true', '4lw.commands.whitelist=*', 'admin.enableServer=true',
                'admin.serverAddress=127.0.0.1', f'admin.serverPort={admin}', *lines]
    with Server(program, directory, port, settings) as server:
        check(server.starts(), 'no start')
        client = raw.connect(port)
        client.call(raw.CREATE, raw.create(b'/plain'))
        client.call(CREATE_TTL, with_ttl(b'/a'))
        client.call(CREATE_TTL, with_ttl(b'/a'), NODEEXISTS)
        client.call(raw.MULTI, raw.multi(CREATE_TTL, [with_ttl(b'/b'), with_ttl(b'/c')]))
        client.call(raw.MULTI, raw.multi(CREATE_TTL, [with_ttl(b'/d'), with_ttl(b'/a')]))
        for path in b'/a', b'/plain':
            client.call(raw.DELETE, raw.sized(path) + raw.ANY_VERSION)
        check(client.exists(b'/b') and not client.exists(b'/d'), 'the multis')
        with urllib.request.urlopen(f'http://127.0.0.1:{admin}/commands', timeout=PATIENCE_S) as page:
            metrics = dict(re.findall(r'zk_(\S+)\t(.*)', word(port, 'mntr')))
            return metrics, set(re.findall(r'/commands/(\w+)', page.read().decode()))


def main(program, directory):
    metrics, commands = observe(program, directory + '/new')
    expect('TTL znodes', [metrics.get(f'ttl_node_{event}_count') for event in ('created', 'deleted')], ['3', '1'])
    older, _ = observe(program, directory + '/old', 'terrarium.compat=3.8')
    expect('later counters in 3.8',
           [name for name in older if re.match('ttl_|op_count|turned_away|snapshot_error', name)], [])
    if sys.argv[2:] == ['apache']:
        their_metrics, their_commands = observe(None, directory + '/apache')
        check('op_count_total' in their_metrics and 'shed_connections' in their_commands, 'this is not Apache 3.10')
        expect('missing metrics', sorted(their_metrics.keys() - metrics.keys()), [])
        expect('missing commands', sorted(their_commands - commands), [])
        for name in filter(re.compile('ttl_|op_count').match, their_metrics):
            expect(name, metrics[name], their_metrics[name])


run(main)
