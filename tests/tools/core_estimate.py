"""Tests bench/cores.py, which estimates with how many cores Apache would overtake Terrarium."""
import os
import sys
import threading
import time
import unittest
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))

from cores import Cost, cores_to_overtake, cost_of, parse_stat, read_ticks  # noqa: E402


class Threads(unittest.TestCase):
    def test_name_with_parentheses(self):
        line = "7 (ProcessThread(s) 1) S 1 7 7 0 -1 64 5 0 0 0 30 12 0 0 20 0 1 0 9\n"
        self.assertEqual(parse_stat(line), ("ProcessThread(s) 1", 42))

    def test_busy_thread_gets_its_time(self):
        used = Counter()

        def compute():
            before = read_ticks([os.getpid()])
            end = time.thread_time() + 0.2
            while time.thread_time() < end:
                pass
            used.update(read_ticks([os.getpid()]) - before)

        busy = threading.Thread(target=compute)
        busy.start()
        busy.join()
        threads = {thread: ticks for (_, thread, _), ticks in used.items() if thread != 0}
        self.assertEqual(max(threads, key=threads.get), busy.native_id)
        self.assertGreater(threads[busy.native_id] / os.sysconf("SC_CLK_TCK"), 0.1)

    def test_pool_is_no_bottleneck(self):
        used = Counter({(1, 0, ""): 60, (1, 2, "NIOWorkerThread"): 40, (1, 3, "SyncThread:1"): 15,
                        (4, 0, ""): 40, (4, 5, "CommitProcessor"): 20})
        self.assertEqual(cost_of(used, 10), Cost(6, 2, "CommitProcessor"))


class Estimate(unittest.TestCase):
    def test_cores_must_be_more_than_a_tie(self):
        self.assertEqual(cores_to_overtake(Cost(12, 10, ""), Cost(39, 5, "")), 4)
        self.assertEqual(cores_to_overtake(Cost(12, 10, ""), Cost(40, 5, "")), 5)

    def test_slower_thread_never_overtakes(self):
        self.assertIsNone(cores_to_overtake(Cost(12, 10, ""), Cost(40, 10, "")))

    def test_one_core_compares_whole_servers(self):
        self.assertEqual(cores_to_overtake(Cost(12, 6, ""), Cost(11, 8, "")), 1)


if __name__ == "__main__":
    unittest.main()
