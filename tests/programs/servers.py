#!/usr/bin/env python3
"""Tests the real server and Apache ZooKeeper in the simulator. usage: servers.py PROGRAM [CHECK...]"""
import json
import os
import re
import sys
from pathlib import Path

from harness import DEBIAN_PYTHON, HERE, JAVA, LONG, PYTHON, execute, main, objects, sim
from support.checks import ROOT, check, expect, expect_text

BINARY = ('--program', 'servers=binary')
APACHE_39 = f'apache:{ROOT}/build/wide/3.9/jars'
SCENARIOS = HERE / 'scenarios'


def failover():
    """The files with hundreds of seeds take hours, so only their first seeds run."""
    files = sorted(Path(ROOT, 'scenarios/failover').glob('*.scn'))
    seeded = [file for file in files if 'seeds=' in file.read_text()]
    sim('run', '--quiet', *BINARY, *(file for file in files if file not in seeded),
        *(SCENARIOS / f'{name}.scn' for name in ('large_reply', 'power_after_election', 'lost_write', 'shut_out',
                                                 'address_acl', 'event_without_zxid', 'crash_after_promise',
                                                 'lone_quorum', 'discarded_write', 'killed_after_failed_fsync',
                                                 'commit_while_stopping')))
    if LONG:
        sim('run', '--quiet', *BINARY, '--seeds', '1..10', '--jobs', '2', *seeded)
    sim('twice', *BINARY, files[0])


def worlds():
    """Seed 1 has scattered faults, and seed 2 is dense."""
    summary = objects(sim('fuzz', *BINARY, '--plain', '--json', '--quiet',
                          *(('--strict', '--seeds', '1..200') if LONG else ('--seeds', '1..2'))))[-1]
    search = summary['search']
    check(summary['cut_short'] == 0 and 200 < search['failover_ms'] < 3000, f'the tick is 200 ms: {summary}')
    check(search['outages'] > 2 and search['leader_changes'] > 0, str(search))
    events = {event['event']: event['faults'] for event in search['events']}
    check({'sends PROPOSAL to all', 'replaces "currentEpoch"'} <= set(events) and sum(events.values()) > 0, str(events))


def shutdown():
    Path('test.scn').write_text('cluster zookeeper voters=3\nwhen leader ready as L\nat +1s L shutdown\n'
                                'within 1s expect leader != L\nwithin 1s expect L is down\nnever expect halted\n')
    sim('run', '--strict', 'test.scn', *BINARY)


def read_back():
    Path('test.scn').write_text('cluster zookeeper voters=3\nclient c1 servers=s2\nat 1s c1 create /a\nrun 2s\n')
    expect('servers that were read', sim('run', 'test.scn', *BINARY).count('was read back: all 2 znodes'), 3)
    output = sim('run', 'test.scn', '--program', f's1=binary:{plant("wrong_stat")}', code=1)
    expect_text('a wrong tree', output, 'read-back.*s1 has another stat for /a')
    Path('test.scn').write_text('cluster zookeeper voters=1\nclient c1 timeout=4s\nat 1s c1 create /a -e\n'
                                'at 2s crash c1\nrun 10s\n')
    expect_text('an expiry after the last reply', sim('run', 'test.scn', *BINARY), 'was read back: all 1 znodes')
    Path('test.scn').write_text('cluster zookeeper voters=3 config="leaderServes=no"\nrun 2s\n')
    expect_text('a leader without clients', sim('run', '--strict', 'test.scn', *BINARY), 'it does not serve clients')


def plant(name):
    sys.path.insert(0, f'{ROOT}/tools')
    import mutation
    os.mkdir(name)
    return mutation.build(HERE / f'planted/{name}.patch', Path(name).resolve())


def planted():
    """Bugs in the driver, which the built-in servers do not run."""
    for name, scenario, profile in (('no_folder_sync', 'power_after_election', 'crash'),
                                    ('rename_before_sync', 'power_after_election', 'crash'),
                                    ('short_write', 'large_reply', None)):
        buggy = ('--program', f'servers=binary:{plant(name)}')
        sim('run', SCENARIOS / f'{scenario}.scn', *buggy, code=1)
        if LONG and profile:
            print(name, sim('fuzz', *buggy, '--profile', profile, '--seeds', '1..300', '--findings', '1', '--plain',
                            code=1))


def lost_write():
    scenario = SCENARIOS / 'lost_write.scn'
    expect_text('Apache 3.8.0', sim('run', scenario, '--program', 'servers=apache', code=1), 'VIOLATED committed-kept')
    sim('run', scenario, '--program', f'servers={APACHE_39}')


def lost_pages():
    """The seeds must cover both outcomes: zeros need no repair."""
    command = 'run', SCENARIOS / 'lost_pages.scn', *BINARY, '--trace', 'messages', '--seed'
    repairs = {'writing it again' in sim(*command, seed) for seed in range(1, 5)}
    expect('the outcomes', repairs, {False, True})


def two_holders():
    """Apache's follower goes on answering behind a partition. A paused holder is nobody's fault."""
    scenario, apache = SCENARIOS / 'two_holders.scn', ('--program', 'servers=apache')
    expect_text('Apache', sim('run', scenario, *apache, code=1), 'VIOLATED one-holder')
    sim('run', '--strict', scenario, *BINARY)
    sim('run', '--strict', Path(ROOT, 'scenarios/recipes/holder_paused.scn'), *BINARY)


