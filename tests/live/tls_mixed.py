#!/usr/bin/env python3
"""Tests quorum TLS with one shared keytool-style certificate, on three-server Terrarium, Apache and mixed ensembles.

usage: tls_mixed.py PROGRAM. APACHE_JARS names a directory with an Apache release to use instead of Debian's.
Prints how long each ensemble took until all three servers were serving.
"""
import os
import subprocess
import sys
import tempfile
import time

from support.checks import PATIENCE_S, cannot_run
from support.launcher import QUICK, Ensemble, apache_command, class_path

PROGRAM = os.path.abspath(sys.argv[1])
# Apache 3.8 checks the names of hosts unless it is told not to, 3.9 does not.
KEYS = '''sslQuorum=true
ssl.quorum.keyStore.location=KEYS/server.jks
ssl.quorum.keyStore.password=changeit
ssl.quorum.trustStore.location=KEYS/trust.jks
ssl.quorum.trustStore.password=changeit
ssl.quorum.hostnameVerification=false
4lw.commands.whitelist=*
'''
# Which of the servers 1 to 3 are Apache's. Where three of them find no leader (Debian's 3.8.0 may not), two are not asked to.
MIXES = {"Apache's": (1, 2, 3), 'ours': (), 'Apache leads two of ours': (3,), 'one of ours follows Apache': (2, 3), 'ours leads two of Apache': (1, 2)}


def keytool(*arguments):
    subprocess.run(['keytool', *arguments, '-storepass', 'changeit'], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def make_keys(directory):
    store, certificate = directory + '/server.jks', directory + '/server.crt'
    keytool('-genkeypair', '-alias', 'zookeeper', '-keyalg', 'RSA', '-dname', 'CN=zookeeper', '-keystore', store)
    keytool('-exportcert', '-alias', 'zookeeper', '-keystore', store, '-file', certificate)
    keytool('-importcert', '-noprompt', '-alias', 'zookeeper', '-keystore', directory + '/trust.jks', '-file', certificate)


def modes(ensemble):
    """What each server says that it is; '-': nothing yet."""
    return [ensemble.mode(server) or '-' for server in ensemble.servers]


def run(directory, keys, apache):
    """The seconds until all serve, each with what was written at another. None: three of Apache's found no leader."""
    with Ensemble(directory, PROGRAM, lines=QUICK + KEYS.replace('KEYS', keys)) as ensemble:
        began = time.monotonic()
        for server in ensemble.servers:
            ensemble.start(server, command=apache_command() + [ensemble.config(server)] if server in apache else None)
        while sorted(modes(ensemble)) != ['follower', 'follower', 'leader']:
            if time.monotonic() - began > PATIENCE_S:
                if len(apache) == 3:
                    return None
                print(modes(ensemble), *(ensemble.log(server)[-3000:] for server in ensemble.servers), sep='\n')
                sys.exit(f'no leader after {PATIENCE_S} s')
            time.sleep(0.05)
        took = time.monotonic() - began
        for server in ensemble.servers:
            ensemble.ask('cli', '-server', ensemble.host(server), 'create', f'/from{server}', 'x', code=0)
        for server in ensemble.servers:
            ensemble.ask('cli', '-server', ensemble.host(server), 'sync', '/', code=0)
            listed = ensemble.ask('cli', '-server', ensemble.host(server), 'ls', '/', code=0)
            assert all(f'from{other}' in listed for other in ensemble.servers), listed
        return took


if class_path() is None:
    cannot_run('java or ZooKeeper', 'default-jdk-headless libzookeeper-java')
with tempfile.TemporaryDirectory() as work:
    make_keys(work)
    alone = True
    for index, (name, apaches) in enumerate(MIXES.items()):
        if len(apaches) == 2 and not alone:
            continue
        seconds = run(f'{work}/{index}', work, apaches)
        alone = alone and seconds is not None
        print(f'{name}: ' + (f'all serve after {seconds:.1f} s' if seconds is not None else f'no leader after {PATIENCE_S} s'), flush=True)
