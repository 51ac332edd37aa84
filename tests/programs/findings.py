#!/usr/bin/env python3
"""Tests docs/understand/findings.md: a user's properties, the explanation of a finding, and the ways to look into it.

usage: findings.py PROGRAM [CHECK...]
"""
import json
import re
import shlex
import xml.etree.ElementTree
from pathlib import Path

from harness import HERE, LONG, PROGRAM, PYTHON, execute, main, objects, play, sim
from support.checks import check, expect_text


def printer(*lines):
    """The command of a program that prints the lines a tenth of a second apart, and then stays up."""
    Path('print.sh').write_text(''.join(f'echo "{line}"; sleep 0.1\n' for line in lines) + 'exec sleep 1000\n')
    return 'sh print.sh {name}'


def conditions():
    jobs = 'finished "begin {id}" "end {id}"'
    for lines, expectation, code, why in (
            (('begin a', 'begin b', 'end b', 'end a'), f'finally expect {jobs}', 0, 'held'),
            (('begin a', 'begin b', 'end a'), f'finally expect {jobs}', 1, 'begin b'),
            (('begin a', 'end ab'), f'finally expect {jobs}', 1, 'begin a'),
            (('end a', 'end b'), 'always expect once "end {id}"', 0, 'held'),
            (('end a', 'end b', 'end a'), 'always expect once "end {id}"', 1, 'end a'),
            (('at 1 x is 5', 'at 2 y is 6', 'at 3 x is 5'), 'always expect agree "at {} {key} is {value}"', 0, 'held'),
            (('at 1 x is 5', 'at 2 x is 6'), 'always expect agree "at {} {key} is {value}"', 1, 'x is 6'),
            (('end a',), 'always expect once "end"', 2, '{id}'),
            (('x is 5',), 'always expect agree "{key} is 5"', 2, '{value}')):
        output = play(f'{expectation}\nrun 1s', printer(*lines), code=code)
        expect_text(f'{expectation} after {lines}', output, re.escape(why))
    both = printer('height 1 hash $1')
    play('always expect agree "height {key} hash {value}"\nrun 1s', both, clients=2, code=1)
    play('always expect agree "height {key} hash {value}" by=c2\nrun 1s', both, clients=2)
    for condition in jobs, 'once "end {id}"', 'agree "{key} is {value}"':
        lines = f'finally expect {condition}\nwithin 1s expect printed c1 "other"\nrun 1s'
        expect_text(f'{condition} without a match', play(lines, printer('other'), '--strict', code=2), 'test.scn:3')


def idle_world():
    """One world in which nothing is printed does not make a search fail --strict, but all of them do."""
    Path('base.scn').write_text('cluster programs nodes=1\nalways expect once "end {id}"\nwarmup 0s optional\n'
                                'run 1s\nfinally expect printed n1 "up"\n')
    Path('sometimes.sh').write_text('echo up; [ "$(od -An -N1 -tu1 /dev/urandom)" -lt "$1" ] && echo end 1\n'
                                    'exec sleep 99\n')
    for chance, code in (128, 0), (0, 3):
        sim('fuzz', 'base.scn', '--strict', '--profile', 'quiet', '--seeds', '1..8', '--program',
            f'node=sh sometimes.sh {chance}', code=code)


def checker():
    Path('check.sh').write_text('grep -q "c1 wrong" "$1/output.log" || exit 0\necho "c1 did wrong"; exit 1\n')
    play('run 1s', printer('right'), '--check', 'sh check.sh')
    output = play('run 1s', printer('wrong'), '--check', 'sh check.sh', code=1)
    expect_text('a finding', output, 'VIOLATED .*c1 did wrong')
    Path('base.scn').write_text('cluster zookeeper voters=1\nclient c1 program=app\n')
    options = ('--program', 'app=' + printer('wrong'), '--check', 'sh check.sh')
    output = sim('fuzz', 'base.scn', '--seeds', '1..1', '--save', 'found', *options, code=1)
    expect_text('a finding of a search', output, 'c1 did wrong')
    expect_text('the command that replays it', output, "--check 'sh check.sh'")
    saved, = Path('found').glob('*.scn')
    expect_text('the saved world', sim('run', saved, *options, code=1), 'c1 did wrong')


def checker_errors():
    for command, why in (('false', 'no message'), ('sh -c "echo oops >&2; exit 1"', 'oops'), ('sh -c "exit 3"', '3'),
                         ('sh -c "kill -9 $$"', 'signal'), ('./absent', 'absent')):
        output = play('run 1s', printer('right'), '--check', command, code=2)
        expect_text(command, output, why)
        check('VIOLATED' not in output, f'{command}: a broken checker is no finding\n{output}')


