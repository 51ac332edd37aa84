#!/usr/bin/env python3
"""Tests what a finding says, when it comes, and its group. usage: explained.py PROGRAM [CHECK...]"""
import json
import re
from pathlib import Path

from harness import PYTHON, execute, main, objects, sim
from support.checks import check, expect, expect_text

STARTS_ONCE = '[ -e $1/began ] && { echo "fatal: bad log"; exit 1; }; touch $1/began; exec sleep 999'
REPAIRS = 'heal\n repair all\n start all'
# A set without replication or files. With an argument, the client ignores `dest`.
SERVER = '''import json, socket
values, listener = [], socket.create_server(('', 7000))
while True:
    with listener.accept()[0] as peer:
        body = json.loads(peer.recv(999))
        values += [body['element']] if body['type'] == 'add' else []
        reply = {'type': body['type'] + '_ok', 'in_reply_to': body['msg_id']}
        peer.sendall(json.dumps({'body': reply | ({'value': values} if body['type'] == 'read' else {})}).encode())
'''
CLIENT = '''import json, socket, sys
for message in map(json.loads, sys.stdin):
    with socket.create_connection(((sys.argv + [message['dest']])[1], 7000)) as peer:
        peer.sendall(json.dumps(message['body']).encode())
        print(peer.recv(999).decode(), flush=True)
'''
CRASHES = '''#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#define APART __attribute__((noinline))
char *volatile nothing;
APART int reads(void) { return *nothing; }
APART int measures(void) { return strlen(nothing) + 1; }
APART int aborts(void) { abort(); }
APART int calls(void) { return ((int (*)(void))nothing)() + 1; }
APART int handled(void) { signal(SIGSEGV, _exit); return *nothing; }
int main(int count, char **words) {
    char how = *words[1];
    return 1 + (how == 'r' ? reads() : how == 'm' ? measures() : how == 'a' ? aborts() :
                how == 'c' ? calls() : handled());
}
'''
GO_PANIC = '''panic: index 7 is out of range
goroutine 1 [running]:
panic({0x46, 0x4c})
\t/go/src/runtime/panic.go:987 +0x3bb
go.uber.org/zap.(*Logger).check(0x0)
main.(*log).%s(0x0, {0x1, 0x2})
main.main()'''


def run(lines, *words, node='exec sleep 999', cluster='', code=1):
    Path('node.sh').write_text(node + '\n')
    Path('test.scn').write_text(f'cluster programs nodes=3 {cluster}\n{lines}\n')
    return sim('run', 'test.scn', '--program', 'node=sh node.sh {data}', *words, code=code)


def story(lines, *words, **options):
    return objects(run(lines, '--json', *words, **options))[0]['findings'][0]['story']


def lost_world():
    def told(lines):
        return story(f'at 1s crash n1 for 1s\n{lines}\nwithin 1m expect recovered\nrun 5m', node=STARTS_ONCE,
                     cluster='watchdog=on recovery=3s')

    outage = 'at +2s cut n2 <-> n3\nwithin 40s await n3 is down'
    for lines in (f'{outage}\nat +0s crash n2\nat +40s {REPAIRS}', f'at +1s {REPAIRS}\n{outage}\nat +0s heal',
                  f'every 1s until 40s pause n2 for 1ms\nat 30s crash n2\nat 40s {REPAIRS}\nat 41s start all'):
        found = told(lines)
        check(found['at'] < 15 and 2 <= found['since'] < 2.1 and found['process'] == 'n1', f'{lines}\n{found}')
        expect_text('the first failure', found['what'], r'program-exit.* 2\.0\d\ds')
    for lines in f'{outage}\nwithin 1s expect n3 is up\nat +0s {REPAIRS}', f'at +0s isolate n1\nat +40s {REPAIRS}':
        expect(f'nothing is skipped in\n{lines}', told(lines)['at'] > 40, True)


def search(node, *words, seeds='1..1', code=1):
    Path('node.sh').write_text(node + '\n')
    Path('base.scn').write_text('cluster programs nodes=1\nwarmup 0s\nrun 2s\n')
    return sim('fuzz', 'base.scn', '--profile', 'quiet', '--seeds', seeds, '--program', 'node=sh node.sh', *words,
               code=code)


