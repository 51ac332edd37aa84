#!/usr/bin/env python3
"""Tests the claim, the verdict and the table of Byzantine campaigns, with a small guest behind the pipe.

usage: bft.py PROGRAM
"""
import html.parser
import json
import os
import shlex
import subprocess
import sys
import tempfile
import urllib.parse

from support.checks import finish, verify_run

PROGRAM = os.path.realpath(sys.argv[1])

# Four nodes vote for the value 1 again and again. A node accepts a value that two nodes have sent, so one faulty
# node cannot make it accept another. It is done when it has heard from three nodes, so one silent node cannot stop it.
# The bug `trusts` accepts a single vote, and `waits` needs all four.
GUEST = r'''
import json, sys
declared = json.load(open(sys.argv[1]))
mode = declared.pop("mode", "")
print(json.dumps(declared), flush=True)
def vote(to): return {"do": "send", "to": to, "message": {"type": "VOTE", "value": 1}}
def trace(name, **fields): return [] if mode == "quiet" else [{"do": "trace", "name": name, **fields}]
def done(node): return len(set().union(*votes[node].values())) >= (len(nodes) if bug == "waits" else 3)
for text in sys.stdin:
    line, answer = json.loads(text), {}
    me = line.get("process")
    if "world" in line:
        bug, nodes, votes = line["options"]["bug"], ["n%d" % (i + 1) for i in range(line["options"]["nodes"])], {}
    elif line.get("saw") == "accepted" and line["value"] != 1:
        answer = {"fail": "<valid>" if mode == "markup" else "valid", "why": me + " accepts <b>another</b> value"}
    elif line.get("saw") == "crash" and mode == "fragile":
        answer = {"fail": "valid", "why": "a crash"}
    elif line.get("saw") == "odd":
        answer = {"fail": "calm", "why": "an odd vote"}
    elif "test" in line:
        answer = {"holds": all(map(done, line["up"]))}
    elif line.get("in") in ("boot", "wake") and mode != "mute":
        if line["in"] == "boot":
            votes[me] = {1: {me}}
        answer = {"do": [vote(to) for to in nodes if to != me] + (trace("up") if line["in"] == "boot" else [])}
    elif line.get("in") == "boot":
        votes[me] = {1: set(nodes)}
    elif line.get("in") == "message" and mode != "deaf":
        value = line["message"].get("value") if isinstance(line.get("message"), dict) else None
        if mode == "exits" and me == "n1":
            sys.exit(1)
        elif mode == "asserts" and me == "n1":
            answer = {"error": "n1 gives up"}
        elif isinstance(value, int) and line["from"] not in votes[me].setdefault(value, set()):
            votes[me][value].add(line["from"])
            accepts = len(votes[me][value]) == (1 if bug == "trusts" else 2)
            answer = {"do": (trace("odd") if mode == "wary" and value != 1 else []) +
                            (trace("accepted", value=value) if accepts else [])}
    if "step" in line:
        answer["wake"] = (line["now"] // 400000 + 1) * 400000
    print(json.dumps(answer), flush=True)
'''
CLUSTER = 'cluster g nodes=4'
DONE = 'within 2s expect done'
WORLDS = [CLUSTER, 'run 500ms', 'except late slow-link straggler late-dup', DONE]
CLAIM = {'tolerates': 'third'}
guests = []


def guest(worlds=WORLDS, byzantine=CLAIM, **more):
    guests.append(f'g{len(guests)}.json')
    write(guests[-1], json.dumps({
        'version': 1, 'guest': 'g', 'processes': 'n', 'messages': {'VOTE': ['value']},
        'options': [{'name': 'bug', 'kind': 'choice', 'words': 'none|trusts|waits', 'standard': 'none', 'planted': True}],
        'traces': {'up': [], 'odd': [], 'accepted': ['value']}, 'conditions': {'done': {}},
        'checks': {'valid': 'only 1 is accepted', 'calm': 'no odd vote arrives'},
        'worlds': worlds, 'byzantine': byzantine, **more}))
    return '--guest ' + shlex.quote(f'{sys.executable} -S guest.py {guests[-1]}')


def write(path, text):
    with open(path, 'w') as out:
        out.write(text)


def sim(words):
    return subprocess.run([PROGRAM, 'sim', *shlex.split(words)], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL)


def summary(done):
    return json.loads(done.stdout.splitlines()[-1])


