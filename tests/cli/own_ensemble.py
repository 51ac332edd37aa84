"""Tests the log lines of pauses and expiries, the filters of `terrarium log`, and scenarios like a real ensemble.

usage: python3 own_ensemble.py PROGRAM
"""

import json
import os
import re
import subprocess
from pathlib import Path

from support.checks import PATIENCE_S, check, expect, expect_text, run, run_checks

INCIDENT = """cluster zookeeper voters=3 tick=500ms sync=4
history all zxid=1
history s3 zxid=2
client c1 timeout=10s servers=s2
client c2 timeout=2s servers=s1
at 1s c1 create /app "kept"
at +100ms c1 create /apple "other"
at +100ms c1 multi "create /app/config one; create /elsewhere two"
at +100ms c2 create "/app/a b" -e
every 1ms until 1330ms c2 create /app/lock -e -s
at 2s pause c2 for 5s
at 8s pause s3 for 6s
run 16s
"""


def call(program: str, *words: object, code: int = 0, **environment: str) -> str:
    done = subprocess.run(
        [program, *map(str, words)],
        capture_output=True,
        text=True,
        timeout=PATIENCE_S,
        check=False,
        env=os.environ | environment,
    )
    expect(f'the exit code of {words}: {done.stdout[-1500:]}{done.stderr}', done.returncode, code)
    return done.stdout + done.stderr


def play(program: str, text: str, *words: object, code: int = 0, **environment: str) -> str:
    Path('own/test.scn').write_text(text, encoding='utf-8')
    return call(program, 'sim', 'run', 'own/test.scn', *words, code=code, **environment)


def a_frozen_leader_names_its_freeze_first(program: str) -> None:
    lines = Path('kept/output/s3.log').read_text(encoding='utf-8').splitlines()
    after = [line for line in lines if line[11:19] >= '22:13:29']
    least, most = map(int, re.findall(r'(\d+) ms', after[0]))
    check(5500 <= least <= 6000 <= most <= 6500, f'the first line after a freeze of 6 s: {after[0]}')
    check(any('quorum-lost' in line for line in after[1:]), 'the freeze has cost the leader its quorum')
    expect(
        'pauses of a server that ran', 'did not run' in Path('kept/output/s2.log').read_text(encoding='utf-8'), False
    )
    text = (
        'cluster zookeeper voters=3 tick=500ms\n'
        'at 1s pause s1 for 3s\n'
        'at 8s s1 admin monitor\n'
        'within 1s expect replied s1 "cnt_jvm_pause_time_ms\\" : 1,"\n'
        'run 10s\n'
    )
    play(program, text)


def an_expiry_names_its_client_timeout_and_znodes(_: str) -> None:
    (line,) = [
        line
        for line in Path('kept/output/s3.log').read_text(encoding='utf-8').splitlines()
        if 'Expiring session' in line
    ]
    expect_text(
        'the line of the leader',
        line,
        r'timeout 2000 ms, ephemeral znodes: 3\d\).*server 1; it loses "/app/a b", "/app/lock.* and 2\d more',
    )
    expect('named znodes', line.count('"/app/'), 8)
    session = re.findall(r'0x\w+', line)[0]
    expect_text(
        'the log of its server',
        Path('kept/output/s1.log').read_text(encoding='utf-8'),
        session + r', whose client was at 10\.0\.0\.5',
    )


def log_selects_by_time_path_and_session(program: str) -> None:
    log = max(Path('kept/files/s1.log').glob('log.*'))

    def select(*words: str) -> list[dict[str, object]]:
        *txns, summary = map(json.loads, call(program, 'log', '--json', *words, log).splitlines())
        expect('the summary', summary.get('selected'), len(txns) if words else None)
        return txns

    everything = select()
    expect('one znode', [txn['type'] for txn in select('--path', '/apple/')], ['create'])
    below = select('--path', '/app')
    expect(
        'a subtree',
        ({txn['type'] for txn in below}, any(txn.get('path') == '/apple' for txn in below)),
        ({'create', 'multi', 'closeSession'}, False),
    )
    session = str(everything[-1]['session'])
    expect('a session', select('--session', session), [txn for txn in everything if txn['session'] == session])
    expect(
        'a period',
        [
            txn.get('path')
            for txn in select('--from', '2023-11-14 22:13:21.050', '--to', '2023-11-14T23:13:21.150+01:00')
        ],
        ['/apple'],
    )
    for words, message in (
        (['--from', 'yesterday'], 'expected a time'),
        (['--to', '22:13'], 'add the date'),
        (['--path', 'app'], 'slash'),
        (['--session', 'worker'], 'hexadecimal'),
        (['--from', '2023-02-30'], 'expected a time'),
    ):
        expect_text('a wrong filter', call(program, 'log', *words, log, code=2), message)


