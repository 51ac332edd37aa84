"""Tests sdk/pipe.md with both framings, which must behave the same. usage: pipe.py PROGRAM

The guest is pipe_guest.py. mistakes.py has more invalid responses, for JSON lines.
"""
import base64
import gzip
import json
import os
import re
import subprocess
import sys
import tempfile

from support.checks import finish, verify

PROGRAM = os.path.realpath(sys.argv[1])
GUEST = "'%s' -S -B '%s' script.py" % (sys.executable, os.path.join(os.path.dirname(os.path.realpath(__file__)), "pipe_guest.py"))
ABOUT = {"guest": "g", "processes": "n", "verbs": {"go": {"params": [{"name": "text", "kind": "text", "optional": True}]}},
         "messages": {"P": ["term", "index"]}, "traces": {"t": ["a"]}, "probes": ["rare", "never"], "buggify": ["x", "y"],
         "conditions": {"above": {"params": [{"name": "least", "kind": "number"}]}}}
CHECKED = {**ABOUT, "checks": {"c": "a check"}}
SERVICE = {**ABOUT, "service": {"kind": "kv"}}
GO = "cluster g nodes=2\nat 1ms n1 go\nrun 10ms\n"


def script(about, body):
    """`body` is that of respond(r), which returns {} by default. `s` is a dictionary that lasts for one world."""
    with open("script.py", "w") as file:
        file.write("ABOUT = %a\ns = {}\ndef respond(r):\n    if 'world' in r: s.clear()\n    kind = r.get('in')\n    %s\n    return {}\n"
                   % (about, body.strip().replace("\n", "\n    ")))


def answering(about, response, test="kind == 'ask'"):
    script(about, "if %s: return %s" % (test, response if isinstance(response, str) else ascii(response)))


def sim(scenario, *words, command="run", guest=GUEST, **environment):
    """The exit code, and the output without durations or the framing. It must be valid UTF-8."""
    with open("a.scn", "w") as file:
        file.write(scenario)
    done = subprocess.run([PROGRAM, "sim", command, "--guest", guest, *words, *(["a.scn"] if scenario else [])], check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**os.environ, **environment})
    return done.returncode, re.sub(r' --pipe \w+|[0-9.]+ m?s, fingerprint|"(wall_seconds|events_per_second)":[0-9.]+', "",
                                   done.stdout.decode())


def requests():
    with open("requests") as file:
        return [json.loads(line) for line in file]


def both(scenario, *words):
    """The exit code, the output and the requests, which must not depend on the framing."""
    results = [(*sim(scenario, "--pipe", framing, *words), requests()) for framing in ("json", "binary")]
    for ours, theirs in zip(*results):
        verify(ours == theirs, "the framings differ:", ours, "\n", theirs)
    return results[1]


def inputs(seen, kind):
    return [{name: value for name, value in request.items() if name not in ("step", "now", "wall", "in")}
            for request in seen if request.get("in") == kind]


def effect(do, /, **members):
    return {"do": [{"do": do, **members}]}