def checks_on():
    """A check that is reported as on has something to compare."""
    Path('test.scn').write_text('cluster zookeeper voters=3\nclient c1\nwhen connected c1\nat +0s c1 count /n by=1\n'
                                'at +0s c1 lock /l\nrun 2s\nalways expect exactly-once no-orphan ephemerals\n')
    output = sim('run', '--json', '--trace', 'none', 'test.scn', *BINARY)
    judged = json.loads(output.splitlines()[0])['evidence']['judged']
    for name in ('exactly-once', 'no-orphan', 'ephemerals', 'one-holder', 'agreement', 'program-exit'):
        expect(f'{name} was judged', judged.get(name, {'all': 0})['all'] > 0, True)
    Path('test.scn').write_text('cluster zookeeper voters=3\nclient c1\nrun 1s\nalways expect digest\n')
    expect_text('digest', sim('run', '--strict', 'test.scn', *BINARY, code=2), 'digest was off')
    Path('test.scn').write_text('cluster zookeeper voters=3\nclient c1 program=app\nrun 1s\nalways expect one-holder\n')
    output = sim('run', '--strict', 'test.scn', '--program', 'app=cat', code=2)
    expect_text('an application', output, 'one-holder was off')


def shut_out():
    scenario = SCENARIOS / 'shut_out.scn'
    expect_text('an Apache leader', sim('run', scenario, '--program', f's3={APACHE_39}', code=1), 's2 is not serving')


def halts_behind_its_log(world, at, *words):
    """Is the first exit that of a server whose currentEpoch is older than its log (ZOOKEEPER-2354)?"""
    Path('world.scn').write_text(re.sub(r'(?m)^run .*', f'run {int(at) + 2}s', world))
    timeline = sim('run', 'world.scn', *words, code=1)
    server = re.search(r'(\w+) +halts', timeline)
    loads = re.findall(rf'{server[1]} +loads its data up to zxid (\d+):\d+, epoch (\d+)', timeline[:server.start()])
    return bool(loads) and int(loads[-1][0]) > int(loads[-1][1])


def saved_mixed_worlds():
    sim('run', SCENARIOS / 'empty_epochs.scn', '--program', 'servers=apache')
    sim('run', SCENARIOS / 'stalled_proposal.scn', '--program', f's3={APACHE_39}')
    check(halts_behind_its_log((SCENARIOS / 'epoch_behind_log.scn').read_text(), 1, '--program', f's1={APACHE_39}'),
          'the known exit of Apache is not recognised')


def mixed_worlds():
    for server, seeds in (('s1', '51..100'), ('s3', '101..150')):
        apache = '--program', f'{server}={APACHE_39}'
        *results, summary = objects(sim('fuzz', *apache, '--plain', '--json', '--seeds', seeds, code=(0, 1)))
        expect('the worlds', summary['seeds'], 50)
        for result in (result for result in results if result['exit'] != 0):
            world = sim('fuzz', *apache, '--print', '--seeds', result['seed'])
            check(result.get('check') == 'halted'
                  and halts_behind_its_log(world, result['story']['at'], *apache, '--seed', result['seed']),
                  f'an unexplained finding: {result}')


def drivers():
    execute('cc', '-o', 'driver', HERE / 'clients/driver.c', '-lzookeeper_mt')
    jars = '/usr/share/java/slf4j-nop.jar:/usr/share/java/zookeeper.jar'
    execute('javac', '-d', '.', '-cp', jars, HERE / 'clients/Driver.java')
    # Debian's kazoo 2.8 postpones its ping whenever it receives something, so it is silent for longer than the others.
    return {'kazoo': f'{PYTHON} {HERE}/clients/driver.py', 'old kazoo': f'{DEBIAN_PYTHON} {HERE}/clients/driver.py',
            'c': './driver', 'java': f'{JAVA} -cp .:{jars} Driver'}


def worse(file, driver, timeout_ms, code):
    output = sim('run', file, '--json', '--against', APACHE_39, '--program',
                 f'app={driver} {{hosts}} {timeout_ms}', code=code)
    return [(item['how'], item['what']) for result in objects(output) for item in result['worse']]


def against_worse_server():
    """The comparison finds the two drawbacks of strict leases. Apache ignores that key."""
    for scenario, driver, timeout_ms, drawback in (('idle_watcher', 'old kazoo', 30000, ('late', 'watch event for /b')),
                                                   ('slow_write', 'c', 12000, ('failed', 'setData /'))):
        text = (SCENARIOS / f'{scenario}.scn').read_text()
        Path('strict.scn').write_text(re.sub('(?m)^cluster .*', r'\g<0> config="terrarium.strictLeases=true"', text))
        found = worse('strict.scn', drivers()[driver], timeout_ms, code=1)
        check(drawback in found, f'{drawback} is not in {found}')


def against():
    for driver in drivers().values():
        for scenario, timeout_ms in (('idle_watcher', 30000), ('slow_write', 12000), ('leader_killed', 12000),
                                     ('steady', 6000)):
            expect(f'{scenario} with {driver}', worse(SCENARIOS / f'{scenario}.scn', driver, timeout_ms, code=0), [])


def without_digests():
    sim('run', '--strict', SCENARIOS / 'history_without_digests.scn', '--program', 'servers=apache:3.5.7')


main([failover, lost_pages, worlds, shutdown, read_back, planted, two_holders, checks_on, lost_write, shut_out,
      saved_mixed_worlds, mixed_worlds, against_worse_server, against, without_digests])