def kept_folder():
    long = 'x' * 3000
    Path('keep.sh').write_text(f'mkdir "$1/sub"; echo kept >"$1/sub/file"; echo {long}; echo second; exec sleep 100\n')
    lines = 'client c9\nat 500ms c9 create /job "a b"\nrun 1s'
    play(lines, 'sh keep.sh {data}', '--keep', 'kept')
    check(Path('kept/output/c1.log').read_text() == f'{long}\nsecond\n', 'the output is not complete')
    expect_text('the merged output', Path('kept/output.log').read_text(), r'\n0\.\d{6} c1 second\n')
    check(Path('kept/files/c1/sub/file').read_text() == 'kept\n', 'the file is missing')
    check(json.loads(Path('kept/znodes.json').read_text())['/job']['data'] == 'a b', 'the znode is missing')
    expect_text('the history', Path('kept/history.jsonl').read_text(), '/job')
    play('no such line', 'true', '--keep', 'kept', code=2)
    check(Path('kept/files/c1/sub/file').exists(), 'a run that has not begun must leave the folder')
    play(lines, 'sleep 9', '--keep', 'kept')
    check(Path('kept/output.log').exists() and not Path('kept/files/c1/sub').exists(), 'the folder was not replaced')
    for folder, name in (('added', 'files/notes'), ('edited', 'output.log')):
        play(lines, 'sleep 9', '--keep', folder)
        Path(folder, name).write_text('mine')
        expect_text(folder, play(lines, 'true', '--keep', folder, code=2), 'not empty, and has been changed')
        check(Path(folder, name).read_text() == 'mine', 'the file of the user is lost')
    expect_text('another folder', play(lines, 'true', '--keep', 'added/files', code=2), 'not empty')


def cores():
    execute('cc', '-g', '-o', 'inspected', HERE / 'clients/inspected.c')
    once = 'always expect once "finished {id}"\n'
    for folder, lines, command, when, code, ticks in (('violation', once, './inspected', 'failure', 1, 25),
                                                      ('time', '', './inspected', '1050ms', 0, 10),
                                                      ('crash', '', './inspected crash', 'failure', 1, 25)):
        output = play(lines + 'run 3s', command, '--keep', folder, '--core', when, code=code)
        words = shlex.split(re.search(r'gdb .*', output)[0])
        seen = execute(*words, '-batch', '-ex', 'print ticks', '-ex', 'backtrace')
        expect_text(f'a global variable at the {folder}', seen, rf'\$1 = {ticks}\n')
        expect_text(f'the stack at the {folder}', seen, rf'step \(doubled={2 * ticks},.*\n.* main ')


def story():
    lines = 'at 150ms pause c1 for 1ms\nalways expect once "end {id}"\nrun 1s'
    command = printer('end a', 'thinking', 'end a')
    output = play(lines, command, '--trace', 'none', '--junit', 'junit.xml', code=1)
    details = ''.join(xml.etree.ElementTree.parse('junit.xml').getroot().itertext())
    for text in output, details:
        expect_text('the story', text, r'(?s)pause of c1 \(for 1ms\).*c1  thinking.*blame: the client')
    told = objects(play(lines, command, '--json', code=1))[0]['findings'][0]['story']
    check('pause c1' in json.dumps(told['faults']) and told['blame'] == 'clients', f'the story in JSON: {told}')
    output = play('finally expect finished "begin {id}" "end {id}"\nrun 3s',
                  printer('begin job-7', 'giving up', *['idle'] * 12), '--trace', 'none', code=1)
    expect_text('the lines around a lost id', output, 'c1  begin job-7\n.*c1  giving up')
    output = play('run 1s', 'sh absent.sh', code=1)
    expect_text('a misspelt script', output, '(?s)last output.*absent.sh.*check its command')
    Path('base.scn').write_text('cluster zookeeper voters=1\nclient c1 program=app\nalways expect once "end {id}"\n')
    command = printer('end a', 'thinking', 'end a')
    output = sim('fuzz', 'base.scn', '--seeds', '1..1', '--program', 'app=' + command, code=1)
    expect_text('the story of a search', output, 'c1  thinking')
    check('probes' not in output, f'the probes of ZooKeeper say nothing about an application:\n{output}')
    words = shlex.split(re.search(r'timeline: \S+ (.*)', output)[1])
    expect_text('the timeline', execute(PROGRAM, *words, code=1), 'c1 +prints: thinking')


