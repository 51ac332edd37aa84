#!/usr/bin/env python3
"""Builds the guest malachite-planted on a patched copy of the library, and prints its path.

The copy has fixes for the known bugs of version 0.5.0, so that it is clean with bug=none. The option `bug` of the
`cluster` line brings one of them back, or enables a deliberate bug. The copy is made in cargo's target directory.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
PREFIX = "informalsystems-malachitebft-core-"

# A patch has a crate, a file in its src/, a text that occurs there exactly once, and the replacement of that text.
# In the replacement, OLD is the text, and BUG is true while the bug is enabled.
Patch = tuple[str, str, str, str]

# Later releases of Malachite have both fixes.
FIXES: dict[str, list[Patch]] = {
    # A polka certificate supports only a proposal for the same value.
    "polka-unmatched": [
        ("driver", "mux.rs", f"cert.round == proposal.{name}()",
          "OLD && (BUG || cert.value_id == proposal.value().id())")
        for name in ("round", "pol_round")],
    # The same two votes are evidence only once.
    "evidence-repeated": [
        ("votekeeper", "evidence.rs", "evidence.push((existing, vote));",
         "if BUG || !evidence.iter().any(|pair| pair.0 == existing && pair.1 == vote) { OLD }")],
}

BUGS: dict[str, Patch] = {
    "majority-quorum": (
        "types", "threshold.rs", "quorum: ThresholdParam::TWO_F_PLUS_ONE",
        "quorum: if BUG { ThresholdParam::new(1, 2) } else { ThresholdParam::TWO_F_PLUS_ONE }"),
    "lock-forgotten": (
        "state-machine", "state.rs", "locked: Some(RoundValue::new(value, self.round))", "OLD.filter(|_| !BUG)"),
    "commit-unverified": (
        "types", "signing.rs", "!self.verify_signed_vote(&vote, &commit_sig.signature", "!BUG && OLD"),
    "signer-repeated": (
        "types", "signing.rs", "let validator_address = &commit_sig.address;",
        "OLD if BUG { seen_validators.clear(); }"),
    "validity-ignored": ("types", "proposal.rs", "self == Validity::Valid", "BUG || OLD"),
}

SWITCH = """
/// The switch for the deliberate bugs. All processes of a world select the same one.
#[allow(missing_docs)]
pub mod planted {
    use core::sync::atomic::{AtomicUsize, Ordering::Relaxed};
    pub const BUGS: &[&str] = &NAMES;
    static SELECTED: AtomicUsize = AtomicUsize::new(usize::MAX);
    pub fn select(name: &str) {
        SELECTED.store(BUGS.iter().position(|bug| *bug == name).unwrap_or(usize::MAX), Relaxed);
    }
    pub fn enabled(index: usize) -> bool {
        SELECTED.load(Relaxed) == index
    }
}
""".replace("NAMES", json.dumps([*BUGS, *FIXES]))


def cargo(directory: Path, *words: str) -> str:
    result = subprocess.run(["cargo", *words], cwd=directory, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode != 0:
        sys.exit(f"plant.py: cargo {words[0]} failed in {directory}")
    return result.stdout


def read_package(source: Path, target: str) -> dict[str, str]:
    paths = [source / "Cargo.toml", *source.glob("src/**/*.rs")]
    return {f"{target}/{path.relative_to(source)}": path.read_text(encoding="utf-8") for path in paths}


def substitute(files: dict[str, str], name: str, old: str, new: str) -> None:
    count = files[name].count(old)
    if count != 1:
        sys.exit(f"plant.py: {name} contains `{old}` {count} times instead of once; update the patch")
    files[name] = files[name].replace(old, new.replace("OLD", old))


def patch_library(files: dict[str, str]) -> None:
    files["types/src/lib.rs"] += SWITCH
    for index, patches in enumerate([*([patch] for patch in BUGS.values()), *FIXES.values()]):
        for crate, name, old, new in patches:
            root = "crate" if crate == "types" else "malachitebft_core_types"
            substitute(files, f"{crate}/src/{name}", old, new.replace("BUG", f"{root}::planted::enabled({index})"))


def main() -> None:
    metadata = json.loads(cargo(HERE, "metadata", "--quiet", "--locked", "--format-version", "1"))
    sources = {package["name"]: Path(package["manifest_path"]).parent for package in metadata["packages"]}
    target = Path(metadata["target_directory"])
    copy = target / "malachite-planted"

    files = read_package(HERE, "guest")
    files["guest/Cargo.lock"] = (HERE / "Cargo.lock").read_text(encoding="utf-8")
    substitute(files, "guest/Cargo.toml", 'name = "malachite"', 'name = "malachite-planted"')
    sdk = json.dumps(str(sources["terrarium-sim"]), ensure_ascii=False)
    substitute(files, "guest/Cargo.toml", '"../../sdk/rust"', sdk)
    files["guest/Cargo.toml"] += "\n[workspace]\n\n[patch.crates-io]\n"
    for crate in ("types", "state-machine", "votekeeper", "driver"):
        files.update(read_package(sources[PREFIX + crate], crate))
        files["guest/Cargo.toml"] += f'{PREFIX}{crate} = {{ path = "../{crate}" }}\n'
        files[f"{crate}/Cargo.toml"] += '\n[lints.rust.warnings]\nlevel = "allow"\n'
    patch_library(files)

    # Files that are up to date keep their times, so that cargo does not compile them again.
    for name, text in files.items():
        path = copy / name
        if not path.exists() or path.read_text(encoding="utf-8") != text:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
    os.environ["CARGO_TARGET_DIR"] = str(target)
    cargo(copy / "guest", "build", "--quiet", "--offline", "--features", "planted")
    print(target / "debug" / "malachite-planted")


if __name__ == "__main__":
    main()
