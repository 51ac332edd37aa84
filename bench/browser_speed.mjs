// How fast the module for web pages is beside the program: browser_speed.mjs PROGRAM MODULE. Both play the same world in turns, and
// the median of the ratios must be a sixth or better.
import { spawnSync } from 'node:child_process'
import fs from 'node:fs'
import { load } from '../tests/browser/simulator.mjs'

const [program, module] = process.argv.slice(2)
const file = 'bench/ensemble_failover.scn'
const text = fs.readFileSync(file, 'utf8')
const play = load(module)
const ratios = []

play(text, 1) // compiled by then
for (let seed = 2; seed <= 10; seed++) {
  const output = spawnSync(program, ['sim', 'run', '--json', '--seeds', `1..${seed}`, file], { encoding: 'utf8' }).stdout
  const run = output.split('\n').filter((line) => line.includes('"fingerprint"')).map((line) => JSON.parse(line)).pop()
  const start = performance.now()
  const found = play(text, seed)
  const seconds = (performance.now() - start) / 1000

  if (found.fingerprint !== run.fingerprint) throw new Error(`seed ${seed}: another run`)
  console.log(`seed ${seed}: ${run.events} events, natively ${(run.events / run.wall_seconds / 1e6).toFixed(2)} million a second, here ${(run.events / seconds / 1e6).toFixed(2)}`)
  ratios.push(run.wall_seconds / seconds)
}
ratios.sort((a, b) => a - b)
const median = ratios[ratios.length >> 1]
console.log(`${median.toFixed(2)} of the native speed`)
process.exit(median >= 1 / 6 ? 0 : 1)
