"""Reads the table of the earlier releases, RELEASE_MAP in sim/support/release.h."""
import os
import re
from pathlib import Path

TABLE = Path(__file__).resolve().parents[2] / 'sim/support/release.h'
# The commit of each release by its name, oldest first.
COMMITS: dict[str, str] = dict(re.findall(r'^ +X\("([\d.]+)", "[\d.]+", "(\w+)"\)', TABLE.read_text(), re.M))
PREVIOUS = list(COMMITS)[-1]


def since(first: str) -> list[str]:
    names = list(COMMITS)
    return names[names.index(first):]


def program_of(release: str) -> Path:
    """The program that tests/live/build_release.sh has built."""
    cache = os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache'
    return Path(cache, 'terrarium/releases', COMMITS[release], 'terrarium')
