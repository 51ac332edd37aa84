#!/usr/bin/env python3
"""Tests the line `first-start`, its cache, and the kind of fault of the same name.

usage: first_start.py PROGRAM [CHECK...]
"""
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from harness import PROGRAM, execute, main, printed, sim
from support.checks import check, expect, expect_text, wait_until

TOOLS = 'bash cat chmod chown date ln ls mkdir od rm sleep stat sync touch truncate'
FILES = ('test.scn', '--programs', 'test.programs')
READY = '''echo '{"antithesis_setup":{"status":"complete"}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl'''
NOBODY = 65534


def make_root():
    for name in TOOLS.split():
        path = shutil.which(name, path='/usr/bin:/bin')
        libraries = re.findall(r'(/\S+) \(', execute('ldd', path))
        for source, target in [(path, f'bin/{name}')] + [(it, it[1:]) for it in libraries]:
            Path('image', target).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, Path('image', target))
    Path('image/bin/sh').symlink_to('bash')
    for name in 'data/seed', 'old/file', 'removed', 'version', 'filled/kept', 'filled/removed', 'tmp/removed':
        Path('image', name).parent.mkdir(exist_ok=True)
        Path('image', name).write_text('one\n')


def make_template():
    Path('tests').mkdir(exist_ok=True)
    Path('tests/parallel_driver_count').write_text('#!/bin/sh\nexit 0\n')
    Path('tests/parallel_driver_count').chmod(0o755)


def write(scripts, entries='', lines='run 1s', cluster='', mode='once wait=2s', root=True):
    """Each host runs its script, and sleeps. The cache is empty."""
    if not Path('image').exists():
        make_root()
    for name, script in scripts.items():
        Path(f'{name}.sh').write_text(f'{script}\nsleep 9999 & wait\n')
        if root:
            entries = (f'{name} = bash /start.sh\n{name}.copy = {{here}}/{name}.sh /start.sh\n'
                       f'{name}.root = {{here}}/image\n{entries}')
        else:
            entries = f'{name} = bash {{here}}/{name}.sh {{data}}\n{entries}'
    Path('test.programs').write_text(entries + '\n')
    Path('test.scn').write_text(f'cluster programs {cluster or "names=" + ",".join(scripts)} optional\n'
                                + (f'first-start {mode}\n' if mode else '') + lines + '\n')
    os.environ['XDG_CACHE_HOME'] = str(Path('cache').resolve())
    shutil.rmtree('cache', ignore_errors=True)


def run(*words, **options):
    return sim('run', *FILES, '--trace', 'messages', *words, **options)


def fingerprint(output):
    return re.search(r'fingerprint (\w+)', output)[1]


def entries():
    return {path: path.stat().st_ino for path in Path('cache/terrarium/first-start').glob('*')}


def runs_sleep(pid):
    """Is the process, or one of its descendants, the program `sleep`?"""
    try:
        return (Path(f'/proc/{pid}/comm').read_text() == 'sleep\n'
                or any(map(runs_sleep, Path(f'/proc/{pid}/task/{pid}/children').read_text().split())))
    except OSError:
        return False


def files():
    """A world sees the first start's files in the root, on the disk, on volumes, in a copy and in /tmp."""
    Path('mine').mkdir()
    Path('mine/file').write_text('mine\n')
    script = '''list() {
    for at in /layer /data /share /filled /mine /tmp; do
        stat -c '%N %F %s %a %u:%g' $at $at/{dated,link,sparse,inner,inner/*}; [ $at = /tmp ] || stat -c %Y $at/dated
        cat $at/link; ls $at
    done
    ls / /old
}
if [ -e /layer ]; then
    [ "$(list)" = "$(cat /data/.list)" ] && echo same || list
    for at in /layer /data /share /filled /mine /tmp; do echo further >>$at/dated; echo $(cat $at/inner/name); done
    sync; sleep 9999
fi
mkdir /layer; rm -r /removed /old /data/seed /mine/file /filled/removed /tmp/removed; mkdir /old
for at in /layer /data /share /filled /mine /tmp; do
    cd $at; echo text >dated; mkdir inner; ln dated inner/name; ln -s inner/name link; touch -d @1000000000 dated
    truncate -s 3G sparse; chown 5:6 inner sparse; chmod 2750 inner; chmod 4711 sparse; chmod 770 .
done
touch /data/.list; list >/data/.list'''
    write({'db': script, 'tester1': 'sleep 1'},
          'db.disk = /data\ndb.share = v /share w /filled\ndb.copy = {here}/db.sh /start.sh {here}/mine /mine\n'
          'db.fill = /tmp\ntester1.share = w /filled\ntester1.fill = /filled',
          'client tester1 optional\nrun 1s', 'names=db')
    output = run('--strict')
    expect('the lines', printed(output), ['same'] + 6 * ['text further'])
    expect('the source of the copy', os.listdir('mine'), ['file'])
    check(next(iter(entries())).stat().st_size < 1 << 20, 'the holes of files take space in the cache')
    expect('the next world', printed(run()), printed(output))


