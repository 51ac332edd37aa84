#!/usr/bin/env python3
"""Replays worlds on another kernel and processor. usage: portable.py PROGRAM [CHECK...]

Each world has a workload and a crash, and must have the same fingerprint here and in other_machine.
SYSTEMS="redis etcd" chooses the systems.
"""
import os
import shlex
import shutil
from pathlib import Path

from harness import HERE, LONG, PROGRAM, execute, main, objects, unpack
from support.checks import ROOT, expect

EXAMPLES = Path(ROOT, 'examples')
SEEDS = (1, 2, 3) if LONG else (1,)
WORLD = '''workload clients=1 every=100ms
{disk}
within 30s expect progressed writes=3
at +0s crash n1 {crash} for 100ms
within 30s expect progressed writes=3
at +0s end
'''
ZOOKEEPER = f'''node.file = {{config}}/zoo.cfg
    dataDir={{data}}
    clientPort=2181
    tickTime=200
    initLimit=10
    syncLimit=5
    preAllocSize=16
    admin.enableServer=false
    {{peers:server.{{id}}={{name}}:2888:3888
    }}
node.file = {{data}}/myid
    {{id}}
client = {EXAMPLES}/apache-zookeeper/client.py
'''
# The options of the cluster, and the programs file.
SYSTEMS = {
    'terrarium': ('nodes=3 service=set', f'node = {PROGRAM} server {{config}}/zoo.cfg\n{ZOOKEEPER}'),
    'etcd': ('nodes=3 service=kv', '''node = {here}/etcd-server/usr/bin/etcd --name {name} --data-dir {data}/etcd
    --initial-cluster {peers:{name}=http://{name}:2380} --initial-advertise-peer-urls http://{name}:2380
    --listen-peer-urls http://0.0.0.0:2380 --advertise-client-urls http://{name}:2379
    --listen-client-urls http://0.0.0.0:2379
''' + f'client = {EXAMPLES}/etcd/client.py'),
    'redis': ('nodes=1 service=set', 'node = ./redis-server --dir {data} --protected-mode no --appendonly yes '
              f'--appendfsync always\nclient = {HERE}/clients/redis_set.py'),
    'sqlite': ('nodes=1 service=set', f'node = {EXAMPLES}/systems/sqlite/store.py serve {{data}}/set.db FULL\n'
               f'client = {EXAMPLES}/systems/sqlite/store.py client'),
    'apache': ('nodes=1 service=set', 'node = java -cp /usr/share/java/zookeeper.jar '
               f'@{{here}}/java.options {{config}}/zoo.cfg\n{ZOOKEEPER}'),
}


def results(output):
    return [result for result in objects(output) if 'fingerprint' in result]


def fingerprints():
    names = os.environ.get('SYSTEMS', ' '.join(SYSTEMS)).split()
    worlds = [(name, seed) for name in names for seed in SEEDS]
    Path('redis-server').symlink_to('/usr/bin/redis-check-rdb')  # as in the package that would start a server
    shutil.copy(EXAMPLES / 'apache-zookeeper/java.options', '.')  # a checkout in /tmp is hidden from the programs
    if 'etcd' in names:
        unpack('etcd-server')
    for name in names:
        if name == 'apache':  # it does not sync its first snapshot
            world = WORLD.format(disk='', crash='kill')
        else:
            world = WORLD.format(disk='disk keep=30% tear=50%', crash='power')
        Path(f'{name}.scn').write_text(f'cluster programs {SYSTEMS[name][0]}\n{world}')
        Path(f'{name}.programs').write_text(SYSTEMS[name][1] + '\n')
    Path('worlds').write_text('unset JAVA_HOME\n' + ''.join(
        f'{shlex.quote(PROGRAM)} sim run {name}.scn --programs {name}.programs --seed {seed} --json\n'
        for name, seed in worlds))
    here = results(execute('sh', '-e', 'worlds'))
    output = execute(HERE / 'other_machine', 'worlds')
    expect(f'the number of results in {output[-2000:]}', len(results(output)), len(worlds))
    differing = []
    for world, one, other in zip(worlds, here, results(output)):
        print(*world, f'{one["events"]} events', one['fingerprint'], other['fingerprint'])
        differing += [world] if one['fingerprint'] != other['fingerprint'] else []
    expect('the worlds that differ', differing, [])


main([fingerprints])
