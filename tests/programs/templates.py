#!/usr/bin/env python3
"""Tests the test templates of docs/your-system/scripts.md. usage: templates.py PROGRAM [CHECK...]"""
import re
import shutil
from pathlib import Path

from harness import LONG, PYTHON, main, objects, sim
from support.checks import check, expect, expect_text

READY = '''echo '{"antithesis_setup":{"status":"complete"}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl'''
IDLE = 'exec sleep 99999'
END = 'at +0s verify\nwithin 5m expect verified\nat +0s end'
FILES = ('test.scn', '--programs', 'test.programs')


def put(path, body):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(f'#!/bin/sh\n{body}\n')
    Path(path).chmod(0o755)


def write(commands, lines='', entry=f'{READY}\n{IDLE}', programs='', cluster='nodes=1',
          node='sh -c "echo up; exec sleep 99999"'):
    """`commands` has the text of each script, by its path below the folder of the client's templates."""
    shutil.rmtree('tests', ignore_errors=True)
    for name, body in commands.items():
        put(Path('tests', name if '/' in name else 'main/' + name), body)
    put('entry.sh', entry)
    Path('test.programs').write_text(f'node = {node}\nclient = {{here}}/entry.sh\n'
                                     'client.tests = {here}/tests\n' + programs)
    # The idle server owes nothing, but the commands do, because they have a line of their own.
    own = '' if re.search('(?m)^tests', lines) else 'tests\n'
    Path('test.scn').write_text(f'cluster programs service=tests {cluster} optional\nclient c1\n{own}{lines}\n')
    return FILES


def run(commands, lines, *words, code=0, **others):
    return sim('run', *write(commands, lines, **others), *words, code=code)


def executions(output):
    """The start, the end, the host and the name of each execution in a timeline."""
    found = {}
    for time, host, name, number in re.findall(r'(?m)^ *([\d.]+) +(\w+) +(\S+) #(\d+) (?:starts|ends|is killed)',
                                               output):
        found.setdefault(number, [float(time), 1e9, host, name])[1] = float(time)
    return list(found.values())


def kind(execution):
    return execution[3].split('_')[0]


def overlaps(all_executions):
    return {frozenset((kind(one), kind(other))) for one in all_executions for other in all_executions
            if one is not other and one[0] < other[1] and other[0] < one[1]}


def schedule():
    commands = {
        f'{prefix}_x': 'sleep 0.4'
        for prefix in ('first', 'parallel_driver', 'serial_driver', 'anytime', 'finally')
    }
    commands.update(first_y='sleep 0.4', helper_z='exit 1')
    output = run(commands, f'tests width=3 every=200ms\nwhen formed\nat +12s\n{END}', '--strict',
                 entry=f'sleep 2\n{READY}\n{IDLE}')
    seen = executions(output)
    check(seen[0][0] >= 2, f'a command has started before the report of the set-up: {seen[0]}')
    expect('the first and last commands', [kind(it) for it in seen if kind(it) in ('first', 'finally')],
           ['first', 'finally'])
    expect('their places', (kind(seen[0]), kind(seen[-1])), ('first', 'finally'))
    expect('the kinds that ran together', overlaps(seen),
           {frozenset(pair.split()) for pair in ('parallel', 'anytime', 'parallel anytime', 'serial anytime')})
    expect('the width', max(sum(kind(it) == 'parallel' and it[0] <= at[0] < it[1] for it in seen) for at in seen), 3)
    sim('twice', *FILES)


def singleton():
    output = run({'singleton_driver_x': 'sleep 3', 'anytime_x': 'sleep 0.1', 'finally_x': ':'},
                 f'when formed\nat +5s\n{END}', '--strict')
    expect('the drivers', [kind(it) for it in executions(output) if kind(it) != 'anytime'], ['singleton', 'finally'])
    check(frozenset(('singleton', 'anytime')) in overlaps(executions(output)), output)


