"""Runs a client program against three Terrarium servers. usage: ensemble.py PROGRAM COMMAND...

In COMMAND, @hosts is replaced by HOST:PORT,HOST:PORT,HOST:PORT, and @pids by the servers' PIDs. A killed server is
restarted after a second. If COMMAND fails, the end of each server's log is printed, and the exit code is 1.
"""
import subprocess
import sys
import threading

from support.checks import expect, run, wait_until
from support.launcher import QUICK, Ensemble


def restart(ensemble, server, ending):
    while not ending.is_set():
        ensemble.running[server].wait()
        if not ending.wait(1):
            ensemble.start(server)


def main(program, directory):
    ending = threading.Event()
    with Ensemble(directory, program, lines=QUICK + '4lw.commands.whitelist=*\nextendedTypesEnabled=true\n') as ensemble:
        ensemble.start(*ensemble.servers)
        try:
            for server in ensemble.servers:
                wait_until(f'server {server} to serve', lambda server=server: ensemble.mode(server), 60)
                threading.Thread(target=restart, args=(ensemble, server, ending), daemon=True).start()
            hosts = ','.join(map(ensemble.host, ensemble.servers))
            pids = ','.join(str(ensemble.running[server].pid) for server in ensemble.servers)
            command = [word.replace('@hosts', hosts).replace('@pids', pids) for word in sys.argv[2:]]
            expect('the exit code of ' + command[0], subprocess.run(command, check=False).returncode, 0)
        finally:
            ending.set()


run(main)
