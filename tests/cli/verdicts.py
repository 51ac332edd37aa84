#!/usr/bin/env python3
"""Tests that no command of the simulator passes a broken guest or a scenario that tests nothing.

usage: verdicts.py PROGRAM SOURCE
"""
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

from support.checks import finish, verify_run

PROGRAM = os.path.realpath(sys.argv[1])
SOURCE = Path(sys.argv[2]).resolve()

# All nodes decide one value. The variable BUG selects a defect.
GUEST = r"""
import atexit, itertools, os, signal
from terrarium_sim import Checks, Condition, Node, Violation, main
BUG = os.environ["BUG"]
SERIALS = itertools.count()
if BUG == "leaks":
    atexit.register(os._exit, 66)

class Server(Node):
    value = None
    def start(self):
        self.wake_at = None if BUG == "never decides" else self.now + 10000
    def wake(self):
        self.value = int(self.name[1:]) if BUG.startswith("disagrees") else 7
        if BUG == "raises":
            raise KeyError("x")
        if BUG == "exits":
            os._exit(0)
        if BUG == "kills its worker":
            os.kill(os.getppid(), signal.SIGKILL)
        if BUG == "disagrees on disk":
            self.write("decision", b"x")
        if BUG != "disagrees silently":
            self.say("decided", value=self.value)
        if BUG == "halts" or (BUG == "one halts" and self.name == "n2"):
            self.halt(1, "the log is corrupt")
        self.send("n1", "HELLO", serial=next(SERIALS) if BUG == "counts" else 0)
    def message(self, sender, kind, /, **fields):
        pass
    def go(self, client):
        self.value = 7 if BUG != "never decides" else None
        client.answer()

class Agreement(Checks):
    first = None
    def saw(self, trace, process, now, /, **numbers):
        if trace == "decided":
            self.first = self.first or numbers["value"]
            if self.first != numbers["value"]:
                raise Violation("agreement", "two values were decided")

main(Server, Agreement, guest="g", processes="n", traces={"decided": ["value"]}, messages={"HELLO": ["serial"]},
     checks={"agreement": "all decide one value"}, verbs={"go": {"help": "decide"}},
     worlds=["cluster g nodes=3", "at +1s n1 go", "at +10ms", "within 5s expect done"],
     conditions={"done": Condition("all have decided", lambda up: all(p.value for p in up.values()))})
"""
# A store that loses its values in a crash. With BUG=global, a global variable keeps them instead of the disk.
STORE = r"""
import os
from terrarium_sim import Checks, Node, main
VALUES = {}

class Fresh(Checks):
    def __init__(self, options):
        super().__init__(options)
        VALUES.clear()

class Store(Node):
    def start(self):
        self.values = VALUES if os.environ["BUG"] == "global" else {}
    def request(self, request):
        old = self.values.get(request.key, 0)
        if request.op == "put" or (request.op == "cas" and old == request.expected):
            self.values[request.key] = request.value
        request.reply(None if request.op == "put" else old)

main(Store, Fresh, guest="store", processes="n", service={"kind": "kv"}, worlds=["cluster store nodes=1"])
"""
# Inserted into the C example: about one boot in 23 has the defect that BUG selects.
C_DEFECT = """if (in->boot.seed % 23 == 0) {
    extern char *getenv(const char *);
    extern void exit(int), abort(void);
    switch (*getenv("BUG")) { case 's': *(volatile int *)0 = 1; break; case 'a': abort(); case 'e': exit(0); }
}"""
PYTHON = '--guest ' + shlex.quote(f'{sys.executable} -S -B g.py')
ZOOKEEPER = 'cluster zookeeper; client c1 servers=s1 timeout=30s; when leader ready as L; when connected c1; '


def sim(words, bug=''):
    env = {**os.environ, 'BUG': bug, 'PYTHONPATH': str(SOURCE / 'sdk/python/src')}
    return subprocess.run([PROGRAM, 'sim', *shlex.split(words)], capture_output=True, text=True, env=env,
                          stdin=subprocess.DEVNULL, check=False)


def expect(words, code, text='', bug=''):
    done = sim(words, bug)
    verify_run(f'{bug} {text}', done.returncode == code and text in done.stdout + done.stderr, done)
    return done


def scenario(lines):
    Path('a.scn').write_text(lines.replace('; ', '\n') + '\n')
    return 'a.scn'