def test_inputs_and_effects():
    every_byte = bytes(range(256)).decode("latin-1")
    large = every_byte * 1200  # several times the capacity of a pipe
    effects = [{"do": "packet", "to": "n2", "type": "P", "fields": {"z": -2**63, "index": 9, "term": True}, "bytes": every_byte},
               {"do": "send", "to": "n2", "message": {"index": 1, "term": 2, "type": "P", "more": [None, 0.5, "\U0001f331"]}},
               {"do": "packet", "to": "n2"}, {"do": "append", "file": "a\\\"é", "folder": "log", "bytes": large},
               {"do": "sync", "file": "a\\\"é", "folder": "log", "tag": 5}, {"do": "trace", "name": "t", "a": "n2", "text": "\U0001f331"}]
    scenario = ('cluster g nodes=2\nbuggify y 25%\nat 1ms n1 go "\\xff\\n"\non n2 receives P(index=9)\nat +1s crash n1 for 1ms\n'
                'run 2s\n')
    answering(CHECKED, {"do": effects})
    code, output, seen = both(scenario, "--trace", "messages")
    verify(code == 0 and "P term=1 index=9" in output and "P term=2 index=1" in output and "t a=2: \U0001f331" in output, output)
    verify(seen[0] == {"world": "0", "options": {"nodes": 2}, "buggify": {"y": 250000}}, seen[0])
    verify(inputs(seen, "ask")[0]["ask"] == {"verb": "go", "text": "ÿ\n"}, seen)
    verify(inputs(seen, "packet") == [
        {"process": "n2", "from": "n1", "type": "P", "fields": {"index": 9, "term": 1, "z": -2**63}, "bytes": every_byte},
        {"process": "n2", "from": "n1", "type": "", "fields": {}, "bytes": ""}], seen)
    verify(inputs(seen, "message")[0]["message"] == effects[1]["message"] and inputs(seen, "done")[0]["tag"] == 5, seen)
    verify(inputs(seen, "boot")[-1]["files"] == [{"folder": "log", "file": "a\\\"é", "size": len(large), "bytes": large}], "files")

    effects[0]["fields"] = dict(reversed(effects[0]["fields"].items()))
    answering(CHECKED, {"do": [dict(reversed(one.items())) for one in effects]})
    verify(sim(scenario, "--trace", "messages") == (code, output), "the order of members changes the run")

    answering(ABOUT, effect("packet", to="n2", type="P", bytes="yes"))
    code, output, seen = both('cluster g nodes=2\nbyz n1 on P swap "yes" "no!"\nat 1ms n1 go\nrun 10ms\n')
    verify(not inputs(seen, "packet") and [one["garbage"][-3:] for one in inputs(seen, "message")] == ["no!"], output, seen)
    verify("buggify" not in seen[0], seen[0])


def test_mistakes():
    for about, response, wanted, text in [
            (ABOUT, {"wake_at": 5}, 2, 'nearest: "wake"'),
            (ABOUT, {"wake": 2.5}, 2, "not 2.5"),
            (ABOUT, {"wake": None, "do": {}}, 0, ""),
            (ABOUT, {"do": [7]}, 2, "not 7"),
            (ABOUT, {"error": 'no "é"\x1b'}, 70, 'no "é"\\x1b'),
            (ABOUT, effect("sync", file=5), 2, '"file" in the effect "sync" must be a string, not 5'),
            (ABOUT, effect("sync", file="f", offset=1), 2, "ignored-member"),
            (ABOUT, effect("probe", name="rar"), 2, 'nearest: "rare"'),
            (ABOUT, effect("packet", to="n3"), 2, "no-such-process"),
            (ABOUT, effect("packet", to="n2", type="Q"), 2, "undeclared-message"),
            (ABOUT, effect("packet", to="n2", type="P" * 256), 2, "255 bytes"),
            (ABOUT, effect("packet", to="n2", fields={"term": "x"}), 2, '"term" of a packet must be a 64-bit integer, not "x"'),
            (ABOUT, effect("packet", to="n2", fields={"f%d" % i: 1 for i in range(33)}), 2, "32 fields"),
            (ABOUT, effect("reply", client="c1", id=1), 2, 'requires a "service"'),
            (SERVICE, effect("reply", client="n1", id=1), 2, "must be the client of a request, not n1"),
            (SERVICE, effect("reply", client="c1", id=1, leader="n3"), 2, "must be a process of the cluster, such as n1, not n3"),
            (SERVICE, effect("reply", client="c1", id=1, values=[1, "x"]), 2, 'integers, not "x"'),
            (SERVICE, effect("reply", client="c1", id=1, values=[0] * 65537), 2, "65536 values"),
            (SERVICE, effect("packet", to="n3"), 2, "no-such-process")]:  # c1 is the third process
        answering(about, response)
        code, output, _ = both(GO.replace("\n", "\nclient c1\n", 1) if about is SERVICE else GO, "--strict", "--json")
        verify(code == wanted and json.dumps(text, ensure_ascii=False)[1:-1] in output, response, code, output)
    for change, text in [({"service": {}}, '"kind" is missing'), ({"service": {"kind": "kvs"}}, 'nearest: "kv"'),
                         ({"service": {"kind": "kv", "timeout": "soon"}}, "soon"), ({"probes": ["a", "a"]}, "twice"),
                         ({"conditions": {"c%d" % i: {} for i in range(17)}}, "16 conditions"), ({"buggify": ["a b"]}, "a b"),
                         ({"options": [{"name": "x" * 256}]}, "255 bytes"), ({"framings": ["binnary"]}, "binnary")]:
        script({**ABOUT, **change}, "pass")
        code, output = sim(GO, "--strict")
        verify(code == 2 and text in output, change, output)


