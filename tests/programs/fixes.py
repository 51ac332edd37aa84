#!/usr/bin/env python3
"""Tests that a saved finding tells whether its bug is fixed. usage: fixes.py PROGRAM [CHECK...]"""
import json
import os
import re
import shlex
import tempfile
import xml.etree.ElementTree as XML
from pathlib import Path

from harness import HERE, execute, main, objects, sim
from support.checks import check, expect, expect_text

STORE = 'cluster programs nodes=1 service=kv\nalways expect linearizable responsive\n'
SHELL = 'cluster programs nodes=1\nnever expect printed n1 "BUG"\n'
RESTART = SHELL + 'at 1s crash n1 for 1s\nrun 3s\n'
POWER_LOSS = STORE + 'workload clients=2 every=100ms keys=2 reads=50% seed=1\nat 1s crash n1 power for 10ms\nrun 2s\n'
FIXED = ':'


def store(*bugs):
    if not Path('store').exists():
        execute('cc', '-static', '-w', '-o', 'store', HERE / 'two_bugs.c')
    return '--program', f'node=./store {{data}} {" ".join(bugs)}', '--program', 'client=./store'


def shell(at_restart):
    """A node that runs this command at every start but the first."""
    Path('node.sh').write_text(f'[ -e $1/a ] && {{ {at_restart}; }}; : >$1/a; echo up; exec sleep 999\n')
    return '--program', 'node=bash node.sh {data}'


def finding(lines, violated='printed n1 "BUG"', rate='6 of 6', worlds=6, reported=None):
    path = Path(tempfile.mkdtemp(dir='.'), 'a b.scn')
    head = f'# Found by hand.\n# Violates {violated}\n'
    path.write_text(f'{head}# Nearby worlds that fail in the same way: {rate}.\n'
                    f'# Nearby worlds that a fix must pass: {worlds}.\n{lines}')
    if reported:
        path.with_suffix('.reported').write_text(head + reported)
    return path


def answer(file, *words, code=0):
    return objects(sim('run', file, '--strict', '--json', *words, code=code))[-1]['fixes'][0]


def repeat(command, code):
    return sim(*shlex.split(command)[2:], code=code)


def search(*words):
    Path('base.scn').write_text(STORE)
    output = sim('fuzz', 'base.scn', '--profile', 'crash', '--omit', 'episode', '--findings', 1, '--plain', '--jobs', 1,
                 '--save', 'found', *words, code=1)
    return output, Path(re.search(r'saved: (\S+)', output)[1])


def saving():
    def files():
        return {path: path.read_bytes() for path in Path('found').iterdir()}

    output, file = search(*store('no-sync'))
    expect('the faults in the report', len(re.findall(r'(?m)^ > .* n1\b', output.split('last output')[0])), 1)
    reported = sim('run', file.with_suffix('.reported'), '--nearby', 0, *store('no-sync'), code=1)
    expect_text('the reported world', reported, re.escape(re.search(r'before shrinking, at [\d.]+: (.*)', output)[1]))
    file.write_text(re.sub(r'must pass: \d+', 'must pass: 8', file.read_text()))
    fixed = answer(file, *store())
    check(fixed['reported'] and fixed['near_reported'] >= 3 and fixed['worlds'] == 8 and not fixed['notes'], fixed)
    before = files()
    expect('the same finding again', (search(*store('no-sync'))[1], files()), (file, before))
    expect('another one', search(*store('no-sync', 'sync-again'))[1].stem, file.stem + '-2')
    check(before.items() < files().items(), 'a file has changed')
    os.rename('found', 'earlier')
    os.mkdir('found')
    file.with_suffix('.log').write_text('mine')
    search(*store('no-sync'))
    expect("the user's file", file.with_suffix('.log').read_text(), 'mine')


def wrong_fixes():
    """Each passes the file with every seed, and fails only with other timing or another workload."""
    file = finding(RESTART, worlds=20)
    late = shell('[ $EPOCHSECONDS -gt 1700000002 ] && echo BUG')
    sim('run', file, '--seeds', '1..5', '--strict', *late)
    failure = answer(file, *late, '--junit', 'report.xml', code=1)
    expect('the verdict', failure['verdict'], 'still-fails')
    expect_text('its command', repeat(failure['command'], 1), 'VIOLATED: printed')
    check(failure['command'] in XML.parse('report.xml').find('.//failure').text, 'JUnit lacks the command')
    for jobs in 1, 3:
        check(failure['command'] in sim('run', file, '--strict', '--jobs', jobs, *late, code=1), 'another world fails')
    Path('half.c').write_text((HERE / 'two_bugs.c').read_text().replace('&& sync_log()', '&& (key > 2 || sync_log())'))
    execute('cc', '-static', '-w', '-o', 'half', 'half.c')
    half = '--program', 'node=./half {data}', '--program', 'client=./half'
    file = finding(POWER_LOSS, 'linearizable', worlds=60)
    sim('run', file, '--seeds', '1..5', *half)
    answer(file, *half, code=1)


