"""Slow followers still reach a new leader, despite its deadline for a quorum. usage: slow_election.py [PROGRAM]

Servers 1 and 2 of five are looking for a leader when server 5 starts, so it needs both. The test prints the time from
that start until all three serve clients. The limits are those of zoo_sample.cfg.
"""
import contextlib
import os
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.checks import cannot_run, check, expect, run, wait_until
from support.disks import build_library, slow_fsyncs_prefix, stalled
from support.launcher import Ensemble, apache_command, class_path
from support.links import Link
from support.ports import listens

LINES = 'tickTime=2000\ninitLimit=10\nsyncLimit=5\n'
SASL = 'quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n'
DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
JAAS = f'QuorumServer {{ {DIGEST} user_peer="x"; }};\nQuorumLearner {{ {DIGEST} username="peer" password="x"; }};\n'
FOLLOWERS, LEADER = (1, 2), 5
MISSED = 'no quorum of followers has connected'


class LateLink(Link):
    """Connects at once, but holds back the first bytes for `delay_s`."""

    def __init__(self, target, delay_s):
        self.delay_s = delay_s
        super().__init__(target, 1e8)

    def serve(self, near):
        time.sleep(0.25)  # the follower cannot retry through a relay until the leader has opened its port
        with near, contextlib.suppress(OSError), socket.create_connection(('127.0.0.1', self.target)) as far:
            threading.Thread(target=self.pump, args=(far, near), daemon=True).start()
            time.sleep(self.delay_s - 0.25)
            self.pump(near, far)


@contextlib.contextmanager
def late_link(ensemble, delay_s):
    with contextlib.closing(LateLink(ensemble.quorum_port(LEADER), delay_s)) as link:
        for config in (Path(ensemble.config(server)) for server in FOLLOWERS):
            config.write_text(config.read_text().replace(f':{link.target}:', f':{link.port}:'))
        yield


def elect(name, ensemble, command, follower_command=None):
    """Returns the number of deadlines that the leader has missed."""
    for server in FOLLOWERS:
        ensemble.start(server, command=[*(follower_command or command), ensemble.config(server)])
    wait_until('the followers to start', lambda: all(listens(ensemble.election_port(server)) for server in FOLLOWERS))
    began = time.monotonic()
    ensemble.start(LEADER, command=[*command, ensemble.config(LEADER)])
    wait_until(f'a leader with {name}', lambda: all(ensemble.mode(server) for server in (LEADER, *FOLLOWERS)))
    missed = ensemble.log(LEADER).count(MISSED)
    print(f'{name}: {time.monotonic() - began:.1f} s, {missed} missed deadlines', flush=True)
    expect(f'the role of server {LEADER}', ensemble.mode(LEADER), 'leader')
    return missed


def apache_followers(ensemble):
    elect('two Apache followers', ensemble, [ensemble.program, 'server'], apache_command())


def slow_fsyncs(ensemble):
    top = os.path.dirname(ensemble.work)
    command = [*slow_fsyncs_prefix(top, 2000), ensemble.program]
    build_library(top)
    ensemble.start(LEADER, *FOLLOWERS)  # a first start has many more fsyncs
    wait_until('a first leader', lambda: all(map(ensemble.mode, ensemble.running)))
    ensemble.kill(LEADER, *FOLLOWERS)
    with stalled(top, ensemble.work):
        expect('missed deadlines with slow fsyncs', elect('fsyncs of 2 s', ensemble, [*command, 'server']), 0)


def slow_logins(ensemble):
    jaas = Path(ensemble.work, 'jaas.conf')
    jaas.write_text(JAAS)
    for server in ensemble.servers:
        ensemble.configure(server, SASL)
    command = [ensemble.program, 'server', '--set', f'java.security.auth.login.config={jaas}']
    with late_link(ensemble, 5):
        expect('missed deadlines with slow logins', elect('logins of 5 s', ensemble, command), 0)


def slow_connections(ensemble):
    """As with a slow TLS handshake, the leader does not know that followers are on their way."""
    with late_link(ensemble, 3):
        missed = elect('connections that take 3 s', ensemble, [ensemble.program, 'server'])
        check(missed in (2, 3), f'{missed} missed deadlines; those of 1 s and 2 s are too short, and 8 s is ample')


def main(program, directory):
    if class_path() is None:
        cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')
    cases = apache_followers, slow_fsyncs, slow_logins, slow_connections
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(cases)) as pool:
        ensembles = [stack.enter_context(Ensemble(f'{os.path.realpath(directory)}/{case.__name__}', program, 5, LINES))
                     for case in cases]
        list(pool.map(lambda case, ensemble: case(ensemble), cases, ensembles))


run(main)
