#!/usr/bin/env python3
"""Compares the simulated latency of small writes with that of real servers (`--live`). usage: latency.py PROGRAM"""
import json
import subprocess
import sys
import tempfile

SCENARIO = """cluster zookeeper voters=3
client c1 servers=s1
link all <-> all delay={delay}ms
when leader ready
when connected c1
at +1s
every 97ms until 8s c1 set / "$n"
run 9s
"""


def median_ms(file, *options):
    done = subprocess.run([sys.argv[1], 'sim', 'run', '--json', file, *options], capture_output=True, text=True)
    if done.returncode != 0:
        print(done.stdout + done.stderr)
        sys.exit(77 if 'namespace' in done.stderr else 1)
    return json.loads(done.stdout.splitlines()[0])['workload']['latency_seconds']['p50'] * 1000


ratios = []
for delay in (10, 35, 70):
    with tempfile.NamedTemporaryFile('w', suffix='.scn') as scenario:
        scenario.write(SCENARIO.format(delay=delay))
        scenario.flush()
        simulated, real = median_ms(scenario.name), median_ms(scenario.name, '--live')
    print(f'{delay} ms between servers: {simulated:.1f} ms simulated, {real:.1f} ms live')
    ratios.append(simulated / real)
sys.exit(0 if all(0.85 <= ratio <= 1.15 for ratio in ratios) else 'the medians differ by more than 15 %')
