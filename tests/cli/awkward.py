"""Passes strings with special characters through every output of the program. usage: awkward.py [PROGRAM]

The strings must be treated as data: no command runs, no line or field is added, every format still parses, and
machine-readable formats return the same string. Add a check here for each new output format.
"""
import base64
import contextlib
import glob
import gzip
import html.parser
import http.client
import json
import logging
import os
import re
import shutil
import subprocess
import urllib.parse
from xml.etree import ElementTree

from support.checks import Failure, cannot_run, expect, run, wait_until
from support.launcher import mode, token
from support.ports import free_ports

try:
    from kazoo.client import KazooClient
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)
except ImportError:
    cannot_run("the Python module kazoo")

MARK = "was-run"  # a file that exists if a string was executed
PRINTABLE = ["`touch was-run`", "$(touch was-run); $HOME", "|touch was-run;", "it's \"quoted\" \\", "\\\"`touch was-run`",
             "@title_font %s%n \\101", "<script>&amp;]]><!--", "~ {a}^_# *", "é漢\u2028"]
CONTROL = ["a\nFORGED=1\tb\r\x1b[2J", "\"\nsystem 'touch was-run'\n#"]
MALFORMED = [os.fsdecode(b"\xff\xc3(\xef\xbf\xbf")]
AWKWARD = PRINTABLE + CONTROL + MALFORMED
SCENARIO = "# %s\ncluster zookeeper voters=1\nclient c1\nwhen connected c1\nat +1ms c1 create /a %s\n%srun 300ms\n"


def call(*command, code=0):
    done = subprocess.run(command, capture_output=True, check=False, stdin=subprocess.DEVNULL, timeout=300)
    expect("exit code of %r (%r)" % (command, done.stderr), done.returncode, code)
    return done.stdout


def read(path):
    with open(path, "rb") as file:
        return file.read()


def write(path, text):
    with open(path, "wb") as file:
        file.write(os.fsencode(text))


def strings(value):
    if isinstance(value, dict):
        value = [*value, *value.values()]
    if isinstance(value, list):
        return [string for item in value for string in strings(item)]
    return [value] if isinstance(value, str) else []


def expect_in_json(what, output, texts):
    """`output` is a JSON document, or one per line, and one of its strings contains each of `texts`."""
    try:
        found = strings(json.loads(output.decode()))
    except json.JSONDecodeError:
        found = strings([json.loads(line.decode()) for line in output.splitlines()])
    for text in texts:
        expect("%s contains %r" % (what, text), text in MALFORMED or any(text in string for string in found))


def expect_plain_lines(what, output):
    expect(what + ": control characters and forged lines", re.findall(rb"[\r\x1b]|^FORGED|^system", output, re.M), [])


def write_scenario(text, extra=""):
    """The file has `text` in its name, its title and a znode's data."""
    data = '"%s"' % "".join("\\x%02x" % byte for byte in os.fsencode(text))
    write(text + ".scn", SCENARIO % (text if text in PRINTABLE else "A title", data, extra))
    return text + ".scn"


def check_plots(program):
    if shutil.which("gnuplot") is None:
        print("skipped: gnuplot is missing")
        return
    for text in AWKWARD:
        call(program, "sim", "run", "--quiet", write_scenario(text), "--plot", text + ".svg")
        picture = ElementTree.fromstring(read(text + ".svg"))
        labels = ["".join(node.itertext()).replace("\u200b", "") for node in picture.findall(".//{*}text")]
        if text in PRINTABLE:
            expect("title and file name among %r" % labels, {text, text + ".scn"} <= set(labels))
    call(program, "sim", "run", "--quiet", write_scenario(PRINTABLE[0]), "--plot", PRINTABLE[2] + ".png")
    expect("a PNG file", read(PRINTABLE[2] + ".png")[:4], b"\x89PNG")


