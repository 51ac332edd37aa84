"""Compares the meaning of every setting with Apache's, in every place where it can be given and with the values that people type.

usage: APACHE_JARS=DIRECTORY settings.py BUILD_DIRECTORY RELEASE [KEY_PATTERN]

The keys come from Apache's jars. Settings.java asks Apache's classes for the effective value, and read_settings.c asks the code
that starts a Terrarium server. Each combination must be equal, cause a warning that names the key, or be a refusal that
docs/operate/apache-differences.md lists. Whatever the parser of the commit RELEASE accepts must keep its meaning, and that includes every
setting in the tests of that release. A real JVM shows which -D options zkServer.sh must pass on."""
import collections
import glob
import os
import re
import shlex
import shutil
import struct
import subprocess
import sys
import tempfile
import zipfile

from support.checks import ROOT, check, complain, finish
from support.launcher import series

BUILD, RELEASE, PATTERN = os.path.abspath(sys.argv[1]), sys.argv[2], "".join(sys.argv[3:])
JARS = os.path.abspath(os.environ["APACHE_JARS"])
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
        "-cp", f"classes:{JARS}/*", "Settings"]
PROVIDER = "org.apache.zookeeper.server.auth.%sAuthenticationProvider"

# Constants that look like properties, but are facts of the JVM, names of files and classes, or only for embedded test servers.
NOT_SETTINGS = (r"(os|user|host|line|org|com\.sun\.management|(javax|jakarta)\.servlet|jvm\.memory)\..*|currentEpoch\.tmp|(keyStore|trustStore|context)\..*"
                r"|java\.(class\.path|compiler|home|io\.tmpdir|library\.path|vendor|version|security\.login\.auth\.config)"
                r"|zookeeper\.(version|configuration|controllerPort|clientPortAddress|authProvider\.x509)|.*\.|group|weight"
                r"|com\.sun\.security\..*|ocsp\.enable|(client\.keyStore|server\.trustStore)\..*")
# One example of each family of keys, the keys of the exporter, which is in another jar, and two that Java or Terrarium adds.
MORE_KEYS = ["server.3", "zookeeper.authProvider.1", "zookeeper.superUser.1", "metricsProvider.httpHost", "metricsProvider.httpPort",
             "metricsProvider.exportJvmInfo", "java.security.krb5.conf", "myid"]

FLAGS = ["true", "True", "TRUE", "false", "False", "yes", "Yes", "no", "NO", "1", "0", "on", "", '"true"', "true # why"]
NUMBERS = ["7", "2000", "9000", "0", "-1", "-5", "+600", "0600", "0x600", "#600", "70000", "5000000", "3000000000", "2s", "12h", "4M",
           "1.5", "", "600 # why"]
ADDRESSES = ["127.0.0.1", "0.0.0.0", ""]
VALUES = {  # for a regular expression; other texts get a sample and the empty text
    r".*(Address|httpHost)": ADDRESSES,
    r"snapshotSizeFactor": ["0.5", ".5", "1", "2", "-1", "1e-1", "0.5f", "0,5", "50%", "", "2000000"],
    r"snapshot\.compression\.method": ["gz", "GZ", "snappy", "gzip", "none", ""],
    r"peerType": ["participant", "Participant", "observer", "voter", ""],
    r"ssl.*clientAuth": ["need", "WANT", "none", "true", ""],
    r"ssl.*Store\.type": ["PEM", "JKS", "pkcs12", "BCFKS", ""],
    r".*digestAlg": ["SHA-256", "sha-256", "CRC32", ""],
    r"metricsProvider\.className": ["org.apache.zookeeper.metrics.impl.NullMetricsProvider", "org.example.Graphite", ""],
    r"authProvider\.1": [PROVIDER % "X509", "org.example.Provider", ""],
    r"server\.3": ["127.0.0.1:2003:3003", "127.0.0.1:2003:3003:observer", "127.0.0.1"],
    r"superUser\.1": ["sample", ""],
    r"dynamicConfigFile": [""],
    r"myid": ["2", "two"],
    r"data(Log)?Dir": ["/sample", ""],
}
STORES = ["ssl.keyStore.location=server.pem", "ssl.trustStore.location=ca.pem"]
CONTEXTS = {  # the lines without which a key would be an error, or have no effect
    r"secureClientPort|client\.portUnification": STORES,
    r"secureClientPortAddress": [*STORES, "secureClientPort=2281"],
    r"sessionRequireClientSASLAuth": ["authProvider.9=" + PROVIDER % "SASL"],
    r"enforce\.auth\.enabled": ["enforce.auth.schemes=digest"],
    r"quorum\.auth\.learnerRequireSasl": ["quorum.auth.enableSasl=true"],
    r"quorum\.auth\.serverRequireSasl": ["quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true"],
    r"autopurge\.snapRetainCount": ["autopurge.purgeInterval=1"],
    r"server\.3": ["initLimit=5", "syncLimit=2", "myid=1", "server.1=127.0.0.1:2001:3001", "server.2=127.0.0.1:2002:3002"],
    r"fastleader\.maxNotificationInterval": ["fastleader.minNotificationInterval=1"],
}
# Numbers at or below 0 that all mean "off" or "the default", in both servers.
OFF = (r"maxClientCnxns|autopurge\.purgeInterval|txnLogSizeLimitInKb|largeRequestThreshold|quorumCnxnTimeoutMs|clientPortListenBacklog"
       r"|connectToLearnerMasterLimit|snapSizeLimitInKb|preAllocSize|request_throttle_max_requests|throttled_op_wait_time"
       r"|netty\.server\.outstandingHandshake\.limit")
