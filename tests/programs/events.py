#!/usr/bin/env python3
"""Tests what a finding says about the servers: between conflicting operations, and before a failed test.

usage: events.py PROGRAM [CHECK...]
"""
import json
from pathlib import Path

from harness import PYTHON, main, objects, sim
from support.checks import check, expect, expect_text

# A set without replication. Each server logs much that does not matter, and n3 takes over after two seconds.
SERVER = '''import json, socket, threading, time
def log():
    for tick in range(999):
        if (socket.gethostname(), tick) in (('n1', 0), ('n3', 20)):
            print(f'now in charge, term {tick}', flush=True)
        print(f'cache has {tick} pages', flush=True)
        time.sleep(0.1)
threading.Thread(target=log).start()
values, listener = [], socket.create_server(('', 7000))
while True:
    with listener.accept()[0] as peer:
        body = json.loads(peer.recv(999))
        if body['type'] == 'add':
            values.append(body['element'])
            print('holding', body['element'], flush=True)
            time.sleep(2 if body['element'] == 999 else 0)
        reply = {'type': body['type'] + '_ok', 'in_reply_to': body['msg_id']}
        peer.sendall(json.dumps({'body': reply | ({'value': values} if body['type'] == 'read' else {})}).encode())
'''
CLIENT = '''import json, socket, sys
for message in map(json.loads, sys.stdin):
    with socket.create_connection((message['dest'], 7000)) as peer:
        peer.sendall(json.dumps(message['body']).encode())
        print(peer.recv(999).decode(), flush=True)
'''
READY = '''echo '{"antithesis_setup":{"status":"complete"}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl'''
IDLE = 'exec sleep 9999'
CHATTER = 'for i in $(seq 30); do echo "10:00:$i.417 shipped order-$i"; done'


def report(*words):
    """The printed report of a failing run, and its story."""
    return (sim('run', 'test.scn', '--trace', 'none', *words, code=1),
            objects(sim('run', 'test.scn', '--json', *words, code=1))[0]['findings'][0]['story'])


def texts(story):
    return [f'{event["process"]} {event["text"]}'.strip() for event in story['events']]


def conflict(lines, value=777):
    Path('server.py').write_text(SERVER)
    Path('client.py').write_text(CLIENT)
    Path('test.scn').write_text('cluster programs nodes=3 service=set leader="in charge"\nclient c1 timeout=5s\n'
                                f'at 1s c1 add {value} via=n1\n{lines}\nat 6s c1 read via=n3\nrun 7s\n')
    return report('--program', f'node={PYTHON} -IS server.py', '--program', f'client={PYTHON} -IS client.py')


def between_operations():
    output, story = conflict('at 500ms pause n2 for 1s\nat 1500ms cut n1 <-> all for 1s\nat 3s crash n2 for 1s\n'
                             'at 5s cut n1 -> n2')
    expect_text('the events', '\n'.join(texts(story)),
                r'(?s)\nn2 is paused until 1\.500s; n1 has led since 0\.\d+s; no link between servers is cut\n'
                r'.*n1 prints: holding 777\n`c1 add 777` ends, answered by n1\n'
                r'n1 is cut off from n2, n3 until 2\.500s\nn3 prints: now in charge, term 20\nn3 becomes the leader\n'
                r'n2 is down until 4\.000s\ncut links: n1 -> n2\n'
                r'.*ends, answered by n3; no other write has succeeded in between$')
    expect_text('the report', output, r'(?s)between these operations.*n3  becomes the leader.*n1 and n3 answered, but')
    check(output.count('cache has') <= 2, f'the report has routine lines:\n{output}')


def one_screen():
    _, story = conflict('every 100ms pause n2 for 1ms\nat 4s c1 add 8 via=n3')
    check(len(story['events']) <= 20 and story['other_changes'] > 40, json.dumps(story))
    check('n3 becomes the leader' in texts(story), f'the pauses have displaced the leader: {texts(story)}')


def deposed_leader():
    expect('the server that has answered after its successor took over', conflict('', 999)[1]['process'], 'n1')


