"""`zkServer.sh` and `server --check` report the same Java agents and JMX ports, and name the exporter that replaces them.

usage: java_monitoring.py PROGRAM. The tests look for the operator's own option and for a key of zoo.cfg, not for sentences.
"""
import os
import shutil
import subprocess
from pathlib import Path

from support.checks import PATIENCE_S, ROOT, check, expect, run, run_checks
from support.launcher import Server
from support.ports import free_ports

REMEDY = 'metricsProvider.className'
AGENT, PORT = '-javaagent:/opt/exporter.jar', '-Dcom.sun.management.jmxremote.port'
VARIABLES = ('SERVER_JVMFLAGS', 'JVMFLAGS', 'JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS')
SECRET = 'hunter2'


def cases():
    """Rows of (the options that must be reported, variables, files). HERE is the directory of zoo.cfg."""
    options = (PORT, '-Dcom.sun.management.jmxremote.rmi.port', '-Dcom.sun.management.jmxremote.local.port',
               '-Dcom.sun.management.config.file', '-agentlib:jdwp', '-agentpath:/opt/profiler.so')
    return [
        *(([AGENT], {name: f'-Xmx1g {AGENT}=password={SECRET}'}, {}) for name in VARIABLES),
        *(([option], {}, {'java.env': f'JVMFLAGS={option}=7001\n'}) for option in options),
        (['-Xrunjdwp'], {'JVMFLAGS': f'-Xrunjdwp:address={SECRET}'}, {}),
        ([AGENT, 'JMXPORT'], {}, {'zookeeper-env.sh': f'export SERVER_JVMFLAGS="-Xmx1g \\\n\t{AGENT}=7000:x.yml"\nexport JMXPORT=7001\n'}),
        ([AGENT, 'JMXPORT'], {}, {'java.env': f"\ufeffJMXPORT='7001' # don't remove\r\nJVMFLAGS+=' {AGENT}'\r\n"}),
        ([AGENT], {}, {'java.env': f'JVMFLAGS="${{JVMFLAGS:-{AGENT}}}"\n'}),
        ([AGENT, PORT], {}, {'environment': f'JAVA_OPTS="{AGENT}"\nZOOMAIN="{PORT}=7001 Main"\n'}),
        ([AGENT], {'JVMFLAGS': '@HERE/options'}, {'options': f'# {PORT}=7001\n"{AGENT}=a b"\n'}),
        ([AGENT], {}, {'java.env': 'JVMFLAGS=-XX:VMOptionsFile=HERE/options\n', 'options': AGENT}),
        ([AGENT], {'JAVA_TOOL_OPTIONS': f'"{AGENT}"'}, {}),
        (['-javaagent:/opt/a?[2J.jar'], {'JVMFLAGS': '-javaagent:/opt/a\x1b[2J.jar'}, {}),
        (['JMXPORT'], {'JMXPORT': '7001', 'JMXDISABLE': 'false'}, {}),
        ([PORT], {'JVMFLAGS': PORT + '=7001', 'JMXDISABLE': 'true'}, {}),
        ([], {'JMXPORT': '7001'}, {'java.env': 'JMXDISABLE=true\n'}),
        ([], {'JMXPORT': '7001'}, {'java.env': 'JMXPORT=""\n'}),
        ([], {}, {'java.env': f'# JMXPORT=7001\nJVMFLAGS=-Xmx1g # {AGENT}\nCLIENT_JVMFLAGS="-Xmx1g {AGENT}"\n'}),
        ([], {'JVMFLAGS': '-Dcom.sun.management.jmxremote -Dcom.sun.management.jmxremote.local.only=true'}, {}),
    ]


def prepare(program, variables, files):
    """Returns the server and its environment."""
    here = os.path.abspath('conf')
    shutil.rmtree(here, ignore_errors=True)
    server = Server(program, here, free_ports(1)[0], ['clientPortAddress=127.0.0.1'])
    for name, text in files.items():
        Path(here, name).write_bytes(text.replace('HERE', here).encode())
    return server, {'PATH': os.environ['PATH'], 'TERRARIUM': program, 'ZOO_LOG_DIR': here + '/logs',
                    **{name: value.replace('HERE', here) for name, value in variables.items()}}


def call(environment, *command):
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    expect(f'the exit code of {command}: {done.stdout}{done.stderr}', done.returncode, 0)
    return done


def script(server, environment, command):
    return call(environment, ROOT + '/bin/zkServer.sh', '--config', server.directory, command)


def reports(output, options):
    lines = [line for line in output.splitlines() if REMEDY in line]
    return len(lines) == len(options) and all(any(option in line for line in lines) for option in options) and SECRET not in output


def both_report_every_form(program):
    wrong = []
    for options, variables, files in cases():
        server, environment = prepare(program, variables, files)
        outputs = (call(environment, program, 'server', '--check', server.config).stdout, script(server, environment, 'print-cmd').stderr)
        wrong += [f'expected {options} for {variables} {files}:\n{output}' for output in outputs if not reports(output, options)]
    check(not wrong, '\n'.join(wrong))


def the_server_starts_after_the_warning(program):
    server, environment = prepare(program, {'JMXPORT': '7001', 'JVMFLAGS': AGENT}, {})
    try:
        started = script(server, environment, 'start')
    finally:
        stopped = script(server, environment, 'stop')
    check(reports(started.stderr, [AGENT, 'JMXPORT']), started.stderr)
    check(REMEDY not in started.stdout + stopped.stdout + stopped.stderr, 'the output that other scripts parse has changed')


def the_check_runs_no_script(program):
    server, environment = prepare(program, {}, {'java.env': f'touch HERE/ran\nJVMFLAGS="$(touch HERE/ran) @HERE/java.env {AGENT}\n'})
    output = call(environment, program, 'server', '--check', '--set', PORT[2:] + '=7001', server.config).stdout
    check(reports(output, [AGENT, PORT[2:]]), output)
    check(not os.path.exists(server.directory + '/ran'), '--check has run java.env')


def main(program, directory):
    os.chdir(directory)
    run_checks([both_report_every_form, the_server_starts_after_the_warning, the_check_runs_no_script], program)


run(main)
