#!/usr/bin/env python3
"""Tests the entries of docs/your-system/containers.md, with roots that are made from this machine's programs.

usage: roots.py PROGRAM [CHECK...]
"""
import os
import re
import shutil
import signal
import stat
import subprocess
from pathlib import Path

from harness import HERE, PROGRAM, execute, main, printed, sim
from support.checks import check, expect, expect_text, wait_until

TOOLS = 'sh bash cat chown chroot env flock hostname id ln ls mkdir mv rm sleep stat sync touch getent'
FILES = ('test.scn', '--programs', 'test.programs')
NOBODY = 65534


def make_root():
    """The folder `image`, whose name has the signs that separate the options of a mount."""
    root = Path('image, 1:a')
    if root.exists():
        return root
    for name in TOOLS.split():
        path = shutil.which(name, path='/usr/bin:/usr/sbin:/bin')
        libraries = re.findall(r'(/\S+) \(', execute('ldd', path))
        for source, target in [(path, f'bin/{name}')] + [(it, it[1:]) for it in libraries]:
            (root / target).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, root / target)
    for folder in 'data/inner', 'var/lib', 'run/prepared', 'etc':
        (root / folder).mkdir(parents=True)
    (root / 'data/inner/seed').write_text('from the image\n')
    (root / 'data/link').symlink_to('inner/seed')
    (root / 'var/lib/db').symlink_to('/data')
    (root / 'etc/passwd').write_text('root:x:0:0::/:/bin/sh\ndb:x:999:998::/:/bin/sh\n')
    Path('image').symlink_to(root)
    return root


def write(scripts, entries='', lines='run 1s', cluster=''):
    """Each host runs its script, prints `done`, and sleeps."""
    make_root()
    text = entries + '\n'
    for name, script in scripts.items():
        Path(f'{name}.sh').write_text(f'{script}\necho done\nexec sleep 9999\n')
        own = re.search(rf'(?m)^{name}\.copy =(.*)\n', text)
        text = text.replace(own[0], '') if own else text
        text += (f'{name} = bash /start.sh\n{name}.copy = {{here}}/{name}.sh /start.sh{own[1] if own else ""}\n'
                 f'{name}.root = {{here}}/image\n')
    Path('test.programs').write_text(text)
    Path('test.scn').write_text(f'cluster programs {cluster or "names=" + ",".join(scripts)} optional\n{lines}\n')
    return FILES


def run(*arguments, words=(), code=0, **others):
    return sim('run', *write(*arguments, **others), '--trace', 'messages', *words, code=code)


def snapshot(*folders):
    found = {}
    for folder in folders:
        for parent, names, files in os.walk(folder):
            for path in (Path(parent, name) for name in names + files):
                status = path.lstat()
                content = path.read_bytes() if stat.S_ISREG(status.st_mode) else b''
                found[str(path)] = (status.st_mode, status.st_uid, status.st_mtime_ns, content)
    return found


def settings():
    script = ('echo "$PWD" "$(hostname)" "$(cat /etc/hostname)"; env; ls /run; ls /usr/bin/python3\n'
              'getent hosts store.example')
    output = run({'web': script, 'db-1': 'exec 3<>/dev/tcp/172.20.0.9/1 || echo logged >/proc/1/fd/1'},
                 'web.directory = /new/place\nweb.names = www alias\nweb.address = 172.20.0.9\n'
                 'web.environment = a.b=1 "TEXT={brace}name} of {name}" PEERS={peers:{address}}\n'
                 'db-1.names = db store.example\ndb-1.address = 172.20.0.7')
    lines = printed(output)
    for wanted in '/new/place www www', 'a.b=1', 'TEXT={name} of web', 'PEERS=172.20.0.9,172.20.0.7', 'prepared':
        check(wanted in lines, f'{wanted} is missing in:\n{output}')
    expect_text('the names of another host', output, r'172\.20\.0\.7 +db store.example db-1')
    expect_text('its address, and the log of the first process', output,
                '(?s)connect: Connection refused.*prints: logged')
    expect_text('a file of this machine', output, 'python3.: No such file')
    check(not re.search('(?m)^(HOME|LANG)=', '\n'.join(lines)), f'variables are inherited:\n{output}')


