#!/usr/bin/env python3
"""Tests how the outputs of unmodified programs look to loggers and buffers. usage: outputs.py PROGRAM [CHECK...]"""
import json
from pathlib import Path

from harness import PYTHON, execute, main, play, printed, script
from support.checks import expect, expect_text

ASSERTION = json.dumps({'antithesis_assert': {'assert_type': 'always', 'display_type': 'Always', 'id': 'a',
                                              'message': 'a', 'hit': True, 'must_hit': True, 'condition': False}})
# How each SDK writes a line. None of these programs exits, which would flush it.
SDKS = {'C++': 'FILE *file = fopen(path, "w"); fchmod(fileno(file), 0644); fprintf(file, "%s\\n", line);',
        'Go': 'int file = open(path, O_RDWR | O_CREAT, 0644); ftruncate(file, 0); dprintf(file, "%s\\n", line);',
        'Java': 'int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0666); dprintf(fd, "%s\\n", line); close(fd);',
        'Python, Rust': 'int file = creat(path, 0666); write(file, line, strlen(line)); write(file, "\\n", 1);',
        '.NET': 'int file = open(path, O_WRONLY | O_CREAT, 0666); pwrite(file, line, strlen(line), 0); close(file);'}
LOGRUS = '''package main
import ("os"; "github.com/sirupsen/logrus")
func main() {
    logrus.Error("first")
    logrus.SetOutput(os.Stdout)
    logrus.SetFormatter(&logrus.TextFormatter{})
    logrus.Error("second")
}
'''


def colours():
    lines = (b'\x1b[1;31mERROR\x1b[0m: bad\x1b[K\r', b'\x1b(B\x1b[mtput', b'\x1b]8;;file:a\x1b\\link\x1b]0;title\x07s',
             b'cut \x1b[3', b'\x1b\xc3\xa4', b'[31m')
    command = script(f'import os, time\nfor line in {lines}:\n'
                     '    os.write(2, line[:2]), os.write(2, line[2:] + b"\\n")\ntime.sleep(9)')
    expect('the lines', printed(play('run 1s', command)), ['ERROR: bad', 'tput', 'links', 'cut ', '\xe4', '[31m'])
    forbidden = 'never expect printed c1 "^ERROR: bad"\nrun 1s'
    play(forbidden, command, code=1)
    play('after c1 prints "ERROR: bad"\n  crash c1\nwithin 1s expect c1 is down', command)
    coded = 'never expect printed c1 "\\x1b[1;31mERROR"\nrun 1s'
    expect_text('a pattern with a colour', play(coded, command, '--strict', code=2), 'lose their escape codes')


def terminals():
    """Only the standard output is a terminal, even if a start script joins the outputs."""
    script('import os, stat, time\nfor each in 1, 2:\n'
           '    print(os.isatty(each), stat.filemode(os.fstat(each).st_mode)[0],\n'
           '          os.readlink(f"/proc/self/fd/{each}")[:4])\ntime.sleep(9)')
    for redirection in '', '2>&1', '>&2':
        command = f'sh -c "exec {PYTHON} -IS app.py {redirection}"'
        expect(command, printed(play('run 1s', command)), ['True c /dev', 'False p pipe'])


def assertions():
    for name, code in SDKS.items():
        headers = ''.join(f'#include <{name}.h>\n' for name in 'fcntl stdio stdlib string unistd sys/stat'.split())
        Path('app.c').write_text(f'{headers}int main(void) {{ const char *line = {json.dumps(ASSERTION)}, '
                                 f'*path = getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"); {code} pause(); }}')
        execute('cc', '-w', '-o', 'app', 'app.c')
        expect_text(name, play('run 1s', './app', code=1), 'program-assertion')


def logrus():
    Path('main.go').write_text(LOGRUS)
    for words in ('mod', 'init', 'app'), ('get', 'github.com/sirupsen/logrus@v1.10.3'), ('build', '-o', 'app'):
        execute('go', *words)
    expect_text('both outputs', play('run 1s', './app'), '(?s)level=error msg=first.*level=error msg=second')


main([colours, terminals, assertions, logrus])
