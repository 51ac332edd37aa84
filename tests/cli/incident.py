"""Tests `terrarium incident` with the files of one simulated incident, in the forms in which operators collect them.

usage: python3 incident.py PROGRAM
"""

import gzip
import json
import lzma
import os
import random
import re
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from support.checks import PATIENCE_S, check, expect, expect_text, run, run_checks

INCIDENT = """cluster zookeeper voters=3 tick=500ms sync=4
clock s2 offset=+7s
client c1 timeout=10s servers=s1
client c2 timeout=2s servers=s3
at 1s c2 create /private "hunter2" -e
every 200ms c1 set / "hunter2"
at 5s pause s3 for 7s
at 16s crash s2 for 3s
run 24s
"""
CONFIG = 'tickTime=500\ninitLimit=10\nsyncLimit=4\nssl.keyStore.password=hunter2\n' + ''.join(
    f'server.{i}=private{i}:2888:3888\n' for i in (1, 2, 3)
)
# The lines of Apache 3.8 that matter, in an incident in which server 2 leads, falls silent and is replaced by server 1.
APACHE = {
    1: [
        ('00:00,000', 'New election. My id = 1, proposed zxid=0x0'),
        ('00:00,300', 'FOLLOWING - LEADER ELECTION TOOK - 210 MS'),
        ('00:00,400', 'Learner received UPTODATE message'),
        ('00:22,000', 'Exception when following the leader\njava.net.SocketTimeoutException: Read timed out'),
        ('00:22,010', 'New election. My id = 1, proposed zxid=0x100000009'),
        ('00:22,300', 'LEADING - LEADER ELECTION TOOK - 210 MS'),
        (
            '00:22,400',
            'Have quorum of supporters, sids: [[1, 3]]; starting up and setting last processed zxid: 0x200000000',
        ),
        ('00:26,500', 'Expiring session 0x200000a1b2c0001, timeout of 4000ms exceeded'),
    ],
    2: [
        ('00:00,000', 'New election. My id = 2, proposed zxid=0x0'),
        ('00:00,300', 'LEADING - LEADER ELECTION TOOK - 210 MS'),
        (
            '00:00,400',
            'Have quorum of supporters, sids: [[1, 2]]; starting up and setting last processed zxid: 0x100000000',
        ),
        ('00:30,000', 'New election. My id = 2, proposed zxid=0x100000009'),
    ],
}
EDITED_SEEDS = 20
NUMBERS = ('0', '1', '2', '3', '09', '59', '256', '9999', '1099511627776', '0x7fffffffffffffff', '0xffffffffffffffff')


def call(*words: object, code: int = 0) -> str:
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    expect(f'the exit code of {words}: {done.stdout[-1500:]}{done.stderr}', done.returncode, code)
    return done.stdout if code == 0 else done.stdout + done.stderr


def report_of(program: str, *words: object) -> Any:
    return json.loads(call(program, 'incident', '--json', *words))


def values(report: Any, kind: str, key: str) -> list[Any]:
    return [entry[key] for entry in report['observed'] + report['inferred'] if entry['kind'] == kind]


def copy(name: str) -> Path:
    return Path(shutil.copytree('files', name))


def contents() -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path('files').rglob('*') if path.is_file()}


def it_names_leaders_expiries_and_faults(program: str) -> None:
    report = report_of(program, 'files')
    expect('the leaders', values(report, 'leader', 'server'), [3, 2, 3])
    expect('the lost znodes', values(report, 'expiry', 'ephemerals')[:1], [['/private']])
    expect(
        'the faults',
        list(zip(values(report, 'fault', 'fault'), values(report, 'fault', 'server'), strict=True)),
        [('freeze', 3), ('crash', 2)],
    )
    expect('the clocks', [round(server['offset_ms'], -3) for server in report['servers']], [0, 7000, 0])
    expect('what is not known', report['not_known'], [])
    check(all(event['reproduced'] for event in report['replay']['events']), f'the replay: {report["replay"]}')