def users():
    scripts = {'db': 'echo $(id -u) $(id -G); touch /etc/x',
               'web': 'chown db /data; chroot --userspec=999:998 / id -un'}
    output = run(scripts, 'db.user = 999 998 50\nweb.disk = /data', words=('--strict',))
    expect_text('the ids', output, '(?s)prints: 999 998 50\n.*/etc/x.: Permission denied')
    expect_text('a change of the user', output, 'web +prints: db\n')


def disks():
    """Only the simulated disk loses data. The link in the image leads there too."""
    script = (
        'echo has $(cat /data/link /var/lib/db/synced /data/unsynced /layer /data/config 2>&-); [ -e /layer ] || {\n'
        'echo kept >/var/lib/db/synced; sync /data/synced /data; echo lost >/data/unsynced; echo layer >/layer; }')
    Path('config').write_text('mine\n')
    output = run({'db': script}, 'db.disk = /var/lib/db/\ndb.copy = {here}/config /data/config',
                 'at 100ms crash db power for 100ms\nat 1s crash db\nat +1ms wipe db\nat +1ms start db\nat +1s')
    expect('the files at each start', [line for line in printed(output) if line.startswith('has')],
           ['has from the image mine', 'has from the image kept layer mine', 'has from the image layer mine'])
    check('syncs files' not in output, output)
    expect_text('a full disk', run({'db': 'sleep 1; echo x >/data/new'}, 'db.disk = /data', 'at 500ms full db\nat 2s'),
                'No space left')
    expect_text('a copy as the start of a disk', run({'db': 'cat /start/inner/seed'}, 'db.disk = /start\n'
                                                     'db.copy = {here}/image/data /start'), 'prints: from the image')


def unsafe_syncs():
    script = {'db': 'echo x >/data/inner/log; sync /data/inner/log'}
    output = run(script, words=('--strict',), code=2)
    expect_text('the advice', output,
                'db syncs files outside its simulated disk.* add /data/inner to the entry db.disk')
    run({'db': 'echo 1 >/run/db.lock; sync /run/db.lock'}, words=('--strict',))
    run({'db': 'echo 1 >/tmp/db.lock; sync /tmp/db.lock'}, 'db.fill = /tmp', words=('--strict',))
    for file, advice in ('/tmp/log', 'move them from /tmp to a folder of'), ('/tmp/db/log', 'add /tmp/db to'):
        output = run({'db': f'mkdir /tmp/db; echo x >{file}; sync {file}'}, 'db.fill = /tmp', words=('--strict',),
                     code=2)
        expect_text(file, output, f'{advice} the entry db.disk')
    run(script, 'accept-unsupported = fsync-outside-disk', words=('--strict',))
    run(script, 'db.disk = /other\ndb.disk = /other /data/inner', words=('--strict',))
    output = run({'db': 'echo x >/data/log; sync /data/log'}, 'db.share = files /data', words=('--strict',), code=2)
    expect_text('a shared volume', output, 'on the shared volume files.*fsync-on-shared-volume')


def shares():
    """A lock on a shared file excludes the other host, until its holder is killed."""
    scripts = {
        'one': 'echo written >/here/file; flock /here/lock sleep 99',
        'two': 'sleep 1; flock /there/lock cat /there/file'
    }
    output = run(scripts, 'one.share = common /here\ntwo.share = common /there', 'at 3s crash one power\nat +1s')
    expect_text('the time of the read', output, r' 3\.00\d+ +two +prints: written')
    sim('twice', *FILES)
    write({'one': 'ls /here/old /layer 2>&- | cat; touch /here/old /layer'}, 'one.share = common /here',
          'fuzz seeds=1..3\nnever expect printed one "/"\nwithin 1s expect printed one "done"')
    sim('run', *FILES, '--jobs', '1')  # no world sees the files of the one before


def add_files(*paths):
    for path in (make_root() / it for it in paths):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f'{path.name}\n')


