"""reconfigEnabled with a configuration directory that the servers cannot write. usage: read_only_conf.py [PROGRAM]

As with Apache, the ensemble serves, logs an error, and accepts reconfigurations.
"""
import logging
import os
import shutil
import subprocess

from kazoo.client import KazooClient

from support.checks import check, run, wait_until
from support.launcher import QUICK, Ensemble

NOBODY = ['setpriv', '--reuid', '65534', '--regid', '65534', '--clear-groups'] if os.getuid() == 0 else []


def start(ensemble, *servers):
    for server in servers:
        ensemble.start(server, command=[*NOBODY, ensemble.program, 'server', f'{ensemble.work}/conf/{server}.cfg'])
    for server in servers:
        wait_until('a server to serve', lambda server=server: ensemble.mode(server))


def with_client(ensemble, server, action):
    client = KazooClient(ensemble.host(server), timeout=20)
    client.start(60)
    try:
        return client.retry(action, client)
    finally:
        client.stop()


def voters(ensemble, server):
    return with_client(ensemble, server, lambda client: client.get('/zookeeper/config')[0].count(b'participant'))


def warns(ensemble):
    done = subprocess.run([*NOBODY, ensemble.program, 'server', '--check', ensemble.work + '/conf/1.cfg'],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=True)
    return any('reconfigEnabled' in line and ensemble.work + '/conf/:' in line for line in done.stdout.splitlines())


def main(program, directory):
    logging.disable(logging.CRITICAL)
    conf = directory + '/conf'
    os.mkdir(conf)
    os.chmod(directory, 0o755)
    with Ensemble(directory, shutil.copy(program, directory), lines=QUICK + 'reconfigEnabled=true\nskipACL=yes\n') as ensemble:
        for server in ensemble.servers:
            shutil.copy(ensemble.config(server), f'{conf}/{server}.cfg')
            os.chmod(ensemble.directory(server), 0o777)
        os.chmod(conf, 0o555)
        try:
            check(warns(ensemble), '--check does not warn about the directory')
            start(ensemble, 1, 2, 3)
            with_client(ensemble, 1, lambda client: client.create('/first'))
            for server in ensemble.servers:
                errors = [line for line in ensemble.log(server).splitlines() if 'ERROR' in line]
                check(any(f'{conf}/{server}.cfg' in line for line in errors), 'no error names the file')

            ensemble.kill(1, 2, 3)
            start(ensemble, 1, 2, 3)
            check(with_client(ensemble, 2, lambda client: client.exists('/first')), 'a node is gone after a restart')

            with_client(ensemble, 1, lambda client: client.reconfig(None, '3', None))
            ensemble.kill(3, 1)
            start(ensemble, 1)
            check(voters(ensemble, 1) == 2, 'a restarted server has not learned the new membership')
            check(sorted(os.listdir(conf)) == ['1.cfg', '2.cfg', '3.cfg'], 'the directory was writable')
        finally:
            os.chmod(conf, 0o755)
    print('ok')


if __name__ == '__main__':
    run(main)
