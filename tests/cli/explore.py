#!/usr/bin/env python3
"""Tests `sim explore` with ZooKeeper, C guests and a guest program. usage: explore.py PROGRAM"""
import json
import os
import resource
import signal
import subprocess
import sys
import tempfile

PROGRAM = os.path.realpath(sys.argv[1])
GUEST = "'%s' -S -B '%s' script.py" % (sys.executable, os.path.join(os.path.dirname(os.path.realpath(__file__)), "pipe_guest.py"))

# n1 greets n2, which is then done. With `once`, a planted bug, n1 does not repeat its greeting.
SCRIPT = r'''
ABOUT = {"guest": "g", "processes": "n", "options": [{"name": "once", "kind": "flag"}], "messages": {"HELLO": []},
         "states": ["open", "done"], "checks": %s, "worlds": %s}
s = {}
def respond(r):
    if "world" in r:
        s["once"] = r["options"].get("once")
    elif r.get("in") == "boot" and r["process"] == "n1":
        return {"wake": r["now"] + 1000}
    elif r.get("in") == "wake":
        return {"do": [{"do": "send", "to": "n2", "message": {"type": "HELLO"}}], **({} if s["once"] else {"wake": r["now"] + 900000})}
    elif r.get("in") == "message":
        return {"do": [{"do": "state", "state": "done"}]}
    return {}
'''
# An addition to SCRIPT that is not deterministic: after so many runs, n2 ignores the greeting.
TIRING = r'''
fresh = respond
def respond(r):
    if "world" in r:
        with open("runs", "a") as runs:
            runs.write("x")
            s["tired"] = runs.tell() > %d
    return {} if s.get("tired") and r.get("in") == "message" else fresh(r)
'''
CHECKS = {"polite": "Nothing violates this check."}
WORLDS = ["cluster g nodes=2", "except full eio", "within 5s expect n2 is done"]
GREETING = "cluster g nodes=2 %s\nwithin 1s expect n2 is done\n"
PAYMENT = "cluster twophase nodes=3 %s\nat 100ms t1 run \"pay\" as w1\nwithin 50ms expect decided w1 commit all\n"
WRITE = "cluster zookeeper\nclient c1 start=100ms servers=s1\nwhen connected c1\n%sat +10ms c1 create /a as w1\nwithin 1s expect w1 is acknowledged\n"
FEW = ("--window", "115ms..117ms", "--for", "100ms", "--faults", "crash")  # of WRITE's points


def write(name, text):
    with open(name, "w") as file:
        file.write(text)


def sim(*words):
    done = subprocess.run([PROGRAM, "sim", *words], check=False, capture_output=True, text=True)
    return done.returncode, done.stdout + done.stderr


def explore(scenario, *words):
    write("a.scn", scenario)
    done = subprocess.run([PROGRAM, "sim", "explore", "a.scn", "--json", *words], check=False, capture_output=True, text=True)
    assert done.stdout, done.stderr
    result = json.loads(done.stdout)
    assert result["exit"] == done.returncode, result
    for stage in (result[name] for name in ("singles", "pairs") if name in result):
        assert not stage["complete"] or stage["points"] == stage["runs"] + stage["equivalent"] + stage["inapplicable"], result
        del stage["wall_seconds"]
    return result


def explore_program(scenario, *words, checks=CHECKS, worlds=WORLDS):
    write("script.py", SCRIPT % (checks, worlds))
    return explore(scenario, "--guest", GUEST, "--jobs", "1", *words)


def expect(result, verdict, code, why=""):
    assert (result["verdict"], result["exit"]) == (verdict, code) and why in result["why"], result


def statements(name):
    with open(name) as file:
        return [line for line in file if line.strip() and not line.startswith("#")]


def test_a_broken_deadline_of_the_file_is_no_finding():
    result = explore(PAYMENT % "")
    expect(result, "holds", 0)
    assert 0 < result["singles"]["no_effect"] < result["singles"]["runs"] and result["singles"]["equivalent"] > 0, result
    expect(explore(WRITE % "", *FEW), "holds", 0)


def test_a_planted_bug_is_found_replayed_and_shrunk():
    for bug in ("forget=decision", "forget=vote"):
        result = explore(PAYMENT % bug, "--save", "found")
        expect(result, "VIOLATED", 1)
        for finding in result["findings"]:
            code, output = sim("run", finding["file"])
            assert finding["reproduced"] and code == 1 and "VIOLATED " + finding["check"] in output, (finding, output)
            whole = finding["file"].removesuffix(".scn") + ".reported"
            assert len(statements(finding["file"])) < len(statements(whole)) / 2, statements(finding["file"])
            assert "VIOLATED " + finding["check"] in sim("run", whole)[1]


