#!/usr/bin/env python3
"""Opens a scenario in Vim with the generated syntax file, and compares the group of each word."""
import itertools
import re
import subprocess
import tempfile
from pathlib import Path

from support.checks import ROOT, expect

# [GROUP text] marks highlighted text. The rest must be plain.
MARKED = r'''[Comment # crash "the leader"]
[Line fuzz] [Option seeds]=[Number 1..100] [Option crash]=[Number 1..3] [Option until]=heal
[Line at] [Number +1.5s] c1 [Action create] /crash/a#1 [String "# ][Escape \"$n][String "] [Keyword as] w1 [Comment # a]
[Line on] [Role leader] [Event sends] COMMIT(w1), [Number 2nd]
    [Action cut] [Role self][Operator ->]{s1, [Role peer]} [Keyword for] [Number 20ms]
    [Action lie-fsync] crash-2
    [BlockLine when] [Condition connected] c1
[Line always] [Keyword expect] [Condition leader-kept]
[Line release] [Number 0.5]
    c1 [Action release] k1'''
GROUPS = ("call writefile(map(range(1, line('$')), {_, l -> join(map(range(1, len(getline(l))),"
          " {_, c -> synIDattr(synID(l, c, 1), 'name')[3:]}), ',')}), 'groups')")


def mark(line, groups):
    for group, pairs in itertools.groupby(zip(groups, line), key=lambda pair: pair[0]):
        text = ''.join(character for _, character in pairs)
        yield f'[{group} {text}]' if group else text


with tempfile.TemporaryDirectory() as work:
    plain = re.sub(r'\[\w+ |\]', '', MARKED)
    Path(work, 'sample.scn').write_text(plain)
    Path(work, 'vimrc').write_text(f'set runtimepath={ROOT}/packaging/editors/vim,$VIMRUNTIME\nsyntax on\n')
    subprocess.run(['vim', '-Nnes', '-i', 'NONE', '-u', 'vimrc', '-c', GROUPS, '-c', 'quit', 'sample.scn'],
                   cwd=work, stdin=subprocess.DEVNULL, check=True)
    found = Path(work, 'groups').read_text().splitlines()
for wanted, line, groups in zip(MARKED.splitlines(), plain.splitlines(), found, strict=True):
    expect(line, ''.join(mark(line, groups.split(','))), wanted)