def check_simulator_reports(program):
    for text in AWKWARD:
        name = write_scenario(text)
        report = call(program, "sim", "run", "--json", name, "--view", text + ".json", "--history", text + ".jsonl")
        expect_in_json("sim run --json", report, [text])
        expect_in_json("--view as JSON", read(text + ".json"), [text])
        expect_in_json("--history", read(text + ".jsonl"), [])
        expect_in_json("sim check --json", call(program, "sim", "check", "--json", text + ".jsonl"), [])
        expect_in_json("sim twice --json", call(program, "sim", "twice", "--json", name), [text])
        write("formatted.scn", call(program, "sim", "format", name))
        expect("the run of the formatted file", json.loads(call(program, "sim", "run", "--json", "formatted.scn").splitlines()[0])["fingerprint"],
               json.loads(report.splitlines()[0])["fingerprint"])
        expect_plain_lines("the timeline", call(program, "sim", "run", "--trace", "full", "formatted.scn"))
        expect_plain_lines("sim explain", call(program, "sim", "explain", "formatted.scn"))


def check_page(program):
    text = next(text for text in PRINTABLE if "<script>" in text)
    call(program, "sim", "run", "--quiet", write_scenario(text), "--view", "page.html")
    page = read("page.html")
    expect("markup from the scenario in the page", text.encode() in page, False)
    recording = gzip.decompress(base64.b64decode(re.search(rb"H4sI[A-Za-z0-9+/=\n]+", page).group()))
    expect_in_json("the recording in the page", recording, [text])


def check_commands_to_paste(program):
    for text in AWKWARD:
        name = write_scenario(text, "finally expect c1 is down\n")
        output = call(program, "sim", "run", "--quiet", "--seeds", "1..2", "--jobs", "1", name, code=1)
        again = re.search(rb"^again: (.*? --seed 1)$", output, re.M | re.S).group(1)
        words = call("sh", "-c", b"printf '%s\\0' " + again).split(b"\0")
        expect("the file in " + repr(again), words[3:], [os.fsencode(name), b"--seed", b"1", b""])
        if text in CONTROL:
            call(program, "sim", "shrink", name, "-o", "shrunk.scn")
            call(program, "sim", "run", "--quiet", "shrunk.scn", code=1)


