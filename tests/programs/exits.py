#!/usr/bin/env python3
"""Tests each row of the table in docs/understand/findings.md. usage: exits.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import HERE, JAVA, PYTHON, execute, main, objects, sim
from support.checks import check, expect, expect_text

# The name of the process, and the lines that define it with options for the cluster and for itself.
ROLES = {'server': ('n1', 'cluster programs nodes=2 {} {}'),
         'application': ('c1', 'cluster programs nodes=2 {}\nclient c1 {}'),
         'client program': ('c1', 'cluster programs nodes=2 service=kv {}\nclient c1 {}')}
FAULT = 'at 1s pause n2 for 1ms'
DISK_ERROR = 'at 1s eio WHO for 2s'
WRITE = 'sleep 2; touch $1/file; '
ONCE = '[ -e $1/began ] && exec sleep 999; touch $1/began; '


def shell(text):
    Path('program.sh').write_text(text + '\n')
    return 'sh program.sh {data}'


def run(role, lines, command, cluster='', own='', length='4s', more=()):
    """Returns `passes`, `warning` or `finding`, the words of the command, and the findings."""
    who, header = ROLES[role]
    Path('test.scn').write_text(f'{header.format(cluster, own)}\n{lines.replace("WHO", who)}\nrun {length}\n')
    words = ('run', 'test.scn', '--program', 'node=sleep 999', '--program', f'{who}={command}', *more)
    output = sim(*words, '--json', code=(0, 1))
    findings = objects(output)[0].get('findings')
    check(not findings or findings[0]['check'] == 'program-exit', output)
    return 'finding' if findings else 'warning' if '"exited"' in output else 'passes', words, findings


def ends(result, lines, command, roles=ROLES, text=None, cause=None, **options):
    for role in roles:
        found, words, findings = run(role, lines, command, **options)
        what = f'the {role} `{command}` with {options}:\n{Path("test.scn").read_text()}'
        check(found == result, f'{what}gives "{found}" instead of "{result}":\n{sim(*words, code=(0, 1))}'
              if found != result else '')
        if text:
            expect_text(what, sim(*words, code=(0, 1)), text)
        if cause:
            expect_text(what, findings[0]['story']['cause'], cause)


def intended():
    ends('passes', 'at 1s signal WHO', shell('trap "exit 3" TERM; sleep 9 & wait'))
    ends('finding', 'at 1s signal WHO', shell('trap "kill -SEGV $$" TERM; sleep 9 & wait'))
    ends('passes', 'within 3s expect WHO is down', shell('sleep 1; exit 3'))
    ends('finding', 'at 1s crash n2\nwithin 1s expect n2 is down', shell('sleep 2; kill -SEGV $$'))
    ends('passes', FAULT, 'sleep 2', ['application'], cluster='watchdog=strict')
    ends('warning', FAULT, 'sleep 2', ['server', 'client program'])
    ends('passes', 'twin n1', shell('sleep 2; kill -SEGV $$'), ['server'], cluster='tolerates=1')


def announced():
    named = {'cluster': 'watchdog=strict intended-exit="^lease lost|fenced"'}
    for end in 'exit 1', 'kill -ABRT $$', "sh -c 'kill -ABRT $$'; exit 134":
        ends('passes', '', shell(f'{ONCE}echo fenced >&2; sleep 2; {end}'), text='start by the watchdog', **named)
    ends('finding', '', shell('echo no lease lost; exit 1'), ['server'], **named)
    ends('finding', '', shell('echo fenced; sleep 31; kill -ABRT $$'), ['server'], length='40s', **named)
    ends('finding', '', shell('echo fenced; exit 1'), ['server'], length='60s', text='has not come up', **named)


def early():
    ends('finding', '', 'false')
    ends('finding', '', 'false', own='supervisor=1s', length='40s', text='has not come up')
    ends('passes', '', shell('[ -e $1/began ] && exec sleep 999; touch $1/began; exit 1'), own='supervisor=1s',
         length='40s')
    ends('passes', '', 'false', own='supervisor=1s', text='never got through its start')
    ends('finding', 'sometimes expect printed n1 "ready"', shell('echo ready; exit 1'), ['server'], own='supervisor=1s')
    ends('passes', '', 'true', own='supervisor=1s', length='40s')
    expect('the blame', run('server', '', 'false')[2][0]['story']['blame'], '')


def disk_faults():
    strict = {'cluster': 'watchdog=strict'}
    for end in 'exit 1', 'kill -ABRT $$':
        ends('passes', DISK_ERROR, shell(ONCE + WRITE + end), text=r' 3\.\d+ .*start by the watchdog', **strict)
    ends('passes', 'at 1s full WHO', shell(WRITE + 'exit 1'), **strict)
    ends('passes', 'at 1s fail-fsync WHO', shell(WRITE + 'sync $1/file; exit 1'), **strict)
    ends('finding', DISK_ERROR, shell(WRITE + 'kill -SEGV $$'))
    abort = 'kill -ABRT $$'
    ends('finding', DISK_ERROR, shell('sleep 2; ' + abort))  # it has not met the fault
    ends('finding', 'at 1s eio n2', shell(WRITE + abort))
    ends('finding', DISK_ERROR, shell(WRITE + 'sleep 35; ' + abort), length='40s')
    ends('passes', DISK_ERROR, shell(WRITE + 'sleep 35; ' + abort), ['server'], cluster='recovery=40s', length='40s')
    ends('passes', DISK_ERROR + '\nat 2500ms pause WHO for 35s', shell(WRITE + 'sleep 1; ' + abort), length='40s')
    ends('finding', DISK_ERROR + '\nat 3500ms restart WHO', shell(WRITE + 'sleep 2; ' + abort), length='9s')
    again = shell('[ -e $1/a ] && cat $1/a >/dev/null && ' + abort + '; echo abc | tee $1/a >$1/b; sync; sleep 99')
    for fault, result in ('rot WHO a', 'passes'), ('rot WHO b', 'finding'), ('lose WHO b', 'passes'):
        ends(result, f'at 1s crash WHO for 1s\n {fault}', again)
    ends('finding', 'at 1s crash WHO disk=tear for 1s', again)
    ends('passes', 'at 1s crash n1 for 1s\n rot n1 a\nwithin 50s expect recovered', again, ['server'], length='60s',
         **strict)


def ignored_fsyncs():
    """The program aborts if synced data is gone. A written and a random power loss both excuse that."""
    command = shell('cd $1; if [ -e state ]; then [ "$(cat state)" = second ] || kill -ABRT $$\n'
                    'else echo first >state; sync state .; sleep 2; echo second >state; sync state; fi; exec sleep 99')
    for loss in 'at 4s crash n1 power for 1s', 'fuzz crash=1 power=100% down=1s..1s from=4s to=4100ms':
        Path('test.scn').write_text(f'cluster programs nodes=1\nrun 8s\nat 1s lie-fsync n1\n{loss}\n')
        output = sim('run', 'test.scn', '--seed', 1, '--program', f'node={command}')
        expect_text(loss, output, 'SIGABRT')


def crashes():
    for signal in 'ILL', 'TRAP', 'ABRT', 'BUS', 'FPE', 'SEGV':
        ends('finding', FAULT, shell(f'sleep 2; kill -{signal} $$'), own='supervisor=1s')
    ends('finding', FAULT, shell("sleep 2; sh -c 'kill -SEGV $$'; sleep 99"), cause='SIGSEGV')
    ends('passes', FAULT, shell("sleep 2; sh -c 'kill -KILL $$'; sh -c 'exit 2'; sleep 99"))


def failed_restarts():
    lines = 'at 1s crash n1 for 1s'
    late = ('[ -e $1/began ] && [ $(date +%s) -lt $(($(cat $1/began) + {})) ] && echo "error: too early" && exit 1\n'
            'date +%s >$1/began; sleep 999')
    options = {'roles': ['server'], 'length': '100s'}
    ends('passes', lines + '\nfinally expect recovered', shell(late.format(30)), cluster='watchdog=strict', **options)
    ends('finding', lines, shell(late.format(45)), cluster='watchdog=on', cause='too early', **options)
    ends('finding', lines, shell(late.format(45)), own='supervisor=1s', **options)
    ends('passes', lines, shell(late.format(45)), cluster='watchdog=on recovery=50s', **options)
    ends('passes', lines + '\nat 1s isolate n1 for 20s', shell(late.format(45)), cluster='watchdog=on', **options)
    ends('warning', lines, shell(late.format(30)), **options)
    # A server that has served is past its start.
    ends('finding', lines + '\nsometimes expect printed n1 "ready"', shell('echo ready; sleep 2; exit 1'),
         cluster='watchdog=strict', text='no disk fault explains', **options)


def equal_failures():
    """The server fails each restart before its start number `last`. Its error has that number."""
    def starts(lines='', error='lock $n exists', last=99, result='finding', length='90s', **options):
        command = shell(f'echo >>$1/starts; n=$(wc -l <$1/starts); [ $n = 1 -o $n -ge {last} ] && exec sleep 999\n'
                        f'echo "fatal: {error}"; exit 1')
        found, words, _ = run('server', f'at 1s crash n1 for 10ms\n{lines}', command, 'watchdog=on', length=length,
                              **options)
        expect(f'the result with {lines!r}', found, result)
        return [int(at) for at in re.findall(r'(\d+)\.\d+ +n1 +start by the watchdog', sim(*words, code=(0, 1)))]

    expect('one more start, after the recovery time', starts(), [1, 2, 31])
    expect('a fault begins and ends', starts('at 10s pause n2 for 5s'), [1, 2, 10, 15, 45])
    expect('a fault without an end', starts('at 1s pause n2', result='passes', length='70s'), [1, 2, 32, 62])
    check(len(starts(error='lock $(echo $n | tr 0-9 g-p) exists')) > 8, 'other failures were taken for equal ones')
    starts('at 40s\nwithin 0s expect recovered', last=5, result='passes')
    late = starts('client c1 start=13s', length='20s', last=5, result='passes', more=('--program', 'client=sleep 99'))
    expect('another process starts', late, [1, 2, 13])


def other_exits():
    command = shell(ONCE + 'sleep 2; exit 1')
    ends('warning', FAULT, command)
    ends('warning', FAULT + '\nat 3s start WHO', command, cluster='watchdog=on')
    ends('finding', FAULT, command, cluster='watchdog=strict')
    ends('passes', FAULT + '\nfinally expect WHO is up', command, cluster='watchdog=strict', own='supervisor=1s')
    Path('base.scn').write_text(f'cluster\tprograms nodes=2 leader="a #1"  # two\r\n{FAULT}\nwarmup 0s\nrun 3s\n')
    programs = ('--program', 'node=sleep 999', '--program', 'n1=' + command)
    words = ('fuzz', 'base.scn', '--profile', 'quiet', '--seeds', '1..2', *programs)
    expect_text('a search', sim(*words), '(?s)seed 1: warning: n1 has exited.*seed 2: warning: n1 has exited')
    sim(*words, '--strict', '--save', 'found', code=1)
    sim('run', *Path('found').glob('*.scn'), *programs, code=1)


def error_lines():
    frames = 'for n in $(seq 30); do echo "$n. on_fatal_error() [0x55]"; done'
    for text, cause in (
            (f'echo "12:01:02 FATAL: page 17 of  n3 is bad"; {frames}', '^FATAL: page N of N is bad$'),
            ('echo "FATAL: no quorum"; sleep 1; echo "shut down"', 'no quorum'),
            ('echo "error: an old one"; sleep 1; echo "the lease is over"', 'lease'),
            ('echo "an old line"; sleep 1', '^exit code N$'),
            ("""echo '{"level":"fatal","ts":1,"msg":"no WAL","error":"EOF"}'; echo bye""", '^no WAL: EOF$'),
            (r"printf 'error: \033[2J\007x\n'", r'^error: \\x07')):
        ends('finding', '', shell(text + '; exit 1'), ['server'], cause=cause)


def variables():
    for own, value in ('', 'crash'), ('GOTRACEBACK=all ', 'all'):
        ends('passes', f'finally expect printed c1 "^{value}"', own + 'printenv GOTRACEBACK', ['application'])


# ---- languages ----

def language(program, panics=True):
    """Each end, also below a script that hides the status and the output."""
    def forms(how):
        return f'{program} {how} {{data}}', shell(f'{program} {how} $1 >/dev/null 2>&1 || exit 1')

    def first(how):
        return forms(how)[0].replace(program, f"""sh -c 'exec "$@" >&2' sh {program}""")

    ends('passes', FAULT, forms('none')[0], ['application'])
    for command in first('memory'), forms('memory')[1]:
        ends('finding', DISK_ERROR, command, own='supervisor=1s')
    for command in forms('error'):
        ends('warning', FAULT, command)
    ends('finding', FAULT, first('error'), cluster='watchdog=strict', cause='the reason')
    ends('passes', DISK_ERROR, first('error'), cluster='watchdog=strict')
    if panics:
        ends('finding', FAULT, first('panic'), cause='the reason')
        for command in forms('panic'):
            ends('finding', FAULT, command, own='supervisor=1s')
            ends('passes', DISK_ERROR, command)


def in_c():
    execute('cc', '-pthread', '-o', 'die', HERE / 'dying/die.c')
    language('./die')
    ends('finding', DISK_ERROR, './die free {data}', cause='double free')


def in_python():
    Path('die.py').write_text((HERE / 'dying/die.py').read_text())
    language(f'{PYTHON} -IS die.py', panics=False)


def in_java():
    execute('javac', '-d', '.', HERE / 'dying/Die.java')
    language(f'{JAVA} -cp . Die', panics=False)


def in_rust():
    execute('rustc', '-o', 'die', HERE / 'dying/die.rs')
    language('./die')


def in_go():
    execute('go', 'build', '-o', 'die', HERE / 'dying/die.go')
    language('./die')
    language('env GOTRACEBACK=none ./die')
    ends('passes', 'at 1s signal WHO QUIT', './die none {data}', text='halts', length='20s')


def passes_strict(command):
    Path('test.scn').write_text('cluster programs nodes=1\nwithin 9s expect printed n1 "^status 0"\n')
    sim('run', 'test.scn', '--strict', '--program', 'node=' + shell(command + ' $1; echo status $?; sleep 99'))


def sanitizers():
    for name, bug, own in ('address', 'free', 'ASAN'), ('thread', 'race', 'TSAN'):
        execute('cc', '-pthread', '-g', f'-fsanitize={name}', '-o', 'die', HERE / 'dying/die.c')
        passes_strict('./die none')
        for options in '', f'{own}_OPTIONS=exitcode=0 ':
            ends('passes', '', options + './die none {data}', ['application'])
            ends('finding', DISK_ERROR, f'{options}./die {bug} {{data}}', ['server'], cause='Sanitizer')


def go_races():
    execute('go', 'build', '-race', '-o', 'die', HERE / 'dying/die.go')
    passes_strict('./die none')
    ends('finding', DISK_ERROR, './die race {data}', cause='DATA RACE main.main')


main([intended, announced, early, disk_faults, ignored_fsyncs,
      crashes, failed_restarts, equal_failures, other_exits, error_lines, variables, in_c, in_python,
      in_java, in_rust, in_go, sanitizers, go_races])