def own_workload():
    def clients(comment):
        file = finding(comment + POWER_LOSS, 'linearizable')
        return {len(set(re.findall(r' c\d ', sim('run', file, '--nearby', n, '--trace', 'messages', *store()))))
                for n in range(1, 7)}

    Path('own.scn').write_text(POWER_LOSS)
    comment, = re.findall('# .*workload.*\n', sim('shrink', 'own.scn', *store('no-sync')))
    expect('the numbers of clients', (clients(''), clients(comment)), ({2, 4}, {2}))


def reported_world():
    file = finding(SHELL + 'run 1s\n', reported=RESTART)
    expect_text('the command', answer(file, *shell('echo BUG'), code=1)['command'], r"\.reported'$")
    for words in ('--seed', 1), ('--seeds', '1..2'), ('--nearby', 0):
        summary = objects(sim('run', file, '--json', *words, *shell('echo BUG')))[-1]
        expect(f'with {words}', summary['fixes'], [])
    Path('known').write_text('"BUG"\n')
    known = answer(file, '--known', 'known', *shell('echo BUG'))
    expect('with its own title as known', (known['verdict'], known['known']), ('still-fails', 4))
    crashed = answer(file, *shell('kill -SEGV $$'), code=1)
    expect('a crash of the reported world', crashed['verdict'], 'other-failure')
    note, = crashed['notes']
    expect_text('another failure', repeat(note['command'], 1), 'program-exit')
    expect('in the file itself', answer(finding(RESTART), *shell('kill -SEGV $$'), code=1)['verdict'], 'other-failure')
    file.with_suffix('.reported').write_text('nonsense\n')
    expect('a damaged file', answer(file, *shell(FIXED), code=2)['verdict'], 'incomplete')


def evidence():
    file = finding(RESTART)
    file.write_bytes(b'\xef\xbb\xbf' + file.read_bytes().replace(b'\n', b'\r\n'))
    strong = answer(file, '--junit', 'report.xml', *shell(FIXED))
    expect('a right fix', [strong[key] for key in ('verdict', 'worlds', 'expected_failures', 'weak')],
           ['passed', 6, 5, ''])
    expect_text('JUnit', XML.parse('report.xml').find('.//system-out').text, '6 nearby worlds.* 5 would')
    rare = answer(finding(RESTART, rate='1 of 24', worlds=1), *shell(FIXED))
    expect_text('a rare finding', rare['weak'], '1 of 24')
    expect_text('more worlds', repeat(rare['command'], 0), 'passed 9 nearby')
    idle = finding(SHELL + 'on n1 prints "gone"\n crash n1 for 1s\nrun 3s\n')
    expect_text('a trigger that the fix has removed', answer(idle, *shell(FIXED), code=2)['weak'], 'line 8')
    expect_text('without --strict', sim('run', idle, *shell(FIXED)), r'no evidence remains(?s:.*)retire the finding')
    sim('run', file, '--nearby', '1..2', '--view', 'a.html', *shell(FIXED), code=2)
    sim('run', file, '--nearby', 1, '--seed', 1, *shell(FIXED), code=2)


def titles():
    """The last column says whether the new failure is the saved one."""
    exit_line = 'program-exit: n1 has crashed with SIGABRT, after the line: panic: /old/build/log.c:12: bad index 7'
    titled = 'program-exit\n# Title: program-exit: panic: /old/build/log.c:N: bad index N'
    for violated, line, verdict in ((exit_line, 'panic: /new/log.c:14: bad index 9', 'still-fails'),
                                    (exit_line, 'panic: /old/build/log.c:12: no quorum', 'other-failure'),
                                    (titled, 'panic: /new/log.c:14: bad index 9', 'still-fails'),
                                    (titled + '; after losing the data of a failed fsync',
                                     'panic: log.c:14: bad index 9', 'still-fails'),
                                    (titled, 'panic: /new/log.c:14: no quorum', 'other-failure')):
        node = shell(f'echo "{line}"; kill -ABRT $$')
        expect(f'{line} after {violated}', answer(finding(RESTART, violated), *node, code=1)['verdict'], verdict)
    expect_text('both titles', sim('run', finding(RESTART, titled), *node, code=1),
                r'saved: .*bad index N.*\n +now: .*no quorum(?s:.*)--known FILE')


