"""Runs all kazoo recipes against Terrarium. usage: recipes.py HOSTS"""
import datetime
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import LockTimeout
from kazoo.recipe.cache import TreeCache, TreeEvent
from kazoo.recipe.lease import MultiNonBlockingLease
from kazoo.recipe.partitioner import SetPartitioner
from kazoo.recipe.watchers import PatientChildrenWatch

from support.checks import check, wait_until

HOSTS = sys.argv[1].split(',')
WAIT_S = 60
done = []


def until(what, condition):
    wait_until(what, condition, WAIT_S)


def client(number):
    # Each client knows only one server, so that all three are used.
    one = KazooClient(hosts=HOSTS[number % len(HOSTS)], timeout=10)
    one.start(timeout=30)
    return one


def threads(calls):
    errors = []

    def run(call):
        try:
            call()
        except BaseException as error:  # printed below, by the waiting thread
            errors.append(error)

    all_of_them = [threading.Thread(target=run, args=(call,), daemon=True) for call in calls]
    for one in all_of_them:
        one.start()
    for one in all_of_them:
        one.join(WAIT_S)
        check(not one.is_alive(), 'a thread ended in time')
    if errors:
        raise errors[0]


clients = [client(i) for i in range(3)]
a, b, c = clients


def locks():
    inside, most, turns = [], [], []

    def work(zk):
        for _ in range(5):
            with zk.Lock('/lock', 'me'):
                inside.append(1)
                most.append(len(inside))
                inside.pop()
                turns.append(1)

    threads([lambda zk=zk: work(zk) for zk in clients])
    check(max(most) == 1 and len(turns) == 15, 'a lock has one holder and everybody had a turn')
    with a.Lock('/lock', 'holder'):
        b.sync('/lock')
        check(b.Lock('/lock').contenders() == ['holder'], 'contenders are listed')
        try:
            b.Lock('/lock').acquire(timeout=0.3)
            check(False, 'a held lock cannot be had')
        except LockTimeout:
            pass
        check(not c.Lock('/lock').acquire(blocking=False), 'without waiting it cannot be had either')


def read_write_locks():
    one, two, writer = a.ReadLock('/rw'), b.ReadLock('/rw'), c.WriteLock('/rw')
    one.acquire(timeout=WAIT_S)
    two.acquire(timeout=WAIT_S)
    check(not writer.acquire(blocking=False), 'a writer waits for readers')
    one.release()
    two.release()
    check(writer.acquire(timeout=WAIT_S), 'a writer gets it then')
    check(not a.ReadLock('/rw').acquire(blocking=False), 'readers wait for a writer')
    writer.release()


def semaphores():
    held = [zk.Semaphore('/sem', max_leases=2) for zk in clients]
    check(held[0].acquire() and held[1].acquire(), 'two leases')
    check(not held[2].acquire(blocking=False), 'no third')
    a.sync('/sem')
    check(len(a.Semaphore('/sem', max_leases=2).lease_holders()) == 2, 'holders are listed')
    held[0].release()
    check(held[2].acquire(timeout=WAIT_S), 'a free one goes on')
    held[1].release()
    held[2].release()


def barriers():
    barrier = a.Barrier('/barrier')
    barrier.create()
    b.sync('/barrier')  # its server may be behind, and a missing barrier is open
    passed = threading.Event()

    def wait():
        check(b.Barrier('/barrier').wait(WAIT_S), 'a barrier opens')
        passed.set()

    waiter = threading.Thread(target=wait, daemon=True)
    waiter.start()
    until('somebody waits', lambda: b.exists('/barrier') is not None)
    check(not passed.is_set(), 'a barrier holds')
    barrier.remove()
    waiter.join(WAIT_S)
    check(passed.is_set(), 'a barrier opened')
    entered, left = [], []

    def both(zk):
        gate = zk.DoubleBarrier('/double', 3)
        gate.enter()
        entered.append(1)
        until('all entered', lambda: len(entered) == 3)
        gate.leave()
        left.append(len(entered))

    threads([lambda zk=zk: both(zk) for zk in clients])
    check(left == [3, 3, 3], 'a double barrier gathers all')


def counters():
    def add(zk):
        counter = zk.Counter('/counter', default=0)
        for _ in range(10):
            counter += 1

    threads([lambda zk=zk: add(zk) for zk in clients])
    a.sync('/counter')
    check(a.Counter('/counter').value == 30, 'no addition is lost')
    floating = b.Counter('/floating', default=1.5)
    floating -= 0.5
    check(floating.value == 1.0, 'a counter of fractions')


def elections():
    led, leading = [], []

    def lead(name):
        leading.append(name)
        check(len(leading) == 1, 'one leads at a time')
        led.append(name)
        leading.remove(name)

    threads([lambda zk=zk, i=i: zk.Election('/election', str(i)).run(lead, str(i))
             for i, zk in enumerate(clients)])
    check(sorted(led) == ['0', '1', '2'], 'everybody led once')


