"""help_live.py - helpers for Python tests: ports, servers started by zkServer.sh, and shells driven line by line."""
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time

from help_ports import free_ports

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
JARS = "/usr/share/java"
BRIEF_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]  # less CPU time for a JVM that runs only for seconds
PATIENCE_S = 120  # the deadline for everything that must happen; a correct server needs far less


class Failure(Exception):
    pass


def wait_until(what, condition, seconds=PATIENCE_S):
    """Wait until `condition` returns something true, and return that."""
    end = time.monotonic() + seconds
    pause = 0.02
    while True:
        result = condition()
        if result:
            return result
        if time.monotonic() > end:
            raise Failure("waited %d s in vain: %s" % (seconds, what))
        time.sleep(pause)
        pause = min(pause * 1.2, 0.25)  # many conditions start a process, which must not starve the servers


def class_path():
    """The jars of Apache's ZooKeeper, with a logger: those in the directory APACHE_JARS, or else Debian's. None if they are missing."""
    if shutil.which("java") is not None and os.environ.get("APACHE_JARS"):
        return os.environ["APACHE_JARS"] + "/*"
    names = ["zookeeper", "zookeeper-jute", "slf4j-api", "slf4j-nop", "commons-cli", "netty-all", "commons-io",
             "snappy-java", "metrics-core"]
    paths = ["%s/%s.jar" % (JARS, name) for name in names]
    if shutil.which("java") is None or not all(os.path.exists(path) for path in paths):
        return None
    return ":".join(paths)


def compat():
    """The line that lets our server behave as the release that class_path() names."""
    newer = glob.glob(os.environ.get("APACHE_JARS", "") + "/zookeeper-3.9.*")
    return "terrarium.compat=" + ("3.9" if newer else "3.8")


def cannot_run(what, package):
    print("cannot run here: %s is missing (Debian: apt-get install %s)" % (what, package))
    sys.exit(77)


class Server:
    """One server of ours, by bin/zkServer.sh."""

    def __init__(self, program, directory, port, lines=(), server_id=None):
        self.program = program
        self.directory = directory
        self.port = port
        os.makedirs(directory + "/data")
        if server_id is not None:
            with open(directory + "/data/myid", "w", encoding="ascii") as file:
                file.write("%d\n" % server_id)
        with open(directory + "/zoo.cfg", "w", encoding="ascii") as file:
            file.write("tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=%s/data\nclientPort=%d\n"
                       "admin.enableServer=false\n" % (directory, port))
            file.writelines(line + "\n" for line in lines)

    def script(self, command):
        """zkServer.sh COMMAND: exit code, standard output, standard error."""
        environment = dict(os.environ, TERRARIUM=self.program, ZOO_LOG_DIR=self.directory + "/logs")
        done = subprocess.run([ROOT + "/bin/zkServer.sh", "--config", self.directory, command], env=environment,
                              capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        return done.returncode, done.stdout, done.stderr

    def mode(self):
        found = re.search(r"^Mode: (\S+)$", self.script("status")[1], re.M)
        return found.group(1) if found else None

    def wait_mode(self, *modes):
        return wait_until("server on port %d to be one of %s" % (self.port, modes),
                          lambda: self.mode() if self.mode() in modes else None)


class Apache:
    """Apache's server, stand-alone unless `lines` name others."""

    def __init__(self, directory, port, lines=(), options=(), server_id=1):
        self.port = port
        os.makedirs(directory + "/data")
        with open(directory + "/data/myid", "w", encoding="ascii") as file:
            file.write("%d\n" % server_id)
        with open(directory + "/zoo.cfg", "w", encoding="ascii") as file:
            file.write("tickTime=2000\ndataDir=%s/data\nclientPort=%d\nadmin.enableServer=false\n"
                       % (directory, port))
            file.writelines(line + "\n" for line in lines)
        with open(directory + "/server.out", "w", encoding="ascii") as out:
            self.process = subprocess.Popen(
                ["java", *BRIEF_JVM, *options, "-cp", class_path(), "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                 directory + "/zoo.cfg"], stdout=out, stderr=out, stdin=subprocess.DEVNULL)

    def stop(self):
        self.process.kill()
        self.process.wait()


class Shell:
    """A shell as a process that is fed line by line; its output is collected by threads."""

    def __init__(self, command):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                        text=True, bufsize=1, errors="replace")
        self.out = []
        self.err = []
        self.threads = [threading.Thread(target=self.collect, args=(self.process.stdout, self.out), daemon=True),
                        threading.Thread(target=self.collect, args=(self.process.stderr, self.err), daemon=True)]
        for thread in self.threads:
            thread.start()

    @staticmethod
    def collect(stream, lines):
        for line in stream:
            lines.append(line.rstrip("\n"))

    def feed(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def events(self):
        return [line for line in self.out if line.startswith("WatchedEvent ")]

    def wait_events(self, count):
        wait_until("%d events; there are %s" % (count, self.events()), lambda: len(self.events()) >= count)

    def wait_out(self, pattern, start=0):
        """The first matching line of standard output from `start` on."""
        return wait_until("a line like " + pattern + " in " + repr(self.out),
                          lambda: [line for line in self.out[start:] if re.search(pattern, line)])[0]

    def ask(self, line, until=None):
        """Feed a line, wait until the shell has done it, and return what it printed on both streams. Each stream
        needs a mark of its own: they are read by two threads."""
        mark_out, mark_err = "printwatches is on", "end-of-command-%d" % len(self.out)
        out, err = len(self.out), len(self.err)
        self.feed(line)
        if until is not None:
            self.wait_out(until, out)
        self.feed("printwatches")
        self.feed("ls /" + mark_err)
        wait_until("the end of " + line,
                   lambda: mark_out in self.out[out:] and any(mark_err in text for text in self.err[err:]))
        return ([text for text in self.out[out:] if text != mark_out],
                [text for text in self.err[err:] if mark_err not in text])

    def end(self):
        try:
            self.process.stdin.close()
        except BrokenPipeError:
            pass
        code = self.process.wait(PATIENCE_S)
        for thread in self.threads:
            thread.join()
        return code


def run(main):
    """Run main(program, directory) with a fresh directory, and print why it failed."""
    program = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else os.environ.get("TERRARIUM", ROOT + "/build/terrarium"))
    directory = tempfile.mkdtemp()
    code = 0
    try:
        main(program, directory)
    except Failure as failure:
        code = 1
        for base, _, names in os.walk(directory):
            for name in names:
                if name.endswith(".out"):
                    with open(os.path.join(base, name), encoding="utf-8", errors="replace") as file:
                        print("== %s\n%s" % (name, "".join(file.readlines()[-20:])))
        print("FAILED: %s" % failure)  # last, because the runner shows only the end of the output
    finally:
        shutil.rmtree(directory, ignore_errors=True)
    sys.exit(code)
