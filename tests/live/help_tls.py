"""help_tls.py - certificates, a one-member ensemble with TLS on every port, and clients that report its verdict."""
import os
import socket
import ssl
import struct
import subprocess
import warnings

from support.checks import PATIENCE_S, Failure
from support.launcher import Server
from support.ports import free_ports
from support.raw_client import connect_request

EC = 'ec -pkeyopt ec_paramgen_curve:P-256'
LOOPBACK = 'subjectAltName=IP:127.0.0.1'
AUTHORITY = 'basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign,cRLSign'  # Python requires both
warnings.simplefilter('ignore', DeprecationWarning)  # one client offers TLS 1.1 on purpose


def read(path):
    with open(path, encoding='utf-8', errors='replace') as file:
        return file.read()


def write(path, text):
    with open(path, 'w', encoding='utf-8', newline='') as file:
        file.write(text)


def command(line):
    done = subprocess.run(line.split(), capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False)
    if done.returncode != 0:
        raise Failure(f'{line}: {done.stdout}{done.stderr}')


def keytool(line):
    command('keytool -J-XX:TieredStopAtLevel=1 -noprompt ' + line)


def certify(name, issuer=None, extensions=LOOPBACK, key=EC, options='-days 90'):
    """Make NAME.key, NAME.crt and NAME.pem (both) in the current directory. Without an issuer it is self-signed."""
    write(name + '.ext', extensions + '\n')
    command(f'openssl req -newkey {key} -nodes -subj /CN={os.path.basename(name)} -keyout {name}.key -out {name}.csr')
    signer = f'-CA {issuer}.crt -CAkey {issuer}.key -CAcreateserial' if issuer else f'-signkey {name}.key'
    command(f'openssl x509 -req -in {name}.csr {signer} -extfile {name}.ext -out {name}.crt {options}')
    write(name + '.pem', read(name + '.key') + read(name + '.crt'))


def sized(data):
    return struct.pack('>i', len(data)) + data


class Node(Server):
    """A server, Apache's if `program` is None. `lines` follow a configuration that has no TLS; SECURE is a free port."""

    def __init__(self, program, lines):
        self.plain, self.secure, quorum, self.election, self.spare = free_ports(5)
        super().__init__(program, os.path.abspath(f'server-{self.plain}'), self.plain, [
            'standaloneEnabled=false', 'clientPortAddress=127.0.0.1', f'server.1=127.0.0.1:{quorum}:{self.election}',
            '4lw.commands.whitelist=srvr',
            *([] if program else ['serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory']),
            lines.replace('SECURE', str(self.secure)).replace('SPARE', str(self.spare))], 1)


class Client:
    """Connects with NAME.pem (None: no certificate), and only with the given protocol version and TLS 1.2 suites."""

    def __init__(self, name=None, version=None, suites='DEFAULT'):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.check_hostname = False
        self.context.verify_mode = ssl.CERT_NONE
        self.context.set_ciphers(suites + ':@SECLEVEL=0')  # only the server may refuse
        if version:
            self.context.minimum_version = self.context.maximum_version = ssl.TLSVersion['TLSv' + version.replace('.', '_')]
        if name:
            self.context.load_cert_chain(name + '.pem')

    def connect(self, port):
        return self.context.wrap_socket(socket.create_connection(('127.0.0.1', port), PATIENCE_S))

    def exchange(self, port, *messages):
        """Send each message and read one frame for it. Returns the last frame; None if the server refuses or closes."""
        try:
            with self.connect(port) as link, link.makefile('rb') as stream:
                for message in messages:
                    link.sendall(message)
                    frame = stream.read(struct.unpack('>i', stream.read(4))[0])
                return frame
        except (ssl.SSLError, ConnectionResetError, BrokenPipeError, struct.error):
            return None

    CONNECT = sized(connect_request(timeout_ms=10000))

    def session(self, node):
        return self.exchange(node.secure, self.CONNECT) is not None

    def add_auth(self, node):
        reply = self.exchange(node.secure, self.CONNECT, sized(struct.pack('>iii', -4, 100, 0) + sized(b'x509') + sized(b'')))
        return reply is not None and struct.unpack('>iqi', reply)[2] == 0

    def vote(self, node):
        """A server answers a notification from a peer that is no member with its own vote."""
        hello = struct.pack('>qq', -65536, 99) + sized(b'127.0.0.1:%d' % node.spare)
        return self.exchange(node.election, hello + sized(struct.pack('>iqqqqi', 0, 99, 0, 1, 0, 1))) is not None

    def shown(self, port):
        """The certificate that the server presents, as PEM."""
        with self.connect(port) as link:
            return ssl.DER_cert_to_PEM_cert(link.getpeercert(True))


def stores(prefix, key='server.pem', trust='ca.crt', password=''):
    """The lines for both stores. Apache needs the type of a PEM file that is not called .pem."""
    lines = ''
    for store, name in (('keyStore', key), ('trustStore', trust)):
        if name:
            lines += f'{prefix}{store}.location={os.path.abspath(name)}\n'
            lines += f'{prefix}{store}.type=PEM\n' if name.endswith('.crt') else ''
            lines += f'{prefix}{store}.password={password}\n' if password else ''
    return lines


def certify_ends():
    """Make the certificates `acceptor` and `dialer`. Each is valid for one end of a connection, and has its own authority."""
    for name, usage in ('acceptor', 'serverAuth'), ('dialer', 'clientAuth'):
        certify(name + 's', extensions=AUTHORITY)
        certify(name, name + 's', f'{LOOPBACK},DNS:localhost\nextendedKeyUsage={usage}')


def end_stores(prefix, key='dialer.pem', trust='dialers.crt'):
    """The lines for all four stores. `key` and `trust` are the two that Apache 3.10 has added."""
    return (stores(prefix, 'acceptor.pem', 'acceptors.crt') + stores(prefix + 'client.', key, None)
            + stores(prefix + 'server.', None, trust))
