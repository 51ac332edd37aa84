"""The table of untested.py: the kinds of systems, their findings, and the ways of testing nothing.

`flaws` are words of untested_store.c. In lines and options, <NAME> stands for the kind's own text with that name.
"""
import re
from dataclasses import dataclass, field


@dataclass(eq=False)
class Kind:
    name: str
    cluster: str
    load: str
    programs: dict
    texts: dict
    ending: str = 'at +1s verify\nwithin 60s await verified\nat +0s end'

    @property
    def is_zookeeper(self):
        return self.name in ('zookeeper', 'binary')

    @property
    def has_operations(self):
        return self.name not in ('application', 'templates')

    def fill(self, text):
        return re.sub(r'<([a-z-]+)>', lambda name: (TEXTS | self.texts)[name[1]], text)


TEXTS = {'victim': 'n1', 'message': 'prints "stored", 3rd', 'write': 'appends values, 4th',
         'lost': 'linearizable: lost write',
         'assertion': 'program-assertion', 'more-kinds': 'succession'}
WORKLOAD = 'workload clients=1 every=200ms keys=4'
ZOOKEEPER = ('cluster zookeeper voters=1\nclient c1', 'every 200ms until 3s c1 create /a$n', {},
             {'victim': 's1', 'message': 'prints "serving clients"\nat +1s', 'write': 'appends log.*, 4th',
              'lost': 'agreement: a write is lost', 'assertion': 'recovery', 'more-kinds': 'site,power,tear'},
             'run 10s')
KINDS = [
    Kind('zookeeper', *ZOOKEEPER),  # the built-in server, whose findings show their bugs with the real one
    Kind('binary', *ZOOKEEPER),
    Kind('application', 'cluster zookeeper voters=1\nclient c1 program=app', 'always expect increasing "token"',
         {'app': 'application {data}'}, {'more-kinds': 'site', 'victim': 'c1', 'lost': 'increasing "token"'}, 'run 5s'),
    Kind('guest', 'cluster store nodes=1', WORKLOAD, {},
         {'message': 'notes stored, 3rd', 'write': 'replaces values, 4th', 'assertion': 'intact'}),
    Kind('maelstrom', 'cluster maelstrom nodes=1 workload=lin-kv durable=yes recovery=2s leader=leading', WORKLOAD,
         {'node': 'node {data}'}, {}),
    Kind('service', 'cluster programs nodes=1 service=kv recovery=2s leader=leading', WORKLOAD,
         {'node': 'server {data}', 'client': 'client'}, {}),
    Kind('templates', 'cluster programs nodes=1 service=tests recovery=2s leader=leading\nclient c1',
         'tests every=300ms width=1',
         {'node': 'server {data}', 'client': 'host'}, {'lost': 'test-command: finally_check has failed'},
         'at +1s verify\nwithin 5m await verified\nat +0s end'),
    Kind('bft', '', '', {}, {}),  # the example `broadcast`, which has only the ways that name it
]
# The flaws of that example: a text of its source, and the replacement.
BFT_FLAWS = {
    'small-quorum': ('"standard": "none"', '"standard": "small-quorum"'),
    'no-claim': ('"tolerates": "third",', ''),
    'one-value': ('self.random.randrange(1, 1000)', '7'),
}


@dataclass
class Finding:
    """A search finds and saves it, unless it has `lines`: shrinking would replace a trigger by a time.
    Those of ZooKeeper are always written, because its worlds are long."""
    bug: str
    lines: str = ''
    violates: str = '<lost>'
    build: str = ''
    words: str = ''
    load: str = ''  # instead of that of the kind


