#!/usr/bin/env python3
"""Tests that servers and client programs that hang are found and named. usage: hangs.py PROGRAM [CHECK...]"""
from pathlib import Path

from harness import HERE, PYTHON, main, objects, sim
from support.checks import check, expect, expect_text

FRONT = f'{PYTHON} -IS {HERE}/clients/front.py'
CLUSTER = 'cluster programs nodes=3 service=kv\n'


def programs(server='', client=''):
    return ('--program', f'node={FRONT} server {{name}} {{data}} {server}',
            '--program', f'client={FRONT} client {client}')


def search(*words, code=0, seeds='1..2', **modes):
    Path('base.scn').write_text(CLUSTER + 'at 1s crash n3 for 1s\nrun 4s\n')
    return sim('fuzz', 'base.scn', '--profile', 'quiet', '--seeds', seeds, *programs(**modes), *words, code=code)


def refusals_are_answers():
    evidence = objects(search('--strict', '--json'))[-1]['evidence']
    expect('judged worlds', [evidence[name]['all'] for name in ('watched', 'ports_known', 'answered')], [2, 2, 2])
    check('hangs:' not in search(), 'everything was judged')


def find_hang(mode, *words):
    finding, = objects(search('--json', *words, server=mode, code=1))[-1]['findings']
    expect(mode, (finding['check'], finding['count']), ('program-hang', 2))
    expect_text(mode, finding['story']['what'], 'n3 runs, but does not listen')
    check(finding['story']['at'] < 45, f'the world has idled: {finding}')
    return finding


def hung_servers():
    for mode in 'deaf', 'mute':
        find_hang(mode, '--plain')


def saved_hangs():
    for mode in 'deaf', 'mute':
        finding = find_hang(mode, '--save', mode)
        sim('run', finding['file'], *programs(mode), code=1)
        sim('run', finding['file'], '--nearby', 0, *programs())


def client_that_cannot_choose():
    expect_text('the summary', search(client='routes'), 'hangs: in 2 of 2 .* answers again')
    for mode in 'deaf', 'mute':
        expect_text(mode, search(server=mode, client='routes', code=1), 'n3 runs, but does not listen')


def hung_client():
    story = objects(search('--json', client='stuck', code=1))[-1]['findings'][0]['story']
    expect('the blame', story['blame'], 'clients')
    Path('test.scn').write_text(CLUSTER + 'workload clients=1 every=300ms\nrun 2m\n')
    expect_text('a run', sim('run', 'test.scn', *programs(client='stuck'), code=1), 'client program of c1 hangs')


def crashed_client():
    """The servers are not to blame for final operations that have ended with their client."""
    Path('base.scn').write_text(CLUSTER + 'workload clients=1 until=500ms\nat 1s pause all for 1s\nat +0s verify\n'
                                'at +100ms crash c1\nwithin 10ms expect verified\n')
    output = sim('fuzz', 'base.scn', '--profile', 'quiet', '--seeds', '2..2', '--plain', '--json', *programs(), code=3)
    story = objects(output)[-1]['findings'][0]['story']
    expect_text('the reason', story['what'], 'the client crashed')
    expect('the blame', story['blame'], '')


def operation_that_never_succeeds():
    expect_text('a cas', search('--strict', client='refuses', seeds='1..6', code=2),
                r'none of the \d+ operations `cas`')


def clients_wait_for_the_cluster():
    lines = CLUSTER + 'client c1\non c1 prints "begins"\nwithin 0s expect formed\n'
    Path('test.scn').write_text(lines)
    sim('run', 'test.scn', *programs(), '--program', 'node.form=sleep 2')


def open_deadlines():
    for lines, code, seconds in (('fuzz seeds=1..1\nat 25s crash s1 for 20s', 0, 45),
                                 ('at 110s crash s1 for 20s', 0, 130),
                                 ('fuzz seeds=1..1\nat 25s crash s1', 1, 85),
                                 ('run 30s\nat 25s crash s1 for 20s', 1, 30)):
        Path('test.scn').write_text(lines + '\nwithin 60s expect s1 is up\n')
        expect(lines, objects(sim('run', 'test.scn', '--json', code=code))[0]['sim_seconds'], seconds)


main([refusals_are_answers, hung_servers, saved_hangs, client_that_cannot_choose, hung_client, crashed_client,
      operation_that_never_succeeds, clients_wait_for_the_cluster, open_deadlines])