def last_commands():
    slow = '[ -e once ] && exec sleep 20; : >once'
    lines = f'when formed\nat +3s isolate n1 for 4s optional\n{END}'
    output = run({'parallel_driver_x': slow, 'eventually_x': ':'}, lines)
    expect_text('eventually_ kills the drivers, and waits for the end of the faults', output,
                r'(?s) 3\.\d+ +c1 +parallel_driver_x #2 is killed.* 7\.\d+ +c1 +eventually_x #\d+ starts')
    output = run({'parallel_driver_x': slow, 'finally_x': ':'}, lines)
    check('is killed' not in output and executions(output)[-1][0] > 20, f'finally_ has not waited:\n{output}')
    output = run({'parallel_driver_x': slow.replace('20', '9999'), 'finally_x': ':'}, lines, '--strict', code=2)
    expect_text('a driver that hangs', output, 'parallel_driver_x has not ended on c1 after 150s without faults')
    expect_text('its consequence', output, 'no finally_ command could run')
    output = run({'parallel_driver_x': ':', 'eventually_x': IDLE}, lines, code=1)
    expect_text('a last command that hangs', output, 'test-command: eventually_x has not ended on c1')
    output = run({'parallel_driver_x': ':', 'finally_x': 'sleep 2; exit 1'},
                 'when formed\nat +1s verify\nat +1s isolate n1 for 1s optional\nat +5s', '--strict', code=2)
    expect_text('a fault in the last command', output, 'finally_x has met a fault and has not succeeded')


def failures():
    lines = 'when formed\nat +2s'
    for body, cause in (('echo "error: 3 is not 4" >&2; echo bye; exit 7',
                         'exit code 7, after the line: error: 3 is not 4'),
                        ('kill -SEGV $$', 'SIGSEGV'),
                        ('no-such-program', 'exit code 127.*no-such-program: not found')):
        output = run({'parallel_driver_x': body}, lines, code=1,
                     entry=f'{READY}\necho "error: of the entrypoint"\n{IDLE}')
        expect_text(body, output, f'test-command: parallel_driver_x has failed on c1 with .*{cause}')
    output = run({'parallel_driver_x': '(sleep 1; echo "error: of a child") & sleep 0.1'}, lines, '--strict')
    check(all(it[1] - it[0] < 0.2 for it in executions(output)[:-1]), f'a command has waited for its child:\n{output}')
    failed = ('{"antithesis_assert":{"hit":true,"must_hit":true,"assert_type":"always","display_type":"Always",'
              '"message":"sum is right","condition":false,"id":"a"}}')
    output = run({'parallel_driver_x': f"echo '{failed}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"}, lines, code=1)
    expect_text('an assertion in a command', output, 'program-assertion.*sum is right')


def obligations():
    commands = {'parallel_driver_x': ':', 'anytime_stuck': IDLE}
    run(commands, 'when formed\nat +5s')
    expect_text('a run', sim('run', *FILES, '--strict', code=2), 'the command anytime_stuck has never succeeded')
    run(commands, 'tests optional\nwhen formed\nat +5s', '--strict')
    search = ('fuzz', *write(commands, 'run 2s'), '--seeds', '1..2', '--profile', 'network')
    expect_text('a search', sim(*search), 'test commands: 1 of 2 have succeeded')
    expect_text('--strict', sim(*search, '--strict', code=2), 'a command has never succeeded: main/anytime_stuck')
    output = run({'parallel_driver_x': ':', 'finally_x': ':'}, 'when formed\nat +1s', '--strict', code=2)
    expect_text('no last command', output, 'end the scenario with `verify`')
    declared = ('{"antithesis_assert":{"hit":false,"must_hit":true,"assert_type":"always","display_type":"Always",'
                '"message":"never reached","condition":false,"id":"a"}}')
    output = run({'parallel_driver_x': f"echo '{declared}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"}, 'when formed\nat +1s',
                 '--strict', code=2)
    expect_text('an assertion that must be reached', output, 'never reached')
    met = ''.join(declared.replace('false', 'true').replace('"a"', f'"{i}"') + '\n' for i in range(2100))
    for last, code in ('', 0), (declared + '\n', 2):
        Path('lines').write_text(met + last)
        commands = {'singleton_driver_x': f'cat {Path("lines").resolve()} >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl'}
        output = run(commands, f'when formed\nat +1s\n{END}', '--strict', '--quiet', code=code)
        expect('a run with a full table', 'more than 2048 assertions' in output, code == 2)
        search = ('fuzz', *write(commands, 'run 2s'), '--seeds', '1..1', '--profile', 'quiet')
        Path('summary').write_text(sim(*search, '--json'))
        output = sim('fuzz', '--merge', 'summary', '--strict', code=code)
        expect('a search with a full table', 'more than 2048 assertions' in output, code == 2)