def filled_volumes():
    """The host that fills a shared volume starts last, and reaches its folder through an absolute link."""
    scripts = {'one': 'cat /srv/link; echo changed >/srv/inner/seed; flock /srv/lock sleep 2',
               'two': 'sleep 1; flock /var/lib/db/lock cat /data/link'}
    output = run(scripts, 'one.share = v /srv\ntwo.share = v /var/lib/db\ntwo.fill = /var/lib/db\ntwo.after = one',
                 'at 3s restart one\nat +1s')
    expect_text('a shared volume', output,
                r'(?s)one +prints: from the image.* 2\.00\d+ +two +prints: changed.*one +prints: changed')
    sim('twice', *FILES)
    add_files('app/modules/image', 'app/cache/image', 'app/own/image', 'app/memory/image')
    Path('source/modules').mkdir(parents=True)
    Path('source/modules/mine').touch()
    script = 'echo has /app/*/*; touch /app/cache/new /app/memory/new; sync /app/memory/new'
    entries = 'db.disk = /app/modules /app/cache\ndb.fill = /app/modules\ndb.empty = /app/cache\n'
    entries += 'db.tmpfs = /app/memory\n'
    for outer, own in (('db.copy = {here}/source /app', ''),
                       ('db.disk = /app /app/modules /app/cache', ' /app/own/image')):
        output = run({'db': script}, entries + outer, 'at 1s crash db kill for 10ms\nat +1s', words=('--strict',))
        expect(outer, [line for line in printed(output) if line.startswith('has')],
               [f'has /app/modules/image{own}', f'has /app/cache/new /app/modules/image{own}'])


def temporary_files():
    """Only the files of the simulator are new at each start, so the disk below /tmp loses its data."""
    add_files('tmp/setup', 'tmp/folder/gone')
    script = ('echo has $(cat /tmp/setup /tmp/folder/gone /tmp/log /data/unsynced 2>&-); rm -rf /tmp/folder\n'
              'echo logged >/tmp/log; echo lost >/data/unsynced; sleep 1.5; touch /tmp/log\n'
              'echo age $((EPOCHSECONDS - $(stat -c %Y /tmp/log)))')
    for entry, wanted in ('', ['has', 'has']), ('db.fill = /tmp/', ['has setup gone', 'has setup logged']):
        output = run({'db': script}, f'db.disk = /data\n{entry}', 'at 100ms crash db power for 100ms\nat 2s')
        expect(entry, [line for line in printed(output) if line.startswith(('has', 'age'))], [*wanted, 'age 0'])
    sim('twice', *FILES)
    output = run({'db': 'rm -r /tmp/*; echo has $(ls -A /tmp) $(cat /data/link)'}, 'db.disk = /data\ndb.fill = /tmp')
    expect('after emptying /tmp', printed(output), ['has from the image', 'done'])


def run_job(script, entries, lines='at 9s', code=0):
    """Returns the output, and the times at which the program `job` has ended."""
    write({'db': ':', 'job': script}, entries, f'{lines}\nat +0s end', 'names=db others=job watchdog=strict')
    output = sim('run', *FILES, '--trace', 'messages', '--strict', code=code)
    times = re.findall(r'(?m)^ *([\d.]+) +job +halts', output.split('VIOLATED')[0])
    return output, [round(float(it), 1) for it in times]


def policies():
    third = 'mkdir /1 2>&- || mkdir /2 2>&- || exit 0; exit 1'
    for policy in 'on-failure', 'On-Failure:2':
        expect(policy, run_job(third, f'job.restart = {policy}\njob.once = yes')[1], [0, 0.1, 0.3])
    for policy, ends in ('no', [0]), ('on-failure:1', [0, 0.1]):
        output, times = run_job(third, f'job.restart = {policy}\njob.once = yes', code=1)
        expect(policy, times, ends)
        expect_text(policy, output, 'job has ended with exit code 1')
    expect('always', run_job('exit 0', 'job.restart = unless-stopped', 'at 2s')[1], [0, 0.1, 0.3, 0.7, 1.5])
    expect_text('on-failure after 0', run_job('exit 0', 'job.restart = on-failure', code=1)[0], 'NAME.once = yes')
    expect_text('another host', run_job('exit 0', 'db.restart = always', code=1)[0], 'job has ended with exit code 0')
    expect_text('a job that never succeeds',
                run_job('exit 1', 'job.restart = on-failure\njob.once = yes', 'at 60s', 1)[0], 'job has not come up')
    expect_text('the limit after a fault', run_job('mkdir /1 || exit 1', 'job.restart = on-failure:2',
                                                   'at 1s restart job\nat +9s', 1)[0], 'does not start it again')