def test_garbage_in_frames():
    one = "encode({})"
    for response, text in [
            (r"frame(sized(b'o', b'\4wake' + sized(b'j', b'[' * 9999 + b']' * 9999)))", "64 levels"),
            (r"b'debugging\n' + frame(%s)" % one, "the program wrote: debugging"),
            (r"frame(%s) + b'done\n'" % one, "the program wrote: done"),
            (r"b'{}\n'", "text into the binary pipe"),
            (r"b'\n' + frame(%s)" % one, "not a frame"),
            ("frame(b'')", "without a response"),
            ("frame(%s * 2)" % one, "more than one response"),
            ("frame(b'o')", "a frame of 1 request"),
            (r"b'\0\0\0\1o\0\0\0\2'", "shorter than its first response"),
            (r"b'\1\0\0\4o'", "64 MiB"),
            (r"frame(sized(b'o', b'\4wakeq'))", "the type of a value"),
            (r"frame(sized(b'o', b'\4wakei\0'))", "longer than the object"),
            (r"frame(sized(b'o', b'\5wake'))", "a name is longer"),
            (r"frame(sized(b'o', b'\4wake' + sized(b'j', b'1,2')))", "not one JSON value"),
            (r"frame(sized(b'o', b'\5error' + sized(b'b', b'x')))", "not the bytes"),
            (r"frame(sized(b'o', 2 * (b'\4wake' + encode(1))))", "twice"),
            (r"frame(sized(b'o', b'\2do' + sized(b'l', b'?')))", '"do" is not valid'),
            (r"frame(encode({'do': [{'do': 'send', 'to': 'n1', 'massage': {}}]}).replace(b'mass', b'mess'))", "type 'j'")]:
        answering(ABOUT, response)
        code, output = sim(GO)
        verify(code == 2 and text in output, response, output)
    # The program floods its output instead of reading a request that is larger than the pipe.
    script(ABOUT, """
if kind == 'ask':
    import os, select
    sink = os.fdopen(1, 'wb')
    sink.write(frame(encode({'do': [{'do': 'packet', 'to': 'n2', 'bytes': 'x' * 300000}]})))
    sink.flush()
    select.select([0], [], [])
    while True: sink.write(b'x' * 65536)""")
    code, output = sim(GO)
    verify(code == 2 and "does not read its input" in output, output)


def test_invalid_text():
    script(CHECKED, r"""
if kind == 'ask': return {'do': [{'do': 'trace', 'name': 't', 'a': 1, 'text': 'a\udcffb' + 'é' * 200}]}
if r.get('saw') == 't': return {'fail': 'c', 'why': 'x' + r['text']}""")
    code, output, seen = both(GO, "--json", "--view", "page.html")
    verify(code == 1 and [one["text"][:4] for one in seen if "text" in one] == ["a\ufffdbé"], output, seen)
    verify("xa\ufffdbéé" in output and "Ã" not in output and "\\u00c3" not in output, output)
    verify("xa\ufffdbéé" in page(), "the page")


def page():
    with open("page.html", encoding="utf-8") as file:
        return gzip.decompress(base64.b64decode(re.search('id="run">([^<]*)', file.read())[1])).decode()


