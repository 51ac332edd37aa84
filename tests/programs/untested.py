#!/usr/bin/env python3
"""Tests that no way of testing nothing passes by default, in a search or in the confirmation of a fix.

usage: untested.py PROGRAM [--table] [--keep] [WORD...]

The rows and columns are in untested_table.py. A WORD selects a way, a kind of system, or the mode
`search` or `fix`. Without TERRARIUM_LONG or a WORD, only the short form runs.
--table prints the result of every cell, and exits with 0. --keep keeps the files that the printed commands need.
"""
import dataclasses
import functools
import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import HERE, LONG, PROGRAM, execute, objects
from support.checks import ROOT, Failure, check, complain, finish
from untested_table import BFT_FLAWS, CHEAP_KINDS, FINDINGS, KINDS, SHORT, TIMED, WAYS, Limit, Search

MODES = 'search', 'fix'
NEARBY_WORLDS = 4
PREMISES = '# A run tests a fix only if it has: operations, the end of its faults\n'  # as saved for a lost write
EXIT_REASONS = {3: 'no-progress', 5: 'undecided', 70: 'defect'}
# The reasons that have no code in the JSON output.
MESSAGES = {
    'assertion-unmet': 'assertions? in all; run more worlds',
    'checks-idle': 'no process reported a trace event',
    'claim-untested': 'claim was not tested',
    'empty-shard': 'more shards than seeds',
    'needs-checker': 'saved with a checker',
    'never-reached': 'this line is never reached',
    'no-claim': 'the protocol makes no claim',
    'no-fault': 'no faults are injected',
    'no-driver': 'needs a command that begins with parallel_driver_',
    'not-resumed': 'no application has printed a checked line again',
    'unsimulated-state': 'keep state on the simulated disk',
    'unknown-check': 'expected a condition .*, found "intact"',
    'unknown-command': 'cannot be built: .*finally_check',
    'unused-programs': 'no process runs --program node as a server',
}


def reasons_in(value):
    """The codes of warnings and obligations, the violated checks and the verdicts of fixes in some JSON."""
    if isinstance(value, list):
        return {reason for item in value for reason in reasons_in(item)}
    if not isinstance(value, dict):
        return set()
    own = {value[name].replace(' ', '-') for name in ('code', 'check', 'verdict') if isinstance(value.get(name), str)}
    return own | reasons_in(list(value.values()))


def new_path(name):
    return Path(Path(tempfile.mkdtemp(dir='.')).name, name)


def bft_guest(flaws):
    text = Path(ROOT, 'examples/broadcast/broadcast.py').read_text()
    for flaw in filter(None, flaws.split(',')):
        check(BFT_FLAWS[flaw][0] in text, f'the example has no place for the flaw {flaw}')
        text = text.replace(*BFT_FLAWS[flaw])
    file = new_path('broadcast.py')
    file.write_text(text)
    shutil.copy(Path(ROOT, 'sdk/python/src/terrarium_sim/__init__.py'), file.with_name('terrarium_sim.py'))
    return shlex.join([sys.executable, '-S', str(file)])


@functools.cache
def options_of(kind, flaws):
    """The options that give the simulator this system."""
    if kind.name == 'bft':
        return ['--guest', bft_guest(flaws)]
    if kind.name == 'guest':
        return ['--guest', './store guest']
    if kind.name == 'zookeeper' and flaws in (',,', ',sabotage,'):
        return []
    if kind.is_zookeeper:  # the option takes only a path
        script = new_path('zookeeper')
        script.write_text(f'#!/bin/sh\nFLAWS={flaws} exec ./store zookeeper $PWD/terrarium "$@"\n')
        script.chmod(0o700)
        return ['--program', f'servers=binary:./{script}']
    entries = [f'{name}=FLAWS={flaws} ./store {command}' for name, command in kind.programs.items()]
    if kind.name == 'templates':
        folder = 'drivers' if ',no-checker,' in flaws else 'checks' if ',no-driver,' in flaws else 'all'
        entries.append(f'client.tests={folder}')
        entries += ['node.tests=drivers'] if ',on-server,' in flaws else []
    return [word for entry in entries for word in ('--program', entry)]


