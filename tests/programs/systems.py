#!/usr/bin/env python3
"""Tests the descriptions of whole systems: --programs, steps, groups and zookeeper=.

usage: systems.py PROGRAM [CHECK...]
"""
import re
import shlex
from pathlib import Path

from harness import HERE, LONG, PROGRAM, PYTHON, execute, main, sim
from support.checks import check, expect, expect_text

SERVICE = f'{PYTHON} -IS {HERE}/clients/service.py'
ON_ZOOKEEPER = f'{PYTHON} -IS {HERE}/clients/on_zookeeper.py {{hosts}} {{id}}'
IDLE = 'node = sleep 100\n'


def run(scenario, programs, *words, code=0):
    Path('test.scn').write_text(scenario)
    Path('test.programs').write_bytes(programs.encode())
    return sim('run', 'test.scn', '--programs', 'test.programs', *words, code=code)


def lines_of(name):
    """The output of a program in the last run with --keep."""
    return Path(f'kept/output/{name}.log').read_text().splitlines()


def kept(scenario, programs, *words):
    return run(scenario, programs, '--keep', 'kept', *words)


def world_texts(count, *words):
    return [sim(*words, '--omit', 'episode', '--print', '--seeds', seed) for seed in range(1, count + 1)]


def files():
    programs = '''# A comment.
node=sh -c 'cat {config}/a/b.conf; echo "$1" "$X"; sleep 100' \\
    sh "one # two"  # a comment

node.file = {config}/a/b.conf

    block { id: {id}, $HOME `x` \\n %s 'é" }
# Not a part of the file.
      # indented

    {peers:server.{id}={name}
    }last

n2.file = {config}/a/b.conf
\tits own
'''
    for saved in (programs, '\ufeff' + programs.replace('\n', '\r\n'), programs.replace('\n', '\r')):
        kept('cluster programs nodes=2\nrun 1s\n', saved)
        expect('a file', lines_of('n1'), ['block { id: 1, $HOME `x` \\n %s \'é" }', '  # indented', '', 'server.1=n1',
                                          'server.2=n2', 'last', 'one # two '])
        expect('the file of one node', lines_of('n2'), ['its own', 'one # two '])
    Path('a folder').mkdir()
    Path('a folder/text').write_text('beside the file\n')
    Path('a folder/more').write_text('node = cat {here}/text\nn2 = echo second file\n')
    one = ('--program', 'n2=echo command line')
    for words in (('--programs', 'a folder/more', *one), (*one, '--programs', 'a folder/more')):
        output = kept('cluster programs nodes=2\nrun 1s\n', IDLE, *words)
        expect('overrides', lines_of('n1') + lines_of('n2'), ['beside the file', 'command line'])
        check('given twice' not in output, output)
    kept('cluster zookeeper voters=1\nclient c1 program=app\nrun 1s\n',
         'app = cat {config}/a\napp.file = {config}/a\n  {name} {hosts}\n')
    expect('an application', lines_of('c1'), ['c1 s1:2181'])
    kept('cluster programs nodes=1\nfile n1 data a "{name}\\n"\nrun 1s\n', 'node = cat {data}/a\n')
    expect('a `file` line', lines_of('n1'), ['{name}'])


def separators():
    for words, expected in (('{peers(;)}', ['n1;n2']), ('<{peers():{id}}>', ['<12>']),
                            ('{peers(|):{id}@{name}}/{peers:{id}}', ['1@n1|2@n2/1,2']),
                            ('"{peers(, ):{name}:1}"', ['n1:1, n2:1']), ('{peers( )} last', ['n1', 'n2', 'last']),
                            ('{peers( ):-p {name}:1}', ['-p', 'n1:1', '-p', 'n2:1']),
                            ('{peers(;} {other(;)} {peers( x', ['{peers(;}', '{other(;)}', '{peers(', 'x'])):
        kept('cluster programs nodes=2\nrun 1s\n', f'node = printf "%s\\n" {words}\n')
        expect(words, lines_of('n1'), expected)


def accepted_features():
    node = f'node = {PYTHON} -ISuc "import ctypes; ctypes.CDLL(None).fanotify_init(0); print(7); input()"\n'
    for entry, code in (('other', 2), ("'two words', fanotify_init  # it polls instead", 0)):
        output = run('cluster programs nodes=1\nwithin 1s expect printed n1 "7"\n',
                     f'{node}accept-unsupported = {entry}\n', '--strict', code=code)
        expect(entry, 'fanotify_init' in output, code == 2)


