"""The members of the simulator's JSON output, as lines of released.txt.

Many members appear only in some results, so each command runs on small inputs that pass, fail and warn. The members
must follow from the input alone, and not from the world that a particular seed generates.
"""
import json
import shlex
import subprocess
import tempfile
from pathlib import Path

from support.checks import ROOT, check

# These objects have one format in all commands, so they are listed once.
SHARED = ("assertions", "evidence", "story")
# The keys of these objects are the names of faults or checks. They are listed as `*`.
KEYED = ("evidence faults", "evidence judged", "evidence off", "fuzz summary search events tried")
# Whether these appear depends on the generated world.
BY_CHANCE = ("fuzz cut_short", "fuzz untriggered")

FILES = {
    "holds.scn": "cluster zookeeper voters=1\nclient c1\nwhen leader ready\nat +0s c1 create /a\nat +1s end\n",
    "fails.scn": "cluster zookeeper voters=1\nat 1s heal\nat 2s crash s1\nat 3s crash s1\n"
                 "within 1s expect leader ready\n",
    "warns.scn": "cluster zookeeper voters=3\nat 1s crash follower\nwithin 1s expect leader ready\n",
    "forgets.scn": 'cluster twophase nodes=2 forget=vote\nat 100ms t1 run "pay"\nat +100ms end\n',
    "restart.scn": 'cluster programs nodes=1\nalways expect once "finished {id}"\n'
                   "at 100ms do nothing n1\nat 1s crash n1 for 10ms\nrun 2s\n",
    "restart.programs": "node = sh node.sh finished\naction.nothing = true\n",
    "search.scn": 'cluster programs nodes=1\nalways expect once "finished {id}"\n'
                  'sometimes expect printed n1 "never"\n',
    "known.txt": "atomic\n",
    "node.sh": """echo '{"antithesis_assert":{"assert_type":"sometimes","id":"rare","message":"rare",'\\
'"hit":true,"must_hit":true,"condition":false}}' >>"$ANTITHESIS_SDK_LOCAL_OUTPUT"
echo "$1 1"
exec sleep 9999
""",
    "stale.py": """import json, sys
for request in map(json.loads, sys.stdin):
    body = {"type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"], "value": 1}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
""",
    "stale.jsonl": """{"history":"service","version":1,"service":"kv"}
{"client":"c1","type":"invoke","op":"put","key":"x","value":1}
{"client":"c1","type":"ok","op":"put","key":"x","value":1}
{"client":"c1","type":"invoke","op":"put","key":"x","value":2}
{"client":"c1","type":"ok","op":"put","key":"x","value":2}
{"client":"c2","type":"invoke","op":"get","key":"x"}
{"client":"c2","type":"ok","op":"get","key":"x","result":1}
""",
    "skew.edn": """{:process 0 :type :invoke :f :txn :value [[:r 1 nil] [:append 2 1]]}
{:process 1 :type :invoke :f :txn :value [[:r 2 nil] [:append 1 1]]}
{:process 0 :type :ok :f :txn :value [[:r 1 []] [:append 2 1]]}
{:process 1 :type :ok :f :txn :value [[:r 2 []] [:append 1 1]]}
{:process 2 :type :invoke :f :txn :value [[:r 1 nil] [:r 2 nil]]}
{:process 2 :type :ok :f :txn :value [[:r 1 [1]] [:r 2 [1]]]}
""",
}
# The name of the format, the exit code, and the arguments of `sim`.
COMMANDS = (
    ("run", 0, "run holds.scn"),
    ("run", 1, "run fails.scn"),
    ("run", 1, "run scenarios/byzantine/canary/false_read.scn --history forged.jsonl"),
    ("run", 1, "run scenarios/guests/canary/generals_om1_three.scn"),
    ("run", 1, "run scenarios/guests/canary/pbft_small_quorum.scn"),
    ("run", 0, "run scenarios/guests/pbft_equivocation.scn"),
    ("run", 1, "run restart.scn --programs restart.programs"),
    ("run", 1, "run fails.scn --seeds 1..2 --findings 2"),
    ("run", 0, "run warns.scn --no-strict"),
    ("maelstrom", 1, "maelstrom -w lin-kv --node-count 1 --time-limit 2 --rate 50 --bin python3 stale.py"),
    ("twice", 0, "twice holds.scn"),
    ("shrink", 0, "shrink fails.scn --out small.scn"),
    ("explore", 0, "explore -j1 holds.scn --faults crash --for 1ms --pairs --gap 1ms"),
    ("explore", 1, "explore -j1 forgets.scn --faults crash --for 1ms"),
    ("explore", 0, "explore -j1 forgets.scn --faults crash --for 1ms --known known.txt"),
    ("fuzz", 0, "fuzz -j1 --profile quiet --seeds 1..2 --shard 0/2"),
    ("fuzz", 1, "fuzz -j1 --guest twophase --with forget=vote --profile crash --seeds 1..999 --plain --findings 1"),
    ("fuzz", 0, "fuzz -j1 --guest generals --profile byzantine --faulty 2 --seeds 1..100 --no-strict"),
    ("fuzz", 0, "fuzz -j1 --guest twophase --with forget=vote --profile crash --seeds 1..200 --plain "
                "--known known.txt"),
    ("fuzz", 3, "fuzz -j1 search.scn --program 'node=sh node.sh started' --seeds 1..2 --plain"),
    ("mutants", 0, "mutants --guest twophase --profile crash"),
    ("check", 1, "check forged.jsonl"),
    ("check-service", 1, "check stale.jsonl"),
    ("check-transactions", 1, "check --isolation serializable skew.edn"),
)


def members(value, path):
    """The path of each member below `value`. The items of a list have the path of the list."""
    if isinstance(value, list):
        for item in value:
            yield from members(item, path)
    elif isinstance(value, dict):
        for key, inner in value.items():
            name = f"{path} {'*' if path in KEYED else key}"
            if name not in BY_CHANCE:
                yield name
                yield from members(inner, key if key in SHARED else name)


def simulator_json(program):
    with tempfile.TemporaryDirectory() as work:
        Path(work, "scenarios").symlink_to(Path(ROOT, "scenarios"))
        for name, text in FILES.items():
            Path(work, name).write_text(text, encoding="ascii")
        for name, code, arguments in COMMANDS:
            done = subprocess.run([program, "sim", *shlex.split(arguments), "--json"], cwd=work,
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
            check(done.returncode == code, f"sim {arguments}: exit {done.returncode} instead of {code}\n{done.stderr}")
            for value in map(json.loads, done.stdout.splitlines()):
                for member in members(value, name + " summary" if "summary" in value else name):
                    yield "sim-json " + member
