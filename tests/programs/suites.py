#!/usr/bin/env python3
"""Runs tests of CPython and Go, from their installed packages, in the simulator. usage: suites.py PROGRAM [SUITE...]

A test that does not pass must be in suites/expected.txt, and its run must name the unsupported feature that is listed
there. A test that also fails on Linux does not count. On Linux, it has a network with only the loopback interface.
"""
import collections
import fnmatch
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

from harness import DEBIAN_PYTHON, HERE, execute, main, printed, sim
from support.checks import cannot_run, check

TEST_SECONDS = 100
CPYTHON = {'socket': '', 'selectors': '', 'epoll': '', 'poll': '', 'threading': '', 'subprocess': '^POSIX',
           'signal': '', 'os': '', 'fcntl': '', 'mmap': '', 'time': '', 'sqlite3': '',
           'asyncio.test_events': '^EPollEventLoopTests', 'asyncio.test_streams': '',
           'asyncio.test_sock_lowlevel': '^EPoll', 'asyncio.test_subprocess': 'ThreadedWatcher',
           **dict.fromkeys(('multiprocessing_fork', 'multiprocessing_spawn'),
                           '^WithProcessesTest(Lock|Semaphore|Event|Condition|Queue|Connection|Value)$')}
GO = {'net': 'conn file listen net pipe protoconn rawconn sendfile sendfile_unix server splice_linux tcpconn_keepalive '
             'tcpsock tcpsock_unix timeout write_unix writev',
      'os': '*', 'sync': '*', 'time': 'sleep tick mono', 'os/signal': '*',
      'net/http': 'serve client clientserver fs responsecontroller transport'}
GO_FOREIGN = re.compile(r'\w\.(com|org|net|tld|test|edu|invalid|local|example)\b(?![.(\w])|ExternalNetwork|external|'
                        r'(?<![\d.])(?!127\.|0\.0\.0\.0)(\d+\.){3}\d+|Lookup(Host|IP|Addr)|Resolve\w*AddrTests|DNS|'
                        r'[Mm]ulticast|getaddrinfo|getnameinfo|fe80|ff0\d:|2001:|INADDR_BROADCAST|set_broadcast')
EXPECTED = [line.split(None, 1) for line in (HERE / 'suites/expected.txt').read_text().splitlines()
            if line and line[0] != '#']
# A warning, a probe, and the limit that has ended a run.
NAMED = r'c1 uses (.*?), which the simulator|probed in vain for (.*?);|c1 has (a busy loop)'


def python_with(module):
    """Debian leaves out the tests of sqlite3, which a CPython built from its source has."""
    code = f'import importlib.util, sys; print(sys.executable if importlib.util.find_spec("test.{module}") else "")'
    name = os.path.basename(os.path.realpath(DEBIAN_PYTHON))
    for python in DEBIAN_PYTHON, 'python3', name:
        if found := execute(python, '-c', code).strip():
            return found
    cannot_run(f'a python3 with test.{module}', f'lib{name}-testsuite')


class CPython:
    """One process runs many tests, and prints a result for each."""
    batch, result, folder = 10000, r'--- (PASS|SKIP|FAIL)(.*)', None

    def __init__(self, name):
        self.module = 'test_' + name
        self.driver = [python_with(self.module), '-B', str(HERE / 'suites/driver.py')]
        self.tests = execute(*self.driver, 'list', self.module, CPYTHON[name]).split()

    def command(self, tests, folder):
        Path('ids').write_text('\n'.join(tests))
        return [*self.driver, 'run', self.module, folder, os.path.abspath('ids')]


class Go:
    batch, result = 1, r'--- (PASS|SKIP|FAIL): Test\w* (.*)'

    def __init__(self, name):
        go, self.binary = 'go', os.path.abspath('go.test')
        self.folder = Path(execute(go, 'env', 'GOROOT').strip(), 'src', name)
        execute(go, 'test', '-c', '-vet=off', '-o', self.binary, name, env={**os.environ, 'CGO_ENABLED': '0'})
        built = execute(self.binary, '-test.list', '^Test', cwd=self.folder).split()
        text = '\n'.join(file.read_text() for part in GO[name].split() for file in self.folder.glob(part + '_test.go'))
        bodies = collections.defaultdict(str)
        for part in re.split(r'^(?=func )', text, flags=re.MULTILINE)[1:]:
            bodies[re.match(r'func (\w*)', part)[1]] += re.sub(r'(^|\s)//.*', '', part)
        self.tests = [f'{name}.{test}' for test in built if test in bodies and not any(
            GO_FOREIGN.search(bodies.get(each, '')) for each in [test, *re.findall(r'\btest[A-Z]\w+', bodies[test])])]

    def command(self, tests, folder):
        return ['env', f'TMPDIR={folder}', self.binary, '-test.short', '-test.v', '-test.run',
                f'^{tests[0].split(".")[-1]}$']


def simulate(suite, tests):
    """The results of the first tests, up to one that ends the run or hangs, and the features that the run names."""
    scenario = Path('suite.scn').resolve()
    scenario.write_text('cluster zookeeper voters=1 start=none\nclient c1 program=app\non c1 halts\n end\n'
                        f'run {TEST_SECONDS + 2 * len(tests)}s\n')
    output = sim('run', scenario, '--trace', 'messages', '--seed', '1', '--program',
                 'app=' + shlex.join(suite.command(tests, '{data}')), code=(0, 1, 2, 3), cwd=suite.folder)
    results = [found.groups() for line in printed(output) if (found := re.match(suite.result, line))]
    if len(results) < len(tests):
        results.append(('FAIL', output[-300:]))
    return results[:len(tests)], re.findall(NAMED, output)


def passes_on_linux(suite, test):
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        output = execute('timeout', '-s', 'KILL', TEST_SECONDS, 'unshare', '--user', '--map-root-user', '--net',
                         '--pid', '--kill-child', '--mount-proc', 'sh', '-c', 'ip link set lo up && "$@"', 'sh',
                         *suite.command([test], folder), code=tuple(range(-64, 256)), cwd=suite.folder,
                         stdin=subprocess.DEVNULL)
    check('unshare:' not in output and 'RTNETLINK' not in output, output)
    found = re.search('^' + suite.result, output, re.MULTILINE)
    return found is not None and found[1] == 'PASS'


def judge(suite, test, result, features):
    """`features` were named by a run with other tests, so an unlisted test runs again alone."""
    listed = [feature for pattern, feature in EXPECTED if fnmatch.fnmatchcase(test, pattern)]
    if any(feature in ''.join(named) for feature in listed for named in features):
        return 'unsupported'
    if suite.batch > 1:
        [result], features = simulate(suite, [test])
    if result[0] != 'FAIL':
        return result[0].lower()
    if not passes_on_linux(suite, test):
        return 'fails on Linux'
    print(f'UNEXPECTED {test} names {sorted({"".join(named) for named in features})}: {result[1]!r}', flush=True)
    return 'unexpected'


def check_of(kind, name):
    def run():
        suite, counts = kind(name), collections.Counter()
        left = suite.tests
        while left:
            results, features = simulate(suite, left[:suite.batch])
            for test, result in zip(left, results):
                counts[judge(suite, test, result, features) if result[0] == 'FAIL' else result[0].lower()] += 1
            left = left[len(results):]
        print(f'{run.__name__}: {dict(counts)}', flush=True)
        check(counts['pass'] > 0 and counts['unexpected'] == 0, 'see the lines above')

    run.__name__ = f'{kind.__name__.lower()}.{name}'
    return run


main([check_of(CPython, name) for name in CPYTHON] + [check_of(Go, name) for name in GO])