def a_scenario_takes_a_configuration(program: str) -> None:
    members = ''.join(
        f'server.{number}=zk{number}.example:2888:3888{":observer" * (number == 60)}\n' for number in range(10, 70, 10)
    )
    Path('own/zoo.cfg').write_bytes(
        b'\xef\xbb\xbftickTime = 100\r\n'
        b'initLimit=7\r\n'
        b'syncLimit=3\r\n'
        b'maxSessionTimeout=900\r\n'
        b'ssl.keyStore.password=hunter2\r\n'
        b'dynamicConfigFile=/etc/nowhere/zoo.cfg.dynamic.1\r\n'
    )
    Path('own/zoo.cfg.dynamic.1').write_text(members, encoding='ascii')
    text = (
        'cluster zookeeper config="snapCount=9" settings=zoo.cfg sync=4\n'
        'client c1 timeout=60s\n'
        'at 1s pause c1 for 3s\n'
        'within 2s expect session c1 gone\n'
    )
    play(program, text + 'finally expect s6 is observing\n')
    explained = call(program, 'sim', 'explain', 'own/test.scn')
    for setting in (
        'voters=5',
        'observers=1',
        'tick=100ms',
        'init=7',
        'sync=4',
        r'maxSessionTimeout=900\\+nsnapCount=9',
    ):
        expect_text('a setting', explained, setting)
    check('hunter2' not in explained and 'example' not in explained, 'no secret and no host')
    expect_text('a formatted file', call(program, 'sim', 'format', 'own/test.scn'), 'settings=zoo.cfg')
    expect_text(
        'a missing file', play(program, 'cluster zookeeper settings=none.cfg\n', code=2), 'own/none.cfg: No such file'
    )
    expect_text('another file', play(program, 'cluster zookeeper settings=test.scn\n', code=2), 'needs a zoo.cfg')


def a_scenario_takes_a_tree(program: str) -> None:
    play(
        program,
        'cluster zookeeper voters=1 snapcount=2\n'
        'client c1\n'
        'at 1s c1 create /app "kept"\n'
        'at +10ms c1 create /app/held -e\n'
        'at +10ms c1 create /app/deep "down"\n'
        'every 10ms until 2s c1 set /app "kept"\nrun 3s\n',
        '--program',
        'servers=binary',
        '--keep',
        'own/source',
    )
    snapshot = max(
        Path('own/source/files/s1').glob('snapshot.*'), key=lambda path: int(path.suffix[1:], 16)
    ).relative_to('own')
    play(
        program,
        f'history all tree={snapshot}\n'
        f'history s1 tree={snapshot} tail=1\n'
        'client c1\n'
        'at 1s c1 get /app/deep as r1\n'
        'within 1s expect returned r1 "down"\n'
        'finally expect leader == s1\n'
        'finally expect value /app "kept"\n'
        'finally expect absent /app/held\n'
        'finally expect history ok\n',
    )
    expect_text('another file', play(program, 'history all tree=test.scn\nrun 1s\n', code=2), 'not a snapshot')


def one_line_declares_many_clients(program: str) -> None:
    output = play(
        program,
        'client c1..c50 timeout=2s start=1s\n'
        'client late1 start=2s\n'
        'at 3s clients create /w -e -s as w1\n'
        'within 1s expect w1 is acknowledged\n'
        'finally expect ephemerals c50 1\nfinally expect present /w0000000050\n',
    )
    for name, second in (('c50', 1), ('late1', 2)):
        expect_text('its start', output, rf'{second}\.\d+ +{name} +is connected')
    for names, message in (
        ('c5..c1', 'a range of names'),
        ('c1..d4', 'a range of names'),
        ('c1..c4000000000', 'at most 256'),
        ('s2..s9', 'already in use'),
    ):
        expect_text(names, play(program, f'cluster zookeeper\nclient {names}\nrun 1s\n', code=2), message)


def a_release_of_apache_is_downloaded_once(program: str) -> None:
    """The stand-in for Maven makes an empty jar, and only the lines are explained."""
    Path('bin').mkdir()
    Path('bin/java').symlink_to('/bin/true')
    Path('bin/mvn').write_text(
        '#!/bin/sh\necho "$*" >>mvn.log\ncase "$*" in *release=3.5.7*) ;; *) exit 1 ;; esac\n'
        'for word; do case $word in -DoutputDirectory=*) mkdir -p "${word#*=}"'
        ' && : >"${word#*=}/zookeeper-3.5.7.jar" ;; esac; done\n',
        encoding='ascii',
    )
    Path('bin/mvn').chmod(0o755)
    Path('own/test.scn').write_text('cluster zookeeper\nrun 1s\n', encoding='ascii')
    environment = {'PATH': f'{Path.cwd()}/bin:/usr/bin:/bin', 'XDG_CACHE_HOME': f'{Path.cwd()}/cache', 'JAVA_HOME': ''}
    for _ in range(2):
        call(program, 'sim', 'explain', 'own/test.scn', '--program', 'servers=apache:3.5.7', code=0, **environment)
    expect('downloads', len(Path('mvn.log').read_text(encoding='ascii').splitlines()), 1)
    expect_text(
        'an unknown release',
        call(program, 'sim', 'explain', 'own/test.scn', '--program', 'servers=apache:3.5.99', code=2, **environment),
        'could not download',
    )
    expect('the cache', os.listdir('cache/terrarium/apache'), ['3.5.7'])


def main(program: str, directory: str) -> None:
    os.chdir(directory)
    Path('own').mkdir()
    play(program, INCIDENT, '--program', 'servers=binary', '--keep', 'kept')
    run_checks(
        [
            a_frozen_leader_names_its_freeze_first,
            an_expiry_names_its_client_timeout_and_znodes,
            log_selects_by_time_path_and_session,
            a_scenario_takes_a_configuration,
            a_scenario_takes_a_tree,
            one_line_declares_many_clients,
            a_release_of_apache_is_downloaded_once,
        ],
        program,
    )


run(main)
