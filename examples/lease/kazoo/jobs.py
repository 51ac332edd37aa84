"""A job queue on ZooKeeper. Each copy of this ordinary kazoo program submits jobs, and runs those of all copies.

Terrarium judges it by the lines that it prints: "submitted ID" and "finished ID".
"""

import argparse
import logging
import time
from pathlib import Path

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, NodeExistsError
from kazoo.handlers.threading import KazooTimeoutError


class Worker:
    def __init__(self, options: argparse.Namespace) -> None:
        self.bug = options.bug
        self.claims = f"/claims/{options.name}"
        self.done = Path(options.data, "done")
        self.done.touch()
        self.client = KazooClient(options.hosts, timeout=10)

    def submit(self, job: str) -> None:
        """After ConnectionLoss, nobody knows whether the job is in the queue. A marker makes it safe to try again."""
        transaction = self.client.transaction()
        if self.bug != "duplicate":
            transaction.create(f"/markers/{job}")
        transaction.create("/queue/job-", job.encode(), sequence=True)
        first = transaction.commit()[0]
        if isinstance(first, Exception) and not isinstance(first, NodeExistsError):
            raise first

    def claim(self, entry: str) -> None:
        """Move the entry to our own claims, where we find it again if the reply is lost."""
        job, _ = self.client.get(f"/queue/{entry}")
        transaction = self.client.transaction()
        transaction.delete(f"/queue/{entry}")
        if self.bug != "lose":
            transaction.create(f"{self.claims}/{entry}", job)
        if transaction.commit()[0] is True and self.bug == "lose":
            self.run(entry, job)

    def run(self, entry: str, job: bytes) -> None:
        """The result of a job is a line in a file, which also shows that this entry has run."""
        line = f"{entry} {job.decode()}\n"
        if line not in self.done.read_text():
            with self.done.open("a") as file:
                file.write(line)
            print("finished", job.decode())

    def work(self) -> None:
        for entry in sorted(self.client.get_children("/queue"))[:5]:
            self.claim(entry)
        for entry in self.client.get_children(self.claims):
            self.run(entry, self.client.get(f"{self.claims}/{entry}")[0])
            self.client.delete(f"{self.claims}/{entry}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hosts", help="the connect string of the ensemble")
    parser.add_argument("name", help="the name of this copy")
    parser.add_argument("data", help="a folder for its results")
    parser.add_argument("--bug", choices=["duplicate", "lose"], help="a deliberate bug")
    options = parser.parse_args()
    logging.disable(logging.WARNING)
    worker = Worker(options)
    job, ready = "", False
    while True:
        try:
            if not ready:
                worker.client.start()
                for path in "/queue", "/markers", worker.claims:
                    worker.client.ensure_path(path)
                ready = True
            job = job or f"{options.name}-{time.time_ns() // 1000000 % 10**7}"
            worker.submit(job)
            print("submitted", job)
            job = ""
            worker.work()
        except (KazooException, KazooTimeoutError) as error:
            print("trying again after", type(error).__name__)
        time.sleep(2)


if __name__ == "__main__":
    main()
