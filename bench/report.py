"""Saves the results of benchmarks with the command, the versions and the machine."""
from __future__ import annotations

import json
import os
import platform
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

RESULTS = Path(__file__).resolve().parent.parent / 'results'

Row = dict[str, Any]


def heading(build: str) -> dict[str, str]:
    """The command, versions and machine that produced the results."""
    def output(*command: str) -> str:
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, cwd=RESULTS.parent)
        return done.stdout.strip()

    with open('/proc/cpuinfo', encoding='utf-8') as file:
        model = next((line.partition(': ')[2].strip() for line in file if line.startswith('model name')), 'unknown')
    version = output(f'{build}/terrarium', 'version').splitlines()
    return {
        'command': ' '.join([f'bench/{Path(sys.argv[0]).name}', *(Path(word).name for word in sys.argv[1:])]),
        'terrarium': f'{version[0]}, {version[2]}',
        'apache': output('bench/apache', '--version'),
        'date': time.strftime('%Y-%m-%d', time.gmtime()),
        'machine': f'{model}, {os.process_cpu_count()} cores, {platform.system()} {platform.release()}',
        'load before': ' '.join(f'{load:.2f}' for load in os.getloadavg()),
    }


def save(part: str, head: dict[str, str], rows: list[Row]) -> None:
    """Writes one row per line."""
    lines = ',\n'.join(json.dumps(row) for row in rows)
    text = json.dumps(head, indent=1)[:-2] + f',\n "rows": [\n{lines}\n]}}\n'
    (RESULTS / f'compare_{part}.json').write_text(text, encoding='utf-8')
