#!/usr/bin/env python3
"""Tests aimed worlds, their events and words, and the bounds of calibration. usage: aimed.py PROGRAM [CHECK...]"""
import os
import re
from pathlib import Path

from harness import HERE, PYTHON, execute, main, objects, script, sim
from support.checks import check, expect, expect_text

FILES = '''import mmap, os, sys, time
os.chdir(sys.argv[2])
print('found', sorted((name, open(name).read()[:1]) for name in os.listdir()), flush=True)
while True:
    time.sleep(1)
    with open('table', 'w+b') as file:
        file.truncate(4096)
        mmap.mmap(file.fileno(), 4096)[0] = ord('x')
    time.sleep(0.1)
    os.remove('table')
'''
TRACES = '''import os, sys, time
log = os.open(sys.argv[2] + '/log', os.O_WRONLY | os.O_APPEND | os.O_CREAT)
print('failed', 'started again', 'with a banner', sep='\\n', flush=True)
while True:
    time.sleep(1)
    print('failed', *(f'at frame {name}' for name in 'abcdefgh'), sep='\\n', flush=True)
    os.write(log, b'x')
    print('after a write', flush=True)
    time.sleep(0.1)
    print('after a pause', flush=True)
'''
UNDECIDED = 5  # no operation has succeeded
SERVER = 'cluster programs nodes=1\nwarmup 1s optional\nnever expect printed all "BUG"\n'


def store():
    execute('cc', '-O1', '-o', 'store', HERE / 'verdicts/store.c')
    return '--program', 'node=./store {id} {data}', '--program', 'client=./store'


def python_service(server):
    return ('--program', f'node={PYTHON} -IS {HERE}/clients/{server}',
            '--program', f'client={PYTHON} -IS {HERE}/clients/service.py client')


def search(*words):
    return objects(sim('fuzz', 'base.scn', *words, '--json'))[-1]['search']


def file_events():
    for event, found in (('resizes table', "('table', '')"), ('resizes table, 2nd', r"('table', '\x00')"),
                         ('stores tab*', "('table', 'x')"), ('removes', '')):
        Path('test.scn').write_text(f'cluster programs nodes=1\non n1 {event}\n crash n1 for 10ms\nat +500ms end\n')
        output = sim('run', 'test.scn', '--program', f'node={script(FILES)}', '--trace', 'messages')
        expect(event, re.findall(r'found \[(.*)\]', output.replace('\\\\', '\\'))[-1], found)
        expect_text(event, output, r' 1\.\d+ +n1 +crash')


def pairs():
    Path('base.scn').write_text(SERVER)
    words = '--program', f'node={script(FILES)}', '--profile', 'crash'
    result = search(*words, '--seeds', 3)
    tried = {event['event']: event['tried'] for event in result['events']}
    for event in 'resizes "table"', 'stores "table"', 'removes "table"':
        expect(event, tried[event], {'kill': True, 'power': True})
    output = sim('fuzz', 'base.scn', *words, '--seeds', 4, '--probes')
    expect_text('the table', output, r'(?s)faults  kill power event\n.* x +\. ')
    expect_text('the verdict', output, rf'tested: .*; {400 // result["pairs"]} % of the {result["pairs"]} pairs')
    expect('without power losses', 2 * search(*words, '--seeds', 4, '--omit', 'power')['pairs'], result['pairs'])


def even_coverage():
    """Successive worlds aim at every pair before they repeat one."""
    Path('base.scn').write_text('cluster programs service=kv\n')
    words = *store(), '--profile', 'network'
    count = search(*words, '--seeds', 4)['pairs']
    text = ''.join(sim('fuzz', 'base.scn', *words, '--print', '--seeds', seed) for seed in (11, 12, 13, 15))
    aimed = re.findall(r'as Hit (.*) within .*\n +(\w+)', text)
    expect('the different pairs', len(set(aimed[:count])), count)
    check(('opens to clients', 'break') in aimed, f'no world aims at a connection: {aimed}')


def stack_traces():
    """Lines that are printed together add one kind of event, however often they recur."""
    Path('base.scn').write_text(SERVER)
    events = search('--program', f'node={script(TRACES)}', '--profile', 'crash', '--seeds', 4)['events']
    expect('the lines', [event['event'][8:-1] for event in events if event['event'].startswith('prints')],
           ['failed', 'after a write', 'after a pause', 'started again'])


def lines_come_last():
    Path('base.scn').write_text(SERVER)
    words = '--program', f'node={script(TRACES)}', '--profile', 'crash', '--print', '--seeds'
    aimed = re.findall(r'as Hit (\w+) (".*")', ''.join(sim('fuzz', 'base.scn', *words, seed) for seed in (3, 4)))
    expect('the order', [verb for verb, _ in aimed[:10]], 2 * ['appends'] + 8 * ['prints'])


