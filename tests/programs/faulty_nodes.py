#!/usr/bin/env python3
"""Tests twins of unmodified programs, and the CometBFT example. usage: faulty_nodes.py PROGRAM [CHECK...]"""
import re
import resource
import shutil
from pathlib import Path

from harness import HERE, LONG, PROGRAM, PYTHON, execute, main, sim
from support.checks import ROOT, check, expect, expect_text

VOTER = ('--program', f'node={PYTHON} -IS {HERE}/clients/voter.py {{id}} {{peers}} {{data}}')
ONE_VOTE = 'always expect agree "heard {key} votes {value}" by=honest\n'


def run(options, lines, *words, code=0):
    Path('test.scn').write_text(f'cluster programs nodes=3 {options}\n{lines}\n')
    return sim('run', 'test.scn', '--trace', 'messages', *VOTER, *words, code=code)


def addresses():
    split = 'twin n3\nat 0s partition {n1, n3} | {n2, n3b}\nrun 3s'
    output = run('tolerates=1', split, '--strict')
    for line in ('n3b +prints: I am 3 on n3 10.0.0.3', r'n2 +prints: heard 3 .* from 10\.0\.0\.3',
                 'n3b +prints: heard 2 ', 'n3 +prints: heard 1 '):
        expect_text('a shared address', output, line)
    expect_text('equivocation', run('tolerates=1', ONE_VOTE + split, code=1), 'two values for 3')
    output = run('tolerates=1 twins=apart', 'twin n3\nrun 3s', '--strict')
    for line in 'n3b +prints: I am 3 on n3b 10.0.0.4', r'n3 +prints: heard 3 .* from 10\.0\.0\.4':
        expect_text('an address of its own', output, line)
    check('n3b  prints: heard' not in output, 'nobody dials a twin with an address of its own')
    output = run('tolerates=1', 'twin n3\nat 0s isolate n3b\nrun 3s', '--strict', code=2)
    expect_text('a twin that nobody hears', output, 'did not hear from both copies')


def files():
    key = 'file n3 data key "secret"\n'
    late = run('tolerates=1 twins=apart', ONE_VOTE + key + 'twin n3 from 1500ms\nrun 4s', '--strict')
    expect_text('a late twin', late, r'1\.5\d+ +n3b +prints: I am 3 .* with key vote')
    output = run('tolerates=1', ONE_VOTE + key + 'byz n3 on any forget from 1500ms\nrun 5s', code=1)
    expect('starts with the key', len(re.findall('I am 3 .* with key vote', output)), 2)
    expect_text('a forgotten vote', output, 'two values for 3')


def initialised():
    """The step makes a random key, which must be the same for both copies and after `forget`."""
    Path('key.sh').write_text('touch "$1/key-$(od -An -N4 -tx4 /dev/urandom | tr -d " ")"\n')
    lines = 'twin n3\nbyz n3 on any forget from 1500ms\nwithin 1s expect formed\nrun 4s'
    output = run('tolerates=1 twins=apart', lines, '--program', 'node.init=sh key.sh {data}')
    keys = re.findall(r'I am 3 .* (key-\w+) vote', output)
    check(len(keys) == 3 and len(set(keys)) == 1, f'the keys of n3: {keys}')
    expect('its votes', len(set(re.findall(r'heard 3 votes (\w+)', output))), 3)


def honest_nodes():
    Path('check.sh').write_text('! grep " n3b* " "$1/honest.log" && grep -q " n3b " "$1/output.log"\n')
    run('tolerates=1 twins=apart', 'twin n3\nrun 2s', '--check', 'sh check.sh')
    run('tolerates=1', 'twin n3\nrun 2s', '--program', 'n3=false')
    run('tolerates=1', 'twin n3\nrun 2s', '--program', 'n2=false', code=1)
    lines = 'twin n3\nat 1500ms pause {}\nwithin 3s expect advanced "round {{value}}" by=honest\nrun 6s'
    run('tolerates=1', lines.format('n3'))
    expect_text('no progress', run('tolerates=1', lines.format('n2'), code=1), 'n2 has printed no value above 1')