def faulty(count, behaviour):
    return [f'byz n{i + 1} on VOTE {behaviour}' for i in range(count)]


def verdicts():
    """The same lines as a scenario for `sim run`, and as the template for `sim fuzz`."""
    forge, silent = 'set value 2', 'withhold'
    rows = [  # bug, lines, declarations, then the verdict
        ('none', faulty(1, forge), {}, 'holds'),
        ('trusts', faulty(1, forge), {}, 'finding'),
        ('none', faulty(2, forge), {}, 'loss'),
        ('none', faulty(1, silent), {}, 'holds'),
        ('waits', faulty(1, silent), {}, 'finding'),
        ('none', faulty(2, silent), {}, 'loss'),
        ('trusts', faulty(1, forge), {'byzantine': None}, 'loss'),
        ('trusts', faulty(1, forge), {'byzantine': {'tolerates': 0}}, 'loss'),
        ('none', faulty(2, forge), {'byzantine': {'tolerates': 2}}, 'finding'),
        ('none', faulty(2, forge), {'byzantine': {'tolerates': 'half'}}, 'loss'),
        ('trusts', [*faulty(1, forge), 'byz n1 on VOTE withhold to n4'], {}, 'finding'),
        # Only the faulty node hears nothing, accepts another value, or crashes.
        ('none', [*faulty(1, forge), 'at 0s cut all -> n1'], {}, 'holds'),
        ('none', [*faulty(1, forge), 'at 10ms crash n1'], {'mode': 'fragile'}, 'holds'),
        ('none', [*faulty(1, forge), 'at 10ms crash n2'], {'mode': 'fragile'}, 'finding'),
        ('none', [*faulty(1, forge), 'at 10ms crash n1'], {'mode': 'fragile', 'byzantine': None}, 'loss'),
    ]
    for bug, lines, declared, verdict in rows:
        lines = [f'{CLUSTER} bug={bug}', *lines, 'at 20ms', DONE]
        name = f'{verdict}: {lines} {declared}'
        options = guest([*lines, 'run 100ms'], **declared)
        write('row.scn', '\n'.join(lines) + '\n')
        done = sim(f'run {options} --json row.scn')
        verify_run(name, done.returncode == (verdict != 'holds') and
                   json.loads(done.stdout.splitlines()[0])['byzantine']['expected_loss'] == (verdict == 'loss'), done)
        done = sim(f'fuzz {options} --profile quiet --seeds 1 -j 1 --json --plain')
        kinds = {'holds': [], 'finding': ['check'], 'loss': ['loss']}[verdict]
        verify_run(name, done.returncode == {'holds': 0, 'finding': 1, 'loss': 2}[verdict] and
                   [kind['kind'] for kind in summary(done)['findings']] == kinds, done)
        if declared.get('byzantine', CLAIM) is not None:
            group, = summary(done)['byzantine']['groups']
            verify_run(name, group['findings'] == (verdict == 'finding') and
                       group['expected_losses'] == (verdict == 'loss'), done)


def errors():
    for mode, line, code in [('asserts', 'byz n1 on VOTE withhold', 0), ('asserts', 'twin n1', 0),
                             ('asserts', 'byz n2 on VOTE withhold', 70), ('exits', 'byz n1 on VOTE withhold', 70)]:
        write('row.scn', f'{CLUSTER}\n{line}\nat 20ms\n{DONE}\n')
        done = sim(f'run {guest(mode=mode)} row.scn')
        verify_run(f'n1 {mode}, with {line}', done.returncode == code, done)


