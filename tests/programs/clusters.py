#!/usr/bin/env python3
"""Tests `cluster programs` and `cluster maelstrom`. usage: clusters.py PROGRAM [CHECK...]"""
import re
import resource
import shlex
import shutil
from pathlib import Path

from harness import HERE, LONG, PROGRAM, PYTHON, execute, main, sim, unpack
from support.checks import ROOT, check, expect, expect_text

NODE = f'{PYTHON} -IS {HERE}/clients/node.py'
SERVICE = f'{PYTHON} -IS {HERE}/clients/service.py'
BROADCAST = f'{PYTHON} -IS {ROOT}/examples/maelstrom/broadcast.py'
VERIFY = 'at 3s verify\nwithin 20s expect verified\nat +0s end\n'
# Linux writes the files of the first start back after 30 s, so only the write is lost.
LOST_WRITE = '''cluster programs nodes=3 service=kv
client c1
at 40s c1 put k1 1 as w1
when w1 is acknowledged
    crash all power disk=lose-unsynced for 1s
at +8s c1 get k1 as r1
when r1 is over
at +0s end
run 2m
'''
# A new leader of hashicorp/raft applies its log only after its first commit.
EARLY_READ = '''cluster programs nodes=3 service=kv
client c1
client c2
at 0s c1 put k1 1 as w1
when w1 is acknowledged
    crash all for 1s
on any as New prints "entering leader state"
    cut New <-> rest
    c2 get k1 via=New as r1
when r1 is over
at +0s end
'''


def run(text, node, *words, code=0):
    Path('test.scn').write_text(text)
    return sim('run', 'test.scn', '--program', f'node={node}', *words, code=code)


def maelstrom(workload, mistake='', *words, lines='', code=0):
    return run(f'cluster maelstrom workload={workload} recovery=2s\nworkload clients=2\n{lines}{VERIFY}',
               f'{NODE} {mistake}', *words, code=code)


def service(kind, flags='', *words, lines='', code=0):
    return run(f'cluster programs nodes=1 service={kind} leader="^ready"\nworkload clients=2\n{lines}{VERIFY}',
               f'{SERVICE} server {{data}} {flags}', '--program', f'client={SERVICE} client', *words, code=code)


def workloads():
    for workload, name in (('echo', 'echoes'), ('g-set', 'eventual'), ('lin-kv', 'linearizable')):
        maelstrom(workload, '', '--strict', lines=f'always expect {name} responsive messages\n')
    sim('twice', 'test.scn', '--program', f'node={NODE}')
    maelstrom('g-set', '', '--history', 'history.jsonl')  # recording a read must not change its values
    # A cas that expects 0 does not create a key, and a reply need not name the value that a cas has found.
    run('cluster maelstrom workload=lin-kv\nclient c1\nat 1s c1 get k1 as r1\n c1 cas k1 0 1 as w1\n c1 put k1 2\n'
        ' c1 cas k1 1 3 as w2\n c1 cas k1 2 4\n c1 get k1 as r2\nwithin 1s expect returned r2 4\n'
        'finally expect returned r1 0\nfinally expect w1 is failed\nfinally expect w2 is failed\n', NODE, '--strict')


