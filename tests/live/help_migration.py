"""help_migration.py - an ensemble whose hosts run Terrarium or Apache, with the same zoo.cfg, data and JVM flags."""
import os

from help_tls import write
from support.checks import ROOT, wait_until
from support.launcher import APACHE_MAIN, Ensemble, class_path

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

    def member(self, server):
        return super().member(server, 'localhost')  # Kerberos principals contain a host's name, not its address.

    def launch(self, kind, *servers):
        for server in servers:
            self.kinds[server] = kind
            if kind == APACHE:
                command = [*JAVA, '-Xmx128m', *self.flags, '-cp', class_path(), APACHE_MAIN]
            else:
                command = ['env', f'TERRARIUM={self.program}', 'SERVER_JVMFLAGS=' + ' '.join(self.flags),
                           f'ZOO_LOG_DIR={self.directory(server)}', ROOT + '/bin/zkServer.sh', 'start-foreground']
            self.start(server, command=command + [self.config(server)])

    def wait_served(self):
        """Waits until every running server serves. Returns the leader, or the standalone server."""
        def leader():
            self.check_alive(*self.running)
            modes = {server: self.mode(server) for server in self.running}
            leaders = [server for server in modes if modes[server] != 'follower']
            return leaders[0] if len(leaders) == 1 and all(modes.values()) else None
        return wait_until('all servers to serve', leader, PATIENCE_S)

    def host(self, server):
        return f'localhost:{self.port(server)}'

    def addresses(self):
        return ','.join(self.host(server) for server in self.servers)
