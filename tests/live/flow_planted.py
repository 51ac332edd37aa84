"""The load tests on real sockets must find planted bugs, also in the driver, which random worlds do not run.

usage: flow_planted.py PROGRAM flow_load.py|narrow_links.py
"""
import subprocess
import sys
from pathlib import Path

from support.checks import ROOT, check, expect_text, run

sys.path.insert(0, ROOT + '/tools')
import mutation  # noqa: E402

HERE = Path(ROOT, 'tests/live')
# A patch, the test, and its failure.
PLANTED = [
    (HERE / 'planted/reads_before_refusing.patch', 'flow_load.py --mix write-burst', 'write-burst: .* was disconnected'),
    (HERE / 'planted/dead_connection_unnoticed.patch', 'flow_load.py --mix --random 20', 'seed .* after .* still has its session'),
    (Path(ROOT, 'mutants/flow/whole_transfer_limited.patch'), 'narrow_links.py --alone --random 10', 'seed .*failed_joins=[1-9]'),
    (Path(ROOT, 'mutants/flow/confirmation_behind_proposals.patch'), 'narrow_links.py --alone --random 10', 'seed .*lost_clients=[1-9]'),
]


def main(_, directory):
    chosen = [row for row in PLANTED if row[1].split()[0] in sys.argv[2:]]
    check(chosen, __doc__)
    for patch, test, failure in chosen:
        script, *options = test.split()
        mutant = mutation.build(patch, Path(directory, patch.stem))
        done = subprocess.run([sys.executable, '-B', HERE / script, mutant, *options], capture_output=True, text=True, check=False)
        expect_text(patch.stem, done.stdout + done.stderr, 'FAILED: ' + failure)
        print(patch.stem, done.stdout.splitlines()[-1], flush=True)


run(main)