def durable():
    """No power loss takes a file of the first start, not even at once, and a wipe takes all."""
    write({'db': '[ -e /data/file ] && cat /data/file || { echo written >/data/file; echo new; }'}, 'db.disk = /data',
          'disk keep=0% tear=0%\nat 100ms crash db power for 1ms\nat 1s crash db\nat +1ms wipe db\nat +1ms start db\n'
          'at +1s')
    expect('the starts', printed(run()), ['written', 'written', 'new'])


def stop():
    """A server gets SIGTERM, and is killed if it ignores that. Its exit code does not count."""
    scripts = {'db': 'cat /saved 2>&-; trap "sleep 3; echo saved >/saved; exit 3" TERM',
               'busy': 'cat /late 2>&-; trap "" TERM; sleep 8; echo running >/late; sleep 20; echo too late >/late'}
    write(scripts, cluster='names=db,busy supervisor=1s')
    expect('the lines', sorted(printed(run('--strict'))), ['running', 'saved'])


def jobs():
    """Jobs and steps do not run again, but health checks and the job that reports the set-up do."""
    make_template()
    scripts = {'db': 'sleep 1; touch /dev/shm/up', 'job': 'echo job >>/log/lines; exit 0',
               'reporter': f'echo reporter >>/log/lines; {READY}; exit 0', 'web': 'echo $(cat /log/lines)'}
    write(scripts,
          ''.join(f'{name}.share = log /log\n' for name in scripts) +
          'db.ready = bash -c "[ -e /dev/shm/up ]"\ndb.form = bash -c "echo form >>/log/lines"\n'
          'job.once = yes\njob.after = db\nreporter.once = yes\nreporter.after = job db\nweb.after = reporter\n'
          'c1 = sleep 9999\nc1.tests = {here}/tests', 'client c1\nwithin 9s expect formed\nat +1s restart all\nat +2s',
          'names=db,web others=job,reporter service=tests', 'once wait=20s')
    output = run()
    expect('the log at both starts', printed(output), 2 * ['form job reporter reporter'])
    check(float(re.search(r'([\d.]+) +web +prints', output)[1]) >= 1, f'web has not waited:\n{output}')
    write({'n1': 'echo $(cat /log)', 'n2': 'echo started'}, 'node.prepare = bash -c "echo prepare >>/log"',
          'within 1s expect formed\nat +1s', 'nodes=2')
    expect('the step prepare', sorted(printed(run())), ['prepare', 'started'])


def clocks():
    """The world begins after the end of the first start, and has other random numbers."""
    script = ('[ -e /data/time ] && { echo $(($(date +%s) - $(cat /data/time))) $(date +%F)\n'
              '[ "$(od -N16 /dev/urandom)" = "$(cat /data/random)" ] || echo other; sleep 9999; }\n'
              'od -N16 /dev/urandom >/data/random; while sleep 5; do date +%s >/data/time; done')
    for date, option in ('2023-11-14', ''), ('2030-02-03', 'date=2030-02-03'):
        write({'db': script}, 'db.disk = /data', cluster=f'names=db {option}', mode='once wait=51s')
        expect_text(date, '\n'.join(printed(run())), f'^[1-3] {date}\nother$')