def test_saving_replaces_no_file_and_leaves_no_partial_one():
    def save(folder):
        return explore(PAYMENT % "forget=vote", "--for", "1ms", "--save", folder)["findings"][0]["file"]

    def limit():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (200, 200))

    first = save("found")
    assert save("found") == first and sorted(os.listdir("found")) == ["a-explored-1.reported", "a-explored-1.scn"]
    write(first, "mine\n")
    assert sim("run", save("found"))[0] == 1 and statements(first) == ["mine\n"]
    done = subprocess.run([PROGRAM, "sim", "explore", "a.scn", "--for", "1ms", "--save", "full"], check=False, capture_output=True,
                          text=True, preexec_fn=limit)
    assert done.returncode == 2 and "VIOLATED" in done.stdout and os.listdir("full") == [], done
    os.rename("a.scn", "a" * 250 + ".scn")
    assert sim("explore", "a" * 250 + ".scn", "--for", "1ms", "--save", "long")[0] == 1 and len(os.listdir("long")) == 2


def test_a_single_fault_that_fails_only_when_it_is_repeated_is_no_pass():
    def search(limit, *words):
        write("runs", "")
        write("script.py", SCRIPT % (CHECKS, WORLDS) + TIRING % limit)
        return explore(GREETING % "", "--guest", GUEST, "--jobs", "1", "--faults", "crash", "--for", "1ms", *words)

    expect(search(10**6), "holds", 0)
    expect(search(os.path.getsize("runs"), "--pairs"), "UNDECIDED", 5, "not when it was repeated")


def test_brute_force_finds_the_same():
    reduced = explore(PAYMENT % "forget=vote")
    brute = explore(PAYMENT % "forget=vote", "--brute-force")
    assert brute["singles"]["equivalent"] == 0 and brute["singles"]["points"] == reduced["singles"]["points"], (brute, reduced)
    assert {f["check"] for f in brute["findings"]} == {f["check"] for f in reduced["findings"]} != set(), (brute, reduced)


def test_an_invariant_of_the_ending_that_only_two_faults_break():
    scenario = PAYMENT % "" + "at end by 5s\n  start all\nwithin 5s expect all are free\nnever expect {t2, t3} are down\n"
    words = ("--faults", "crash", "--for", "1ms", "--window", "100ms..101ms")
    expect(explore(scenario, *words), "holds", 0)
    result = explore(scenario, *words, "--pairs", "--gap", "0s", "--save", "found")
    expect(result, "VIOLATED", 1)
    assert result["singles"]["violated"] == 0 and len(result["findings"][0]["faults"]) == 2, result
    assert sim("run", result["findings"][0]["file"])[0] == 1


def test_an_invariant_of_the_file_stays_in_force():
    words = ("--for", "1ms", "--window", "100ms..101ms", "--faults")
    for line in ("never expect t2 is down\n", "always expect t2 is up\n"):
        expect(explore(PAYMENT % "" + line, *words, "cut"), "holds", 0)
        result = explore(PAYMENT % "" + line, *words, "crash", "--save", "found")
        expect(result, "VIOLATED", 1)
        assert sim("run", result["findings"][0]["file"])[0] == 1


def test_an_invariant_that_cannot_be_judged_is_neither_a_pass_nor_a_finding():
    """The search makes the run longer than its writes last, unless they continue."""
    bound = "always expect write-gap <= 3s\n"
    words = ("--window", "115ms..117ms", "--faults", "pause", "--for")
    assert explore(WRITE % "" + bound, *words, "5s")["exit"] == 2
    steady = WRITE % 'every 500ms c1 set / "$n"\n' + bound
    expect(explore(steady, *words, "100ms"), "holds", 0)
    expect(explore(steady, *words, "5s"), "VIOLATED", 1)


def test_known_findings_are_counted_but_alone_are_no_pass():
    write("known.txt", "atomic\n")
    words = ("--known", "known.txt", "--for", "1ms", "--faults", "crash")
    result = explore(PAYMENT % "forget=vote", *words, "--pairs", "--gap", "0s")
    expect(result, "holds", 0, "apart from the known")
    assert result["known"][0]["count"] == result["singles"]["known"] + result["pairs"]["known"] > 0, result
    write("known.txt", "all are up\n")
    expect(explore(PAYMENT % "" + "always expect all are up\n", *words, "--window", "100ms..101ms"), "NOTHING-TESTED", 3, "known finding")


def test_the_result_does_not_depend_on_the_jobs():
    for words in (("--pairs", "--gap", "1ms", "--faults", "power,cut", "--for", "1ms"), ("--findings", "3"), ("--seed", "7")):
        one, three = (explore(PAYMENT % "forget=vote", *words, "--jobs", jobs) for jobs in ("1", "3"))
        one["why"] = three["why"] = ""  # it has an estimate of time
        assert one == three and one["findings"], (one, three)


