#!/usr/bin/env python3
"""Tests `sim maelstrom` and the workloads of Gossip Glomers. usage: maelstrom.py PROGRAM [CHECK...]"""
import json
import re
import statistics
from pathlib import Path

from harness import HERE, LONG, PYTHON, main, objects, sim
from support.checks import ROOT, check, expect, expect_text

NODE = f'{HERE}/clients/glomers.py'
BROADCAST = f'{ROOT}/examples/maelstrom/broadcast.py'
CHECKS = {'unique-ids': 'unique', 'g-counter': 'eventual', 'pn-counter': 'eventual', 'kafka': 'logs',
          'txn-rw-register': 'isolated'}
COMMITTED, UNCOMMITTED = (f'txn-rw-register --consistency-models read-{level}'
                          for level in ('committed', 'uncommitted'))


def test(options, mistake='', code=0):
    """`options` begins with the workload."""
    words = options.split()
    for name, usual in (('--node-count', 2), ('--time-limit', 1), ('--rate', 100), ('--concurrency', '2n')):
        words += [] if name in words else [name, usual]
    return sim('maelstrom', 'test', '-w', *words, '--bin', PYTHON, '--', '-IS', NODE, words[0], mistake, code=code)


def run(text, node, *words, code=0):
    Path('test.scn').write_text(text)
    return sim('run', 'test.scn', '--program', f'node={PYTHON} -IS {node}', *words, code=code)


def correct():
    for workload in ('unique-ids', 'g-counter', 'pn-counter', 'kafka', COMMITTED):
        output = test(f'{workload} --nemesis partition --availability total')
        expect_text(workload, output, f'held .* always expect {CHECKS[workload.split()[0]]}')
    for mistake in ('no-rollback', 'unlocked'):
        test(f'{UNCOMMITTED} --node-count 1', mistake)
    run('cluster maelstrom workload=kafka nodes=2\nclient c1\nat 1s c1 send via=n0\n c1 poll via=n1\n'
        ' c1 commit_offsets\n c1 list_committed_offsets as r1\nwithin 1s expect r1 is acknowledged\n'
        'always expect logs\n', f'{NODE} kafka', '--strict')
    sim('twice', 'test.scn', '--program', f'node={PYTHON} -IS {NODE} kafka')


def wrong():
    one = '--node-count 1'
    for options, mistake, code, text in (
            ('unique-ids', 'count', 1, r'duplicate ID: .* at n\d .* both returned 1'),
            (f'unique-ids {one}', 'clock', 1, r'duplicate ID: .* both returned \["n0",17'),
            ('g-counter --nemesis partition', 'once', 1, r'n\d returns \d+, but the acknowledged adds have the sum'),
            ('g-counter', 'no-cas', 1, 'but the acknowledged adds have the sum'),
            ('pn-counter --nemesis partition', 'once', 1, 'but the acknowledged adds have the sum'),
            ('pn-counter', 'max', 1, 'but the acknowledged adds have the sum -'),
            ('kafka', 'local', 1, 'two messages at one offset'),
            (f'kafka {one}', 'after', 1, 'skipped message: .* should continue at offset 0 and jumps to 10'),
            ('kafka', 'empty', 1, 'lost message: .* no node returns it'),
            (f'kafka {one}', 'ahead', 1, 'uncommitted offset'),
            (f'kafka {one}', 'no-commit', 5, r'none of \d+ requests of the type commit_offsets succeeded'),
            (f'{UNCOMMITTED} {one}', 'zero', 1, 'a missing key reads as null'),
            (f'{UNCOMMITTED} {one}', 'writes-first', 1, 'read from the future'),
            (f'{COMMITTED} {one}', 'no-rollback', 1, r'aborted read \(G1a\)'),
            (f'{COMMITTED} {one} --rate 2000', 'unlocked', 1, r'intermediate read \(G1b\)'),
            (f'{COMMITTED} {one} --availability total', 'short', 1, 'should have the operations of the request'),
            (f'{UNCOMMITTED} {one} --availability total', 'no-rollback', 1, 'errors == 0'),
            (f'{COMMITTED} {one}', 'amnesia', 2, 'no transaction read a value that another one had written'),
            ('broadcast --rate 20', '', 1, 'floods the network')):
        expect_text(f'{options} {mistake}', test(options, mistake, code), text)
    for workload, name in CHECKS.items():  # a check that has compared nothing does not hold
        verb = {'unique': 'generate', 'eventual': 'add 1', 'logs': 'send', 'isolated': 'txn'}[name]
        output = run(f'cluster maelstrom workload={workload} nodes=1\nclient c1\nat 1s c1 {verb}\nrun 2s\n'
                     f'always expect {name}\n', f'{NODE} {workload}', '--strict', code=2)
        expect_text(workload, output, f'the check {name} was off')
    for read, code in (('2s', 2), ('4s', 0)):  # only the second one must return the sum
        run(f'cluster maelstrom workload=g-counter nodes=1 recovery=2s\nclient c1\nat 1s c1 add 1\nat {read} c1 read\n'
            'run 5s\nalways expect eventual\n', f'{NODE} g-counter', '--strict', code=code)


