#!/usr/bin/env python3
"""Tests the real systems of examples/systems/. usage: databases.py PROGRAM [CHECK...]"""
import os
import re
import resource
import shlex
import shutil
from pathlib import Path

from harness import LONG, PYTHON, execute, main, sim
from support.checks import ROOT, check, expect_text

EXAMPLES = Path(ROOT, 'examples/systems')
KRAFT = '''node.init = java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp {here}/libs/* kafka.tools.StorageTool format
    -t AAAAAAAAAAAAAAAAAAAAAw -c {config}/server.properties
node.file = {config}/server.properties
    process.roles=broker,controller
    node.id={id}
    controller.quorum.voters={peers:{id}@{name}:9093}
    controller.listener.names=CONTROLLER
    listeners=PLAINTEXT://{name}:9092,CONTROLLER://{name}:9093
    log.dirs={data}/kafka
    min.insync.replicas=2
    log.cleaner.enable=false
    log.index.size.max.bytes=65536
'''
LMDB = '''import lmdb
environment = sys.argv[1] == 'serve' and lmdb.open(sys.argv[2] + '.lmdb')


def call_lmdb(request):
    with environment.begin(write=request['type'] == 'add') as transaction:
        if request['type'] == 'read':
            return {'type': 'read_ok', 'value': [int(key) for key, _ in transaction.cursor()]}
        transaction.put(b'%d' % request['element'], b'')
    return {'type': 'add_ok'}


'''
# The primary acknowledges a write that no replica can receive, and is then replaced.
FAILOVER = '''at +1s cut nodes <-> nodes
    c1 add 2 as w2
on nodes as Old sends DATA to c1
when w2 is acknowledged
    crash Old power
    break nodes <-> nodes
    heal
at +12s start Old
'''
# Linux has written the earlier files back after 30 s, so only the second write is lost.
POWER_LOSS = '''at +35s c1 add 2 as w2
when w2 is acknowledged
    crash all power disk=lose-unsynced for 1s
'''
IGNORED_FSYNC = 'at +1s lie-fsync nodes\n' + POWER_LOSS.replace('+35s', '+0s') + '    repair nodes\n'


def sizes():
    """An example must stay short enough to copy."""
    for folder in filter(Path.is_dir, EXAMPLES.iterdir()):
        client, rest = (sum(len(path.read_text().splitlines()) for path in folder.iterdir() if path.suffix in suffixes)
                        for suffixes in (('.py', '.java'), ('.programs', '.scn', '.options')))
        check(0 < client <= 60 and 0 < rest <= 40, f'{folder.name} has {client} lines of client and {rest} others')


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def copy(name, to=None):
    return Path(shutil.copytree(EXAMPLES / name, to or name)).resolve()


def survives_crash(cluster, *programs, how='power'):
    failover = 'at 3s crash zookeeper-leader power for 2s\n' if 'zookeeper=' in cluster else ''
    Path('power.scn').write_text(f'{cluster}\nworkload clients=1 every=500ms\nwarmup 2m\nat 2s crash n1 {how} for 1s\n'
                                 f'{failover}at 10s verify\nwithin 2m expect verified\nwithin 1m expect recovered\n'
                                 'at +0s end\nrun 3m\n')
    sim('twice', 'power.scn', *programs)
    print(sim('run', 'power.scn', '--strict', *programs).splitlines()[-1])


def loses_write(cluster, programs, faults):
    """A checker that sees nothing of this system would pass every world."""
    Path('loss.scn').write_text(f'{cluster}\nclient c1\nwhen formed\nat +1s c1 add 1 as w1\nwhen w1 is acknowledged\n'
                                f'{faults}at +5s verify\nwithin 90s expect verified\nat +0s end\nrun 4m\n')
    fingerprints = set()
    for _ in range(2):
        output = sim('run', 'loss.scn', *programs, code=1)
        expect_text('the lost write', output, r'VIOLATED (eventual|linearizable) .*lacks 2\b')
        fingerprints.add(re.search(r'fingerprint (\w+)', output)[1])
    check(len(fingerprints) == 1, f'the two runs differ: {fingerprints}')
    print(output.splitlines()[-1])