def test_a_guest_program_that_does_not_recover():
    result = explore_program(GREETING % "")
    expect(result, "holds", 0)
    assert result["faults"] == ["crash", "power", "tear", "cut", "pause"] and result["singles"]["copied"] == 0, result
    result = explore_program(GREETING % "once", "--save", "found")
    expect(result, "VIOLATED", 1)
    finding = result["findings"][0]
    assert "n2 is done" in finding["why"] and sim("run", "--guest", GUEST, finding["file"])[0] == 1, result
    write("fixed.scn", "".join(statements(finding["file"])).replace(" once", ""))
    assert sim("run", "--guest", GUEST, "fixed.scn")[0] == 0, statements(finding["file"])


def test_what_proves_too_little_is_no_pass():
    expect(explore(PAYMENT % "" + "finally expect t1 is down\n"), "FAILS-ALONE", 2, "t1 is down")
    expect(explore(PAYMENT % "" + "must fail expectation\n"), "INVALID", 2, "line 4")
    expect(explore(PAYMENT % "" + "at end by 1s\nat 2s\n"), "INVALID", 2, "absolute times")
    expect(explore(PAYMENT % "", "--window", "1s..2s"), "NOTHING-TESTED", 3, "no event")
    expect(explore_program(GREETING % "", "--faults", "full"), "NOTHING-TESTED", 3, "had an effect")
    expect(explore(PAYMENT % "" + "at end by 1s heal\n"), "UNDECIDED", 5, "no `within` or `finally`")
    expect(explore_program(GREETING % "", checks={}), "UNDECIDED", 5, "has no checks")
    expect(explore_program(GREETING % "", worlds=WORLDS[:2]), "UNDECIDED", 5, "recovery cannot be judged")
    expect(explore_program(GREETING % "", worlds=["within 1s expect n3 is done"]), "UNDECIDED", 5, "this file lacks")
    expect(explore_program(GREETING % "", worlds=["within 1s expect n1 is done"]), "UNDECIDED", 5, "even without an extra fault")
    expect(explore(WRITE % "at +0s allow-fork\n", *FEW), "UNDECIDED", 5, "checks were off")


def test_a_violation_with_a_lying_disk_is_reported_but_undecided():
    result = explore(WRITE % "at +0s lie-fsync s1\n", "--faults", "power", "--for", "100ms", "--window", "115ms..1s", "--save", "found")
    expect(result, "UNDECIDED", 5, "line 4 destroys data")
    finding = result["findings"][0]
    assert finding["outcome"] == "beyond-promise" and "VIOLATED " + finding["check"] in sim("run", finding["file"])[1], result


def test_a_search_that_is_cut_short_is_incomplete():
    result = explore(WRITE % "", "--pairs", "--budget", "1s", "--jobs", "1")
    expect(result, "INCOMPLETE", 3, "time limit")
    assert result["timed_out"] and not result["pairs"]["complete"], result
    terminal, far_end = os.openpty()
    with subprocess.Popen([PROGRAM, "sim", "explore", "a.scn", "--pairs", "--jobs", "1"], stdout=subprocess.PIPE, stderr=far_end,
                          text=True) as child:
        os.close(far_end)
        progress = b""
        while b" left" not in progress:
            progress += os.read(terminal, 1000)
        child.send_signal(signal.SIGINT)
        output = child.communicate()[0]
    assert child.returncode == -signal.SIGINT and "INCOMPLETE: the search was interrupted" in output, output


def test_wrong_options_are_explained():
    write("a.scn", PAYMENT % "")
    for words, message in ((["--faults", "crash,powr"], 'nearest: "power"'), (["--faults", ""], "--faults"), (["--for", "1s,1s"], "different times"),
                           (["--for", "0s"], "--for"), (["--for", "1s,2s,3s,4s,5s"], "up to four"), (["--gap", "1ms"], "requires --pairs"),
                           (["--pairs", "--gap", "soon"], "expected a time"), (["--window", "2s..1s"], "--window"), (["a.scn"], "one FILE"),
                           (["--print", "--json"], "--print"), (["--save", "a.scn"], "not a directory")):
        code, output = sim("explore", "a.scn", *words)
        assert code == 2 and message in output, (words, output)
    for lines, message in (("at end 1s\n", "`by`"), ("at end by 1s\nat end by 2s\n", "only one line"), ("within 1s await\n", "expected")):
        write("b.scn", PAYMENT % "" + lines)
        code, output = sim("run", "b.scn")
        assert code == 2 and message in output, (lines, output)


def test_the_printed_scenario_is_canonical_and_holds():
    write("a.scn", WRITE % "")
    code, output = sim("explore", "a.scn", "--print")
    write("b.scn", output)
    assert code == 0 and "await w1 is acknowledged" in output and sim("format", "--check", "b.scn")[0] == 0, output
    assert sim("run", "b.scn")[0] == 0 and "wait at most 1s until" in sim("explain", "b.scn")[1], output


for name, test in list(globals().items()):
    if name.startswith("test_"):
        with tempfile.TemporaryDirectory() as folder:
            os.chdir(folder)
            test()
            os.chdir("/")
