#!/usr/bin/env python3
"""Tests the actions of an operator. usage: actions.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import HERE, LONG, PROGRAM, PYTHON, execute, main, objects, printed, sim
from support import releases
from support.checks import check, expect, expect_text

IDLE = 'node = sh -c "echo up; exec sleep 9999"\n'
# It reports its disk and its start, and then obeys its input.
NODE = '''node = sh -c 'echo {cluster-state} with $(ls {data}).; touch {data}/file; read -r line; eval "$line"'\n'''
MEMBERS = 'node.leave = echo removes {target}\nnode.join = echo adds {target}\n'


def write(programs, lines, cluster):
    Path('test.programs').write_text(programs)
    Path('test.scn').write_text(f'cluster {cluster}\n{lines}\n')
    return 'test.scn', '--programs', 'test.programs'


def run(programs, lines, *words, cluster='programs optional', code=0):
    return sim('run', *write(programs, lines, cluster), *words, code=code)


def fails_at_first(command, times=1):
    return f"sh -c 'echo >>{{data}}/tries; {command}; [ $(wc -l <{{data}}/tries) -gt {times} ]'"


def store(mode=''):
    if not Path('store').exists():
        execute('cc', '-O1', '-o', 'store', HERE / 'verdicts/store.c')
    return f'node = MODE={mode} ./store {{id}} {{data}}\nclient = MODE={mode} ./store\n'


def named():
    programs = IDLE + ('action.greet = echo {target} {target:{id}@{address}} of {peers}\n'
                       'action.fail = sh -c "echo no way; exit 3"\naction.hang = sleep 99\n')
    output = run(programs, 'at 1s crash n3\n  do hang timeout=2s as H\n  do greet {n2, n3} as G\n  do fail as F\n'
                 'within 3s expect H is unknown\nwithin 1s expect G is acknowledged\nwithin 1s expect F is failed\n'
                 'within 0s expect actions-done', '--strict')
    expect('the output', printed(output)[0], 'n2 2@10.0.0.2 of n1,n2,n3')
    expect_text('one at a time', output, r' 3\.0\d+ +n3 +G: greet n3: acknowledged')
    expect_text('the error', output, 'F: fail: failed after .*exit code 3: no way')
    check('workload' not in output, f'actions are counted as operations:\n{output}')
    expect_text('an unnoticed failure', run(programs, 'at 1s do fail\nrun 2s', '--strict', code=2), 'no way')
    run(programs, 'at 1s do hang\nrun 2s', '--strict', code=2)
    run(programs, 'at 1s do fail optional\nrun 2s\nfinally expect all are up', '--strict')
    run(programs, 'at 1s do greet n1\nrun 2s', '--view', 'run.html', '--keep', 'kept')
    sim('twice', 'test.scn', '--programs', 'test.programs')


def spared_host():
    connect = f'action.dial = {PYTHON} -IS -c "import socket; socket.create_connection((\'{{target}}\', 7000))"\n'
    run(store() + connect + 'action.wait = sleep 1\n',
        'whenever optional any opens to any\n  pause self for 1s optional\n'
        'at 1s isolate n1\n  do dial n1 timeout=500ms as D\nwithin 1s expect D is acknowledged\n'
        'at +0s do wait as W\nat +100ms crash everyone\nwithin 2s expect W is acknowledged')


def input_of_servers():
    run(NODE, 'at 1s n2 input "echo got it; sleep 9"\nwithin 1s expect printed n2 "got it"', '--strict')


def membership():
    output = run(NODE + MEMBERS, 'at 1s leave n2\nat +1s n2 input "exit 1"\nwithin 0s expect not joined n2\n'
                 'at +1s leave n3 as Second\nwithin 0s expect Second is failed\nwithin 1s expect recovered\n'
                 'at +0s join n2\nwithin 1s expect printed n2 "existing with ."\nwithin 1s expect joined all\n'
                 'at +1s restart all\nwithin 1s expect printed n2 "existing with file."\n'
                 'within 1s expect printed n1 "new with file."', cluster='programs watchdog=strict')
    expect('the commands', printed(output), ['removes n2', 'adds n2'])
    run(NODE + MEMBERS, 'at 1s leave {n2, n3} most=2 as Both\nwithin 1s expect Both is acknowledged')
    joining = NODE + MEMBERS.replace('echo adds {target}', fails_at_first(':', 4))
    for programs, lines, code in ((NODE + MEMBERS, 'n1 input "exit 1"', 1),
                                  (NODE + MEMBERS, 'n2 input "kill -ABRT $$"', 0),
                                  (NODE + MEMBERS, 'n2 input "kill -SEGV $$"', 1),
                                  (joining, 'join n2\nat +1s n2 input "kill -ABRT $$"', 1),
                                  (joining, 'join n2\nat +1s n2 input "exit 1"\nwithin 9s expect joined n2\n'
                                            'within 0s expect n2 is up', 0)):
        run(programs, f'at 1s leave n2\nat +1s {lines}\nat +1s end', code=code)


def uncertain_removal():
    """The disk stays until a removal has succeeded that no delayed request can undo."""
    programs = NODE + MEMBERS.replace('echo removes {target}', fails_at_first('echo removes'))
    output = run(programs, 'at 1s pause n1 for 5s\n  leave n2\nat +1s leave n2\n  join n2\nwithin 9s expect joined n2')
    expect_text('the erasure', output, r' 7\.\d+ +n2 +join n2: the server starts with an empty disk')
    output = run(NODE + MEMBERS.replace('echo removes', 'false'),
                 'at 1s leave n2\n  join n2 as J\nwithin 9s expect J is failed\nnever expect printed n2 "existing"',
                 cluster='programs recovery=3s')
    expect_text('the warning', output, 'n2 has not joined within the recovery time')


def checks_of_a_service():
    """n1 has all data, so the store survives only the loss of another node."""
    cluster = 'programs service=kv survives=1 recovery=3s watchdog=strict'
    for victims, end, code in (('leave n3\n  crash n3', 'verify\nwithin 9s expect verified', 0),
                               ('leave n1\n  pause n1', 'end', 1), ('leave n3\n  crash n1', 'end', 0)):
        output = run(store() + MEMBERS, f'workload clients=1 every=300ms\nat 2s {victims}\nat +9s {end}\nat +0s end',
                     cluster=cluster, code=code)
        expect('`responsive` has failed', 'VIOLATED responsive' in output, code == 1)


def upgrades():
    programs = NODE + 'node.next = sh -c "trap \'\' TERM; echo next with $(ls {data}).; sleep 9999"\n'
    output = run(programs + 'node.rollback = Yes  # the format is the same\r\n' + MEMBERS,
                 'at 1s upgrade n1\nwithin 1s expect printed n1 "next with file."\n'
                 'at +1s crash n2 for 2s\n  upgrade n2\nat +1s\nwithin 0s expect n2 is down\n'
                 'within 2s expect printed n2 "next with file."\n'
                 'at +1s rollback n1 timeout=2s\nwithin 3s expect printed n1 "new with file."\n'
                 'at +1s leave n3\n  join n3\nwithin 1s expect printed n3 "next with ."\nat +1s end', '--strict')
    expect_text('the rollback', output, 'rollback n1: acknowledged after 2s, the server had to be killed')
    output = run(NODE + 'node.next = sh -c "echo unknown format; exit 1"\n', 'at 1s upgrade n1\nrun 20s',
                 cluster='programs watchdog=on recovery=3s', code=1)
    expect_text('the finding', output, 'n1 is not back.*unknown format')
    story = objects(sim('run', 'test.scn', '--programs', 'test.programs', '--json', code=1))[0]['findings'][0]['story']
    expect('its cause', [fault['text'] for fault in story['faults']], ['upgrade n1'])


def mistakes():
    for entries, line, message in (
            ('action.move = true', 'do mvoe', 'no entry action.mvoe; they have action.move'),
            ('action.move = true {target}', 'do move', 'name a server'),
            ('', 'leave n1', 'node.leave = COMMAND'), ('', 'upgrade n1', 'node.next'),
            ('node.next = true\nnode.rollback = no', 'rollback n1', 'node.rollback = yes'),
            ('node.leave = true', 'end', 'also needs node.join'), ('node.rollback = true', 'end', 'yes or no'),
            ('client.next = true', 'end', 'no server or group'), ('action.leave = true', 'end', 'has a meaning'),
            ('action. = true', 'end', 'begins with a letter'), ('node.nxet = true', 'end', 'NAME.next'),
            (''.join(f'action.a{i} = true\n' for i in range(13)), 'end', 'at most 12')):
        expect_text(entries, run(f'{IDLE}{entries}\n', f'at 1s {line}', code=2), message)
    expect_text('built in', run('servers.next = binary\n', 'run 1s', cluster='zookeeper', code=2), 'built-in server')
    run(IDLE + 'action = sleep 99\naction.init = true\njoin = sleep 99\n', 'at 1s crash join\nrun 2s',
        cluster='programs groups=action:1,join:1')


def random_worlds():
    programs = (store() + 'n3.leave = true\nn3.join = true\naction.poke = true {target}\n'
                'node.next = ./store {id} {data}\n')
    search = 'fuzz', *write(programs, 'run 8s', 'programs service=kv'), '--profile', 'network', '--plain'
    output = sim(*search, '--seeds', '1..6', '--json')
    counts = {it['name']: it for it in objects(output)[-1]['evidence']['actions']}
    expect('the actions', list(counts), ['join', 'leave', 'poke', 'upgrade'])
    expect('the joins', counts['join']['succeeded'], counts['leave']['begun'])
    Path('shard.json').write_text(output)
    expect_text('the summary', sim('fuzz', '--merge', 'shard.json'), f'poke: {counts["poke"]["succeeded"]} of')
    verbs = r'\b(do|leave|join|upgrade|rollback) '
    allowed = '--program', 'node.rollback=yes', '--omit', 'action,membership'
    worlds = ''.join(sim(*search, *allowed, '--print', '--seeds', seed) for seed in range(1, 9))
    expect('the verbs', set(re.findall(verbs, worlds)), {'upgrade', 'rollback'})
    search = 'fuzz', *write(store() + 'n3.leave = false\nn3.join = true\n', 'run 4s', 'programs service=kv recovery=9s')
    for words, code in ((), 0), (('--strict',), 2):
        expect_text('a refused removal', sim(*search, '--profile', 'network', '--seeds', '2..2', *words, code=code),
                    'the action `leave` has not succeeded')


def is_apaches(result, timeline):
    """Apache can leave a gap in its log, and its leader checks a write against an ACL that it is just replacing."""
    if result['check'] == 'permissions':
        # At the instant when a leader is established, it commits writes that its predecessor has checked.
        *_, proposer = (found for found in re.finditer(r'([\d.]+) +(s\d) +becomes the leader', timeline)
                        if float(found[1]) < result['story']['at'])
        return f'upgrade {proposer[2]}: acknowledged' not in timeline[:proposer.start()]
    return result['check'] == 'halted' and 'Apache ZooKeeper can leave such a gap' in str(result['story'])


def upgrade_ensemble(old, worlds):
    search = 'fuzz', '--program', f'servers={old}', '--program', f'servers.next=binary:{PROGRAM}', '--seeds'
    *results, summary = objects(sim(*search, f'1..{worlds}', '--plain', '--json', code=(0, 1)))
    failed = [result for result in results if result['exit'] != 0]
    for result in failed:
        check(old == 'apache' and is_apaches(result, sim(*search, result['seed'], '--timeline', code=1)),
              f'an unexplained finding: {result}')
    [upgrade] = summary['evidence']['actions']
    check(upgrade['successful_runs'] >= worlds - len(failed), f'some worlds have no upgrade: {upgrade}')


def zookeeper():
    Path('ctl.py').write_text('import sys, kazoo.client\nzk = kazoo.client.KazooClient(sys.argv[1])\n'
                              'zk.start()\nzk.create("/" + sys.argv[2])\n')
    run(f'action.mark = {PYTHON} ctl.py {{hosts}} {{target}}\n', 'at 1s do mark leader\nwithin 5s expect present /s3',
        cluster='zookeeper')
    upgrade_ensemble(f'binary:{releases.previous_program()}', 50 if LONG else 2)


def from_apache():
    upgrade_ensemble('apache', 20)


main([named, spared_host, input_of_servers, membership, uncertain_removal, checks_of_a_service, upgrades, mistakes,
      random_worlds, zookeeper, from_apache])
