"""The index of the tour, with a picture for each lesson. Used by tools/tour.

A picture shows one step of the lesson's recorded run: the servers in the colours of their states, and the messages, log
entries or znodes that the step highlights. It is inline SVG, so it follows the colour scheme of the index.
"""
import math
import re
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from html import escape
from typing import Any

SENT, ARRIVED, SAID, STATE, ASKED, ANSWERED, FIELD, CUT, DISK = range(9)
WIDTH, HEIGHT, RADIUS = 320, 180, 15
Point = tuple[float, float]
Said = dict[str, str]  # a text in each language


@dataclass
class Scene:
    """The state of a run after one event. Processes are identified by their names."""

    servers: list[str]
    faulty: set[str]
    states: dict[str, dict[str, str]] = field(default_factory=dict)
    fields: dict[tuple[str, str], str] = field(default_factory=dict)
    cuts: set[tuple[str, str]] = field(default_factory=set)
    messages: dict[tuple[str, str, str], str] = field(default_factory=dict)  # the fields of the latest one, by name and link

    def group(self, server: str, name: str) -> dict[str, str]:
        return {key.split(" ", 1)[1]: value for (who, key), value in self.fields.items() if who == server and key.startswith(name + " ")}


def scene_after(run: dict[str, Any], last: int) -> Scene:
    names, strings, events = [process["name"] for process in run["processes"]], run["strings"], run["events"]
    scene = Scene([process["name"] for process in run["processes"] if not process["client"]],
                  {process["name"] for process in run["processes"] if process.get("faulty")})
    # The changes of fields come at the end of the step that made them. A step ends before the next input or fault.
    for kind, later, process, *more in events[last + 1:]:
        if later > 0 or process != events[last][2] or kind == ARRIVED or kind == SAID and strings[more[3]] == "sim.fault":
            break
        last += 1
    for kind, _, process, *more in events[:last + 1]:
        who = names[process]
        if kind == STATE:
            scene.states[who] = run["states"][more[0]]
        elif kind == FIELD and more[1] < 0:
            scene.fields.pop((who, strings[more[0]]), None)
        elif kind == FIELD:
            scene.fields[who, strings[more[0]]] = strings[more[1]]
        elif kind == CUT:
            (scene.cuts.add if more[1] else scene.cuts.discard)((who, names[more[0]]))
        elif kind == SENT:
            scene.messages[strings[more[1]], who, names[more[0]]] = strings[more[2]]
        elif kind == SAID and strings[more[3]] == "traitor":
            scene.faulty.add(who)
    return scene


def selects(targets: list[str], *words: str) -> bool:
    """As in sim/report/view/page/6_targets.js."""
    return any(len(target.split()) <= len(words) and all(map(fnmatchcase, words, target.split())) for target in targets)


