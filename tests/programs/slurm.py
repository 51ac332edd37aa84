#!/usr/bin/python3
"""Runs the commands of packaging/fleet/README.md on a private Slurm cluster of two nodes on this machine.

usage: slurm.py PROGRAM
"""
import contextlib
import getpass
import os
import socket
import subprocess
import time
from pathlib import Path

from harness import PROGRAM, execute, main
from support.checks import ROOT, check, expect_text

CONFIGURATION = '''ClusterName=test
SlurmctldHost={host}(127.0.0.1)
SlurmctldPort={ports[0]}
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
SlurmdParameters=config_overrides
SelectType=select/cons_tres
NodeName=one NodeHostname={host} NodeAddr=127.0.0.1 Port={ports[1]} CPUs=1 RealMemory=4096
NodeName=two NodeHostname={host} NodeAddr=127.0.0.1 Port={ports[2]} CPUs=1 RealMemory=4096
PartitionName=all Nodes=ALL Default=YES
'''


def free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(('127.0.0.1', 0))).getsockname()[1] for _ in range(count)]


def wait_until(what, condition):
    end = time.monotonic() + 300
    while not condition():
        check(time.monotonic() < end, f'{what}\n{Path("daemons.log").read_text()[-3000:]}')
        time.sleep(0.5)


@contextlib.contextmanager
def cluster():
    home = Path.cwd()
    os.environ['PATH'] += ':/usr/sbin'
    os.environ['SLURM_CONF'] = f'{home}/slurm.conf'
    Path('slurm.conf').write_text(CONFIGURATION.format(host=socket.gethostname().split('.')[0], user=getpass.getuser(),
                                                       home=home, ports=free_ports(3)))
    execute('mungekey', '--create', '--keyfile', 'munge.key')
    with contextlib.ExitStack() as stack:
        log = stack.enter_context(open('daemons.log', 'w'))

        def start(*words):
            stack.callback(stack.enter_context(subprocess.Popen(words, stdout=log, stderr=log)).terminate)

        start('munged', '--foreground', '--force', *(f'--{name}={home}/munge.{name.split("-")[0]}'
                                                     for name in ('socket', 'key-file', 'pid-file', 'seed-file')))
        wait_until('munged does not start', Path('munge.socket').exists)
        start('slurmctld', '-D')
        for node in 'one', 'two':
            start('slurmd', '-D', '-N', node)
        wait_until('the nodes do not come up',
                   lambda: execute('sinfo', '-hN', '-o%T', code=(0, 1)).split() == ['idle'] * 2)
        yield


def campaign():
    """The program forgets what it has finished when it restarts, which only some worlds make it do."""
    Path('jobs.scn').write_text('cluster zookeeper voters=1\nclient c1 program=app\n'
                                'always expect once "finished {id}"\n')
    program = "app=sh -c 'echo finished 1; exec sleep 1000'"
    os.environ.update(TERRARIUM=PROGRAM, WORLDS='40')
    with cluster():
        job = execute('sbatch', '--parsable', '--array=0-3', '--cpus-per-task=1', f'{ROOT}/packaging/fleet/slurm.sh',
                      'jobs.scn', '--program', program).strip()
        execute('sbatch', '--wait', f'--dependency=afterany:{job}', '--output=report.txt', '--wrap',
                f'{PROGRAM} sim fuzz --merge fuzz-{job}-*.jsonl', code=1, timeout=300)
        tasks = execute('scontrol', 'show', 'job', job)
    check(tasks.count('JobState=COMPLETED') == 4 and ' NodeList=one' in tasks and ' NodeList=two' in tasks, tasks)
    report = Path('report.txt').read_text()
    expect_text('the merged report', report, ': 40 worlds, [1-9][0-9]* finding')
    expect_text('the story of the finding', report, r'(?s)(crash|restart) c1.*c1  finished 1')
    expect_text('the command that replays it', report, "--program 'app=sh -c")


if __name__ == '__main__':
    main([campaign])
