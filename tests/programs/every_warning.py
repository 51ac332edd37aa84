#!/usr/bin/env python3
"""Triggers each warning of a run. usage: every_warning.py PROGRAM [CHECK...]

The codes come from the source, so a new one fails this test until it has a row. In a row, a semicolon ends a line.
"""
import re
import shutil
from pathlib import Path

from harness import PYTHON, execute, main, sim
from support.c_calls import find_calls
from support.checks import ROOT, check

# The argument that has the code.
WARNERS = {'guest_warn': 1, 'guest_no_effect': 1, 'run_warn': 2, 'run_noop_text': 2, 'run_noop_ended': 2,
           'run_noop_part': 3, 'run_owe': 3, 'leave_open': 2, 'pipe_warn': 1}
LOCAL_WARNERS = {'sim/runner/review': {'report': 3}, 'sim/pipe': {'warn': 1}}

READY = 'cluster zookeeper; client c1; client c2; when connected c1; when connected c2; when leader ready as L; '
FOUND = '# Found by sim fuzz.; # Violates {}; # Fingerprint when it was written: 0.; '
BUILT_IN = {
    'already-up': READY + 'at +0s start L; at +1s',
    'twin-ignored': 'cluster generals; twin g1; never expect decided g1b; run 1s',
    'bad-zxid': READY + 'never expect zxid 7',
    'check-off': READY + 'at +0s allow-fork; within 1s expect committed-kept',
    'client-only': READY + 'at +0s L create /a; at +1s',
    'down': READY + 'at +0s crash L; at +1s pause L; at +1s',
    'ends-at-fault': READY + 'at +0s crash L',
    'error': READY + 'at +0s forgive c1; at +1s',
    'file-too-short': READY + 'at +0s crash L;  rot L log.* byte=99999999; at +1s',
    'first-only': READY + 'within 1s expect connected clients',
    'fix-not-judged': FOUND.format('a-check-that-is-gone') + READY + 'run 1s',
    'forgive-running': READY + 'at +0s forgive L; at +1s',
    'held-at-fault': READY + 'at +0s isolate L; within 5s expect leader ready; run 9s',
    'ignored-option': 'cluster zookeeper intended-exit=bye; run 1s',
    'ignored-setting': 'cluster zookeeper config="tickTme=1"; run 1s',
    'invalid-user': READY + 'at +0s c1 login ""; at +1s',
    'last-only': READY + 'every 100ms until 500ms c1 create /a as d1; at 1s; finally expect not d1 is acknowledged',
    'never-fired': READY + 'whenever s1 sends TRUNC;  crash s1; run 1s',
    'no-action': READY + 'every 1s; run 2s',
    'no-backup': READY + 'at +0s crash L;  restore L; at +1s',
    'no-datagrams': READY + 'at +0s dup s1 -> s2 100%; at +1s',
    'no-duration': READY + 'at +0s pause L for 0s; at +1s',
    'no-file': READY + 'at +0s crash L;  lose L nothing; at +1s',
    'no-impact': READY + 'at +0s heal; at +1s',
    'no-link': READY + 'at +0s cut L -> L; at +1s',
    'no-record': READY + 'at +0s crash L;  rot L log.* record=999; at +1s',
    'no-role': READY + 'at +0s crash observer 1; at +1s',
    'no-role-at-start': 'cluster zookeeper; disk leader sync=1ms; run 1s',
    'no-seed': READY + 'fuzz crash=1..2; run 1s',
    'no-subject': READY + 'never expect observer 1 is down',
    'no-threads': READY + 'at +0s stall-threads L; at +1s',
    'no-time': 'cluster zookeeper; fuzz seeds=1..1 crash=1..2 from=5s to=2s; run 9s',
    'not-a-client': READY + 'never expect connected s1',
    'not-down': READY + 'at +0s restore L; at +1s',
    'not-judged': READY + 'at +0s c1 create /a; at +1s; always expect client-notified',
    'not-leader': READY + 'at +0s follower 1 hand-over; at +1s',
    'not-paused': READY + 'at +0s resume L; at +1s',
    'not-reached': READY + 'at 9s crash L; run 1s',
    'not-seen': READY + 'sometimes expect L is down',
    'not-up': 'cluster zookeeper; warmup 1s until s1 is down; at +1s',
    'nothing-acknowledged': READY + 'at +0s c1 delete /a; at +1s; finally expect committed-kept',
    'nothing-running': 'cluster paxos; at 5s crash all; at 6s; finally expect converged',
    'nothing-ran': 'cluster zookeeper start=none; run 1s',
    'out-of-range': READY + 'at +0s c1 create /a bytes=99999999; at +1s',
    'server-only': READY + 'at +0s c1 hand-over; at +1s',
    'spared': READY + 'at +0s c1 create /a; on L sends PROPOSAL;  partition L | rest; at +1s',
    'too-late': READY + 'at 2s; every 1s until 1s c1 get /; at +1s',
    'too-many-actions': READY + 'whenever s1 sends PING;  c1 get /; ' * 70 + 'run 3s',
    'unbound-name': READY + 'never expect d1 is acknowledged; whenever optional s1 sends TRUNC; '
                    ' c1 get / as d1; run 1s',
    'undefined-name': READY + 'at +0s crash X; at +1s',
    'unmeasured-fault': READY + 'every 10ms c1 create /n$n; at 1s crash L; '
                                'within 1s expect write-gap <= 9s; run 3s',
}