def test_queries():
    counter = """
if kind == 'boot': s[r['process']] = 0
if kind == 'ask': s[r['process']] += 1
if 'test' in r:
    above = [name for name in r['up'] if s[name] > r['args']['least']]
    return {'holds': True, 'process': above[0]} if above else {'holds': False, 'why': 'all are small'}
if 'look' in r: return {'fields': [{'group': 'one', 'name': 'count', 'value': 700 + s[r['look']]}, {'group': 'two', 'name': 'k'}]}"""
    script({**ABOUT, "looks": True}, counter)
    head = "cluster g nodes=2\nrun 10ms\n"
    code, output, seen = both(head + "at 1ms n2 go\nwhen above 0 as X\nat +1ms crash X\nfinally expect n2 is down\nfinally expect above 0\n")
    verify(code == 1 and re.search(r"held .* n2 is down", output) and "all are small" in output and seen[-1]["up"] == ["n1"], output, seen)
    # The condition is true only between two steps, and no trace event announces it.
    code, output, _ = both(head + "never expect above 0\nat 1ms n2 go\nat +1ms crash n2\n", "--view", "page.html")
    verify(code == 1 and "at 0.001000" in output, output)
    verify(all(word in page() for word in ("one count", "two k", '"701"')), page())
    for test, response, text in [("test", {}, '"holds" is missing'), ("test", {"error": "KeyError"}, "KeyError"),
                                 ("test", {"holds": 7}, "true or false, not 7"),
                                 ("test", {"holds": True, "process": "n3"}, "not n3"), ("look", {"fields": [{"name": ""}]}, "empty"),
                                 ("look", {"fields": [{"name": "a", "valu": 1}]}, 'nearest: "value"')]:
        answering({**ABOUT, "looks": True}, response, "%r in r" % test)
        code, output, _ = both(GO + ("finally expect above 0\n" if test == "test" else ""), "--view", "page.html")
        verify(code == 2 and text in output, response, output)


def test_probes():
    answering({**CHECKED, "worlds": ["cluster g", "run 1s"]}, effect("probe", name="rare"), "kind == 'boot'")
    code, output = sim("", "--seeds", "1..2", "--jobs", "1", "--json", "--no-strict", command="fuzz")
    verify(code == 0 and '{"name":"rare","worlds":2},{"name":"never","worlds":0}' in output, output)


def test_batches():
    """The first of two trace events is a violation, and more effects follow it."""
    ticking = """
if kind in ('boot', 'wake'):
    s['n'] = s.get('n', 0) + 1
    return {'wake': r['now'] + 1000, 'do': [{'do': 'trace', 'name': 't', 'a': s['n']}, {'do': 'trace', 'name': 't', 'a': 0},
                                            {'do': 'send', 'to': 'n1', 'message': 1}]}
"""
    open("batched", "w").close()
    for response, wanted in (({}, 0), ({"fail": "c", "why": "seven"}, 1), ({"error": "seven"}, 2), ({"why": "warns"}, 2)):
        os.remove("batched")
        script(CHECKED, ticking + "if r.get('a') == 7: return %r" % response)
        results = [sim("cluster g nodes=2\nrun 10ms\n", "--json", "--seed", "3", "--pipe", framing) for framing in ("json", "binary")]
        verify(results[0] == results[1] and results[0][0] == wanted and os.path.exists("batched"), results)
    # A scenario line fails while the violation still waits for its frame.
    script(CHECKED, "if r.get('saw') == 'crash': return {'fail': 'c', 'why': 'crashed'}")
    results = [sim("cluster g\nalways expect n1 is up\nat 1ms crash n1\nrun 1s\n", "--json", "--pipe", framing) for framing in ("json", "binary")]
    verify(results[0] == results[1] and "crashed" in results[0][1], results)
    # The repeated world does not fail, because the guest is not deterministic.
    script(CHECKED, ticking + "if r.get('a') == 7 and ABOUT.pop('guest', None): return {'fail': 'c', 'why': 'only once'}")
    code, output = sim("cluster g\nrun 10ms\n", "--json")
    verify(code == 1 and "only once (not reproduced" in output, output)
    code, output = sim("cluster g\nrun 10ms\n", "--seeds", "1..2", "--jobs", "1")
    verify(code == 1 and "seed 1 failed, but passed" in output, output)
    answering(CHECKED, {"fail": "c"}, "r.get('saw') == 'end'")
    code, output = sim(GO, "--view", "page.html", "--copies", "5")
    verify(code == 1 and "cannot be copied" in output, output)


