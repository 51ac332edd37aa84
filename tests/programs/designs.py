#!/usr/bin/env python3
"""The verdicts of `sim fuzz --strict` on broken and on unusual but correct systems. usage: designs.py PROGRAM [ROW...]

Most rows bring their own fault, so that no verdict depends on a lucky seed.
"""
import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from itertools import count
from pathlib import Path

import locking
from harness import HERE, JAVA, PYTHON, execute, main, sim
from support.checks import expect_text

PASS, FINDING, OPEN = 0, 1, 2
WORKLOAD = 'workload clients=2 every=300ms keys=8 optional\n'
RESTART = f'warmup 60s\n{WORKLOAD}at 1s crash {{n2, n3}} for 1s\nrun 4s\n'
PAUSE = RESTART.replace('crash {n2, n3}', 'pause n1')
SHORT_LIVES = RESTART.replace('300ms', '200ms route=random').replace('4s', '7s')
QUIET = ('--profile', 'quiet')
DENSE = ('--profile', 'crash', '--omit', 'power,pause,event')


def store(mode, **others):
    if not Path('store').exists():
        execute('cc', '-O1', '-o', 'store', HERE / 'verdicts/store.c')
    commands = {'node': f'MODE={mode} ./store {{id}} {{data}}', 'client': f'MODE={mode} ./store', **others}
    return [word for name, command in commands.items() for word in ('--program', f'{name}={command}')]


def without_two_servers(mode):
    return store(mode, n2='sleep 9999', n3='sleep 9999')


def after_a_step(mode):
    return without_two_servers(mode) + ['--program', 'node.init=echo formatted']


def with_sidecar(mode):
    return store(mode, agent='sh -c "echo watching; sleep 9999"')


def jvm(_):
    execute('javac', '-J-XX:TieredStopAtLevel=1', '-d', '.', HERE / 'verdicts/Nulls.java')
    return '--program', f'node={JAVA} -cp . Nulls {{data}}'


@cache
def warm_seed():
    """Some worlds begin their faults before the service is up, and cannot judge its servers."""
    Path('warm.scn').write_text(f'cluster programs service=kv\n{RESTART}')
    words = ('fuzz', 'warm.scn', *QUIET, *store(''), '--print', '--seeds')
    return next(seed for seed in count(2) if not re.search(r'warmup +0', sim(*words, seed)))


@dataclass
class Row:
    name: str
    code: int
    mode: str = ''
    options: str = ''
    text: str = ''
    lines: str = RESTART
    cluster: str = 'programs nodes=3 service=kv'
    programs: Callable = store
    words: tuple = QUIET
    worlds: int = 1

    @property
    def __name__(self):
        return self.name

    def __call__(self):
        first = warm_seed() if self.words == QUIET else 2
        seeds = f'{first}..{first + self.worlds - 1}'
        Path('base.scn').write_text(f'cluster {self.cluster} {self.options}\n{self.lines}')
        output = sim('fuzz', 'base.scn', '--strict', '--plain', '--jobs', 1, '--findings', 1, *self.words,
                     '--seeds', seeds, *self.programs(self.mode), code=self.code)
        expect_text(self.name, ' '.join(output.split()), self.text)


def byzantine(name, code, ending, text):
    return Row(name, code, text=text, cluster='programs nodes=4 tolerates=1', programs=lambda _: locking.node(),
               lines=f'{locking.AGREE.strip()} {ending}\nrun 3s\n',
               words=('--profile', 'twins', '--omit', 'round-cut'), worlds=5)