def titles(output):
    return sorted(re.findall(r'(?m)^seed \d+ violates (.*)(?<!, too)$', output))


def servers_of_operations():
    def told(faults, server, *words):
        return story(f'client c1 server=n1\nclient c2 server=n2\nat 1s c1 add 7\n{faults}\nat 30s c2 read\nrun 31s',
                     '--program', f'client={PYTHON} -IS client.py', '--program', f'c2={PYTHON} -IS client.py {server}',
                     '--program', 'n2=sleep 99', *words, node=f'exec {PYTHON} -IS server.py', cluster='service=set')

    Path('server.py').write_text(SERVER)
    Path('client.py').write_text(CLIENT)
    found = told('at 3100ms cut n3 <-> all', 'n3', '--plot', 'plot.svg', '--view', 'page.json')
    expect('the servers', [op['server'] for op in found['conflicts']], ['n1', 'n3'])
    expect('the group and the blame', (found['kind'], found['process']), ('stale read', 'n3'))
    for file in 'plot.svg', 'page.json':
        expect_text(file, Path(file).read_text(), r'(?s)c1 add 7.{,30} by n1.* by n3 \(.{,20}cut off since 3\.100s')
    for label in '>cut n3 ', r'>\+2\d\.\d s<', '>in conflict<':
        expect_text('the picture', Path('plot.svg').read_text(), label)
    expect('the start of the page', json.loads(Path('page.json').read_text())['finding']['begin'], 1_000_000)
    found = told('at 2s crash n1 for 1s\nevery 1s pause n1 for 1ms', 'n1')
    expect('the fault after the write', found['faults'][0]['text'], 'crash n1 for 1s')
    expect('the group after a restart', found['kind'], 'lost write')
    expect('the states at each time', ['restarted' in op['answer'] for op in found['conflicts']], [False, True])


def server_of_lost_write():
    Path('server.py').write_text(SERVER)
    Path('client.py').write_text(CLIENT)
    found = story('client c1\nat 1s c1 add 7 via=n2\nat 2s crash n2\nat 3s verify\nrun 9s',
                  '--program', f'client={PYTHON} -IS client.py', '--program', 'n3=sleep 99',
                  node=f'exec {PYTHON} -IS server.py', cluster='service=set')
    expect('the reader and the blame', (found['kind'], found['conflicts'][-1]['server'], found['process']),
           ('lost write', 'n1', 'n2'))


def chosen_faults():
    node = ('echo "error: no peer 1"; sleep 2; echo "error: no peer 2"; echo x 2>&- >$1/log && exec sleep 99\n'
            'echo "error: short write"; seq 9; for i in $(seq 10 29); do echo "10:00:$i stuck"; done\n'
            'sleep 9; kill -SEGV $$')
    lines = 'twin n3\nat 1s full n1\nat 3s repair n1\nevery 100ms pause n2 for 1ms\nrun 20s'
    found = story(lines, node=node, cluster='tolerates=1')
    texts = [fault['text'] for fault in found['faults']]
    check(texts[0].startswith('twin n3') and texts[1] == 'full n1 (until 3.000s)', f'the faults: {texts}')
    expect('the first error', found['first_error'][0]['text'], 'error: short write')
    expect('the repeats', [line['repeats'] for line in found['output'] if 'stuck' in line['text']], [19])
    lines = ('on n1 prints "is up"\n crash all\nat +1s start n1\nat +1s start all\nevery 100ms pause n2 for 1ms\n'
             'run 9s')
    texts = [fault['text'] for fault in story(lines, node='echo is up; sleep 5; [ $(hostname) = n1 ] && kill -SEGV $$\n'
                                                          'sleep 99')['faults']]
    expect_text('restarts in turn', texts[0], r'^crash all \(n1 until 1\.0\d\ds\), on n1 prints "is up"')


