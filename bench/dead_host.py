"""Failover from a frozen leader with the usual and with short ticks, beside Apache. usage: dead_host.py PROGRAM

The last two rows have no fault. They count the needless elections that the short ticks cause under full load.
"""
import json
import os
import statistics
import subprocess
import sys

APACHE = f'apache:{os.environ["APACHE_JARS"]}' if 'APACHE_JARS' in os.environ else 'apache'
SYSTEMS = {'Terrarium': [], 'Apache': ['--program', APACHE, '--jvm-warm', '15']}
SETTINGS = {
    'usual': [],
    'fast': ['tickTime=100', 'syncLimit=5', 'initLimit=200', 'minSessionTimeout=4000', 'maxSessionTimeout=40000'],
}
FULL_LOAD = ['--rounds', '20', '--seconds', '30', '--warm', '0']  # the logs are purged between rounds
COLUMNS = ('system', 'setting', 'seconds', 'writes/s', 'frozen leaders', 'median outage ms', 'longest gap ms',
           'elections', 'connections lost at other servers')


def freezes(count: int, every_s: int) -> list[str]:
    return ['--rate', '1000', '--freeze-leader', str(every_s), '--seconds', str((count + 1) * every_s)]


def measure(program: str, system: str, setting: str, load: list[str]) -> None:
    print(f'{system} with the {setting} setting:', *load, file=sys.stderr)
    keys = [word for key in SETTINGS[setting] for word in ('--set', key)]
    command = [program, 'bench', 'write', '--servers', '3', '--json', '--details', *SYSTEMS[system], *keys, *load]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode not in (0, 1):  # failed requests are a result
        sys.exit(done.returncode)
    rows = [json.loads(line) for line in done.stdout.splitlines()]
    runs = [row for row in rows if row['row'] == 'run']
    outages = [row['outage_us'] // 1000 for row in rows if row['row'] == 'kill']
    seconds = sum(run['wall_us'] for run in runs) / 1e6
    print(system, setting, round(seconds), round(sum(run['operations'] for run in runs) / seconds), len(outages),
          round(statistics.median(outages)) if outages else '-', max(run['gap_us'] for run in runs) // 1000,
          sum(run['elections'] for run in runs), sum(run['others_lost'] for run in runs), sep='\t', flush=True)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    program = sys.argv[1]
    print(*COLUMNS, sep='\t')
    for system in SYSTEMS:
        measure(program, system, 'usual', freezes(3, 18))
    measure(program, 'Terrarium', 'fast', freezes(20, 3))
    measure(program, 'Apache', 'fast', freezes(20, 7))  # a JVM needs longer to start again
    for system in SYSTEMS:
        measure(program, system, 'fast', FULL_LOAD)


if __name__ == '__main__':
    main()
