"""A learner falls far behind on a narrow link and catches up, while the leader takes snapshots and purges its logs.

It must keep its connection and its clients, and the leader must stay within its memory budget. Server 1 is the learner.
"""
import argparse
import contextlib
import glob
import multiprocessing
import os
import re
import sys
import tempfile
import time
from pathlib import Path

from help_flow import Client, Crowd, now, raw
from help_tls import certify, stores
from support.checks import PATIENCE_S, Failure, cannot_run, wait_until
from support.launcher import NO_ADMIN, STANDARD, Server, class_path, mode, word
from support.links import Link
from support.ports import free_ports

MB = 1000000
WRITE_BYTES, IDLE_CLIENTS, TIMEOUT_S = 20000, 8, 10
NARROW_RATE, SYNC = 2 * MB, 9


def require(condition, complaint):
    if not condition:
        raise Failure(complaint)


def write(port, rate, stop):
    """Writes `rate` bytes per second to /x, and finally creates /last."""
    client = raw.connect(port)
    began_at, count = now(), 0
    while not stop.is_set():
        for _ in range(5):
            client.send(raw.SET_DATA, raw.sized(b'/x') + raw.sized(bytes(WRITE_BYTES)) + raw.ANY_VERSION)
        assert [client.code() for _ in range(5)] == [0] * 5
        count += 5
        time.sleep(max(0, began_at + count * WRITE_BYTES / rate - now()))
    client.call(raw.CREATE, raw.create(b'/last'))


def steal_ticks():
    """How long the hypervisor has kept the CPUs of this machine from running, for example to enforce a CPU quota."""
    with open('/proc/stat') as stat:
        return int(stat.readline().split()[8])


def time_writes(port, stop, results):
    """Reports the start, duration and steal time of small writes. It has its own process, so that the relay cannot delay it."""
    client, times, stolen = raw.connect(port), [], steal_ticks()
    while not stop.is_set():
        began_at = now()
        client.call(raw.SET_DATA, raw.sized(b'/') + raw.sized(b'') + raw.ANY_VERSION)
        took = now() - began_at
        time.sleep(0.003)
        before, stolen = stolen, steal_ticks()  # after the sleep, because the kernel counts it at its next tick
        times.append((began_at, took, stolen - before))
    results.put(times)