def set_aside():
    """The server crashes if it starts late, which it does only in some of the nearby worlds."""
    def crashes_after(seconds):
        return shell(f'[ $EPOCHSECONDS -ge {1700000000 + seconds} ] && {{ echo panic: late; kill -ABRT $$; }}')

    Path('known').write_text('panic: late\n')
    frequent, rare = (finding(RESTART, rate=rate, worlds=30) for rate in ('6 of 6', '1 of 6'))
    fixed = answer(frequent, *crashes_after(3))
    check(0 < fixed['expected_failures'] < 25 and fixed['notes'][0]['count'] >= 5, fixed)
    for words in (), ('--known', 'known'):
        expect_text('a rare bug', answer(rare, *words, *crashes_after(3), code=2)['weak'], 'set aside')
    expect('if all crash', answer(rare, '--nearby', '1..6', *crashes_after(0), code=1)['verdict'], 'other-failure')
    expect('if that is known', answer(rare, '--known', 'known', *crashes_after(0), code=2)['verdict'], 'untested')
    early = shell('[ $EPOCHSECONDS = 1700000002 ] && { echo panic: late; kill -ABRT $$; }')
    expect('the file itself', answer(frequent, *early, code=1)['verdict'], 'other-failure')
    expect('the same if known', answer(frequent, '--known', 'known', *early)['verdict'], 'passed')


def warnings():
    """The server causes a warning if it starts late, which it does only in some of the nearby worlds."""
    file = finding(RESTART, worlds=20)
    late = shell('[ $EPOCHSECONDS -gt 1700000002 ] && echo nonsense >>$ANTITHESIS_SDK_LOCAL_OUTPUT')
    sim('run', file, '--nearby', 0, '--strict', *late)
    doubt = answer(file, *late, code=2)
    expect('the verdict', doubt['verdict'], 'untested')
    expect_text('the reason', doubt['weak'], r'nearby world \d+ has a warning: .*JSON')
    expect_text('its command', repeat(doubt['command'], 2), 'JSON')
    expect('with more jobs', answer(file, '--jobs', 3, *late, code=2)['weak'], doubt['weak'])


def assertion():
    """Another assertion, or one that is only declared, is no evidence."""
    def node(message, hit):
        line = json.dumps({'antithesis_assert': {'assert_type': 'always', 'display_type': 'Always', 'must_hit': True,
                                                 'id': message, 'message': message, 'hit': hit, 'condition': hit}})
        return shell(f'echo {shlex.quote(line)} >>$ANTITHESIS_SDK_LOCAL_OUTPUT')

    file = finding(RESTART, 'program-assertion: n1 has violated Always "sorted"', worlds=2)
    expect('the same assertion', answer(file, *node('sorted', True))['counted'], 2)
    for other in node('sorted', False), node('another', True):
        expect_text('no evidence', answer(file, *other, code=2)['weak'], 'assertion .* nothing to judge')


def hanging_fix():
    """The file ends soon after the restart, long before `responsive` could fail."""
    Path('hangs.sh').write_text('[ -e $1/a ] && exec sleep 999; : >$1/a; sync; exec ./store $1')
    lines = POWER_LOSS.replace('kv', 'kv recovery=2s')
    hangs = '--program', 'node=sh hangs.sh {data}', *store()[2:]
    for violated in 'linearizable', 'program-exit':
        file = finding(lines, violated, worlds=2)
        expect(f'a right fix of {violated}', answer(file, *store())['counted'], 2)
        expect_text('a fix that hangs', answer(file, *hangs, code=1)['title'], 'responsive')
    expect_text('the file alone', sim('run', file, '--nearby', 0, '--strict', *hangs, code=2), 'workload did not run')


def fields_anywhere():
    file = finding(RESTART, reported=RESTART)
    comments, lines = file.read_text().split('cluster')
    file.write_text('cluster' + lines + comments.replace('# ', '#  '))
    output = sim('run', file, file, file, '--strict', *shell(FIXED))
    expect(f'the lines of\n{output}', len(output.splitlines()), 3)
    expect_text('each', output, 'passed 6 nearby worlds, .* and the reported world')


