"""Builds the servers, with or without a bug. Each build is cached under a hash of its inputs."""
import fcntl
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import zipapp
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from catalogue import HERE, ROOT, BenchmarkError, Bug, Edit, Releases

EXAMPLE = ROOT / "examples/hashicorp-raft"
COMETBFT = ROOT / "examples/cometbft"
CLIENT = HERE / "held-out/systems/client.py"
JVM_OPTIONS = "-Xmx256m -XX:+UseSerialGC -XX:-UsePerfData -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=30"


def run_tool(*command: str | Path, folder: Path = ROOT) -> str:
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, env=os.environ | {"CGO_ENABLED": "0"})
    if done.returncode != 0:
        raise BenchmarkError(f"{command[0]} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def write_overlay(module: Path, edits: tuple[Edit, ...], folder: Path) -> Path:
    """Writes edited copies of the module's files to the folder, and returns the file for `go build -overlay`."""
    copies: dict[str, str] = {}
    for edit in edits:
        original = module / edit.file.replace("raft/", "vendor/github.com/hashicorp/raft/")
        copy = folder / edit.file.replace("/", "-")
        copy.write_text(edit.apply((copy if copy.exists() else original).read_text()))
        copies[str(original)] = str(copy)
    overlay = folder / "overlay.json"
    overlay.write_text(json.dumps({"Replace": copies}))
    return overlay


def build_go(module: Path, package: str, edits: tuple[Edit, ...], output: Path) -> None:
    """`module` must be a copy, because Go refuses an overlay for files in its module cache."""
    with tempfile.TemporaryDirectory() as scratch:
        run_tool("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", output,
                 "-overlay", write_overlay(module, edits, Path(scratch)), package, folder=module)


def build_with_release(sources: Path, system: str, releases: Releases, version: str, output: Path) -> None:
    """Builds the server around one version of a library. `sources` must be a copy, because its manifest changes."""
    package = releases.package
    if releases.installer == "go":
        run_tool("go", "get", f"{package}@v{version}", folder=sources)
        build_go(sources, f"./{system}", (), output)
    elif releases.installer == "cargo":
        run_tool("cargo", "add", f"{package}@={version}", folder=sources)
        run_tool("cargo", "build", "--release", "--target-dir", "target", folder=sources)
        shutil.copy(sources / "target/release/server", output)
    else:
        run_tool(sys.executable, "-m", "pip", "install", "--no-compile", "--target", sources, f"{package}=={version}")
        # Without bytecode in the archive, each start of a server would compile the library.
        run_tool(sys.executable, "-m", "compileall", "-b", "--invalidation-mode", "unchecked-hash", ".", folder=sources)
        zipapp.create_archive(sources, output, sys.executable, f"{system}_server:main")


def build_jars(sources: list[Path], package: str, version: str, folder: Path) -> None:
    """Puts a library, its dependencies and server.jar into the folder. The first source is the POM."""
    group, artifact = package.split(":")
    run_tool("mvn", "-B", "-q", "-f", sources[0], "dependency:copy-dependencies", f"-DoutputDirectory={folder}",
             f"-Dgroup={group}", f"-Dartifact={artifact}", f"-Drelease={version}",
             "-DexcludeGroupIds=org.apache.logging.log4j")
    with tempfile.TemporaryDirectory() as classes:
        run_tool("javac", "-proc:none", "-cp", f"{folder}/*", "-d", classes, *sources[1:])
        run_tool("jar", "cf", folder / "server.jar", "-C", classes, ".")


def archive_classes(simulator: Path, scenario: Path, class_path: str, archive: Path) -> None:
    """Archives the classes that the busiest node loads in a short run (docs/understand/verdicts.md)."""
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        shutil.copy(CLIENT, folder)
        (folder / "start.scn").write_text(scenario.read_text() + "workload clients=3 every=300ms\nrun 8s\n")
        server = f' {JVM_OPTIONS} -XX:DumpLoadedClassList={{data}}/classes -cp "{class_path}" Server '
        (folder / "programs").write_text(scenario.with_suffix(".programs").read_text().replace(" {server} ", server))
        # The run has no fault, so it cannot test the `survives=` of the scenario.
        run_tool(simulator, "sim", "run", "start.scn", "--programs", "programs", "--keep", "start", "--no-strict",
                 folder=folder)
        classes = max(folder.glob("start/files/*/classes"), key=lambda path: path.stat().st_size)
        run_tool("java", "-Xshare:dump", f"-XX:SharedClassListFile={classes}", f"-XX:SharedArchiveFile={archive}",
                 "-cp", class_path)


@dataclass(frozen=True)
class Binaries:
    build: Path
    cache: Path

    def programs(self, bug: Bug, *, buggy: bool) -> Path:
        """Returns the file for --programs, which starts the servers with or without the bug."""
        system, template = bug.system, bug.scenario.with_suffix(".programs")
        text = template.read_text()
        text = text.replace(" none\n", f" {bug.option}\n") if buggy and bug.option else text
        if bug.releases and bug.releases.installer == "maven":
            text = text.replace(" {server} ", f" {self.jvm_server(bug.scenario, bug.releases, buggy)} ")
            files = [CLIENT]
        elif bug.releases:
            files = [self.released_server(template.parent, system, bug.releases, buggy), CLIENT]
        elif system == "raft":
            files = [self.raft_store(bug.edits if buggy else ())]
        elif system == "cometbft":
            files = [self.cometbft(bug.edits if buggy else ()), COMETBFT / "node.sh"]
        elif system == "pbft":
            files = [self.c_program("pbft_server", "pbft_server", "examples/libguest_pbft.a", "libbase.a")]
        elif system == "store":
            files = [self.c_program("store", "store"), CLIENT]
        else:
            libraries = [f"lib{name}.a" for name in ("client", "kerberos", "protocol", "tree", "base")]
            files = [self.terrarium_server(bug.patch if buggy else ""),
                     self.c_program("kv_client", "client", *libraries)]

        def assemble(folder: Path) -> None:
            (folder / template.name).write_text(text)
            for file in files:
                shutil.copy(file, folder)
            if system == "cometbft":
                shutil.copytree(self.cometbft_keys(), folder / "found/keys")

        return self.cached(files, assemble, text) / template.name

    def cached(self, inputs: list[Path], fill: Callable[[Path], None], variant: str = "") -> Path:
        """Returns the folder for these inputs, which `fill` fills once. Its name does not reveal the bug."""
        digest = hashlib.sha256(variant.encode())
        for path in inputs:
            digest.update(path.read_bytes())
        folder = self.cache / digest.hexdigest()[:16]
        folder.mkdir(parents=True, exist_ok=True)
        with (folder / ".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not (folder / "files").exists():
                with tempfile.TemporaryDirectory(dir=folder) as scratch:
                    partial = Path(scratch, "files")
                    partial.mkdir()
                    fill(partial)
                    partial.rename(folder / "files")
        return folder / "files"

    def released_server(self, systems: Path, system: str, releases: Releases, buggy: bool) -> Path:
        sources = systems / releases.installer
        version = releases.buggy if buggy else releases.fixed

        def compile_server(folder: Path) -> None:
            with tempfile.TemporaryDirectory() as scratch:
                shutil.copytree(sources, scratch, dirs_exist_ok=True)
                build_with_release(Path(scratch), system, releases, version, folder / "server")

        files = sorted(path for path in sources.rglob("*") if path.is_file())
        return self.cached(files, compile_server, f"{releases.package}@{version}") / "server"

    def jvm_server(self, scenario: Path, releases: Releases, buggy: bool) -> str:
        """Returns the arguments of `java`. An archive names its jars, so they stay in their own folder."""
        version = releases.buggy if buggy else releases.fixed
        artifact = releases.package.partition(":")[2]
        sources = [scenario.parent / "maven" / name for name in ("pom.xml", "Kv.java", f"{artifact}/Server.java")]
        jars = self.cached(sources, lambda folder: build_jars(sources, releases.package, version, folder), version)
        class_path = ":".join(map(str, sorted(jars.glob("*.jar"))))

        def archive(folder: Path) -> None:
            archive_classes(self.build / "terrarium", scenario, class_path, folder / "classes.jsa")

        classes = self.cached([], archive, class_path + run_tool("java", "--version")) / "classes.jsa"
        return f'{JVM_OPTIONS} -Xshare:on "-XX:SharedArchiveFile={classes}" -cp "{class_path}" Server'

    def raft_store(self, edits: tuple[Edit, ...]) -> Path:
        sources = [*sorted(EXAMPLE.glob("*.go")), EXAMPLE / "go.mod", EXAMPLE / "go.sum"]

        def vendor(folder: Path) -> None:
            for source in sources:
                shutil.copy(source, folder)
            run_tool("go", "mod", "vendor", folder=folder)

        def compile_store(folder: Path) -> None:
            build_go(self.cached(sources, vendor), ".", edits, folder / "raftkv")

        return self.cached(sources, compile_store, repr(edits)) / "raftkv"

    def cometbft(self, edits: tuple[Edit, ...]) -> Path:
        makefile = (COMETBFT / "Makefile").read_text()
        release = "@".join(re.findall(r"^(?:MODULE|VERSION) = (\S+)", makefile, re.MULTILINE))

        def download(folder: Path) -> None:
            source = json.loads(run_tool("go", "mod", "download", "-json", release))["Dir"]
            run_tool("cp", "-r", "--no-preserve=mode", f"{source}/.", folder)

        def compile_validator(folder: Path) -> None:
            build_go(self.cached([], download, release), "./cmd/cometbft", edits, folder / "cometbft")

        return self.cached([], compile_validator, release + repr(edits)) / "cometbft"

    def cometbft_keys(self) -> Path:
        """The keys are random, and decide the order of the proposers. All builds share them."""
        validator = self.cometbft(())

        def generate(folder: Path) -> None:
            (folder / validator.name).symlink_to(validator)
            run_tool("make", "-f", COMETBFT / "Makefile", "found/keys", folder=folder)

        return self.cached([validator], generate) / "found/keys"

    def terrarium_server(self, patch: str) -> Path:
        checkout, unchanged = self.build.parent, self.build / "terrarium"

        def copy(folder: Path) -> None:
            shutil.copy(unchanged, folder / "server")

        def mutate(folder: Path) -> None:
            with tempfile.TemporaryDirectory() as scratch:
                run_tool(checkout / "tools/mutant_build", checkout / patch, scratch)
                shutil.copy(Path(scratch, "terrarium"), folder / "server")

        if patch:
            return self.cached([unchanged, checkout / patch], mutate) / "server"
        return self.cached([unchanged], copy) / "server"

    def c_program(self, source: str, name: str, *libraries: str) -> Path:
        inputs = [HERE / f"systems/{source}.c", *(self.build / library for library in libraries)]

        def compile_program(folder: Path) -> None:
            run_tool("cc", "-O2", "-fno-lto", "-pthread", "-I", self.build.parent, "-o", folder / name, *inputs)

        return self.cached(inputs, compile_program) / name
