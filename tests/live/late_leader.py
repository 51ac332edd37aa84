"""An elected Apache leader opens its quorum port late, as on a busy machine. usage: late_leader.py [PROGRAM]

One of three servers is down. The Terrarium follower stops waiting for the leader after half a second, and no other
server can complete a quorum. Both must start a new election immediately, without waiting for initLimit, which
outlasts the test. Exit code 77 means that a dependency is missing.
"""
import signal
import time

from support.checks import Failure, cannot_run, run, wait_until
from support.launcher import Ensemble, apache_command, class_path
from support.ports import listens

LEADER, FOLLOWER = 3, 2
LATE_S = 1.5
TRIES = 20
GIVEN_UP = 'the leader does not accept connections'


def play(ensemble):
    """Seconds from the moment when the leader continues until its follower serves; None: it was not late."""
    ensemble.start(LEADER, command=apache_command() + [ensemble.config(LEADER)])
    wait_until("Apache's server looks for others", lambda: listens(ensemble.election_port(LEADER)))
    ensemble.start(FOLLOWER)
    wait_until('it is elected', lambda: f'server {LEADER} was elected' in ensemble.log(FOLLOWER))
    ensemble.running[LEADER].send_signal(signal.SIGSTOP)
    time.sleep(LATE_S)
    ensemble.running[LEADER].send_signal(signal.SIGCONT)
    woken = time.monotonic()
    wait_until('the follower serves', lambda: ensemble.mode(FOLLOWER) == 'follower')
    took = time.monotonic() - woken
    return took if GIVEN_UP in ensemble.log(FOLLOWER) else None


def main(program, directory):
    if class_path() is None:
        cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')
    for number in range(TRIES):
        with Ensemble(f'{directory}/{number}', program, lines='tickTime=2000\ninitLimit=1000\nsyncLimit=5\n') as ensemble:
            took = play(ensemble)
        if took is not None:
            print(f'late leader: given up, and followed {took:.1f} s after it had woken')
            return
    raise Failure('the leader was never stopped before it had opened its port')


run(main)