def untested():
    fuzz = 'fuzz --profile byzantine --seeds 1..8 -j 1 --plain'
    for name, words, code, word in [
        ('no message to alter', f'fuzz --profile mutation --omit amnesia --seeds 1..8 -j 1 {guest(mode="mute")}', 3,
         'NOT TESTED'),
        ('no behaviour', f'{fuzz} --only none {guest()}', 3, 'no twin ran'),
        ('nothing checked', f'{fuzz} {guest(WORLDS[:-1] + ["always expect valid"], mode="quiet")}', 3, 'saw no event'),
        ('only beyond the claim', f'{fuzz} --faulty 2 --omit twin {guest()}', 2, 'claim was not tested'),
        ('beyond it on purpose', f'{fuzz} --faulty 2 --no-strict {guest()}', 0, 'claim was NOT TESTED'),
        ('too few servers for the claim', f'{fuzz} --with nodes=3 {guest()}', 3, 'use a larger cluster'),
        ('no claim', f'{fuzz} {guest(byzantine=None)}', 2, '`tolerates`'),
        ('within the claim', f'{fuzz} --omit twin {guest()}', 0, 'Byzantine behaviour of up to 1 server'),
        ('twins that never differ', f'{fuzz} {guest()}', 2, '--omit twin'),
        ('the default profile', f'fuzz --seeds 1..30 -j 1 --plain --findings 1 --with bug=trusts {guest()}', 1, '--profile byzantine'),
        ('no Byzantine profile', f'fuzz --profile quiet --seeds 1 {guest()}', 2, '--profile byzantine tests the claim'),
        ('--faulty without effect', f'fuzz --profile all --seeds 1 --faulty 1 {guest()}', 2, '--faulty'),
        ('--only, unknown', f'{fuzz} --only crash {guest()}', 2, 'withhold'),
        ('--report, no page', f'{fuzz} --report out.txt {guest()}', 2, '.html'),
        ('--report, no Byzantine profile', f'fuzz --profile all --report out.html {guest()}', 2, '--profile byzantine'),
        ('an unknown claim', f'{fuzz} {guest(byzantine={"tolerates": "most"})}', 2, '"third"'),
        ('an unknown risk', f'{fuzz} {guest(byzantine={"risks": ["clam"]})}', 2, 'calm'),
    ]:
        done = sim(words)
        verify_run(name, done.returncode == code and word in ' '.join((done.stdout + done.stderr).split()), done)


def caveats():
    """A verdict says what it does not cover, and only that."""
    fuzz = 'fuzz --profile twins --seeds 1..3 -j 1 --plain --no-strict'
    caveats = {'SAFETY', 'LIVENESS', 'not running', 'INCOMPLETE'}
    anew = [*WORLDS[:-1], 'at +0s crash honest for 1ms', 'at +2ms', DONE]  # otherwise all are done before the deadline begins
    for options, wanted in [(guest(anew), set()), (guest(WORLDS[:-1]), {'LIVENESS'}), (guest(), {'LIVENESS'}),
                            (guest(anew, mode='quiet'), {'SAFETY'}), (guest([*anew, 'at +0s crash honest']), {'not running'})]:
        done = sim(f'{fuzz} {options}')
        verify_run(f'caveats {wanted}', done.returncode == 0 and
                   {word for word in caveats if word in done.stdout + done.stderr} == wanted, done)
    options = guest(WORLDS[:-1])
    shard = sim(f'{fuzz} --json {options}').stdout
    for text, code, word in [(shard, 0, 'LIVENESS'), (shard.replace('"broken":false', '"broken":true'), 70, 'INCOMPLETE')]:
        write('shards', text)
        done = sim(f'fuzz --merge shards --no-strict {options}')
        verify_run(f'merged: {word}', done.returncode == code and word in done.stdout, done)
    done = sim(f'fuzz --profile quiet --seeds 1 {guest([*WORLDS, *faulty(1, "withhold")], None)}')
    verify_run('no verdict without a claim or a Byzantine profile', done.returncode == 0 and 'faulty' not in done.stdout, done)


def table_of(done):
    return {(cell['behaviour'], cell['outcome']): cell for cell in summary(done)['byzantine']['table']}


def outcomes_of(done, behaviour=None):
    return {outcome for row, outcome in table_of(done) if behaviour in (row, None)}