def names():
    for options, nodes in (('workload=echo', 'n1,n2'), ('workload=echo first=0', 'n0,n1'), ('workload=kafka', 'n0,n1'),
                           ('workload=kafka first=1', 'n1,n2')):
        first = nodes[:2]
        output = run(f'cluster maelstrom {options} nodes=2\nat 1s pause {first}\n',
                     "-c 'import sys; sys.stderr.write(sys.argv[1] + input() + chr(10)); input()' {id}/{peers}",
                     '--trace', 'messages')
        expect_text(options, output, f'{first} +prints: {first[1]}/{nodes}.*"node_id":"{first}"')


def services():
    def watch(service):
        output = run('cluster maelstrom workload=echo first=0\nclient c1\nat 1s c1 echo 1 via=n0\n c1 echo 2 via=n1\n'
                     ' c1 echo 3 via=n2\nrun 2s\n', f'{NODE} echo {service}', '--trace', 'messages')
        return [json.loads(seen) for seen in re.findall(r'seen n\d (\[.*\])', output)]

    written = list(range(1, 21))
    expect('lin-kv', watch('lin-kv'), [written, [20] * 20, [20] * 20])
    expect('lin-tso', sum(watch('lin-tso'), []), list(range(60)))
    writer, *readers = watch('seq-kv')
    expect("seq-kv, for a node's own writes", writer, written)
    check(all(seen == sorted(seen) and seen[-1] == 20 for seen in readers), f'seq-kv goes back or stalls: {readers}')
    check(any(seen[0] < 20 for seen in readers), f'seq-kv is never stale: {readers}')
    writer, *readers = watch('lww-kv')
    check(writer != written and max(writer) > 10, f'lww-kv is never stale: {writer}')
    expect('lww-kv converges', len(set(readers[1])), 1)
    test('lin-kv', 'lin-kv')
    expect_text('seq-kv', test('lin-kv', 'seq-kv', code=1), 'VIOLATED linearizable')


def traffic():
    """On a line of three nodes, a value takes two messages and their replies, and one or two hops."""
    words = ('maelstrom', '-w', 'broadcast', '--node-count', '3', '--topology', 'line', '--latency', '100',
             '--time-limit', '2', '--rate', '100')
    summary = objects(sim(*words, '--json', '--bin', PYTHON, BROADCAST, '--', '--no-retry'))[0]['workload']
    stable = summary['stable_latency_seconds']
    check(1.6 < summary['messages_per_op'] < 2.4 and 0.05 < stable['p50'] < stable['max'] < 0.2 and
          stable['max'] > 0.17, f'unexpected traffic: {summary}')
    scenario = sim(*words, '--print')
    bounds = ('messages-per-op < 3', 'stable-latency max <= 200ms', 'messages-per-op <= 1', 'stable-latency p50 < 50ms')
    output = run(scenario + ''.join(f'finally expect {bound}\n' for bound in bounds), f'{BROADCAST} --no-retry',
                 '--seed', '1', code=1)
    expect('verdicts', re.findall(r'(\w+) +line \d+ +finally', output), ['held', 'held', 'VIOLATED', 'VIOLATED'])
    expect_text('the report', output, r'messages +\d+ between servers, \d\.\d\d per operation\n +stable +p50 ')
    output = run('cluster maelstrom workload=broadcast nodes=1\nclient c1\nat 1s c1 broadcast 1\nrun 2s\n'
                 'finally expect stable-latency max < 1h\n', BROADCAST, code=1)
    expect_text('without reads', output, 'missing from the last read')