def example(name, worlds, faults, loss='still lacks', crash='power', known=(), first=4):
    """Runs the command in the first line of the scenario, with and without its optional part.

    The short form loses a write to `faults` instead of searching for a loss, and runs a tenth of the safe worlds,
    from the seed `first`. The unsafe search continues past findings with the titles `known`.
    """
    os.chdir(name)
    header, cluster = re.match(r'# terrarium sim (.*)\n(?:#.*\n)*(cluster.*)', Path(f'{name}.scn').read_text()).groups()
    safe, unsafe = (shlex.split(re.sub(r'\[(.*)\]', part, header)) for part in ('', r'\1'))
    if LONG:
        survives_crash(cluster, '--programs', f'{name}.programs', how=crash)
    else:
        loses_write(cluster, unsafe[unsafe.index('--programs'):], faults)
    if LONG and unsafe != safe:
        if known:
            Path('known.txt').write_text('\n'.join(known))
            unsafe += ['--known', 'known.txt']
        before = cpu_seconds()
        output = sim(*unsafe, '--plain', '--strict', '--jobs', '1', '--findings', '1', '--seeds', '1..100', code=1)
        seconds = cpu_seconds() - before
        expect_text('the unsafe set-up', output, loss)
        check(seconds < 900, f'the loss was found only after {seconds:.0f} CPU seconds')
        print(f'{name}: the loss was found in {seconds:.0f} CPU seconds')
    seeds = f'1..{worlds}' if LONG else f'{first}..{first - 1 + worlds // 10}'
    print(sim(*safe, '--plain', '--strict', '--seeds', seeds))
    os.chdir('..')


def redis():
    folder = copy('redis')
    (folder / 'redis-server').symlink_to('/usr/bin/redis-check-rdb')  # as in the package that would start a server
    os.environ['PATH'] += f':{folder}'
    example('redis', 30, FAILOVER)


def nats():
    folder = copy('nats')
    execute('go', 'install', 'github.com/nats-io/nats-server/v2@v2.15.4',
            env={**os.environ, 'GOBIN': str(folder)})
    execute(PYTHON, '-m', 'venv', 'venv')
    execute('venv/bin/pip', 'install', '--quiet', '--target', folder / 'lib', 'nats-py==2.17.0')
    # The unsafe stream can also stay without a leader, which either check may notice first.
    example('nats', 30, POWER_LOSS, known=('verified', 'responsive: clients get "NoStreamResponseError()"'))


def sqlite():
    copy('sqlite')
    example('sqlite', 30, POWER_LOSS, loss='lacks .* had completed before|acknowledged writes are lost')


def lmdb():
    """The server of the SQLite example, with another library."""
    os.chdir(copy('sqlite', 'lmdb'))
    store = Path('store.py').read_text().replace('call(database, request)', 'call_lmdb(request)')
    check('call_lmdb' in store, 'the SQLite example has changed')
    Path('store.py').write_text(store.replace('def translate', LMDB + 'def translate'))
    survives_crash('cluster programs nodes=1 service=set', '--programs', 'sqlite.programs')
    os.chdir('..')


def fetch_jars(product, folder):
    execute('mvn', '-B', '-q', '-f', f'{ROOT}/tests/products/{product}/pom.xml', '-DincludeScope=runtime',
            f'-DoutputDirectory={folder}', 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies')


def bookkeeper():
    fetch_jars('bookkeeper', copy('bookkeeper') / 'lib')
    execute('javac', '-Xlint:all,-path,-try,-classfile', '-Werror', '-cp', 'lib/*', 'Client.java', cwd='bookkeeper')
    example('bookkeeper', 10, IGNORED_FSYNC)


def clickhouse():
    copy('clickhouse')
    example('clickhouse', 10, POWER_LOSS, crash='kill')


def kafka():
    fetch_jars('kafka', copy('kafka') / 'libs')
    example('kafka', 10, FAILOVER)


def kraft():
    fetch_jars('kafka', copy('kafka', 'kraft') / 'libs')
    os.chdir('kraft')
    Path('kraft.programs').write_text(KRAFT)
    survives_crash('cluster programs nodes=3 service=g-set timeout=2s', '--programs', 'kafka.programs',
                   '--programs', 'kraft.programs')
    os.chdir('..')


def patroni():
    copy('patroni')
    os.chmod('.', 0o755)  # for the user postgres
    example('patroni', 10, FAILOVER, first=6)  # this world restarts ZooKeeper, which committed-kept needs


main([sizes, redis, nats, sqlite, lmdb, kafka, kraft, patroni, bookkeeper, clickhouse])