IDLE = 'node = sleep 999; '
REPORT = """echo '%s' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""
SET_UP = REPORT % '{"antithesis_setup":{"status":"complete"}}'
SOMETIMES = REPORT % '{"antithesis_assert":{"assert_type":"sometimes","hit":true,"message":"m"}}'
EXITED = FOUND.format('program-exit')
ONE = 'cluster programs nodes=1; '
TESTS = 'cluster programs nodes=1 service=tests recovery=1s; '
HOSTS_TESTS = 'node = sh {here}/host.sh; node.tests = {here}/tests'
# The scenario, the entries, and the files.
PROGRAMS = {
    'assertion-unread': (ONE + 'run 1s', 'node = sh {here}/a',
                         {'a': 'echo a >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl; sleep 9'}),
    'bad-argument': ('cluster programs nodes=1 service=txn isolation=serializable; client c1; at 1s c1 txn "x"; run 2s',
                     IDLE + 'client = sleep 9', {}),
    'command-disturbed': (TESTS + 'tests host-faults=on; at 1s crash n1 for 1s; run 9s', HOSTS_TESTS,
                          {'tests/first_a': 'sleep 5', 'tests/serial_driver_a': 'sleep 1'}),
    'command-overdue': (TESTS + 'at 1s verify; run 200s', HOSTS_TESTS,
                        {'tests/serial_driver_a': 'sleep 999', 'tests/finally_a': 'true'}),
    'done': (ONE + 'at 1s pause n1; run 2s', 'node = true; node.once = yes', {}),
    'first-start-failed': (ONE + 'first-start once; warmup 1s; run 2s', IDLE + 'node.form = false', {}),
    'fix-no-effect': (EXITED + ONE + 'at 1s slow n1 1ms for 1us; run 2s', IDLE, {}),
    'fix-no-fault': (EXITED + ONE + 'at 9s crash n1; run 2s', IDLE, {}),
    'fix-no-service': (EXITED + 'cluster programs nodes=1 supervisor=1h recovery=1s intended-exit=bye; '
                       'at 1s crash n1 for 1ms; run 2s',
                       'node = sh {here}/a {data}',
                       {'a': '[ -e $1/a ] && echo bye && exit 1; touch $1/a; sync; sleep 99'}),
    'fix-no-workload': (EXITED + TESTS + 'at 1s pause n1 for 1ms; run 2s', HOSTS_TESTS,
                        {'tests/serial_driver_a': 'sleep 999'}),
    'host-exited': (TESTS + 'client c1; run 3s', 'node = sh {here}/host.sh; client = true; client.tests = {here}/tests',
                    {'tests/serial_driver_a': 'sleep 1'}),
    'never-held': (TESTS + 'run 3s', HOSTS_TESTS, {'tests/serial_driver_a': f'{SOMETIMES}; sleep 1'}),
    'never-succeeded': (ONE + 'at 1s do fail; run 2s', IDLE + 'action.fail = false', {}),
    'no-ensemble': (ONE + 'run 1s', 'node = sh -c "sleep 9" {hosts}', {}),
    'no-features': (ONE + 'run 1s', 'node = sh -c "sleep 9" {features}', {}),
    'not-applicable': (ONE + 'first-start synced; run 1s', IDLE, {}),
    'not-formed': (ONE + 'run 20s', IDLE + 'node.form = false', {}),
    'not-initialised': ('cluster maelstrom nodes=1 workload=echo; run 20s', IDLE, {}),
    'not-joined': ('cluster programs nodes=2 recovery=1s; at 1s leave n2; at 2s join n2; run 9s',
                   IDLE + 'node.leave = true; node.join = false', {}),
    'not-printed': (ONE + 'always expect increasing "n="; run 1s', IDLE, {}),
    'not-responding': ('cluster zookeeper voters=1 config="maxCnxns=1"; client c1; within 5s expect connected c1',
                       'servers = binary', {}),
    'partly-read': (ONE + 'always expect increasing "n="; run 1s', 'node = sh {here}/a',
                    {'a': 'echo n=1,5; echo n=2,5; sleep 9'}),
    'program-idle': ('cluster zookeeper; client c1 program=app; run 1s', 'app = sleep 9', {}),
    'sheltered': (TESTS + 'fuzz seeds=1..1 crash=1..1; at 1s crash n1; run 3s', HOSTS_TESTS,
                  {'tests/serial_driver_a': 'sleep 1'}),
    'unsimulated-fsync': (ONE + 'run 1s',
                          'node = /bin/sh -c "echo a >/a && sync /a && sleep 9"; node.root = {here}/../root', {}),
    'unsupported': (ONE + 'run 1s', 'node = sh -c "flock /etc/passwd true || sleep 9"', {}),
}

GUEST = '''
ABOUT = {"version": 1, "guest": "g", "processes": "n", "traces": {"t": ["a"]}, "messages": {"M": ["a"]},
         "verbs": {"go": {}}, "byzantine": {"tolerates": 1}, **%r}
def respond(request):
    effects = %r
    if request.get("in") == "request":
        return {"do": [{"do": "reply", "client": request["client"], "id": request["id"] + effects, "value": 0}]} \\
            if request["id"] < 4 else {}
    return {"do": effects} if request.get("in") == "ask" else {}
'''
GO = 'cluster g nodes=4; at 1ms n1 go; run 1s'
PACKET = [{'do': 'packet', 'to': 'n2', 'type': 'M', 'fields': {'a': 1}, 'bytes': 'b'}]
KV = {'service': {'kind': 'kv'}}
# The scenario, more of the description, and the effects of `go`, or the error in the id of each reply.
GUESTS = {
    'bytes-unchanged': ('byz n1 on M set a 7; ' + GO, {}, PACKET),
    'checks-idle': (GO, {'checks': {'c': 'it holds'}}, []),
    'conflicting-answers': (GO, {}, [{'do': 'answer', 'tag': 1}, {'do': 'answer', 'tag': 1, 'fate': 'failed'}]),
    'cut-short': ('cluster g; workload clients=1 reads=100% until=9s; run 30ms', KV, 0),
    'description': (GO, {'warnings': ['a warning']}, []),
    'exited': (GO, {}, [{'do': 'halt', 'code': 1, 'why': 'a reason'}]),
    'ignored-member': (GO, {}, [{'do': 'replace', 'file': 'f', 'bytes': '', 'tag': 1, 'offset': 1}]),
    'missing-field': (GO, {}, [{'do': 'trace', 'name': 't'}]),
    'no-message': ('byz n1 on M withhold; ' + GO, {}, []),
    'no-such-process': (GO, {}, [{'do': 'send', 'to': 'n9', 'message': {'type': 'M'}}]),
    'not-an-integer': ('byz n1 on M set a "x"; ' + GO, {}, PACKET),
    'nothing-succeeded': ('cluster g; client c1; at 1ms c1 put k 1; run 100ms', KV, 1000),
    'one-sided': ('cluster g; workload clients=1 reads=100%; run 1s', KV, 0),
    'stalled': ('cluster g; workload clients=1 reads=100%; run 9s', KV, 0),
    'stray-reply': ('cluster g; workload clients=1; run 1s', KV, 1000),
    'too-many-messages': ('byz n1 on M delay 9s; cluster g nodes=4; every 1ms n1 go; run 100ms', {}, PACKET * 210),
    'undeclared-message': (GO, {}, [{'do': 'send', 'to': 'n2', 'message': {'type': 'OTHER'}}]),
    'unknown-tag': (GO, {}, [{'do': 'answer', 'tag': 99}]),
    'voting-power': (GO, {'byzantine': {'tolerates': 1, 'power_change': 't'}},
                     [{'do': 'trace', 'name': 't', 'a': 1, 'text': '1,1'}]),
}

# These need more than a row. The test in that file expects the code.
ELSEWHERE = {
    'one-node': ('programs/subjects.py', "'one-node'"),
    'undeclared-name': ('sim/test_misuse.c', '"undeclared-name"'),
    'unsimulated-state': ('programs/untested_table.py', "'unsimulated-state'"),
}


def lines(text):
    return text.replace('; ', '\n') + '\n'


def run(code, scenario, *options):
    """Returns a complaint, or nothing."""
    Path('a.scn').write_text(lines(scenario))
    output = sim('run', 'a.scn', '--json', '--no-strict', *options, code=(0, 1, 2, 3, 5))
    found = re.findall(r'"code":"([a-z-]+)"', output)
    return [] if code in found else [f'{code}: {found or output[:200]}']


def built_in():
    failed = [it for code, scenario in BUILT_IN.items() for it in run(code, scenario)]
    check(not failed, '\n'.join(failed))


def programs():
    for tool in ('/bin/sh', '/bin/sync', '/bin/sleep'):
        for file in (tool, *re.findall(r'(/\S+) \(', execute('ldd', tool))):
            Path(f'root{file}').parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, f'root{file}')
    failed = []
    for code, (scenario, entries, files) in PROGRAMS.items():
        for name, text in {'host.sh': f'{SET_UP}; exec sleep 999', **files}.items():
            file = Path(code, name)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f'#!/bin/sh\n{text}\n')
            file.chmod(0o755)
        Path(code, 'a.programs').write_text(lines(entries))
        failed += run(code, scenario, '--programs', f'{code}/a.programs',
                      *(['--nearby', 1] if scenario.startswith(EXITED) else []))
    check(not failed, '\n'.join(failed))


def guests():
    failed = []
    for code, (scenario, about, effects) in GUESTS.items():
        Path('script.py').write_text(GUEST % (about, effects))
        failed += run(code, scenario, '--guest', f'{PYTHON} {ROOT}/tests/cli/pipe_guest.py script.py')
    check(not failed, '\n'.join(failed))


def list_codes():
    headers = ''.join(Path(ROOT, 'sim/runner', name).read_text() for name in ('runner.h', 'evidence/runner_warn.h'))
    yield from re.findall(r'(?:X\(\w+,|#define RUN_(?:FIX_\w+|EXITED)) +"([a-z-]+)"', headers)
    for folder, functions in {'sim': WARNERS, **LOCAL_WARNERS}.items():
        for name, arguments in find_calls(Path(ROOT, folder), functions):
            yield from re.findall(r'"([a-z-]+)"', ''.join(arguments[functions[name]:][:1]))


def complete():
    codes = set(list_codes())
    check(len(codes) > 90, f'the source has only {codes}')
    missing = codes - {*BUILT_IN, *PROGRAMS, *GUESTS, *ELSEWHERE}
    check(not missing, f'no row triggers these warnings: {sorted(missing)}')
    for code, (test, words) in ELSEWHERE.items():
        check(words in Path(ROOT, 'tests', test).read_text(), f'{test} no longer triggers {code}')


main([built_in, programs, guests, complete])