# docs/operate/apache-differences.md lists these.
OTHER_DEFAULTS = ["fastleader.maxNotificationInterval", "leader.maxTimeToWaitForEpoch", "multiRead.maxOps"]
# Their defaults or syntax have changed in 3.10, as that page says. They are compared with 3.9.
CHANGED = ["admin.enableServer", "autopurge.purgeInterval", "znode.container.maxNeverUsedIntervalMs"] * (series() == "3.10")
# When Terrarium's value `a` is less safe than Apache's value `b`. Such a difference must stop a migration. The third argument
# says whether Apache has a setting for the key.
HARMFUL = {
    r"skipACL|allowSaslFailedClients|portUnification|admin\.(enableServer|(snapshot|restore)\.enabled)|fips-mode"
    r"|DigestAuthenticationProvider\.enabled|snapshot\.trust\.empty|emulate353TTLNodes": lambda a, b, _: a == "1",
    r"sessionRequireClientSASLAuth|enforce\.auth\.enabled|quorum\.auth\.\w+Sasl|sslQuorum|admin\.(forceHttps|needClientAuth)"
    r"|audit\.enable|ssl.*(ostnameVerification|crl|ocsp)|forceSync": lambda a, b, _: a == "0",
    r".*super(User|Digest|Password).*|letAnySaslUserDoX": lambda a, b, _: a not in ("", "0"),
    r"kerberos\.remove.*|security\.auth_to_local|sasl\.serverconfig|.*digestAlg"
    r"|ssl.*clientAuth|quorum\.auth\..*|data(Log)?Dir": lambda a, b, _: True,
    r"ssl.*server\.trustStore\.location": lambda a, b, _: a != b,
    r".*(Port|server)Address": lambda a, b, replaces: replaces and a != b and b not in ("", "0.0.0.0"),
    r"enforce\.auth\.schemes|ssl.*trustStore\.location|java\.security\..*|authProvider\.1":
        lambda a, b, replaces: replaces and a != b,
    r"autopurge\.purgeInterval|.*maxNeverUsedIntervalMs": lambda a, b, _: int(a) > 0 and not 0 < int(b) <= int(a),
    r"autopurge\.snapRetainCount": lambda a, b, _: int(a) < int(b),
}

# `lines` follow the context in zoo.cfg. `flags` are in JVMFLAGS, and `options` in _JAVA_OPTIONS.
Case = collections.namedtuple("Case", "key lines flags options", defaults=((), (), ()))
Ours = collections.namedtuple("Ours", "starts fields log")


def find(table, key, default=None):
    return next((value for pattern, value in table.items() if re.fullmatch(pattern, key)), default)


def plain(name):
    return name.removeprefix("zookeeper.")


def findings(result):
    """The log without the warnings that every combination has."""
    return " ".join(line.split("zoo.cfg", 1)[-1] for line in result.log.splitlines() if not re.search("relative path|listens on all", line))


def run(command, text=None, **options):
    return subprocess.run(command, input=text, stdout=subprocess.PIPE, text=True, check=True, **options).stdout


# --- Apache's keys ---