def its_draft_runs_and_has_no_secret(program: str) -> None:
    before = contents()
    call(
        program,
        'incident',
        'files',
        '--draft',
        'draft.scn',
        *(['--plot', 'timeline.svg'] if shutil.which('gnuplot') else []),
    )
    expect('the inputs', contents(), before)
    draft = Path('draft.scn').read_text(encoding='utf-8')
    expect('secrets', re.findall('hunter2|private', draft), [])
    expect_text('the epochs', call(program, 'sim', 'run', 'draft.scn'), 's2 +becomes the leader of epoch 2')
    Path('better.scn').write_text(
        draft.replace('timeout=2s servers=s3', 'timeout=10s servers=s3,s1,s2'), encoding='utf-8'
    )
    expect_text('a client that knows all servers', call(program, 'sim', 'run', 'better.scn', code=1), 'session c1 gone')


def it_reads_each_form_of_a_log(program: str) -> None:
    def iso(line: str) -> str:
        return f'{line[:10]}T{line[11:19]}.{line[20:23]}000'

    forms: dict[str, Callable[[str], str]] = {
        'journal': lambda line: f'{iso(line)}+0000 zk terrarium[812]: {line}',
        'kubectl': lambda line: f'{iso(line)}000Z {line}',
        'windows': lambda line: line.replace('\n', '\r\n'),
    }
    wanted = report_of(program, 'files')['observed']
    for name, form in forms.items():
        for log in copy(name).glob('*/zookeeper.log'):
            log.write_text(
                ''.join(map(form, log.read_text(encoding='utf-8').splitlines(keepends=True))), encoding='utf-8'
            )
        expect(name, report_of(program, name)['observed'], wanted)
    for log in copy('rotated').glob('*/zookeeper.log'):
        lines = log.read_bytes().splitlines(keepends=True)
        third = len(lines) // 3
        log.with_suffix('.log.2.xz').write_bytes(
            (lzma.compress if shutil.which('xz') else gzip.compress)(b''.join(lines[:third]))
        )
        log.with_suffix('.log.1.gz').write_bytes(gzip.compress(b''.join(lines[third : 2 * third])))
        log.write_bytes(b''.join(lines[2 * third :]))
    expect('rotated', report_of(program, 'rotated')['observed'], wanted)
    expect('files that are named twice', report_of(program, 'files', 'files/zk1')['observed'], wanted)


def it_reads_the_layout_of_apache(program: str) -> None:
    Path('apache').mkdir()
    Path('apache/zoo.cfg').write_text(CONFIG, encoding='ascii')
    for server, lines in APACHE.items():
        text = ''.join(
            f'2027-01-09 03:{time} [myid:] - INFO  [QuorumPeer[myid={server}]:Leader@1] - {message}\n'
            for time, message in lines
        )
        Path(f'apache/{server}.out').write_text(text, encoding='ascii')
    report = report_of(program, 'apache')
    expect('the leaders', values(report, 'leader', 'server'), [2, 1])
    expect('the expiries', values(report, 'expiry', 'session')[:1], ['0x200000a1b2c0001'])
    expect('the faults', values(report, 'fault', 'fault'), ['freeze'])


def it_says_what_it_cannot_know(program: str) -> None:
    report = report_of(program, 'files/zk1', 'files/zk2')
    expect_text('without server 3', str(report['not_known']), 'no log of server 3')
    expect('its faults', values(report, 'fault', 'fault'), ['freeze-partition-or-power', 'crash'])
    expect('its leaders', values(report, 'leader', 'server'), [3, 2, 3])
    expect_text(
        'only logs', str(report_of(program, *Path('files').glob('*/zookeeper.log'))['not_known']), 'no transactions'
    )
    report = report_of(program, *Path('files').glob('*/txns'))
    expect(
        'only transactions',
        (values(report, 'expiry', 'ephemerals')[:1], len(values(report, 'gap', 'time')) > 0),
        ([['/private']], True),
    )