def inputs():
    """Each input replaces the entry, even one that the first start has copied without reading it."""
    Path('folder').mkdir()
    Path('folder/file').write_text('one\n')
    Path('file').write_text('one\n')
    write({'db': '[ -e /first ] && echo $(cat /first /file /data/file) || echo $(cat /version) $WORD >/first'},
          'db.copy = {here}/db.sh /start.sh {here}/file /file {here}/folder /data\ndb.disk = /data\n'
          'db.environment = WORD=one')
    output = run()
    before = entries()
    expect('with a filled cache', (fingerprint(run()), entries()), (fingerprint(output), before))
    Path('test.scn').write_text(Path('test.scn').read_text() + 'link delay=3ms\n')
    run('--seed', '7')
    expect('the entries after another world', entries(), before)
    for changed, name in enumerate(('image/version', 'test.programs', 'file', 'folder/file'), 1):
        status = os.stat(name)
        Path(name).write_text(Path(name).read_text().replace('one', 'two'))
        os.utime(name, ns=(status.st_atime_ns, status.st_mtime_ns))
        expect(f'after an edit of {name}', printed(run()), [' '.join(changed * ['two'] + (4 - changed) * ['one'])])


def machine_inputs():
    """Without a root, the files that the first start has read count, also for a saved finding."""
    Path('schema').write_text('one\n')
    write({'db': '[ -e $1/file ] && echo $(cat $1/file $1/given) || cat schema $1/given >$1/file 2>&-'},
          lines='file db data given "x"\nrun 1s', root=False)
    expect('at first', printed(run()), ['one xx'])
    Path('schema').write_text('two\n')
    expect('after an edit', printed(run()), ['two xx'])
    Path('test.scn').write_text(Path('test.scn').read_text().replace('"x"', '"y"') + 'never expect printed db "two"\n')
    expect('after an edit of the scenario', printed(run(code=1)), ['two yy'])
    before = entries()
    sim('fuzz', *FILES, '--seeds', '1..1', '--jobs', '1', '--plain', '--save', 'found', code=1)
    expect('the entries after a search', entries(), before)
    expect_text('what the finding depends on', next(Path('found').glob('*.depends')).read_text(), r'file \w+ schema\n')
    replay = ('run', next(Path('found').glob('*.scn')), '--programs', 'test.programs')
    first = fingerprint(sim(*replay, code=1))
    shutil.rmtree('cache')
    expect('its replay with an empty cache', fingerprint(sim(*replay, code=1)), first)


def edit_during_start():
    Path('schema').write_text('one\n')
    write({'db': '[ -e $1/file ] && cat $1/file || { cat schema >$1/file; sleep 9999 &\n'
                 'until [ "$(<schema)" = two ]; do sleep 0.01; done; }'}, mode='once wait=1h', root=False)
    with subprocess.Popen([PROGRAM, 'sim', 'run', *FILES], stdout=subprocess.DEVNULL) as process:
        try:
            wait_until('the first start has read the file', lambda: runs_sleep(process.pid), 20)
            Path('schema').write_text('two\n')
            process.wait(60)
        finally:
            process.kill()
    expect('the next run', printed(run()), ['two'])


def cache():
    """An entry that is corrupt, incomplete or impossible to write changes no run."""
    write({'db': 'cat /file; od -N8 /dev/urandom >/file'}, 'db.disk = /data', 'fuzz seeds=1..6\nrun 1s')
    sim('run', *FILES, '--jobs', '3')
    (entry, ) = entries()
    whole = entry.read_bytes()
    first = fingerprint(run('--seed', '1'))
    at = whole.index(b'0000000 ') + 9
    for content in b'', whole[:-9], whole[:at] + b'?' + whole[at + 1:]:
        entry.write_bytes(content)
        expect('after corruption', fingerprint(run('--seed', '1')), first)
    expect('without a cache', fingerprint(run('--seed', '1', env={**os.environ, 'XDG_CACHE_HOME': '/dev/null'})), first)
    sim('twice', *FILES, '--seed', '1')
    Path.cwd().chmod(0o755)
    Path('moved').mkdir()
    execute('cp', '-a', 'image', 'db.sh', 'test.scn', 'test.programs', PROGRAM, 'moved')
    if os.geteuid() == 0:
        execute('chown', '-hR', f'{NOBODY}:{NOBODY}', 'moved')
    user = {'user': NOBODY, 'group': NOBODY, 'extra_groups': []} if os.geteuid() == 0 else {}
    expect('elsewhere', fingerprint(execute('./' + Path(PROGRAM).name, 'sim', 'run', *FILES, '--seed', '1', cwd='moved',
                                            env={**os.environ, 'XDG_CACHE_HOME': str(Path('moved/cache').resolve())},
                                            **user)), first)


