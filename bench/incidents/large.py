#!/usr/bin/env python3
"""Measures the CPU time and memory of `terrarium incident` with large, synthetic files of one server.

usage: large.py TERRARIUM MEGABYTES...

Half of the bytes are a log in Apache's layout, and half are transactions. Every 100th of either is an expiry.
"""

import os
import struct
import subprocess
import sys
import tempfile
import time
import zlib
from pathlib import Path

BEGIN_MS = 1_700_000_000_000
CREATE_SESSION, CLOSE_SESSION, SET_DATA = -10, -11, 5


def write_log(path: Path, size: int) -> None:
    with path.open("w") as log:
        for second in range(size):
            header = (
                time.strftime("%F %T,000", time.gmtime(BEGIN_MS // 1000 + second)) + " [myid:1] - INFO  [main:X@1] - "
            )
            log.write(f"{header}Processing ruok command from /10.0.0.7:41234, which a monitor sends often\n" * 99)
            log.write(f"{header}Expiring session {(1 << 56) + second:#x}, timeout of 4000ms exceeded\n")
            if log.tell() >= size:
                return


def write_txns(path: Path, size: int) -> None:
    value = struct.pack(">i2si50si", 2, b"/a", 50, b"", 1)
    steps = [(CREATE_SESSION, 0, struct.pack(">i", 4000)), *[(SET_DATA, 1, value)] * 98, (CLOSE_SESSION, 0, b"")]
    with path.open("wb") as log:
        log.write(struct.pack(">4siq", b"ZKLG", 2, 0))
        for second in range(size):
            for i, (kind, cxid, body) in enumerate(steps):
                ms = BEGIN_MS + 1000 * (second - 1) + 10 * (i + 1)
                txn = struct.pack(">qiqqi", (1 << 56) + second, cxid, 100 * second + i + 1, ms, kind) + body
                log.write(struct.pack(">qi", zlib.adler32(txn), len(txn)) + txn + b"B")
            if log.tell() >= size:
                return


def measure(program: str, megabytes: int) -> None:
    with tempfile.TemporaryDirectory() as folder:
        write_log(Path(folder, "zookeeper.log"), megabytes * 500_000)
        write_txns(Path(folder, "log.1"), megabytes * 500_000)
        child = subprocess.Popen([program, "incident", folder], stdout=subprocess.DEVNULL)
        _, status, usage = os.wait4(child.pid, 0)
    cpu_s = usage.ru_utime + usage.ru_stime
    print(f"{megabytes} MB: {cpu_s:.1f} CPU seconds, {usage.ru_maxrss // 1000} MB of memory, status {status}")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    for argument in sys.argv[2:]:
        measure(sys.argv[1], int(argument))
