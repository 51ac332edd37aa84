"""A checker for `--check`: each job that was submitted 10 s before the end has exactly one result."""
import sys
from pathlib import Path

world = Path(sys.argv[1])
lines = [line.split() for line in (world / "output.log").read_text().splitlines()]
results = [line.split()[1] for file in world.glob("files/*/done") for line in file.read_text().splitlines()]
for time, _, *words in lines:
    if words[:1] == ["submitted"] and float(time) < float(lines[-1][0]) - 10 and results.count(words[1]) != 1:
        print("job", words[1], "has run twice" if words[1] in results else "was lost")
        sys.exit(1)