RESTART = 'crash <victim> for 100ms'
TIMED = f'at 2s {RESTART}'
EXCLUSIVE = 'exclusive "acquired" "released"'
WORKERS = f'client c2 program=app\nalways expect {EXCLUSIVE}'
FINDINGS = {
    'lost': Finding('forgets'),
    'assertion': Finding('corrupt-later', build='asserts'),
    'crash': Finding('aborts-later', violates='program-exit: s1 has crashed with signal 6 (SIGABRT)\n'
                                              '# Title: program-exit: signal N (SIGABRT)'),
    'checker': Finding('corrupt-later', TIMED, 'checker: corrupt', words='--check "sh checker"'),
    'holders': Finding('keeps-lock', TIMED, EXCLUSIVE, build='locks', load=WORKERS),
    'timed': Finding('forgets', TIMED),
    'message': Finding('forgets', f'on <victim> <message>\n {RESTART}\nat end by 3s heal optional'),
    'file': Finding('forgets', f'on <victim> <write>\n {RESTART}\nat end by 3s heal optional'),
    'leader': Finding('forgets', 'at 2s crash leader for 100ms'),
    'disk': Finding('forgets', 'at 2s eio <victim> for 1s\nat +1s start <victim>'),
}


@dataclass(frozen=True)
class Search:
    """The control lacks `flaws`, `edit` and all that is `wrong`, and has `right_words` instead."""
    reasons: str
    flaws: str = ''
    lines: str = ''
    profile: str = 'crash'
    words: str = ''
    wrong_lines: str = ''
    wrong_words: str = ''
    right_words: str = ''
    has_file: bool = True
    build: str = ''
    load: str = ''  # instead of that of the kind
    seeds: int = 3
    edit: tuple | None = None


@dataclass
class Fix:
    """The control confirms the right fix with the same finding. `edit` is a pattern in its files and a replacement."""
    reasons: str
    finding: str
    flaws: str = ''
    edit: tuple | None = None
    wrong_words: str = ''
    words: str | None = None  # instead of those of the finding


@dataclass
class Limit:
    """The cell passes, because its input is also that of a valid, smaller test.
    docs/understand/verdicts.md lists these limits."""
    why: str
    cell: Search | Fix


@dataclass
class Way:
    """A cell is a Search, a Fix, a Limit, or the reason why the way does not apply. `but` has the cells that differ
    from their row, under the names of their kinds, after their mode unless they are the same for both.
    The first match counts."""
    name: str
    search: Search | Limit | str
    fix: Fix | Limit | str
    but: dict = field(default_factory=dict)

    def cell(self, mode, kind):
        for key, cell in self.but.items():
            words = key.split()
            if kind.name in words and ('fix' if mode == 'search' else 'search') not in words:
                return cell
        if kind.name == 'bft':
            return 'the kind `guest` has this way'
        return self.search if mode == 'search' else self.fix


def only(*names, why):
    return {' '.join(kind.name for kind in KINDS if kind.name not in names): why}


BUILT_IN = {'zookeeper': 'the built-in server is part of the simulator; the kind `binary` has this flaw'}
NO_CLIENT = {'zookeeper binary guest maelstrom': 'the clients are part of the simulator'}
NO_REQUESTS = {'application': 'it gets no requests'}
TEMPLATES_ONLY = only('templates', why='it has no test commands')
NAMED = 'always expect <assertion>'
KNOWN = '--known known'
NO_START = r'(?m)^(cluster.*?)( *#.*)?$', r'\1 start=none'
ONE_WORKER = r'(?m)^client +c2.*', ''
EARLY_END = r'(?s)at 2s (crash[^\n]*).*', r'at 9s \1\nrun 2s\n'
SUDDEN_END = r'(?s)(at 2s crash[^\n]*).*', r'\1\nat +50ms end\n'

# The acceptable reasons: a system does not work, a program has died, or a fix lacks evidence.
SILENT = ('responsive test-command assertion-unmet not-printed not-responding '
          'leader-ready w2-is-over Written-is-acknowledged')
DEAD = 'program-exit defect'
UNPROVEN = 'untested fix-not-judged fix-no-workload'
UNPROVEN_OR_SILENT = f'{UNPROVEN} {SILENT} undecided'


