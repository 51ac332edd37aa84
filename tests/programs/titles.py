#!/usr/bin/env python3
"""Tests that a finding and its title name the true cause. usage: titles.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import HERE, execute, main, objects, sim
from support.checks import check, expect, expect_text

CLUSTER = 'cluster programs nodes=1 service=kv recovery=5s'
LOST_SYNC = 'after losing the data of a failed fsync'
READ_ONLY = 'writes are refused after a disk error; clients get "the database is read-only"'
# The two bugs of a pair violate the same check. Those of the first two pairs also have the same title.
PAIRS = [('responsive', 'deadlock', 'slot-leak'), ('linearizable', 'no-sync', 'unchecked-write'),
         ('responsive', 'lock-file', 'read-only'), ('responsive', 'torn-loop', 'clock-wait'),
         ('linearizable', 'sync-again', 'no-folder-sync'), ('program-exit', 'leftover', 'torn-exit')]


def store(*bugs):
    """The options that run two_bugs.c with these bugs."""
    if not Path('store').exists():
        execute('cc', '-static', '-w', '-o', 'store', HERE / 'two_bugs.c')
    return '--program', f'node=./store {{data}} {" ".join(bugs)}', '--program', 'client=./store'


def run(lines, *words):
    """The printed report of a failing run, and its story."""
    Path('test.scn').write_text(lines + '\n')
    return (sim('run', 'test.scn', '--quiet', *words, code=1),
            objects(sim('run', 'test.scn', '--json', *words, code=1))[0]['findings'][0]['story'])


def shell(script):
    Path('node.sh').write_text(script + '\n')
    return '--program', 'node=sh node.sh {data}'


def outages():
    def outage(fault, bug):
        return run(f'{CLUSTER}\nworkload clients=1 every=200ms\nat 2s {fault}\nat 4s verify\nwithin 1m expect verified',
                   *store(bug))

    report, story = outage('full n1 for 1s', 'read-only')
    expect_text('a reply', report, r'n1 replied with the error "the database is read-only" \(\d+ times\)')
    expect('its title', (story['cause'], story['process']), (READ_ONLY, 'n1'))
    expect_text('its note', story['note'], 'list "writes are refused after a disk error" in the file of --known')
    report, story = outage('full n1 for 1s', 'deadlock')
    check('no reply from n1 in time' in report and 'replied' not in report, report)
    expect('a silent hang', story['cause'], 'requests time out')
    report, story = outage('jump n1 -1h', 'clock-wait')
    expect('a loud hang', story['cause'],
           'requests time out; the log repeats "the clock is N s away from the last write"')
    expect_text('its line', report, r'throughout the outage:\n.* n1  the clock is \d+ s away.*\[\d times\]')


def server_of_outage():
    node = r'''while read -r line; do
        id=${line#*msg_id\":}; src=${line#*src\":}; body='"error","code":11,"text":"busy"'
        case $line in *\"init\"*) body='"init_ok"';; *c2*) body='"write_ok"';; esac
        echo "{\"dest\":${src%%[,\}]*},\"body\":{\"in_reply_to\":${id%%[,\}]*},\"type\":$body}}"
    done'''
    report, story = run('cluster maelstrom nodes=2 workload=lin-kv recovery=5s\nclient c1\nclient c2\n'
                        'at 100ms restart n2\nevery 1s c2 put k1 1 via=n2\nat 1s c1 put k2 1 times=9\nrun 30s',
                        *shell(node))
    expect('the server without a success', (story['process'], story['cause']), ('n1', 'clients get "busy"'))
    expect_text('the other one', report, r'n2 replied with the error "busy" \(\d+ times, but it has served')


def failed_fsyncs():
    def lose(lines, bug):
        return run(f'{CLUSTER} watchdog=on\nclient c1\nat 1s fail-fsync n1 for 500ms\n{lines}\n'
                   'at 20s crash n1 disk=lose-unsynced for 50ms\nat 21s c1 get k1\nrun 22s', *store(bug))

    report, story = lose('at 1s restart n1\nat 17s freeze-clock n1 for 1s\nat 19s c1 put k1 2', 'no-sync')
    expect_text('the message agrees with the title', story['what'], '^linearizable: lost write: ')
    check(not re.search(r'--omit|leave it out', report) and story['cause'] == '', report)
    report, story = lose('at 19s fail-fsync n1 for 50ms\nat 19s c1 put k1 2', 'sync-again')
    expect('an observed loss', (story['cause'], re.findall(r'--omit (\S+)', report)), (LOST_SYNC, ['fail-fsync']))
    for use, cause in ('true', ''), ('cat log', '; ' + LOST_SYNC), ('echo new >log; sleep 0.1; cat log', ''):
        node = f'cd $1; [ -e log ] && {{ ({use}) >/dev/null; echo bad; exit 1; }}\n' \
               'echo a >log; sync log .; sleep 2; echo b >>log; sync log; exec sleep 99'
        _, story = run('cluster programs nodes=1 watchdog=on recovery=1s\nat 1s fail-fsync n1 for 2s\n'
                       'at 4s crash n1 power for 1s\nrun 30s', *shell(node))
        expect(f'the title after `{use}`', story['cause'], 'bad' + cause)


def guessed_cause():
    """Only the second server needs the failed fsync. Neither needs the disk error, which meets no call."""
    Path('long.scn').write_text('cluster programs nodes=1 watchdog=on recovery=1s\nwarmup 0s\n'
                                'at 1s fail-fsync n1 for 2s\n'
                                'at +2500ms eio n1 for 10ms\nat +500ms crash n1 power for 1s\nrun 30s\n')
    for is_bad, needed in ('cat log', False), ('! grep b log', True):
        node = shell(f'cd $1; [ -e log ] && {{ {is_bad} >/dev/null && {{ echo bad; exit 1; }}; exec sleep 99; }}\n'
                     'echo a >log; sync log .; sleep 2; echo b >>log; sync log; exec sleep 99')
        expect_text('the first title', sim('run', 'long.scn', '--json', *node, code=1), LOST_SYNC)
        text = sim('shrink', 'long.scn', '--jobs', 1, *node)
        expect(f'the title and the faults of\n{text}', (LOST_SYNC in text, 'fail-fsync n1' in text, 'eio' in text),
               (needed, needed, False))
        report = sim('fuzz', 'long.scn', '--profile', 'quiet', '--seeds', '1..1', '--findings', 1, '--jobs', 1,
                     '--save', needed, *node, code=1)
        expect(f'the advice of\n{report}', (LOST_SYNC in report, 'fault model' in report), (needed, needed))
        expect_text('the reported world', next(Path(str(needed)).glob('*.reported')).read_text(), LOST_SYNC)


def build_paths():
    Path('base.scn').write_text('cluster programs nodes=1\n')
    words = 'fuzz', 'base.scn', '--profile', 'crash', '--seeds', '1..1', '--plain', '--findings', 1
    node = shell('sleep 1; echo "fatal: /home/ann/db/log.c: GET /api/orders"; kill -ABRT $$')
    expect_text('the title', sim(*words, *node, code=1), r'violates program-exit: fatal: log\.c: GET /api/orders')
    Path('known').write_text('program-exit: fatal: log.c')
    check('violates' not in sim(*words, '--known', 'known', *node, code=(2, 3)), 'the entry does not match')
    source = '/home/ann/' + 'folder/' * 16 + 'state.rs'
    panic = f"thread 'main' panicked at {source}:6:1:\nassertion failed: after >= before"
    node = shell(f'sleep 1; echo "{panic}" >&2; kill -ABRT $$')
    expect_text('a long path', sim(*words, *node, code=1),
                r'violates .* state\.rs:N: assertion failed: after >= before \(top frame: state\.rs:6:1\)')


def unreliable_network():
    lines = f'{CLUSTER}\nworkload clients=1 every=50ms\nnever expect printed n1 "BUG"\nrun 9s\nfuzz seeds=1 '
    Path('late.sh').write_text('(sleep 8; echo BUG) & exec ./store $1')
    programs = '--seed', 1, '--program', 'node=sh late.sh {data}', *store()[2:]
    expect_text('lost messages', run(lines + 'lose=8%', *programs)[0], r'unreliable from the start \(lose=8%\)')
    expect_text('only delays', run(lines + 'delay=1ms..2ms', *programs)[0], 'faults before it: none')


def routine_lines():
    lines = 'cluster programs nodes=1 watchdog=on recovery=1s\nat 5s crash n1 for 1s\nrun 30s'
    node = ('echo "# Warning: unable to bind socket, errno: 97"; seq -f "banner %%g" 12\n'
            '[ -e $1/began ] && { %s; exit 1; }; : >$1/began; exec sleep 999')
    report, _ = run(lines, *shell(node % 'echo "error: no journal"; seq 9; echo "the last words"'))
    expect_text('the last line', report, r'(?s)>.* error: no journal.* the last words')
    words = shell(node % 'echo "# Bad file format"')
    report, story = run(lines, *words)
    expect('the cause', story['cause'], 'Bad file format')
    check('unable to bind' not in report, report)
    Path('test.scn').write_text(lines + '\nwarmup 0s\n')
    for entry, code in ('Warning: unable to bind socket', 1), ('Bad file format', 3):
        Path('known').write_text(f'program-exit: {entry}\n')
        sim('fuzz', 'test.scn', '--profile', 'quiet', '--seeds', '1..1', '--known', 'known', *words, code=code)


def gravest_anomaly():
    steps = '[:r 1 nil] [:append 2 10]', '[:r 2 nil] [:append 1 20]', '[:append 2 30]', '[:r 1 [20]] [:r 2 [30]]'
    Path('lost.edn').write_text(''.join(f'{{:type :{kind}, :f :txn, :process 0, :value [{step}]}}\n'
                                        for step in steps for kind in ('invoke', 'ok')))
    for level in 'strong-read-committed', 'strong-session-serializable', 'strong-serializable':
        expect_text(level, sim('check', '--isolation', level, 'lost.edn', code=1), r'isolated: G0-.*\(lost write\)')
    expect_text('no order', sim('check', '--isolation', 'serializable', 'lost.edn', code=1), 'isolated: G2-item')


def history_files():
    Path('stale.json').write_text('[{"index":0,"process":0,"type":"invoke","value":[["append",1,5]]},\n'
                                  '{"index":1,"process":0,"type":"ok","value":[["append",1,5]]},\n'
                                  '{"index":2,"process":1,"type":"invoke","value":[["r",1,null]]},\n'
                                  '{"index":3,"process":1,"type":"ok","value":[["r",1,[]]]}]\n')
    expect_text('no member f', sim('check', '--isolation', 'strong-serializable', 'stale.json', code=1), 'G-single')
    for text in '', '[]\n', '\ufeff \r\n':
        Path('empty').write_text(text)
        for words in (), ('--isolation', 'serializable'):
            expect_text(repr(text), sim('check', *words, 'empty', code=2), 'the history has no operations')


def plain_faults():
    report, story = run('cluster programs nodes=3\nat 500ms crash {n2, n3} for 0s\non any appends *\n'
                        ' crash self disk=lose-unsynced for 5s\nwithin 100ms expect n1 is up',
                        *shell('sleep 1; echo x >$1/wal; exec sleep 99'))
    expect('the faults', re.findall(r'(?m)^[ >]+\d\.\d+  (.*)', report),
           ['kill -9 of {n2, n3} (down for 1us)', 'power loss of n1 (down for 5s), just after n1 writes to a file'])
    expect_text('JSON has the words of the file', story['faults'][1]['text'], '^crash self disk=lose-unsynced')
    Path('test.scn').write_text('cluster zookeeper voters=3\nat 2s crash s1 for 0s\nwithin 5s expect s1 is up\nrun 4s')
    check('no effect' not in sim('run', 'test.scn'), 'a crash without a downtime has an effect')


def search(bugs, seeds, *words):
    """The number of findings with each title."""
    Path('base.scn').write_text(f'{CLUSTER}\nworkload clients=2 keys=2 every=200ms\n')
    output = sim('fuzz', 'base.scn', '--seeds', seeds, '--jobs', 1, *store(*bugs), *words, code=(0, 1))
    return {title: int(count) for count, title in re.findall(r'(?m)^ +(\d+)  (.*) \(first: seed', output)}


def bugs_shown(file, bugs):
    """The bug that alone gives the file's finding. If both do, the time of the finding decides."""
    def finding(*chosen):
        found = objects(sim('run', file, '--nearby', 0, '--json', *store(*chosen), code=(0, 1)))[0]['findings']
        return [found[0]['story'][member] for member in ('kind', 'cause', 'at')] if found else []

    both = finding(*bugs)
    check(both, f'{file} passes')
    alone = {bug: finding(bug) for bug in bugs}
    same = {bug for bug in bugs if alone[bug][:2] == both[:2]}
    same = same if len(same) == 1 else {bug for bug in same if alone[bug] == both}
    return same if len(same) == 1 else set()


