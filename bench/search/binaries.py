"""Builds the servers, with or without a bug. Each build is cached under a hash of its inputs."""
import fcntl
import hashlib
import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from catalogue import HERE, ROOT, BenchmarkError, Bug, Edit

EXAMPLE = ROOT / "examples/hashicorp-raft"
GO = ROOT / "tools/recent_go"


def run_tool(*command: str | Path, folder: Path = ROOT) -> None:
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, env=os.environ | {"CGO_ENABLED": "0"})
    if done.returncode != 0:
        raise BenchmarkError(f"{command[0]} failed:\n{done.stdout}{done.stderr}")


def write_overlay(module: Path, edits: tuple[Edit, ...], folder: Path) -> Path:
    """Writes edited copies of the module's files to the folder, and returns the file for `go build -overlay`."""
    copies: dict[str, str] = {}
    for edit in edits:
        original = module / edit.file.replace("raft/", "vendor/github.com/hashicorp/raft/")
        copy = folder / edit.file.replace("/", "-")
        text = (copy if copy.exists() else original).read_text()
        if text.count(edit.old) != edit.count:
            raise BenchmarkError(f"{edit.file} has {edit.old!r} {text.count(edit.old)} times, not {edit.count}")
        copy.write_text(text.replace(edit.old, edit.new))
        copies[str(original)] = str(copy)
    overlay = folder / "overlay.json"
    overlay.write_text(json.dumps({"Replace": copies}))
    return overlay


@dataclass(frozen=True)
class Binaries:
    build: Path
    cache: Path

    def programs(self, system: str, bug: Bug | None = None) -> Path:
        """Returns the file for --programs. Without a bug, it starts the unchanged servers."""
        template = HERE / f"systems/{system}.programs"
        if system == "raft":
            files = [template, self.raft_store(bug.edits if bug else ())]
        else:
            files = [template, self.terrarium_server(bug.patch if bug else ""), self.terrarium_client()]

        def assemble(folder: Path) -> None:
            shutil.copy(template, folder)
            for binary in files[1:]:
                (folder / binary.name).hardlink_to(binary)

        return self.cached(files, assemble) / template.name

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

    def raft_store(self, edits: tuple[Edit, ...]) -> Path:
        sources = [*sorted(EXAMPLE.glob("*.go")), EXAMPLE / "go.mod", EXAMPLE / "go.sum"]

        # Go refuses an overlay for files in its module cache.
        def vendor(folder: Path) -> None:
            for source in sources:
                shutil.copy(source, folder)
            run_tool(GO, "mod", "vendor", folder=folder)

        def compile_store(folder: Path) -> None:
            module = self.cached(sources, vendor)
            with tempfile.TemporaryDirectory() as scratch:
                run_tool(GO, "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", folder / "raftkv",
                         "-overlay", write_overlay(module, edits, Path(scratch)), folder=module)

        return self.cached(sources, compile_store, repr(edits)) / "raftkv"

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

    def terrarium_client(self) -> Path:
        libraries = [self.build / f"lib{name}.a" for name in ("client", "kerberos", "protocol", "tree", "base")]
        inputs = [HERE / "systems/kv_client.c", *libraries]

        def compile_client(folder: Path) -> None:
            run_tool("cc", "-O2", "-fno-lto", "-pthread", "-I", self.build.parent, "-o", folder / "client", *inputs)

        return self.cached(inputs, compile_client) / "client"
