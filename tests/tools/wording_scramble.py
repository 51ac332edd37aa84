#!/usr/bin/env python3
"""Runs $WORDING_PROGRAM without its output, and replaces the sentences in the recording that it writes.

Only the names of processes survive, in the explanation of a finding. With WORDING_KEEP set, the recording is left as it is.
"""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

if "--view" not in sys.argv:
    sys.exit(1)
done = subprocess.run([os.environ["WORDING_PROGRAM"], *sys.argv[1:]], stdout=subprocess.DEVNULL, check=False)
if "WORDING_KEEP" not in os.environ:
    path = Path(sys.argv[sys.argv.index("--view") + 1])
    run = json.loads(path.read_text(encoding="utf-8"))
    count = len(run["strings"])
    run["strings"] += [f"xyzzy{n}" for n in range(count)]
    for event in run["events"]:
        if event[0] == 2:
            event[4] += count
        elif event[0] == 8:
            event[3] += count
    names = {process["name"] for process in run["processes"]}
    for explained in [*run["verdicts"], *filter(None, [run["finding"]])]:
        explained["why"] = re.sub(r"\w+", lambda word: word[0] if word[0] in names else "xyzzy", explained["why"])

    # The demo relies on the layout: one member or event per line.
    def compact(value):
        return json.dumps(value, separators=(",", ":"))

    events = ",\n".join(map(compact, run.pop("events")))
    members = "".join(f'"{name}":{compact(value)},\n' for name, value in run.items())
    path.write_text(f'{{{members}"events":[\n{events}]}}\n', encoding="utf-8")
sys.exit(done.returncode)
