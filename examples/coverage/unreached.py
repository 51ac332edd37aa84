#!/usr/bin/env python3
"""Lists the code of a server that a search has never reached (docs/understand/verdicts.md).

The usual tools write their counters at a normal exit, which a simulated server rarely has. Here, a server prints the
number of each block when it first gets there, so neither a kill nor a disk fault loses anything.
"""
import argparse
import json
import re
import subprocess
import sys
from pathlib import Path

FOLDER = Path('coverage')
BLOCKS, REACHED = FOLDER / 'blocks.json', FOLDER / 'reached.txt'


def run(*words: str, text: str = '') -> str:
    return subprocess.run(words, input=text, stdout=subprocess.PIPE, text=True, check=True).stdout


def begin(places: dict[str, str]) -> None:
    if not places:
        sys.exit('unreached.py: no code was found; a C program needs -g -fsanitize-coverage=trace-pc')
    BLOCKS.write_text(json.dumps(places))
    REACHED.write_text('')


def prepare_c(executable: str) -> None:
    """The number of a block is the address to which its call returns."""
    FOLDER.mkdir(exist_ok=True)
    code = run('objdump', '-d', '--no-show-raw-insn', executable)
    addresses = re.findall(r'call.*<__sanitizer_cov_trace_pc>\n(?= *([0-9a-f]+):)', code)
    lines = run('addr2line', '-e', executable, text='\n'.join(addresses)).splitlines()
    begin({str(int(address, 16)): re.sub(r' \(discriminator.*', '', line)
           for address, line in zip(addresses, lines) if '?' not in line})


def prepare_go(packages: str) -> None:
    """Writes instrumented copies of the sources, for `go build -overlay`."""
    FOLDER.mkdir(exist_ok=True)
    places: dict[str, str] = {}
    copies: dict[str, str] = {}
    listed = run('go', 'list', '-f', '{{range .GoFiles}}{{$.Dir}}/{{.}}\n{{end}}', packages)
    for source in filter(None, listed.splitlines()):
        name = f'terrariumBlocks{len(copies)}'
        text = run('go', 'tool', 'cover', '-mode=set', f'-var={name}', source)
        for first, last, block in re.findall(r'(?m)^\t\t(\d+), (\d+), 0x\w+, // \[(\d+)\]$', text):
            places[f'{len(copies)}.{block}'] = f'{source}:{first}-{last}'
        text = re.sub(rf'({name}\.Count\[(\d+)\]) = 1',
                      rf'if \1 == 0 {{ \1 = 1; print("REACHED {len(copies)}.\2\\n") }}', text)
        copies[source] = str(FOLDER.resolve() / f'{len(copies)}.txt')
        Path(copies[source]).write_text(text)
    (FOLDER / 'overlay.json').write_text(json.dumps({'Replace': copies}))
    begin(places)


def collect(world: str) -> None:
    """One write appends the whole set, so several jobs can share the file."""
    blocks = set(re.findall(rb'REACHED ([\d.]+\n)', Path(world, 'output.log').read_bytes()))
    known = set(REACHED.read_bytes().splitlines(keepends=True))
    with REACHED.open('ab', buffering=0) as file:
        file.write(b''.join(blocks - known))


def report() -> None:
    places: dict[str, str] = json.loads(BLOCKS.read_text())
    reached = {places[block] for block in REACHED.read_text().split() if block in places}
    if not reached:
        sys.exit('unreached.py: no passing world has reached any code; check --check, and the command of the server')
    missed = [place for place in dict.fromkeys(places.values()) if place not in reached]
    print(*missed, f'{len(missed)} of {len(missed) + len(reached)} places were never reached', sep='\n')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest='command', required=True)
    commands.add_parser('c', help='list the blocks of an executable').add_argument('what', metavar='EXECUTABLE')
    commands.add_parser('go', help='instrument packages, such as ./...').add_argument('what', metavar='PACKAGES')
    commands.add_parser('collect', help='the command for --check').add_argument('what', metavar='WORLD')
    commands.add_parser('report', help='print the code that no world has reached')
    options = parser.parse_args()
    try:
        if options.command == 'report':
            report()
        else:
            {'c': prepare_c, 'go': prepare_go, 'collect': collect}[options.command](options.what)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f'unreached.py: {error}; run `c` or `go` first, and all commands in one folder')


if __name__ == '__main__':
    main()