def parties():
    parties_of = [zk.Party('/party', str(i)) for i, zk in enumerate(clients)]
    for one in parties_of:
        one.join()
    a.sync('/party')
    until('all are at the party', lambda: sorted(parties_of[0]) == ['0', '1', '2'])
    parties_of[2].leave()
    until('one has left', lambda: sorted(parties_of[0]) == ['0', '1'])
    shallow = b.ShallowParty('/shallow', 'x')
    shallow.join()
    until('a shallow party', lambda: list(a.ShallowParty('/shallow')) == ['x'])


def queues():
    queue = a.Queue('/queue')
    for value, priority in ((b'late', 200), (b'first', 10), (b'second', 10)):
        queue.put(value, priority)
    b.sync('/queue')
    other = b.Queue('/queue')
    check([other.get() for _ in range(3)] == [b'first', b'second', b'late'], 'a queue has its order')
    check(other.get() is None and len(other) == 0, 'an empty queue')
    locking = a.LockingQueue('/locking')
    locking.put_all([b'1', b'2'])
    taker = b.LockingQueue('/locking')
    check(taker.get(WAIT_S) == b'1' and taker.holds_lock(), 'an entry is locked')
    check(c.LockingQueue('/locking').get(WAIT_S) == b'2', 'another taker has the next')
    check(taker.consume(), 'consumed')


def watches():
    data, names, patient = [], [], []
    a.create('/watched', b'0')
    b.sync('/watched')
    b.DataWatch('/watched', lambda value, stat: data.append(value))
    b.ChildrenWatch('/watched', lambda value: names.append(sorted(value)))
    for i in range(1, 4):
        a.set('/watched', str(i).encode())
        a.create(f'/watched/{i}', b'')
    until('a data watch follows', lambda: data and data[-1] == b'3')
    until('a children watch follows', lambda: names and names[-1] == ['1', '2', '3'])
    a.delete('/watched', recursive=True)
    until('a data watch sees the end', lambda: data[-1] is None)
    a.create('/patient/x', b'', makepath=True)
    c.sync('/patient')
    result = PatientChildrenWatch(c, '/patient', time_boundary=0.2).start()
    children, changed = result.get(timeout=WAIT_S)
    check(children == ['x'] and not patient, 'a patient watch')
    a.create('/patient/y', b'')
    changed.wait(WAIT_S)
    check(changed.ready(), 'a patient watch hears of a change')


def caches():
    a.create('/tree/one', b'1', makepath=True)
    b.sync('/tree')
    cache, events = TreeCache(b, '/tree'), []
    cache.listen(lambda event: events.append(event))
    cache.start()
    until('a cache is filled', lambda: any(e.event_type == TreeEvent.INITIALIZED for e in events))
    check(cache.get_data('/tree/one').data == b'1', 'a cache has data')
    a.create('/tree/one/two', b'2')
    a.set('/tree/one', b'3')
    until('a cache follows', lambda: cache.get_data('/tree/one/two', None) is not None and
          cache.get_data('/tree/one').data == b'3')
    a.delete('/tree/one', recursive=True)
    until('a cache forgets', lambda: cache.get_data('/tree/one', None) is None)
    cache.close()


def partitions():
    parts = [SetPartitioner(zk, '/parts', ('1', '2', '3', '4', '5', '6'), identifier=str(i),
                            time_boundary=0.3) for i, zk in enumerate(clients)]

    def settle(part):
        end = time.monotonic() + WAIT_S
        while time.monotonic() < end:
            if part.release:
                part.release_set()
            elif part.acquired:
                if len(list(part)) == 2:
                    return
                time.sleep(0.01)
            elif part.allocating:
                part.wait_for_acquire(1)
            check(not part.failed, 'a partition does not fail')
        check(False, 'a partition settles')

    threads([lambda part=part: settle(part) for part in parts])
    check(sorted(sum((list(part) for part in parts), [])) == list('123456'), 'a set is shared out')
    for part in parts:
        part.finish()


def leases():
    lease = a.NonBlockingLease('/lease', datetime.timedelta(seconds=60), identifier='a')
    check(bool(lease), 'a lease')
    check(not b.NonBlockingLease('/lease', datetime.timedelta(seconds=60), identifier='b'), 'no second lease')
    many = [bool(MultiNonBlockingLease(zk, 2, '/leases', datetime.timedelta(seconds=60), identifier=str(i)))
            for i, zk in enumerate(clients)]
    check(many == [True, True, False], 'two of three leases')


for recipe in (locks, read_write_locks, semaphores, barriers, counters, elections, parties, queues, watches, caches,
               partitions, leases):
    recipe()
    done.append(recipe.__name__)
for zk in clients:
    zk.stop()
    zk.close()
print('kazoo: content with ' + ', '.join(done).replace('_', ' '))
