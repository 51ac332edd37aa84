"""The image of build_image.py in real containers: compose.yaml, Apache's volumes, and restricted containers."""
import os
import re
import signal
import time
from pathlib import Path

from help_clients import Writers, connected, mode_at
from help_compose import HOSTS, SERVERS, container, host, make_project, up, wait_for_leader
from support import podman, sandbox
from support.checks import cannot_run, check, expect, expect_text, run_checks, wait_until
from support.launcher import Server, class_path

VOLUMES = ('--volume=data:/data', '--volume=datalog:/datalog')


def wait_until_healthy(name: str) -> None:
    def is_healthy() -> bool:
        check(podman.inspect(name)['State']['Running'], f'{name} has exited: {podman.logs(name)}')
        return podman.is_healthy(name)
    wait_until(f'{name} to be healthy', is_healthy)


def user_of(name: str) -> int:
    status = Path(f'/proc/{podman.inspect(name)["State"]["Pid"]}/status').read_text()
    return int(re.search(r'^Uid:\s*(\d+)', status, re.M)[1])


def start_alone(*options: str) -> str:
    """Starts the container `zk`, and returns its address for clients."""
    podman.call('run', '--detach', '--replace', '--name=zk', *VOLUMES, *options, 'terrarium')
    wait_until_healthy('zk')
    wait_until('zk to serve', lambda: mode_at(podman.address('zk')))
    return podman.address('zk') + ':2181'


def stop_alone() -> None:
    podman.call('stop', 'zk')
    expect('the exit code after SIGTERM', podman.inspect('zk')['State']['ExitCode'], 0)


def remove_alone() -> None:
    podman.call('rm', '--force', '--volumes', 'zk')
    podman.call('volume', 'rm', 'data', 'datalog')


def check_compose(work: Path) -> None:
    project = make_project(work)
    leader = up(project)
    for server in SERVERS:
        wait_until_healthy(container(server))
        expect('the user of a server', user_of(container(server)), 1000)
    writers = Writers(HOSTS, '/load')
    writers.wait_for_progress()

    os.kill(podman.inspect(container(leader))['State']['Pid'], signal.SIGKILL)
    wait_until('the restart policy', lambda: podman.inspect(container(leader))['RestartCount'] == 1)
    wait_for_leader()
    writers.check_sessions()
    writers.stop()

    begin = time.monotonic()
    project.call('stop')
    print(f'compose: {writers.summary()}; stopped in {time.monotonic() - begin:.1f} s')
    for server in SERVERS:  # after the grace time, it would be 137
        expect('the exit code after SIGTERM', podman.inspect(container(server))['State']['ExitCode'], 0)
    project.call('down')
    up(project)
    writers.check_kept(map(host, SERVERS))
    project.call('down', '--volumes')


def check_unhealthy(work: Path) -> None:
    podman.call('run', '--detach', '--name=idle', 'terrarium', 'sleep', 'infinity')
    check(not podman.is_healthy('idle'), 'a container without a server is healthy')
    podman.call('rm', '--force', '--time=0', 'idle')


def check_volumes_of_apache(work: Path) -> None:
    """Apache's server writes them in the layout of the official image, with a snapshot and a later log."""
    data, datalog = (podman.volume_path(podman.call('volume', 'create', name)) for name in ('data', 'datalog'))
    apache = Server(None, str(work / 'apache'), 2191)
    Path(apache.config).write_text(f'dataDir={data}\ndataLogDir={datalog}\nclientPort=2191\nsnapCount=100\n'
                                   'admin.enableServer=false\n')
    (data / 'myid').write_text('1\n')
    with apache, connected('127.0.0.1:2191') as client:
        for number in range(250):
            client.create(f'/apache/{number}', str(number).encode(), makepath=True)
    sandbox.call('chown', '-R', '1000:1000', data, datalog)
    with connected(start_alone()) as client:
        for number in range(250):
            expect('a value that Apache has stored', client.get(f'/apache/{number}')[0], str(number).encode())
        client.create('/terrarium')
    remove_alone()


def check_restricted(work: Path) -> None:
    """A second container on the same volumes has the data, and its own settings."""
    read_only = ('--read-only', '--read-only-tmpfs=false')
    powerless = ('--cap-drop=ALL', '--security-opt=no-new-privileges')
    for user, options in ((1000, read_only), (0, powerless), (54321, ('--user=54321',)),
                          (54321, (*read_only, *powerless, '--user=54321:54321'))):
        options += ('--passwd=false',)  # as with Docker, the user has no name
        with connected(start_alone(*options)) as client:
            client.create('/kept', b'value')
        expect(f'the user with {options}', user_of('zk'), user)
        stop_alone()
        start_alone(*options, '--env=ZOO_4LW_COMMANDS_WHITELIST=srvr,ruok,conf', '--env=ZOO_TICK_TIME=1234')
        expect_text('the data', podman.call('exec', 'zk', 'terrarium', 'cli', 'get', '/kept'), 'value')
        expect_text('the settings', podman.call('exec', 'zk', 'terrarium', 'word', 'conf'), 'tickTime=1234')
        expect_text('the status', podman.call('exec', 'zk', 'zkServer.sh', 'status'), 'Mode: standalone')
        podman.call('exec', 'zk', 'terrarium', 'backup', '--config', '/data', '/logs/backup')
        check('ERROR' not in podman.logs('zk'), f'with {options}: {podman.logs("zk")}')
        stop_alone()
        remove_alone()


def check_reload_without_procps(work: Path) -> None:
    """The image has the package's unit. systemd would replace $$ by $, and set MAINPID."""
    podman.call('run', '--detach', '--name=zk', *VOLUMES, 'terrarium', 'terrarium', 'server',
                '--log-file', '/logs/server.log', '/conf/zoo.cfg')
    wait_until_healthy('zk')
    check(podman.attempt('exec', 'zk', 'test', '-e', '/bin/kill').returncode != 0, 'the image has procps')
    unit = podman.call('exec', 'zk', 'cat', '/usr/lib/systemd/system/terrarium.service')
    reload = re.search(r'^ExecReload=(.*)', unit, re.M)[1].replace('$$', '$')
    podman.call('exec', '--env=MAINPID=1', 'zk', 'sh', '-c', 'exec ' + reload)
    wait_until('the reload', lambda: 'reopened the log' in podman.call('exec', 'zk', 'cat', '/logs/server.log'))
    remove_alone()


def main(work: Path) -> None:
    podman.set_up(work)
    podman.load(podman.IMAGES / 'server.tar')
    run_checks((check_compose, check_unhealthy, check_volumes_of_apache, check_restricted,
                check_reload_without_procps), work)


if __name__ == '__main__':
    if not class_path():
        cannot_run('Apache ZooKeeper', 'libzookeeper-java')
    podman.run(main)