def test_lookahead():
    """Some steps send, some do nothing, and some move their wake-up closer. Each message depends on all earlier inputs."""
    gossip = """
if kind:
    me = s[r['process']] = {'sum': r['seed']} if kind == 'boot' else s[r['process']]
    me['sum'] = dice = (me['sum'] * 31 + r['now'] + r['wall'] + r.get('message', 0)) % 1000003
    if kind != 'message' or dice % 7 == 0: me['wake'] = r['now'] + 1 + dice % (3000 if kind != 'message' else 100)
    if s.setdefault('steps', []).append(1) or len(s['steps']) == FAILS: return {'error': 'at %d' % r['now']}
    sends = [{'do': 'send', 'to': 'n%d' % to, 'message': dice} for to in (1, 2, 3)] + [{'do': 'trace', 'name': 't', 'a': 1}]
    return {'wake': me['wake'], **({'do': sends} if dice % 5 == 0 else {})}"""
    scenario = ("cluster g nodes=3\nat 10ms pause n1 for 5ms\nat 20ms crash n2 for 5ms\nat 30ms cut n1 -> n3\n"
                "at 40ms drift n3 +20%\nat 50ms freeze-clock n1 for 5ms\nrun 80ms\n")
    trigger = "on n3 receives any, 9th\n  crash n3\n"
    for lines, fails, obeys, wanted, worlds in ((scenario, 0, True, 0, 1), (scenario + trigger, 0, True, 0, 1),
                                                (scenario, 100, True, 70, None), (scenario, 0, False, 0, 2)):
        script({**CHECKED, "lookahead": True}, gossip.replace("FAILS", str(fails)))
        with open("script.py", "a") as file:
            file.write("IGNORES_UNTIL = %r\n" % (not obeys))
        results = [sim(lines, "--json", "--no-strict", "--seed", "5", "--pipe", framing) for framing in ("json", "binary")]
        seen = requests()
        ahead = sum("until" in one and "in" in other for one, other in zip(seen, seen[1:]))
        verify(results[0] == results[1] and results[0][0] == wanted and ahead > 0, results, ahead)
        verify(worlds in (None, sum("world" in one for one in seen)), "the world was not run", worlds, "times")
    # An expectation fails before a wrong prediction, and holds in the repeated world.
    script({**CHECKED, "lookahead": True},
           "if kind == 'boot' and ABOUT.pop('guest', None): return {'do': [{'do': 'halt'}]}" + gossip.replace("FAILS", "0"))
    with open("script.py", "a") as file:
        file.write("IGNORES_UNTIL = True\n")
    code, output = sim("cluster g nodes=3\nalways expect n1 is up\nrun 80ms\n", "--json")
    verify(code == 2 and "line 2 failed" in output and "not deterministic" in output, output)
    # The response to an offered step is not an object.
    script({**ABOUT, "lookahead": True}, """
if kind == 'boot': return {'wake': r['now'] + 1000}
if 'until' in r and not s: return s.setdefault('sent', frame(encode({}) + sized(b'j', b'?')))""")
    code, output = sim("cluster g nodes=2\nrun 10ms\n", "--json")
    verify(code == 2 and "more than one response" in output, output)