def fetch(port, path, headers=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("GET", urllib.parse.quote(os.fsencode(path)), headers=headers or {})
        return connection.getresponse().read()


@contextlib.contextmanager
def client_with_znodes(hosts):
    """Znodes with the strings as names (paths cannot have control characters) and as data, all watched."""
    client = KazooClient(hosts, timeout=30)
    client.start(60)
    try:
        for text in PRINTABLE + CONTROL:
            client.add_auth("digest", text + ":password")
        for text in PRINTABLE:
            client.create("/" + text, text.encode(), ephemeral=True)
            client.get("/" + text, watch=lambda _: None)
        for index, text in enumerate(AWKWARD):
            client.create("/data%d" % index, os.fsencode(text))
        yield client
    finally:
        client.stop()
        client.close()


class Links(html.parser.HTMLParser):
    def __init__(self, page):
        super().__init__()
        self.tags = []
        self.feed(page.decode())

    def handle_starttag(self, tag, attrs):
        self.tags.append((tag, attrs))


def expect_admin_outputs(admin, metrics, base, operator):
    for command in ("watches", "watches_by_path", "dump"):
        expect_in_json(command, fetch(admin, base + command, operator), PRINTABLE)
    expect_in_json("sysp", fetch(admin, base + "sysp", operator), PRINTABLE + CONTROL)
    expect_in_json("icfg", fetch(admin, base + "icfg", operator), [])
    tags = Links(fetch(admin, base)).tags
    expect("tags of the index", {tag for tag, _ in tags}, {"a", "br"})
    expect("a link of the index", urllib.parse.unquote(dict(tags[0][1])["href"]), base + "configuration")
    for text in AWKWARD:
        if "\n" not in text:
            expect_in_json("an unknown command", fetch(admin, base + text), [text])
        fetch(admin, base + "snapshot", {"Authorization": b"digest %s:x" % os.fsencode(re.sub("[\r\n]", "", text))})
    keys = set()
    for line in fetch(metrics, "/metrics").decode().split("\n")[:-1]:
        sample = re.fullmatch(r'#.*|\w+(?:\{(?:\w+="((?:[^"\\]|\\[\\"n])*)",)+\})? \S+', line)
        expect("a line for Prometheus: " + line, sample is not None)
        keys.add(re.sub(r'\\([\\"])', r"\1", sample.group(1) or ""))
    expect("namespaces missing for Prometheus", set(PRINTABLE) - keys, set())


def expect_file_outputs(program, data):
    for kind in ("log", "snapshot"):
        path = max(glob.glob(glob.escape(data) + "/version-2/%s.*" % kind), key=os.path.getsize)
        shutil.copy(path, ".")
        expect_in_json(kind + " --json", call(program, kind, "--json", "--data", path), PRINTABLE)
        expect_plain_lines(kind, call(program, kind, "--data", os.path.basename(path)))
    expect_in_json("recover --json", call(program, "recover", "--json", data), [])


def check_server(program):
    port, admin, metrics = free_ports(3)
    data, base = "data " + "".join(PRINTABLE), "/\"><script>&amp;'#?/"
    settings = {"dataDir": data, "clientPort": port, "clientPortAddress": "127.0.0.1", "forceSync": "no", "audit.enable": "true",
                "admin.serverAddress": "127.0.0.1", "admin.serverPort": admin, "admin.commandURL": base,
                "metricsProvider.className": "PrometheusMetricsProvider", "metricsProvider.httpHost": "127.0.0.1",
                "metricsProvider.httpPort": metrics}
    for index, text in enumerate(PRINTABLE + CONTROL):
        settings["key%d%s" % (index, text)] = "(%s)" % text
    escape = lambda text: "".join(c if c.isalnum() else "\\u%04x" % ord(c) for c in str(text))  # noqa: E731
    write("zoo.cfg", "".join("%s=%s\n" % (escape(key), escape(value)) for key, value in settings.items()))
    expect_plain_lines("server --check", call(program, "server", "--check", "zoo.cfg"))
    expect_plain_lines("server --settings", call(program, "server", "--settings", "zoo.cfg"))
    with subprocess.Popen([program, "server", "--log-file", "server.log", "zoo.cfg"]) as server:
        try:
            wait_until("the server", lambda: mode(port))
            with client_with_znodes("127.0.0.1:%d" % port):
                expect_admin_outputs(admin, metrics, base, token(data))
                expect_in_json("backup --json", call(program, "backup", "--json", "--config", "zoo.cfg", data + "/copy"), PRINTABLE)
                for text in PRINTABLE:
                    expect("the shell", call(program, "cli", "-server", "127.0.0.1:%d" % port, "get", "/" + text), text.encode() + b"\n")
        finally:
            server.terminate()
    expect_plain_lines("the log and the audit log", read("server.log"))
    expect_file_outputs(program, data)


def check_test_server(program):
    with subprocess.Popen([program, "test-server", "--servers", "1", "--json"], stdout=subprocess.PIPE) as server:
        try:
            where = json.loads(server.stdout.readline())
            control = int(where["control"].rsplit(":", 1)[1])
            with client_with_znodes(where["connect"]):
                expect_plain_lines("the story", fetch(control, "/story"))
                write("saved.scn", fetch(control, "/scenario"))
        finally:
            server.kill()
    expect_plain_lines("the saved scenario", read("saved.scn"))
    call(program, "sim", "run", "--quiet", "saved.scn", *(["--plot", "saved.svg"] if shutil.which("gnuplot") else []))


def main(program, directory):
    failed = []
    for check in (check_plots, check_simulator_reports, check_page, check_commands_to_paste, check_server, check_test_server):
        os.mkdir(os.path.join(directory, check.__name__))
        os.chdir(os.path.join(directory, check.__name__))
        try:
            check(program)
            expect("a string was executed", glob.glob(MARK + "*"), [])
            print("ok     " + check.__name__, flush=True)
        except (Failure, OSError, ValueError, ElementTree.ParseError) as error:
            print("FAILED %s: %s" % (check.__name__, ascii(error)[:1500]), flush=True)
            failed.append(check.__name__)
    expect("failed checks", failed, [])


if __name__ == "__main__":
    run(main)
