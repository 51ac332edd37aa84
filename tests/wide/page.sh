#!/bin/sh
# The page of `sim run --view` in a real browser: page.sh [DIRECTORY for screenshots]
# Needs node and Chromium (Debian: apt-get install chromium nodejs npm), or another browser of that kind in CHROMIUM.
set -u
cd "$(dirname "$0")/../.." || exit 70
TERRARIUM=$(realpath "${TERRARIUM:-build/terrarium}")
CHROMIUM=${CHROMIUM:-$(command -v chromium || command -v google-chrome || command -v chromium-browser)}
place=$PWD/build/wide/page
mkdir -p "$place" || exit 1
pictures=$(realpath -m "${1:-$place}")
if [ -z "$CHROMIUM" ]; then
    echo 'page: no Chromium on the PATH: apt-get install chromium, or name one in CHROMIUM'
    exit 1
fi
tests/wide/fetch_playwright.sh || exit 1
cp tests/wide/page.mjs tests/wide/page_cluster.mjs tests/wide/page_facts.mjs "$place/"

echo 'types:'
"$place/node_modules/.bin/tsc" --allowJs --checkJs --noEmit --strict --target es2022 --lib es2023,dom,dom.iterable sim/report/view/page/*.js || exit 1

# A run of each kind, and one with more than 100,000 events.
view() {
    name=$1
    shift
    "$TERRARIUM" sim run -q "$@" --view "$place/$name.html" >"$place/$name.out" 2>&1
    [ -s "$place/$name.html" ] || { cat "$place/$name.out"; exit 1; }
}
view failover scenarios/failover/after_quorum_logged.scn
view leaders scenarios/byzantine/canary/two_leaders.scn
view generals scenarios/guests/generals_om1_commander.scn
cat >"$place/markup.scn" <<'END_OF_SCENARIO'
# <b>Markup</b> in a scenario is text like any other.
cluster zookeeper voters=3
client c1
when connected c1
at +1ms c1 create /a "<img src=x onerror=alert(1)>" as w1
within 1s expect w1 is acknowledged
END_OF_SCENARIO
view markup "$place/markup.scn"
printf '%s\n' 'cluster programs nodes=2' 'run 200ms' >"$place/contents.scn"
view contents "$place/contents.scn" --program 'node=python3 -IS tests/programs/clients/talker.py {name}'
view partition scenarios/cap/minority_leader.scn
view lock scenarios/recipes/lock_taken_twice.scn
view registry scenarios/recipes/registry.scn
view paxos scenarios/guests/paxos_proposer_dies.scn
# scenario NAME LINE...
scenario() {
    title=$1
    shift
    printf '%s\n' "$@" >"$place/$title.scn"
    view "$title" "$place/$title.scn"
}
scenario one-way 'cluster zookeeper voters=3' 'client c1 servers=s1' 'when connected c1' 'at +1ms c1 create /a "old"' \
    'at +50ms c1 multi "delete /a; create /a new"' 'at +50ms cut s1 -> s3 for 1s' 'at +1ms c1 set /a "slow" as w1' 'within 5s expect w1 is acknowledged'
scenario altered 'cluster zookeeper voters=3' 'byz s3 on LEADERINFO set epoch 7 to s1' 'run 1s'
scenario twins 'cluster paxos' 'twin p2' 'at 1ms p1 propose "blue"' 'run 100ms'
scenario late 'cluster zookeeper voters=3' 'client c1' 'every 100ms c1 exists /' 'at 2s crash leader for 1s' 'at 30s' 'within 1s expect s1 is down'
quick='cluster zookeeper voters=3 tick=200ms'
scenario blink "$quick" 'when leader ready as L' 'at +100ms pause L for 50ms' 'run 2s'
scenario freeze "$quick" 'when leader ready as L' 'at +100ms pause L for 3s' 'run 4s'
scenario bystander "$quick" 'client c1' 'at 500ms isolate s3' 'at 700ms pause c1 for 10ms' 'at 900ms pause s1 for 5ms' 'run 4s'
scenario unknown "$quick" 'client c1' 'at 300ms pause c1 for 10ms' 'at 400ms pause s3 for 5ms' 'at 500ms s3 hand-over' 'run 2s'
scenario double 'cluster zookeeper voters=3 twin=1' 'run 300ms'
view seeded scenarios/failover/after_quorum_logged.scn --seed 7
scenario crowd 'cluster zookeeper voters=9' 'client c1' 'client c2' 'client c3' 'client c4' 'client c5' 'client c6' 'client c7' 'run 300ms'
"$TERRARIUM" sim run -q scenarios/guests/paxos_proposer_dies.scn --view "$place/bare.json" >/dev/null
sh sim/report/view/page/join.sh "$place/bare.json" >"$place/bare.html" # without the simulator
view large tests/wide/page_large.scn
TERRARIUM=$TERRARIUM CHROMIUM=$CHROMIUM PICTURES=$pictures node "$place/page.mjs" "$place" || exit 1
echo "screenshots: $pictures"
