"""A Terrarium follower must not forward malformed requests to an Apache leader. usage: malformed.py [PROGRAM]

An Apache 3.9 leader stops committing after a request that it cannot decode. Each client must get MARSHALLINGERROR,
and the next write must succeed. Exit code 77 means that a dependency is missing.
"""
import struct

from support.checks import Failure, cannot_run, run, wait_until
from support.launcher import Ensemble, apache_command, class_path
from support.raw_client import RawClient

LEADER, FOLLOWER = 3, 2
MARSHALLING_ERROR = -5
CREATE, DELETE, SET_DATA, SET_ACL, MULTI, RECONFIG = 1, 2, 5, 7, 14, 16


def text(value):
    return struct.pack('>i', len(value)) + value


def create(path, data=text(b'x')):
    return text(path) + data + struct.pack('>ii', 1, 31) + text(b'world') + text(b'anyone') + struct.pack('>i', 0)


def op_header(kind, done=False):
    return struct.pack('>i?i', kind, done, -1)


MALFORMED = [
    ('an empty create', CREATE, b''),
    ('a create that is cut off', CREATE, create(b'/cut')[:-3]),
    ('data of -7 bytes', CREATE, create(b'/seven', struct.pack('>i', -7))),
    ('an empty delete', DELETE, b''),
    ('half a setData', SET_DATA, b'\0\0\0\2/'),
    ('an empty setACL', SET_ACL, b''),
    ('half a multi', MULTI, b'\0\0'),
    ('a multi with an unknown operation', MULTI, op_header(99)),
    ('a multi with a null path', MULTI, op_header(CREATE) + b'\xff' * 4 + create(b'')[4:] + op_header(-1, True)),
    ('an empty reconfig', RECONFIG, b''),
]


class Client(RawClient):
    def ask(self, kind, record):
        """The error code of the answer."""
        self.xid += 1
        self.send(struct.pack('>ii', self.xid, kind) + record)
        xid, _, code = struct.unpack('>iqi', self.receive()[:16])
        if xid != self.xid:
            raise Failure(f'request {self.xid} is answered as {xid}')
        return code


def main(program, directory):
    if class_path() is None:
        cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')
    with Ensemble(directory, program) as ensemble:
        ensemble.start(LEADER, command=apache_command() + [ensemble.config(LEADER)])
        ensemble.start(FOLLOWER)
        wait_until('our server follows', lambda: ensemble.mode(FOLLOWER) == 'follower')
        client = Client(ensemble.port(FOLLOWER))
        for number, (what, kind, record) in enumerate(MALFORMED):
            code = client.ask(kind, record)
            if code != MARSHALLING_ERROR:
                raise Failure(f'{what} is answered {code}')
            if client.ask(CREATE, create(b'/after%d' % number)) != 0:
                raise Failure(f'no write after {what}')
    print(f"malformed requests: {len(MALFORMED)} refused, and Apache's leader goes on")


run(main)
