#!/usr/bin/env python3
"""Tests that findings and reports mask secrets, and that checks still see them. usage: masks.py PROGRAM [CHECK...]"""
import shutil
from pathlib import Path

from harness import main, printed, sim
from support.checks import check, expect, expect_text

TOKEN = 'hush12hush34hush'  # a title would lose the digits, and keep the rest
SAVE = '--seeds 1..1 -j 1 --plain --save found --junit j.xml'.split()
SEARCH = 'cluster programs nodes=1\nwithin 1s expect printed n1 ready\nrun 2s\n'


def set_up(script, arguments='', **secrets):
    for folder in ('private', 'found', 'kept'):
        shutil.rmtree(folder, ignore_errors=True)
    Path('private').mkdir()
    for name, value in secrets.items():
        Path('private', name).write_text(value + '\n')
    Path('node.sh').write_text(script)
    Path('a.programs').write_text(f'{{secrets}} = private\nnode = /bin/sh {{here}}/node.sh {arguments}\n')
    return '--programs', 'a.programs'


def expect_hushed(output, *places):
    files = [file for place in map(Path, places) for file in [place, *place.rglob('*')] if file.is_file()]
    for name, text in [('the output', output), *((file, file.read_text(errors='replace')) for file in files)]:
        check('hush' not in text, f'{name} has a secret: {text[:3000]}')


def lines():
    """The pairs are what the program prints, and what the timeline shows."""
    pairs = [(f'a{TOKEN}b', 'a***b'), ('pin 4711 14711', 'pin *** 14711'), ('debug', 'debug'), ('node', 'node'),
             ('first-line, second-line', '***, ***'), ('only inner', 'only ***'), (f'{TOKEN}-and-more', '***'),
             ('db://u:pw@h:1/a@b', 'db://u:***@h:1/a@b'), ('db://:p/w@d@h/', 'db://:***@h/'),
             ('a://u:1@h,a://u:2@h', 'a://u:***@h,a://u:***@h'), ('http://h:80/a@b', 'http://h:80/a@b'),
             ('http://[::1]:80/a@b', 'http://[::1]:80/a@b'), ('http://u@h:80', 'http://u@h:80'), ('a://', 'a://'),
             ('jdbc:x://h?user=u&Password=pw&a=b', 'jdbc:x://h?user=u&Password=***&a=b')]
    programs = set_up(''.join(f"echo '{line}'\n" for line, _ in pairs) + 'echo ready; exec sleep 9', VALUE=TOKEN,
                      DB_PASSWORD='4711', LEVEL='debug', NODE_KEY='node', PEM='first-line\r\nsecond-line',
                      URL='db://u:inner@h', OVERLAP='hush-and-more')
    Path('a.scn').write_text(SEARCH)
    expect('the lines', printed(sim('run', 'a.scn', *programs, '--trace', 'full'))[:-1], [shown for _, shown in pairs])


def findings():
    """A crash whose message the shell has redirected gets its title in another way."""
    for script in ('echo "panic: cannot use $1" >&2; kill -ABRT $$',
                   r'''exec perl -e 'print STDERR "panic: @ARGV\n"; kill ABRT, $$' "$1" 2>/dev/null'''):
        programs = set_up(f'echo ready; sleep 0.5; {script}', '{secret:TOKEN}', TOKEN=TOKEN)
        Path('a.scn').write_text(SEARCH)
        output = sim('fuzz', 'a.scn', *programs, *SAVE, code=1)
        expect_text('the report', output, r'\*\*\*')
        findings = list(Path('found').glob('*.programs'))
        expect('the findings of the calibration run and of the world', len(findings), 2)
        Path('private/TOKEN').write_text('a-rotated-one')
        for saved in findings:
            replay = sim('run', saved.with_suffix('.scn'), '--programs', saved, code=1)
            expect_text('a replay', replay, r'panic.*\*\*\*')
        Path('private/TOKEN').write_text(TOKEN)
        output += sim('run', 'a.scn', *programs, *'--keep kept --view v.json'.split(), code=1)
        expect_hushed(output, 'found', 'j.xml', 'kept', 'v.json')


def command_line():
    set_up('echo ready; sleep 0.5; echo "error: cannot reach $1"; kill -ABRT $$')
    Path('a.scn').write_text(SEARCH)
    program = '--program=node=/bin/sh node.sh db://user:hush@db/'
    sim('fuzz', 'a.scn', program, *SAVE, code=1)
    expect_hushed('', 'found', 'j.xml')
    sim('run', 'found', program, code=1)


def checks():
    programs = set_up('echo ready; echo "key $1"; echo "key $2"; exec sleep 9', '{secret:A} {secret:B}',
                      A=TOKEN, B=TOKEN + 'x')
    for line in ('never expect printed n1 "key hush"', 'always expect agree "{key}y {value}"'):
        Path('a.scn').write_text(f'{line}\n{SEARCH}')
        check(TOKEN not in sim('run', 'a.scn', *programs, code=1), line)
    Path('a.scn').write_text(SEARCH)
    Path('check.sh').write_text(f'! grep {TOKEN} "$1/output.log"')
    expect_hushed(sim('run', 'a.scn', *programs, '--check', '/bin/sh check.sh', code=1))


def mistakes():
    Path('a.scn').write_text(SEARCH)
    expect_text('no file', sim('run', 'a.scn', *set_up('', '{secret:GONE}'), code=2), 'GONE is missing')
    Path('private').rmdir()
    expect_text('no folder', sim('run', 'a.scn', '--programs', 'a.programs', code=2), 'cannot read the folder')


def files_beside():
    programs = set_up('echo ready; sleep 0.5; exit 3')
    Path('a.scn').write_text(SEARCH)
    own = {Path('mine.log'): '2027-01-01 10:00:00.123456 mine\n', Path('mine.depends'): 'mine\n'}
    for file, text in own.items():
        file.write_text(text)
        sim('shrink', 'a.scn', *programs, '-j', '1', '-o', 'mine.scn')
        expect(file, file.read_text(), text)
        file.unlink()
        Path('mine.scn').unlink()


main([lines, findings, command_line, checks, mistakes, files_beside])
