"""product.py - downloads, compiles and drives the JVM of a product (Product.java)."""
import glob
import os
import re
import select
import shutil
import subprocess

from help_migration import JAVA, PATIENCE_S
from help_tls import read, write
from support.checks import ROOT, Failure

HERE = os.path.dirname(os.path.abspath(__file__))
LOG4J = '''log4j.rootLogger=WARN,console
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.layout=org.apache.log4j.PatternLayout
log4j.appender.console.layout.ConversionPattern=%d{HH:mm:ss.SSS} %p %c{1} %m%n
'''


def make(target, sources, command):
    """Runs `command`, which fills the directory `target`, unless that is newer than all `sources`."""
    stamp = target + '.done'
    if os.path.exists(stamp) and all(os.path.getmtime(source) < os.path.getmtime(stamp) for source in sources):
        return
    shutil.rmtree(target, ignore_errors=True)
    done = subprocess.run(command, capture_output=True, text=True, timeout=1200, check=False)
    if done.returncode != 0:
        raise Failure(f'{command[0]} could not make {target}:\n{done.stdout[-3000:]}{done.stderr[-3000:]}')
    write(stamp, '')


def prepare(folder):
    """Returns the class path of the product in `folder`. The files are kept in build/products/."""
    place = f'{ROOT}/build/products/{folder}'
    pom = f'{HERE}/{folder}/pom.xml'
    sources = [HERE + '/Product.java', *glob.glob(f'{HERE}/{folder}/*.java')]
    make(place + '/jars', [pom], ['mvn', '-B', '-q', '-f', pom, '-DincludeScope=runtime', f'-DoutputDirectory={place}/jars',
                                  'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies'])
    make(place + '/classes', [pom, *sources], ['javac', *('-J' + option for option in JAVA[1:]), '-proc:none',
                                               '-cp', place + '/jars/*', '-d', place + '/classes', *sources])
    return f'{place}/classes:{place}/jars/*'


class Product:
    """Runs in the current directory, and is killed at the end of the `with` block."""

    def __init__(self, folder, main_class, arguments, flags=()):
        write('log4j.properties', LOG4J)
        command = [*JAVA, '-Xmx512m', '-Dlog4j.configuration=file:log4j.properties', *flags, '-cp', prepare(folder),
                   main_class, *map(str, arguments)]
        with open('product.out', 'wb') as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    @staticmethod
    def log():
        return read('product.out')

    def ask(self, command):
        try:
            self.process.stdin.write(command.encode() + b'\n')
        except BrokenPipeError:
            pass  # reported below
        if not select.select([self.process.stdout], [], [], PATIENCE_S)[0]:
            raise Failure(f'the product did not complete "{command}" within {PATIENCE_S} s')
        reply = self.process.stdout.readline().decode()
        if not reply:
            raise Failure(f'the product exited during "{command}":\n{self.log()[-5000:]}')
        return reply.strip()

    def check(self, violation):
        """Nothing may be lost. After a znode is deleted, the same check must report `violation`."""
        verdict = self.ask('check')
        if verdict != 'ok':
            raise Failure(verdict)
        self.ask('delete')
        verdict = self.ask('check')
        if not re.search(violation, verdict):
            raise Failure(f'the check did not notice a deleted znode; its verdict is: {verdict}')
        print(f'The check passed. After a znode was deleted on purpose, it reported: {verdict}')