def options():
    for words, text in (('txn-list-append --consistency-models causal', 'snapshot-isolation'),
                        ('txn-rw-register', 'expected read-uncommitted'),
                        ('txn-rw-register --consistency-models serializable', 'Elle'),
                        ('echo --nemesis clock', 'partition'), ('echo --nodes a,b --username root', 'without SSH'),
                        ('echo --leave-db-running', '--keep'), ('echo --availability nan', '0 to 1'),
                        ('echo --concurrency 40n', '64 clients'), ('echo --rate 0', '1 to 10000')):
        expect_text(words, test(words, code=2), text)
    for words, text in (('kafka --consistency-models read-committed', 'only to the workload txn-rw-register'),
                        ('kafka --topology line', 'only to the workload broadcast'),
                        ('unique-ids --node-count 1 --nemesis partition', 'two nodes')):
        expect_text(words, test(words), 'note: it has no effect.*' * ('kafka' in words) + text)
    for lines, text in (('workload=kafka isolation=read-committed', 'only to the workload txn-rw-register'),
                        ('workload=txn-rw-register isolation=serializable', 'Elle'),
                        ('workload=kafka\nclient c1 deadline=1s', 'never retry'),
                        ('workload=kafka\nfinally expect stable-latency max < 1s', 'stable-latency')):
        expect_text(lines, run(f'cluster maelstrom {lines}\nrun 1s\n', NODE, code=2), text)
    operations = objects(test('unique-ids --rate 200 --json'))[0]['workload']['operations']
    check(195 < operations < 210, f'{operations} operations in one second at the rate 200')


def talk(action, *words, flush=True, code=0):
    """Runs a node that answers `init`, `topology` and `echo`. Returns the output, and the values of its `note`."""
    Path('node.py').write_text(f'''import json, sys, time
def note(value): print('note', json.dumps(value), file=sys.stderr)
def send(to, body): print('{{"src":"%s","dest":"%s","body":%s}}' % (name, to, body), flush={flush})
for line in sys.stdin:
    message = json.loads(line)
    name, body, kind = message['dest'], message['body'], message['body']['type']
    if kind in ('init', 'topology', 'echo'):
        send(message['src'], json.dumps({{**body, 'type': kind + '_ok', 'in_reply_to': body['msg_id']}}))
    {action}
''')
    for name, usual in ('-w', 'echo'), ('--node-count', 2), ('--time-limit', 2):
        words += () if name in words else (name, usual)
    output = sim('maelstrom', '--log-stderr', *words, '--bin', PYTHON, '--', '-IS', 'node.py', code=code)
    return output, [json.loads(value) for value in re.findall('prints: note (.*)', output)]


def pipes():
    expect_text('no flush', talk('', flush=False, code=3)[0], 'must flush')


def json_values():
    equal = (('{"a":1,"b":[2]}', '{ "b": [2], "\\u0061": 1 }'), ('"</"', '"\\u003c\\/"'), ('1.50', '15E-1'),
             ('0', '-0'))
    unequal = (('1', '1.0'), ('1', '"1"'), ('[1,2]', '[2,1]'), ('{"a":1,"b":2}', '{"a":2,"b":1}'), ('10', '1'),
               ('1', '-1'), ('[]', '{}'), ('0.1', '0.01'))
    bodies = [body for one, other in equal + unequal
              for body in (f'{{"type":"write","value":{one}}}', f'{{"type":"cas","key":null,"from":{other},"to":0}}')]
    _, kinds = talk(f'[send("lin-kv", each) for each in {bodies}] if kind == "init" else "cas_ok error".count(kind) '
                    'and note(kind)', '--node-count', 1)
    expect('the replies', kinds, ['cas_ok'] * len(equal) + ['error'] * len(unequal))