def jobs():
    """With once = auto, only a program that does not look like a server may end."""
    Path('main.c').write_text("""#include <netinet/in.h>
#include <poll.h>
int main(void) {
    struct sockaddr_in name = {AF_INET, 80};
    struct pollfd file = {socket(AF_INET, SOCK_STREAM, 0), POLLIN};
    return bind(file.fd, (void *)&name, sizeof(name)) || listen(file.fd, 1) || poll(&file, 1, 10);
}
""")
    execute('cc', '-static', '-o', make_root() / 'bin/listen', 'main.c')
    expect('a job', run_job('echo error: not yet; sleep 2; exit 0', 'job.once = auto')[1], [2])
    for script, lines in (('listen; exit', 'at 9s'), ('echo error: no queue; exit 0', 'at 9s'),
                          ('sleep 2; exit 0', 'at 1s restart db\nat +9s')):
        expect_text(script, run_job(script, 'job.once = auto', lines, 1)[0], 'job has ended with exit code 0')
    for once, is_idle in ('yes', False), ('auto', True):
        write({'db': ':', 'job': 'exit 0'}, f'job.once = {once}\nclient = sleep 99')
        Path('test.scn').write_text('cluster programs names=db others=job service=kv\nclient c1\nrun 1s\n')
        expect(f'a silent job with {once}', 'of job never listened' in sim('run', *FILES), is_idle)


def special_files():
    """Each kind of folder has these calls. A watch on a shared volume sees the other hosts."""
    execute('cc', '-O1', '-static', '-o', 'special_calls', HERE / 'special_calls.c')
    os.mkdir('real')
    real = execute('./special_calls', 'real', stdin=subprocess.DEVNULL).splitlines()
    for folder in '/data', '/var/lib':
        output = run({'db': f'/calls {folder} </dev/null'}, 'db.disk = /data\ndb.copy = {here}/special_calls /calls')
        expect(f'in {folder}', printed(output)[:-1], real)
    Path('main.c').write_text("""#include <fcntl.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>
int main(void) {
    char event[99];
    int watcher = inotify_init();
    inotify_add_watch(watcher, "/share", IN_CLOSE_WRITE);
    printf("sees %s\\n", read(watcher, event, sizeof(event)) > 0 ? event + sizeof(struct inotify_event) : "");
    return mkfifo("/share/pipe", 0600) || open("/share/pipe", O_RDWR) < 0;
}
""")
    execute('cc', '-static', '-o', 'watch', 'main.c')
    output = run({'db': '/watch', 'web': 'sleep 0.5; echo x >/share/new'},
                 'db.share = v /share\nweb.share = v /share\ndb.copy = {here}/watch /watch')
    expect_text('the event', output, r'0\.50\d+ +db +prints: sees new')
    expect_text('a named pipe there', output, 'db uses a named pipe on a shared volume')


def shared_sockets():
    """A host reaches its own socket on a shared volume, even a stale one, but not that of another host."""
    Path('main.c').write_text("""#include <sys/socket.h>
#include <sys/un.h>
#include <stdio.h>
#include <unistd.h>
int main(int count, char **words) {
    struct sockaddr_un name = {AF_UNIX, "/share/socket"};
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (count > 1) return bind(fd, (void *)&name, sizeof(name)) || listen(fd, 1) || sleep(2);
    puts(connect(fd, (void *)&name, sizeof(name)) == 0 ? "connected" : "refused");
}
""")
    execute('cc', '-static', '-o', make_root() / 'bin/socket', 'main.c')
    entries = 'one.share = common /share\ntwo.share = common /share'
    output = run({'one': 'socket listen & sleep 1; socket; wait; socket', 'two': ':'}, entries, 'run 3s',
                 words=('--strict',))
    expect_text('its own socket', output, '(?s)prints: connected.*prints: refused')
    output = run({'one': 'socket listen', 'two': 'sleep 1; socket'}, entries, 'run 3s', words=('--strict',), code=2)
    expect_text('the socket of another host', output, 'a Unix socket of another host.*TCP')