def mistakes():
    for workload, mistake, code, text in (
            ('echo', 'wrong-echo', 1, 'VIOLATED echoes.* does not return "echo 1001"'),
            ('echo', 'chatty', 1, 'VIOLATED messages.*logs belong on the standard error'),
            ('echo', 'silent', 1, 'VIOLATED responsive'),
            ('g-set', 'selfish', 1, r'VIOLATED eventual.* still lacks \d+, which was acknowledged'),
            ('g-set', 'invents', 1, 'VIOLATED eventual.* returns 7, which no client has sent'),
            ('g-set', 'twice', 1, r'VIOLATED eventual.* returns \d+, which appears twice in one read'),
            ('g-set', 'text', 1, 'VIOLATED messages.* should have a list of integers in "value"'),
            ('lin-kv', 'cached', 1, 'VIOLATED linearizable'),
            ('lin-kv', 'nobody', 1, 'VIOLATED messages.* has no node or client as its dest'),
            ('lin-kv', 'n0', 1, 'VIOLATED messages.*add first=0'),
            ('txn-list-append', '', 2, 'add isolation='),
            ('no-such-thing', '', 2, r'echo\|broadcast\|g-set\|lin-kv.*no-such-thing')):
        expect_text(mistake or workload, maelstrom(workload, mistake, code=code), text)
    output = run('cluster maelstrom workload=echo nodes=2\nworkload clients=2 until=2s\nrun 5s\n', f'{NODE} one-silent',
                 '--strict', code=2)
    expect_text('one silent node', output, 'the program of n2 never sent')
    for code in (22, 14):
        output = run(f'cluster maelstrom workload=lin-kv\nworkload clients=2\n{VERIFY}', f'{NODE} cas-{code}',
                     '--strict', code=2)
        expect_text(f'error {code}', output, 'line 2 .*no cas succeeded')
    run(f'cluster maelstrom workload=lin-kv\nworkload clients=2 optional\n{VERIFY}', f'{NODE} cas-22', '--strict')
    short = 'cluster maelstrom workload=g-set recovery=2s\nworkload clients=3 until=1s\nrun 1500ms\n'
    for lines in ('', 'always expect eventual\n', 'at 1100ms verify\n'):
        output = run(short + lines, f'{NODE} selfish', '--strict', code=2)
        expect_text('a run shorter than recovery=', output, 'no read came after the recovery time')
    run(short + 'at 1100ms verify\nalways expect eventual\n', NODE, '--strict')
    run('cluster maelstrom workload=g-set recovery=2s\nworkload clients=1\nrun 3s\n', NODE, '--strict')
    expect_text('no workload', run('cluster maelstrom\nrun 1s\n', NODE, code=2), 'add workload=')
    expect_text('no client', run('cluster programs service=kv\nclient c1\n', NODE, code=2), 'add --program client=')
    expect_text('a misspelt name', maelstrom('echo', '', '--program', 'nodes=true', code=2), 'nodes has no effect')


def topologies():
    for name, neighbours in (('grid', '"n2":["n1","n3","n5"],"n3":["n2"],"n4":["n1","n5"]'),
                             ('line', '"n2":["n1","n3"]'), ('tree', '"n2":["n1","n4","n5"],"n3":["n1"]'),
                             ('total', '"n2":["n1","n3","n4","n5"]')):
        output = run(f'cluster maelstrom workload=broadcast nodes=5 topology={name}\nrun 1s\n', NODE, '--trace',
                     'messages')
        check(neighbours in output, f'{name} lacks {neighbours}:\n{output}')


def broadcast():
    words = ('fuzz', '--guest', 'maelstrom', '--with', 'workload=broadcast nodes=5', '--plain', '--program')
    print(sim(*words, f'node={BROADCAST}', '--strict', '--seeds', '1..200' if LONG else '1..4'))
    output = sim(*words, f'node={BROADCAST} --no-retry', '--omit', 'lose', '--seeds', '1..20', '--findings', '1',
                 code=1)
    expect_text('without retries', output, 'violates eventual')


def kinds():
    crash = 'at 1s\non leader sends DATA\n crash self power for 300ms\n'
    for kind in ('kv', 'log', 'set', 'counter', 'lock'):
        service(kind, '', '--strict', lines=crash + 'always expect linearizable responsive\n')
    run('cluster programs nodes=1 service=kv\nclient c1\nat 1s c1 put k1 5\n c1 get k1 via=n1 as r1\n'
        'within 2s expect returned r1 5\nat +0s end\n', f'{SERVICE} server {{data}}',
        '--program', f'client={SERVICE} client', '--strict')
    expect_text('no fsync', service('log', 'forgetful', lines=crash, code=1), 'VIOLATED linearizable')
    expect_text('no fsync', service('g-set recovery=2s', 'forgetful', lines=crash, code=1), 'VIOLATED eventual')
    Path('base.scn').write_text('cluster programs nodes=1 service=log\nrun 3s\n')
    words = ('fuzz', 'base.scn', '--profile', 'crash', '--omit', 'tear', '--plain', '--program',
             f'client={SERVICE} client', '--program')
    expect_text('random worlds', sim(*words, f'node={SERVICE} server {{data}} forgetful', '--seeds', '1..20',
                                     '--findings', '1', code=1), 'violates linearizable')


def failed_restart():
    """A server that a line has crashed is down as well, but the finding must not shrink to that."""
    Path('test.scn').write_text('cluster programs nodes=1 service=kv\nworkload clients=1 every=500ms\n'
                                'at 1s crash n1 for 1s\nat 1500ms\nat 3s end\nfinally expect all are up\n')
    programs = ('--program', f'node={SERVICE} server {{data}} once', '--program', f'client={SERVICE} client')
    sim('shrink', 'test.scn', '-o', 'small.scn', *programs)
    expect_text('the shrunk file', sim('run', 'small.scn', *programs, code=1), 'n1 is down after it has exited')
    Path('test.scn').write_text('cluster programs nodes=1\nrun 2s\n')
    programs = ('--program', "node=sh -c 'mkdir {data}/once && sleep 999'")
    sim('fuzz', 'test.scn', '--profile', 'crash', '--findings', '1', '--save', 'found', *programs, code=1)
    sim('run', *Path('found').glob('*.scn'), *programs, code=1)


