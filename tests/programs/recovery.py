#!/usr/bin/env python3
"""Tests that no later restart or upgrade hides a failure. usage: recovery.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import HERE, PYTHON, main, objects, sim
from support.checks import check, expect, expect_text

READ_ONLY = 'writes are refused after a disk error'
KV, TXN = 'service=kv', 'service=txn isolation=serializable'
ERROR = 'at 1s eio n1 nth=1\nat 2s repair n1\n'
RETRY = 'at +0s retry-failed\nwithin 30s expect retry-done\n'
RESTART = 'at +0s crash n1 for 10ms\n'
VERIFY = 'at +1s verify retry\nwithin 60s expect verified\nat +0s end\n'
# The client keeps the set of each node. It passes values on while the nodes report the same version.
REPLICAS = '''import json, socket, sys
sets = {'n1': set(), 'n2': set()}
for line in sys.stdin:
    message = json.loads(line)
    body, own = message['body'], sets[message['dest']]
    try:
        if len({socket.create_connection((host, 7000), 0.2).recv(1) for host in sets}) == 1:
            own.update(*sets.values())
        own.update([body['element']] if body['type'] == 'add' else [])
        reply = {'type': body['type'] + '_ok', 'value': sorted(own)}
    except OSError:
        reply = {'type': 'error', 'code': 11}
    print(json.dumps({'body': {**reply, 'in_reply_to': body['msg_id']}}), flush=True)
'''


def programs(damage):
    return ('--program', f'node={PYTHON} -IS {HERE}/clients/damaged.py {{data}} {damage}',
            '--program', f'client={PYTHON} -IS {HERE}/clients/service.py client')


def write_scenario(service, lines, workload=''):
    Path('test.scn').write_text(f'cluster programs nodes=1 recovery=4s timeout=500ms {service}\n'
                                f'workload clients=1 every=150ms keys=8 {workload}\n{lines}')


def run(service, damage, lines, workload='', code=0):
    write_scenario(service, lines, workload)
    return sim('run', 'test.scn', *programs(damage), code=code)


def story_of(service, damage, lines):
    write_scenario(service, lines)
    finding, = objects(sim('run', 'test.scn', *programs(damage), '--json', code=1))[0]['findings']
    expect(f'the check for {service} {damage}', finding['check'], 'responsive')
    return finding['story']


def before_a_restart():
    for service in KV, TXN:
        run(service, 'locked', ERROR + RESTART + VERIFY)
        run(service, '', ERROR + RETRY + 'within 1s expect progressed writes=3\n' + VERIFY)
        for damage, refuses in ('locked', False), ('read-only', True), ('mute', False):
            story = story_of(service, damage, ERROR + RETRY + RESTART + VERIFY)
            expect(f'the title for {service} {damage}: {story["cause"]}', READ_ONLY in story['cause'], refuses)


def lonely_key():
    """The workload has tried no other key since the error, so nothing yet tells the two apart."""
    start = 'at 1s trickle\nat 2s eio n1 nth=1\n trickle writes=1 via=n1\nat 3s repair n1\n'
    trickle = 'at +0s trickle\nat +0s eio n1 nth=1\n trickle writes=1\nwithin 20s await trickled\n'
    for lines in start + RETRY, 'at 1s\n' + trickle + RETRY:
        for damage in 'locked', 'read-only':
            expect(lines, READ_ONLY in story_of(KV + ' watchdog=on', damage, lines)['cause'], damage == 'read-only')
    cause = story_of(KV + ' watchdog=on', 'locked',
                     'at 1s trickle\nat 2s eio n1 nth=1\nevery 200ms c1 put k1 $n\nrun 20s\n')['cause']
    check(READ_ONLY not in cause, f'one key was enough: {cause}')


def retired_key():
    """The workload of transactions has long left the locked key when the final operations begin."""
    lines = ERROR + 'at 4s verify{}\nwithin 60s expect verified\nat +0s end\n'
    run(TXN, 'locked', lines.format(''), 'key-writes=2')
    expect_text('the abort', run(TXN, 'locked', lines.format(' retry'), 'key-writes=2', code=1),
                'VIOLATED responsive.*aborted by a conflict')


def errors_at_once():
    """They cost no waiting time, and need no `retry-failed`."""
    lines = ERROR + 'at 9s\n' + RESTART + VERIFY
    run(KV + ' watchdog=on', '', lines)
    expect_text('the title', story_of(TXN + ' watchdog=on', 'read-only', lines)['cause'], READ_ONLY)


def during_a_fault():
    lines = 'at 1s eio n1\nat 2s retry-failed\nwithin 30s {} retry-done\nat +0s repair n1\n'
    expect_text('the reason', run(KV, '', lines.format('expect') + 'at +0s end\n', code=1), 'has given up')
    run(KV, '', lines.format('await') + 'within 1s expect progressed\nat 5s end\n')


def search(damage, *words, code):
    write_scenario(KV, 'run 5s\n')
    return sim('fuzz', 'test.scn', *programs(damage), '--profile', 'disk', '--omit', 'power,tear,fail-fsync,stuck',
               '--seeds', '7..7', '--findings', 1, '--jobs', 1, '--plain', *words, code=code)


def searches():
    """Each error of this world has a restart after it."""
    search('', code=0)
    check(READ_ONLY not in search('locked', code=1), 'a locked key has the title of a read-only store')
    expect_text('the title', search('read-only', code=1), f'responsive: {READ_ONLY}; clients get "the store is')
    Path('known').write_text(READ_ONLY)
    check('violates' not in search('read-only', '--known', 'known', code=(0, 3)), f'{READ_ONLY} is not known')
    search('locked', '--known', 'known', code=1)


def mixed_versions():
    Path('node.py').write_text('import socket, sys\nserver = socket.create_server(("", 7000))\nwhile True:\n'
                               '    with server.accept()[0] as peer: peer.send(sys.argv[1].encode())\n')
    Path('client.py').write_text(REPLICAS)
    Path('test.scn').write_text('cluster programs nodes=2 service=g-set recovery=4s supervisor=1s\n'
                                'workload clients=1 every=300ms\nrun 2s\n')

    def fuzz(version, seed, *words, code=0):
        return sim('fuzz', 'test.scn', '--program', f'node={PYTHON} -IS node.py 1', '--profile', 'network',
                   '--program', f'node.next={PYTHON} -IS node.py {version}', '--plain', '--seeds', seed,
                   '--program', f'client={PYTHON} -IS client.py', *words, code=code)

    worlds = {seed: fuzz(1, seed, '--print') for seed in range(2, 9)}
    for seed, text in worlds.items():
        check(set(re.findall(r'upgrade (n\d)', text)) in (set(), {'n1', 'n2'}), f'seed {seed} upgrades only one')
    seed = next(seed for seed, text in worlds.items() if re.search(r'(?s)expect verified.*upgrade n', text))
    fuzz(1, seed)
    expect_text('the finding', fuzz(2, seed, code=1), 'violates eventual')

    # A server that joins gets the next version, so those that are held back must not leave.
    members = '--program', 'node.leave=true', '--program', 'node.join=true'
    parts = [fuzz(1, seed, '--print', *members).partition('expect verified') for seed in range(2, 30)]
    both = [(set(re.findall(r'join (n\d)', before)), set(re.findall(r'upgrade (n\d)', after)))
            for before, _, after in parts]
    check(any(joined and held for joined, held in both), 'no world has both a join and mixed versions')
    expect('servers that join while they are held back', [joined & held for joined, held in both if joined & held], [])


main([before_a_restart, lonely_key, retired_key, errors_at_once, during_a_fault, searches, mixed_versions])