def it_survives_damaged_files(program: str) -> None:
    for path in sorted(copy('damaged').glob('zk1/**/*log*')):
        if path.is_file():
            data = path.read_bytes().rstrip(b'\0')
            path.write_bytes(data[: len(data) // 2] + b'\xff' * 100_000)
    Path('damaged/zk2/old.log.gz').write_bytes(gzip.compress(Path('files/zk2/zookeeper.log').read_bytes())[:300])
    report = report_of(program, 'damaged')
    expect('the leaders', values(report, 'leader', 'server'), [3, 2, 3])
    expect_text('the notes', str(report['not_known']), 'truncated or corrupt')


def mutate(lines: list[str], dice: random.Random) -> None:
    """Removes, repeats or moves a line, or replaces one of its numbers."""
    place = dice.randrange(len(lines))
    match dice.randrange(5):
        case 0:
            lines[place] = ''
        case 1:
            lines.insert(dice.randrange(len(lines)), lines[place])
        case 2:
            lines.insert(dice.randrange(len(lines)), lines.pop(place))
        case _ if numbers := list(re.finditer(r'0x[0-9a-f]+|\d+', lines[place])):
            number = dice.choice(numbers)
            lines[place] = lines[place][: number.start()] + dice.choice(NUMBERS) + lines[place][number.end() :]


def it_reports_or_refuses_randomly_edited_logs(program: str) -> None:
    logs = {path: path.read_text(encoding='utf-8') for path in sorted(copy('edited').glob('*/zookeeper.log'))}
    reports = set()
    for seed in range(1, EDITED_SEEDS + 1):
        dice = random.Random(seed)
        for path, text in logs.items():
            lines = text.splitlines(keepends=True)
            for _ in range(dice.choice((0, 3, 60))):
                mutate(lines, dice)
            path.write_text(''.join(lines), encoding='utf-8')
        words = [program, 'incident', '--json', 'edited']
        done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        check(done.returncode in (0, 2), f'seed {seed} gives the exit code {done.returncode}: {done.stderr}')
        if done.returncode == 0:
            reports.add(str(json.loads(done.stdout)['observed']))
    check(len(reports) > EDITED_SEEDS // 2, f'the edits have led to only {len(reports)} different reports')


def it_selects_a_period_and_explains_mistakes(program: str) -> None:
    expect(
        'the leaders of a period',
        values(report_of(program, 'files', '--from', '22:13:35', '--to', '22:13:40'), 'leader', 'server'),
        [2, 3],
    )
    Path('unrelated').mkdir()
    Path('unrelated/nginx.log').write_text('2027-01-09 03:00:00,000 INFO GET /index.html\n', encoding='ascii')
    for words, message in (
        (['unrelated'], 'found no usable log'),
        (['none'], 'No such file'),
        ([], 'expected the folders'),
        (['files', '--from', '2027-01-09 03:00'], 'outside the files, which cover 2023-11-14'),
        (['files', '--from', '22:13:40', '--to', '22:13:30'], 'later than'),
    ):
        expect_text('a mistake', call(program, 'incident', *words, code=2), message)


def main(program: str, directory: str) -> None:
    os.chdir(directory)
    Path('incident.scn').write_text(INCIDENT, encoding='ascii')
    call(program, 'sim', 'run', 'incident.scn', '--program', 'servers=binary', '--keep', 'kept')
    for server in (1, 2, 3):
        shutil.copytree(f'kept/files/s{server}.log', f'files/zk{server}/txns')
        shutil.copy(f'kept/output/s{server}.log', f'files/zk{server}/zookeeper.log')
        Path(f'files/zk{server}/zoo.cfg').write_text(CONFIG, encoding='ascii')
    run_checks(
        [
            it_names_leaders_expiries_and_faults,
            its_draft_runs_and_has_no_secret,
            it_reads_each_form_of_a_log,
            it_reads_the_layout_of_apache,
            it_says_what_it_cannot_know,
            it_survives_damaged_files,
            it_reports_or_refuses_randomly_edited_logs,
            it_selects_a_period_and_explains_mistakes,
        ],
        program,
    )


run(main)