def table():
    fuzz = 'fuzz --profile mutation --json --quiet --plain --table 99'
    done = sim(f'{fuzz} --seeds 1..6 -j 1 --omit amnesia {guest(mode="mute")}')
    verify_run('never fired is not no effect', outcomes_of(done) == {'never_fired'}, done)
    done = sim(f'{fuzz} --seeds 1..6 -j 1 {guest(WORLDS[:-1], mode="deaf")}')
    verify_run('ignored messages have no effect', outcomes_of(done) - {'never_fired'} == {'no_effect'}, done)
    done = sim(f'{fuzz} --seeds 1..6 -j 1 {guest([*WORLDS, "at 10ms crash all"], mode="fragile")}')
    verify_run('a failure without behaviours is not theirs', outcomes_of(done) == {'unclear'}, done)
    for name, outcome, declared in [('a risk', 'at_risk', {'risks': ['calm']}),
                                    ('a liveness check', 'unavailable', {'liveness': ['calm']}),
                                    ('any other check', 'safety_lost', {})]:
        done = sim(f'{fuzz} --seeds 1..12 -j 1 --only alter --no-strict {guest(WORLDS[:-1], declared, mode="wary")}')
        verify_run(name, outcomes_of(done) - {'never_fired', 'no_effect'} == {outcome} and done.returncode == 0, done)

    options = f'{guest()} --with bug=trusts'
    whole = sim(f'{fuzz} --seeds 1..12 -j 1 {options}')
    verify_run('a behaviour is not blamed for another', 'safety_lost' in outcomes_of(whole, 'alter') and
               outcomes_of(whole, 'withhold') and 'safety_lost' not in outcomes_of(whole, 'withhold'), whole)
    write('shards', ''.join(sim(f'{fuzz} --seeds 1..12 --shard {i}/2 -j 3 {options}').stdout for i in (1, 0)))
    done = sim(f'fuzz --merge shards --json {options.split(" --with")[0]}')
    verify_run('jobs and shards do not matter',
               done.returncode == 1 and summary(done)['byzantine'] == summary(whole)['byzantine'], done)
    seed = table_of(whole)['alter', 'safety_lost']['seed']
    done = sim(f'fuzz --profile mutation --only alter --seeds {seed}..{seed} --plain {options}')
    verify_run('the seed of a cell reproduces it', done.returncode == 1 and 'violates valid' in done.stdout, done)


def long_deadline():
    options = guest([CLUSTER, 'run 100ms', 'within 1ms expect n3 is up',
                     'within [5m|6m] expect n4 is down'], mode='mute')
    done = sim(f'fuzz --profile quiet --seeds 1 --plain --json {options}')
    verify_run('a deadline is not cut off', done.returncode == 1 and summary(done)['sim_seconds'] > 300, done)


def shrinking():
    """With three nodes the deadline is missed too, but one faulty node is then too many."""
    options = guest()
    write('seven.scn', '\n'.join(['cluster g nodes=7 bug=waits', *faulty(1, 'withhold'), 'at 20ms', DONE, '']))
    sim(f'shrink {options} seven.scn -o small.scn')
    done = sim(f'run {options} small.scn')
    verify_run('a shrunk finding stays a finding', done.returncode == 1 and 'finding: 1 of' in done.stdout, done)


class Page(html.parser.HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.tags, self.links = set(), set()
        with open(path) as page:
            self.text = page.read()
        self.feed(self.text)

    def handle_starttag(self, tag, attributes):
        self.tags.add(tag)
        self.links |= {urllib.parse.unquote(value) for name, value in attributes if name in ('href', 'src')}


def report():
    options = guest(mode='markup', checks={'<valid>': 'x'})
    done = sim(f'fuzz --profile mutation --only alter --seeds 1..8 -j 2 --json --with bug=trusts {options} '
               '--report "a #b.html"')
    page = Page('a #b.html')
    wanted = {f'a #b-files/{row}-{outcome}.{ending}' for row, outcome in table_of(done) for ending in ('scn', 'html')
              if outcome != 'never_fired'}
    verify_run('each cell has its files', done.returncode == 1 and wanted < page.links and
               all(map(os.path.isfile, page.links)), done)
    verify_run('text stays text', 'valid' not in page.tags and '<b>another' not in page.text and 'another' in page.text, done)
    done = sim(f'run {options} "a #b-files/alter-safety_lost.scn"')
    verify_run('the scenario of a cell fails', done.returncode == 1 and 'finding: 1 of 4' in done.stdout, done)


def mutants():
    def found(done):
        return {row['fault']: row['found'] for row in map(json.loads, done.stdout.splitlines())}['bug=trusts']

    hunt = 'mutants --json --seeds 1..12'
    done = sim(f'{hunt} --profile mutation {guest()}')
    verify_run('mutants, found', found(done), done)
    done = sim(f'{hunt} --profile mutation --faulty 2 {guest()}')
    verify_run('mutants, an expected loss does not count', not found(done) and 'expected loss' in done.stderr, done)
    done = sim(f'mutants --json --seeds 1..3 --profile network --omit cut --with nodes=5 {guest()}')
    verify_run('mutants, without Byzantine nodes', not found(done), done)


with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    write('guest.py', GUEST)
    for test in (verdicts, errors, untested, caveats, table, long_deadline, shrinking, report, mutants):
        test()
finish()