BROKEN = [
    Row('servers_never_start', OPEN, text='n2 never listened, sent or printed', programs=without_two_servers),
    Row('only_a_step_prints', OPEN, text='n3 never listened, sent or printed', programs=after_a_step),
    Row('stuck_server_hides_no_other', FINDING, 'stuck,mute', text='program-hang.* n2 answered before'),
    Row('stuck_server_hides_no_port', FINDING, 'stuck,deaf,routes', text='program-hang.* n2 runs, but does not listen'),
    Row('stuck_server_with_named_check', OPEN, 'stuck', text='could not judge n3',
        lines=RESTART + 'always expect program-hang\n'),
    Row('open_port_never_answers', OPEN, 'rejects', text='could not judge n3, which listens, but',
        lines=RESTART + 'always expect program-hang\n'),
    Row('crash_loop', OPEN, 'loops', 'supervisor=100ms recovery=5s', 'n2 keeps failing', lines=SHORT_LIVES),
    Row('handler_hides_segfault', FINDING, 'handler,null', 'supervisor=1s', 'n2 has crashed .* an invalid access'),
    Row('handler_hides_abort', FINDING, 'handler,aborts', 'supervisor=1s', 'n2 has crashed .* an abort'),
    Row('hangs_on_writes', FINDING, 'no-writes', text='program-hang.* answered a write before'),
    Row('hangs_on_high_port', FINDING, 'deaf,routes,high-port', text='n2 runs, but does not listen on port 40000'),
    Row('never_accepts', FINDING, 'never-accepts,routes', text='n2 runs, but does not listen on port 7000'),
    Row('slower_than_recovery', FINDING, 'slow', text='program-hang'),
    Row('peer_never_comes', FINDING, 'needs-peer', 'supervisor=1s', 'has not come up within the recovery time',
        programs=lambda mode: store(mode, n1='sleep 9999')),
    Row('abort_without_its_line', FINDING, 'aborts', 'intended-exit="lost the lease"', 'SIGABRT'),
    Row('segfault_after_the_line', FINDING, 'lease,null', 'intended-exit="lost the lease"', 'SIGSEGV'),
    Row('abort_after_a_probe', FINDING, 'probes-processor,aborts', 'intended-exit=probing', 'SIGABRT'),
    Row('needs_all_nodes', OPEN, 'needs-all,redirects', 'survives=1', 'survives= was not tested', words=DENSE,
        lines='workload clients=2 every=300ms until=10s\nrun 4s\n'),
    Row('reads_need_all_nodes', FINDING, 'reads-need-all,redirects', 'survives=1 recovery=5s', 'tried to read',
        lines=f'{WORKLOAD}run 4s\n', words=DENSE),
    Row('needs_one_node', FINDING, 'redirects', 'survives=1 recovery=5s', 'only n1 has been down',
        lines=f'{WORKLOAD}run 1s\n', words=DENSE),
    Row('only_writes_survive', OPEN, 'reads-need-all,redirects', 'survives=1',
        'not tested, because no (get|read) succeeded',
        lines=RESTART.replace('{n2, n3} for 1s', 'n3 for 3s')),
    byzantine('locking_not_tested', OPEN, '', 'locking was not tested'),
    Row('logger_with_colours', FINDING, 'logrus', text='msg=bad',
        lines=RESTART + 'never expect printed all "level=error"\n'),
    Row('assertion_without_flush', FINDING, 'asserts', text='program-assertion'),
    Row('set_with_duplicates', FINDING, text='appears twice', cluster='maelstrom workload=g-set', lines='run 2s\n',
        programs=lambda _: ('--program', f'node={PYTHON} -IS {HERE}/clients/node.py twice')),
    Row('rest_spares_the_receiver', OPEN, text='`rest`',
        lines=RESTART + 'before n3 sends any to n1\n  partition n3 | rest for 100ms\n'),
    Row('features_without_option', OPEN, '{features}', text='add features= to'),
]

CORRECT = [
    Row('plain', PASS, lines=RESTART + 'always expect linearizable program-hang\n'),
    Row('followers_redirect', PASS, 'redirects', lines=RESTART + 'always expect program-hang\n'),
    Row('exits_until_peer_is_up', PASS, 'needs-peer', 'supervisor=1s'),
    Row('exits_twice_after_a_restart', PASS, 'stumbles', 'supervisor=100ms', lines=SHORT_LIVES),
    Row('exits_after_a_memory_probe', PASS, 'probes-memory,needs-peer', 'supervisor=1s'),
    Row('port_only_at_first_start', PASS, 'setup-port', lines=RESTART.replace('run 4s', 'run 40s')),
    Row('random_ports', PASS, 'random-port,routes', 'optional'),
    Row('exits_when_idle', PASS, 'idles', 'supervisor=1s', lines=PAUSE),
    Row('exits_when_idle_and_unasked', PASS, 'idles,routes', 'supervisor=1s optional',
        lines=PAUSE.replace('4s', '35s')),
    Row('aborts_without_lease', PASS, 'lease,aborts', 'intended-exit="probing | lost the lease"'),
    Row('probes_the_processor', PASS, 'probes-processor', 'intended-exit="probing the processor"'),
    Row('drains_after_disk_error', PASS, 'drains',
        lines=f'warmup 60s\n{WORKLOAD}at 1s eio n1 for 3s\nrun 5s\nsometimes expect printed n1 "has failed"\n'),
    Row('slow_recovery', PASS, 'slow', 'recovery=2m'),
    Row('silent_standby_takes_over', PASS, 'swaps', text='hangs: in '),
    Row('port_moves_to_standby', PASS, 'swaps,routes', 'optional'),
    Row('sidecar_without_port', PASS, options='groups=agent:1', text=r'in [1-9], some server was not judged at all',
        programs=with_sidecar),
    Row('survives_a_follower', PASS, options='survives=1',
        lines='warmup 60s\nworkload clients=2 every=50ms keys=8\nat 1s crash n3 for 3s\nrun 5s\n'),
    Row('waived_survival', PASS, options='survives=1 optional'),
    Row('waived_servers', PASS, options='optional', programs=without_two_servers),
    byzantine('waived_locking', PASS, 'optional', 'LOCKING was NOT TESTED'),
    Row('jvm_handles_sigsegv', PASS, options='supervisor=1s', cluster='programs nodes=1', programs=jvm,
        lines='warmup 0s optional\nat 1s pause n1 for 1ms\nsometimes expect printed n1 "NullPointer"\nrun 4s\n'),
]

# These are broken, but pass. docs/understand/findings.md states each limit.
LIMITS = [
    Row('follower_refuses_for_ever', PASS, 'refuses'),
    Row('wrong_refusal_of_cas', PASS, 'wrong-cas', lines=RESTART.replace('300ms', '50ms')),
    Row('worker_exits_with_1', PASS, 'worker', lines=RESTART + 'sometimes expect printed n2 "gives up"\n'),
    Row('handler_never_returns', PASS, 'parks', lines=RESTART + 'sometimes expect printed n2 "got signal 11"\n'),
    Row('forbidden_line_in_log_file', PASS, 'log-file', lines=RESTART + 'never expect printed all "BUG"\n'),
]

main(BROKEN + CORRECT + LIMITS)
