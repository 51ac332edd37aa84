#!/usr/bin/env python3
"""Tests that every search treats its findings in the same way. usage: searches.py PROGRAM

Each behaviour is a function, and runs with each search. A search is a function that gives the words for a system.
"""
import functools
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from support.checks import Failure, check, complain, finish, wait_until

PROGRAM = os.path.realpath(sys.argv[1])

PAYMENT = 'cluster twophase nodes=3 %s\nat 100ms t1 run "pay"\nrun 2s\n'
CRASHES = 'fuzz seeds=1..%d crash=1..3 down=1ms..20ms from=100ms quiet=1890ms\n'
FILES = {
    'forgets.scn': PAYMENT % 'forget=vote',
    'forgets-random.scn': PAYMENT % 'forget=vote' + CRASHES % 300,
    'correct.scn': PAYMENT % '',
    'correct-random.scn': PAYMENT % '' + CRASHES % 10**9,
    'known.txt': 'atomic\n',
    'other.txt': 'another title\n',
    # Neither node survives a restart, and each has its own error.
    'node.sh': 'if [ -e "$1/started" ]; then echo "fatal: the $2 is missing"; kill -ABRT $$; fi\n'
               'echo >"$1/started"\necho ready\nexec sleep 9999\n',
    'nodes.programs': 'n1 = sh node.sh {data} index\nn2 = sh node.sh {data} manifest\n',
    'nodes.scn': 'cluster programs nodes=2\nwithin 1s expect printed n1 "ready"\nat 1s\n',
    'nodes-random.scn': 'cluster programs nodes=2\nrun 2s\n'
                        'fuzz seeds=1..99 crash=1 down=1ms..9ms from=500ms quiet=1s\n',
    # This guest kills the process that runs its world, as soon as a node crashes.
    'killer.py': '''import json, os, sys
print(json.dumps({"version": 1, "guest": "g", "processes": "n", "checks": {"kept": "nothing is lost"},
                  "worlds": ["cluster g nodes=2", "within 1s expect all are up"]}), flush=True)
for line in map(json.loads, sys.stdin):
    if line.get("saw") == "crash":
        os.kill(os.getppid(), 9)
    greets = line.get("in") == "boot" and line["process"] == "n1"
    print(json.dumps({"do": [{"do": "send", "to": "n2", "message": {}}]} if greets else {}), flush=True)
''',
    'killer.scn': 'cluster g nodes=2\nat 1s\n',
    'killer-random.scn': 'cluster g nodes=2\nrun 2s\nfuzz seeds=1..9 crash=1 down=1ms..9ms quiet=1s\n',
}
WITNESS = '''import json, sys
print(json.dumps({"version": 1, "guest": "g", "processes": "n", "checks": {"kept": "nothing is lost"},
                  "worlds": ["cluster g nodes=2"]}), flush=True)
for line in map(json.loads, sys.stdin):
    if "world" in line:
        with open("witnessed", "a") as witnessed, open("out") as out:
            print("violates kept" in out.read(), file=witnessed)
    print(json.dumps({"fail": "kept", "why": "it is lost"} if line.get("saw") == "crash" else {}), flush=True)
'''


@dataclass(frozen=True)
class System:
    name: str  # of its scenario files
    options: str  # for every command
    worlds: str  # for `sim fuzz`
    points: str  # for `sim explore`


FORGETS = System('forgets', '', '--guest twophase --with forget=vote --seeds 1..200', '--for 1ms')
ENDLESS = System('correct', '', '--guest twophase --seeds 1..1000000000', '--pairs --brute-force')
TWO_BUGS = System('nodes', '--programs nodes.programs', 'nodes.scn --seeds 1..99', '--for 1ms --faults crash')
KILLER = System('killer', '--guest ' + shlex.quote(f'{sys.executable} -S killer.py'), '--seeds 1..9',
                '--for 1ms --faults crash')


def fuzz(system):
    return f'fuzz --profile crash --plain {system.worlds} {system.options}'


def explore(system):
    return f'explore {system.name}.scn {system.points} {system.options}'


def seeds(system):
    return f'run {system.name}-random.scn {system.options}'


def sim(words, *codes):
    done = subprocess.run([PROGRAM, 'sim', *shlex.split(words)], check=False, capture_output=True, text=True,
                          stdin=subprocess.DEVNULL)
    output = done.stdout + done.stderr
    check(done.returncode in codes, f'sim {words}: exit {done.returncode}\n{output[-2000:]}')
    return output


def statements(path):
    return [line for line in path.read_text().splitlines() if line.strip() and not line.startswith('#')]


@functools.cache
def search_once(search):
    """The summary and the files of a search that saves a finding. Shrinking is the costly part of this test."""
    output = sim(f'{search(FORGETS)} -j1 --findings 1 --save saved --json', 1)
    return json.loads(output.splitlines()[-1]), {path.name: path.read_text() for path in Path('saved').iterdir()}


def save(search):
    """Puts those files into found/, and returns the shrunk one."""
    os.mkdir('found')
    for name, text in search_once(search)[1].items():
        Path('found', name).write_text(text)
    shrunk = [path for path in Path('found').glob('*.scn') if '# Fingerprint' in path.read_text()]
    check(len(shrunk) == 1, f'expected one shrunk file among {os.listdir("found")}')
    return shrunk[0]