def test_service():
    store = """
if kind == 'request' and r['process'] == 'n1': return {'do': [{'do': 'reply', 'client': r['client'], 'id': r['id'], 'fate': 'failed', 'leader': 'n3'}]}
if kind == 'request':
    old = s.get(r['key'], 0)
    if r['op'] == 'put' or r['op'] == 'cas' and old == r['expected']: s[r['key']] = r['value']
    return {'do': [{'do': 'reply', 'client': r['client'], 'id': r['id'], 'value': %s}]}"""
    scenario = ("cluster g nodes=3\nclient c1\nat 1ms c1 put x 5\nat +1s c1 cas x 5 6\nat +1s c1 get x as r1\nat +1s crash c1\n"
                "run 5s\nfinally expect r1 is acknowledged\n")
    about = {**CHECKED, "service": {"kind": "kv", "timeout": "100ms"}, "traces": {}}
    script(about, store % "old")
    code, output, seen = both(scenario)
    served = [{**one, "id": 0} for one in inputs(seen, "request") if one["process"] == "n3"]
    common = {"process": "n3", "client": "c1", "id": 0, "key": "x"}
    verify(code == 0 and served == [{**common, "op": "put", "value": 5}, {**common, "op": "cas", "expected": 5, "value": 6},
                                    {**common, "op": "get"}], output, seen)
    verify(all(one.get("process") != "c1" for one in seen), seen)
    script(about, store % "min(old, 5)")
    code, output, _ = both(scenario)
    verify(code == 1 and "linearizable" in output, output)
    for values, wanted in (([7], 0), ([8], 1)):
        script({**ABOUT, "service": {"kind": "set"}}, "if kind == 'request': return {'do': [{'do': 'reply', 'client': r['client'], "
               "'id': r['id'], 'values': %s if r['op'] == 'read' else None}]}" % values)
        code, output, _ = both("cluster g\nclient c1\nat 1ms c1 add 7\nat +1s c1 read\nrun 2s\n")
        verify(code == wanted, output)


def test_processors():
    """The program starts like `go run`: a launcher may compile it on all processors, and then starts it as a child."""
    allowed = os.sched_getaffinity(0)
    with open("launcher.py", "w") as file:
        file.write("import os, subprocess, sys\nprint('launcher', len(os.sched_getaffinity(0)), file=sys.stderr)\n"
                   "subprocess.run(sys.argv[1:])\n")
    with open("gnuplot", "w") as file:
        file.write("#!%s -S\nimport os, sys\nif '--version' not in sys.argv:\n"
                   "    print('gnuplot', len(os.sched_getaffinity(0)), file=sys.stderr)\n" % sys.executable)
    os.chmod("gnuplot", 0o755)
    script(ABOUT, "if kind == 'ask': print('step', sorted(__import__('os').sched_getaffinity(0)), file=__import__('sys').stderr)")
    guest = "'%s' -S launcher.py %s" % (sys.executable, GUEST)
    output = sim(GO, "--plot", "a.svg", guest=guest, PATH=os.getcwd(), TERRARIUM_PIN="")[1]
    verify("launcher %d" % len(allowed) in output and "gnuplot %d" % len(allowed) in output, output)
    verify(any("step [%d]" % one in output for one in allowed) or not os.path.exists("/proc/self/task/%d/children" % os.getpid()), output)
    verify("step %s" % sorted(allowed) in sim(GO, TERRARIUM_PIN="0")[1], "TERRARIUM_PIN=0 has no effect")
    os.sched_setaffinity(0, {max(allowed)})
    verify("step [%d]" % max(allowed) in sim(GO)[1], "the affinity mask is ignored")
    os.sched_setaffinity(0, allowed)


VOTE = {"from": "sender", "view": "counter", "value": "value?"}
SIGNED = {**ABOUT, "byzantine": {"resigns": True, "first_node": 1, "parts": {
    "P": {"from": "sender", "digest": "value", "ok": "value", "votes": [VOTE], "signers": ["node"]}}}}


