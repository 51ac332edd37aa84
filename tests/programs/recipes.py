#!/usr/bin/env python3
"""Runs the commands of docs/understand/verdicts.md. usage: recipes.py PROGRAM [CHECK...]"""
import os
import re
import shutil
from pathlib import Path

from harness import PROGRAM, execute, main, sim
from support.checks import ROOT, expect, expect_text

PAGE = Path(ROOT, 'docs/understand/verdicts.md').read_text()
BUILD_GO, BUILD_C, SEARCH, ARCHIVE, JVM_OPTIONS = re.findall(r'(?ms)^```\w*\n(.*?)^```$', PAGE)
# Each server ends abruptly just after a disk error, and has one block that cannot run.
IN_C = '''#include <fcntl.h>
#include <unistd.h>
int main(int argc, char **argv) {
    for (int file = open(argv[1], O_WRONLY | O_CREAT | O_APPEND, 0600);; sleep(2)) {
        if (write(file, "x", 1) != 1)
            _exit(1);
        if (argc > 5)
            _exit(2);
    }
}
'''
IN_GO = '''package main
import ("os"; "syscall"; "time")
func main() {
    for ; ; time.Sleep(2 * time.Second) {
        if os.WriteFile(os.Args[1], []byte("x"), 0600) != nil {
            syscall.Exit(1)
        }
        if len(os.Args) > 5 {
            syscall.Exit(2)
        }
    }
}
'''


def shell(commands):
    return execute('sh', '-ec', commands, env={**os.environ, 'PATH': f'{Path(PROGRAM).parent}:{os.environ["PATH"]}'})


def unreached(name, source, build):
    os.mkdir(name)
    os.chdir(name)
    shutil.copytree(Path(ROOT, 'examples/coverage'), '.', dirs_exist_ok=True)
    Path(name).write_text(source)
    Path('mydb.programs').write_text('node = {here}/server {data}/file\n')
    Path('search.scn').write_text('cluster programs nodes=1\nwarmup 1s optional\nrun 20s\n')
    output = shell(build + SEARCH)
    os.chdir('..')
    return re.findall(rf'(?m)/{name}:([\d-]+)$', output)


def in_c():
    expect('the lines', unreached('server.c', IN_C, BUILD_C), ['8'])


def in_go():
    expect('the lines', unreached('server.go', IN_GO, 'rm reached.c\ngo mod init server\n' + BUILD_GO), ['9-10'])


def in_java():
    Path('Server.java').write_text('class Server { public static void main(String[] words) throws Exception {'
                                   'System.out.println("up"); Thread.sleep(99999); } }')
    shell('javac Server.java; jar cfe server.jar Server Server.class')
    Path('mydb.programs').write_text(f'node = java {JVM_OPTIONS.strip()} -verbose:class -jar server.jar\n')
    Path('smoke.scn').write_text('cluster programs nodes=1\nwithin 5s expect printed n1 "up"\nat +1s end\n')
    shell(ARCHIVE)
    Path('smoke.scn').write_text('cluster programs nodes=1\n'
                                 'within 5s expect printed n1 "Server source: shared objects file"\nat +0s end\n')
    sim('run', 'smoke.scn', '--programs', 'mydb.programs')
    shutil.copy('server.jar', 'other.jar')
    output = sim('run', 'smoke.scn', '--program', f'node=java {JVM_OPTIONS.strip()} -cp other.jar:server.jar Server',
                 code=1)
    expect_text('another class path', output, 'Unable to use shared archive')


main([in_c, in_go, in_java])
