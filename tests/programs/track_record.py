#!/usr/bin/env python3
"""Replays the scenarios of results/track-record.md. usage: track_record.py PROGRAM [CHECK...]

The schedule of a program depends on its build, so each scenario has a range of seeds. It runs until the old release
has shown the bug once, or five times with TERRARIUM_LONG. The release with the fix must pass all those seeds.
A run shows a bug if it has the symptom of that bug, and of no other bug of the system.
"""
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from harness import LONG, PROGRAM, PYTHON, execute, main, objects, sim
from support.checks import ROOT, check, expect, expect_text
from symptoms import DIVERGED, repeats_write, reported, reuses_revision, skips_transaction, skips_write, unless

FAILURES = 5 if LONG else 1
EXAMPLES = {'etcd': Path(ROOT, 'examples/etcd-guarantees'), 'zookeeper': Path(ROOT, 'examples/apache-zookeeper'),
            'raft': Path(ROOT, 'examples/hashicorp-raft')}
RELEASES = Path(PROGRAM).with_name('track-record')


def make(system, target, release, *words):
    return execute('make', '-C', EXAMPLES[system], target, f'RELEASE={release}', f'RELEASES={RELEASES / system}',
                   f'TERRARIUM={PROGRAM}', *words)


@dataclass
class Bug:
    system: str
    number: int
    old: str
    fixed: str  # empty if no release has a fix
    symptom: Callable
    client: str = ''
    options: tuple = ()

    @property
    def __name__(self):
        return f'{self.system}_{self.number}'

    def scenario(self):
        return next(EXAMPLES[self.system].glob(f'scenarios/{self.number}_*.scn'))

    def command(self, release):
        make(self.system, 'release', release)
        client = ['--program', f'client={PYTHON} {self.scenario().with_name(self.client)}'] if self.client else []
        return ['run', self.scenario(), '--programs', RELEASES / self.system / release / f'{self.system}.programs',
                *client, *self.options, '--json']

    def __call__(self):
        old = self.command(self.old)
        most = int(re.search(r'seeds=1\.\.(\d+)', self.scenario().read_text())[1])
        failures = last = 0
        while failures < FAILURES:
            last += 1
            check(last <= most, f'{self.old} has failed with only {failures} of {most} seeds')
            findings = objects(sim(*old, '--seed', last, '--keep', 'kept', code=(0, 1)))[0]['findings']
            run = str(findings), Path('kept/output.log').read_text(errors='replace')
            failures += [bug for bug in BUGS if bug.system == self.system and bug.symptom(*run)] == [self]
        if self.fixed:
            sim(*self.command(self.fixed), '--strict', '--seeds', f'1..{last}')
        print(f'{self.__name__}: {self.old} fails with {failures} of the seeds 1..{last}')


