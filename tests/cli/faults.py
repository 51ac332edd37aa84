#!/usr/bin/env python3
"""Tests the tables of faults against the manual, and `--omit VERB` against random worlds.

usage: faults.py BUILD [--short|--write]
--short tests only one kind of world. --write only updates the table of kinds in docs/reference/searches.md.
"""
import collections
import functools
import itertools
import os
import re
import subprocess
import sys
from pathlib import Path

from support.checks import ROOT, finish, verify

BUILD = Path(sys.argv[1])
SEEDS = range(1, 201)
WORLDS_FOR_A_VERB = 20 if os.environ.get('TERRARIUM_LONG') else 6
TABLE = subprocess.run([BUILD / 'tests/list_faults'], stdout=subprocess.PIPE, text=True, check=True).stdout
VERBS = re.findall(r'^\| `(\S+)`', TABLE, re.M)
ACTION = re.compile(rf'^(?:at \S+|every \S+(?: until \S+)?)? +({"|".join(VERBS)})(?= |$)', re.M)
WITHOUT_KIND = {'heal', 'start', 'resume', 'repair', 'end', 'restart', 'stop'}
# ZooKeeper's themes and rare features bring their own faults, whatever else is omitted.
THEMES = ('calm', 'rare-load', 'pressure', 'holder', 'planned', 'sasl', 'alone', 'decay')
ONLY_IN_THEMES = {'reroute'}


def fuzz(options, seed, omit):
    words = [*options, '--seeds', f'{seed}..{seed}', *(['--omit', ','.join(omit)] if omit else [])]
    return subprocess.run([BUILD / 'terrarium', 'sim', 'fuzz', '--print', *words], capture_output=True, text=True, check=False)


@functools.cache
def count_verbs(options, seed, omit=()):
    done = fuzz(options, seed, omit)
    done.check_returncode()
    return collections.Counter(ACTION.findall(done.stdout))


def check_omit(options, themes=()):
    found = {verb for seed in SEEDS for verb in count_verbs(options, seed)}
    verify(len(found) > 10, options, 'has only', found)
    for verb in sorted(found - ONLY_IN_THEMES):
        done = fuzz(options, 1, [verb])
        kinds = (verb,) if done.returncode == 0 else tuple(re.findall(r'`(\S+)`', done.stderr)[1:])
        verify(done.returncode in (0, 2) and 'nearest' not in done.stderr, verb, done.stderr)
        verify(bool(kinds) != (verb in WITHOUT_KIND), verb, done.stderr)
        if not kinds or (verb == 'lose' and '--guest' in options):  # there, the kind `lose` drops datagrams
            continue
        others = tuple(theme for theme in themes if theme not in kinds)
        having = (seed for seed in SEEDS if count_verbs(options, seed)[verb] and count_verbs(options, seed, others)[verb])
        seeds = list(itertools.islice(having, WORLDS_FOR_A_VERB))
        before = sum(count_verbs(options, seed, others)[verb] for seed in seeds)
        after = sum(count_verbs(options, seed, others + kinds)[verb] for seed in seeds)
        print(*options, f'{verb}: {before} actions, and {after} with --omit {",".join(kinds)}')
        verify(after < before, verb, 'is not removed by', kinds)


def with_kinds(text):
    rows = subprocess.run([BUILD / 'tests/list_faults', 'kinds'], stdout=subprocess.PIPE, text=True, check=True).stdout
    table = re.search(r'\| Profiles \| Only for \|\n[|-]+\n((?:\|.*\n)*)', text)
    return text[:table.start(1)] + rows + text[table.end(1):]


fuzzing = Path(ROOT, 'docs/reference/searches.md')
written = fuzzing.read_text(encoding='utf-8')
if '--write' in sys.argv:
    fuzzing.write_text(with_kinds(written), encoding='utf-8')
    sys.exit()
verify(written == with_kinds(written), 'the table of kinds is outdated; run this test with --write')
page = Path(ROOT, 'docs/reference/scenario-language.md').read_text(encoding='utf-8')
verify(f'---|\n{TABLE}\n' in page, 'the table of faults should be:\n' + TABLE)
verify('"delay"' in fuzz((), 1, ['dealy']).stderr, 'a misspelt verb is not suggested')
check_omit(('--guest', 'paxos'))
if '--short' not in sys.argv:
    check_omit((), THEMES)
    check_omit(('--guest', 'paxos', '--profile', 'damage'))
finish()
