"""Runs basic kazoo operations against an ensemble. usage: kazoo_smoke.py HOST:PORT,HOST:PORT,... [DIRECTORY]
With DIRECTORY, it connects over TLS, using the keys that make_keys.sh created there."""
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, NoNodeError, NodeExistsError, NotEmptyError

from support.checks import check


def refused(error, call, *arguments, **options):
    try:
        call(*arguments, **options)
    except error:
        return True
    return False


hosts = sys.argv[1]
security = {}
if len(sys.argv) > 2:
    keys = sys.argv[2]
    security = {"use_ssl": True, "certfile": keys + "/client.crt", "keyfile": keys + "/client.key", "ca": keys + "/ca.pem"}
clients = [KazooClient(hosts=hosts, timeout=10, randomize_hosts=True, **security) for _ in range(3)]
for client in clients:
    client.start(timeout=20)
one, two, three = clients

one.create("/smoke/a", b"x", makepath=True)
check(one.exists("/smoke/a") is not None, "a created node exists")
check(refused(NodeExistsError, one.create, "/smoke/a"), "creating twice is refused")
two.sync("/smoke/a")
data, stat = two.get("/smoke/a")
check(data == b"x" and stat.version == 0, "another server has the data")
check(refused(BadVersionError, two.set, "/smoke/a", b"y", version=7), "a wrong version is refused")
check(two.set("/smoke/a", b"y").version == 1, "set counts versions")
check(refused(NotEmptyError, one.delete, "/smoke"), "a full node is kept")
check(refused(NoNodeError, one.get, "/smoke/none"), "a missing node is missing")
first = one.create("/smoke/s-", sequence=True)
second = two.create("/smoke/s-", sequence=True)
check(first < second, "sequence numbers grow")

fired = threading.Event()
three.sync("/smoke/a")
three.get("/smoke/a", watch=lambda event: fired.set())
one.set("/smoke/a", b"z")
check(fired.wait(10), "a watch fires")

seen = []
changed = threading.Condition()


@two.ChildrenWatch("/smoke")
def on_children(names):
    with changed:
        seen.append(sorted(names))
        changed.notify_all()


one.create("/smoke/late", ephemeral=True)
with changed:
    check(changed.wait_for(lambda: seen and "late" in seen[-1], timeout=10), "a children watch sees a new node")
transaction = one.transaction()
transaction.create("/smoke/t1")
transaction.delete("/smoke/none")
check(not isinstance(transaction.commit()[0], str) and one.exists("/smoke/t1") is None, "a transaction is all or nothing")

count = 0
guard = threading.Lock()


def add(client):
    global count
    for _ in range(10):
        with client.Lock("/smoke/lock", "me"):
            with guard:
                check(count % 2 == 0, "a lock has one holder")
                count += 1
            with guard:
                count += 1


threads = [threading.Thread(target=add, args=(client,)) for client in clients]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join(60)
check(count == 60, "every holder had its turn")

one.stop()
with changed:
    check(changed.wait_for(lambda: "late" not in seen[-1], timeout=15), "ephemerals go with their session")
counter = two.Counter("/smoke/counter")
counter += 2
counter -= 1
check(counter.value == 1, "a counter counts")
queue = three.Queue("/smoke/queue")
queue.put(b"first")
queue.put(b"second")
check(queue.get() == b"first" and queue.get() == b"second", "a queue keeps its order")
two.delete("/smoke", recursive=True)
for client in clients:
    client.stop()
    client.close()
print("kazoo: content")