def maelstrom():
    """The two copies of a single server each keep their own set."""
    Path('test.scn').write_text('cluster maelstrom workload=lin-kv nodes=1\ntwin n1\nclient c1\nclient c2\n'
                                'at 0s partition {c1, n1} | {c2, n1b}\nat 1s c1 get k1\nat 2s c2 get k1\nrun 3s\n')
    node = ('--program', f'node={PYTHON} -IS {HERE}/clients/node.py')
    expect_text('a twin of a node', sim('run', 'test.scn', '--trace', 'messages', *node),
                r'n1b +prints: .*"src": "n1", "dest": "c2"')


def worlds():
    def fuzz(options, *words, code):
        Path('base.scn').write_text(f'cluster programs nodes=3 twins=apart round="round" {options}\n{ONE_VOTE}run 3s\n')
        return sim('fuzz', 'base.scn', '--plain', *VOTER, *words, code=code)

    twins = ('--profile', 'twins', '--seeds', '1..3')
    expect_text('within the claim', fuzz('tolerates=1', *twins, code=1), 'two values for')
    expect_text('beyond it', fuzz('tolerates=1', *twins, '--faulty', '2', code=0), 'expected loss')
    check('violates' not in fuzz('tolerates=1', *twins, '--omit', 'twin', code=3), 'a finding without a twin')
    Path('plain.scn').write_text('cluster programs nodes=3 tolerates=1 twins=apart\n'
                                 'always expect agree "I am {key} {value} " by=n2\nrun 3s\n')
    output = sim('fuzz', 'plain.scn', '--enumerate', '0', '--seeds', '4..5', '--plain', *VOTER)
    check('no partition of --enumerate' not in output, f'a partition by time counts too:\n{output}')
    expect_text('mutation', fuzz('tolerates=1', '--profile', 'mutation', code=2), 'opaque')
    text = ''.join(fuzz('tolerates=1', '--profile', 'byzantine', '--seeds', f'{seed}..{seed}', '--print', code=0)
                   for seed in range(1, 40))
    for line in r'twin +n\d from', r'prints "round" until', r'partition .*\n +break ', 'byz .* forget':
        expect_text('the worlds', text, line)
    expect('other behaviours', re.findall(r'^byz (?!.* forget).*', text, re.MULTILINE), [])


# ---- CometBFT ----

NODE = ('--program', 'node=./node.sh {id} {name} {data}')


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def prepare(nodes, bug=None, power=''):
    """`bug` is a regular expression, its replacement, and the files of a copy of the source in which to apply it."""
    shutil.rmtree('found', ignore_errors=True)
    Path('cometbft').unlink(missing_ok=True)
    for name in 'Makefile', 'node.sh', 'bft.scn':
        shutil.copy(f'{ROOT}/examples/cometbft/{name}', '.')
    execute('make', 'cometbft', 'found/keys', f'NODES={nodes}', f'POWER={power}')
    if bug:
        shutil.rmtree('source', ignore_errors=True)
        execute('make', 'source')
        for name in bug[2:]:
            text, count = re.subn(bug[0], bug[1], Path('source', name).read_text())
            check(count > 0, f'the bug does not apply to {name}')
            Path('source', name).write_text(text)
        execute('make', 'planted')
        Path('planted').replace('cometbft')
    return ('fuzz', 'bft.scn', '--with', f'nodes={nodes}', *NODE)


def cometbft():
    fuzz = prepare(4)
    use_seeded_keys()
    Path('count.sh').write_text('! grep -qi "conflicting votes" "$1/honest.log" || echo >>conflicts\n')
    worlds = 60 if LONG else 4
    output = sim(*fuzz, '--profile', 'byzantine', '--strict', '--seeds', f'1..{worlds}', '--plain', '--check',
                 'sh count.sh')
    print(output)
    check(int(re.search(r'heights,\sin\s(\d+)', output)[1]) >= worlds // 2,
          'fewer than half of the worlds have a lone decision')
    print(f'honest validators logged conflicting votes in {len(Path("conflicts").read_text())} worlds')