def interrupted():
    write({'db': 'sleep 9999 & while :; do touch /file; sleep 0.01; done'}, mode='once wait=1h')
    with subprocess.Popen([PROGRAM, 'sim', 'run', *FILES], stdout=subprocess.DEVNULL) as process:
        try:
            wait_until('the first start runs', lambda: runs_sleep(process.pid), 20)
            process.send_signal(signal.SIGINT)
            check(process.wait(20) != 0, 'the interrupted run has passed')
        finally:
            process.kill()
    expect('the entries', entries(), {})


def failures():
    """Neither a failure nor a warning of the first start is lost."""
    write({'db': 'echo error: no schema; exit 3'})
    expect_text('an exit', run(code=1), 'db has ended with exit code 3')
    write({'db': 'sleep 1.5; exit 3'})
    expect_text('one that the world does not reach', run('--strict', code=2), 'the first start has failed.*exit code 3')
    expect('the entries', entries(), {})
    write({'db': '[ -e /file ] || { echo x >/file; sync /file; }'})
    for name in 'an empty cache', 'a filled cache':
        expect_text(name, run('--strict', code=2), 'db syncs files outside its simulated disk')
    write({'db': ':'}, mode='synced')
    expect_text('no warm-up', run('--strict', code=2), 'add `warmup 2m`')
    write({'n1': ':'}, cluster='nodes=1 zookeeper=1', root=False)
    expect_text('an ensemble', run(code=2), 'use `first-start synced`')


def writeback():
    """Only what precedes the end of the warm-up is written back."""
    script = ('[ -e $1/mark ] && echo has $(cat $1/early $1/late) || {\n'
              'touch $1/{mark,early,late}; sync; echo early >>$1/early\n'
              'sleep 1; echo up; sleep 1; echo late >>$1/late; }')
    for mode, rules, wanted in (('synced', 'linux', 'has early'), ('synced', 'posix', 'has early'),
                                ('unsynced', 'linux', 'has'), ('unsynced', 'posix', 'has'), ('', 'linux', 'has')):
        write({'db': script}, lines=f'disk keep=0% tear=0% rules={rules}\nwarmup 9s until printed db "up"\n'
              'at 2s crash db power for 1ms\nat +1s', mode=mode, root=False)
        expect(f'with the mode "{mode}" and {rules}', printed(run()), ['up', wanted])


def worlds():
    def exposed(*words):
        texts = {seed: sim('fuzz', *FILES, '--seeds', f'{seed}..{seed}', '--print', *words) for seed in range(1, 18)}
        check(all(text.count('\nfirst-start ') <= 1 for text in texts.values()), 'a world has the line twice')
        return [seed for seed, text in texts.items() if not re.search('\nfirst-start +(synced|once)', text)]

    write({'db': ':'}, 'db.ready = true', '', mode='', root=False)
    expect('the worlds without writeback', exposed(), [1, 9, 17])
    expect('with --omit', exposed('--omit', 'first-start'), [])
    write({'db': ':'}, 'db.ready = true', '', root=False)
    expect('with a line of the user', exposed(), [])


def short_worlds():
    """The seed 5 has the most pairs of an event and a fault."""
    def count_lines(mode):
        write({'db': 'while sleep 1; do echo x >>$1/log; sync $1/log; done'},
              'c1 = bash {here}/c1.sh\nc1.tests = {here}/tests', 'client c1', 'names=db service=tests', mode, False)
        return len(re.findall('(?m)^(on|before) ', sim('fuzz', *FILES, '--seeds', '5..5', '--print')))

    make_template()
    Path('c1.sh').write_text(f'{READY}; sleep 9999')
    short, long = count_lines('once wait=1s'), count_lines('synced')
    check(0 < 2 * short < long, f'the worlds have {short} and {long} triggers')


main([files, durable, stop, jobs, clocks, inputs, machine_inputs, edit_during_start, cache, interrupted, failures,
      writeback, worlds, short_worlds])