TRANSFERRING = 'leadership transfer in progress'
IN_NEXT_TERM = reported('responsive', 'transfer timeout', 'entering leader state', TRANSFERRING)
N1_LEADS, N1_SYNCS, N1_IS_LEFT = 'n1 .*LEADING - ', 'n1 .*Getting a diff', 'n1 .*Exception when following'
DIFF_ON_SNAPSHOT = reported('divergent reads', 'n1 .*Getting a snapshot', N1_IS_LEFT, N1_SYNCS)
LOST_LEADER = reported('had completed before', N1_SYNCS + ' from the leader 0x[^0]', N1_IS_LEFT, N1_LEADS)
BUGS = [
    Bug('etcd', 13466, '3.5.0', '3.5.2', reported('unexpected removal of unknown remote peer'),
        options=('--programs', Path(ROOT, 'examples/etcd/actions.programs'))),
    Bug('etcd', 13766, '3.5.2', '3.5.5', skips_write),
    Bug('etcd', 14370, '3.5.2', '3.5.5', reuses_revision),
    Bug('etcd', 14571, '3.5.5', '3.5.6', reported(DIVERGED, 'failed to apply request.*permission denied'),
        client='commands.py'),
    Bug('etcd', 14685, '3.5.5', '3.5.6', repeats_write),
    Bug('etcd', 15220, '3.5.7', '3.5.8', reported('a progress notification overtook events')),
    Bug('etcd', 15271, '3.5.7', '3.5.8', reported('a watch went back')),
    Bug('etcd', 17529, '3.5.12', '3.5.13', reported('a watch skipped events')),
    Bug('etcd', 17780, '3.5.13', '3.5.14', reported('increasing'), client='commands.py'),
    Bug('etcd', 18089, '3.5.14', '3.5.16', reported('a watch began too late')),
    Bug('etcd', 18667, '3.5.22', '3.7.5', skips_transaction),
    Bug('etcd', 19179, '3.5.17', '3.5.18', reported('the first event has revision 4'), client='commands.py'),
    Bug('etcd', 20221, '3.5.21', '3.5.22', reported('a watch began too early')),
    Bug('raft', 493, '1.3.6', '1.3.7', unless(reported('responsive', 'transfer timeout', TRANSFERRING), IN_NEXT_TERM)),
    Bug('raft', 696, '1.7.3', '', IN_NEXT_TERM),
    Bug('raft', 697, '1.7.3', '', reported('w1', *10 * ['n1 .*Installed remote snapshot', 'n1 .*log term mis-match'])),
    Bug('zookeeper', 2845, '3.4.11', '3.4.12', unless(reported('divergent reads'), DIFF_ON_SNAPSHOT)),
    Bug('zookeeper', 3642, '3.6.2', '3.6.3', DIFF_ON_SNAPSHOT),
    Bug('zookeeper', 4643, '3.9.1', '3.9.2', unless(reported('had completed before', N1_LEADS), LOST_LEADER)),
    Bug('zookeeper', 4785, '3.9.1', '3.9.6', LOST_LEADER),
]


def listed():
    """Each scenario is replayed here, and has its row in the manual. This needs no release."""
    files = sorted(file for folder in EXAMPLES.values() for file in folder.glob('scenarios/*.scn'))
    expect('the scenarios', sorted(bug.scenario() for bug in BUGS), files)
    sim('format', '--check', *files)
    page = Path(ROOT, 'results/track-record.md').read_text()
    for bug in BUGS:
        expect_text(bug.__name__, page, rf'{re.escape(bug.old)}\b.*{re.escape(bug.fixed)}\b.*{bug.scenario().name}')


def terrarium_server():
    """Terrarium's real server gets the scenarios and the random worlds in which Apache's loses data."""
    folder = EXAMPLES['zookeeper']
    programs = '--programs', folder / 'zookeeper.programs', '--program', f'node={PROGRAM} server {{config}}/zoo.cfg'
    for file in *folder.glob('scenarios/*.scn'), folder / 'zookeeper.scn':
        text = file.read_text().replace('LEADING - LEADER ELECTION TOOK', 'this server leads epoch')
        Path(file.name).write_text(text)
    for file in folder.glob('scenarios/*.scn'):
        for seed in range(1, 11 if LONG else 2):
            result = objects(sim('run', file.name, *programs, '--seed', seed, '--json'))[0]
            check(result['evidence']['crashes']['all'] > 0 and result['workload']['acknowledged'] > 20, str(result))
    if LONG:
        omitted = re.search(r'OMIT = (\S+)', (folder / 'Makefile').read_text())[1]
        print(sim('fuzz', 'zookeeper.scn', *programs, '--omit', omitted, '--seeds', '1..100', '--plain'))


def first_find():
    output = make('etcd', 'find', '3.5.2', f'FOUND={Path.cwd()}/found')
    saved = Path(re.search(r'saved: (\S+)', output)[1])
    lines = re.findall(r'(?m)^[^#\n].*', saved.read_text())
    check(len(lines) <= 15, 'the finding is long:\n' + '\n'.join(lines))
    sim('run', saved, '--programs', saved.with_suffix('.programs'), code=1)


main([listed, terrarium_server, first_find, *BUGS])
