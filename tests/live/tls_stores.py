"""Each end of a connection can have its own store: client.keyStore for dialing, and server.trustStore for accepting.

usage: tls_stores.py PROGRAM [apache]. With `apache`, the release in APACHE_JARS must admit the same peers and
present the same certificates.
"""
import os
import re
import socket
import ssl
import subprocess
import sys

from help_tls import Client, Node, certify, certify_ends, command, end_stores, read, stores, write
from support.checks import PATIENCE_S, check, expect, run, run_checks, wait_until

SECURE = 'secureClientPort=SECURE\nsecureClientPortAddress=127.0.0.1\n'


def admitted(probe, node):
    """`wrong_dialer` is valid for a client, but has the authority of the accepting ends."""
    return [name for name in ('dialer', 'wrong_dialer') if probe(Client(name), node)]


def check_accepting(program):
    with Node(program, SECURE + 'sslQuorum=true\n' + end_stores('ssl.') + end_stores('ssl.quorum.')) as node:
        check(node.starts(), 'no start with separate stores')
        for probe in Client.session, Client.add_auth, Client.vote:
            expect(probe.__name__, admitted(probe, node), ['dialer'])
        for port in node.secure, node.election:
            expect('the certificate', Client('dialer').shown(port), read('acceptor.crt'))


def with_peer(program, lines):
    """A server that keeps dialing its port `spare`."""
    node = Node(program, 'sslQuorum=true\nfastleader.maxNotificationInterval=200\n'
                'server.2=127.0.0.1:SECURE:SPARE\n' + lines)
    return node, socket.create_server(('127.0.0.1', node.spare))


def next_caller(listener, own):
    """The name in the certificate of the next connection; None if that peer rejects OWN.pem."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile='dialers.crt')
    context.verify_mode = ssl.CERT_REQUIRED
    context.num_tickets = 0  # the peer hangs up right after its handshake
    context.load_cert_chain(own + '.pem')
    listener.settimeout(PATIENCE_S)
    link = listener.accept()[0]
    link.settimeout(PATIENCE_S)
    try:
        with context.wrap_socket(link, server_side=True) as secured:
            return secured.getpeercert()['subject'][0][0][1]
    except (ssl.SSLError, ConnectionError):
        return None


def check_dialing(program):
    node, listener = with_peer(program, end_stores('ssl.quorum.'))
    with listener, node:
        expect('the caller', next_caller(listener, 'acceptor'), 'dialer')
        expect('the caller of an untrusted server', next_caller(listener, 'wrong_acceptor'), None)


def check_admin_port(program):
    """As in Apache, it keeps the common stores."""
    def responds(client, node):
        try:
            with client.connect(node.spare) as link:
                link.sendall(b'GET /commands/ruok HTTP/1.0\r\n\r\n')
                return link.recv(4) == b'HTTP'
        except (ssl.SSLError, ConnectionError):
            return False

    with Node(program, 'admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort=SPARE\n'
              'admin.forceHttps=true\nadmin.needClientAuth=true\n' + end_stores('ssl.quorum.')) as node:
        check(node.starts(), 'no start with HTTPS')
        expect('HTTPS', admitted(responds, node), ['wrong_dialer'])


def check_reload(program):
    def mount(name):
        command(f'openssl pkcs12 -export -in {name}.pem -passout pass:secret -out next.p12')
        os.replace('next.p12', 'changing.p12')

    certify('renewed', 'dialers')
    mount('dialer')
    write('password', 'secret\n')
    write('changing.crt', read('dialers.crt'))
    node, listener = with_peer(program, end_stores('ssl.quorum.', 'changing.p12', 'changing.crt')
                               + 'sslQuorumReloadCertFiles=true\nssl.quorum.client.keyStore.passwordPath=password')
    with listener, node:
        expect('the caller', next_caller(listener, 'acceptor'), 'dialer')
        mount('renewed')
        wait_until('the new certificate', lambda: next_caller(listener, 'acceptor') == 'renewed')
        write('changing.crt', read('acceptors.crt'))
        wait_until('the new authority', lambda: admitted(Client.vote, node) == ['wrong_dialer'])


def check_shell(program):
    """A client reads only the stores of the dialing end. The server's log names the store that lacks an authority."""
    def connects(lines):
        write('client.cfg', lines)
        return subprocess.run([program, 'word', '--tls', 'client.cfg', 'srvr', f'127.0.0.1:{node.secure}'],
                              capture_output=True, timeout=PATIENCE_S, check=False).returncode == 0

    with Node(program, SECURE + end_stores('ssl.')) as node:
        check(node.starts(), 'no start with separate stores')
        check(connects(end_stores('ssl.', trust='absent') + 'ssl.keyStore.location=absent'),
              'client.keyStore is not used')
        check(not connects(end_stores('ssl.', trust='acceptors.crt') + stores('ssl.', None, 'dialers.crt')),
              'a client trusts server.trustStore')
        check(not connects(end_stores('ssl.', 'wrong_dialer.pem')), 'the wrong authority is trusted')
        wait_until('the key in the log', lambda: re.search('wrong_dialer.*ssl.server.trustStore.location', node.log()))


def check_status(program):
    """zkServer.sh finds the ports in a server line that has a secure one."""
    for plain in True, False:
        node = Node(program, end_stores('ssl.'))
        ports = f';{f"127.0.0.1:{node.plain}" if plain else ""};127.0.0.1:{node.secure}'
        write(node.config, re.sub('(server.1=.*)', r'\1' + ports, re.sub('clientPort.*\n', '', read(node.config))))
        with node:
            node.wait_mode('leader')


def main(program, directory):
    os.chdir(directory)
    certify_ends()
    certify('wrong_dialer', 'acceptors')
    certify('wrong_acceptor', 'dialers')
    alike = check_accepting, check_dialing, check_admin_port
    if sys.argv[2:] == ['apache']:
        run_checks(alike, None)
    else:
        run_checks((*alike, check_reload, check_shell, check_status), program)


run(main)