def mistakes():
    for programs, text in (
            ('# nothing\n', 'test.programs: the file has no line'),
            ('  node = true\n', 'test.programs:1: expected NAME = COMMAND'),
            ('\nnode true\n', 'test.programs:2: expected NAME = COMMAND'),
            ('node = sh -c "true\n', 'test.programs:1: a quote is not closed'),
            ('node = no-such-program\n', 'test.programs:1: no-such-program'),
            ('\0', 'text'),
            ('node\xa0= true\n', 'test.programs:1: .*no-break space'),
            ('node = sleep\u30001\n', 'test.programs:1: .*ideographic space'),
            (IDLE + '\xa0\xa0--flag\n', 'test.programs:2: .*no-break space'),
            ('# a comment\u2028node = true\n', 'line separator'),
            ('node = true\rclient = true\n', 'carriage return'),
            (IDLE + 'accept-unsupported =\n', 'test.programs:2: expected a name from a warning'),
            (IDLE + 'node.setup = true\n', 'test.programs:2: expected NAME, NAME.file, NAME.prepare, NAME.init'),
            (IDLE + 'node.file = /etc/a.conf\n  a\n', r'test.programs:2: .*\{config\}/NAME or \{data\}/NAME'),
            (IDLE + 'node.file =\n  a\n', 'test.programs:2: expected a path'),
            (IDLE + 'node.file = {config}/a\n  ' + 'a' * 100001, 'more than 100000 bytes'),
            (IDLE + 'nodes.init = true\n', 'nodes.init has no effect'),
            (IDLE + 's1.init = true\n', 'a ZooKeeper server has no files or steps'),
            (IDLE + 'servers = binary\n', 'add zookeeper=3'),
            (IDLE + 'proxy = true\n', 'proxy has no effect.*groups=')):
        expect_text(programs[:80], run('cluster programs\nrun 1s\n', programs, code=2), text)
    for option, text in (('groups=proxy', 'as in groups=sentinel:3'), ('groups=proxy:64', 'at most 64 servers'),
                         ('groups=aa:1,bb:1,cc:1,dd:1,ee:1', 'at most four groups'), ('groups=all:1', 'another name'),
                         ('groups=Proxy:1', 'lower-case'), ('groups=aa:1,aa:1', 'aa'),
                         ('groups=proxy:1', 'add --program proxy='), ('zookeeper=10', '1..9|9')):
        expect_text(option, run(f'cluster programs {option}\nrun 1s\n', IDLE, code=2), text)
    expect_text('twins', run('cluster programs zookeeper=1\ntwin n1\n', IDLE, code=2), 'cannot have twins')
    expect_text('{hosts}', run('cluster programs\nrun 1s\n', 'node = echo {hosts}\n'), 'add zookeeper=3')
    expect_text('form', run('cluster zookeeper\nclient c1 program=app\nrun 1s\n', 'app = true\napp.form = true\n',
                            code=2), 'needs `cluster programs`')
    # A scenario can neither hold a command nor load a file.
    for line in ('programs test.programs', 'node.init = true', 'cluster programs programs=test.programs'):
        run(line + '\n', IDLE, code=2)


