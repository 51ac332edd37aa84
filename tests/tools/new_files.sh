#!/bin/sh
# tools/lint finds a mistake in a new file of each language, in a folder that no list names. usage: new_files.sh LINT
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
source=$(realpath "$(dirname "$1")/..")
make_work
mkdir -p "$work/clone/build" "$work/clone/new" "$work/clone/sdk/java" || exit 70
(cd "$source" && cp -r --parents tools/lint tools/lint_exempt.txt .clang-format ruff.toml mypy.ini .gitignore sdk/go/bundle.sh \
    sdk/go/terrasim "$work/clone") || exit 70
cd "$work/clone" || exit 70
git init -q
git -c user.name=test -c user.email=test@terrarium.invalid commit -q --allow-empty -m release
ln -s "$source/build/eslint" build/
echo 'class Sdk {}' >sdk/java/Sdk.java

finds() { # LINT FILE MESSAGE TEXT
    printf '%b\n' "$4" >"new/$2"
    # As in the gate, the second argument is an earlier commit.
    tools/lint "$1" HEAD >"$work/out" 2>&1 && complain "tools/lint $1 accepts $2"
    { grep -q "new/$2" "$work/out" && grep -q "$3" "$work/out"; } || complain "tools/lint $1 misses the mistake in $2: $(cat "$work/out")"
    rm "new/$2"
}

finds format a.c clang-format 'int  x;'
finds shell a.sh SC2086 '#!/bin/sh\necho $1'
finds shell script SC2086 '#!/usr/bin/env bash\necho $1'
finds python a.py F401 'import os'
finds python script F401 '#!/usr/bin/env -S python3 -B\nimport os'
finds types a.py no-untyped-def 'def f(x):\n    return x'
finds javascript a.mjs no-undef 'missing();'
finds javascript a.js no-dupe-keys 'var a = { b: 1, b: 2 };'
finds go a.go self-assignment 'package main\n\nfunc main() {\n\tx := 1\n\tx = x\n}'
finds rust a.rs needless.return 'fn main() {\n    return;\n}'
finds java A.java rawtypes 'class A { java.util.List list; }'
exit $failed
