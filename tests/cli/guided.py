#!/usr/bin/env python3
"""Tests `sim fuzz --guided`: that it learns, repeats, keeps its findings, and treats corpus directories with care.

usage: guided.py PROGRAM counted|plain, where `counted` means that the build has terrarium-guided. That form also has the slow test of learning.
"""
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from support.checks import finish, verify_run

PROGRAM = os.path.realpath(sys.argv[1])
COUNTED = os.path.join(os.path.dirname(PROGRAM), 'terrarium-guided')

# A combination lock with six digits from 0 to 7. Each further correct digit reaches a probe, and the last one is the
# bug, so one random world in 262,144 fails. With the argument `dies`, a first correct digit crashes the simulator.
# With `slow`, each world takes at least 0.1 s.
GUEST = r'''
import json, os, sys, time
CODE = [3, 1, 4, 6, 5, 2]
print(json.dumps({"version": 1, "guest": "lock", "processes": "n", "checks": {"shut": "the lock stays shut"},
    "options": [{"name": f"d{i}", "kind": "number", "standard": "0"} for i in range(6)], "verbs": {"turn": {}},
    "probes": [f"p{i}" for i in range(6)],
    "worlds": ["cluster lock nodes=1 " + " ".join(f"d{i}=[0|1|2|3|4|5|6|7]" for i in range(6)), "at 1ms n1 turn", "run 10ms"]}),
    flush=True)
for text in sys.stdin:
    line, answer = json.loads(text), {}
    if "world" in line:
        right = 0
        time.sleep(0.1 if sys.argv[1:] == ["slow"] else 0)
        while right < 6 and line["options"][f"d{right}"] == CODE[right]:
            right += 1
    elif line.get("in") == "ask":
        if right > 0 and sys.argv[1:] == ["dies"]:
            os.kill(os.getppid(), 11)
        answer = {"do": [{"do": "probe", "name": f"p{i}"} for i in range(right)] + [{"do": "answer", "tag": line["tag"]}]}
    elif line.get("saw") == "end" and right == 6:
        answer = {"fail": "shut", "why": "the lock is open"}
    print(json.dumps(answer), flush=True)
'''
LOCK = '--guest ' + shlex.quote(f'{sys.executable} -S lock.py')
DYING = '--guest ' + shlex.quote(f'{sys.executable} -S lock.py dies')
SLOW = '--guest ' + shlex.quote(f'{sys.executable} -S lock.py slow')
PAXOS = 'fuzz --guided --guest paxos'


def sim(words, program=PROGRAM, **more):
    return subprocess.run([program, 'sim', *shlex.split(words)], capture_output=True, text=True, stdin=subprocess.DEVNULL,
                          timeout=600, **more)


def summary(done):
    return json.loads(done.stdout.splitlines()[-1]) if done.stdout else {}


def worlds(done):
    return [{**json.loads(line), 'cpu_seconds': 0} for line in done.stdout.splitlines()[:-1]]


def files(directory):
    return {path.name: path.read_bytes() for path in Path(directory).iterdir() if path.is_file()}


def reached(done):
    return [summary(done).get(name) for name in ('edges', 'states', 'probes')]


def learns():
    done = sim(f'fuzz --guided {LOCK} --profile quiet --seeds 1..20000 --findings 1 --jobs 1 --json --quiet --save saved')
    verify_run('guided search opens the lock', done.returncode == 1 and len(summary(done)['findings']) == 1, done)
    count = summary(done)['worlds']
    for name in ('file', 'shrunk'):
        again = sim(f'run {LOCK} {summary(done)["findings"][0][name]}')
        verify_run(f'the {name} fails without options', again.returncode == 1 and 'the lock is open' in again.stdout, again)
    done = sim(f'fuzz {LOCK} --profile quiet --seeds 1..{count} --jobs 1 --json --quiet')
    verify_run('as many random worlds do not open it', done.returncode == 0 and summary(done)['seeds'] == count, done)