def unused_programs():
    def search(programs, *words, lines=None, code=0):
        Path('test.programs').write_text(programs)
        Path('test.scn').write_text(lines or '')
        return sim('fuzz', *['test.scn'] * bool(lines), '--programs', 'test.programs', '--print', *words, code=code)

    # Without `cluster programs`, these servers would become clients of the built-in ZooKeeper.
    for programs in (IDLE, 'n1 = true\n', 'broker = true\nclient = true\n', IDLE + 'servers = binary\n',
                     'db = true {hosts}\ndb.file = {config}/a\n  {peers}\n'):
        for lines in None, 'never expect printed clients "error"\n':
            expect_text(programs, search(programs, lines=lines, code=2), 'as a server.*`cluster programs`')
    expect_text('an application', search('node = true {hosts}\n'), 'program=node')
    expect_text('its line', search(IDLE, lines='client c1 program=node\n'), 'program=node')
    expect_text('a small ensemble', search('s3 = binary\n', '--servers', 1, code=2), '--program s3 as a server')
    cluster = 'cluster programs nodes=1\n'
    expect_text('a misspelt step', search(IDLE + 'nodes.init = true\n', '--strict', lines=cluster),
                'note: nodes.init has no effect')
    check('note:' not in search(IDLE + 'node.init = true\n', lines=cluster), 'a note about a step that runs')
    programs = 'node = sh -c "echo up; exec sleep 9"\nclient = true\n'
    idle = '--program', 'node=true', '--program', 'client=true'
    Path('idle.scn').write_text(cluster + 'run 1s\n')
    expect_text('an option without clients', sim('run', 'idle.scn', *idle, code=2), 'add a line .*clients=3')
    expect_text('no clients', run(cluster + 'within 1s expect printed n1 "up"\n', programs, '--strict'),
                'note: no process runs --program client')
    up, own = cluster + 'within 1s expect printed n1 "up"\n', 'n1=sh -c "echo up; exec sleep 9"'
    expect_text('an option for the only node', run(up, IDLE, '--strict', '--program', own),
                'note: no process runs --program node')
    for entries, options in (IDLE + own + '\n', ()), (own + '\n', ('--program', 'node=true')):
        expect_text(entries, run(up, entries, '--strict', *options, code=2), 'one command never runs')
    saved = '# The replay needs: --program app.\ncluster zookeeper voters=1\nclient c1 program=app\nrun 1s\n'
    expect_text('a finding of another system', run(saved, 'app = true\n' + IDLE, code=2), '--program node as a server')


def steps():
    programs = '''node = sh -c 'echo main $(cat {data}/state {data}/conf); echo changed >{data}/conf; sync; sleep 100'
node.file = {data}/conf
    fresh
node.init = WORD=made sh -c 'echo init; sleep 1; echo $WORD >{data}/state'
node.form = sh -c 'echo form; [ -e /tmp/tried ] || { : >/tmp/tried; exit 1; }'
'''
    kept('cluster programs nodes=2\nat 500ms crash n2 for 10ms\nat 1900ms\nwithin 0s expect not formed\n'
         'within 1s expect formed\nat 3s crash all power for 10ms\nat 4s crash n1 for 10ms\n wipe n1\nrun 7s\n',
         programs)
    own = [[line for line in lines_of(name) if not line.startswith('terrarium: ')] for name in ('n1', 'n2')]
    expect('the first node', sorted(own[0][:4]) + own[0][4:],
           ['form', 'form', 'init', 'main made fresh', 'main made changed', 'init', 'main made fresh'])
    expect('the second node', own[1], ['init', 'init', 'main made fresh', 'main made changed'])
    sim('twice', 'test.scn', '--programs', 'test.programs')
    expect_text('a failed init', run('cluster programs\nrun 1s\n', IDLE + 'node.init = sh -c "exit 7"\n', code=1),
                r'(?s)program-exit.*\b7\b.*the step init has failed')
    expect_text('a failing form', run('cluster programs\nrun 3s\n', IDLE + 'n2.form = false\n', '--strict', code=2),
                'the step form of n2 has not succeeded')


def prepare_step():
    """It succeeds once, and the whole group waits for that."""
    Path('format.sh').write_text('echo attempt; [ -e /tmp/tried ] || { : >/tmp/tried; exit 1; }\n')
    Path('prepare.scn').write_text('cluster programs nodes=4\nat 200ms pause n2 for 2s\n restart n3\n crash n4 for 3s\n'
                                   'at 4s crash n1 for 10ms\n wipe n1\nwithin 1s expect formed\nrun 5s\n')
    node = ('run', 'prepare.scn', '--trace', 'messages', '--program', 'node=sh -c "echo started; cat"', '--program')
    output = sim(*node, 'node.prepare=sh format.sh')
    expect('the order', sorted(re.findall(r'(\d)\.\d+ +(n\d) +prints: (attempt|started)', output)),
           [('0', 'n1', 'attempt'), ('1', 'n1', 'attempt'), ('1', 'n1', 'started'), ('1', 'n3', 'started'),
            ('2', 'n2', 'started'), ('3', 'n4', 'started'), ('4', 'n1', 'started')])
    expect_text('a failure', sim(*node, 'node.prepare=false', code=1), 'the step prepare of n1 has not succeeded')
    expect_text('one process', sim(*node, 'n2.prepare=true', code=2), 'belongs to a group')