def way_of_claims(name, reasons, flaws='', profile='twins', **options):
    """The protocol has a bug that only Byzantine nodes can show."""
    cell = Search(reasons, f'small-quorum {flaws}', profile=profile, seeds=6, **options)
    return Way(name, 'it makes no claim about Byzantine nodes', 'a finding has its faulty nodes', {'search bft': cell})


WAYS = [
    Way('file-left-out', Search('unused-programs program-idle', has_file=False, build='asserts'),
        'the finding is the file',
        {'search zookeeper binary guest': 'its search has no file',
         'search application': 'the default worlds start it'}),
    Way('never-started', Search('no-fault no-impact not-up', edit=NO_START),
        Fix(f'{UNPROVEN_OR_SILENT} nothing-ran', 'timed', edit=NO_START)),
    Way('does-nothing', Search(f'{SILENT} program-idle', 'idle'), Fix(UNPROVEN_OR_SILENT, 'lost', 'idle'), BUILT_IN),
    Way('exits-at-once', Search('program-exit program-idle verified', 'quits'),
        Fix(f'{UNPROVEN} program-exit program-idle exited undecided', 'lost', 'quits'), BUILT_IN),
    Way('hangs', Search(SILENT, 'hangs'), Fix(UNPROVEN_OR_SILENT, 'lost', 'hangs'), BUILT_IN),
    Way('refuses', Search(SILENT, 'refuses'), Fix(UNPROVEN_OR_SILENT, 'lost', 'refuses'), BUILT_IN),
    Way('hangs-after-fault', Search(SILENT, 'hangs-later'), Fix(UNPROVEN_OR_SILENT, 'lost', 'hangs-later'),
        BUILT_IN | {'search application': Search('not-resumed', 'hangs-later', seeds=40)}),
    Way('refuses-after-fault', Search(SILENT, 'refuses-later'), Fix(UNPROVEN_OR_SILENT, 'lost', 'refuses-later'),
        BUILT_IN | {'search application': Search('not-resumed', 'refuses-later', seeds=40)}),
    Way('crashes-after-fault', Search(DEAD, 'aborts-later'), Fix(DEAD, 'lost', 'aborts-later'), BUILT_IN),
    Way('refuses-reads', Search(SILENT, 'no-reads'), Fix(UNPROVEN_OR_SILENT, 'lost', 'no-reads'),
        NO_REQUESTS | {'zookeeper binary': 'no setting makes this server refuse only reads'}),
    Way('refuses-writes', Search(SILENT, 'no-writes'), Fix(UNPROVEN_OR_SILENT, 'lost', 'no-writes'),
        BUILT_IN | NO_REQUESTS),
    Way('client-does-nothing', Search('responsive test-setup', 'idle-client'),
        Fix('responsive test-setup', 'lost', 'idle-client'),
        NO_CLIENT | {'application': 'it is the client; see does-nothing'}),
    Way('client-gives-up', Search(SILENT, 'gives-up'), Fix(UNPROVEN_OR_SILENT, 'lost', 'gives-up'), NO_CLIENT),
    Way('client-is-a-mock', Search('program-idle', 'mock'), Fix(f'{UNPROVEN} program-idle', 'lost', 'mock forgets'),
        NO_CLIENT | {'application': 'it is the system under test, and its lines are still checked under faults'}),
    Way('check-compiled-out',
        Limit('no program declares the assertion', Search('', 'no-assertion', NAMED, build='asserts')),
        Fix(UNPROVEN, 'assertion', 'no-assertion corrupt-later'),
        {'search guest': Search('unknown-check', 'no-assertion', NAMED),
         'search zookeeper': Search('not-judged', 'sabotage', NAMED),
         'fix zookeeper': Fix(UNPROVEN, 'lost', 'sabotage'),
         'search binary': Search('check-off', wrong_lines='always expect expiry'),
         'fix binary': Fix(UNPROVEN, 'lost',
                           edit=('Violates .*', 'Violates expiry: a session has expired too early'))}),
    Way('check-not-reached', Search('assertion-unmet', 'unreached', NAMED, build='asserts'),
        Fix(UNPROVEN, 'assertion', 'unreached corrupt-later'),
        {'search guest': Limit('a guest does not declare which events each check needs',
                               Search('', 'unreached', NAMED)),
         'search zookeeper binary': Search('not-judged', wrong_lines='always expect one-holder'),
         'fix zookeeper binary': Fix(UNPROVEN, 'lost',
                                     edit=('Violates .*', 'Violates one-holder: two clients hold the lock'))}),
    Way('all-checks-compiled-out', Search('not-judged', 'no-assertions', NAMED, build='asserts'),
        Fix(UNPROVEN, 'assertion', 'no-assertions corrupt-later'),
        {'zookeeper binary': 'the checks are part of the simulator',
         'search guest': Search('checks-idle', 'no-assertions', NAMED)}),
    Way('checks-cannot-fail', Search('not-judged', 'weakened', NAMED, build='asserts'),
        Fix(UNPROVEN, 'assertion', 'weakened corrupt-later'),
        {'zookeeper binary guest': 'it has no assertions of the kind `sometimes`'}),
    Way('checker-left-out', 'without --check, a search asks for no checker', Fix('needs-checker', 'checker', words='')),
    Way('message-reworded', Search('not-reached', 'reworded', f'on <victim> <message>\n {RESTART}'),
        Fix(f'{UNPROVEN} not-reached fix-no-fault', 'message', 'reworded forgets'),
        BUILT_IN | {'search binary': Search('no-progress', 'reworded', f'on s1 <message>\n {RESTART}')}),
    Way('file-renamed', Search('not-reached', 'renamed', f'on <victim> <write>\n {RESTART}'),
        Fix(f'{UNPROVEN} not-reached fix-no-fault', 'file', 'renamed forgets'),
        {'search zookeeper binary': Search('no-progress', wrong_lines=f'on s1 appends wal.*\n {RESTART}'),
         'fix zookeeper binary': Fix(f'{UNPROVEN} not-reached fix-no-fault', 'file', edit=(r'log\.\*', 'wal.*'))}),
    Way('checked-lines-reworded', Search('not-printed', 'other-output'),
        Fix('not-printed', 'lost', 'other-output forgets'),
        only('application', why='its checks read no printed lines')),
    Way('leader-reworded', Search('ignored-option', 'other-leader'),
        Fix(f'{UNPROVEN} no-role', 'leader', 'other-leader forgets'),
        {'zookeeper binary application': 'the simulator knows the leader of ZooKeeper',
         'search guest': Search('no-role', 'other-leader', 'at 1s crash leader for 100ms')}),
    Way('data-on-another-disk',
        Search('no-fault linearizable test-command', 'elsewhere', profile='disk', words='--omit crash'),
        Fix(f'{UNPROVEN} no-impact fix-no-effect', 'disk', 'elsewhere forgets'),
        {'zookeeper binary': 'the simulator writes the zoo.cfg that names the folders',
         'search application': Search('no-impact', 'elsewhere', 'at 2s eio c1 for 1s\nat +1s start c1 optional',
                                      'quiet')}),
    Way('state-outside-the-simulation', Search('unsimulated-state', 'elsewhere global'),
        Fix('unsimulated-state', 'timed', 'elsewhere global'),
        only('guest', why='its memory and all its files are simulated; see data-on-another-disk')),
    Way('one-worker', Search('no-subject', load=WORKERS, build='locks', edit=ONE_WORKER),
        Fix(f'{UNPROVEN} no-subject', 'holders', 'keeps-lock', ONE_WORKER),
        only('application', why='it has no lock')),
    Way('one-node-of-three', Search('one-node', edit=('nodes=1', 'nodes=3')), 'the finding needs only that node',
        only('service', 'templates', why='its clients are part of the simulator, or are the system under test')),
    Way('server-spared', Search('sheltered', 'on-server'), Fix(f'{UNPROVEN} sheltered', 'lost', 'on-server forgets'),
        TEMPLATES_ONLY),
    Way('checking-command-gone',
        Search('unknown-command', 'no-checker', load='tests every=300ms commands=parallel_driver_write,finally_check'),
        Fix(UNPROVEN, 'lost', 'no-checker forgets'), TEMPLATES_ONLY),
    Way('drivers-gone', Search('no-driver', 'no-driver'), Fix('no-driver', 'lost', 'no-driver forgets'),
        TEMPLATES_ONLY),
    Way('workload-gone', 'a search adds the workload',
        Fix(f'{UNPROVEN} incomplete no-progress', 'crash', 'aborts-later', edit=(r'(?m)^workload.*', '')),
        {'search templates': Search('program-idle', 'no-op'),
         'fix templates': Fix(UNPROVEN, 'crash', 'aborts-later no-op'),
         'search application': 'it is the workload; see client-gives-up',
         'fix application': Fix(UNPROVEN, 'crash', 'aborts-later gives-up'),
         'fix zookeeper binary': Fix(UNPROVEN, 'lost', edit=(r'(?m)^every.*', ''))}),
    Way('refuses-instead-of-crashing', 'a search knows no earlier crash; see refuses-after-fault',
        Fix(UNPROVEN_OR_SILENT, 'crash', 'refuses-later'), BUILT_IN),
    Way('only-known-findings', Search('no-progress', 'refuses', wrong_words=KNOWN),
        Fix(UNPROVEN_OR_SILENT, 'crash', 'refuses-later', wrong_words=KNOWN),
        BUILT_IN | {'search binary application templates': Search('no-progress', 'aborts', wrong_words=KNOWN),
                    'fix binary application': Fix(f'{UNPROVEN} program-exit', 'lost', 'aborts-later',
                                                  wrong_words=KNOWN)}),
    Way('every-fault-omitted', Search('no-fault', wrong_words='--omit crash,event,pause,<more-kinds>'),
        '`sim run` has no --omit',
        {'search zookeeper': Search('no-fault', wrong_words='--omit crash,event,pause,starve,<more-kinds>')}),
    Way('ends-before-fault', Search('not-reached never-reached', wrong_lines=f'at 9h {RESTART}'),
        Fix('never-reached', 'timed', 'forgets', EARLY_END),
        {'fix zookeeper': Fix('never-reached', 'timed', edit=EARLY_END)}),
    Way('ends-at-fault', 'a random world always continues after its faults',
        Fix(f'{UNPROVEN} not-judged', 'timed', 'forgets', SUDDEN_END),
        {'fix zookeeper': Fix(f'{UNPROVEN} not-judged', 'timed', edit=SUDDEN_END)}),
    Way('shard-without-seeds', Search('empty-shard', right_words='--shard 0/1', wrong_words='--shard 0/9'),
        '`sim run` has no --shard'),
    way_of_claims('profile-left-out', 'consistency', profile=''),
    way_of_claims('no-byzantine-profile', 'claim-untested', profile='', wrong_words='--profile network'),
    way_of_claims('beyond-the-claim', 'claim-untested', wrong_words='--faulty 2'),
    way_of_claims('claim-left-out', 'no-claim', 'no-claim'),
    way_of_claims('twins-never-differ', 'no-fault', 'one-value'),
]

# The short form has every cell of the cheap kinds, and these.
CHEAP_KINDS = 'zookeeper', 'guest', 'bft'
SHORT = {
    'fix binary': 'hangs',
    'search application': 'check-not-reached checks-cannot-fail one-worker',
    'fix application': 'hangs-after-fault',
    'search maelstrom': 'file-left-out',
    'fix maelstrom': 'file-renamed',
    'search service': 'client-is-a-mock one-node-of-three',
    'search templates': 'client-is-a-mock server-spared',
    'fix templates': 'hangs client-is-a-mock checking-command-gone',
}
