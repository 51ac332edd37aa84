"""Drives an interactive program, such as `terrarium cli`, line by line."""
import re
import subprocess
import threading

from . import checks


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
        checks.wait_until("%d events; there are %s" % (count, self.events()), lambda: len(self.events()) >= count)

    def wait_out(self, pattern, start=0):
        """The first matching line of standard output from `start` on."""
        return checks.wait_until("a line like " + pattern + " in " + repr(self.out),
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
        checks.wait_until("the end of " + line,
                          lambda: mark_out in self.out[out:] and any(mark_err in text for text in self.err[err:]))
        return ([text for text in self.out[out:] if text != mark_out],
                [text for text in self.err[err:] if mark_err not in text])

    def end(self):
        try:
            self.process.stdin.close()
        except BrokenPipeError:
            pass
        code = self.process.wait(checks.PATIENCE_S)
        for thread in self.threads:
            thread.join()
        return code