def spared_steps():
    """Neither a request nor a random fault comes before the cluster is formed."""
    programs = f'node = {SERVICE} server {{data}}\nclient = {SERVICE} client\nnode.form = sleep 3\n'
    run('cluster programs nodes=1 service=set\nworkload clients=1\non c1 opens to n1\nwithin 0s expect formed\n'
        'at +2s end\n', programs)
    output = run('cluster programs nodes=1 service=set\nworkload clients=1\nwarmup 10s\nfuzz reset=100%\nrun 2s\n',
                 programs, '--seed', '1', code=1)
    expect_text('random resets wait too', output, '(?s)the service is up.*Connection reset')
    Path('steps').write_text(IDLE + 'node.init = sleep 1\n')
    Path('none').write_text(IDLE)

    def warmups(lines, name):
        Path('base.scn').write_text('cluster programs\n' + lines)
        worlds = world_texts(20, 'fuzz', 'base.scn', '--programs', name)
        return set(re.findall(r'(?m)^warmup +(.*)', ''.join(worlds)))
    expect('without steps', warmups('', 'none'), {'0s', '120s'})
    expect('with steps', warmups('', 'steps'), {'120s until formed'})
    expect('if asked', warmups('warmup 0s\n', 'steps'), {'0s until formed'})


def own_random_faults():
    """The faults of the file's `fuzz` line come before the repairs, although the run lasts much longer."""
    Path('base.scn').write_text('cluster programs\nfuzz cut=3 cut-for=1s\nwarmup 0s\nrun 5s\n'
                                'finally expect all are up\n')
    Path('idle').write_text(IDLE)
    Path('world.scn').write_text(sim('fuzz', 'base.scn', '--programs', 'idle', '--profile', 'quiet', '--print'))
    output = sim('run', 'world.scn', '--programs', 'idle', '--seed', '1')
    expect('the cuts', len(re.findall(r'(?m)^ +[0-4]\.\d+ +\S+ +(?:one-way cut|cut|isolate|partition)', output)), 3)


def groups():
    show = 'sh -c "echo {name} {id} {peers} {nodes} {guard:{id}@{address}} {proxy}; sleep 100"'
    kept('cluster programs nodes=2 groups=guard:2,proxy:1\nat 1s crash guard\nat 2s pause nodes\n'
         'finally expect {guard1, guard2} are down\nfinally expect {n1, n2} are paused\nfinally expect proxy is up\n'
         'run 3s\n', f'node = {show}\nguard = {show}\nproxy = {show}\nguard.form = echo formed\n')
    rest = 'n1,n2 1@10.0.0.3,2@10.0.0.4 proxy1'
    expect('placeholders', [lines_of(name) for name in ('n2', 'guard2', 'proxy1')],
           [[f'n2 2 n1,n2 {rest}'], [f'guard2 2 guard1,guard2 {rest}'], [f'proxy1 1 proxy1 {rest}']])
    check('formed' in lines_of('guard1'), 'the first member of a group must run its step form')
    # Requests go only to the nodes.
    output = run('cluster programs nodes=1 groups=guard:2 service=g-set\nworkload clients=3 route=random\n'
                 'at 1s verify\nwithin 1s expect verified\nfinally expect errors == 0\nat +0s end\n',
                 f'node = {SERVICE} server {{data}}\nclient = {SERVICE} client\nguard = sleep 100\n')
    check('guard' not in ''.join(re.findall('.*(?:refused|no reply).*', output)), output)


def findings():
    Path('base.scn').write_text('cluster programs nodes=1\nnever expect printed n1 "again"\nrun 3s\n')
    text = ("node = sh -c '[ ! -e {data}/a ] || echo again; : >{data}/a; exec sleep 1000'\n"
            'client = true\nnode.init = true\n')
    Path('my system').write_text(text)
    words = ('fuzz', 'base.scn', '--programs', 'my system', '--profile', 'crash', '--omit', 'tear', '--jobs', '1')
    output = sim(*words, '--seeds', '1..20', '--findings', '1', '--save', 'found', code=1)
    output += sim(*words, '--seeds', '1..20', '--findings', '1', code=1)
    commands = re.findall(r'timeline: terrarium (sim (?:run|fuzz) .*--programs .*)', output)
    check(len(commands) == 2, f'expected commands for the saved file and for the world:\n{output}')
    for command in commands:
        replay = execute(PROGRAM, *shlex.split(command, comments=True), code=1)
        expect_text(command, replay, 'again')
        check(not re.search('may differ(?!.*RDRAND)', replay), replay)  # not every processor can hide it
    saved = min(Path('found').glob('*.scn'), key=lambda path: path.stat().st_size)
    seed = re.search(r'seed (\d+)', output)[1]
    Path('1.json').write_text(sim(*words, '--seeds', f'{seed}..{seed}', '--json', '--plain', code=1))
    expect_text('a merge', sim('fuzz', '--merge', '1.json', code=1), "--programs 'my system'")
    Path('my system').write_text(text.replace('init = true', 'init = sleep 0'))
    expect_text('a changed file', sim('run', saved, '--programs', 'my system', code=(0, 1, 3)),
                'my system.? has changed')
    Path('2.json').write_text(sim(*words, '--seeds', '21..21', '--json', '--plain', code=(0, 1)))
    expect_text('another system', sim('fuzz', '--merge', '1.json', '2.json', code=2), 'differ|another|other')


