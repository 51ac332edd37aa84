#!/usr/bin/env python3
"""Runs the commands of packaging/fleet/README.md on a private Slurm cluster of two nodes on this machine.

usage: slurm.py PROGRAM [CHECK...]

The script restarts itself in namespaces of its own. Their network has only loopback, and Linux kills all their
processes when the script ends.
"""
import contextlib
import getpass
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from harness import PROGRAM, execute, main, objects, sim
from support.checks import ROOT, cannot_run, check, expect, expect_text

PACKAGES = {'slurmctld': 'slurmctld', 'slurmd': 'slurmd', 'sbatch': 'slurm-client', 'munged': 'munge', 'ip': 'iproute2'}
CONFIGURATION = '''ClusterName=test
SlurmctldHost=localhost(127.0.0.1)
SlurmUser={user}
SlurmdUser={user}
AuthInfo=socket={home}/munge.socket
CommunicationParameters=NoCtldInAddrAny,NoInAddrAny
StateSaveLocation={home}/state
SlurmdSpoolDir={home}/%n
SlurmctldPidFile={home}/slurmctld.pid
SlurmdPidFile={home}/%n.pid
ProctrackType=proctrack/linuxproc
MpiDefault=none
MailProg=/bin/true
SchedulerParameters=batch_sched_delay=0,sched_interval=1
SlurmdParameters=config_overrides
SelectType=select/cons_tres
NodeName=one NodeHostname=localhost NodeAddr=127.0.0.1 Port=7001 CPUs=1 RealMemory=4096
NodeName=two NodeHostname=localhost NodeAddr=127.0.0.1 Port=7002 CPUs=1 RealMemory=4096
PartitionName=all Nodes=ALL Default=YES
'''
JOBS = 'cluster zookeeper voters=1\nclient c1 program=app\nalways expect once "finished {id}"\n'
FORGETFUL = "app=sh -c 'echo finished 1; exec sleep 1000'"


def isolate():
    if 'SLURM_TEST_ISOLATED' not in os.environ:
        user = [] if os.getuid() == 0 else ['--map-current-user', '--keep-caps']
        unshare = ['unshare', *user, '--net', '--uts', '--pid', '--kill-child', '--mount-proc']
        if subprocess.run([*unshare, 'true']).returncode != 0:
            print('cannot run here: this user cannot create namespaces')
            sys.exit(77)
        # The shell stays as process 1, and reaps the orphans of Slurm's jobs.
        os.execvpe('unshare', [*unshare, 'sh', '-c', '"$@"; exit', 'sh', *sys.orig_argv],
                   {**os.environ, 'SLURM_TEST_ISOLATED': '1'})
    socket.sethostname('localhost')
    execute('ip', 'link', 'set', 'lo', 'up')
    execute('ip', 'address', 'add', '127.0.0.2/8', 'dev', 'lo')  # with only 127.0.0.1, AI_ADDRCONFIG resolves no name


def wait_until(what, condition):
    end = time.monotonic() + 300
    log = Path(os.environ['SLURM_CONF']).with_name('daemons.log')
    while not condition():
        check(time.monotonic() < end, f'{what}\n{log.read_text()[-3000:]}')
        time.sleep(0.5)


@contextlib.contextmanager
def cluster():
    with contextlib.ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        os.environ['SLURM_CONF'] = f'{home}/slurm.conf'
        (home / 'slurm.conf').write_text(CONFIGURATION.format(user=getpass.getuser(), home=home))
        (home / 'cgroup.conf').write_text('CgroupPlugin=cgroup/v1\n')  # unused; v2 would contact the host's systemd
        execute('mungekey', '--create', '--keyfile', home / 'munge.key')
        log = stack.enter_context(open(home / 'daemons.log', 'w'))

        def start(*words):
            stack.callback(stack.enter_context(subprocess.Popen(words, cwd=home, stdout=log, stderr=log)).kill)

        start('munged', '--foreground', '--force', *(f'--{name}={home}/munge.{name.split("-")[0]}'
                                                     for name in ('socket', 'key-file', 'pid-file', 'seed-file')))
        wait_until('munged does not start', (home / 'munge.socket').exists)
        start('slurmctld', '-D')
        for node in 'one', 'two':
            start('slurmd', '-D', '-N', node)
        wait_until('the nodes do not come up',
                   lambda: execute('sinfo', '-hN', '-o%T', code=(0, 1)).split() == ['idle'] * 2)
        yield