def p99_ms(durations):
    return sorted(durations)[len(durations) * 99 // 100] * 1000


def report_latency(phase, periods, times):
    """Returns the p99 of the writes without steal time: a pause of the whole machine is no delay by the leader."""
    writes = [(took, stolen) for at, took, stolen in times if any(begin <= at < end for begin, end in periods)]
    undisturbed = [took for took, stolen in writes if not stolen]
    require(len(undisturbed) > 0.9 * len(writes), 'more than a tenth of the writes have steal time; use a quieter machine')
    print(f'p99 of writes at the other follower {phase}: {p99_ms(undisturbed):.1f} ms for the {len(undisturbed)} without steal time, '
          f'{p99_ms([took for took, _ in writes]):.1f} ms for all {len(writes)}')
    return p99_ms(undisturbed)


def memory(server, field):
    return int(re.search(field + r':\s*(\d+) kB', Path(f'/proc/{server.process.pid}/status').read_text())[1]) * 1024


def last_zxid(server):
    return int(re.search(r'Zxid: (\w+)', word(server.port, 'srvr') + 'Zxid: 0')[1], 16)


class Run:
    def __init__(self, options, stack):
        self.options, self.stack = options, stack
        work = stack.enter_context(tempfile.TemporaryDirectory())
        # The learner's disk is in memory if possible: on a real host, it would not slow down those of the others.
        apart = stack.enter_context(tempfile.TemporaryDirectory(dir='/dev/shm' if os.access('/dev/shm', os.W_OK) else None))
        ports = free_ports(9)
        quorum, election = ports[3:6], ports[6:]
        self.links = [Link(port, 3 * options.rate * MB) for port in quorum[1:]]
        base = STANDARD + NO_ADMIN + 'clientPortAddress=127.0.0.1\n4lw.commands.whitelist=*\n' + self.tls_lines(work)
        own = (f'terrarium.bufferBytes={options.budget * MB}\nautopurge.purgeInterval=1s\n'
               f'snapSizeLimitInKb={options.behind * 1000 // 8}\n')
        self.servers = []
        for index, program in enumerate([options.learner, options.leaders, options.leaders]):
            dialed = [quorum[0], *(link.port for link in self.links)] if index == 0 else quorum
            lines = [f'server.{i + 1}=127.0.0.1:{dialed[i]}:{election[i]}' + ':observer' * (i == 0 and options.observer) for i in range(3)]
            self.servers.append(Server(program, f'{work if index else apart}/{index + 1}', ports[index], lines, index + 1,
                                       base + own * bool(program)))
        self.learner = self.servers[0]
        self.crowd = Crowd(PATIENCE_S)
        for part in self.crowd, *self.links:
            stack.callback(part.close)

    def tls_lines(self, work):
        if not self.options.tls:
            return ''
        with contextlib.chdir(work):
            certify('server')
            return 'sslQuorum=true\n' + stores('ssl.quorum.', trust='server.crt')

    def start(self):
        others = [self.stack.enter_context(server) for server in self.servers[1:]]
        self.leader, = wait_until('a leader', lambda: [server for server in others if mode(server.port, 1) == 'leader'])
        self.follower, = (server for server in others if server is not self.leader)
        self.stack.enter_context(self.learner)
        wait_until('the learner to serve', lambda: mode(self.learner.port, 1))
        with contextlib.closing(raw.connect(self.leader.port)) as client:
            client.call(raw.CREATE, raw.create(b'/x'))
            for number in range(self.options.budget // 4):  # so that snapshots take some time
                client.call(raw.CREATE, raw.create(b'/n%d' % number, bytes(MB)))
        for number in range(IDLE_CLIENTS):
            client = self.crowd.add(Client(f'idle client {number}', self.learner.port, TIMEOUT_S))
            self.crowd.run(lambda client=client: client.session)
            if number % 2:
                client.ask(raw.CREATE, raw.create(b'/lock%d' % number, flags=1))
            self.crowd.run(lambda client=client: not client.pending)

    def background(self, work, *arguments):
        process = multiprocessing.Process(target=work, args=arguments)
        process.start()
        self.stack.callback(process.kill)
        return process

    def wait(self, seconds):
        end = now() + seconds
        self.crowd.run(lambda: now() > end)

    def transactions_behind(self):
        return last_zxid(self.leader) - last_zxid(self.learner)

    def set_rate(self, rate):
        for link in self.links:
            link.rate = rate

    def files(self, pattern):
        return set(glob.glob(f'{self.leader.data}/version-2/{pattern}'))

    def prepare_comparison(self):
        """Leaves the lag as the only difference between the phases whose latencies are compared."""
        # On real hosts, the learner and the links (threads of this process) would take no CPU time from the others.
        # They share one CPU, because a machine with a CPU quota is paused when all of its CPUs are busy.
        cpu = max(os.sched_getaffinity(0))
        for pid in self.learner.process.pid, os.getpid():
            for thread in os.listdir(f'/proc/{pid}/task'):
                with contextlib.suppress(ProcessLookupError):
                    os.sched_setscheduler(int(thread), os.SCHED_IDLE, os.sched_param(0))
                    os.sched_setaffinity(int(thread), {cpu})
        # Purging a log delays writes without any lag, but only begins after some snapshots.
        began_at, logs = now(), self.files('log.*')
        while self.options.leaders and logs <= self.files('log.*'):
            require(now() - began_at < PATIENCE_S, 'the leader has purged no log')
            self.wait(0.5)

    def fall_behind(self):
        began_at, old_files = now(), self.files('log.*') | self.files('snapshot.*')
        self.set_rate(NARROW_RATE)
        written = []
        while self.behind_mb() < self.options.behind:
            require(now() - began_at < PATIENCE_S + self.options.behind / 5, 'the learner does not fall behind')
            self.wait(0.5)
            written.append((last_zxid(self.leader), now()))
        if self.options.leaders:
            require(old_files - self.files('*'), 'the leader has purged nothing')
            self.check_metrics(now() - began_at, written)

    def behind_mb(self):
        """By the zxids of the two servers, and the share of large writes among all transactions so far."""
        with contextlib.closing(raw.connect(self.leader.port)) as client:
            client.send(raw.EXISTS, raw.sized(b'/x') + b'\0')
            reply = client.frame()
        counter, version = int.from_bytes(reply[8:12], 'big'), int.from_bytes(reply[48:52], 'big')
        return self.transactions_behind() * version / counter * WRITE_BYTES / MB

    def check_metrics(self, lagged_s, written):
        """`written` has zxids of the leader with their times, because a busy machine does not reach the rate of writes."""
        behind, applied = self.transactions_behind(), last_zxid(self.learner)
        oldest_missing_s = now() - min(at for zxid, at in written if zxid > applied)
        lag = {name: float(value) for name, value in re.findall(r'zk_1_learner_lag_(\w+)\t(\S+)', word(self.leader.port, 'mntr'))}
        print(f'{behind} transactions behind after {lagged_s:.1f} s; the leader reports {lag}', flush=True)
        require(0.7 * behind < lag['transactions'] < 1.5 * behind, 'the lag in transactions is wrong')
        require(0.5 * oldest_missing_s < lag['seconds'] < lagged_s + 2, 'the lag in seconds is wrong')
        require(lag['file_bytes'] > 0 and self.files('lag.*'), 'there is no lag file')
        require(lagged_s < 8 or 'server 1 is ' in self.leader.log(), 'the leader has not logged the lag')

    def catch_up(self):
        self.set_rate(3 * self.options.rate * MB)
        began_at = now()
        while self.behind_mb() > 1:
            require(now() - began_at < PATIENCE_S + self.options.behind / 5, 'the learner does not catch up')
            self.wait(0.5)
        print(f'caught up in {now() - began_at:.0f} s', flush=True)

    def check_end(self):
        with contextlib.closing(raw.connect(self.learner.port)) as client:
            client.call(SYNC, raw.sized(b'/'))
            require(client.exists(b'/last'), 'the learner lacks the last write')
        require(sum(link.answered for link in self.links) == self.connections, 'the learner had to connect again')
        require('igest' not in self.learner.log().replace('digest.enabled', '').replace('DigestAuth', ''), 'the learner has another tree')
        wait_until('the removal of the lag files', lambda: not self.files('lag.*'))

    def run_rounds(self):
        """Returns for each phase when it began and ended in each round."""
        phases = {'without a lag': lambda: self.wait(self.options.calm),
                  'while the learner falls behind': self.fall_behind,
                  'while it catches up': self.catch_up}
        periods = {name: [] for name in phases}
        for _ in range(self.options.rounds):
            for name, phase in phases.items():
                began_at = now()
                phase()
                periods[name].append((began_at, now()))
        return periods

    def run(self):
        self.start()
        self.connections = sum(link.answered for link in self.links)
        idle_bytes = memory(self.leader, 'VmRSS')
        stop, results = multiprocessing.Event(), multiprocessing.Queue()
        writer = self.background(write, self.leader.port, self.options.rate * MB, stop)
        self.background(time_writes, self.follower.port, stop, results)
        if self.options.calm:
            self.prepare_comparison()
        periods = self.run_rounds()
        stop.set()
        times = results.get(timeout=PATIENCE_S)
        writer.join(PATIENCE_S)
        self.check_end()
        grown_mb = (memory(self.leader, 'VmHWM') - idle_bytes) / MB
        print(f'the learner has kept all {IDLE_CLIENTS} clients; the leader grew by {grown_mb:.0f} MB')
        require(not self.options.leaders or grown_mb <= self.options.budget, 'the leader has exceeded its budget')
        if self.options.calm:
            calm, lagging, catching = (report_latency(phase, periods[phase], times) for phase in periods)
            require(not self.options.leaders or max(lagging, catching) <= 2 * calm, 'the latency has more than doubled')


def program_or_apache(text):
    if text == 'apache' and class_path() is None:
        cannot_run('Apache ZooKeeper', 'libzookeeper-java')
    return None if text == 'apache' else os.path.abspath(text)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('leaders', type=program_or_apache, help='the program of servers 2 and 3, or "apache"')
    parser.add_argument('--learner', type=program_or_apache, default=argparse.SUPPRESS, help='another one for server 1')
    parser.add_argument('--observer', action='store_true', help='the learner is an observer')
    parser.add_argument('--tls', action='store_true', help='use TLS between the servers')
    parser.add_argument('--behind', type=int, default=1000, metavar='MB', help='how far the learner falls behind')
    parser.add_argument('--budget', type=int, default=67, metavar='MB', help='terrarium.bufferBytes (default: as with 256 MiB)')
    parser.add_argument('--rate', type=int, default=25, metavar='MB', help='of writes per second')
    parser.add_argument('--calm', type=int, default=0, metavar='SECONDS', help='measure the latency for so long first, and compare it')
    parser.add_argument('--rounds', type=int, default=1, help='repeat all phases, and compare the latencies of all rounds together')
    options = parser.parse_args()
    options.learner = getattr(options, 'learner', options.leaders)
    with contextlib.ExitStack() as stack:
        Run(options, stack).run()
    print('ok')


multiprocessing.set_start_method('fork')  # the children use the objects of this process
sys.exit(main())
