#!/usr/bin/env python3
"""Reads the examples of cells.txt, and turns them into scenarios.

As a program, it compiles the examples' processes into the current folder, and prints every example as JSON for tools/same.
"""
import json
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from support.checks import ROOT

HERE = Path(ROOT, 'tests/matrix')
VALUE = r'=(?:"[^"]*"|[^\s;]+)'


@dataclass(frozen=True)
class Case:
    table: str
    words: tuple
    example: str
    code: int = 0
    text: str = ''  # that the output must have


def read_cells():
    """Returns the variables of each kind, and the cases by table, word and kind."""
    kinds, cells = {}, {}
    text = re.sub(r'\n {8,}', ' ', re.sub(r'(?m)^ *#.*\n', '', (HERE / 'cells.txt').read_text()))
    for head, *lines in (block.splitlines() for block in re.split(r'\n+(?=\S)', text.strip())):
        table, *words = head.split()
        entries = [line.strip().split(':', 1) for line in lines]
        if table == 'kind':
            for kind in words:
                kinds.setdefault(kind, {}).update({name: value.strip() for name, value in entries})
            continue
        example = ''
        for names, value in entries:
            given, _, result = value.partition('=>')
            example = given.strip() or example
            code, _, wanted = (result.strip() or '0').partition(' ')
            case = Case(table, tuple(words), example, int(code), wanted)
            for word in words:
                cells.setdefault((table, word), {}).update(dict.fromkeys(kinds if names == 'all' else names.split(), case))
    paths = {'INTERPRETER': sys.executable, 'TESTS': ROOT + '/tests', 'PIPE': str(HERE / 'beat_guest.py')}
    return {kind: {**paths, **variables} for kind, variables in kinds.items()}, cells


KINDS, CELLS = read_cells()


def expand(kind, text):
    def value(match):
        return expand(kind, KINDS[kind][match[1]].replace('%', match[2]) if match[2] else KINDS[kind][match[1]])
    return re.sub(r'\$([A-Z]+)(?:\((.*?)\))?', value, text)


def compose(kind, example):
    """The lines of the scenario, and the options of the command."""
    own = expand(kind, example).split('; ')
    whole = any(line.startswith(('cluster ', '@')) for line in own)
    lines, options = [], expand(kind, '$OPTIONS')
    for line in ([] if whole else expand(kind, '$BASE').split('; ')) + own:
        if line.startswith('--'):
            options = line
        elif line.startswith('@'):
            lines += re.sub(r'(?m)^#.*\n', '', Path(ROOT, 'scenarios', line[1:] + '.scn').read_text()).splitlines()
        elif line.startswith('+'):
            start, *added = re.findall(rf'[\w-]+{VALUE}|[\w-]+', line)
            index = next(i for i, old in enumerate(lines) if start in old.split()[:2])
            for option in added:
                lines[index] = re.sub(f' {option.split("=")[0]}{VALUE}', '', lines[index]) + ' ' + option
        else:
            lines.append(line)
    return tuple(lines), options


def compile_processes():
    for source, *flags in (('matrix/beat_program.c', '-o', 'beat'), ('matrix/beat_guest.c', '-shared', '-o', 'beat.so'),
                           ('services/ledger.c', '-shared', '-o', 'ledger.so')):
        subprocess.run(['cc', '-Wall', '-Wextra', '-Werror', '-fPIC', '-I', ROOT, f'{ROOT}/tests/{source}', *flags], check=True)


if __name__ == '__main__':
    compile_processes()
    print(json.dumps([(kind, ' '.join(key), *compose(kind, case.example)) for key, cases in CELLS.items()
                      for kind, case in cases.items()]))
