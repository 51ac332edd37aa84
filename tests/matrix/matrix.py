#!/usr/bin/env python3
"""Tests every scenario word with every kind of process. cells.txt has the examples, and describes their format.

usage: matrix.py PROGRAM LIST_WORDS [KIND|WORD|TABLE ...]

Each word also has a control with its first kind, which shows that the word makes the example work. The short form leaves out
most examples of the other kinds. TERRARIUM_LONG=1 runs them, and the controls of their faults, checks and conditions.
"""
import collections
import functools
import os
import re
import shlex
import subprocess
import sys
import tempfile
import zlib
from dataclasses import replace
from pathlib import Path

from cells import CELLS, KINDS, VALUE, compile_processes, compose
from support.checks import complain, finish

PROGRAM, LIST_WORDS = map(os.path.realpath, sys.argv[1:3])
LONG = 'TERRARIUM_LONG' in os.environ
FOR_FUZZ = (('cluster', 'durable'), ('cluster', 'round'))  # these only change the worlds of `sim fuzz`
OPTIONS = ('cluster', 'client', 'link', 'disk', 'clock', 'fuzz', 'workload', 'checker')
# For each table, a line in which the parser expects one of its words.
PROBES = {'fault': 'at 1s {}', 'operation': 'at 1s $A {}', 'line': '{}', 'lie': 'byz $A on any {}', 'event': 'on $A {}',
          'condition': 'finally expect {}', 'check': 'finally expect {}', 'cluster': '+cluster {}=1',
          'client': 'client c9 {}=1', **{table: table + ' {}=1' for table in OPTIONS[2:]}}
PROBES_PER_FILE = 25  # the parser reports 32 errors
counts = collections.Counter()


@functools.cache
def run(lines, options, sabotage=None):
    Path('cell.scn').write_text('\n'.join(lines) + '\n')
    words = [PROGRAM, 'sim', 'run', 'cell.scn', '--strict', '--json', '--quiet', '--jobs', '1', *shlex.split(options)]
    return subprocess.run(words, env={**os.environ, **({'TERRARIUM_SABOTAGE': sabotage} if sabotage else {})},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, errors='replace', check=False)


def outcome(done):
    """What a user sees of a run, without the real time that it took."""
    return done.returncode, re.findall(r'"fingerprint":"\w+"|"sim_seconds":[\d.]+|"condition":', done.stdout)


@functools.cache
def fail(kind, what, lines, options, sabotage=None):
    done = run(lines, options, sabotage)
    shown = re.sub(r',"(workload|evidence)":\{.*|\{"summary".*', '', done.stdout)
    complain(f'{kind}: {what}; exit {done.returncode} with {options}\n    {"; ".join(lines)}\n    '
             + (shown[-1500:] + done.stderr[-1500:]).strip())


def without(table, word, lines):
    if table in OPTIONS or word == 'times':
        return tuple(re.sub(rf' {word}({VALUE}|(?= |$))', '', line) for line in lines)
    kept, drops = [], False
    for line in lines:
        drops = drops and line.startswith(' ') or re.search(rf'^{word}\b' if table == 'line' else rf'(^| ){word}( |$)', line)
        kept += [] if drops else [line]
    return tuple(kept)


def compose_case(kind, case):
    lines, options = compose(kind, case.example)
    return lines + tuple(f'always expect {word}' for word in case.words if case.table == 'check'), options


def control(kind, word, case):
    lines, options = compose_case(kind, case)
    if case.table in ('fault', 'check') and word != 'end':
        counts[f'sabotaged {case.table}s'] += 1
        done = run(lines, options, word)
        own = '|'.join(str(i) for i, line in enumerate(lines, 1) if not without(case.table, word, [line]))
        if done.returncode not in (1, 2, 3) or not re.search(rf'"line":({own}),"why"', done.stdout):
            fail(kind, f'{case.table} {word} is not noticed when it does nothing', lines, options, word)
    elif case.table == 'condition':
        negated = tuple(re.sub(rf'^(?:finally expect|always expect|within \S+ expect|when) +({word}\b.*?)( as \w+)?$',
                               r'\g<0>\nnever expect \1', line) for line in lines)
        if run(negated, options).returncode not in (1, 3):
            fail(kind, f'condition {word} can be both true and never true', negated, options)
    elif case.table != 'event' and (case.table, word) not in FOR_FUZZ:  # a missed event fails by itself
        fewer = without(case.table, word, lines)
        if outcome(run(fewer, options)) == outcome(run(lines, options)):
            fail(kind, f'{case.table} {word} is ignored: the run is the same without it', lines, options)