def set_up():
    for commands, entry, cause in (({}, IDLE, '(?s)no program has reported `antithesis_setup`.*sdk.jsonl'),
                                   ({'first_x': IDLE}, f'{READY}\n{IDLE}', 'first_x has not ended'),
                                   ({}, READY, '(?s)c1 has test commands, but does not run.*sleep infinity')):
        output = run({'parallel_driver_x': ':', **commands}, 'run 3m', entry=entry, code=1)
        expect_text('a run', output, cause)
        expect_text('its check', output, 'test-setup: the set-up is not complete after 120s')
    write({'parallel_driver_x': ':'}, entry=IDLE)
    expect_text('a search', sim('fuzz', *FILES, '--seeds', '1..1', code=1),
                'no program has reported `antithesis_setup`')
    run({'parallel_driver_x': ':'}, 'warmup 10m until formed\nat +1s', '--strict', entry=f'sleep 300\n{READY}\n{IDLE}')


def hosts():
    """Templates of the same name form one, and each command runs on its own host, with its variables and disk."""
    put('server/main/anytime_here', 'echo "$WHO" in "$PWD" has "$(cat mark)"')
    put('server/other/parallel_driver_other', 'exit 1')
    programs = ('n2 = WHO=second sh -c "echo marked >{data}/mark; echo up; exec sleep 9999"\nn2.tests = {here}/server\n'
                'c2.tests = {here}/tests/main\n')
    output = run({'parallel_driver_x': ':'}, 'client c2\ntests template=main\nwhen formed\nat +8s\n'
                 'within 0s expect printed n2 "second in /tmp/simulated-disk/data has marked"', '--strict',
                 programs=programs, cluster='nodes=2')
    expect('the hosts of the commands', {tuple(it[2:]) for it in executions(output)},
           {('c1', 'parallel_driver_x'), ('c2', 'parallel_driver_x'), ('n2', 'anytime_here')})
    write({'one/parallel_driver_x': ':', 'two/parallel_driver_y': ':'}, 'run 1s')
    output = sim('fuzz', *FILES, '--seeds', '1..2', '--profile', 'network')
    expect_text('each template has its turn', output, 'test commands: 2 of 2 have succeeded')


def idle_faults():
    """A shrunk finding may keep a fault that meets no driver. Its replay owes only the check that it has violated."""
    lines = f'when formed\nat +3s crash n1 for 1ms\nat +1s\n{END}'
    commands = {'singleton_driver_x': ':', 'eventually_x': ':'}
    expect_text('a written file', run(commands, lines, '--strict', code=2), 'no driver .* ran during a fault')
    Path('test.scn').write_text('# Found by sim fuzz.\n# Violates test-command.\n' + Path('test.scn').read_text())
    output = sim('run', *FILES, '--strict', code=(0, 2))
    check('no driver' not in output, output)


def shelter():
    """Random faults do not kill a host with commands, unless the file asks for that."""
    def starts(line):
        write({'parallel_driver_x': 'sleep 0.3'}, f'{line}\nrun 3s', cluster='nodes=2',
              programs='n2.tests = {here}/tests\n')
        crashed = set()
        for seed in range(1, 5 if LONG else 3):
            output = sim('fuzz', *FILES, '--profile', 'crash', '--timeline', '--seeds', f'{seed}..{seed}')
            crashed.update(re.findall(r'(?m)^ *[\d.]+ +(\w+) +(?:crash|starts again)', output))
        return crashed

    expect('the hosts that crash', starts(''), {'n1'})
    check('n2' in starts('tests host-faults=on'), 'host-faults=on has no effect')
    commands, lines = {'parallel_driver_x': 'sleep 0.3'}, 'when formed\nat +100ms crash c1 for 1s\nat +3s'
    expect_text('a refusal', run(commands, lines, '--strict', code=2), 'only with a line `tests host-faults=on`')
    output = run(commands, 'tests host-faults=on\n' + lines, '--strict')
    expect_text('a written crash', output, '(?s)parallel_driver_x #1 is killed.*ends with exit code 0')


def sheltered_pass():
    """A pass says so if servers were spared the faults of its profile."""
    def result(line, hosts, profile='crash'):
        write({'parallel_driver_x': 'sleep 0.3'}, f'{line}\nrun 1s', cluster='nodes=2',
              programs=hosts + '.tests = {here}/tests\n')
        return sim('fuzz', *FILES, '--profile', profile, '--seeds', '1..1').splitlines()[-3]

    expect_text('one server', result('', 'n2'), '^PASSED.*; 1 server with test commands got no kills.*host-faults=on')
    expect_text('all servers', result('', 'node'), '^PASSED.*; 2 servers with test commands')
    for plain in result('tests host-faults=on', 'n2'), result('', 'n2', 'network'):
        expect('no fault was left out', plain, 'PASSED: no world has a finding')