class Result:
    def __init__(self, kind, flaws, words, worlds=()):
        variables = {'FLAWS': f',{",".join(flaws.split())},', 'WORLDS': ','.join(worlds)}
        if 'sabotage' in flaws:
            variables['TERRARIUM_SABOTAGE'] = 'recovery' if worlds else 'agreement'
        words = [PROGRAM, 'sim', *map(str, words), '--json', '--jobs', '1',
                 *options_of(kind, variables['FLAWS'])]
        done = subprocess.run(words, capture_output=True, text=True, env=os.environ | variables, check=False)
        self.code = done.returncode
        self.reasons = reasons_in(objects(done.stdout))
        self.reasons |= {name for name, text in MESSAGES.items() if re.search(text, done.stderr)}
        if self.code in EXIT_REASONS:
            self.reasons.add(EXIT_REASONS[self.code])
        command = shlex.join(['env', *(f'{name}={value}' for name, value in variables.items()), *words])
        self.text = f'exit {self.code} with {sorted(self.reasons)}: {command}\n{done.stderr[-1500:]}'


@functools.cache
def search(kind, ask):
    text = kind.fill(f'{kind.cluster}\n{ask.load or kind.load}\n{ask.lines}{ask.wrong_lines}\n')
    text = re.sub(*ask.edit, text) if ask.edit else text
    flaws = f'{ask.build} {ask.flaws}'
    file = new_path('search.scn')
    worlds = [json.dumps(line) for line in f'{text}run 3s'.splitlines() if line]
    if kind.is_zookeeper and ask.lines:  # its `sim fuzz` takes no file
        file.write_text(f'{text}fuzz seeds=1..{ask.seeds} crash=1..1 down=100ms..200ms quiet=8s\n{kind.ending}\n')
        return Result(kind, flaws, ['run', file], worlds)
    file.write_text(f'{text}run 3s\n')
    words = ['--profile', ask.profile] if ask.profile else []
    words += shlex.split(kind.fill(f'{ask.words} {ask.wrong_words}'))
    words += ['--servers', '1'] if kind.is_zookeeper else [file] if ask.has_file and kind.programs else []
    return Result(kind, flaws, ['fuzz', '--plain', '--findings', '1', '--seeds', f'1..{ask.seeds}', *words], worlds)


@functools.cache
def saved(kind, name):
    """The file of a finding. It must fail with its bug, so that the pass of a fix means something."""
    finding = FINDINGS[name]
    flaws = f'{finding.build} {finding.bug}'
    folder = new_path('found')
    if finding.lines or kind.is_zookeeper:
        folder.mkdir()
        file = folder / 'finding.scn'
        file.write_text(kind.fill(f'# Found by terrarium sim fuzz, seed 1.\n# Violates {finding.violates}\n'
                                  + ('# The replay needs: --check.\n' if finding.words else '')
                                  + (PREMISES if kind.has_operations else '') +
                                  '# Nearby worlds that fail in the same way: 6 of 6.\n'
                                  f'# Nearby worlds that a fix must pass: {NEARBY_WORLDS}.\n'
                                  '# Nearby worlds keep the options of its workload, because you have chosen them.\n'
                                  f'release 0.9\n{kind.cluster}\n{finding.load or kind.load}\n'
                                  f'{finding.lines or TIMED}\n{kind.ending}\n'))
    else:
        result = search(kind, Search('', flaws, words=f'{finding.words} --save {folder}', seeds=30))
        check(result.code in (1, 70), f'the search has not found the bug: {result.text}')
        file = min(folder.glob('*.scn'), key=lambda path: len(path.name))
        check(name != 'lost' or kind.name not in ('maelstrom', 'service') or PREMISES in file.read_text(),
              file.read_text())
        file.write_text(re.sub(r'(must pass: )\d+', rf'\g<1>{NEARBY_WORLDS}', file.read_text()))
    result = Result(kind, flaws, ['run', file, *shlex.split(finding.words)])
    check(result.code in (1, 70) and 'other-failure' not in result.reasons,
          f'the finding does not show its bug: {result.text}')
    return file


@functools.cache
def confirm(kind, name, flaws='', edit=None, words=''):
    file = saved(kind, name)
    if edit is not None:
        folder = shutil.copytree(file.parent, new_path('edited'))
        file = Path(folder, file.name)
        check(re.search(edit[0], file.read_text()), f'{file} lacks {edit[0]}')
        for path in file, *folder.glob(f'{file.stem}.reported'):
            path.write_text(re.sub(*edit, path.read_text()))
    return Result(kind, f'{FINDINGS[name].build} {flaws}', ['run', file, *shlex.split(words)])