def keeps_findings():
    done = sim(f'fuzz --guided {DYING} --profile quiet --seeds 1..25 --jobs 1 --json --quiet')
    found = summary(done).get('findings', [{}])[0]
    verify_run('a crash is a finding, and the search continues', done.returncode == 70 and summary(done)['worlds'] == 25, done)
    verify_run('the crash has a file', found['file'].startswith('findings/') and 'd0=3' in Path(found['file']).read_text(), done)
    done = sim(f'{PAXOS} --with forget=value --seeds 1..4000 --findings 9 --corpus several')
    kinds = [path.name.split('-')[0] for path in Path('several/findings').glob('*-world.scn')]
    verify_run('later findings of a kind are saved too', len(kinds) == 9 and len(set(kinds)) < 9, done)
    done = sim(f'{PAXOS} --with forget=value --seeds 1..2000 --findings 1 --corpus buggy')
    command = [line for line in done.stdout.splitlines() if line.strip().startswith('terrarium sim run')]
    verify_run('a finding is saved in the corpus directory', done.returncode == 1 and 'buggy/findings/' in ''.join(command), done)
    again = sim(command[0].strip().removeprefix('terrarium sim '))
    verify_run('the printed command reproduces it', again.returncode == 1, again)


def survives_an_unwritable_directory():
    Path('blocked').mkdir()
    Path('blocked/findings').touch()
    words = f'{PAXOS} --with forget=value --findings 1 --json --seeds'
    done = sim(f'{words} 1..2000 --corpus blocked')
    verify_run('a finding without a file is printed', done.returncode == 1 and 'was not saved' in done.stderr, done)
    Path('rescued').mkdir()
    Path('rescued/finding.world').write_text(done.stderr.partition('--corpus DIR\n')[2])
    again = sim(f'{words} 1..1 --corpus rescued')
    verify_run('the printed lines reproduce it', again.returncode == 1 and worlds(again)[0]['hash'] == worlds(done)[-1]['hash'], again)


def needs_time_for_its_corpus():
    Path('slow').mkdir()
    for seed in range(1, 41):
        Path(f'slow/{seed}.world').write_text(f'terrarium-world 1\nguest lock\nhash 0\ncost 1\nseed {seed}\nbase {seed}\nend\n')
    done = sim(f'fuzz --guided {SLOW} --profile quiet --jobs 1 --budget 1s --corpus slow')
    verify_run('a search that never began is no pass', done.returncode == 3 and 'did not begin' in done.stderr, done)


def repeats():
    one = sim(f'{PAXOS} --seeds 1..150 --json --jobs 1 --corpus one')
    three = sim(f'{PAXOS} --seeds 1..150 --json --jobs 3 --corpus three')
    verify_run('worlds are mutated', one.returncode == 0 and {'value', 'splice'} <= {w['origin'] for w in worlds(one)}, one)
    verify_run('the number of jobs changes nothing', worlds(one) == worlds(three) and files('one') == files('three'), three)
    other = sim(f'{PAXOS} --seeds 1..300 --shard 1/2 --json --corpus other')
    verify_run('another shard runs other worlds', not {w['hash'] for w in worlds(one)} & {w['hash'] for w in worlds(other)}, other)
    resumed = sim(f'{PAXOS} --seeds 1..40 --json --corpus three')
    new = {w['hash'] for w in worlds(resumed) if w['origin'] != 'corpus'}
    verify_run('a resumed search runs the corpus first', summary(resumed)['replayed'] == len(files('one')), resumed)
    verify_run('a resumed search runs new worlds', len(new) == 40 and not new & {w['hash'] for w in worlds(one)}, resumed)

    Path('one/notes.txt').write_text('mine')
    before = files('one')
    small = sim(f'{PAXOS} --json --merge --corpus small one')
    verify_run('minimising only reads', small.returncode == 0 and files('one') == before, small)
    verify_run('the result is smaller', 0 < len(files('small')) == summary(small)['minimal'] < len(before) - 1, small)
    again = sim(f'{PAXOS} --json --merge --corpus again small')
    verify_run('the result reaches as much', reached(again) == reached(one), again)
    both = sim(f'{PAXOS} --json --merge --corpus both one other')
    verify_run('a merge reaches more than its parts', summary(both)['states'] > max(summary(one)['states'], summary(other)['states']), both)