def trickle():
    def acknowledged(lines, code=0):
        Path('test.scn').write_text(f'cluster programs service=kv\nworkload clients=3 keys=4 from=1s\n{lines}\n'
                                    'at +3s end')
        return objects(sim('run', 'test.scn', *programs, '--json', code=code))[0]['workload']['acknowledged']

    programs = store()
    start = 'at 500ms trickle writes=2 reads=3'
    expect('single operations', acknowledged(f'{start}\nwithin 1s expect trickled'), 5)
    expect('with retries', acknowledged(f'at 400ms crash all for 6s\n{start}\nwithin 9s expect trickled'), 5)
    expect('at one server', acknowledged(f'at 400ms crash n2\n{start} via=n2\nwithin 20s expect trickled',
                                         UNDECIDED), 0)
    acknowledged(f'at 400ms crash all\n{start}\nwithin 9s expect trickled', code=1)
    check(acknowledged(f'{start}\nat +1s rush 1') > 20, '`rush` must resume the workload')


def own_workload():
    """After a disk error, a client reads back a single server, unless that would overrule the user's workload."""
    programs = store()
    for options, reads_back in ('keys=2', True), ('reads=90%', False), ('from=1s', False), ('until=5s', False):
        Path('base.scn').write_text(f'cluster programs nodes=1 service=kv\nworkload clients=2 {options}\n')
        text = sim('fuzz', 'base.scn', *programs, '--print', '--seeds', 12)
        expect_text('an aimed error', text, 'fail-fsync Hit')
        expect(options, 'trickle reads=' in text, reads_back)


def after_errors():
    """A restart follows some aimed errors. More writes follow the others, most of which are late."""
    Path('base.scn').write_text('cluster programs nodes=1 service=kv\n')
    words = *store(), '--profile', 'disk', '--print', '--seeds'
    text = ''.join(sim('fuzz', 'base.scn', *words, seed) for seed in (4, 5, 12, 13, 20, 21))
    attempts = [part for part in text.split('all as Hit') if re.match(r'.*\n +(eio|full|fail-fsync) Hit', part)]
    late = [part for part in attempts if re.match(r'.*\n.* late=.*\n.* rush ', part)]
    restarts = [part for part in attempts if 'crash Hit' in part]
    check(min(len(late), len(restarts)) >= len(attempts) / 5 > 0, f'{len(late)}, {len(restarts)} of {len(attempts)}')
    expect('late errors with a restart', set(late) & set(restarts), set())


def growth():
    """The file is extended only for more keys than other worlds have."""
    def fuzz(mode, seed, *words, code=0):
        return sim('fuzz', 'base.scn', *python_service(f'slots.py {{data}} {mode}'), '--profile', 'crash', '--plain',
                   '--seeds', seed, *words, code=code)

    Path('base.scn').write_text('cluster programs nodes=1 service=kv\n')
    found = next((seed for seed in range(14, 100, 16) if 'too short' in fuzz('buggy', seed, code=(0, 1))), None)
    check(found, 'no world with growth has found the bug')
    fuzz('correct', found)
    check('keys=64' not in fuzz('correct', found, '--print', '--omit', 'growth'), '--omit must remove the growth')


def lasting_hold():
    def fuzz(mode, *words, code=0):
        return sim('fuzz', 'base.scn', *python_service(f'majority.py {{name}} {mode}'), '--profile', 'network',
                   '--plain', '--seeds', 4, *words, code=code)

    Path('base.scn').write_text('cluster programs service=g-set survives=1 recovery=10s\n')
    expect_text('the finding', fuzz('keeps', code=1), r'after\s+10\s+minutes\s+to\s+replace')
    fuzz('redials')
    fuzz('user-timeout')
    fuzz('keeps', '--omit', 'lasting-hold')
    check('lasting\n' not in fuzz('keeps', '--print', '--omit', 'hold'), '--omit hold must remove it too')


def time_to_notice():
    """Linux gives up on these connections after 15 minutes."""
    def run(lines, recovery='10s', code=0):
        Path('test.scn').write_text(f'cluster programs service=g-set survives=1 recovery={recovery}\n'
                                    f'workload clients=1 every=10s route=leader\nat 0s c1 add 1 via=n2\n'
                                    f'at 1s c1 add 2 via=n3\nat 30s crash n1\n{lines}\nrun 17m\n')
        return sim('run', 'test.scn', *python_service('majority.py {name} keeps'), code=code)

    expect_text('a later fault', run('at 40s hold n2 <-> n3 lasting\nat 2m break n1 <-> c1', code=1),
                r'since (720s|12m), after 10 minutes')
    run('at 40s hold n2 <-> n3 lasting', recovery='6m')
    run('at 40s hold n2 <-> n3\n hold n2 <-> n3 lasting')