def quick_pair():
    expect('the groups', sorted(search(['lock-file', 'read-only'], '13..22')),
           ['responsive: clients get "the database is locked"', f'responsive: {READ_ONLY}'])


def pairs():
    separated = 0
    for name, *bugs in PAIRS:
        groups = search(bugs, '1..48', '--save', bugs[0])
        saved, reported = set(), set()
        for file in sorted(Path(bugs[0]).glob(f'{name}*.scn')):
            if len(saved & reported) < 2:
                shown, whole = bugs_shown(file, bugs), file.with_suffix('.reported')
                saved |= shown
                reported |= bugs_shown(whole, bugs) if whole.exists() else shown
        print(f'{bugs}: {groups}; reported {sorted(reported)}, saved {sorted(saved)}', flush=True)
        separated += len(saved & reported) == 2
    check(separated >= 5, f'only {separated} searches show both bugs')


def single_bugs():
    expect('the findings without a bug', search([], '1..12'), {})
    for bug in (bug for _, *bugs in PAIRS for bug in bugs):
        groups = search([bug], '1..12') or search([bug], '13..48')
        print(f'{bug}: {groups}', flush=True)
        # A search divides the wrong answers with one title by its guess about the decisive fault.
        titles = {group.partition(', probably from ')[0] for group in groups}
        check(1 <= len(titles) <= 3, f'{bug} has {len(titles)} titles')


main([outages, failed_fsyncs, guessed_cause, build_paths, unreliable_network, routine_lines,
      gravest_anomaly, history_files, plain_faults, quick_pair, pairs,
      single_bugs, server_of_outage])
