#!/bin/sh
# `--view` of sim run, sim shrink and sim fuzz: what is written, when nothing is, and that watching changes nothing.
# usage: view.sh PROGRAM SOURCE_DIR
# shellcheck source=tests/cli/help_sim.sh
. "$(dirname "$0")/help_sim.sh"

file=$source/scenarios/failover/two_in_a_row.scn
expect 0 'holds' run "$file" --view one.html
# The builds with sanitizers have no simulator for pages, and the release build has one.
if [ "$(sed -n '/id="simulator">$/,/^<\/script>/p' one.html | wc -c)" -gt 10000 ]; then
    ! grep -q WebAssembly out || complain 'a page has the simulator, but the program warns that it is missing'
else
    grep -q 'without the WebAssembly simulator' out || complain 'a page lacks the simulator, but the program does not warn'
fi
unpack one.html >one.json
expect 0 'holds' run --quiet "$file" --view two.json
cmp one.json two.json || complain 'two runs have different recordings'
expect 0 "fingerprint $(sed -n 's/^"fingerprint":"\(.*\)",$/\1/p' one.json)" run --quiet "$file"
for kind in 0 1 2 3 4 5 6 8; do
    grep -q "^\[$kind," one.json || complain "no event of kind $kind"
done

# A message of a liar says what its receiver reads.
expect 0 '' run --quiet "$source/scenarios/byzantine/boasts_of_its_history.scn" --view lies.json
grep -q '"leader=s3 zxid=1:16 ' lies.json || complain "no vote with the zxid of the lie"

# Names that would end the element they stand in, or the text.
cat >nasty.scn <<'END'
cluster zookeeper voters=1
client c1
when connected c1
at +0 c1 create "/<"
at +100ms c1 create "/</script>\"'&" "</script>\x01\xff"
run 1s
END
expect 0 'holds' run --quiet nasty.scn --view nasty.html
[ "$(grep -c 'id="run"' nasty.html)" = 1 ] || complain 'the page has no element for the recording, or several'
unpack nasty.html | python3 -c '
import json, sys
strings = json.load(sys.stdin)["strings"]
assert any(s.startswith("tree /</script>") for s in strings), strings' >out 2>&1 || complain 'a name is lost'

# A violation, as it is and as small as it gets; findings.
grep -v '^must' "$source/scenarios/failover/lying_disks.scn" >lost.scn
expect 1 'VIOLATED' run lost.scn --view lost.json
grep -q '^"finding":{"check":"recovery"' lost.json || complain 'the violation is missing'
expect 0 'violates recovery' shrink lost.scn -o small.scn --view small.html
unpack small.html | grep -q '^"finding":{"check":"recovery"' || complain 'the page of the smallest file shows no violation'
unpack small.html | grep -q '"text":"# Shrunk from lost.scn' || complain 'the page has another text than the file'

# This world crashes t2 after each message. Shrinking must not try restarts without a delay, which take minutes.
expect 0 'lines of [0-9]* left.* violates atomic' shrink "$source/tests/cli/crash_storm.scn" -o storm.scn

# Of many seeds the first that fails, whatever is printed.
grep -v '^must' "$source/scenarios/guests/canary/paxos_world_forgets_promise.scn" >paxos.scn
for quiet in '' --quiet --json; do
    rm -f seeds.json
    # shellcheck disable=SC2086
    expect 1 'VIOLATED' run $quiet paxos.scn --seeds 2689..2691 --view seeds.json
    grep -q '^"finding":{"check":"agreement"' seeds.json || complain "--seeds $quiet: no page of the first that fails"
done
expect 0 'no seed failed, so no page was written' run "$file" --seeds 1..2 --view x.html

# likely.sh tests the estimate of when a violation became likely. Its code also runs here, for the builds with sanitizers.
expect 1 'of 4 continuations fail in the same way' run paxos.scn --seed 2690 --copies 4 --jobs 2 --view likely.json
expect 1 'VIOLATED' run paxos.scn --seed 2690 --copies 0 --view none.json
! grep -q -e likely none.json out || complain 'copies were played all the same'
expect 2 'copies requires --view' run paxos.scn --seed 2690 --copies 5

# The simulator within the page: one for this protocol, or none.
printf '\0asm\1\0\0\0' >own.wasm
expect 0 'holds' run --quiet nasty.scn --view own.html --simulator own.wasm
sed -n '/id="simulator">$/,/^<\/script>/p' own.html | sed '1d;$d' | base64 -d | gzip -dc | cmp - own.wasm || complain 'the page has another module'
expect 2 'not a WebAssembly module' run nasty.scn --view own.html --simulator nasty.scn
expect 2 'simulator requires --view' run nasty.scn --simulator own.wasm

expect 2 'ends in .html' run "$file" --view x.png
expect 2 'a single run' run "$file" "$file" --view x.html
expect 2 'requires --save' fuzz --seeds 1..2 --view
[ ! -e x.html ] || complain 'a page was written for nothing'

[ $failed = 0 ] && echo 'view: pages have the whole run in them'
exit $failed
