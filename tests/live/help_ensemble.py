"""help_ensemble.py - runs Terrarium or Apache servers as plain processes, with access to their files and logs."""
import os
import subprocess

from help_live import BRIEF_JVM, PATIENCE_S, class_path
from help_ports import free_ports

QUICK = 'tickTime=500\ninitLimit=20\nsyncLimit=10\n'


def apache_command():
    """The command for Apache's server; the caller appends the path of a configuration."""
    return ['java', *BRIEF_JVM, '-cp', class_path(), 'org.apache.zookeeper.server.quorum.QuorumPeerMain']


class Ensemble:
    """Servers 1 to `count`, each with a directory below `directory`. They are not started yet; all are killed at the end of the `with` block.

    With `apart` their transaction logs have a directory of their own (dataLogDir).
    """

    def __init__(self, directory, program, count=3, lines=QUICK, apart=False):
        self.work = directory
        self.program = program
        self.servers = range(1, count + 1)
        self.ports = free_ports(3 * count)
        self.running = {}
        self.apart = apart
        for server in self.servers:
            os.makedirs(self.log_directory(server))
            with open(self.directory(server) + '/myid', 'w', encoding='ascii') as file:
                file.write(f'{server}\n')
            with open(self.config(server), 'w', encoding='ascii') as file:
                file.write(f'{lines}dataDir={self.directory(server)}\ndataLogDir={self.log_directory(server)}\n'
                           f'clientPort={self.port(server)}\nadmin.enableServer=false\n')
                for other in self.servers if count > 1 else ():
                    file.write(f'server.{other}=127.0.0.1:{self.ports[count + other - 1]}:{self.election_port(other)}\n')

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill(*list(self.running))

    def directory(self, server):
        return f'{self.work}/{server}'

    def log_directory(self, server):
        return self.directory(server) + ('/logs' if self.apart else '')

    def config(self, server):
        return self.directory(server) + '/zoo.cfg'

    def port(self, server):
        return self.ports[server - 1]

    def election_port(self, server):
        return self.ports[2 * len(self.servers) + server - 1]

    def host(self, server):
        return f'127.0.0.1:{self.port(server)}'

    def start(self, *servers, command=None):
        """Start a server with `command`, or else with our program and the server's configuration."""
        for server in servers:
            with open(self.directory(server) + '/server.out', 'ab') as log:
                self.running[server] = subprocess.Popen(command or [self.program, 'server', self.config(server)],
                                                        stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def stop(self, *servers):
        for server in servers:
            self.running[server].terminate()
        self.forget(*servers)

    def kill(self, *servers):
        for server in servers:
            self.running[server].kill()
        self.forget(*servers)

    def forget(self, *servers):
        """Wait until they have ended; returns the exit code of the last one."""
        codes = [self.running.pop(server).wait(timeout=PATIENCE_S) for server in servers]
        return codes[-1] if codes else None

    def log(self, server):
        with open(self.directory(server) + '/server.out', encoding='utf-8') as file:
            return file.read()

    def ask(self, *arguments, code=None):
        """Run our program, which must end with `code`; returns its output."""
        done = subprocess.run([self.program, *arguments], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        assert code is None or done.returncode == code, f'{arguments}: exit {done.returncode}: {done.stdout}{done.stderr}'
        return done.stdout