LAYERS = 'cluster programs nodes=2 zookeeper=3 tick=200ms service=set leader="^ready"\n'
VERIFY = 'at +1s verify\nwithin 20s expect verified\nat +0s end\n'


def layers(mode='serve'):
    return f'node = {ON_ZOOKEEPER} {mode}\nnode.form = {ON_ZOOKEEPER} form\nclient = {SERVICE} client\n'


def ensemble():
    failover = (LAYERS + 'workload clients=1 every=200ms\nwhen formed\nwithin 0s expect present /set\n'
                'at +1s crash zookeeper-leader power for 1s\nat +0s crash leader for 1s\nat +2s\n'
                'within 5s expect zookeeper-leader ready\nwithin 5s expect converged\n' + VERIFY +
                'always expect linearizable responsive one-leader committed-kept\n')
    run(failover, layers(), '--strict', '--history', 'history.jsonl', '--view', 'view.html', '--plot', 'plot.svg')
    sim('check', 'history.jsonl')
    sim('twice', 'test.scn', '--programs', 'test.programs')
    run(failover + 'always expect read-back\n', layers() + 'servers = binary\n', '--strict')
    # Each layer's check fails by itself. n2 is connected to s1.
    start = LAYERS + 'client c1\nwhen formed\nat +1s c1 add 1 via=n2 as w1\nwhen w1 is acknowledged\n'
    stale = start + ('at +0s hold s1 <-> {s2, s3}\nat +0s c1 add 2 via=n1 as w2\nwhen w2 is acknowledged\n'
                     'at +0s c1 read via=n2 as r1\nwhen r1 is over\nat +0s end\n')
    run(stale, layers())
    expect_text('the service', run(stale, layers('stale'), code=1), 'VIOLATED linearizable')
    expect_text('ZooKeeper', run(start + 'at +0s crash zookeeper for 10ms\n wipe zookeeper\nat +5s end\n', layers(),
                                 code=1), 'VIOLATED (recovery|epochs|committed-kept)')
    expect_text('a ZooKeeper server', run(LAYERS + 'client c1 server=s1\n', layers(), code=2), 'from n1 to n2')


def ensemble_worlds():
    Path('base.scn').write_text(LAYERS + 'run 5s\n')
    Path('system').write_text(layers())
    words = ('fuzz', 'base.scn', '--programs', 'system')
    worlds = ''.join(world_texts(20, *words))
    for fault in ('crash s[123]', 'crash n[12]', 'crash zookeeper', 'sends DATA', 'notes '):
        expect_text('the faults', worlds, fault)
    print(sim(*words, '--plain', '--strict', '--seeds', '1..200' if LONG else '1..2'))
    Path('base.scn').write_text(LAYERS.replace('nodes=2', 'nodes=3'))
    worlds = ''.join(world_texts(10, *words, '--profile', 'damage'))
    expect('servers that lose data', set(re.findall(r'(?:wipe|rot|restore|lie-fsync) (\w)', worlds)), {'n'})


def stale_ensemble():
    Path('base.scn').write_text(LAYERS.replace('nodes=2', 'nodes=3'))
    Path('system').write_text(layers('stale'))
    output = sim('fuzz', 'base.scn', '--programs', 'system', '--seeds', '1..200', '--findings', 1, '--plain', code=1)
    expect_text('stale reads', output, 'violates linearizable')


main([files, separators, accepted_features, mistakes, unused_programs, steps, prepare_step, spared_steps,
      own_random_faults, groups, findings, ensemble, ensemble_worlds, stale_ensemble])
