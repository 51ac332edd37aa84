#!/usr/bin/env python3
"""Tests calibration, dense worlds and their words. usage: dense.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import HERE, PYTHON, main, objects, script, sim
from support.checks import check, expect, expect_text

CLUSTER = 'cluster maelstrom workload=echo durable=yes leader="takes over" recovery=10s'
CALIBRATION_SEEDS = 1000000000000001, 1000000000000002
FRONT = f'{PYTHON} -IS {HERE}/clients/front.py'


def node(mode=''):
    return '--program', f'node={PYTHON} -IS {HERE}/clients/takeover.py {{data}} {mode}'


def fuzz(*words, more='', mode='', code=0):
    Path('base.scn').write_text(f'{CLUSTER} {more}\n')
    return sim('fuzz', 'base.scn', *node(mode), *words, code=code)


def world(seed, *words, **options):
    return fuzz('--print', '--seeds', seed, *words, **options).split('\n', 1)[1]


def run(lines, *words, mode='', code=0):
    Path('test.scn').write_text(f'{CLUSTER} {lines}\n')
    return sim('run', 'test.scn', *node(mode), *words, code=code)


def calibration():
    search = objects(fuzz('--seeds', '2..4', '--json'))[-1]['search']
    check(1500 < search['failover_ms'] < 4000, f'the nodes wait for two seconds: {search}')
    events = {event['event']: event['faults'] for event in search['events']}
    for event in 'appends "state-*.tmp"', 'replaces "state"', 'prints "takes over, as"', 'sends any to all':
        check(event in events, f'{event} is not among {events}')
    check(0 < search['long_outages'] < search['outages'] and search['leader_changes'] > 2, str(search))
    check(sum(events.values()) > 5, f'few triggers have fired: {events}')
    expect_text('no failover', fuzz('--seeds', 2, '--profile', 'network', '--probes', mode='rigid'),
                r'(?s)no failover could be measured.* 1 run,.*faults were injected at \d+ of.*add survives=1')
    check('calibration' not in fuzz('--seeds', '1..2', '--omit', 'episode', '--probes'),
          'scattered worlds need no calibration')


def profiles():
    for words, absent in ((('--profile', 'network'), r'crash|pause|stuck|skew'), (('--omit', 'power'), 'power|disk='),
                          (('--profile', 'crash'), 'cut|isolate|partition'), (('--omit', 'event'), '(?m)^(on|before)')):
        for seed in (*CALIBRATION_SEEDS, 2):
            text = world(seed, *words, more='survives=1')
            check(not re.search(absent, text), f'{words} must exclude {absent}:\n{text}')
    check(any(int(ms) >= 60000 for ms in re.findall(r'at \+(\d+)ms', world(8))), 'seed 8 has a long outage')


def kinds_in_help():
    """These clusters cannot run without a program, so naming one does not change their kinds of faults."""
    for guest in 'programs', 'maelstrom':
        without, given = (sim('fuzz', '--guest', guest, *words, '--help') for words in ((), node()))
        expect(f'the help of {guest}', without, given)
        expect_text('a kind that only programs get', without, r'\bepisode\b')


def shapes():
    """The worlds of any cluster are valid. These servers only print, so their worlds are cheap."""
    chatter = 'sh -c "while echo leads now; do sleep 2; done"'
    for cluster, seeds in (('nodes=1', 8), ('nodes=2 leader="leads"', 4), ('nodes=5 groups=guard:2', 4)):
        Path('base.scn').write_bytes(f'\ufeffcluster programs {cluster}\r\nwarmup 1s optional  # idle\r\n'
                                     'never expect printed all "BUG"\r\n'.encode())
        groups = ('--program', 'guard=sleep 9999') if 'guard' in cluster else ()
        output = sim('fuzz', 'base.scn', '--seeds', f'2..{seeds}', '--program', f'node={chatter}', '--probes', *groups)
        check('in the line' not in output and ' 0 cut short' in output, output)
        expect_text(cluster, output, r'outages: [1-9]')


def same_worlds():
    def sizes(output):
        return [(line['seed'], line['events']) for line in objects(output) if 'verdict' in line]

    def search(output):
        return {**objects(output)[-1]['search'], 'calibration_cpu_seconds': 0}

    whole = fuzz('--seeds', '1..2', '--json', '--jobs', 2)
    shards = ''.join(fuzz('--seeds', '1..2', '--json', '--jobs', 1, '--shard', f'{nth}/2') for nth in range(2))
    expect('shards', sizes(shards), sizes(whole))
    Path('shards.json').write_text(shards)
    expect('the merged summary', search(sim('fuzz', '--merge', 'shards.json', '--json')), search(whole))
    Path('world.scn').write_text(world(2))
    expect('the printed world', sizes(sim('run', 'world.scn', *node(), '--seed', 2, '--json')), sizes(whole)[1:])


def survives():
    def outage(fault, option='survives=1', **options):
        return run(f'{option}\nworkload clients=1\nat 1s {fault}\nrun 30s', **options)

    for fault in 'crash n1', 'isolate n1':
        outage(fault)
        expect_text(fault, outage(fault, mode='rigid', code=1), r'only n1 has been down or cut off \(survives=1\)')
    outage('crash n1', option='', mode='rigid')
    quick = 'survives=1 timeout=50ms\nworkload clients=1 every={}\nat 9s crash n1 for 25s\nrun 45s'
    expect_text('quick failures', run(quick.format('300ms'), mode='curt', code=1), 'only n1 has been down')
    run(quick.format('4s'), mode='curt')
    for excused in ('crash {n1, n2}', 'pause n1', 'cut n1 <-> {n2, c1}', 'crash n1\n cut c1 -> n2',
                    'crash n1\n jump n2 +1m', 'crash n1 for 8s'):
        outage(excused, mode='rigid')
    expect_text('too many', outage('crash n1', option='survives=3', code=2), 'less than the number of nodes')
    expect_text('a search', fuzz('--seeds', '2..3', '--strict', '--probes', more='survives=1'), 'survives: in 2 worlds')
    expect_text('only pauses', fuzz('--seeds', 2, '--profile', 'clock', more='survives=1'), 'survives: no world has')
    found = objects(fuzz('--seeds', '2..8', '--findings', 1, '--json', more='survives=1', mode='rigid', code=1))
    expect('the check', found[-1]['findings'][0]['check'], 'responsive')
    check(found[-2]['sim_seconds'] < found[-2]['story']['at'] + 1, f'the world has idled: {found[-2]}')


def failed_calibration():
    """The world is over before the first outage of a calibration run."""
    lines = '\nrun 400ms\nnever expect n1 is down from 7s'
    words = '--seeds', '2..3', '--profile', 'crash', '--omit', 'event', '--plain'
    expect_text('the finding', fuzz(*words, '--findings', 1, more=lines, code=1),
                f'(?s)a calibration run has a finding:\nseed {CALIBRATION_SEEDS[0]} violates.*'
                'FAILED: a calibration run has a finding\ntested: only the calibration')
    fuzz(*words, '--shard', '1/2', more=lines)
    fuzz('--seeds', CALIBRATION_SEEDS[0], '--plain', more=lines, code=1)


def frequent_bug():
    """Every run fails in its first seconds. The calibration must still measure, and no world is cut short."""
    lines = '\nnever expect n1 is up from 1500ms'
    output = fuzz('--seeds', '1..2', '--plain', '--probes', '--profile', 'network', more=lines, code=1)
    expect_text('the calibration', output, r'a failover takes \d')
    check('warning' not in output, output)


def one_fault_of_a_role():
    lines = '\nworkload clients=1\non all appends\n crash all for 1s\nat +2s\nwithin 1s expect n1 is down'
    faults = objects(run(lines, '--json', code=1))[0]['findings'][0]['story']['faults']
    expect('the faults', [fault['text'] for fault in faults], ['crash all for 1s, on all appends'])


def rare_event():
    finding = objects(fuzz('--seeds', '2..4', '--profile', 'crash', '--findings', 1, '--save', 'found', '--json',
                           mode='fragile', code=1))[-1]['findings'][0]
    lines = re.findall(r'(?m)^[^#\n].*', Path(finding['file']).read_text())
    check(len(lines) <= 10, 'the finding is long:\n' + '\n'.join(lines))
    sim('run', finding['file'], *node('fragile'), code=1)
    sim('run', finding['file'], '--nearby', 0, *node())


def own_fuzz_line():
    for seed in 1, 2:
        text = world(seed, '--profile', 'network', more='\nfuzz pause=1 pause-for=40s delay=3ms  # long pauses')
        expect_text('the line', text, r'fuzz +pause=1 pause-for=40s delay=3ms sync=')
        Path('world.scn').write_text(text)
        timeline = sim('run', 'world.scn', *node(), '--seed', seed)
        paused, resumed = (float(re.search(rf'([\d.]+) +n\d +{word}', timeline)[1])
                           for word in ('pause', 'end of pause'))
        expect('the pause', round(resumed - paused, 3), 40)


def no_idling():
    """A server that never answers ends the world long before the deadline of `verified`."""
    Path('test.scn').write_text('cluster maelstrom nodes=1 workload=echo recovery=10s watchdog=on\nclient c1\n'
                                'at 1s verify\nwithin 210s expect verified\n')
    result = objects(sim('run', 'test.scn', '--program', 'node=sleep 999', '--json', code=3))[0]
    check(40 < result['sim_seconds'] < 43, f'the recovery time and its margin are 40 s: {result}')


def waits():
    lines = '\nworkload clients=1\non n1 {} within 3s\n crash n3\nat +0s crash n2\nat +5s\nfinally expect n3 is {}'
    expect_text('no event', run(lines.format('appends "state-*.log"', 'up')), r' 3\.000000 +n2 +crash')
    run(lines.format('appends "st*-*.tmp"', 'down'))
    run(lines.format('appends', 'up').replace('3s', '1ms'))
    expect_text('no time', run('\non n1 crashes within 0s', code=2), 'a time above 0')
    lines = '\nworkload clients=1\nat 1s crash n1\nwithin {} expect progressed writes=3'
    run(lines.format('6s'))
    expect_text('no progress', run(lines.format('1s'), code=1), '0 writes have been acknowledged')


def aimed_clients():
    """Only n1 has the data. The second client reads at the server that is cut off, and the others avoid it."""
    Path('test.scn').write_text('cluster programs service=kv\nworkload clients=3 route=aimed from=1s\n'
                                'at 500ms cut n2 <-> all\n crash n3\nrun 3s\nnever expect c1 is down\n'
                                'whenever optional {c1, c3} sends any to n2\n crash c1\non c2 sends any to n2\n')
    sim('run', 'test.scn', '--program', f'node={FRONT} server {{name}} {{data}}', '--program', f'client={FRONT} client')


def loading():
    """The start script writes a file without an fsync."""
    programs = ('--program', f'node=sh -c "cat {{data}}/id; echo kept >{{data}}/id; exec {FRONT} server n1 {{data}}"',
                '--program', f'client={FRONT} client')
    for load, code, least in (30, 0, 30), (0, 1, 1):
        Path('test.scn').write_text(f'cluster programs nodes=1 service=kv\nworkload clients=1 reads=0% load={load}\n'
                                    'warmup 2s\nat 0s isolate c1\n crash n1 disk=lose-unsynced for 1ms\n'
                                    'within 1s expect printed n1 "kept"\n')
        result = objects(sim('run', 'test.scn', *programs, '--json', code=(code, 5)))[0]
        expect(f'load={load}', (result['exit'] == 1, result['workload']['acknowledged']), (code == 1, least))


def zookeeper_applications():
    """The application prints a line each second, which the calibration must list as an event."""
    source = 'import time\nwhile True:\n    time.sleep(1)\n    print("still working", flush=True)'
    app = '--program', 'app=' + script(source)
    Path('base.scn').write_text('never expect printed clients "BUG"\nwarmup 1s optional\nrun 40s\n')
    search = objects(sim('fuzz', 'base.scn', *app, '--seeds', '2..3', '--json', '--plain'))[-1]['search']
    events = {event['event']: event['faults'] for event in search['events']}
    check(events['prints "still working"'] > 0 and search['failover_ms'] > 0 and search['outages'] > 0, str(search))
    text = ''.join(sim('fuzz', 'base.scn', *app, '--seeds', seed, '--print') for seed in (2, 3))
    excluded = re.search(r'.*(power|disk=|skew|drift|freeze-clock|eio|fail-fsync|prints.*\n +crash Struck).*', text)
    check(not excluded, f'an application cannot take {excluded}')
    output = sim('fuzz', 'base.scn', *app, '--seeds', 2, '--omit', 'episode', '--probes')
    check('calibration' not in output and '--omit:' not in output, f'scattered worlds need no calibration: {output}')


main([calibration, profiles, kinds_in_help,
      shapes, same_worlds, survives, failed_calibration, rare_event, own_fuzz_line, no_idling,
      waits, aimed_clients, loading, frequent_bug, one_fault_of_a_role, zookeeper_applications])