def lost_writes():
    def history(*operations):
        lines = [{'history': 'service', 'version': 1, 'service': 'set'}]
        for second, (op, value) in enumerate(operations, 1):
            call = {'time_us': second * 1000000, 'client': 'c1', 'type': 'invoke', 'op': op}
            lines += [call | ({'value': value} if op == 'add' else {}),
                      call | {'type': 'ok', 'value' if op == 'add' else 'result': value}]
        Path('set.jsonl').write_text(''.join(json.dumps(line) + '\n' for line in lines))
        return sim('check', 'set.jsonl', code=1)

    adds = [('add', value) for value in range(1, 6)]
    expect_text('a gap', history(*adds, ('read', [1, 5])),
                r'3 of 5 acknowledged writes are lost \(from 2.000000s to 4.000000s')
    check('lost' not in history(*adds, ('read', [1, 2])), 'a reader that is behind has lost nothing')
    check('lost' not in history(*adds, ('read', [1, 5]), ('read', [1, 2, 3, 4, 5])), 'the writes have come back')
    service = f'{PYTHON} -IS {HERE}/clients/service.py'
    for kind, last in ('log', 'c1 append 9'), ('log', 'verify'), ('set', 'verify'):
        verb = 'append' if kind == 'log' else 'add'
        Path('lose.scn').write_text(f'cluster programs nodes=1 service={kind}\nclient c1\nat 1s c1 {verb} 1\n'
                                    f'at 2s c1 {verb} 2\nat 3s crash n1 power for 10ms\nat 5s {last}\nrun 9s\n')
        output = sim('run', 'lose.scn', '--program', f'node={service} server {{data}} forgetful', '--program',
                     f'client={service} client', code=1)
        expect_text(f'{kind}, {last}', output, '2 of 2 acknowledged writes are lost')


def twice():
    """The checker changes a file of the host after each run."""
    Path('value').write_text('1\n')
    Path('swap.sh').write_text('read -r word <value; echo "the word is $word"; exec sleep 10\n')
    Path('flip.sh').write_text('read -r word <value; echo $((word + 1)) >value\n')
    Path('one.scn').write_text('cluster programs nodes=1\nrun 50ms\n')
    output = sim('twice', 'one.scn', '--seed', '1', '--program', 'node=sh swap.sh', '--check', 'sh flip.sh', code=4)
    expect_text('both versions', output, r'(?s)the word is (\d).*the word is (?!\1)')


def shrinking():
    noise = ''.join(f'at {100 + 20 * i}ms delay c1 -> s1 1ms..{i + 2}ms for 50ms\n'
                    f'at {110 + 20 * i}ms pause s1 for 5ms\n' for i in range(12))
    Path('long.scn').write_text('cluster zookeeper voters=1\nclient c1 program=app\nalways expect once "end {id}"\n'
                                f'{noise}at 400ms crash c1 for 2ms\nrun 10s\n')
    results = set()
    for jobs in 1, 3:
        output = sim('shrink', 'long.scn', '-o', 'short.scn', '--jobs', jobs, '--program', 'app=' + printer('end a'))
        results.add((re.search(r'after (\d+) runs', output)[1], Path('short.scn').read_text()))
    check(len(results) == 1, f'the result depends on --jobs: {results}')
    runs, text = results.pop()
    faults = re.findall(r'^at .*', text, re.MULTILINE)
    check(faults == ['at 400ms  crash c1 for 2ms'] and int(runs) < 25, f'{runs} runs:\n{text}')


def shrinking_ids():
    """Each restart changes the id, and the failure is still the same."""
    Path('ids.sh').write_text('id=$(od -An -N8 -tx8 /dev/urandom | tr -d " "); sleep 1\n'
                              'echo end x$id; echo end x$id; exec sleep 99\n')
    Path('long.scn').write_text('cluster programs nodes=1\nalways expect once "end {id}"\nfuzz seeds=1\n'
                                'at 100ms crash n1 for 10ms\nrun 5s\n')
    sim('shrink', 'long.scn', '-o', 'short.scn', '--program', 'node=sh ids.sh')
    check('crash' not in Path('short.scn').read_text(), Path('short.scn').read_text())


def application_faults():
    def worlds(*words):
        return ''.join(sim('fuzz', '--program', 'app=true', '--seeds', f'{seed}..{seed}', '--print', *words)
                       for seed in range(1, 41))

    usual = worlds('--omit', 'episode')
    for line in r'receives REPLY.*\n +break', r'sends any.*\n +(break|isolate)', 'pause all', 'crash all':
        expect_text('the usual worlds', usual, line)
    check('wipe' not in usual, 'the ensemble is wiped without permission')
    expect_text('the profile damage', worlds('--profile', 'damage'), 'wipe all')


def explore():
    example = HERE / '../../examples/lease/kazoo'
    app = f'app={PYTHON} {example}/jobs.py {{hosts}} {{name}} {{data}} --bug duplicate'
    faults = () if LONG else ('--faults', 'break', '--for', '1ms')
    output = sim('explore', example / 'scenarios/few_jobs.scn', *faults, '--findings', '1', '--program', app, code=1)
    expect_text('the duplicate', output, 'finished c1-')
    start = ('--faults', 'isolate', '--for', '12s', '--window', '100ms..140ms', '--program', app)
    text = (example / 'scenarios/few_jobs.scn').read_text()
    Path('typo.scn').write_text(text.replace('once "finished', 'once "done'))
    expect_text('a pattern that no line matches', sim('explore', 'typo.scn', *start, code=5), 'UNDECIDED')


if __name__ == '__main__':
    main([conditions, idle_world, checker, checker_errors, kept_folder, cores, story, lost_writes, twice, shrinking,
          shrinking_ids, application_faults, explore])