def placeholders():
    output = run('cluster programs nodes=2\nclient c1\nrun 1s\n', 'echo {name} {id} {address} {peers} {other} '
                 '{peers:{name}={address}:{id}}.', '--program', 'client=echo {name} {peers}', '--program',
                 'n1=echo older', '--trace', 'messages')
    expect('lines', sorted(re.findall('prints: (.*)', output)),
           ['c1 n1,n2', 'n2 2 10.0.0.2 n1,n2 {other} n1=10.0.0.1:1,n2=10.0.0.2:2.', 'older'])


def start_script():
    """Apache's zkServer.sh runs many other programs before it becomes the JVM."""
    scripts = unpack('zookeeper') / 'usr/share/zookeeper/bin'
    (scripts / 'zkEnv.sh').unlink()  # a link into /etc
    (scripts / 'zkEnv.sh').write_text('JAVA=java CLASSPATH=/usr/share/java/zookeeper.jar ZOO_LOG_DIR=/tmp\n')
    Path('start').write_text(
        '#!/bin/sh\nmkdir -p /tmp/conf; echo "$2" > "$1/myid"\n'
        'echo "tickTime=500,initLimit=10,syncLimit=5,clientPort=2181,admin.enableServer=false,preAllocSize=64,'
        'dataDir=$1,$3" | tr , "\\n" > /tmp/conf/zoo.cfg\n'
        f'exec {scripts}/zkServer.sh start-foreground /tmp/conf/zoo.cfg\n')
    Path('start').chmod(0o755)
    Path('app.py').write_text('import sys\nfrom kazoo.client import KazooClient\nzk = KazooClient(sys.argv[1])\n'
                              'zk.start()\nprint("created", zk.create("/a"))\n')
    run('cluster programs\nclient c1 start=2s\nwithin 30s expect printed c1 "created /a"\nat +0s end\n',
        './start {data} {id} {peers:server.{id}={name}:2888:3888}', '--program', f'client={PYTHON} app.py {{peers}}')


def weakened(make, target, scenario):
    """Runs the scenario with the programs that the target would use for its search."""
    words = shlex.split(re.search(r'sim fuzz .*? (--program .*) \|\|', execute(*make, '-n', target))[1])
    Path('weakened.scn').write_text(scenario)
    return sim('run', Path('weakened.scn').resolve(), *words, cwd=make[make.index('-C') + 1], code=1)


def example(name, stale_read, check_more, program=None):
    shutil.copytree(f'{ROOT}/examples/{name}', name, ignore=shutil.ignore_patterns('found', 'raftkv'))
    if program:
        shutil.copy(program, name)
    make = ('make', '-s', '-C', name, f'TERRARIUM={PROGRAM}', 'ETCD=./etcd')
    print(execute(*make, 'test', 'WORLDS=100' if LONG else 'WORLDS=2'))
    check_more(make)
    for bug, scenario in ('stale-reads', stale_read), ('lost-writes', LOST_WRITE):
        expect_text(bug, weakened(make, bug, scenario), 'VIOLATED linearizable')
    for bug in ('stale-reads', 'lost-writes') if LONG else ():
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        output = execute(*make, bug)
        seconds = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before
        [saved] = Path(name, 'found', bug).glob('*.scn')
        print(f'{name}, {bug}: found, shrunk and replayed in {seconds:.0f} CPU seconds\n{saved.read_text()}')
        fingerprint = re.search(r'Fingerprint when it was written: (\w+)', saved.read_text())[1]
        expect_text('the replay', output, f'(VIOLATED|FAILED) seed .* fingerprint {fingerprint}')


def etcd():
    example('etcd', Path(ROOT, 'examples/etcd/stale.scn').read_text(),
            lambda make: print(execute(*make, 'actions')),  # one world need not test survives= or each action
            unpack('etcd-server') / 'usr/bin/etcd')


def hashicorp_raft():
    example('hashicorp-raft', EARLY_READ,
            lambda make: expect_text('the assertion', execute(*make, 'assertions'),
                                     'assertion failed: the committed entry'))


main([workloads, mistakes, topologies, broadcast, kinds, failed_restart, placeholders, start_script, etcd,
      hashicorp_raft])
