"""Tests host names that resolve slowly, to several addresses, differently over time, or not at all.

usage: names.py [PROGRAM [CASE...]]

resolver.c resolves the names. It is preloaded into the servers. The case `mixed` has Apache's servers too, and runs
only if it is named. Only 127.0.0.1 and ::1 are used.
"""
import os
import subprocess
import sys
import time

from support.checks import PATIENCE_S, ROOT, cannot_run, run, wait_until
from support.launcher import STANDARD, Ensemble, apache_command, class_path

BOTH = '::1 127.0.0.1'
SLOW_S = 5  # a resolver asks the second name server after so long
NEVER_MS = 3600000
LONG_LIMIT = 'initLimit=1000\n'  # a server that waits for initLimit fails the test


class Named(Ensemble):
    """Servers 1 to `count` at hosts zk1, zk2 ...; `kinds` has an o for each of ours, an a for each of Apache's."""

    def __init__(self, directory, program, kinds, lines=''):
        super().__init__(directory, program, len(kinds), STANDARD + '4lw.commands.whitelist=*\n' + lines)
        self.kinds = kinds
        self.library = directory + '/resolver.so'
        self.names = directory + '/names'
        subprocess.run(['cc', '-shared', '-fPIC', '-o', self.library, ROOT + '/tests/live/resolver.c'], check=True)

    def member(self, server):
        return super().member(server, f'zk{server}')

    def answer(self, **names):
        """Say how names are found: milliseconds and addresses."""
        with open(self.names + '.new', 'w', encoding='ascii') as file:
            file.writelines(f'{name} {how}\n' for name, how in names.items())
        os.rename(self.names + '.new', self.names)

    def begin(self, *servers, variables=()):
        for server in servers:
            command = apache_command() if self.kinds[server - 1] == 'a' else [self.program, 'server']
            self.start(server, command=['env', f'LD_PRELOAD={self.library}', f'TEST_NAMES={self.names}', *variables, *command, self.config(server)])

    def wait(self, what, servers):
        """Wait until all of them serve, one as the leader."""
        def serve():
            modes = [self.mode(server) for server in servers]
            return modes.count('leader') == 1 and modes.count('follower') == len(modes) - 1
        began = time.monotonic()
        wait_until(f'{what} ({self.kinds}): all servers to serve', serve, PATIENCE_S * (3 if 'a' in self.kinds else 1))
        print(f'names: {what}, {self.kinds}: all serve after {time.monotonic() - began:.1f} s', flush=True)


def every(count, how):
    return {f'zk{server}': how for server in range(1, count + 1)}


def play(program, directory, what, kinds, names, serving=None, lines=''):
    with Named(f'{directory}/{what}-{kinds}'.replace(' ', '-'), program, kinds, lines) as servers:
        servers.answer(**names)
        servers.begin(*(serving or servers.servers))
        servers.wait(what, serving or servers.servers)


def two_addresses(program, directory):
    play(program, directory, 'two addresses', 'ooo', every(3, f'0 {BOTH}'), lines=LONG_LIMIT)


def one_round(program, directory, what, addresses, seconds, lines=''):
    """The servers must look up all names at once, and serve without waiting for another lookup."""
    with Named(directory + '/' + what.replace(' ', '-'), program, 'ooo', LONG_LIMIT + lines) as servers:
        gate = servers.work + '/gate'
        servers.answer(**every(3, '0 ' + addresses))
        servers.begin(*servers.servers, variables=['TEST_NAMES_GATE=' + gate])
        wait_until('each server to look up all names', lambda: all(
            os.path.exists(f'{gate}.{process.pid}.zk{other}') for process in servers.running.values() for other in servers.servers))
        time.sleep(seconds)
        os.mknod(gate)
        servers.wait(what, servers.servers)


def slow(program, directory):
    one_round(program, directory, 'slow names', BOTH, SLOW_S)


def dead(program, directory):
    """Two of five servers are gone, with their names."""
    names = every(5, f'0 {BOTH}') | {'zk4': NEVER_MS, 'zk5': NEVER_MS}
    play(program, directory, 'two names without an answer', 'ooooo', names, serving=(1, 2, 3), lines=LONG_LIMIT)


def longer_than_a_dial(program, directory):
    """A look-up takes longer than a connection may (cnxTimeout)."""
    one_round(program, directory, 'names slower than cnxTimeout', '127.0.0.1', 6, 'cnxTimeout=1000\n')


def moved(program, directory):
    """A server comes back at another address, while look-ups are slow."""
    with Named(directory + '/moved', program, 'ooo', LONG_LIMIT) as servers:
        servers.answer(**every(3, f'{SLOW_S * 1000} ::1'))
        servers.begin(*servers.servers)
        servers.wait('slow names', servers.servers)
        servers.kill(1)
        servers.answer(**every(3, f'{SLOW_S * 1000} ::1') | {'zk1': f'{SLOW_S * 1000} 127.0.0.1'})
        servers.begin(1)
        servers.wait('another address', servers.servers)


def mixed(program, directory):
    """Apache looks the names up one after the other, and again for each election: it needs 15 s and more."""
    if class_path() is None:
        cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')
    for what, wait_ms in (('two addresses', 0), ('slow names', SLOW_S * 1000)):
        for kinds in ['ooa', 'aoo', 'aao', 'oaa'] + ['aaa'] * ('APACHE_JARS' in os.environ):  # for comparison
            play(program, directory, what, kinds, every(3, f'{wait_ms} {BOTH}'))


CASES = {'two': two_addresses, 'slow': slow, 'dead': dead, 'dial': longer_than_a_dial, 'moved': moved, 'mixed': mixed}


def main(program, directory):
    for name in sys.argv[2:] or [name for name in CASES if name != 'mixed']:
        CASES[name](program, directory)


run(main)