def order():
    write({'db': 'sleep 2; touch /up', 'web': ':'},
          'db.ready = sh -c "[ -e /up ] && [ {name} = db ]"\nsetup = sh -c "sleep 1"\nsetup.root = {here}/image\n'
          'setup.after = db\nsetup.once = Yes\nweb.after = setup', cluster='names=db,web others=setup watchdog=on',
          lines='within 9s expect formed\nat +1s restart all\nat +1s\nwithin 9s expect recovered')
    output = sim('run', *FILES, '--trace', 'messages')
    events = 'db +prints: done', 'db +passes its health check', 'setup +halts: exit code 0', 'web +prints: done'
    times = [float(re.search(rf'([\d.]+) +{event}', output)[1]) for event in events]
    check(times[0] <= times[1] and times[1] + 1 <= times[2] <= times[3] < times[2] + 0.1, output)
    check(' note ' not in output, f'the trace has an internal event:\n{output}')
    expect('the runs of the job', output.count('halts'), 1)
    write({'db': ':'}, 'job = sh -c :\njob.root = {here}/image\njob.once = yes\njob.after = db', 'run 2s',
          'names=db others=job')
    output = sim('fuzz', *FILES, '--seeds', '1..3', '--profile', 'crash')
    expect_text('random worlds', output, '3 worlds, 0 findings')
    expect_text('a job that fails',
                run({'db': ':'}, 'job = sh -c "exit 3"\njob.once = yes', cluster='names=db others=job', code=1),
                'job has ended with exit code 3')
    for entries, cause in (('db.ready = sh -c "exit 1"\nweb.after = db', 'the health check of db has not succeeded'),
                           ('db.after = web\nweb.after = db', 'db has not started, because it waits for web')):
        expect_text(entries, run({'db': ':', 'web': ':'}, entries, 'run 5s', words=('--strict',), code=2), cause)


def many_hosts():
    names = [f'service-{letter}' for letter in 'abcdefghijklmno']
    output = run(dict.fromkeys(names, ':'), cluster=f'names={names[0]} others={",".join(names[1:])}',
                 lines='at 100ms crash service-o for 100ms\nat +1s')
    expect('the hosts', re.findall(r'(\S+) +prints: done', output), names + ['service-o'])


def templates():
    """Commands come from the image, through an absolute link, and from a copy."""
    root = make_root()
    (root / 'opt/tests/main').mkdir(parents=True, exist_ok=True)
    for path, text in ((root / 'bin/driver', 'echo driver in $PWD'), (Path('check'), 'echo check')):
        path.write_text(f'#!/bin/sh\n{text}\n')
        path.chmod(0o755)
    (root / 'opt/tests/main/parallel_driver_a').symlink_to('/bin/driver')
    ready = '''echo '{"antithesis_setup":{"status":"complete"}}' >$ANTITHESIS_OUTPUT_DIR/sdk.jsonl'''
    output = run({'db': ':', 'tester1': ready}, 'tester1.tests = /opt/tests/\ntester1.directory = /etc\n'
                 'tester1.copy = {here}/check /opt/tests/main/finally_b', cluster='names=db service=tests',
                 lines='client tester1\nwhen formed\nat +0s verify\nwithin 9s expect verified')
    expect_text('both commands', output, '(?s)prints: driver in /etc.*prints: check')


