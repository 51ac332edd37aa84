"""Kills leaders; clients of the other servers must not notice. usage: failover_clients.py [KILLS [apache]]
       failover_clients.py --hand-over TIMES

There are three Terrarium servers and two workers of each kind (kazoo, Apache's Java and C clients), each connected to one server only. Before
a kill (SIGKILL) the leader's clients move to a server with no worker of their kind. The leader restarts a second later. Exit code 0: no
request failed, no session event occurred, and every result was correct. `apache` only measures Apache's servers.
With --hand-over leaders are asked to hand over instead, and their own clients stay. TERRARIUM names the program (default:
build/terrarium-server).

A worker reads lines `HOST:PORT HOME`: it leaves its session, opens the next one there, and works below the new node HOME until its
input ends. One thread writes without a pause of more than 2 ms: four sets in a row, each expecting the version that the one before
makes, a sequential node, a multi that needs all of that, and /bell, which all share. Another one reads: sync, what was written, its
ephemeral node, and a watch on /bell. It prints, with times of CLOCK_MONOTONIC in microseconds:

    at HOST:PORT             the session is open
    quiet FROM TO            no write was answered in between, for over 10 ms
    bad TIME KIND TEXT       a request failed, a session event other than connected occurred, or a result is wrong
    requests COUNT           the total so far, printed when the worker leaves a session

What the libraries do with a session of 10 s when nothing arrives: Apache's send a ping after 3.3 s in which they sent nothing
(Java's, ClientCnxn.SendThread.run: 2.3 s; C's, zookeeper_interest(): only while no request waits for its answer) and leave the
server when they received nothing for 6.7 s. kazoo sends one after 2.9 to 3.3 s and leaves when as much time again brings no answer
(ConnectionHandler._connect_attempt).
"""
import collections
import os
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from help_admin import Admins
from support.checks import PATIENCE_S, ROOT, cannot_run, wait_until
from support.launcher import QUICK, Ensemble, apache_command, class_path

try:
    from kazoo.client import KazooClient
    from kazoo.exceptions import ConnectionLoss, KazooException, SessionExpiredError
except ImportError:
    cannot_run('the Python module kazoo')

PROGRAM = os.path.realpath(os.environ.get('TERRARIUM', ROOT + '/build/terrarium-server'))
SOURCE = ROOT + '/tests/live/clients/failover_client'
KINDS = ('kazoo', 'Java', 'C')
SERVERS = 3
WORKS_S = 1.1, 1.6  # between two kills, after all servers serve again
SECOND_US = 1000000
SHOWN = 20

# As in the other two workers.
SESSION_S, IN_A_ROW, PACE_S, RETRY_S = 10, 4, 0.002, 0.02
QUIET_US, WATCH_US = 10000, 5000000


def now_us():
    return time.monotonic_ns() // 1000


# ---- the worker with kazoo ----

def say(line):
    sys.stdout.write(line + '\n')  # in one piece, since several threads print


def bad(kind, text):
    say(f'bad {now_us()} {kind} {text}')