def obligations():
    """The run ends while the clients wait, so `responsive` cannot judge it."""
    lines = POWER_LOSS.replace(' for 10ms', '')
    Path('plain.scn').write_text(lines)
    sim('run', 'plain.scn', '--strict', *store(), code=2)
    sim('run', 'plain.scn', '--nearby', 1, *store(), code=2)
    file = finding(lines.replace('kv', 'kv watchdog=on'), 'linearizable: lost write', worlds=2)
    for words in (), ('--seeds', '1..2'):
        sim('run', file, '--strict', *words, *store())
        output = sim('run', file, '--strict', *words, '--program', 'node=sleep 99', *store()[2:], code=2)
        expect_text('a server that does nothing', output, 'nothing to judge')


def shrink(lines, *words):
    Path('long.scn').write_text(lines)
    sim('shrink', 'long.scn', '-o', 'short.scn', '--jobs', 1, *words)
    return Path('short.scn').read_text()


def robust_file():
    """Three restarts always fail, and fewer only for one random number."""
    draw = '$(od -An -N2 -tu2 /dev/urandom)'
    lines = (SHELL + 'fuzz seeds=1\n' + ''.join(f'at {n}s crash n1 for 10ms\n' for n in (1, 2, 3)) + 'run 4s\n')
    Path('node.sh').write_text(f'echo {draw}; exec sleep 99')
    Path('draw.scn').write_text(lines)
    node = '--program', 'node=sh node.sh {data}'
    lucky = re.search(r'prints: (\d+)', sim('run', 'draw.scn', '--seed', 1, '--trace', 'messages', *node))[1]
    Path('node.sh').write_text(f'echo {draw} >>$1/a; sleep 1.5; set -- $(cat $1/a)\n'
                               f'[ $# = 4 -o $1 = {lucky} ] && echo BUG; exec sleep 99')
    text = shrink(lines.replace('run 4s', 'run 6s'), *node)
    expect(f'the crashes of\n{text}', text.count('crash n1'), 3)
    text = shrink(SHELL + 'on n1 prints "tick", 3rd\n crash n1 for 1s\nrun 9s\n', '--program',
                  'node=sh -c "[ -e {data}/a ] && echo BUG; : >{data}/a; while :; do echo tick; sleep 1; done"')
    check('3rd' not in text, f'the counted trigger has stayed:\n{text}')


def same_title():
    """Without the write, the read violates the same check in another way."""
    Path('client.sh').write_text("""n=0; while read -r line; do
        n=$((n + 1)); id=${line#*msg_id\\":}; reply='"add_ok"'
        case $line in *read*) reply='"read_ok","value":'$([ $n = 2 ] && echo [] || echo [99]) ;; esac
        echo '{"body":{"type":'$reply',"in_reply_to":'${id%%,*}'}}'; done""")
    words = '--program', 'node=sleep 99', '--program', 'client=sh client.sh'
    lines = 'cluster programs nodes=1 service=set\nclient c1\nat 1s c1 add 7\nat 2s c1 read\nrun 3s\n'
    Path('other.scn').write_text(lines.replace('at 1s c1 add 7\n', ''))
    expect_text('the other failure', sim('run', 'other.scn', *words, code=1), 'VIOLATED: linearizable')
    expect_text('the shrunk file', shrink(lines, *words), r'(?m)^at.* c1 add 7')


def unusual_faults():
    lines = POWER_LOSS.replace('at 1s', 'at 0s lie-fsync n1\nat 1s').replace('run 2s', 'at +0s verify\nrun 2s')
    expect_text('a needed fault', shrink(lines, *store()), '# .*faults: lie-fsync')
    check('lie-fsync' not in shrink(lines, *store('no-sync')), 'a needless fault has stayed')


def budget():
    """The checker makes the first world outlast the budget."""
    Path('base.scn').write_text('cluster programs nodes=1\nwarmup 0s\n')
    words = ('fuzz', 'base.scn', '--profile', 'crash', '--omit', 'episode', '--jobs', 1, '--budget', '1s', '--json',
             '--seeds', '77..', '--program', 'node=sleep 999', '--check', 'sh -c "sleep 1; echo bad; exit 1"')
    summary = objects(sim(*words, code=1))[-1]
    expect('the finding', [(it['seed'], it['needs']) for it in summary['findings']], [(77, '?')])
    check('timed_out' not in summary, 'a range without an end is incomplete')


main([saving, wrong_fixes, own_workload, reported_world, evidence, titles, set_aside, warnings, assertion,
      hanging_fix, fields_anywhere, obligations, robust_file, same_title, unusual_faults, budget])
