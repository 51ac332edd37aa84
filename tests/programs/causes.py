#!/usr/bin/python3
"""Tests that a finding and its title name the true cause. usage: causes.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import HERE, execute, main, objects, sim
from support.checks import check, expect, expect_text

CLUSTER = 'cluster programs nodes=1 service=kv recovery=5s'
LOST_SYNC = 'after losing the data of a failed fsync'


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
    expect('its title', (story['cause'], story['process'], story['note']),
           ('clients get "the database is read-only"', 'n1', ''))
    report, story = outage('full n1 for 1s', 'deadlock')
    check('no reply from n1 in time' in report and 'replied' not in report, report)
    expect('a silent hang', story['cause'], 'requests time out')
    report, story = outage('jump n1 -1h', 'clock-wait')
    expect('a loud hang', story['cause'],
           'requests time out; the log repeats "the clock is N s behind the last request"')
    expect_text('its line', report, r'throughout the outage:\n.* n1  the clock is \d+ s behind.*\[\d times\]')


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
    for entry, code in ('Warning: unable to bind socket', 3), ('Bad file format', 3), ('Bad luck', 1):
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


main([outages, failed_fsyncs, routine_lines, gravest_anomaly, history_files, plain_faults])