def constants(data):
    """The string constants of a class file."""
    sizes = {3: 5, 4: 5, 5: 9, 6: 9, 7: 3, 8: 3, 9: 5, 10: 5, 11: 5, 12: 5, 15: 4, 16: 3, 18: 5}
    texts, strings, at, index = {}, [], 10, 1
    while index < struct.unpack_from(">H", data, 8)[0]:
        tag, number = struct.unpack_from(">BH", data, at)
        if tag == 1:
            texts[index] = data[at + 3:at + 3 + number].decode(errors="replace")
        elif tag == 8:
            strings.append(number)
        at += 3 + number if tag == 1 else sizes[tag]
        index += 2 if tag in (5, 6) else 1
    return [texts[number] for number in strings]


def apache_names(java, tls_names):
    """The names of all system properties, and the keys that QuorumPeerConfig does not turn into one."""
    names, words = set(tls_names), []
    for path in glob.glob(JARS + "/zookeeper*.jar"):
        with zipfile.ZipFile(path) as jar:
            for entry in (entry for entry in jar.namelist() if entry.endswith(".class")):
                data = jar.read(entry)
                found = [text for text in constants(data) if re.fullmatch(r"[a-z][\w.-]*", text)]
                reads = re.search(rb"\x00.get(Property|Integer|Long|Boolean)", data)
                names.update(text for text in found if text.startswith("zookeeper.") or reads and "." in text)
                words += found if entry.endswith("/QuorumPeerConfig.class") else []
    responses = java([["forwards", word, f"dataDir=apache\x1f{word}=1"] for word in words])
    parsed = {word for word, response in zip(words, responses) if response != "=true"}
    names = {name for name in names | parsed if not re.fullmatch(NOT_SETTINGS, name)} | set(MORE_KEYS)
    check({"zookeeper.skipACL", "tickTime", "jute.maxbuffer", "zookeeper.ssl.quorum.crl"} <= names, "the search for keys is broken")
    return {plain(name): name for name in sorted(names)}, parsed  # a name has the prefix if there are both forms


# --- the three readers ---

def file_of(case, directory="empty"):
    lines = [f"dataDir={directory}", *["clientPort=2181"] * (case.key != "clientPort"), *find(CONTEXTS, case.key, []), *case.lines]
    return "\x1f".join(lines)


def ask_ours(program, requests):
    results, log, starts = [], "", True
    for line in run([program], "".join(request + "\n" for request in requests), errors="replace").split("\n")[:-1]:
        if line[0] in "=!":
            results.append(Ours(starts and line[0] == "=", line[1:] + "\x1e" if line[0] == "=" else None, log + line * (line[0] == "!")))
            log, starts = "", True
        else:
            log, starts = log + line + "\n", starts and line[0] != "?"
    check(len(results) == len(requests), f"{program} has not answered every request")
    return results