def limits_of_commands():
    """The model refuses chroot. A command that fails for that reason has no verdict, unlike a later one."""
    ready = '''echo '{"antithesis_setup":{"status":"complete"}}' >$ANTITHESIS_OUTPUT_DIR/sdk.jsonl'''
    Path('commands/main').mkdir(parents=True)
    command = Path('commands/main/parallel_driver_a')
    for before, text, fault, code in (('', 'chroot /data ls', '', 2), ('', 'chroot /data ls 2>&-', '', 2),
                                      ('', 'sleep 2; chroot /data ls', 'at +1s restart db\n', 2),
                                      ('', 'chroot /data ls; sleep 1; echo error: lost order; exit 1', '', 1),
                                      ('chroot /data ls 2>&-; sleep 1', 'exit 1', '', 1)):
        command.write_text(f'#!/bin/sh\n{text}\n')
        command.chmod(0o755)
        write({'db': ':', 'tester1': f'{before}\n{ready}; exec sleep 9999'},
              'tester1.tests = /tests\ntester1.copy = {here}/commands /tests',
              f'client tester1\nwhen formed\n{fault}at +9s', 'names=db service=tests')
        wanted = 'VIOLATED test-command' if code == 1 else 'chroot.*does not support.*After that, .*driver_a has failed'
        expect_text(text, sim('run', *FILES, code=code), wanted)


def isolation():
    """The image has links to this machine's files in the places where the simulator creates files."""
    root, outside = make_root(), Path('outside').resolve()
    outside.mkdir()
    (outside / 'file').write_text('mine\n')
    for link in 'etc/hosts', 'etc/hostname', 'file-target':
        (root / link).symlink_to(outside / 'file')
    (root / 'escape').symlink_to(outside)
    (root / 'up').symlink_to('../outside')
    (root / str(outside)[1:]).mkdir(parents=True)
    (root / 'outside').mkdir()
    before = snapshot(root, outside)
    script = ('echo changed >/mine/file; echo changed >/file; rm -r /data /bin/ls; touch /mine/new /up/disk/new\n'
              'cat /mine/file /file')
    output = run({'db': script}, 'db.copy = {here}/outside /mine {here}/outside/file /file\ndb.disk = /up/disk\n'
                 'db.share = v /up/share\ndb.directory = /up/work', 'at 1s restart db\nat +1s')
    expect('what the program sees', printed(output).count('changed'), 4)
    expect('the files outside', snapshot(root, outside), before)
    for link in 'etc/hosts', 'etc/hostname':
        (root / link).unlink()


def replay():
    """Neither the real time, nor the place of the image, nor the user changes a run."""
    script = ('touch /new /share/new; mkdir /folder; ls -i /\n'
              'stat -c "%n %d %i %Y %b %h" /new /share/new /folder /bin /bin/sh /data')
    add_files('tmp/folder/file', 'filled/folder/file')
    filled = 'touch /{tmp,filled,memory}/new; stat -c "%n %d %i %Y %b %h" /{tmp,filled,memory} /{tmp,filled,memory}/*'
    write({'db': script, 'web': filled}, 'db.share = v /share\ndb.disk = /data\n'
          'web.share = w /filled\nweb.fill = /filled /tmp\nweb.tmpfs = /memory', 'at 500ms restart web\nat 1s')

    def fingerprint(program=PROGRAM, **options):
        return re.search(r'fingerprint (\w+)', execute(program, 'sim', 'run', *FILES, **options))[1]

    sim('twice', *FILES)
    first = fingerprint()
    Path.cwd().chmod(0o755)
    Path('moved').mkdir()
    execute('cp', '-a', 'image/', 'db.sh', 'web.sh', 'test.scn', 'test.programs', PROGRAM, 'moved')
    expect('in another folder', fingerprint(cwd='moved'), first)
    if os.geteuid() == 0:
        execute('chown', '-hR', f'{NOBODY}:{NOBODY}', 'moved')
        expect('as another user', fingerprint('./' + Path(PROGRAM).name, cwd='moved', user=NOBODY, group=NOBODY,
                                              extra_groups=[]), first)


def killed():
    write({'db': 'while :; do touch /file; sleep 0.01; done'}, 'db.disk = /data\ndb.share = v /share', 'run 1h')
    mounts = Path('/proc/self/mountinfo').read_text()

    def descendants(pid):
        children = ' '.join(path.read_text() for path in Path(f'/proc/{pid}/task').glob('*/children')).split()
        return [it for child in children for it in (child, *descendants(child))]

    def has_started():
        try:
            return found if len(found := descendants(search.pid)) >= 3 else None
        except OSError:
            return None

    with subprocess.Popen([PROGRAM, 'sim', 'fuzz', *FILES, '--jobs', '1'], stdout=subprocess.DEVNULL) as search:
        try:
            processes = wait_until('a world runs', has_started, 20)
        finally:
            search.send_signal(signal.SIGKILL)
    wait_until('its processes have ended', lambda: not any(Path(f'/proc/{pid}/ns/mnt').exists() for pid in processes),
               20)
    expect('the mounts', Path('/proc/self/mountinfo').read_text(), mounts)