def write_test(command, servers, lines=''):
    """The command runs on n3 after five seconds. `servers` has the scripts of n1 and n2."""
    Path('tests/main').mkdir(parents=True, exist_ok=True)
    for name, body in ('tests/main/singleton_driver_x', f'sleep 5; {command}'), ('n1', servers[0]), \
                      ('n2', servers[1]), ('n3', READY):
        Path(name).write_text(f'#!/bin/sh\n{body}\n{IDLE}\n')
        Path(name).chmod(0o755)
    Path('test.programs').write_text('node = sh {here}/{name} {data}\nn3.tests = {here}/tests\n')
    Path('test.scn').write_text(f'cluster programs nodes=3 service=tests optional\n{lines}\nrun 9s\n')
    return '--programs', 'test.programs'


def shared_id():
    web = ('sleep 2; echo "ERROR in app: Exception on /orders/order-4711"; echo "Traceback (most recent call last):"\n'
           'echo "  File shop.py"; echo "ConnectionError: no queue"; sleep 1; echo "shipped order-47110"\n' + CHATTER)
    words = write_test('echo "error: 417 checks, never shipped: order-4711"; exit 1', (web, CHATTER),
                       'at 1s pause n2 for 2s')
    output, story = report(*words)
    expect('the marked lines', [event['text'] for event in story['events'] if event.get('cited')],
           ['prints: ERROR in app: Exception on /orders/order-4711'])
    expect_text('the report', output, r'(?s)n2 is paused until 3.*n1  prints: ConnectionError.*look at n1\n')
    check(output.count('shipped order') <= 2 and 'shop.py' not in output, output)


def repeated_error():
    complains = 'sleep 2; for i in 1 2 3 4 5 6; do echo "FATAL: no login for session $i"; sleep 0.4; done'
    lonely = 'sleep 2; for i in 1 2 3; do echo "error: cannot connect to n1"; sleep 1; done'
    words = write_test('echo "error: no answer"; exit 1', (complains, lonely), 'at 1s pause n1 for 1ms')
    output, story = report(*words)
    expect_text('the report', output, r'n1  prints: FATAL: no login for session 1  \[and 5 more like it until 4\.')
    expect('the blame', (story['blame'], story['process']), ('servers', 'n1'))
    _, story = report(*write_test('echo "error: no answer"; exit 1', (complains, complains)))
    expect('the blame if two servers complain', (story['blame'], story['process']), ('', ''))


def exits():
    dies = 'sleep 2; echo x 2>&- >$1/log; echo "error: no space"; exit 3'
    _, story = report(*write_test('exit 1', (dies, ''), 'at 1s full n1'))
    expect_text('the events', '\n'.join(texts(story)), 'n1 prints: error: no space\nn1 ends with exit code 3, and ')


def assertion():
    failed = ('{"antithesis_assert":{"hit":true,"must_hit":true,"assert_type":"always","display_type":"Always",'
              '"message":"paid once","condition":false,"id":"a","details":{"user":"alice"}}}')
    words = write_test(f"echo '{failed}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl",
                       ('echo "charged alice"; echo "charged bob"; echo "new user"', ''))
    _, story = report(*words)
    expect('the events and the blame', (texts(story), story['process']), (['n1 prints: charged alice'], ''))


def spared_host():
    words = write_test('exit 1', ('', ''), 'at 1s crash all for 1ms\nat 2s crash n3 optional')
    _, story = report(*words)
    expect('the faults', [fault['text'] for fault in story['plain_faults']], ['kill -9 of {n1, n2} (down for 1ms)'])


def merged():
    words = write_test('echo "error: lost job-17"; exit 1', ('echo took job-17; seq 3 | sed "s/^/error: /"', ''))
    Path('shard.json').write_text(sim('fuzz', 'test.scn', '--profile', 'quiet', '--seeds', '1..1', '--json', *words,
                                      code=1))
    events = objects(Path('shard.json').read_text())[-1]['findings'][0]['story']['events']
    check(any('last' in event for event in events), f'no event repeats: {events}')
    summary = objects(sim('fuzz', '--merge', '--json', 'shard.json', code=1))[-1]
    expect('the merged events', summary['findings'][0]['story']['events'], events)


main([between_operations, one_screen, deposed_leader, shared_id, repeated_error, exits, assertion, spared_host, merged])