def text(x: float, y: float, words: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" class="{style}">{escape(words)}</text>'


def along(start: Point, end: Point, part: float) -> Point:
    return start[0] + (end[0] - start[0]) * part, start[1] + (end[1] - start[1]) * part


def line(start: Point, end: Point, style: str) -> str:
    return f'<path d="M{start[0]:.0f} {start[1]:.0f}L{end[0]:.0f} {end[1]:.0f}" class="{style}"/>'


def arrow(start: Point, end: Point, style: str, both_ways: bool) -> str:
    """From the edge of one server to the edge of another. Opposite arrows pass each other on the right."""
    length = math.dist(start, end)
    angle = math.degrees(math.atan2(end[1] - start[1], end[0] - start[0]))
    return (f'<path transform="translate({start[0]:.0f} {start[1]:.0f}) rotate({angle:.0f})" class="arrow {style}" '
            f'd="M{RADIUS + 4} {5 * both_ways}H{length - RADIUS - 5:.0f}m-7-4 7 4-7 4"/>')


def arrows(scene: Scene, targets: list[str], seats: dict[str, Point]) -> list[str]:
    """The highlighted messages and votes. Messages of Byzantine nodes are red."""
    links = {(sender, receiver) for name, sender, receiver in scene.messages if selects(targets, "message", name, sender, receiver)}
    links |= {(server, scene.fields.get((server, "server vote"), "").split(",")[0]) for server in seats if selects(targets, "vote", server)}
    return [arrow(seats[sender], seats[receiver], "faulty" if sender in scene.faulty else "", (receiver, sender) in links)
            for sender, receiver in sorted(links) if sender != receiver and sender in seats and receiver in seats]


def server_disc(scene: Scene, server: str, at: Point) -> str:
    state = scene.states.get(server, {"name": "down"})
    if state["name"] == "down":
        return f'<circle cx="{at[0]:.0f}" cy="{at[1]:.0f}" r="{RADIUS}" class="down"/>' + text(*at, server, "name quiet")
    red, green, blue = bytes.fromhex(state["colour"][1:7])
    ink = "on-light" if 0.3 * red + 0.59 * green + 0.11 * blue > 140 else "on-dark"
    return (f'<circle cx="{at[0]:.0f}" cy="{at[1]:.0f}" r="{RADIUS}" fill="{escape(state["colour"])}" '
            f'class="{"faulty" if server in scene.faulty else ""}"/>' + text(*at, server, f"name {ink}"))


def ring(scene: Scene, targets: list[str], centre: float, half_width: float) -> list[str]:
    count = len(scene.servers)
    angles = [2 * math.pi * n / count for n in range(count)]
    lowest = max(-math.cos(angle) for angle in angles)
    top, height = (26, HEIGHT - 52) if count > 3 else (40, HEIGHT - 80)
    seats = {server: (centre + half_width * math.sin(angle), top + height * (1 - math.cos(angle)) / (1 + lowest or 1))
             for server, angle in zip(scene.servers, angles)}
    wires = [line(seats[one], seats[other], "cut" if {(one, other), (other, one)} & scene.cuts else "wire")
             for n, one in enumerate(scene.servers) for other in scene.servers[:n]]
    return [*wires, *arrows(scene, targets, seats), *(server_disc(scene, server, at) for server, at in seats.items())]


def rows(entries: list[tuple[str, str, str]]) -> list[str]:
    """A list at the right of the ring. Each entry has a text, a note at its end, and a style."""
    parts = []
    for n, (words, note, style) in enumerate(entries[:6]):
        y = HEIGHT / 2 + (n - (len(entries[:6]) - 1) / 2) * 27
        x = 172 if "child" in style else 160
        parts += [f'<rect x="{x}" y="{y - 11:.0f}" width="{308 - x}" height="22" rx="5" class="row {style}"/>',
                  text(x + 7, y, words), text(301, y, note, "note")]
    return parts


def tree_rows(scene: Scene, targets: list[str]) -> list[str]:
    watches = {path: who for server in scene.servers for path, who in scene.group(server, "watch").items()}
    server = next((name for name in scene.servers if scene.states.get(name, {}).get("name") == "leading"), scene.servers[0])
    entries = []
    for path, value in scene.group(server, "tree").items():
        name = re.sub(r"^[0-9a-f]{24,}_*|0{6}(?=\d{4}$)", "", path.rsplit("/", 1)[1])
        owner = re.search(r"ephemeral, .*\((\w+)\)$", value)
        lit = selects(targets, "znode", path) or selects(targets, "ephemeral", path, owner[1] if owner else "") or \
            selects(targets, "watch", path, watches.get(path, ""))
        style = f'{"child" if path.count("/") > 1 else ""} {"ephemeral" if owner else ""} {"lit" if lit else ""}'
        note = owner[1] if owner else f"◉ {watches[path]}" if path in watches else ""
        entries.append((name if path.count("/") > 1 else path, note, style))
        if selects(targets, "stat", path):
            stat = re.findall(r"(\w+zxid|c?version) ([\d:]+)", scene.group(server, "stat")[path])
            return rows(entries[-1:] + [(key, number, "child") for key, number in stat[:5]])
    return rows(entries)


def log_cells(scene: Scene, targets: list[str]) -> list[str]:
    logs = {server: scene.group(server, "log") for server in scene.servers}
    keys = sorted({key for log in logs.values() for key in log if key != "..."}, key=lambda key: [*map(int, key.split(":"))])[-3:]
    parts = []
    for n, (server, log) in enumerate(logs.items()):
        y = HEIGHT / 2 + (n - (len(logs) - 1) / 2) * 27
        parts.append(text(166, y, server, "quiet"))
        for column, key in enumerate(keys):
            if key in log:
                style = "lit" if selects(targets, "entry", server, key) or selects(targets, "log", server) else ""
                parts += [f'<rect x="{188 + column * 41}" y="{y - 11:.0f}" width="38" height="22" rx="4" class="row {style}"/>',
                          text(207 + column * 41, y, key, "name plain")]
    return parts


def message_rows(scene: Scene, targets: list[str], altered: dict[str, str]) -> list[str]:
    """The highlighted messages, with their orders, requests or values."""
    entries = []
    for (name, sender, receiver), fields in scene.messages.items():
        if sender != receiver and selects(targets, "message", name, sender, receiver):
            values = re.findall(r'\b(?:order|request|ballot|value)="?([^\s"]+)', fields)
            shown = altered.get(f"{name} {receiver}", " ".join(values))
            entries.append((f"{sender}→{receiver}", f"#{shown}" if shown.isdigit() else shown, "faulty" if sender in scene.faulty else "lit"))
    return rows(entries)


def alterations(run: dict[str, Any]) -> dict[str, str]:
    """The values that Byzantine nodes put into messages, by the name of the message and its receiver."""
    lines = (run["strings"][event[7]] for event in run["events"] if event[0] == SAID and run["strings"][event[6]] == "sim.byzantine")
    found = (re.match(r'to=(\S+) message=(\S+) .*altered="(.*)"', values) for values in lines)
    return {f"{match[2]} {match[1]}": match[3] for match in found if match}


def picture(run: dict[str, Any], event: int, targets: list[str]) -> str:
    scene, kinds = scene_after(run, event), {target.split()[0] for target in targets}
    if kinds & {"tree", "znode", "ephemeral", "stat", "watch"}:
        beside = tree_rows(scene, targets)
    elif kinds & {"entry", "log"} and run["guest"] == "zookeeper":
        beside = log_cells(scene, targets)
    else:
        beside = message_rows(scene, targets, alterations(run))
    parts = ring(scene, targets, 80, 52) if beside else ring(scene, targets, WIDTH / 2, 84)
    drawing = "".join(parts + beside)
    for english, chinese in (("attack", "进攻"), ("retreat", "撤退")):
        drawing = drawing.replace(f">{english}<", f'><tspan lang="en">{english}</tspan><tspan lang="zh-Hans">{chinese}</tspan><')
    return f'<svg viewBox="0 0 {WIDTH} {HEIGHT}" aria-hidden="true">{drawing}</svg>'


@dataclass
class Card:
    page: str
    section: Said
    title: Said
    why: Said
    steps: int
    picture: str


def in_both(said: Said) -> str:
    return f'<span lang="en">{escape(said["en"])}</span><span lang="zh-Hans">{escape(said["zh"])}</span>'


def card_markup(number: int, card: Card) -> str:
    first_sentence = {language: re.split(r"(?<=\.) |(?<=。)", why.replace("`", ""))[0] for language, why in card.why.items()}
    place = {"en": f"Lesson {number} · {card.steps} steps", "zh": f"第 {number} 课 · 共 {card.steps} 步"}
    return (f'<li><a href="{escape(card.page)}">{card.picture}<small>{in_both(place)}</small>'
            f'<h3>{in_both(card.title)}</h3><p>{in_both(first_sentence)}</p></a></li>')


def index(template: str, cards: list[Card]) -> str:
    sections: dict[str, list[str]] = {}
    for number, card in enumerate(cards, 1):
        sections.setdefault(in_both(card.section), []).append(card_markup(number, card))
    lessons = "\n".join(f"<section><h2>{title}</h2><ol>\n" + "\n".join(items) + "\n</ol></section>" for title, items in sections.items())
    return template.replace("@first@", escape(cards[0].page)).replace("@lessons@", lessons)