def searches():
    """A driver fails when a request takes long, which needs a fault."""
    Path('server.py').write_text('import socket\ns = socket.create_server(("", 7000))\n'
                                 'while True:\n    s.accept()[0].sendall(b"ok\\n")\n')
    ask = 'bash -c "read -r -t 1 line </dev/tcp/n1/7000"'
    commands = {'parallel_driver_ask': f'{ask} || {{ echo "error: no reply" >&2; exit 1; }}', 'anytime_idle': ':',
                'serial_driver_idle': ':'}
    write(commands, 'tests every=1s\nrun 3s', node=f'{PYTHON} -IS {{here}}/server.py',
          entry=f'sleep 1\n{READY}\n{IDLE}')
    search = ('fuzz', *FILES, '--profile', 'crash', '--seeds', '1..6', '--findings', '1')
    output = sim(*search, '--save', 'found', code=1)
    expect_text('the title', output, 'violates test-command: parallel_driver_ask: error: no reply')
    [saved] = Path('found').glob('*.scn')
    expect_text('the shrunk commands', saved.read_text(), r'(?m)^tests .*commands=(\w+,)?parallel_driver_ask( |$)')
    sim('run', saved, '--programs', saved.with_suffix('.programs'), code=1)
    Path('known.txt').write_text('parallel_driver_ask: error: no reply\n')
    known = objects(sim(*search[:-2], '--known', 'known.txt', '--json', code=(0, 3)))
    check(not any('finding' in it for it in known) and 'no reply' in str(known[-1]), known)
    put('tests/main/parallel_driver_ask', f'{ask} || :')
    output = sim('run', saved, *FILES[1:], '--strict', '--quiet', *(() if LONG else ('--nearby', '1..3')))
    expect_text('the fix', output, r'passed \d+ nearby worlds')


def mistakes():
    def refused(cause, lines='', **others):
        if lines or others:
            write({'parallel_driver_x': ':', 'anytime_y': ':'}, lines, **others)
        expect_text(cause, sim('run', *FILES, code=2), cause)

    for name in 'paralel_driver_x', 'parallel_x', 'Parallel_Driver_x', 'parallel-driver-x', 'driver_x':
        write({'anytime_y': ':', name: ':'})
        refused(f'{name}: this name has no prefix of a test command; did you mean parallel_driver_')
    write({'anytime_y': ':'})
    command = Path('tests/main/anytime_y')
    for text, cause in ((b'#!/bin/sh\r\n:\r\n', 'carriage return'), (b'\xef\xbb\xbf#!/bin/sh\n', 'byte order mark'),
                        (b'true\n', 'first line such as #!/bin/sh')):
        command.write_bytes(text)
        refused(cause)
    command.chmod(0o644)
    refused('anytime_y: this test command is not executable; run chmod')
    command.unlink()
    refused('neither this folder nor its subfolders have a test command')
    command.symlink_to('missing')
    refused('this link leads to no file')
    write({'anytime_$(x)': ':'})
    refused('may have up to 99 letters')
    write({'first_x': ':'})
    refused('the template main needs a command that begins with parallel_driver_')
    refused('no host has the template mian; the templates are main', 'tests template=mian')
    refused('did you mean anytime_y', 'tests commands=anytime_z')
    refused('only one line that begins with tests', 'tests\ntests')
    refused('survives= does not apply', cluster='survives=1')
    refused('expected the folder of the test templates', programs='c1.tests = missing\n')
    Path('test.scn').write_text('cluster programs nodes=1\nclient c1\n')
    Path('test.programs').write_text('node = true\nclient = true\nclient.tests = tests\n')
    refused('client.tests has no effect, because the cluster line lacks service=tests')
    output = run({'anytime_y': ':', 'run.sh': 'exit 1', 'anytime_y~': 'exit 1'}, 'when formed\nat +1s', '--strict')
    expect_text('another program', output, 'note: run.sh is not run')


main([schedule, singleton, last_commands, failures, obligations, set_up, hosts, shelter, sheltered_pass,
      idle_faults, searches, mistakes])
