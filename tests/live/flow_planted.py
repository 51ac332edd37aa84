"""The load test must find a bug in the driver, which random worlds do not run. usage: flow_planted.py"""
import subprocess
import sys
from pathlib import Path

from support.checks import ROOT, expect_text, run

sys.path.insert(0, ROOT + '/tools')
import mutation  # noqa: E402

HERE = Path(ROOT, 'tests/live')


def main(_, directory):
    mutant = mutation.build(HERE / 'planted/reads_before_refusing.patch', Path(directory))
    done = subprocess.run([sys.executable, '-B', HERE / 'flow_load.py', mutant, '--mix', 'write-burst'], capture_output=True,
                          text=True, check=False)
    expect_text('the load test', done.stdout + done.stderr, 'FAILED: write-burst: .* was disconnected')


run(main)