def test_altered_messages():
    votes = [{"from": 1, "view": 0, "value": "a"}, {"from": 2, "view": 0, "value": None}]
    sent = {"type": "P", "from": "n1", "term": 2**64 - 2, "digest": "09af", "ok": True, "votes": votes, "signers": ["n2"]}
    go = "cluster g nodes=3\nat 1ms n1 go\nrun 10ms\n"
    signing = "if 'resign' in r: return {'message': {**r['message'], 'seal': [r['resign'], r['to'], r['faulty']]}}\n"
    script(SIGNED, signing + "if kind == 'ask': return %a" % effect("send", to="n2", message=sent))
    for lines, change in (
            (["set term +1", "set digest +1", "set ok +1", "set from n3"],
             {"term": 2**64 - 1, "digest": "09a0", "ok": False, "from": "n3"}),
            (['set votes.last.value "\\"x"', "set votes.0.value null", "set votes.*.from n3", "set **.view -1"],
             {"votes": [{"from": 3, "view": -1, "value": None}, {"from": 3, "view": -1, "value": '"x'}]}),
            (["repeat signers.0", "drop votes.0"], {"signers": ["n2", "n2"], "votes": votes[1:]}),
            (["copy votes.1.value", "drop signers.*"], {"votes": [votes[0], {**votes[1], "value": "a"}], "signers": []})):
        code, output, seen = both(go + "".join("byz {n1, n3} on P %s\n" % line for line in lines), "--strict")
        wanted = {**sent, **change, "seal": ["n1", "n2", ["n1", "n3"]]}
        verify(code == 0 and [one["message"] for one in inputs(seen, "message")] == [wanted], lines, output, seen)
        verify(sum("resign" in one for one in seen) == 1, seen)
    code, output, seen = both(go + "byz n2 on P echo\n")
    verify(inputs(seen, "message")[1] == {"process": "n1", "from": "n2", "message": {
        **sent, "from": "n2", "seal": ["n2", "n1", ["n2"]]}}, output, seen)
    code, output, seen = both(go + "byz n1 on P noise 1\n")
    verify(not any("resign" in one for one in seen), seen)

    for response, wanted, text in (({}, 0, "becomes"), ({"mesage": 1}, 2, 'nearest: "message"'), ({"error": "no key"}, 2, "no key")):
        script(SIGNED, "if 'resign' in r: return %a\nif kind == 'ask': return %a" % (response, effect("send", to="n2", message=sent)))
        code, output = sim(go + "byz n1 on P set digest -1\n")
        verify(code == wanted and text in output, response, output)


def test_altered_packets():
    packet = "if kind == 'ask': return %a" % effect("packet", to="n2", type="P", fields={"term": 4, "z": 1}, bytes="4")
    script(SIGNED, "if 'resign' in r: return {'bytes': '%s>%d\\xff' % (r['bytes'], r['fields']['term'])}\n" + packet)
    code, output, seen = both(GO + "byz n1 on P set term +1\n", "--strict")
    verify(code == 0 and inputs(seen, "packet") == [
        {"process": "n2", "from": "n1", "type": "P", "fields": {"term": 5, "z": 1}, "bytes": "4>5\xff"}], output, seen)
    verify("only to an integer" in sim(GO + "byz n1 on P set term null\n")[1], "no warning")
    script(ABOUT, packet)
    verify("but not its bytes" in sim(GO + "byz n1 on P set term +1\n")[1], "no warning")


def test_wrong_parts():
    deep = "value"
    for _ in range(9):
        deep = [deep]
    for parts, text in (({"Q": {}}, "not declared in"), ({"P": {"a": "countr"}}, 'nearest: "counter"'), ({"P": ["a"]}, "an object"),
                        ({"P": {"a": []}}, "one element"), ({"P": {"a.b": "value"}}, "nested objects"),
                        ({"P": {"a": 1}}, "must be a kind"), ({"P": {"a": deep}}, "more than 8 steps")):
        script({**ABOUT, "byzantine": {"parts": parts}}, "pass")
        code, output = sim(GO)
        verify(code == 2 and text in output, parts, output)


def test_options():
    script({**ABOUT, "framings": []}, "pass")
    for words, wanted, text in (((), 0, "holds"), (("--pipe=binary",), 2, "does not offer"), (("--pipe", "jsno"), 2, 'nearest: "json"')):
        code, output = sim(GO, *words)
        verify(code == wanted and text in output, words, output)
    script(ABOUT, "if kind == 'ask': return {'error': 'seed=' + __import__('os').environ['PYTHONHASHSEED']}")
    for given, wanted in (("random", "0"), ("", "0"), ("42", "42")):
        verify("seed=" + wanted in sim(GO, PYTHONHASHSEED=given)[1], given)


with tempfile.TemporaryDirectory() as work:
    os.chdir(work)
    for name, function in list(globals().items()):
        if name.startswith("test_"):
            function()
finish()
