"""The simulator's commands for one attack."""
import json
import math
import re
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from budget import run_limited
from catalogue import BenchmarkError
from guests import REPAIRED, Attack
from simulator import HOLDS, SEEDS_MAX, UNDECIDED, Search, World, parse_worlds

INVALID = 2
MUST_FAIL = re.compile(r"^must fail +\S+\n", re.MULTILINE)


def with_repair(scenario: str, bug: str) -> str:
    repaired, count = re.subn(rf"^(cluster .*\bbug=){re.escape(bug)}(?!\S)", rf"\g<1>{REPAIRED}", scenario,
                              flags=re.MULTILINE)
    if count != 1:
        raise BenchmarkError(f"the scenario has no `cluster` line with bug={bug}:\n{scenario}")
    return MUST_FAIL.sub("", repaired)


@dataclass(frozen=True)
class Hunter:
    simulator: Path
    attack: Attack
    guest: str

    def lenient(self) -> list[str]:
        """Until release 0.9, this was the default."""
        done = subprocess.run([self.simulator, "sim", "run", "--help"], capture_output=True, text=True)
        return ["--no-strict"] if "--no-strict" in done.stdout else []

    def run(self, scenario: str, *options: str) -> tuple[int, str]:
        """Returns the exit code and the verdict."""
        with tempfile.NamedTemporaryFile("w", suffix=".scn") as file:
            print(scenario, file=file, flush=True)
            done = subprocess.run([self.simulator, "sim", "run", "--guest", self.guest, "--json", file.name, *options],
                                  capture_output=True, text=True)
        verdicts = [record["verdict"] for record in map(json.loads, done.stdout.splitlines()) if "verdict" in record]
        if done.returncode == INVALID or not verdicts:
            raise BenchmarkError(f"{self.attack.name}: sim run exited with {done.returncode}:\n{done.stderr}")
        return done.returncode, verdicts[0]

    def run_written(self) -> tuple[str, str]:
        """The verdicts of the written attack with the flaw, and with the repair."""
        scenario = self.attack.scenario.read_text()
        # With the repair, some lines of the attack rightly find nothing to act on.
        return self.run(scenario)[1], self.run(with_repair(scenario, self.attack.bug), *self.lenient())[1]

    def fuzz_command(self, profile: str, bug: str, seeds: range) -> list[str]:
        return [str(self.simulator), "sim", "fuzz", "--guest", self.guest, "--profile", profile,
                "--with", f"bug={bug} {self.attack.options}".strip(), "--seeds", f"{seeds[0]}..{seeds[-1]}"]

    def fuzz(self, command: list[str], limit: float) -> tuple[list[World], float, int | None]:
        """Returns the worlds, the CPU seconds, and the exit code unless the limit ended the command."""
        with tempfile.TemporaryDirectory() as cache:  # each search pays for its own calibration
            outcome = run_limited(["env", f"XDG_CACHE_HOME={cache}", *command, "--json", "--plain", "--jobs", "1"],
                                  limit)
        worlds = parse_worlds(outcome.output)
        if outcome.exit_code is not None and not worlds:
            raise BenchmarkError(f"sim fuzz ran no world, and exited with {outcome.exit_code}:\n{outcome.errors}")
        return worlds, outcome.cpu_seconds, outcome.exit_code

    def needs_flaw(self, profile: str, world: World) -> bool:
        """The saved world must fail as in the search, and hold with the repair."""
        command = self.fuzz_command(profile, self.attack.bug, range(world.seed, world.seed + 1))
        printed = subprocess.run([*command, "--print"], capture_output=True, text=True)
        if printed.returncode != 0:
            raise BenchmarkError(f"sim fuzz cannot print seed {world.seed}:\n{printed.stderr}")
        seed = "--seed", str(world.seed), *self.lenient()  # one world need not meet every obligation
        return self.run(printed.stdout, *seed)[0] == world.exit_code and \
            self.run(with_repair(printed.stdout, self.attack.bug), *seed)[0] == HOLDS

    def search(self, profile: str, seed: int, limit: float) -> Search:
        """Searches from this seed until a finding needs the flaw, or `limit` CPU seconds are used."""
        search = Search()
        end = seed + SEEDS_MAX
        while search.detection is None and search.cpu_seconds < limit and seed < end:
            seeds = range(seed, end)
            command = [*self.fuzz_command(profile, self.attack.bug, seeds), "--findings", "1"]
            worlds, used, _ = self.fuzz(command, limit - search.cpu_seconds)
            search.cpu_seconds += used
            for world in (world for world in worlds if world.seed in seeds):
                search.worlds += 1
                seed = world.seed + 1
                if world.exit_code in (HOLDS, UNDECIDED) or search.cpu_seconds > limit:
                    continue
                if self.needs_flaw(profile, world):
                    search.detection = world
                    break
                search.uncounted.append(world)
        return search

    def fuzz_repaired(self, profile: str, count: int) -> tuple[list[World], float, int | None]:
        return self.fuzz(self.fuzz_command(profile, REPAIRED, range(1, count + 1)), math.inf)
