#!/usr/bin/env python3
"""Tests groups of findings, known findings, and the assertions of the Antithesis SDKs.

usage: groups.py PROGRAM [CHECK...]
"""
import json
import os
from pathlib import Path

from harness import PYTHON, execute, main, objects, sim
from support.checks import check, expect, expect_text

# One of three ends, as the seed decides.
THREE_ENDS = '''n=$(od -An -N2 -tu2 /dev/urandom); sleep 1
case $((n % 3)) in
0) echo "BUG: the checksum of page $n is wrong";;
1) echo "BUG: index $n is missing";;
*) exec sleep 999;;
esac
seq 20; kill -ABRT $$
'''
GO = '''package main
import "github.com/antithesishq/antithesis-sdk-go/assert"
func main() {
    assert.Sometimes(false, "a rare state", nil)
    assert.Always(false, "the log is ordered", map[string]any{"index": 17})
}
'''
RUST = '''use antithesis_sdk::prelude::*;
fn main() {
    antithesis_init();
    assert_sometimes!(false, "a rare state", &serde_json::json!({}));
    assert_always!(false, "the log is ordered", &serde_json::json!({"index": 17}));
}
'''
PYTHON_SDK = '''from antithesis import assertions


assertions.sometimes(False, 'a rare state', {})
assertions.always(False, 'the log is ordered', {'index': 17})
'''


def search(*words, text=THREE_ENDS, lines='', seeds='1..12', code=1):
    Path('node.sh').write_text(text)
    Path('base.scn').write_text(f'cluster programs nodes=1\nwarmup 0s\nrun 2s\n{lines}\n')
    return sim('fuzz', 'base.scn', '--profile', 'quiet', '--seeds', seeds, '--program', 'node=sh node.sh', *words,
               code=code)


def counts(summary):
    return {finding['story']['cause']: finding['count'] for finding in summary['findings']}


def merged(*words, **options):
    for shard in 0, 1:
        Path(f'{shard}.json').write_text(search('--json', '--shard', f'{shard}/2', *words, **options, code=(0, 1)))
    return objects(sim('fuzz', '--merge', '--json', '0.json', '1.json', code=(0, 1)))[-1]


def causes():
    both = ['BUG: index N is missing', 'BUG: the checksum of page N is wrong']
    for lines, text in ('', THREE_ENDS), ('never expect printed n1 "BUG"', THREE_ENDS.replace('kill', 'sleep 9 #')):
        summary = objects(search('--json', lines=lines, text=text))[-1]
        expect('the groups', sorted(counts(summary)), both)
        expect('shards', counts(merged(lines=lines, text=text)), counts(summary))
    expect('commands in the report', [part.count('sim fuzz') for part in search().split('\nnext:')], [2, 1])


def known():
    all_counts = counts(objects(search('--json'))[-1])
    for text in 'program-exit: BUG: index N is missing\n', '\ufeff# old\r\n\r\n  Index  4711 is MISSING  # later\r\n':
        Path('known').write_bytes(text.encode())
        for summary in objects(search('--json', '--known', 'known'))[-1], merged('--known', 'known'):
            expect('the other group', list(counts(summary)), ['BUG: the checksum of page N is wrong'])
            expect('the known one', summary['known'][0]['count'], all_counts['BUG: index N is missing'])
    Path('known').write_text('index\nchecksum\nfixed long ago\n')
    expect_text('only known ones', search('--known', 'known', '--findings', '1', code=0),
                f'(?s) 0  known: fixed long ago.*12 worlds, 0 findings.* {sum(all_counts.values())} known')
    search('--known', 'known', text='echo index; kill -ABRT $$', code=3)
    for text, message in ('a\n' + 'b' * 400, 'known:2: .*longer'), ('\n'.join(map(str, range(201))), 'at most 200'):
        Path('known').write_text(text)
        expect_text('a wrong file', search('--known', 'known', code=2), message)
    search('--known', 'absent', code=2)


def saved_logs():
    findings = objects(search('--json', '--save', 'found'))[-1]['findings']
    expect('saved files', len(list(Path('found').glob('*.scn'))), 2)
    for finding in findings:
        word = finding['story']['cause'].split()[-1]
        expect_text('the log', Path(finding['file']).with_suffix('.log').read_text(), f'(?s)n1 BUG.*{word}.*n1 20')
        expect_text('the replay', sim('run', finding['file'], '--program', 'node=sh node.sh', code=1), word)


