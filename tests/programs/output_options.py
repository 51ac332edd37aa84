#!/usr/bin/env python3
"""Combines each output option of `sim run` with each kind of cluster. usage: output_options.py PROGRAM [CHECK...]

Each option must write its output, and leave the verdict and the fingerprint as they are.
"""
import re
import tempfile
from pathlib import Path

from harness import HERE, PYTHON, execute, main, sim
from support.checks import ROOT, check, expect, expect_text

SERVICE = f'{PYTHON} -IS {HERE}/clients/service.py'
LOAD = 'workload clients=1 every=100ms\n'
ZOOKEEPER = 'cluster zookeeper voters=1\nclient c1\nevery 100ms c1 set / "a"\n'
STORE = '--program', f'node={SERVICE} server {{data}}', '--program', f'client={SERVICE} client'
# The lines, the options, and the processes that are programs.
KINDS = {
    'zookeeper': (ZOOKEEPER, (), ''),
    'client program': (ZOOKEEPER + 'client c2 program=app\n',
                       ('--program', 'app=./beat zookeeper {name} {data}'), 'c2'),
    'server program': (ZOOKEEPER, ('--program', f'servers=binary:{ROOT}/build/terrarium'), 's1'),
    'library': ('cluster kv nodes=1\n' + LOAD, ('--guest', './ledger.so'), ''),
    'pipe': ('cluster beat nodes=1\n' + LOAD, ('--guest', f'{PYTHON} -IS {ROOT}/tests/matrix/beat_guest.py kv'), ''),
    'service': ('cluster programs nodes=1 service=kv\n' + LOAD, STORE, 'n1 c1'),
    'layers': ('cluster programs nodes=1 service=kv zookeeper=1 groups=spare:1\n' + LOAD,
               (*STORE, '--program', 'spare=sleep 99'), 'n1 spare1 c1'),
    'twins': ('cluster programs nodes=3\ntwin n3\n', ('--program', 'node=./beat tcp {name} {data}'), 'n1 n2 n3 n3b'),
    'maelstrom': ('cluster maelstrom nodes=1 workload=lin-kv\n' + LOAD,
                  ('--program', f'node={PYTHON} -IS {HERE}/clients/node.py'), 'n1'),
}
# The words, in which OUT is a folder, the file to read instead of the output, and its text. WHO is each program.
OUTPUTS = {
    'trace': ('--trace full', '', r' send '),
    'plot': ('--plot OUT/run.svg --window 0s..1s', 'run.svg', '</svg>'),
    'view': ('--view OUT/run.html --copies 0', 'run.html', '</html>'),
    'history': ('--history OUT/history', 'history', 'c1'),
    'junit': ('--junit OUT/junit.xml', 'junit.xml', '<testcase'),
    'keep': ('--keep OUT/kept', 'kept/.terrarium-keep', '.'),
    'core': ('--keep OUT/kept --core WHEN', '', r'WHO at [\d.]+: gdb '),
    'stacks': ('--stacks', '', r'stacks of WHO, .*\n +thread.*\n {6}\S'),
    'json': ('--json', '', '"fingerprint"'),
    'quiet': ('--quiet', '', r'test\.scn'),
}
OTHER_OPTIONS = ('seed seeds nearby known jobs simulator strict no-strict live against tolerance program programs '
                 'program-memory accept-unsupported check release guest pipe').split()
SEARCH_OPTIONS = 'budget', 'findings', 'save'  # they need a range of seeds, so tests/cli/searches.py has them


def is_refused(kind, name):
    return name in ('core', 'stacks') and not KINDS[kind][2]


def play(kind, names, fails):
    """Returns the fingerprint."""
    lines, options, programs = KINDS[kind]
    server = 's1' if lines.startswith(ZOOKEEPER) else 'n1'
    state, when = ('down', 'failure') if fails else ('up', '900ms')
    Path('test.scn').write_text(lines + f'at 1s\nwithin 0s expect {server} is {state}\nat +0s end\n')
    with tempfile.TemporaryDirectory(dir='.') as out:
        words = ' '.join(OUTPUTS[name][0] for name in names).replace('WHEN', when).replace('OUT', out)
        refused = any(is_refused(kind, name) for name in names)
        output = sim('run', 'test.scn', '--seed', '1', *options, *words.split(), code=2 if refused else int(fails))
        if refused:
            return expect_text(f'{kind}: the refusal', output, '--' + names[0])
        for name in names:
            _, file, pattern = OUTPUTS[name]
            if (name, kind) == ('history', 'twins'):  # it has no clients
                pattern = r'\A\Z'
            text = Path(out, file).read_text() if file else output
            for who in programs.split() or ['']:
                expect_text(f'{kind} with --{name}', text, pattern.replace('WHO', who))
    return re.findall(r'(?:"fingerprint":"|test\.scn.* )([0-9a-f]{16})\b', output)[-1]


def combine(choose, verdicts):
    execute('cc', '-I', ROOT, '-o', 'beat', f'{ROOT}/tests/matrix/beat_program.c')
    execute('cc', '-I', ROOT, '-fPIC', '-shared', '-o', 'ledger.so', f'{ROOT}/tests/services/ledger.c')
    for kind in KINDS:
        for fails in verdicts:
            fingerprints = {play(kind, names, fails) for names in choose(kind)} - {None}
            check(len(fingerprints) == 1, f'{kind}: the options change the fingerprint: {fingerprints}')


def listed():
    options = set(re.findall(r'(?m)^  (?:-\w, )?--([\w-]+)', sim('run', '--help-all')))
    tested = re.findall(r'--([\w-]+)', ' '.join(words for words, _, _ in OUTPUTS.values()))
    expect('options that this test does not know', options - {*tested, *OTHER_OPTIONS, *SEARCH_OPTIONS}, set())


def together():
    def choose(kind):
        left_out = 'json', 'quiet', 'keep' if KINDS[kind][2] else ''  # --core includes --keep
        return ['json', 'quiet'], [name for name in OUTPUTS if name not in left_out and not is_refused(kind, name)]
    combine(choose, [True])


def alone():
    combine(lambda kind: [[name] for name in OUTPUTS], [False, True])


if __name__ == '__main__':
    main([listed, together, alone])
