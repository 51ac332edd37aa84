#!/bin/sh
# terrarium-server has the operator's commands without the simulator, and passes all others to the complete program.
# usage: small_program.sh BUILD-DIRECTORY SOURCE-DIRECTORY
set -u
# shellcheck source=tests/support/lib.sh
. "$(dirname "$0")/../support/lib.sh"
build=$(realpath "$1")
source=$(realpath "$2")
make_work
cd "$work" || exit 70
mkdir -p prefix/bin prefix/libexec/terrarium prefix/share/terrarium
small=$work/prefix/bin/terrarium
complete=$work/prefix/libexec/terrarium/terrarium
cp "$build/terrarium-server" "$small" || exit 1

same() { # PROGRAM WORD...: the output and the exit code are those of build/terrarium
    program=$1
    shift
    { "$program" "$@"; echo "exit code $?"; } >got 2>&1 </dev/null
    { "$build/terrarium" "$@"; echo "exit code $?"; } >wanted 2>&1 </dev/null
    cmp -s got wanted || complain "$program $*: $(diff wanted got | head -n 5)"
}

# --- alone ---
nm -D "$small" >imports || fail 'nm cannot read the program'
! grep -E ' (ptrace|mount|unshare|setns)(@|$)' imports || complain 'the server contains code of the tracer'
"$build/terrarium" --help | sed -n 's/^  \([a-z][a-z-]*\)  .*/\1/p' | grep -vx -e test-server -e incident >commands
[ "$(wc -l <commands)" -ge 11 ] || complain "--help names only: $(cat commands)"
while read -r command; do
    same "$small" "$command" --help
    same "$small" help "$command"
done <commands
same "$small" --version
for words in sim 'sim run x.scn' 'help sim fuzz' test-server 'help test-server' 'incident logs'; do
    # shellcheck disable=SC2086
    expect_output 2 'needs the simulator.*install the package terrarium' "$small" $words
done
expect_output 0 'install the package terrarium' "$small" --help
! grep -q 'sim run' "$test_output" || complain 'the help has an example that cannot run'
expect_output 2 'nearest: "server"' "$small" servre
truncate -s 65M large.cfg
same "$small" server --check large.cfg

# --- with the simulator ---
cp "$build/terrarium" "$complete"
ln -s "$source/scenarios" prefix/share/terrarium/scenarios
mkdir prefix/share/terrarium/new
cp -rL "$source"/examples/lease/c "$source"/examples/lease/protocol "$source"/examples/lease/servers prefix/share/terrarium/new/
ln -s "$small" link
printf 'cluster zookeeper voters=1\nclient c1\nwithin 5s expect connected c1\n' >one.scn
for program in "$small" ./link "$build/terrarium-server"; do
    same "$program"
    same "$program" --help
    same "$program" fuzz
    same "$program" test-server --help
    same "$program" sim explain one.scn
    expect_output 0 fingerprint "$program" sim run failover/after_quorum_logged --quiet
done
expect_exit 0 "$small" sim new mine --lang c

# `servers=binary` tests the program that operators run, so it notices if that is broken.
if "$build/terrarium" sim run one.scn --program servers=binary >/dev/null 2>&1; then
    expect_exit 0 "$small" sim run one.scn --program servers=binary
    rm "$small"
    printf '#!/bin/sh\necho the small program\n' >"$small"
    chmod +x "$small"
    "$complete" sim run one.scn --program servers=binary 2>&1 | grep -q 'the small program' || complain 'servers=binary does not run bin/terrarium'
    mkdir prefix/copy
    cp "$complete" prefix/copy/
    expect_exit 0 prefix/copy/terrarium sim run one.scn --program servers=binary # ../bin/terrarium is not its server
    cp "$build/terrarium-server" "$small"
else
    echo 'skipped: servers=binary, because unmodified programs cannot run here'
fi

chmod -x "$complete"
expect_output 2 'libexec/terrarium/terrarium: Permission denied' "$small" sim list
exit $failed
