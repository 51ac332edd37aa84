"""Runs the examples of a page of docs/ in order. usage: play_page.py [--any-numbers] PAGE [HEADING]

With HEADING, only the part of the page before that heading is run. Code blocks are handled as follows:

- A line `$ COMMAND` is run. It must print the lines below it, among others; `...` stands for the rest of a line.
  `cd`, `export` and `.` also affect the later commands.
- A block whose first line is a comment with a file name, such as `# NAME.py`, is saved as that file. A `#!` line
  may precede the comment.
- A block of KEY=VALUE lines is appended to /etc/terrarium/zoo.cfg, and the server is restarted. This needs root and an
  installed server.
- Other blocks are ignored.

With --any-numbers, the output may have other numbers than the page, so that the test depends on no particular seed or
schedule. The exit codes decide instead: each must be 0, or the one that a following `$ echo $?` shows.
"""
import argparse
import os
import re
import subprocess
import sys

CONFIG = '/etc/terrarium/zoo.cfg'


def run(command):
    if re.fullmatch(r'cd \S+', command):
        os.chdir(command[3:])
        return '', 0
    if command.startswith(('export ', '. ')):
        variables = subprocess.run(['bash', '-c', command + ' && env -0'], stdout=subprocess.PIPE, text=True, check=True)
        os.environ.update(variable.split('=', 1) for variable in variables.stdout.split('\0')[:-1])
        return '', 0
    done = subprocess.run(['bash', '-c', command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=1800, check=False)
    return done.stdout, done.returncode


def without_numbers(line):
    return re.sub(r'0x[0-9a-f]+|\d+(?:\.\d+)?(?:[mu]?s\b)?', 'N', ' '.join(line.split()))


def fits(line, shown, any_numbers):
    if any_numbers:
        line, shown = without_numbers(line), without_numbers(shown)
    return line == shown or (shown.endswith('...') and line.startswith(shown[:-3].rstrip()))


def play(command, wanted, any_numbers):
    """True if the command prints every line that the page shows, or nothing if the page shows none."""
    wanted_code = None
    if wanted[-2:-1] == ['$ echo $?']:
        wanted, wanted_code = wanted[:-2], int(wanted[-1])
    elif any_numbers or command.startswith('make '):  # a later recipe can fail after the lines that the page shows
        wanted_code = 0
    output, code = run(command)
    lines = output.splitlines()
    good = all(any(fits(line, shown, any_numbers) for line in lines) for shown in wanted) if wanted else not lines
    if wanted_code not in (None, code):
        wanted = [*wanted, f'(exit code {wanted_code})']
        good = False
    if not good:
        print(f'$ {command}', *lines, f'(exit code {code})', 'but the page says:', *wanted, sep='\n    ')
    return good


def main(path, heading, any_numbers):
    with open(path, encoding='utf-8') as page:
        text = page.read()
    if heading is not None:
        text = text[:text.index(f'# {heading}\n')]
    good = True
    played = 0
    for block in re.findall(r'^```(?:python|go|java|xml)?\n(.*?)^```$', text, re.MULTILINE | re.DOTALL):
        name = re.match(r'(?:#!.*\n)?(?:#|//|<!--) ([\w/]+\.(?:py|go|java|xml|scn|programs))(?: -->)?\n', block)
        if name:
            os.makedirs(os.path.dirname(name.group(1)) or '.', exist_ok=True)
            with open(name.group(1), 'w', encoding='utf-8') as file:
                file.write(block)
        elif block.startswith('$ '):
            for example in re.split(r'\n\$ (?!echo \$\?\n)', block[2:]):
                command, *wanted = example.splitlines()
                good = play(command, wanted, any_numbers) and good
                played += 1
        elif re.fullmatch(r'([\w.]+=.*\n)+', block):
            with open(CONFIG, 'a', encoding='utf-8') as config:
                config.write(block)
            run('zkServer.sh restart')
    print(f'play_page: {played} examples of {path}')
    return 0 if good and played > 0 else 1


parser = argparse.ArgumentParser()
parser.add_argument('--any-numbers', action='store_true')
parser.add_argument('path')
parser.add_argument('heading', nargs='?')
sys.exit(main(**vars(parser.parse_args())))
