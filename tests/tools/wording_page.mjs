// The part of tests/tools/wording.sh that tests the page's logic, without a browser. Argument: the directory of the recordings.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import vm from 'node:vm'

const scripts = fs.readdirSync('sim/report/view/page').filter(name => /^[1-6].*\.js$/.test(name)).sort()
  .map(name => fs.readFileSync(`sim/report/view/page/${name}`, 'utf8')).join('')
const page = vm.runInThisContext(`${scripts}; ({Run, firstSight, isFault, endsFault, isExpected, SAID})`)
const read = name => JSON.parse(fs.readFileSync(`${process.argv[2]}/${name}.json`, 'utf8'))

function meaning (recording) {
  const run = new page.Run(recording), { words, ...sight } = page.firstSight(run)
  const lines = [...run.kind.keys()].filter(i => run.kind[i] === page.SAID)
  const those = test => lines.filter(i => test(run, i))
  return {
    words,
    others: sight.others.map(i => run.code(i)),
    ends: those(page.endsFault).map(i => run.code(i)),
    events: { sight, faults: those(page.isFault), ends: those(page.endsFault), held: those(page.isExpected) }
  }
}

// The summary of each scrambled run. Where it quotes a sentence of the run, it has nonsense in its place.
const summaries = {
  crash: /^s5, the leader, crashed at .* later s4 took over\./,
  leaders: /^Violation at .*: s3 xyzzy/,
  generals: /^g1 orders g2 and g4 to attack and g3 to retreat\. g2, g3 and g4 xyzzy/,
  stop: /^s3, the leader, was stopped at /,
  forged: /^s3 xyzzy\d+ at /,
  failed: /^Expectation failed at /,
  stuck: /^No progress: .* \(when s1 is down\)\.$/
}
for (const [name, summary] of Object.entries(summaries)) {
  const scrambled = meaning(read(`${name}.scrambled`))
  assert.deepEqual(scrambled.events, meaning(read(name)).events, `${name}: the page depends on the wording`)
  assert.match(scrambled.words, summary)
}
assert.deepEqual(meaning(read('leaders.scrambled')).others, ['current-epoch'])
assert.deepEqual(meaning(read('stop.scrambled')).ends, ['sim.no-effect', 'sim.fault', 'sim.fault-end'])

// A guest that was written for release 0.2 gives no codes, and gets the same page.
const uncoded = read('generals')
for (const event of uncoded.events.filter(([kind, , , , , , code]) => kind === page.SAID && !uncoded.strings[code].startsWith('sim.'))) {
  event[6] = event[7] = 0
}
assert.deepEqual(meaning(uncoded), meaning(read('generals')))
console.log('wording: the tour, the demo and the page do not depend on sentences')