class Kazoo:
    requests = 0

    def __init__(self, host, home):
        self.home = home
        self.ending = False
        self.version = 0  # of HOME/set, by the last answer to a write of it
        self.marked = 0  # version of HOME/marked
        self.made = 0  # number of the next node in HOME/queue
        self.written_us = None
        self.watches = self.fired = 0  # the number of the last one
        self.watched_us, self.seen = 0, -1
        self.client = KazooClient(hosts=host, timeout=SESSION_S)
        self.client.start(timeout=60)
        self.client.add_listener(self.on_session)
        self.session = self.client.client_id[0]
        for name in ('', '/set', '/marked', '/queue'):
            self.client.create(home + name)
        self.client.create(home + '/alive', ephemeral=True)
        self.threads = [threading.Thread(target=self.repeat, args=(action,)) for action in (self.write, self.read)]
        for thread in self.threads:
            thread.start()
        say(f'at {host}')

    def leave(self):
        self.ending = True
        for thread in self.threads:
            thread.join()
        self.client.stop()
        self.client.close()
        say(f'requests {Kazoo.requests}')

    def on_session(self, state):
        if state != 'CONNECTED' and not self.ending:
            bad('session', state)

    def repeat(self, action):
        while not self.ending:
            try:
                action()
            except KazooException as failure:
                self.failed(action.__name__, failure)
                self.look(action == self.write)
            time.sleep(PACE_S)

    @staticmethod
    def failed(request, failure):
        Kazoo.requests += 1
        bad('request', f'{request}: {type(failure).__name__}')

    def look(self, writes):
        """After a failure nobody knows what was done: look, as soon as the server answers again."""
        while True:
            try:
                found = [self.client.exists(self.home + name) for name in ('/set', '/marked', '/queue')]
                break
            except ConnectionLoss:
                time.sleep(RETRY_S)
            except SessionExpiredError:
                os._exit(1)
        if writes:
            self.version, self.marked = found[0].version, found[1].version
            self.made = (found[2].cversion + found[2].numChildren) // 2

    def written(self, request, got, expected):
        """A write was answered, with a number that can be told beforehand."""
        now = now_us()
        Kazoo.requests += 1
        if self.written_us is not None and now - self.written_us > QUIET_US:
            say(f'quiet {self.written_us} {now}')
        self.written_us = now
        if got != expected:
            bad('result', f'{request}: {got}, not {expected}')

    def write(self):
        first = self.version
        for answer in [self.client.set_async(self.home + '/set', b'x', first + i) for i in range(IN_A_ROW)]:
            try:
                version = answer.get().version
                self.written('set', version, self.version + 1)
                self.version = version
            except KazooException as failure:
                self.failed('set', failure)
        if self.version != first + IN_A_ROW:
            self.look(True)
        path = self.client.create(self.home + '/queue/n-', sequence=True)
        number = int(path[-10:])
        self.written('create', number, self.made)
        self.made = number + 1
        multi = self.client.transaction()
        multi.check(self.home + '/set', self.version)
        multi.delete(path, 0)
        multi.set_data(self.home + '/marked', b'x', self.marked)
        results = multi.commit()
        for result in results:
            if isinstance(result, KazooException):
                raise result
        self.marked += 1
        self.written('multi', results[2].version, self.marked)
        self.client.set('/bell', b'x')
        self.written('set', 0, 0)

    def read(self):
        least = self.version
        self.client.sync(self.home)
        version = self.client.get(self.home + '/set')[1].version
        if version < least:
            bad('result', f'get: version {version} after {least}')
        alive = self.client.exists(self.home + '/alive')
        if alive is None or alive.ephemeralOwner != self.session:
            bad('result', 'the ephemeral node is gone')
        Kazoo.requests += 3
        self.watch_the_bell()

    def watch_the_bell(self):
        """Everybody rings it. A watch that fired means that a read now shows something newer."""
        if self.fired < self.watches:
            if now_us() - self.watched_us > WATCH_US:
                bad('result', f'watch {self.watches} did not fire')
                self.watched_us = now_us()
            return
        self.watches += 1
        number = self.watches
        try:
            version = self.client.get('/bell', watch=lambda event: self.on_bell(event, number))[1].version
        except KazooException:
            self.fired, self.seen = number, -1
            raise
        Kazoo.requests += 1
        if version <= self.seen:
            bad('result', f'get: version {version} behind a watch that fired after {self.seen}')
        self.watched_us, self.seen = now_us(), version

    def on_bell(self, event, number):
        if event.type == 'NONE':  # kazoo drops its watches with the connection
            self.seen = -1
        elif self.fired != number - 1:
            bad('result', f'watch {number} fired again')
        self.fired = number


def work_with_kazoo():
    sys.stdout.reconfigure(line_buffering=True)
    current = None
    for line in sys.stdin:
        if current is not None:
            current.leave()
        current = Kazoo(*line.split())
    if current is not None:
        current.leave()


# ---- workers as the test sees them ----

class Worker:
    homes = 0

    def __init__(self, kind, command, log):
        self.kind = kind
        self.host = None
        self.at = None
        self.requests = 0
        self.quiet = []
        self.bad = []
        with open(log, 'a', encoding='utf-8') as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)
        self.reader = threading.Thread(target=self.collect)
        self.reader.start()

    def collect(self):
        for line in self.process.stdout:
            word, rest = line.rstrip('\n').split(' ', 1)
            if word == 'at':
                self.at = rest
            elif word == 'quiet':
                self.quiet.append(tuple(int(time_us) for time_us in rest.split()))
            elif word == 'bad':
                time_us, what, text = rest.split(' ', 2)
                self.bad.append((int(time_us), what, text))
            elif word == 'requests':
                self.requests = int(rest)

    def go(self, host):
        Worker.homes += 1
        self.host = host
        self.process.stdin.write(f'{host} /w{Worker.homes}\n')
        self.process.stdin.flush()

    def end(self):
        self.process.stdin.close()
        try:
            self.process.wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
        self.reader.join()
        if self.process.wait() != 0:
            self.bad.append((now_us(), 'request', f'the worker did not end well: exit {self.process.returncode}'))


def longest_ms(pauses):
    return max([end - start for start, end in pauses], default=QUIET_US) / 1000


def commands(directory):
    """How each kind of worker is started, after it was built."""
    if class_path() is None or shutil.which('javac') is None:
        cannot_run("Apache's Java client or javac", 'default-jdk-headless libzookeeper-java')
    if not os.path.exists('/usr/include/zookeeper/zookeeper.h'):
        cannot_run("Apache's C client", 'libzookeeper-mt-dev')
    subprocess.run(['cc', '-DTHREADED', '-Wall', '-Wextra', '-O1', SOURCE + '.c', '-o', directory + '/client', '-lzookeeper_mt',
                    '-lpthread'], check=True)
    subprocess.run(['javac', '-d', directory, '-cp', class_path(), SOURCE + '.java'], check=True)
    return {'kazoo': [sys.executable, os.path.abspath(__file__), '--kazoo'],
            'Java': ['java', '-XX:TieredStopAtLevel=1', '-cp', directory + ':' + class_path(), 'Failover'],
            'C': [directory + '/client']}