def distrusts_files():
    good = min(Path('small').iterdir()).read_text()
    Path('mixed').mkdir()
    Path('mixed/good.world').write_text(good)
    Path('mixed/copy.world').write_text(good)
    Path('mixed/cut.world').write_text(good[:-4])
    Path('mixed/future.world').write_text(good.replace('terrarium-world 1', 'terrarium-world 2'))
    Path('mixed/foreign.world').write_text(good.replace('paxos', 'pbft'))
    Path('mixed/large.world').write_text(good + ' ' * 70000)
    os.mkfifo('mixed/pipe.world')
    done = sim(f'{PAXOS} --json --merge --corpus tidy mixed')
    causes = ['cut.world: note', 'only format 1', 'protocol pbft', '64 KiB', 'not a regular file', '5 of the corpus files']
    verify_run('unusable files are named and skipped', done.returncode == 0 and all(cause in done.stderr for cause in causes), done)
    verify_run('a copy runs once', summary(done)['worlds'] == 1 and 'another version' not in done.stderr, done)
    done = sim(f'{PAXOS} --with nodes=7 --merge --corpus seven mixed')
    verify_run('changed worlds are evaluated again', done.returncode == 0 and '2 of 2 corpus files come from' in done.stderr, done)


def exit_codes():
    Path('empty').mkdir()
    for words, code, message in [
        (f'{PAXOS} --seeds 1..20 --corpus mixed', 0, 'cannot be used'),
        (f'{PAXOS} --corpus lock.py', 2, 'lock.py'),
        (f'{PAXOS} small', 2, '--corpus'),
        (f'{PAXOS} --merge small', 2, '--corpus OUT'),
        (f'{PAXOS} --merge --corpus out missing', 2, 'missing: cannot read'),
        (f'{PAXOS} --merge --corpus out empty', 2, 'no usable corpus file'),
        (f'{PAXOS} --print', 2, 'cannot be combined'),
        (f'{PAXOS} --seeds 1..2 --probes', 0, 'no effect with --guided'),
        (f'{PAXOS} --seeds 1..2 --with nodes=many', 2, 'correct the words of --with'),
        ('fuzz --corpus small', 2, 'requires --guided'),
        ('fuzz --profile byzantine --faulty 6', 2, 'at most 5'),
        ('fuzz --profile byzantine --servers 3 --faulty 4', 2, 'at most 3'),
        ('fuzz --guest pbft --profile byzantine --with nodes=4 --faulty 5', 2, 'at most 4'),
        ('fuzz --guest pbft --profile byzantine --with nodes=4 --faulty 4 --print', 0, ''),
        ('mutants --guest pbft --profile byzantine --faulty 60', 2, 'more than the number of servers'),
    ]:
        done = sim(words)
        verify_run(words, done.returncode == code and message in done.stderr, done)


def counts_edges():
    words = 'fuzz --guided --profile quiet --servers 1 --seeds 1..4 --json --jobs'
    os.makedirs('prefix/bin')
    alone = shutil.copy(PROGRAM, 'prefix/bin')
    done = sim(f'{words} 1', alone)
    verify_run('without the second program', done.returncode == 0 and reached(done)[0] == 0 and 'is missing' in done.stderr, done)
    if sys.argv[2:] != ['counted']:
        return
    one = sim(f'{words} 1')
    verify_run('edges are counted', one.returncode == 0 and reached(one)[0] > 1000 and one.stderr == '', one)
    os.makedirs('prefix/libexec/terrarium')
    os.symlink(COUNTED, 'prefix/libexec/terrarium/terrarium-guided')
    two = sim(f'{words} 2', alone)
    verify_run('edges depend on neither the worker nor the place', worlds(one) == worlds(two), two)
    done = sim(f'{words} 1', COUNTED, env={**os.environ, 'TERRARIUM_GUIDED_CALLER': 'another commit'})
    verify_run('a program of another build is refused', done.returncode == 2 and 'same build' in done.stderr, done)


with tempfile.TemporaryDirectory() as work:
    os.chdir(work)
    Path('lock.py').write_text(GUEST)
    slow = (learns,) if sys.argv[2:] == ['counted'] else ()
    for part in (*slow, keeps_findings, survives_an_unwritable_directory, needs_time_for_its_corpus, repeats, distrusts_files,
                 exit_codes, counts_edges):
        part()
finish()
