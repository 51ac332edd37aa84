"""help_migration.py - an ensemble whose hosts run Terrarium or Apache, with the same zoo.cfg, data and JVM flags."""
import os
import re
import socket

from help_ensemble import Ensemble
from help_live import ROOT, Failure, class_path, wait_until
from help_tls import read, write

TERRARIUM, APACHE = 'Terrarium', 'Apache'
JAVA = ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xshare:auto', '-XX:-UsePerfData',
        '-Djava.net.preferIPv4Stack=true']
SASL_PROVIDER = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n'
PATIENCE_S = 180  # several JVMs may start at once on a loaded machine


def digest_section(name, **options):
    """A JAAS section for DIGEST-MD5."""
    lines = ''.join(f'\n    {key}="{value}"' for key, value in options.items())
    return f'{name} {{\n    org.apache.zookeeper.server.auth.DigestLoginModule required{lines};\n}};\n'


def jaas_flag(name, text):
    """Writes a JAAS file into the current directory. Returns the JVM flag that names it."""
    write(name, text)
    return '-Djava.security.auth.login.config=' + os.path.abspath(name)


class Hosts(Ensemble):
    """Terrarium is started by zkServer.sh with `flags` in SERVER_JVMFLAGS, as the migration guide describes."""

    def __init__(self, directory, program, count=3, lines='', flags=()):
        super().__init__(directory, program, count,
                         'tickTime=2000\ninitLimit=30\nsyncLimit=10\nclientPortAddress=127.0.0.1\n' + lines)
        self.flags = list(flags)
        self.kinds = {}
        for server in self.servers:  # Kerberos principals contain a host's name, not its address.
            write(self.config(server), read(self.config(server)).replace('=127.0.0.1:', '=localhost:'))

    def launch(self, kind, *servers):
        for server in servers:
            self.kinds[server] = kind
            if kind == APACHE:
                command = [*JAVA, '-Xmx128m', *self.flags, '-cp', class_path(),
                           'org.apache.zookeeper.server.quorum.QuorumPeerMain']
            else:
                command = ['env', f'TERRARIUM={self.program}', 'SERVER_JVMFLAGS=' + ' '.join(self.flags),
                           f'ZOO_LOG_DIR={self.directory(server)}', ROOT + '/bin/zkServer.sh', 'start-foreground']
            self.start(server, command=command + [self.config(server)])

    def mode(self, server):
        """'leader', 'follower' or 'standalone'; None while the server does not serve."""
        if self.running[server].poll() is not None:
            raise Failure(f'server {server} ({self.kinds[server]}) has exited: {self.log(server)[-2000:]}')
        try:
            with socket.create_connection(('127.0.0.1', self.port(server)), 5) as link:
                link.sendall(b'srvr')
                found = re.search(rb'^Mode: (\w+)', link.makefile('rb').read(), re.M)
        except OSError:
            return None
        return found and found.group(1).decode()

    def wait_served(self):
        """Waits until every running server serves. Returns the leader, or the standalone server."""
        def leader():
            modes = {server: self.mode(server) for server in self.running}
            leaders = [server for server, mode in modes.items() if mode != 'follower']
            return leaders[0] if len(leaders) == 1 and all(modes.values()) else None
        return wait_until('all servers to serve', leader, PATIENCE_S)

    def host(self, server):
        return f'localhost:{self.port(server)}'

    def addresses(self):
        return ','.join(self.host(server) for server in self.servers)