def static_program():
    """A root needs neither a shell nor a C library nor any folder."""
    Path('bare').mkdir()
    Path('main.c').write_text(
        '#include <stdio.h>\n#include <unistd.h>\nint main(void) { puts("alone"); return pause(); }\n')
    execute('cc', '-static', '-o', 'bare/server', 'main.c')
    Path('test.programs').write_text('node = /server\nnode.root = bare\nnode.disk = /var/lib/data\n')
    Path('test.scn').write_text('cluster programs nodes=2\nwithin 1s expect printed all "alone"\n')
    sim('twice', *FILES)


def mistakes():
    causes = {
        'db.disk = data': 'expected a short absolute path',
        'db.disk = /a/../b': r'without \.\.',
        'db.disk = /tmp/': 'the simulator provides this path',
        'db.share = /a': 'expected pairs',
        'db.share = ../a /a': "a volume's name",
        'db.share = a/b/../../.. /a': "a volume's name",
        'db.mount-options = /a': 'expected pairs',
        'db.mount-options = /a ro,mode=9': 'mode=OCTAL',
        'db.networks = a=b,,c': 'NETWORK=NAME,NAME',
        'db.extra-hosts = a=b#c': 'NAME=ADDRESS',
        'db.container = stop-signal=65': 'stop-signal=NUMBER',
        'db.health = interval=0s': 'retries=COUNT',
        'db.after = db:ended': ':started',
        'db.copy = missing /a': 'missing: No such file',
        'db.copy = /dev/null /a': 'only a file or a folder',
        'db.user = db db': 'expected a number',
        'db.user = 5': 'of its group',
        'db.address = 1.2.3': 'expected an IPv4 address',
        'db.names = a,b': 'between blanks',
        'db.environment = A': 'KEY=VALUE',
        'db.once = maybe': 'yes or no',
        'db.restart = on-failure:x': 'on-failure:COUNT',
        'db.after = nobody': 'a host that the scenario lacks',
        'db.ready = missing': 'health check.*missing: No such file',
        'db.tests = /missing': 'the root has no such',
        'other.root = missing': 'make images',
        'other.root = {here}/image': 'no process or group',
    }
    for entries, cause in causes.items():
        expect_text(entries, run({'db': ':'}, entries, code=2), cause)
    expect_text('two addresses', run({'a': ':', 'b': ':'}, 'a.address = 10.9.0.2\nb.address = 10.9.0.2', code=2),
                'a and b both have the address')
    expect_text('a usual address that is taken', run({'a': ':', 'b': 'getent hosts b'}, 'a.address = 10.0.0.2'),
                '10.0.1.2 +b')
    expect_text('no root', run({'db': ':'}, 'web = true\nweb.disk = /a', cluster='names=db,web', code=2),
                'needs the entry web.root')
    for cluster, cause in (('names=db nodes=1', 'names= replaces nodes='), ('names=db others=db', 'given twice'),
                           ('names=db,leader', 'has a meaning already'),
                           ('names=db others=c1', 'has a meaning already'), ('names=db,Web', 'lower-case')):
        expect_text(cluster, run({'db': ':'}, cluster=cluster, code=2), cause)
    Path('test.programs').write_text('node = python3\nnode.root = {here}/image\n')
    Path('test.scn').write_text('cluster programs nodes=1\nrun 1s\n')
    expect_text('a command of this machine', sim('run', *FILES, code=2),
                'cannot be started in its root: python3: No such file')


main([
    settings, users, disks, unsafe_syncs, shares, filled_volumes, temporary_files, policies, jobs, shared_sockets,
    order, many_hosts, templates, limits_of_commands, isolation, replay, killed, static_program, mistakes,
    special_files
])