def latencies():
    action = ('[send("n1", json.dumps({"type": "ping", "at": time.time()})) for _ in range(1000)] '
              'if (kind, name) == ("init", "n0") else kind == "ping" and note(time.time() - body["at"])')
    for name, deviation in ('constant', 0), ('uniform', 0.1 / 3 ** 0.5), ('exponential', 0.1):
        _, delays = talk(action, '--latency', 100, '--latency-dist', name)
        found = statistics.mean(delays), statistics.stdev(delays)
        check(len(delays) == 1000 and abs(found[0] - 0.1) < 0.01 and abs(found[1] - deviation) < 0.012, (name, found))
    sim('maelstrom', '-w', 'broadcast', '--node-count', 2, '--time-limit', 2, '--latency', 1000, '--bin', BROADCAST)


def shapes():
    for name, children in ('tree2', 2), ('tree3', 3), ('tree4', 4):
        _, seen = talk('kind == "topology" and note(body[kind]["n0"])', '-w', 'broadcast', '--node-count', 6,
                       '--topology', name, code=3)
        expect(name, seen[0], [f'n{i + 1}' for i in range(children)])
    output = test(f'{COMMITTED} --key-count 2 --max-txn-length 1 --max-writes-per-key 999 --log-net-send')
    expect('keys', set(re.findall(r'"txn": ?\[\["[rw]", ?(\d+),[^]]*\](.)', output)), {('0', ']'), ('1', ']')})
    expect_text('names', sim('maelstrom', '--print', '--nodes', 'n1, n2'), 'workload=lin-kv nodes=2 first=1')
    runs = objects(test('unique-ids --test-count 2 --seed 7 --rate 9.5 --json'))
    expect('seeds', [each['seed'] for each in runs if 'seed' in each], [7, 8])


def nemeses():
    faults = ('--nemesis', 'kill, pause', '--nemesis-interval', '0.5', '--rate', 50)
    output, _ = talk('', *faults, '--availability', '0.1')
    expect('the faults', re.findall(r'(crash|pause) for 375ms', output), ['crash', 'pause'] * 2)
    test('g-counter --nemesis kill --availability 0.999', code=1)


def rings():
    """Each node reaches a majority, but no node of a large ring reaches all."""
    for count in (3, 4, 5, 6, 7, 25, 64):
        words = 'maelstrom', '--print', '--nemesis', 'partition', '--node-count', count, '--time-limit', 20
        reached = {f'n{i}': {f'n{k}' for k in range(count)} for i in range(count)}
        for one, others in re.findall(r'at 12500ms cut (n\d+) <-> {(.*)} for', sim(*words)):
            for other in others.split(', '):
                reached[one].remove(other)
                reached[other].remove(one)
        sizes = sorted(len(nodes) for nodes in reached.values())
        check(count // 2 < sizes[0] <= count // 2 + 2 and (sizes == [2, 2, 3] or sizes[-1] < count), f'{reached}')
        expect('different majorities', len({frozenset(nodes) for nodes in reached.values()}), count)
    output = test('g-counter --node-count 5 --nemesis partition --seed 2', 'once', code=1)
    expect_text('a ring that loses messages', output, r'between n\d and \{n\d, n\d\} ')


def histories():
    output = test(f'{COMMITTED} --history txn.edn')
    check('note:' not in output, output)
    lines = Path('txn.edn').read_text().splitlines()
    step = r'\[:(r \d+ (nil|\d+)|w \d+ \d+)\]'
    shape = rf'{{:index \d+, :time \d+, :process \d, :type :(invoke|ok), :f :txn, :value \[{step}( {step})*\]}}'
    expect('lines of another shape', [line for line in lines if not re.fullmatch(shape, line)], [])
    check(len(lines) > 190, f'only {len(lines)} lines')
    expect_text('sim check', sim('check', 'txn.edn', code=2), 'transactions, which Elle checks')


def worlds():
    for workload in CHECKS if LONG else ['kafka']:
        Path('base.scn').write_text(f'cluster maelstrom workload={workload}\nworkload clients=3 every=200ms\n'
                                    'at 500ms partition n0 | rest for 1s optional\nrun 3s\n')
        print(sim('fuzz', 'base.scn', '--profile', 'network', '--plain', '--strict', '--program',
                  f'node={PYTHON} -IS {NODE} {workload}', '--seeds', '1..200' if LONG else '1..3'))


main([correct, wrong, names, services, traffic, options, pipes, json_values, latencies, shapes, nemeses, rings,
      histories, worlds])