def power_losses():
    node = 'cd $1; echo 1 | tee wal safe old >/dev/null; sync wal safe old .; echo 2345 >>wal; rm old; : >new; sleep 99'
    output = run('at 1s crash n1 disk=lose-unsynced\nwithin 1s expect n1 is up', node=node)
    for loss in 'wal lost 5 of 5', 'new vanished', 'old is back':
        expect_text('the losses', output, loss)
    check('safe' not in output and '--omit' not in output, output)
    for fault, advice in ('lie-fsync', ['lie-fsync']), ('freeze-clock', []):
        output = run(f'at 500ms {fault} n1\nat 2s crash n1 power\nwithin 1s expect n1 is up', node='sleep 1;' + node)
        expect('the unusual faults', re.findall(r'--omit (\S+)', output), advice)


def needed_fault():
    Path('base.scn').write_text('cluster programs nodes=1\nwarmup 0s\nrun 6s\n'
                                'always expect printed n1 "done" from 5020ms\n')
    output = sim('fuzz', 'base.scn', '--profile', 'clock', '--omit', 'episode,drift,pause', '--seeds', '1..50',
                 '--findings', 1, '--program', 'node=sh -c "sleep 5; echo done; sleep 999"', code=1)
    expect('the advice', re.findall(r'this (needs|may need) .*--omit (\S+)', output), [('needs', 'freeze-clock')])


def frames():
    Path('crash.c').write_text(CRASHES)
    execute('cc', '-O2', '-o', 'crash', 'crash.c')
    for name in 'reads', 'measures', 'aborts', 'calls', 'handled':
        expect('the frame', story('run 1s', node=f'./crash {name}')['frame'], name)
    execute('strip', 'crash')
    check(len({story('run 1s', node=f'./crash {name}')['frame'] for name in 'rm'}) == 2, 'a stripped program')
    sanitizer = ('==1==ERROR: AddressSanitizer: SEGV\n  #0 0x1 in __interceptor_memcpy a.c:1\n  #1 0x2 in copy b.c:2\n'
                 'SUMMARY: AddressSanitizer: SEGV')
    for trace, frame in (sanitizer, 'copy'), ("thread 'main' panicked at src/a.rs:2:5:", 'src/a.rs:2:5'), ('', ''):
        expect(trace, story('run 1s', node=f'echo "{trace}" >&2; kill -ABRT $$')['frame'], frame)


def known_crashes():
    node = f'printf "{GO_PANIC}\\n" apply$(($(od -An -N1 -tu1 /dev/urandom) % 2)) >&2; exit 2'
    both = titles(search(node, seeds='1..8'))
    expect('the groups', [re.findall(r'main\.\(\*log\)\.apply(\d)', title) for title in both], [['0'], ['1']])
    for entry in both[0], both[0].replace('program-exit: ', '').replace(' N ', ' 12 '):
        Path('known').write_text(entry)
        expect('the other crash', titles(search(node, '--known', 'known', seeds='1..8')), both[1:])
    Path('known').write_text('program-exit: panic: index N is out of range')
    search(node, '--known', 'known', code=3)


def checker_titles():
    Path('check.sh').write_text('n=$(cat $1/output/n1.log)\n'
                                'printf "title: G$((n % 2)) in  v2\\r\\nkey $(echo $n | tr 0-9 a-j)\\r\\n"; exit 1')
    words = 'od -An -N1 -tu1 /dev/urandom; exec sleep 999', '--check', 'sh check.sh'
    output = search(*words, seeds='1..8')
    expect('the groups', titles(output), ['checker: G0 in  v2', 'checker: G1 in  v2'])
    expect_text('the message', output, 'checker: key [a-j]')
    Path('known').write_text('G0 in v2')
    Path('shard.json').write_text(search(*words, '--known', 'known', '--json', seeds='1..8'))
    merged = objects(sim('fuzz', '--merge', '--json', 'shard.json', code=1))[-1]
    expect('the other group', [finding['story']['kind'] for finding in merged['findings']], ['G1 in  v2'])


main([lost_world, servers_of_operations, chosen_faults, power_losses, needed_fault, frames, known_crashes,
      checker_titles, server_of_lost_write])