def two_bugs_of_one_check_are_two_findings(search):
    output = sim(f'{search(TWO_BUGS)} -j1 --findings 6', 1)
    for part in ('index', 'manifest'):
        check(f'program-exit: fatal: the {part} is missing' in output, output)


def a_known_finding_is_only_counted(search):
    output = sim(f'{search(FORGETS)} -j1 --known known.txt --save found', 0)
    check(re.search(r'^ *[1-9]\d*  known: atomic', output, re.M), output)
    check(os.listdir('found') == [], 'a known finding was saved')
    sim(f'{search(FORGETS)} -j1 --known other.txt --findings 1', 1)


def a_finding_is_shrunk_and_replays(search):
    shrunk = save(search)
    check('# Title: atomic' in shrunk.read_text(), shrunk.read_text())
    check('VIOLATED atomic' in sim(f'run {shrunk}', 1), 'the file fails in another way')
    sim(f'run {shrunk} --known known.txt', 1)


def only_a_complete_fix_is_confirmed(search):
    shrunk = save(search)
    reported = shrunk.with_suffix('.reported')
    check(reported.exists() and len(statements(shrunk)) <= len(statements(reported)), os.listdir('found'))
    original = shrunk.read_text()
    # Without its crashes the file passes, as it would after a fix that only changes the schedule.
    shrunk.write_text(''.join(re.findall(r'^#.*\n', original, re.M)) + FILES['forgets.scn'])
    check('STILL FAILS' in sim(f'run {shrunk}', 1), 'the reported world has not run')
    shrunk.write_text(original.replace(' forget=vote', ''))
    reported.write_text(reported.read_text().replace(' forget=vote', ''))
    check('reported world' in sim(f'run {shrunk}', 0), 'the fix is not confirmed')


def ctrl_c_leaves_a_summary(search):
    with subprocess.Popen([PROGRAM, 'sim', *shlex.split(search(ENDLESS)), '-j2'], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True) as child:
        try:
            wait_until('a worker', Path(f'/proc/{child.pid}/task/{child.pid}/children').read_text)
        finally:
            child.send_signal(signal.SIGINT)
        output = child.communicate()[0]
    check(child.returncode == -signal.SIGINT and 'interrupted' in output.lower(), f'exit {child.returncode}: {output}')


def the_death_of_a_worker_is_a_finding(search):
    check('crashes with signal 9' in sim(f'{search(KILLER)} -j2 --findings 1', 1, 70), 'the death is not named')


def the_jobs_do_not_change_the_findings(search):
    one, three = (re.sub(r'\d+ events/s|[\d.]+ (ms|s|min)\b', 'T', sim(f'{search(FORGETS)} -j{jobs} --findings 3', 1))
                  for jobs in (1, 3))
    check(one == three, f'{one}\n{three}')


def json_names_the_saved_file(search):
    check(f'"saved/{save(search).name}"' in json.dumps(search_once(search)[0]), search_once(search)[0])


def the_time_limit_ends_it(search):
    check('time limit' in sim(f'{search(ENDLESS)} -j1 --budget 1s', 0), 'the output does not name the time limit')


def only_known_findings_are_no_pass(search):
    Path('forgets-random.scn').write_text(PAYMENT % '' + 'fuzz seeds=1..3\nnever expect t1 is up\n')
    Path('known.txt').write_text('t1 is up\n')
    output = sim(f'{search(FORGETS)} --known known.txt', 3)
    check('every seed has ended at a known finding' in output, output)


def a_finding_is_printed_before_its_analysis(_):
    """The guest notes, for each world that starts, whether the finding has been printed."""
    Path('witness.py').write_text(WITNESS)
    guest = shlex.quote(f'{sys.executable} -S witness.py')
    words = shlex.split(f'fuzz --guest {guest} --profile crash --seeds 1..19 --findings 1 -j1')
    with open('out', 'w') as out:
        subprocess.run([PROGRAM, 'sim', *words], check=False, stdout=out)
    check('  needs: ' in Path('out').read_text(), Path('out').read_text())
    check('True' in Path('witnessed').read_text(), 'all runs have preceded the finding')


BEHAVIOURS = (two_bugs_of_one_check_are_two_findings, a_known_finding_is_only_counted, a_finding_is_shrunk_and_replays,
              only_a_complete_fix_is_confirmed, ctrl_c_leaves_a_summary,
              the_death_of_a_worker_is_a_finding, the_jobs_do_not_change_the_findings, json_names_the_saved_file)
SEARCHES = (fuzz, explore, seeds)


def run_cell(behaviour, search):
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        os.environ['XDG_CACHE_HOME'] = f'{folder}/cache'
        for name, text in FILES.items():
            Path(name).write_text(text)
        try:
            behaviour(search)
        except Failure as failure:
            complain(f'{search.__name__}: {behaviour.__name__}: {failure}')
        os.chdir('/')


for row in SEARCHES:
    for column in BEHAVIOURS:
        run_cell(column, row)
# The other searches have such tests of their own.
run_cell(the_time_limit_ends_it, seeds)
run_cell(only_known_findings_are_no_pass, seeds)
# Only this search analyses what a finding needs.
run_cell(a_finding_is_printed_before_its_analysis, fuzz)
finish()