def cited_lines():
    Path('app.sh').write_text('echo "key a is $1 \\`id\\`"; seq 50; sleep 9')
    Path('test.scn').write_text('cluster programs nodes=1\nclient c1\nclient c2 start=1s\nrun 2s\n'
                                'always expect agree "key {key} is {value}"\n')
    output = sim('run', 'test.scn', '--program', 'node=sleep 9', '--program', 'client=sh app.sh {name}', '--json',
                 '--plot', 'plot.svg', code=1)
    story = objects(output)[0]['findings'][0]['story']
    lines = ['key a is c1 `id`', 'key a is c2 `id`']
    expect('the lines', [line['text'] for line in story['output'] if line.get('cited')], lines)
    expect('the blame, since a client may only show the bug of a server', story['blame'], '')
    for line in lines:
        expect_text('the plot', Path('plot.svg').read_text(), 'prints: ' + line)


def assertion(kind, message, condition, hit=True, must_hit=True, file='$ANTITHESIS_SDK_LOCAL_OUTPUT'):
    body = {'assert_type': kind, 'display_type': kind.title(), 'id': message, 'message': message, 'hit': hit,
            'condition': condition, 'must_hit': must_hit, 'location': {'file': 'a.go', 'begin_line': 7},
            'details': {'term': 3}}
    return f"echo '{json.dumps({'antithesis_assert': body})}' >>{file}\n"


def assertions():
    harmless = (assertion('always', 'holds', True) + assertion('always', 'declared', False, hit=False) +
                assertion('always', 'optional', False, hit=False, must_hit=False) +
                assertion('always', 'late', False, hit=False) + assertion('always', 'late', True) +
                assertion('reachability', 'avoided', False, hit=False, must_hit=False) +
                assertion('reachability', 'missed', False, hit=False) + assertion('sometimes', 'never', False) +
                assertion('sometimes', 'rare', False) +
                '[ $(od -An -N1 -tu1 /dev/urandom) -lt 99 ] && ' + assertion('sometimes', 'rare', True) + 'sleep 999')
    expect_text('the summary', search(text=harmless, code=0),
                'assertions: 4 hit, of the 8 .*\n  never reached: Always "declared" at a.go:7\n'
                '  never reached: .*"missed" at a.go:7\n  never held: .*"never" at a.go:7\n(?!.*rare)')
    expect('shards', merged(text=harmless)['assertions'],
           objects(search('--json', text=harmless, code=0))[-1]['assertions'])
    catalogue = ''.join(assertion('always', f'rule {i} {"is long " * 12}', False, hit=False) for i in range(500))
    expect_text('a long catalogue', search(text=catalogue + assertion('sometimes', 'last', False) + 'sleep 999',
                                           seeds='1..1', code=0), 'never held: Sometimes "last"')
    for text in (assertion('always', 'rule 1', False), assertion('reachability', 'rule 1', False, must_hit=False),
                 assertion('always', 'rule 1', False, file='$ANTITHESIS_OUTPUT_DIR/sdk.jsonl'),
                 assertion('always', 'rule 1', False, file='/dev/stderr')):
        expect_text(text, search(text=text + 'sleep 999', seeds='1..1'),
                    r'program-assertion: \w+ "rule 1"\n.* at a.go:7\n  details: {"term": 3}')
    broken = 'echo "{broken" >$ANTITHESIS_SDK_LOCAL_OUTPUT; sleep 999'
    expect_text('a broken line', search(text=broken, seeds='1..1', code=0), 'may have been missed')
    check('assertions' not in search(), 'silence proves nothing')


def with_sdk(command, file):
    Path('test.scn').write_text('cluster zookeeper voters=1\nclient c1 program=app\nrun 5s\n')
    expect_text(command, sim('run', 'test.scn', '--program', 'app=' + command, code=1),
                f'(?s)program-assertion.*"the log is ordered" at \\S*{file}:5.*"index": ?17.*never held.*a rare state')


def go_sdk():
    Path('main.go').write_text(GO)
    for words in ('mod', 'init', 'app'), ('get', 'github.com/antithesishq/antithesis-sdk-go@v0.9.0'), ('build',):
        execute('go', *words)
    with_sdk('./app', 'main.go')


def python_sdk():
    Path('app.py').write_text(PYTHON_SDK)
    execute(PYTHON, '-m', 'venv', 'venv')
    execute('venv/bin/pip', 'install', '--quiet', 'antithesis==0.4.0')
    with_sdk('venv/bin/python app.py', 'app.py')


def rust_sdk():
    os.makedirs('src')
    Path('src/main.rs').write_text(RUST)
    Path('Cargo.toml').write_text('[package]\nname = "app"\nversion = "0.1.0"\nedition = "2021"\n'
                                  '[dependencies]\nantithesis_sdk = "0.4.0"\nserde_json = "1"\n')
    execute('cargo', 'build', '--quiet', '--target-dir', 'target')
    with_sdk('target/debug/app', 'main.rs')


main([causes, known, saved_logs, cited_lines, assertions, go_sdk, python_sdk, rust_sdk])
