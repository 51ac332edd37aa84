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

from help_tls import certify, stores
from support.checks import cannot_run, check, expect, run, wait_until
from support.disks import build_library, slow_fsyncs_prefix, stalled
from support.launcher import Ensemble, apache_command, class_path
from support.links import Link
from support.ports import listens

LINES = 'tickTime=2000\ninitLimit=10\nsyncLimit=5\n'
SASL = 'quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n'
TLS = 'sslQuorum=true\nssl.quorum.enabledProtocols=TLSv1.2\nleader.maxTimeToWaitForEpoch=2000\n'
DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
JAAS = f'QuorumServer {{ {DIGEST} user_peer="x"; }};\nQuorumLearner {{ {DIGEST} username="peer" password="x"; }};\n'
FOLLOWERS, LEADER = (1, 2), 5
MISSED = 'no quorum of followers has connected'


class LateLink(Link):
    """Connects at once, but holds back the follower's first bytes for `delay_s`; with `begun`, those after them."""

    def __init__(self, target, delay_s, begun=False):
        self.delay_s, self.begun = delay_s, begun
        super().__init__(target, 1e8)

    def serve(self, near):
        time.sleep(0.25)  # the follower cannot retry through a relay until the leader has opened its port
        with near, contextlib.suppress(OSError), socket.create_connection(('127.0.0.1', self.target)) as far:
            threading.Thread(target=self.pump, args=(far, near), daemon=True).start()
            if self.begun:
                far.sendall(near.recv(65536))
            time.sleep(self.delay_s - 0.25)
            self.pump(near, far)


class DistantLink(Link):
    """Delays all but a connection's first bytes by `delay_s` in each direction, so that a handshake begins in time."""

    def __init__(self, target, delay_s):
        self.delay_s = delay_s
        super().__init__(target, 1e8)

    def serve(self, near):
        with near, contextlib.suppress(OSError), socket.create_connection(('127.0.0.1', self.target)) as far:
            far.sendall(near.recv(65536))
            threading.Thread(target=self.pump, args=(near, far), daemon=True).start()
            self.pump(far, near)

    def pump(self, source, sink):
        with contextlib.suppress(OSError):
            while source.recv(1, socket.MSG_PEEK):
                time.sleep(self.delay_s)
                sink.sendall(source.recv(65536))
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


@contextlib.contextmanager
def late_link(ensemble, delay_s, kind=LateLink, **options):
    with contextlib.closing(kind(ensemble.quorum_port(LEADER), delay_s, **options)) as link:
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
    with late_link(ensemble, 5, begun=True):
        expect('missed deadlines with slow logins', elect('logins of 5 s', ensemble, command), 0)


def slow_handshakes(ensemble):
    """The leader's first deadline is longer than one round trip, but shorter than the two of TLS 1.2."""
    name = ensemble.work + '/server'
    certify(name)
    for server in ensemble.servers:
        ensemble.configure(server, TLS + stores('ssl.quorum.', name + '.pem', name + '.crt'))
    with late_link(ensemble, 0.6, DistantLink):
        missed = elect('TLS with round trips of 1.2 s', ensemble, [ensemble.program, 'server'])
        expect('missed deadlines with slow handshakes', missed, 0)


def slow_connections(ensemble):
    """A connection that has sent nothing could be a health check, so the leader does not wait for it."""
    with late_link(ensemble, 3):
        missed = elect('connections that take 3 s', ensemble, [ensemble.program, 'server'])
        check(missed in (2, 3), f'{missed} missed deadlines; those of 1 s and 2 s are too short, and 8 s is ample')


def main(program, directory):
    if class_path() is None:
        cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')
    cases = apache_followers, slow_fsyncs, slow_logins, slow_handshakes, slow_connections
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(cases)) as pool:
        ensembles = [stack.enter_context(Ensemble(f'{os.path.realpath(directory)}/{case.__name__}', program, 5, LINES))
                     for case in cases]
        list(pool.map(lambda case, ensemble: case(ensemble), cases, ensembles))


run(main)
