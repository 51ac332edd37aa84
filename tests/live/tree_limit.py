"""The limit of the tree on real servers, and beside servers that lack it. usage: tree_limit.py PROGRAM [OLD-PROGRAM]

The other server is Apache's, or that of OLD-PROGRAM. tests/packaging/memory_limit.py tests real memory limits.
"""
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager

from kazoo.client import KazooClient
from kazoo.exceptions import QuotaExceededError
from support.checks import PATIENCE_S, cannot_run, check, expect, expect_text, run, wait_until
from support.launcher import QUICK, Ensemble, apache_command, class_path, word

LIMIT = 1_000_000
BLOCK = bytes(99_000)  # ten fit
OTHER = [sys.argv[2], 'server'] if len(sys.argv) > 2 else apache_command()


@contextmanager
def connected(ensemble: Ensemble, server: int) -> Iterator[KazooClient]:
    client = KazooClient(ensemble.host(server), timeout=30)
    client.start(PATIENCE_S)
    try:
        yield client
    finally:
        client.stop()
        client.close()


def count_accepted(client: KazooClient, most: int) -> int:
    for count in range(most):
        try:
            client.create('/block-', BLOCK, sequence=True)
        except QuotaExceededError:
            return count
    return most


def metric(ensemble: Ensemble, server: int, name: str) -> int:
    return int(re.search(rf'^zk_{name}\t(\d+)', word(ensemble.port(server), 'mntr'), re.M)[1])


def wait_mode(ensemble: Ensemble, server: int, mode: str) -> None:
    wait_until(f'server {server} to be a {mode}', lambda: ensemble.mode(server) == mode)


def check_findings(ensemble: Ensemble) -> str:
    return ensemble.ask('server', '--check', ensemble.config(1))


def terrarium_leads(ensemble: Ensemble) -> None:
    """The other server understands a vote with a limit, and passes the refusals on."""
    ensemble.start(3)
    ensemble.start(2, command=[*OTHER, ensemble.config(2)])
    wait_mode(ensemble, 3, 'leader')
    wait_mode(ensemble, 2, 'follower')
    with connected(ensemble, 2) as client:
        expect('blocks below a leader with a limit', count_accepted(client, 20), 10)
        client.create('/lock', ephemeral=True)
    expect('tree_limit_bytes', metric(ensemble, 3, 'tree_limit_bytes'), LIMIT)
    counted = metric(ensemble, 3, 'approximate_data_size') + 215 * metric(ensemble, 3, 'znode_count')
    check(abs(metric(ensemble, 3, 'tree_bytes') - counted) < 500, 'tree_bytes is not what the manual says')
    wait_until('the refusal in the log', lambda: 'the tree is full' in ensemble.log(3))
    expect_text('the log', ensemble.log(3), rf'(?s)nearly full.*the limit of server 3 is {LIMIT}\b.*the tree is full')


def other_leads(ensemble: Ensemble) -> None:
    """It has no such rule, and Terrarium's follower takes whatever it commits."""
    ensemble.start(1)
    wait_mode(ensemble, 1, 'follower')
    ensemble.kill(1)
    with connected(ensemble, 2) as client:
        client.create('/ahead', ephemeral=True)  # so server 2 wins the next election
    ensemble.kill(3)
    ensemble.start(1)
    wait_mode(ensemble, 2, 'leader')
    wait_mode(ensemble, 1, 'follower')
    with connected(ensemble, 1) as client:
        expect('blocks below a leader without the rule', count_accepted(client, 10), 10)


def upgrade(ensemble: Ensemble) -> None:
    """The check names the limit only if the data may exceed it. That data loads, and can be deleted."""
    ensemble.stop(1, 2)
    expect_text('--check', check_findings(ensemble), f'limited to {LIMIT} bytes.*Upgrade step')
    for server in (1, 2):
        ensemble.configure(server, f'terrarium.maxTreeBytes={100 * LIMIT}\n')
    check('limited to' not in check_findings(ensemble), '--check warns of a limit that is far away')
    ensemble.start(1, 2, 3)
    for server in ensemble.servers:
        wait_until(f'server {server} to serve', lambda server=server: ensemble.mode(server))
        wait_until('the smallest limit', lambda server=server: metric(ensemble, server, 'tree_limit_bytes') == LIMIT)
    with connected(ensemble, 1) as client:
        blocks = [name for name in client.get_children('/') if name.startswith('block-')]
        expect('blocks after the upgrade', len(blocks), 20)
        expect('blocks added to a tree above its limit', count_accepted(client, 1), 0)
        for name in blocks[:12]:
            client.delete('/' + name)
        expect('blocks after the deletes', count_accepted(client, 20), 2)


def main(program: str, directory: str) -> None:
    if len(sys.argv) <= 2 and not class_path():
        cannot_run('Apache ZooKeeper', 'libzookeeper-java')
    with Ensemble(directory, program, lines=QUICK + '4lw.commands.whitelist=srvr,mntr\n') as ensemble:
        for server in (1, 3):
            ensemble.configure(server, f'terrarium.maxTreeBytes={LIMIT}\n')
        terrarium_leads(ensemble)
        other_leads(ensemble)
        upgrade(ensemble)


if __name__ == '__main__':
    run(main)
