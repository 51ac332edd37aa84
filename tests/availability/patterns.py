"""The lasting faults around a connected quorum, and the longest outage that the guarantee allows for each.

search.py turns each pattern into a scenario.
"""
import itertools
import random
from dataclasses import dataclass

QUORUM_PORT, ELECTION_PORT = 2888, 3888
MODES = ('works', 'refused', 'dropped', 'trickles')
EVENTS = ('none', 'hand-over', 'restart')  # what happens to the leader as the faults begin
TRICKLE_KIB_S = 1
BACKLOG_BYTES = 100_000  # that a lagging server has missed; a trickle takes several times the bound for them
# One election with its synchronisation on a local network, the interval of the writes, and a client's reconnect.
RECOVERY_S = 2


@dataclass(frozen=True)
class Config:
    name: str
    tick_s: int
    init_ticks: int
    sync_ticks: int

    @property
    def patience_s(self):
        return max(10, 5 * self.tick_s)

    @property
    def notice_s(self):
        """A leader that receives nothing steps down up to a tick after its followers' limit."""
        return min(self.patience_s, self.sync_ticks * self.tick_s) + self.tick_s


CONFIGS = (Config('zoo_sample.cfg', 2, 10, 5), Config("ClickHouse's operator", 2, 300, 10),
           Config("Kafka's manual", 2, 5, 2))


@dataclass(frozen=True)
class Rule:
    """What happens to the connections that `dialer` opens to a port of `target`."""
    dialer: int
    target: int
    port: int
    mode: str


@dataclass(frozen=True)
class Pattern:
    config: Config
    outsiders: tuple  # the voters outside the connected quorum
    leader: int
    laggard: int  # a follower that lacks the latest writes, or 0
    event: str
    rules: tuple = ()
    behaviour: str = ''  # of the outsiders: one of BEHAVIOURS
    voters: int = 3
    observers: int = 0
    empty: int = 0  # a server that has lost its disk, or 0. No bound applies then.

    @property
    def quorum(self):
        return tuple(server for server in range(1, self.voters + 1) if server not in self.outsiders)

    @property
    def bound_s(self):
        return len(self.outsiders) * (self.config.notice_s + self.config.patience_s) + RECOVERY_S


PACKETS = ('NOTIFICATION', 'FOLLOWERINFO', 'LEADERINFO', 'ACKEPOCH', 'DIFF', 'NEWLEADER', 'ACK', 'UPTODATE')
BEHAVIOURS = ('deaf', 'mute', 'dead', 'flaps quickly', 'flaps slowly',
              *(f'silent after it {verb} {packet}' for verb in ('sends', 'receives') for packet in PACKETS))
# For one member and one outsider: the modes of both ports in both directions.
LINKS = tuple(itertools.product(MODES, repeat=4))


def rules_of(member, outsider, link):
    ends = ((member, outsider), (outsider, member))
    places = itertools.product(ends, (QUORUM_PORT, ELECTION_PORT))
    return tuple(Rule(*pair, port, mode) for (pair, port), mode in zip(places, link, strict=True) if mode != 'works')


def situations():
    """Every state of three voters in which the faults can begin, as arguments of Pattern."""
    for config, outsider, leader, event in itertools.product(CONFIGS, (1, 2, 3), (1, 2, 3), EVENTS):
        for laggard in (0, *(server for server in (1, 2, 3) if server != leader)):
            yield config, (outsider,), leader, laggard, event


SITUATIONS = tuple(situations())
UNSETTLED = tuple((config, outsiders, leader, laggard, event)
                  for config, outsiders, leader, laggard, event in SITUATIONS if leader in outsiders or event != 'none')


def with_links(situation, links, **more):
    outsider = situation[1][0]
    members = (server for server in (1, 2, 3) if server != outsider)
    rules = sum((rules_of(member, outsider, link) for member, link in zip(members, links, strict=True)), ())
    return Pattern(*situation, rules=rules, **more)


def same_links():
    """Both members have the same link to the outsider, in every situation."""
    return (with_links(situation, (link, link)) for situation in SITUATIONS for link in LINKS)


def different_links():
    """Every pair of different links, each in one random situation that can need an election."""
    draw = random.Random(1)
    return (with_links(draw.choice(UNSETTLED), links) for links in itertools.permutations(LINKS, 2))


def behaviours():
    return (Pattern(*situation, behaviour=behaviour) for situation in SITUATIONS for behaviour in BEHAVIOURS)


def empty_member():
    draw = random.Random(2)
    for link, empty, _ in itertools.product(LINKS, (1, 2, 3), range(4)):
        yield with_links(draw.choice(UNSETTLED), (link, draw.choice(LINKS)), empty=empty)


def five_voters():
    """An outsider does most harm if it wins elections, and some voters hear it but few can follow it."""
    draw = random.Random(3)

    def draw_link():
        return draw.choices(MODES, (1, 4, 4, 2))[0], *(draw.choices(MODES, (3, 1, 1, 1), k=3))

    for _ in range(5000):
        outsiders = tuple(sorted(draw.sample(range(1, 6), 2) if draw.random() < 0.5 else
                                 (draw.randint(1, 4), 5)))
        leader = draw.choice((*outsiders, draw.randint(1, 5)))
        laggard = draw.choice([server for server in range(6) if server != leader])
        rules = ()
        for outsider in outsiders:
            shared = draw_link()
            for other in range(1, 6):
                if other > outsider or other not in outsiders:
                    rules += rules_of(other, outsider, draw.choice((shared, draw_link())))
        yield Pattern(draw.choice(CONFIGS), outsiders, leader, draw.choice((0, laggard)), draw.choice(EVENTS), rules,
                      draw.choice(('', '', draw.choice(BEHAVIOURS))), voters=5, observers=2)


def observers():
    """The leader fails, and its observers must find the next one."""
    for config, leader, behaviour in itertools.product(CONFIGS, (1, 2, 3), ('dead', 'deaf', 'mute')):
        yield Pattern(config, (leader,), leader, 0, 'none', behaviour=behaviour, observers=2)


FAMILIES = {family.__name__.replace('_', '-'): family
            for family in (same_links, different_links, behaviours, empty_member, five_voters, observers)}