# ---- the test ----

class Test:
    def __init__(self, directory, ensemble, apache, planned):
        self.ensemble = ensemble
        self.apache = apache
        self.log = directory + '/workers.err'
        self.commands = commands(directory)
        self.workers = []
        self.admins = Admins(ensemble) if planned else None
        self.changes = []  # when the leader was killed, or told to hand over, in microseconds

    def start(self, *servers):
        for server in servers:
            self.ensemble.start(server, command=apache_command() + [self.ensemble.config(server)] if self.apache else None)

    def leader(self):
        """The leader, as soon as all servers serve."""
        def find():
            words = [self.ensemble.ask('word', 'srvr', self.ensemble.host(server)) for server in self.ensemble.servers]
            leaders = [server for server, word in zip(self.ensemble.servers, words) if 'Mode: leader' in word]
            return leaders[0] if leaders and sum('Mode: follower' in word for word in words) == SERVERS - 1 else None
        return wait_until('all servers to serve', find)

    def place(self, *servers):
        """A worker of each kind at each of these servers; those that are there stay."""
        for kind in KINDS:
            hosts = {self.ensemble.host(server) for server in servers}
            alive = [worker for worker in self.workers if worker.kind == kind and worker.process.poll() is None]
            free = [worker for worker in alive if worker.host not in hosts]
            for host in hosts - {worker.host for worker in alive}:
                if not free:
                    free.append(Worker(kind, self.commands[kind], self.log))
                    self.workers.append(free[0])
                free.pop().go(host)
        for worker in self.workers:
            wait_until(f'a worker with {worker.kind} to work at {worker.host}',
                       lambda one=worker: one.at == one.host or one.process.poll() is not None)

    def change(self):
        leader = self.leader()
        others = [server for server in self.ensemble.servers if server != leader]
        self.place(*([leader, others[0]] if self.admins else others))
        time.sleep(random.Random(len(self.changes)).uniform(*WORKS_S))
        start = now_us()
        if self.admins:
            self.admins.hand_over(leader)
            time.sleep(1)
        else:
            self.ensemble.kill(leader)
            time.sleep(1)
            self.start(leader)
        self.changes.append(start)

    def run(self, times):
        self.start(*self.ensemble.servers)
        self.ensemble.ask('cli', '-server', self.ensemble.host(self.leader()), 'create', '/bell', 'x', code=0)
        try:
            for _ in range(times):
                self.change()
            self.leader()
            time.sleep(WORKS_S[1])
        finally:
            for worker in self.workers:
                worker.end()

    def report(self):
        """Prints what the workers saw; returns how much of it was bad."""
        count = collections.Counter((worker.kind, what) for worker in self.workers for _, what, _ in worker.bad)
        print('        requests  failed  session events  untrue | longest time without an answered write, ms:\n'
              f'{"":50}| median     90 %    worst    in the second before: median')
        for kind in KINDS:
            workers = [worker for worker in self.workers if worker.kind == kind]
            quiet = [pause for worker in workers for pause in worker.quiet]
            before = [longest_ms(pause for pause in quiet if at - SECOND_US < pause[1] <= at) for at in self.changes]
            after = sorted(longest_ms(pause for pause in quiet if pause[0] < at + SECOND_US and at < pause[1]) for at in self.changes)
            print(f'{kind:6}{sum(worker.requests for worker in workers):10}{count[kind, "request"]:8}{count[kind, "session"]:16}'
                  f'{count[kind, "result"]:8}  |{statistics.median(after):7.0f}{after[len(after) * 9 // 10]:9.0f}{after[-1]:9.0f}'
                  f'{statistics.median(before):33.0f}')
        all_bad = sorted((time_us, worker.kind, worker.host, what, text)
                         for worker in self.workers for time_us, what, text in worker.bad)
        for time_us, kind, host, what, text in all_bad[:SHOWN]:
            number = sum(at <= time_us for at in self.changes)
            after_ms = (time_us - self.changes[max(number, 1) - 1]) / 1000
            print(f'{after_ms:8.1f} ms after change {number}: {kind} at {host}: {what}: {text}')
        return len(all_bad)


def main(arguments):
    planned = arguments[:1] == ['--hand-over']
    arguments = arguments[planned:]
    times = int(arguments[0]) if arguments else 5
    apache = arguments[1:] == ['apache']
    directory = tempfile.mkdtemp()
    with Ensemble(directory, PROGRAM, SERVERS, QUICK) as ensemble:
        test = Test(directory, ensemble, apache, planned)
        test.run(times)
    if test.report() > 0 and not apache:
        print(f'FAILED; logs of the servers: {directory}/*/server.out')
        return 1
    shutil.rmtree(directory)
    return 0


if __name__ == '__main__':
    if sys.argv[1:] == ['--kazoo']:
        work_with_kazoo()
    else:
        sys.exit(main(sys.argv[1:]))