def value_of(result, key):
    if key == "peerType":  # the server line decides in both servers
        return "participant"
    if key == "autopurge.purgeInterval":
        return str(-(-int(value_of(result, "purgeMs")) // 3600000))
    return re.search(f"\x1e{re.escape(key)}=(.*?)\x1e", result.fields)[1]


def normal(key, value):
    value = {"true": "1", "false": "0"}.get(value, value)
    if re.fullmatch(OFF, key) and int(value) <= 0:
        return "0"
    if key.endswith("PortAddress") and value == "0.0.0.0":
        return ""
    if key.endswith(("serverAddress", "httpHost")) and value == "":  # Jetty passes it to InetSocketAddress
        return "127.0.0.1"
    return value.lower() if key == "snapshot.compression.method" else value


def was_changed(field, case):
    """Release 0.10 keeps a port on loopback if its address is written as an empty value, and the admin port if it has none. It also
    repeats votes sooner by default, and has dropped two fields."""
    key, value = field.split("=", 1)
    is_written = key == case.key and (case.lines or any(flag.startswith("zookeeper.") for flag in case.flags))
    if key in ("terrarium.maxProposals", "terrarium.overlapEpochWrites"):
        return True
    if field == "fastleader.maxNotificationInterval=60000" and not is_written:
        return True
    if key == "admin.serverAddress" and not is_written:
        return True
    return is_written and value == "" and find(VALUES, key) is ADDRESSES


def build_released():
    """The reader with the parser of RELEASE."""
    os.mkdir("released")
    run(f"git -C {shlex.quote(ROOT)} archive {RELEASE} base tree protocol | tar -xC released", shell=True)
    sources = [path for name in ("base/*", "base/codec/sums", "protocol/config/*", "protocol/sasl/*")
               for path in glob.glob(f"released/{name}.c")]
    return subprocess.Popen(["cc", "-w", "-DRELEASED", "-D_GNU_SOURCE", "-Ireleased", "-ffunction-sections", "-fdata-sections",
                             "-Wl,--gc-sections", "-o", "released/read", ROOT + "/tests/wide/read_settings.c", *sources,
                             "-lcrypto", "-lxxhash", "-ldeflate", "-lz"])


# --- zkServer.sh ---

def script_flags(**variables):
    """The settings that zkServer.sh passes to the server: {KEY: ("S" for --set or "J" for a Java property, VALUE)}."""
    command = run([ROOT + "/bin/zkServer.sh", "--config", ".", "print-cmd"], stderr=subprocess.DEVNULL,
                  env={"PATH": os.environ["PATH"], "TERRARIUM": BUILD + "/terrarium", **variables})
    show = "printf 'J%s\\n' \"${TERRARIUM_JAVA_PROPERTIES//$'\\n'/$'\\n'J}\"; while (($#)); do [ \"$1\" != --set ] || echo \"S$2\"; shift; done"
    command = command.split(" --log-file ")[0].replace(f'"{BUILD}/terrarium"', "show")
    lines = run(["bash", "-c", f"show() {{ {show}; }}; {command}"]).splitlines()
    return {line[1:].split("=")[0]: (line[0], line.split("=", 1)[1]) for line in lines if "=" in line}


def check_variables():
    """The order of the variables and files that a JVM reads, and their quotes and comments."""
    sources = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "SERVER_JVMFLAGS", "JVMFLAGS", "_JAVA_OPTIONS", "first", "second", "third"]
    texts = {source: " ".join(f"-Dzookeeper.{'.'.join(sorted([source, other]))}={source}" for other in sources) for source in sources}
    for source in sources:
        quotes = "" if source.endswith("JVMFLAGS") else f"""\n -Dzookeeper.{source}.q="a 'b' "c'd "e"' '-Dzookeeper.{source}.w=x y'"""
        texts[source] += f" -Xss1m\t-Dzookeeper.{source}.bare -Dzookeeper.{source}.odd=*\\Q$1=[a]{quotes}"
    texts["first"] += '\r\n# -Dzookeeper.comment=1\n-Dzookeeper.escapes="a\\\\b\\"\\\n   c" # -Dzookeeper.comment=2\n-Dzookeeper.open="a b\n'
    for name in "first", "second", "third":
        with open(name, "w", encoding="utf-8", newline="") as file:
            file.write(texts.pop(name))
    texts["JDK_JAVA_OPTIONS"] += " @first"
    texts["SERVER_JVMFLAGS"] += " @second"
    texts["JVMFLAGS"] = "-XX:VMOptionsFile=third " + texts["JVMFLAGS"]
    output = run([JAVA[0], *texts["SERVER_JVMFLAGS"].split(), *texts["JVMFLAGS"].split(), *JAVA[1:], "properties"],
                 env={**os.environ, **texts}, stderr=subprocess.DEVNULL)
    wanted = {tuple(line.split("=", 1)) for line in output.splitlines() if line.startswith("zookeeper.")}
    found = {(key, value) for key, (_, value) in script_flags(**texts).items()}
    check(len(wanted) > 60, "the JVM has not printed its properties")
    if found != wanted:
        complain(f"only zkServer.sh has {sorted(found - wanted)}, and only the JVM has {sorted(wanted - found)}")
    return len(wanted)


# --- the comparison ---

def cases_of(key, values):
    for value in values:
        for name in key, "zookeeper." + key:
            pair = [f"{name}={value}"]
            yield Case(key, lines=pair)
            yield Case(key, options=pair)
            if " " not in value:
                yield Case(key, flags=pair)
    for first, second in (values[:2], values[1::-1]) if len(values) > 1 else ():  # two places that disagree
        yield Case(key, lines=[f"{key}={first}", f"zookeeper.{key}={second}"])
        yield Case(key, lines=[f"zookeeper.{key}={first}", f"{key}={second}"])
        yield Case(key, lines=[f"{key}={values[-1]}", f"{key}={second}"])
        for name in key, "zookeeper." + key:
            yield Case(key, lines=[f"{key}={second}"], flags=[f"{name}={first}"])
            yield Case(key, lines=[f"zookeeper.{key}={second}"], flags=[f"{name}={first}"])


class Comparison:
    def __init__(self, java, names, parsed):
        self.java, self.names, self.parsed = java, names, parsed
        everything = " ".join(f"-D{prefix}{key}=1" for key in names for prefix in ("", "zookeeper."))
        self.passed = script_flags(JVMFLAGS=everything), script_flags(_JAVA_OPTIONS=everything)
        with open(ROOT + "/docs/operate/apache-differences.md", encoding="utf-8") as file:
            section = re.search(r"\n### Refusals\n(.*?)\n#", file.read(), re.S)[1]
        self.listed = "|".join(re.escape(key).replace(r"\*", ".*") for key in re.findall(r"`([\w.*-]+)`", section))
        self.counts, self.refused = collections.Counter(), collections.Counter()

    def ours(self, cases, directory="empty"):
        def flags(case):
            for pairs, passed in zip((case.flags, case.options), self.passed):
                yield from (passed[pair.split("=")[0]][0] + pair for pair in pairs if pair.split("=")[0] in passed)
        return ask_ours(BUILD + "/tests/read_settings", ["\x1e".join([file_of(case, directory), *flags(case)]) for case in cases])

    def theirs(self, cases):
        return self.java([[case.key, self.names[case.key], file_of(case, "ensemble" if case.key == "server.3" else "empty"),
                           *case.flags, *case.options] for case in cases])

    def is_read(self, case):
        """Is the key in a place where Apache reads it?"""
        name = self.names[case.key]
        return (case.key not in self.parsed and any(pair.startswith(name + "=") for pair in (*case.flags, *case.options))
                or (case.key in self.parsed or name != case.key) and any(line.startswith(case.key + "=") for line in case.lines))

    def values_of(self, key, default):
        if default in ("=true", "=false") and not key.endswith(".1"):
            return ["true", "false", *FLAGS[1:3], *FLAGS[4:]]
        return find(VALUES, key) or (NUMBERS if re.fullmatch(r"=-?\d+", default) else ["sample", "other", ""])

    def judge(self, case, ours, theirs, usual):
        """Returns "equal", "warned", "refused", or None for a silent difference."""
        key = case.key
        warned = any(key in line and re.search("Apache|no effect|only supported", line) for line in ours.log.splitlines())
        if not ours.starts:
            return "equal" if theirs[0] == "!" else "refused" if re.fullmatch(self.listed, key) else None
        if theirs[0] == "=" and (normal(key, value_of(ours, key)) == normal(key, theirs[1:]) and "writes gzip" not in ours.log
                                 or (value_of(ours, key), theirs) == usual):
            return "equal"
        return "warned" if warned else None

    def compare(self, keys):
        bare = [Case(key) for key in keys]
        cases, usual = [], {}
        for key, ours, theirs in zip(keys, self.ours(bare), self.theirs(bare)):
            if theirs == "?":
                self.compare_idle(key)
            elif theirs[0] == "!" or not ours.starts:
                complain(f"{key}: the configuration without the key fails: {theirs} {findings(ours)}")
            else:
                usual[key] = value_of(ours, key), theirs
                if re.fullmatch(r"=(-?\d+|true|false)", theirs) and key not in OTHER_DEFAULTS and key != "server.3":
                    if normal(key, usual[key][0]) != normal(key, theirs[1:]):
                        complain(f"{key}: the defaults differ: {usual[key]}")
                cases += cases_of(key, self.values_of(key, theirs))
        differences = []
        for case, ours, theirs in zip(cases, self.ours(cases), self.theirs(cases)):
            verdict = self.judge(case, ours, theirs, usual[case.key])
            self.counts[verdict] += 1
            self.refused[case.key] += verdict == "refused"
            if verdict is None:
                complain(f"{case}: Apache has {theirs}, and Terrarium {ours.starts and value_of(ours, case.key)!r}: {findings(ours)}")
            elif ours.starts and theirs[0] == "=" and case.key not in ("dataDir", "dataLogDir"):
                differences.append((case, normal(case.key, value_of(ours, case.key)), normal(case.key, theirs[1:]), verdict))
        self.compare_migration(differences)
        return cases

    def compare_idle(self, key):
        """A key without a probe must have no effect here: it causes a warning wherever Apache reads it, and a refusal
        only if the manual lists it."""
        cases = list(cases_of(key, ["7", "true", "many", ""]))
        for case, ours, theirs in zip(cases, self.ours(cases), self.theirs(cases)):
            read = self.is_read(case) and (case.lines or not key.startswith("jmx."))  # zkServer.sh drops the flags for JMX
            warned = key + " has no effect" in ours.log or (case.lines and key == self.names[key] and key + " is an unknown" in ours.log)
            if not ours.starts and theirs[0] != "!" and not re.fullmatch(self.listed, key) or ours.starts and read and not warned:
                complain(f"{key} has no probe in Settings.java, and is not reported as a key without effect: {case}: {findings(ours)}")
                return
            refused = not ours.starts and theirs[0] != "!"
            self.refused[key] += refused
            self.counts["refused" if refused else "warned, without effect" if ours.starts and warned else "equal"] += 1

    def compare_migration(self, differences):
        """With Apache's data, exactly the harmful differences are refused."""
        for (case, ours, theirs, verdict), result in zip(differences, self.ours([one[0] for one in differences], "migrated")):
            harmful = verdict == "warned" and find(HARMFUL, case.key, lambda *_: False)(ours, theirs, self.is_read(case))
            self.counts["of the warned, refused with Apache's data"] += not result.starts
            if result.starts == harmful or harmful and not re.fullmatch(self.listed, case.key):
                complain(f"{case}: {ours} instead of {theirs} is {'not refused or listed' if harmful else 'refused'}: {findings(result)}")

    def compare_release(self, cases):
        found = run(["git", "-C", ROOT, "grep", "-ohIE", r"[[:alnum:]][[:alnum:]_.-]*=[[:alnum:]_.,:;/*@+-]*", RELEASE, "--",
                     "tests", "scenarios", "conf", "examples", "bench", ":!tests/fuzz/corpus", ":!tests/vectors"])
        pairs = {pair for pair in found.split() if re.search(PATTERN, key := plain(pair.split("=")[0]))
                 and (key in self.names or key.startswith(("terrarium.", "server.")))}
        cases = cases + [Case(plain(pair.split("=")[0]), lines=[pair]) for pair in sorted(pairs)]
        cases = [case for case in cases if not case.options]
        texts = []
        for case in cases:  # how that release's zkServer.sh and --set passed a flag
            text = file_of(case)
            flags = [plain(pair) for pair in case.flags if re.match(r"(zookeeper|jute|readonlymode|znode|fsync|java\.security)\.", pair)
                     and not re.search(f"(^|\x1f)(zookeeper\\.)?{re.escape(case.key)}=", text)]
            texts.append("\x1f".join([text, *flags]))
        kept = 0
        for case, old, new in zip(cases, ask_ours("released/read", texts), self.ours(cases)):
            if old.starts and old.fields != new.fields:
                lost = set(old.fields.split("\x1e")) - set((new.fields or "").split("\x1e"))
                lost = {field for field in lost if not was_changed(field, case)}
                if lost:
                    complain(f"{case} had {sorted(lost)[:3]} in {RELEASE}: {findings(new)}")
            kept += old.starts
        print(f"{kept} combinations keep the meaning that they had in {RELEASE}, whose tests have {len(pairs)} different settings")


def main():
    compiler = build_released()
    for directory in "empty", "ensemble", "migrated/version-2":
        os.makedirs(directory)
    shutil.copy(ROOT + "/tests/vectors/disk/snapshot.18", "migrated/version-2")
    run("echo 1 >ensemble/myid; echo dataDir=empty >zoo.cfg; " + shlex.quote(ROOT + "/tests/live/make_keys.sh") + " .", shell=True)
    run(["javac", "-J-XX:TieredStopAtLevel=1", "-nowarn", "-d", "classes", "-cp", JARS + "/*", ROOT + "/tests/wide/Settings.java"])
    with subprocess.Popen(JAVA, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as process:
        def java(requests):
            responses = []
            for first in range(0, len(requests), 100):  # so that neither pipe fills
                process.stdin.write("".join("\x1e".join(request) + "\n" for request in requests[first:first + 100]))
                responses += [process.stdout.readline()[:-1] for _ in requests[first:first + 100]]
            check(all(responses), "the JVM has exited")
            return responses

        names, parsed = apache_names(java, process.stdout.readline().split())
        comparison = Comparison(java, names, parsed)
        cases = comparison.compare([key for key in names if re.search(PATTERN, key) and key not in CHANGED])
    check(compiler.wait() == 0, f"the parser of {RELEASE} does not compile")
    comparison.compare_release(cases)
    print(f"zkServer.sh finds the same {check_variables()} properties as a JVM")
    print("refused although Apache starts:", ", ".join(f"{key} {count}" for key, count in comparison.refused.items() if count))
    print(f"{len(names)} keys:", "; ".join(f"{count} {verdict or 'SILENT'}" for verdict, count in comparison.counts.most_common()))


with tempfile.TemporaryDirectory() as work:
    os.chdir(work)
    main()
finish()
