"""The limits of a multiRead, and a leader that answers the largest ones without a pause.

usage: multi_read.py PROGRAM|apache CASE...     Apache's server must pass the cases `defaults` and `keys` too.
"""
import re
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / 'bench'))
import raw  # noqa: E402
from support import launcher  # noqa: E402
from support.checks import wait_until  # noqa: E402
from support.ports import free_ports  # noqa: E402

PROGRAM = None if sys.argv[1] == 'apache' else sys.argv[1]
MARSHALLINGERROR, BADARGUMENTS = -5, -8
HALF_MIB = 1 << 19


def batch(*paths, op=raw.GET_DATA):
    return raw.multi(op, [raw.sized(path) + b'\0' for path in paths])


def fill(client):
    for path, size in (b'/half', HALF_MIB), (b'/one', 1), (b'/one/abc', 0):
        client.call(raw.CREATE, raw.create(path, bytes(size)))


@contextmanager
def serving(*lines):
    with tempfile.TemporaryDirectory() as work, \
            launcher.Server(PROGRAM, work, free_ports(1)[0], ['4lw.commands.whitelist=*', *lines]) as server:
        assert server.starts(), server.log()
        client = raw.connect(server.port)
        fill(client)
        yield server, client


def expect_refusal(server, client, record, code, key):
    client.call(raw.MULTI_READ, record, code)
    assert client.exists(b'/one')
    if PROGRAM:
        wait_until(f'a warning that names the client and {key}',
                   lambda: re.search(rf'WARN.*127\.0\.0\.1.*{key}', server.log()))
        assert re.search(r'turned_away_multi_read\w+\t[1-9]', launcher.word(server.port, 'mntr'))


def defaults():
    with serving() as (server, client):
        client.send(raw.MULTI_READ, batch(*[b'/half'] * 128))
        assert len(client.frame()) == 16 + 128 * (9 + 4 + HALF_MIB + 68) + 9
        expect_refusal(server, client, batch(*[b'/half'] * 128, b'/one'), BADARGUMENTS, 'multiRead.maxResponseBytes')
        client.call(raw.MULTI, raw.multi(raw.CREATE, [raw.create(b'/one/%d' % k) for k in range(200)]))
        client.call(raw.MULTI_READ, batch(*[b'/one'] * 1000, op=raw.GET_CHILDREN))
        client.call(raw.MULTI_READ, batch(*[b'/one'] * 1001), 0 if PROGRAM else BADARGUMENTS)


def keys():
    with serving('multiRead.maxOps=4', 'multiRead.maxResponseBytes=14') as (server, client):
        client.call(raw.MULTI_READ, batch(*[b'/one'] * 4))
        expect_refusal(server, client, batch(*[b'/none'] * 5), BADARGUMENTS, 'multiRead.maxOps')
        client.call(raw.MULTI_READ, batch(b'/one', b'/one', b'/none', op=raw.GET_CHILDREN))  # a name counts 4 more
        expect_refusal(server, client, batch(*[b'/one'] * 3, op=raw.GET_CHILDREN), BADARGUMENTS,
                       'multiRead.maxResponseBytes')
    with serving('multiRead.maxOps=-1', 'multiRead.maxResponseBytes=0') as (server, client):
        client.call(raw.MULTI_READ, batch(*[b'/half'] * 128, *[b'/one'] * 1000))


def memory():
    with serving('jute.maxbuffer=9000000') as (server, client):
        client.call(raw.MULTI_READ, batch(*[b'/half'] * 129))
    for key, value, most in ('bufferBytes', 80, 20), ('bufferBytes', 32, 16), ('sendLimitBytes', 40, 20):
        with serving(f'terrarium.{key}={value * HALF_MIB}', 'multiRead.maxResponseBytes=0') as (server, client):
            client.call(raw.MULTI_READ, batch(*[b'/half'] * most))
            expect_refusal(server, client, batch(*[b'/half'] * (most + 1)), MARSHALLINGERROR, key)


def leader_stays():
    """Reads between two writes are the hard case, because the commit of the second write cannot wait for them."""
    write = raw.SET_DATA, raw.sized(b'/one') + raw.sized(b'') + raw.ANY_VERSION
    requests = [write, *[(raw.MULTI_READ, batch(*[b'/half'] * 128))] * 3, write]

    def load(client):
        client.socket.sendall(b''.join(raw.sized(xid.to_bytes(4, 'big') + op.to_bytes(4, 'big') + record)
                                       for xid, (op, record) in enumerate(requests, 10)))
        return [client.code() for _ in requests]

    lines = 'tickTime=500\ninitLimit=20\nsyncLimit=4\nmaxSessionTimeout=60000\n'
    with tempfile.TemporaryDirectory() as work, launcher.Ensemble(work, PROGRAM, lines=lines) as ensemble:
        ensemble.start(*ensemble.servers)
        wait_until('all servers to serve', lambda: all(map(ensemble.mode, ensemble.servers)))
        port = next(ensemble.port(server) for server in ensemble.servers if ensemble.mode(server) == 'leader')
        clients = raw.connect_many(port, 6)

        def epoch():
            clients[0].send(*write)
            return clients[0].frame()[4:8]

        fill(clients[0])
        before = epoch()
        with ThreadPoolExecutor(len(clients)) as pool:
            assert list(pool.map(load, clients)) == [[0] * len(requests)] * len(clients)
        assert epoch() == before


CASES = {case.__name__: case for case in (defaults, keys, memory, leader_stays)}
for name in sys.argv[2:] or CASES:
    CASES[name]()
    print('ok', name, flush=True)