def run_cell(kind, cell):
    """The result of the cell, after that of its control: the same command without the way of testing nothing."""
    if isinstance(cell, Search):
        lines = cell.lines or ('\n' if cell.wrong_lines or cell.edit else '')
        control = search(kind,
                         Search('', lines=lines, words=cell.words + cell.right_words, profile=cell.profile,
                                build=cell.build, load=cell.load, seeds=cell.seeds))
        run = functools.partial(search, kind, dataclasses.replace(cell, lines=lines))
    else:
        words = FINDINGS[cell.finding].words
        control = confirm(kind, cell.finding, words=words)
        run = functools.partial(confirm, kind, cell.finding, cell.flaws, cell.edit,
                                f'{words if cell.words is None else cell.words} {cell.wrong_words}')
    check(control.code == 0, f'the control fails: {control.text}')
    return run()


def judge(way, mode, kind, cell):
    """A word for the table. It complains unless the cell was rejected for one of the reasons of its way."""
    name = f'{way.name} {mode} {kind.name}'
    try:
        result = run_cell(kind, cell.cell if isinstance(cell, Limit) else cell)
    except Failure as error:
        complain(f'{name}: {error}')
        return 'BROKEN'
    if isinstance(cell, Limit):
        if result.code != 0:
            complain(f'{name} is no limit any more; correct the table and the manual: {result.text}')
        return 'LIMIT' if result.code == 0 else f'{result.code} OTHER'
    reasons = sorted(result.reasons & set(cell.reasons.split()))
    if result.code == 0:
        complain(f'{name} passes: {result.text}')
        return 'PASSES'
    if not reasons:
        complain(f'{name} fails for another reason: {result.text}')
        return f'{result.code} OTHER'
    return f'{result.code} {reasons[0]}'


def is_chosen(name, among, words):
    return name in words or not set(among) & set(words)


def chosen_cells(words):
    for way, mode, kind in itertools.product(WAYS, MODES, KINDS):
        is_short = kind.name in CHEAP_KINDS or way.name in SHORT.get(f'{mode} {kind.name}', '').split()
        if (not isinstance(way.cell(mode, kind), str) and (LONG or words or is_short) and
                is_chosen(mode, MODES, words) and is_chosen(way.name, [it.name for it in WAYS], words) and
                is_chosen(kind.name, [it.name for it in KINDS], words)):
            yield way, mode, kind, way.cell(mode, kind)


def print_table(results):
    for mode in MODES:
        print(f'\n| {mode} | ' + ' | '.join(kind.name for kind in KINDS) + ' |\n' + '|---' * (len(KINDS) + 1) + '|')
        for way in WAYS:
            row = [results.get((way.name, mode, kind.name), '-') for kind in KINDS]
            print(f'| {way.name} | {" | ".join(row)} |')
        words = [word for key, word in results.items() if key[1] == mode]
        limits = words.count('LIMIT')
        print(f'\n{words.count("PASSES") + limits} of {len(words)} cells pass, {limits} of them as limits')


def main():
    words = [word for word in sys.argv[2:] if word not in ('--table', '--keep')]
    unknown = set(words) - {*MODES, *(it.name for it in (*WAYS, *KINDS))}
    if unknown:
        sys.exit(f'no way, kind or mode has the name {min(unknown)}')
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        os.environ['XDG_CACHE_HOME'] = folder
        shutil.copy(PROGRAM, 'terrarium')  # a simulated program sees nothing else of /tmp
        execute('cc', '-static', '-w', '-o', 'store', HERE / 'untested_store.c')
        driver, last = 'parallel_driver_write', 'finally_check'
        for template, *commands in ('all', driver, last), ('drivers', driver), ('checks', last):
            os.makedirs(f'{template}/store')
            for command in commands:
                os.link('store', f'{template}/store/{command}')
        Path('checker').write_text('! echo $FLAWS | grep -o corrupt\n')  # the files of a guest are not in its folder
        Path('known').write_text('program-exit\nresponsive\nprogram-hang\n')
        results = {(way.name, mode, kind.name): judge(way, mode, kind, cell)
                   for way, mode, kind, cell in chosen_cells(words)}
        if '--keep' in sys.argv:
            print('the files are in', shutil.copytree(folder, tempfile.mkdtemp(), dirs_exist_ok=True))
    if '--table' in sys.argv:
        print_table(results)
    else:
        finish()


main()