def walk():
    """n1 has all data, so the calibration measures a failover only if another node claims to lead."""
    Path('base.scn').write_text('cluster programs service=kv survives=1 leader=leads\n')
    words = *store(), '--program', 'n3=sh -c "echo leads; exec ./store 3 {data}"', '--omit', 'cut,pause', '--seeds', 3
    text = sim('fuzz', 'base.scn', *words, '--print')
    majorities = set(re.findall(r'start (n\d)\n +start (n\d)', text))
    check(len(majorities) == 3 and 'await trickled' in text and not re.search(r'\b(cut|isolate)\b', text), text)


def costly_starts():
    """Only the reads of a host's file differ, which take no simulated time."""
    def lines(reads, seed):
        server = f"sh -c 'dd if=/dev/zero of=/dev/null count={reads} status=none; exec ./store {{id}} {{data}}'"
        return sim('fuzz', 'base.scn', '--program', f'node={server}', *client, '--profile', 'crash', '--print',
                   '--seeds', seed).splitlines()[1:]

    client = store()[2:]
    Path('base.scn').write_text('cluster programs nodes=1 service=kv\n')
    expect('a few more calls', lines(30, 2), lines(1, 2))
    check(len(lines(2000, 7)) < len(lines(1, 10)) / 2, 'a mixed world must be much shorter')
    check(not any(' as Hit ' in line for line in lines(1, 1)), 'the first world of a cheap server is aimed')
    check(any(' as Hit ' in line for line in lines(2000, 1)), 'the first world of a costly server is not aimed')
    cheap = sum(len(lines(1, seed)) for seed in range(1, 40, 8))
    costly = sum(len(lines(2000, seed)) for seed in range(6, 40, 8))
    check(costly < 0.8 * cheap, f'scattered worlds have {costly} lines instead of {cheap}')


def large_values():
    client = script('import sys\nprint(input(), file=sys.stderr)\nsys.stdin.read()')
    for option, code in ('bytes=2000', UNDECIDED), ('', 1):
        Path('test.scn').write_text(f'cluster programs nodes=1 service=kv\nworkload clients=1 {option}\n'
                                    'within 1s expect printed c1 "\\"bytes\\":2000"\nat +0s end\n')
        sim('run', 'test.scn', '--program', 'node=sleep 9', '--program', f'client={client}', code=code)


def cached_calibration():
    """The command names neither the file that the server reads, nor the one that it looks for."""
    def calibrate():
        result = search('--program', 'node=sh server/run', '--profile', 'crash', '--seeds', 4)
        return result['calibration_cpu_seconds'] > 0, [event['event'] for event in result['events']]

    os.environ['XDG_CACHE_HOME'] = str(Path('cache').resolve())
    Path('base.scn').write_text(SERVER)
    Path('server').mkdir()
    Path('server/run').write_text('cat server/words; sleep 0.1; cat server/more 2>/dev/null; exec sleep 9999')
    for file, text, events in ('words', 'first', ['first']), ('words', 'other', ['other']), \
            ('more', 'further', ['other', 'further']):
        Path('server', file).write_text(f'{text}\n')
        for runs in True, False:
            expect(text, calibrate(), (runs, [f'prints "{event}"' for event in events]))
    for entry in Path('cache/terrarium/calibration').iterdir():
        entry.write_bytes(entry.read_bytes().replace(b'other', b'OTHER'))
    expect('a damaged cache', calibrate(), (True, ['prints "other"', 'prints "further"']))
    os.environ['XDG_CACHE_HOME'] = '/dev/null'
    expect('no cache', calibrate()[0], True)
    del os.environ['XDG_CACHE_HOME']


def flood():
    Path('base.scn').write_text(SERVER)
    noisy = f'''node={PYTHON} -IS -c "import time\nwhile True: print('noise\\n' * 500); time.sleep(0.01)"'''
    expect_text('the warning', sim('fuzz', 'base.scn', '--program', noisy, '--omit', 'cut,pause', '--print',
                                   '--seeds', 2), 'a calibration run was stopped after 100000 events')


main([file_events, pairs, even_coverage, stack_traces, lines_come_last, trickle, own_workload, walk, costly_starts,
      large_values, cached_calibration, flood, after_errors, growth, lasting_hold, time_to_notice])