def unequal_power():
    """Two light validators may be faulty together, although they are more than a third of the five."""
    power = '3,3,2,1,1'
    prepare(5, power=power)
    genesis = Path('found/keys/node0/config/genesis.json').read_text()
    check(re.findall(r'"power": "(\d+)"', genesis) == power.split(','), genesis)
    output = sim('fuzz', 'bft.scn', '--with', f'nodes=5 power={power} tolerates=3', *NODE, '--profile', 'twins',
                 '--seeds', f'1..{20 if LONG else 2}', '--plain')
    print(output)
    expect_text('the faulty power', output, r'[123] of 10')


def use_seeded_keys():
    """The keys decide the order of the proposers, and so the finding. In the simulator, they depend on the seed."""
    Path('keys.scn').write_text('cluster programs nodes=1\nrun 1s\n')
    Path('keys.sh').write_text('ln -s "$PWD/cometbft" "$PWD/Makefile" "$1" && make -C "$1" found/keys && sleep 2\n')
    shutil.rmtree('kept', ignore_errors=True)
    sim('run', 'keys.scn', '--seed', 1, '--program', 'node=sh keys.sh {data}', '--keep', 'kept')
    shutil.rmtree('found/keys')
    shutil.copytree('kept/files/n1/found/keys', 'found/keys')


def fork():
    prepare(4)
    use_seeded_keys()
    expect_text('two faulty validators', execute('make', 'fork', f'TERRARIUM={PROGRAM}'), 'expected loss: agree')
    saved, = Path('found').glob('*agree*.scn')
    print(saved.read_text())
    # The shrinker does not try to remove these set-up lines, or to separate a partition from its `break`.
    kept = '#', 'release', 'cluster', 'always', 'first-start', 'warmup', 'run'
    verbs = [re.match(r'(?:at \S+)? *(\S+)', line)[1] for line in saved.read_text().splitlines()
             if not line.startswith(kept)]
    check(verbs in (['twin', 'twin', 'partition'], ['twin', 'twin', 'partition', 'break']), f'the fork has {verbs}')
    fingerprint = re.search(r'Fingerprint when it was written: (\w+)', saved.read_text())[1]
    expect_text('the replay', sim('run', saved, *NODE, code=1), f'(?s)two values for.*fingerprint {fingerprint}')


def search(fuzz, first, code):
    before = cpu_seconds()
    output = sim(*fuzz, '--profile', 'twins', '--seeds', f'{first}..{first + 999}', '--findings', '1', '--plain',
                 '--strict', '--jobs', '1', '--budget', '10m', code=code)
    print(f'{output}{cpu_seconds() - before:.0f} CPU seconds')
    return output


def small_quorum():
    """With five validators, a partition alone cannot give both sides three votes."""
    fuzz = prepare(5, (r'([\w.]+TotalVotingPower\(\) ?\* ?2 ?/ ?3)', r'(\1 - 1)',
                       'types/vote_set.go', 'types/validation.go'))
    for first in 1, 1001, 2001:
        seed = re.search(r'seed (\d+) violates agree', search(fuzz, first, 1))[1]
        output = sim(*fuzz, '--profile', 'twins', '--seeds', f'{seed}..{seed}', '--omit', 'twin', '--plain', code=3)
        expect_text('the same world without its twin', output, '1 worlds?, 0 findings')


def ignored_lock():
    fuzz = prepare(4, (r'(prevote that\.\n\tif )cs.LockedBlock != nil', r'\1false', 'consensus/state.go'))
    for first in 1, 1001, 2001:
        expect_text('a fork', search(fuzz, first, 1), 'violates agree')


if __name__ == '__main__':
    main([addresses, files, initialised, honest_nodes, maelstrom, worlds, cometbft, unequal_power, fork, small_quorum,
          ignored_lock])