def broken_guests():
    """Each row has a defect, and the exit codes of `run`, of the two fuzzers and of `explore`."""
    file = scenario('cluster g nodes=3; within 1s expect done; always expect agreement')
    worlds = '--profile quiet --seeds 1..3 --findings 1 -j 1'
    for bug, code, explored in [('', 0, 0), ('never decides', 1, 2), ('disagrees', 1, 2), ('disagrees on disk', 1, 2),
                                ('disagrees silently', 2, 2), ('raises', 70, 2), ('exits', 70, 2),
                                ('one halts', 2, 2), ('leaks', 2, 2)]:
        for words in [f'run {file}', f'run {file} --seeds 1..3', f'fuzz --plain {worlds}']:
            expect(f'{words} --strict {PYTHON}', code, bug=bug)
        expect(f'explore {file} --faults pause --for 100ms --strict {PYTHON}', explored, bug=bug)
    expect(f'fuzz --plain {worlds} --strict {PYTHON}', 1, 'no fault explains', 'halts')
    expect(f'fuzz --plain {worlds} {PYTHON}', 70, 'seed 1 violates the program crashes', 'kills its worker')
    expect(f'fuzz --plain --profile quiet --budget 1s --strict {PYTHON}', 2, 'status 66', 'leaks')
    expect(f'twice {file} --seeds 1..3 {PYTHON}', 4, bug='counts')
    expect(f'twice {file} --seeds 1..3 {PYTHON}', 0)


def ineffective_scenarios():
    writes = 'every 20ms until 9s c1 set /{} "$n"; '
    for lines, code, text in [
        ('cluster zookeeper; within 1s expect s1 is down; run 2s', 1, ''),
        (ZOOKEEPER + 'always expect answered; run 4s', 2, 'no client sent a request'),
        (ZOOKEEPER + 'at +1s pause all; at +9s; within 1s expect leader ready', 1, ''),
        (ZOOKEEPER + 'at +1s pause all; at +9s; within 1s expect converged all', 1, ''),
        (ZOOKEEPER + 'at +0s c1 set / as w1; within 1s expect w1 is acknowledged', 0, ''),
        (ZOOKEEPER + 'at +1s isolate L; within 30s expect leader ready', 2, 'instant of a fault'),
        (ZOOKEEPER + 'at +1s isolate L; within 30s expect leader != L', 0, ''),
        (ZOOKEEPER + writes.format('') + 'within 9s expect write-gap <= 1s; at +1s pause L for 8s; run 10s', 2, 'fault'),
        (ZOOKEEPER + writes.format('missing') + 'always expect history; run 10s', 2, 'no operation was acknowledged'),
        (ZOOKEEPER + writes.format('') + 'always expect history; run 10s', 0, ''),
    ]:
        expect(f'run --strict --trace none {scenario(lines)}', code, text)


def crashes_are_findings():
    """A C guest shares the process of the simulator, which must survive it."""
    folder = SOURCE / 'examples/lease/c'
    anchor = 'node->question = in->boot.seed;'
    Path('lease.c').write_text((folder / 'lease.c').read_text().replace(anchor, C_DEFECT + anchor))
    subprocess.run([os.environ.get('CC', 'cc'), '-w', '-shared', '-fPIC', f'-I{SOURCE}', f'-I{folder}', 'lease.c',
                    folder / 'lease_guest.c', '-o', 'lease.so'], check=True)
    for bug in ['segmentation fault', 'abort']:
        for search in ['-j 1', '-j2']:
            found = Path(tempfile.mkdtemp(dir='.'))
            done = expect(f'fuzz --guest ./lease.so --seeds 1..40 --findings 1 {search} --save {found}', 70, bug=bug)
            saved = sorted(found.glob('*.scn'))
            verify_run('the crash is saved', saved, done)
            for path in saved:
                expect(f'run --guest ./lease.so {path}', 70, 'crash', bug)
                expect(f'run --guest ./lease.so {path}', 0, bug='none')
    for bug in ['segmentation fault', 'exit']:
        expect(f'run --guest ./lease.so {folder}/scenarios/first.scn --seeds 1..40 -j 1', 70, bug=bug)


def findings_are_regression_tests():
    done = expect(f'fuzz --profile quiet --seeds 1..1 --save missed {PYTHON}', 1, bug='never decides')
    saved = sorted(Path('missed').glob('*.scn'))
    verify_run('a missed deadline is saved', saved, done)
    for path in saved:
        expect(f'run {path} {PYTHON}', 1, 'done', 'never decides')
        expect(f'run {path} {PYTHON}', 0)
    file = scenario(ZOOKEEPER + 'every 100ms until 20s c1 set / "$n"; at +1s isolate L for 15s; '
                    'finally expect write-gap <= 5s; run 21s')
    expect(f'run {file} --plot cause.svg', 1)
    done = expect(f'run {file} --plot end.svg --window 18s..21s', 1)
    verify_run('the plot shows the cause', Path('cause.svg').read_text() != Path('end.svg').read_text(), done)


