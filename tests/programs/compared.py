#!/usr/bin/env python3
"""Fails if a modelled system call is not compared with Linux. usage: compared.py PROGRAM

Other tests compare the output of these programs on Linux and in the simulator. Here, strace shows which calls they
really make, since the C library often makes another call than its function's name suggests.
"""
import os
import re
import subprocess
from pathlib import Path

from harness import HERE, execute, main
from support.checks import ROOT, expect

PROGRAMS = {'syscalls.c': 'FOLDER', 'time_calls.c': '', 'process_calls.c': 'FOLDER', 'file_calls.c': 'FOLDER 1 20',
            'network/calls.c': '', 'memory_calls.c': 'FOLDER', 'packet_calls.c': 'FOLDER', 'aio_calls.c': 'FOLDER',
            'message_calls.c': '', 'start_calls.c': '', 'special_calls.c': 'FOLDER'}
# Calls of which no error is compared, and why.
WITHOUT_ERRORS = {
    **dict.fromkeys(('alarm', 'exit', 'exit_group', 'sched_yield', 'set_tid_address'), 'it cannot fail'),
    **dict.fromkeys(('fork', 'vfork', 'eventfd', 'inotify_init'), 'it fails only for lack of resources'),
}
# Calls that are not compared at all, and why.
NOT_COMPARED = {'sync': 'on Linux it would flush every disk of the machine; disk.py tests its effect'}


def calls_made():
    """The names of all calls, and of those that have failed."""
    made, failed = set(), set()
    for number, (source, words) in enumerate(PROGRAMS.items()):
        execute('cc', '-w', '-pthread', '-o', 'compared', HERE / source)
        os.mkdir(str(number))
        execute('strace', '-f', '-e', 'raw=all', '-o', 'trace', './compared',
                *words.replace('FOLDER', str(number)).split(), stdin=subprocess.DEVNULL)
        for name, rest in re.findall(r'^\d+ +(?:<\.\.\. )?(\w+)(.*)', Path('trace').read_text(), re.MULTILINE):
            made.add(name)
            if re.search(r' = (-1|\?) E', rest):
                failed.add(name)
    return made, failed


def every_call():
    modelled = set(re.findall(r'^MODELLED\((\w+),', Path(ROOT, 'sim/programs/kernel/calls.h').read_text(), re.M))
    made, failed = calls_made()
    expect('the table is found', len(modelled) > 100)
    expect('modelled calls that no test compares, and those whose errors none compares',
           (sorted(modelled - made), sorted(modelled & made - failed)), (sorted(NOT_COMPARED), sorted(WITHOUT_ERRORS)))


main([every_call])