def first_kind(key):
    """The cheapest kind in which the word must make a difference. Only ZooKeeper has had other defaults."""
    working = [kind for kind in KINDS if kind in CELLS[key] and CELLS[key][kind].code != 2]
    return 'zk' if key == ('line', 'release') else next(iter(working), None)


def check_cell(kind, word, case):
    """Returns true if the word works."""
    if case.code == 2:  # the refusal of one word must not stand for that of another
        own = tuple(case.example.split('; '))
        for other in set(case.words) - {word}:
            own = without(case.table, other, own)
        case = replace(case, words=(word,), example='; '.join(own))
    lines, options = compose_case(kind, case)
    done = run(lines, options)
    if not re.search(rf'(?<![\w-]){word}(?![\w-])', '\n'.join(lines)):
        fail(kind, f'the example does not use {word}', lines, options)
    elif done.returncode != case.code or not re.search(case.text, done.stdout + done.stderr) or case.code and not case.text:
        fail(kind, f'{case.table} {" ".join(case.words)}: expected exit {case.code} {case.text}', lines, options)
    else:
        counts['refused' if case.code == 2 else 'work'] += 1
        return case.code != 2
    return False


def check_unknown(kind, words):
    """Without an example for this kind, the parser must refuse the word."""
    others = [it for it in words if it[0] != 'cluster']
    groups = [others[i:i + PROBES_PER_FILE] for i in range(0, len(others), PROBES_PER_FILE)]
    for group in groups + [[it] for it in words if it[0] == 'cluster']:
        probes = [PROBES[table].format(word).replace('c9', f'c{9 + i}') for i, (table, word) in enumerate(group)]
        padding = ['at +1ms'] * 2 * len(probes)  # a file with mostly invalid lines gets only one error
        lines, options = compose(kind, '; '.join(['$WORDS', *padding, *probes]))
        done = run(lines, options)
        for number, (table, word) in enumerate(group, len(lines) - len(group) + 1):
            place = r'\d+' if table == 'cluster' else number
            wanted = f'"({word}|{table})(=1)?"' if table in OPTIONS else f'"{word}"'
            if done.returncode == 2 and re.search(rf'cell.scn:{place}:\d+: expected .*found {wanted}', done.stderr):
                counts['refused'] += 1
                counts['unknown'] += 1
            else:
                complain(f'{kind}: {table} {word} has no cell in cells.txt, and is not refused as an unknown word:',
                         *re.findall(rf'cell.scn:{place}:.*', done.stderr))


def is_short(kind, key, case):
    """Whether the short form has this cell, although it is not the first of its word. It has a third of those of faults."""
    is_sampled = zlib.crc32(f'{kind} {key[1]}'.encode()) % 3 == 0
    return kind == 'zk' or key[0] == 'fault' and is_sampled or key[0] == 'line' and case.code == 2


def main():
    listing = subprocess.check_output([LIST_WORDS], text=True)
    listed = {it for it in re.findall(r'(?m)^word (?:\S+:)?(\S+) (\S+)$', listing) if it[0] in PROBES}
    for table, word in sorted(listed - set(CELLS)):
        complain(f'{table} {word} has no example in tests/matrix/cells.txt')
    kinds = [kind for kind in KINDS if kind in sys.argv[3:]] or KINDS
    chosen = set(sys.argv[3:]) - set(KINDS)
    cells = {key: cases for key, cases in CELLS.items() if not chosen or chosen & set(key)}
    for kind in kinds:
        check_unknown(kind, [key for key, cases in cells.items() if kind not in cases])
        for key, case in ((key, cases[kind]) for key, cases in cells.items() if kind in cases):
            first = kind == first_kind(key)
            if not (LONG or chosen or first or is_short(kind, key, case)):
                counts['left'] += 1
            elif 'libraft' in case.example and 'libraft:' not in listing:
                print(f'skipped: {" ".join(key)}, because the guest libraft is not built')
            elif check_cell(kind, key[1], case) and (first or LONG and key[0] in ('fault', 'check', 'condition')):
                control(kind, key[1], case)
    print(f'{len(cells)} words, {len(kinds)} kinds of process: {counts["work"]} cells work, {counts["refused"]} are refused '
          f'({counts["unknown"]} as unknown words), {counts["left"]} are left to the long form; '
          f'sabotaged examples: {counts["sabotaged faults"]} of faults, {counts["sabotaged checks"]} of checks')


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    compile_processes()
    main()
finish()