def outputs_change_no_worlds():
    """The first seed of this file passes, and a later one fails."""
    lines = 'cluster zookeeper; link delay=1ms..50ms; within 400ms expect leader ready; fuzz seeds='
    codes = [sim(f'run -q {scenario(lines + "1..1")} --seed {seed}').returncode for seed in range(1, 41)]
    first = next(seed for seed in range(1, 40) if codes[seed - 1] == 0 and codes[seed] == 1)
    for last, code in (first, 0), (first + 1, 1):
        for i, option in enumerate(['--history {}.jsonl', '--view {}.json --copies 0', '--keep {}', '--json --keep {}']):
            option = option.format(f'output{code}{i}')
            done = expect(f'run {scenario(f"{lines}{first}..{last}")} {option}', code)
            verify_run('the output is written', list(Path().glob(f'output{code}{i}*')), done)

    expect(f'fuzz --profile quiet --seeds 1..1 --save luck {PYTHON}', 1, bug='disagrees')
    saved, = Path('luck').glob('*.scn')
    saved.write_text(''.join(line for line in saved.read_text().splitlines(True) if line.startswith('#')) +
                     'cluster g nodes=1\nrun 1s\n')  # it passes by luck, but its reported world does not
    for option in '', '--keep kept', '--view saved.json':
        done = expect(f'run {saved} {PYTHON} {option}', 1, bug='disagrees')
        verify_run('no line of it holds', ' holds ' not in done.stdout, done)


def warnings_of_the_reported_world():
    """The shrunk file never has both servers down, so only its reported world shows the global variable."""
    Path('store.py').write_text(STORE)
    run = 'run lost.scn --guest ' + shlex.quote(f'{sys.executable} store.py')
    for name, servers in ('lost.scn', 'n1'), ('lost.reported', 'all'):
        Path(name).write_text('# Found by hand.\n# Violates linearizable\ncluster store nodes=2\nclient c1\n'
                              f'at 1s c1 put k1 1 via=n1\nat 2s crash {servers} for 10ms\n'
                              'at 3s c1 get k1 via=n1\nrun 4s\n')
    expect(run, 1, 'VIOLATED')
    expect(f'{run} --nearby 0', 0, bug='global')
    for option, code in ('', 2), ('--no-strict', 0):
        done = expect(f'{run} {option}', code, 'the reported world has a warning: all servers were down', 'global')
        verify_run('no fix is confirmed', 'passed' not in done.stdout and ' lost.reported' in done.stdout, done)


def nothing_holds_without_exit_code_0():
    quiet = 'cluster g nodes=3; within 1s expect done; run 1s'
    for lines, bug in [(quiet + '; at 500ms start n1', ''), (quiet + '; at 500ms crash n9', ''), (quiet, 'leaks'),
                       ('# Must fail: agreement.; ' + quiet, '')]:
        words = f'run {scenario(lines)} {PYTHON}'
        for options in ['', '-q', '--json'] + ['--seeds 1..2'] * ('Must' not in lines):
            done = expect(f'{words} {options}', 2, bug=bug)
            verify_run('it does not say so', not re.search(r'\bholds\b', done.stdout), done)
        expect(f'{words} --no-strict', 0, ' holds ', bug)
        expect(f'{words} --no-strict --strict', 2, bug=bug)


def shards_keep_warnings():
    for shard in range(2):
        done = sim(f'fuzz --plain --json --profile quiet --seeds 1..4 --shard {shard}/2 {PYTHON}', 'disagrees silently')
        Path(f'{shard}.json').write_text(done.stdout)
    expect('fuzz --merge --no-strict 0.json 1.json', 0)
    expect(f'fuzz --merge 0.json 1.json {PYTHON}', 2)


def junit():
    """The XML has a failure exactly if the command fails, and any file name stays text."""
    name = 'a <b> & "c"\x01.scn'
    Path(name).write_text('cluster g nodes=3\nwithin 1s expect done\nalways expect agreement\nrun 1s\n')
    for words in [f'run {shlex.quote(name)}', 'fuzz --plain --profile quiet --seeds 1..3',
                  f'explore {shlex.quote(name)} --faults pause --for 100ms']:
        for bug in ['', 'disagrees', 'disagrees silently', 'raises']:
            Path('out.xml').unlink(missing_ok=True)
            done = sim(f'{words} --strict --junit out.xml {PYTHON}', bug)
            root = ElementTree.parse('out.xml').getroot()
            failed = root.findall('.//failure') + root.findall('.//error')
            verify_run(f'junit {bug}', root.findall('.//testcase') and bool(failed) == bool(bug) == bool(done.returncode), done)
    expect('fuzz --seeds 1..1 --junit missing/out.xml', 2, 'missing/out.xml')


def evidence():
    file = scenario(ZOOKEEPER + 'at +1s crash L; at +5s c1 create /a as w1; within 5s expect w1 is acknowledged')
    done = sim(f'run --json {file}')
    record = json.loads(done.stdout.splitlines()[0])['evidence']
    verify_run('evidence', record['faults'] == {'crash': 1} and record['acknowledged'] == {'all': 1, 'late': 1}, done)


with tempfile.TemporaryDirectory() as work:
    os.chdir(work)
    Path('g.py').write_text(GUEST)
    for test in [broken_guests, ineffective_scenarios, crashes_are_findings, findings_are_regression_tests,
                 outputs_change_no_worlds, warnings_of_the_reported_world, nothing_holds_without_exit_code_0,
                 shards_keep_warnings, junit, evidence]:
        test()
finish()