def submit(tasks, *words, **variables):
    return execute('sbatch', '--parsable', f'--array=0-{tasks - 1}', '--cpus-per-task=1',
                   f'{ROOT}/packaging/fleet/slurm.sh', *words,
                   env={**os.environ, 'TERRARIUM': PROGRAM, **variables}).strip()


def final_states(job):
    wait_until(f'job {job} does not end', lambda: not execute('squeue', '-h', '-j', job))
    return execute('squeue', '-hr', '-j', job, '--states=all', '-o%T').split()


def merge(job, code):
    return sim('fuzz', '--merge', *Path().glob(f'fuzz-{job}-*.jsonl'), code=code)


def campaign():
    """The program forgets what it has finished when it restarts, which only some worlds make it do."""
    Path('jobs.scn').write_text(JOBS)
    job = submit(4, 'jobs.scn', '--program', FORGETFUL, WORLDS='40')
    execute('sbatch', '--wait', f'--dependency=afterany:{job}', '--output=report.txt', '--wrap',
            f'{PROGRAM} sim fuzz --merge fuzz-{job}-*.jsonl', code=1, timeout=300)
    tasks = execute('scontrol', 'show', 'job', job)
    check(tasks.count('JobState=COMPLETED') == 4 and ' NodeList=one' in tasks and ' NodeList=two' in tasks, tasks)
    report = Path('report.txt').read_text()
    expect_text('the merged report', report, ': 40 worlds, [1-9][0-9]* finding')
    expect_text('the story of the finding', report, r'(?s)(kill -9|power loss|restart) of c1.*c1  finished 1')
    expect_text('the command that replays it', report, "--program 'app=sh -c")


def builtin_server():
    job = submit(2, WORLDS='5', PROFILE='quiet')
    expect('the tasks', final_states(job), ['COMPLETED'] * 2)
    expect_text('the merged report', merge(job, 0), '--profile quiet: 5 worlds, 0 findings')


def programs_file():
    Path('jobs.scn').write_text(JOBS)
    Path('jobs.programs').write_text(FORGETFUL + '\n')
    job = submit(2, 'jobs.scn', '--programs', 'jobs.programs', '--plain', WORLDS='40')
    expect('the tasks', final_states(job), ['COMPLETED'] * 2)
    expect_text('the merged report', merge(job, 1), '(?s): 40 worlds, [1-9][0-9]* finding.*--programs jobs.programs')


def invalid_input():
    job = submit(2, '--programs', 'absent.programs')
    expect('the tasks', final_states(job), ['FAILED'] * 2)
    expect_text('the output of a task', Path(f'fuzz-{job}-0.jsonl').read_text(), 'absent.programs')


def cancelled_shard():
    """Slurm also signals the workers and the programs under test, which must not become a finding."""
    Path('jobs.scn').write_text(JOBS)
    job = submit(1, 'jobs.scn', '--program', FORGETFUL, '--plain', '--check', 'sh -c "echo >>passed"')
    # --quiet shows no progress, so the checker counts the worlds that reach their end. Others have failed by then.
    wait_until('no worlds end', lambda: Path('passed').exists() and len(Path('passed').read_text()) >= 30)
    execute('scancel', job)
    expect('the task', final_states(job), ['CANCELLED'])
    output = Path(f'fuzz-{job}-0.jsonl').read_text()
    check(objects(output), f'the task has printed no summary: {output}')
    summary = objects(output)[-1]
    expect('the findings', {finding['check'].split()[0] for finding in summary['findings']}, {'once'})
    if summary.get('interrupted'):
        report = merge(job, 1)
        expect_text('the merged report', report, 'shard 0/1 is missing')
    else:  # on a busy machine, the search can notice the end of its worker before its own signal arrives
        expect_text('the output of the task', output, 'was told to stop')
        report = merge(job, 70)
    expect_text('the story of the finding', report, 'c1  finished 1')


if __name__ == '__main__':
    os.environ['PATH'] += ':/usr/sbin'
    for tool, package in PACKAGES.items():
        if shutil.which(tool) is None:
            cannot_run(tool, package)
    isolate()
    with cluster():
        main([campaign, builtin_server, programs_file, invalid_input, cancelled_shard])
