// What tests/wide/page.sh does in the browser: each check is a sentence, and says what it saw when it does not hold.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { chromium } from 'playwright-core'
import { clusterParts } from './page_cluster.mjs'
import { factParts } from './page_facts.mjs'

const place = process.argv[2], pictures = process.env.PICTURES ?? place
mkdirSync(pictures, { recursive: true })
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM,
  args: ['--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run']
})
let failed = 0

function check (sentence, holds, seen = '') {
  console.log(`${holds ? 'ok    ' : 'FAILED'} ${sentence}${holds ? '' : `: ${seen}`}`)
  failed += holds ? 0 : 1
}

// A page that has said something on its console, or asked for anything but itself, has failed.
async function open (name, { width = 1280, height = 900, colorScheme = 'light', reducedMotion = 'no-preference', hash = '' } = {}) {
  const page = await browser.newPage({ viewport: { width, height }, colorScheme, reducedMotion })
  const complaints = []
  page.on('console', message => complaints.push(message.text()))
  page.on('pageerror', error => complaints.push(error.stack))
  page.on('request', request => /^(file|data|blob):/.test(request.url()) || complaints.push(`asks for ${request.url()}`))
  await page.goto(`file://${place}/${name}.html${hash}`)
  await page.waitForFunction(() => performance.getEntriesByName('first picture').length > 0)
  return { page, complaints, text: selector => page.locator(selector).first().innerText() }
}

async function sentences () {
  for (const [name, expected] of [['failover', /^s5, the leader, crashed at [\d.]+ ms; [\d.]+ ms later s4 took over\. All \d+ expectations held\.$/],
    ['leaders', /^Violation at [\d.]+ ms: s3 leads epoch 1, which s2 has led already\.$/],
    ['generals', /^g1 orders g2 and g4 to attack and g3 to retreat\. g2, g3 and g4 will attack\. The expectation held\.$/]]) {
    const { page, complaints, text } = await open(name)
    const sentence = await text('h1')
    check(`${name}: one sentence says what happened`, expected.test(sentence), sentence)
    check(`${name}: nothing on the console, nothing from elsewhere`, complaints.length === 0, complaints.join('; '))
    await page.close()
  }
}

async function late () {
  const { page, complaints } = await open('late')
  const seen = () => page.evaluate(() => {
    const { picture } = window.page.view, share = (from, to) => (picture.x(to) - picture.x(from)) / picture.width
    return { from: picture.from, to: picture.to, idle: share(4e6, 30e6), folded: picture.ruler.isFolded(15e6) }
  })
  const first = await seen()
  check('a late failure opens with its fault, and the time between them is short', first.from < 2e6 && first.to > 31e6 && first.idle < 0.2, JSON.stringify(first))
  await page.evaluate(() => window.page.view.visit(window.page.view.lastStopAt(15e6)))
  check('selecting an event of that time shows its messages again', first.folded && !(await seen()).folded)
  await page.keyboard.press('v')
  check('the key event restores the first view', JSON.stringify(await seen()) === JSON.stringify(first), JSON.stringify(await seen()))
  check('late: nothing on the console', complaints.length === 0, complaints.join('; '))
  await page.close()
}

async function walk () {
  const { page, complaints, text } = await open('failover')
  const moment = () => text('#moment-title')
  const began = await moment()
  check('it begins where the new leader leads', began.endsWith('s4 is leading'), began)
  await page.keyboard.press('ArrowRight')
  const next = await moment()
  check('the right arrow goes to the next event', next !== began, next)
  await page.keyboard.press('ArrowLeft')
  check('the left arrow goes back', await moment() === began, await moment())
  await page.keyboard.press('Shift+ArrowRight')
  const line = await text('#lines [aria-current] span')
  check('with shift it goes to a line of the timeline', (await moment()).endsWith(line.replace(/^[▾✓] /, '')), `${await moment()} / ${line}`)
  await page.keyboard.press('Home')
  check('home goes to the beginning', (await moment()).startsWith('0 ms'), await moment())
  // The browser rounds a value with 17 digits, and Playwright then rejects it.
  await page.locator('#time').fill(String(Math.floor(await page.locator('#time').getAttribute('max'))))
  check('the slider goes to the end', Number.parseFloat((await moment()).replace(',', '')) > 1000, await moment())

  await page.keyboard.press('v')
  const rows = await page.locator('#tables tr').allInnerTexts()
  check('a table says who knows what, and marks who differs', rows.some(row => /^role\s+syncing\s+leading/.test(row)) &&
    /leading/.test(await text('#tables .other')), rows.slice(0, 4).join(' | '))
  const colour = await page.locator('#kinds li', { hasText: 'COMMIT' }).locator('i').evaluate(line => line.style.borderColor)
  check('a message has the colour that it has in plots', colour === 'rgb(197, 27, 125)', colour)
  const spot = await page.evaluate(() => {
    const { picture, look, run } = window.page.view, box = picture.canvas.getBoundingClientRect()
    const arrow = picture.arrows(look).flat().find(({ i }) => run.strings[run.b[i]] === 'LEADERINFO')
    return { x: box.x + arrow.x0 + (arrow.x1 - arrow.x0) * 0.4, y: box.y + arrow.y0 + (arrow.y1 - arrow.y0) * 0.4 }
  })
  await page.mouse.click(spot.x, spot.y)
  const fields = await text('#moment-body dl')
  check('a click on a message shows its fields', /sends LEADERINFO/.test(await moment()) && /epoch\s+2/.test(fields), `${await moment()} ${fields}`)
  check('nothing on the console after a walk', complaints.length === 0, complaints.join('; '))
  await page.close()
}

async function search () {
  const { page, text } = await open('failover')
  const count = async query => {
    await page.locator('#query').fill(query)
    return Number.parseInt(await text('#found'))
  }
  const all = await count('PROPOSAL to s4')
  const without = await count('PROPOSAL to s4 without an ACK after it'), with_ = await count('PROPOSAL to s4 with an ACK after it')
  check('s4 acknowledged one of its proposals, and its leader died before the other', all === 2 && without === 1 && with_ === 1,
    `${all}, ${without}, ${with_}`)
  check('the list shows what was found', await page.locator('#lines li').count() === 1, await text('#lines'))
  await page.keyboard.press('Escape')
  check('escape leaves the search', await text('#found') === '' && await page.locator('#lines li').count() > 20)
  await page.keyboard.press('Home')
  await page.locator('#query').fill('create /a')
  await page.keyboard.press('Enter')
  await page.keyboard.press('Tab')
  await page.keyboard.press('f')
  const steps = await page.locator('#lines li').allInnerTexts()
  check('a write is followed from the question to the answer', /c1 requests w1: create/.test(steps[0]) &&
    steps.some(step => /c1 sends CREATE/.test(step)) && steps.some(step => /sends PROPOSAL/.test(step)) &&
    steps.some(step => /sends REPLY to c1/.test(step)) && /acknowledged/.test(steps[steps.length - 1]), steps.join(' | '))
  await page.screenshot({ path: `${pictures}/followed.png`, fullPage: true })
  await page.close()
}

// As tools/tour writes it: a text in front of the run.
async function lesson () {
  const both = text => ({ en: text, zh: `${text}。` })
  const words = {
    title: both('A lesson'), why: both('What for.'), before: null, after: { page: 'leaders.html', title: both('Another') }, index: 'index.html',
    steps: [{ event: 40, seen: [40], title: both('First'), text: both('It `begins`.') }, { event: 400, seen: [400], title: both('Second'), text: both('It goes on.') }]
  }
  const run = '<script type="text/plain" id="run">', page = readFileSync(`${place}/failover.html`, 'utf8')
  writeFileSync(`${place}/lesson.html`, page.replace(run, () => `<script type="text/plain" id="lesson">\n${JSON.stringify(words)}\n</script>\n${run}`))
  const { page: opened, complaints, text } = await open('lesson', { hash: '#lang=en' })
  const now = () => opened.evaluate(() => window.page.view.look.now)
  const first = `${await text('#lesson-why')} ${await text('#lesson-steps .now')}`
  check('a lesson begins with its first step', await now() === 40 && /What for\.\s+Step 1 of 2: First\s+It begins\./.test(first), `${await now()} ${first}`)
  await opened.locator('#lesson-on').click()
  check('and goes on by its button', await now() === 400 && /Step 2 of 2/.test(await text('#lesson-steps .now')), `${await now()}`)
  await opened.getByRole('button', { name: '中文' }).click()
  check('in Chinese, too, and so do its links', /第 2 步（共 2 步）/.test(await text('#lesson-steps .now')) &&
    await opened.locator('#lesson-panel a').first().getAttribute('href') === 'leaders.html#lang=zh', await text('#lesson-panel'))
  check('nothing on the console of a lesson', complaints.length === 0, complaints.join('; '))
  await opened.close()
}

async function textStaysText () {
  const { page, complaints } = await open('markup')
  await page.keyboard.press('f')
  const count = await page.evaluate(() => [...document.querySelectorAll('img, b')].filter(one => /^$|Markup/.test(one.textContent)).length)
  check('what users write is shown, not obeyed', count === 0 && complaints.length === 0 &&
    (await page.locator('body').innerText()).includes('<img src=x'), `${count} elements; ${complaints.join('; ')}`)
  await page.close()
}

async function contents () {
  const { page, complaints, text } = await open('contents')
  await page.locator('#query').fill('content')
  await page.locator('#lines button', { hasText: 'onerror' }).first().click()
  const shown = await text('dd.content'), names = await page.locator('#moment-body dt').allInnerTexts()
  check('markup and binary data in a message are shown as text', complaints.length === 0 && await page.locator('img').count() === 0 &&
    shown === String.raw`</script><img src=x onerror=alert(1)> zxid=7 /a\x00\xff\x1b[2J`, `${shown}; ${complaints.join('; ')}`)
  check('its bytes are not taken for fields', names.join() === 'sent,arrives,bytes,content', names.join())
  await page.screenshot({ path: `${pictures}/contents.png`, fullPage: true })
  await page.close()
}

// Seconds of the processor are counted, since other programs may be busy on this machine, and the best of a few tries.
async function large () {
  const { page } = await open('large')
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })
  await page.reload()
  await page.waitForFunction(() => performance.getEntriesByName('first picture').length > 0)
  const { metrics } = await session.send('Performance.getMetrics')
  const took = metrics.find(metric => metric.name === 'ThreadTime').value * 1000
  const wall = await page.evaluate(() => performance.getEntriesByName('first picture')[0].startTime)
  const count = await page.evaluate(() => window.page.view.run.count)
  check(`${count} events: the first picture takes ${took.toFixed(0)} ms (${wall.toFixed(0)} on this machine now), under a second`,
    count > 100000 && took < 1000, `${took}`)
  // The median processor time of the scripts that `act` and the following frame run. Chromium counts them only in a task of the page.
  const script = async () => (await session.send('Performance.getMetrics')).metrics.find(metric => metric.name === 'ScriptDuration').value * 1000
  const median = async act => {
    const times = []
    for (let n = 0, before = await script(); n < 41; n++) {
      await page.evaluate(`new Promise(resolve => setTimeout(() => { (${act})(${n}); requestAnimationFrame(resolve) }))`)
      const after = await script()
      times.push(after - before)
      before = after
    }
    return times.sort((x, y) => x - y)[20]
  }
  const show = zoomed => page.evaluate(zoomed => {
    const { view } = window.page
    zoomed ? view.showFocus() : view.showPlaces(0, Infinity)
    view.visit(view.lastStopAt(2500000))
  }, zoomed)
  for (const zoomed of [true, false]) {
    await show(zoomed)
    const took = await median(n => window.page.view.step(1, n % 4 === 0))
    check(`a step takes ${took.toFixed(1)} ms of script at the median ${zoomed ? 'close by' : 'with the whole run in view'}, under 16`, took > 0.1 && took < 16)
  }
  for (const [speed, zoomed] of [['1', true], ['64', true], ['64', false]]) {
    await page.locator('#speed').selectOption(speed)
    await show(zoomed)
    // The frames are called by hand, 1/60 s apart, so that the same ones are measured on every machine.
    const took = await median(n => {
      const { player } = window.page
      player.play()
      cancelAnimationFrame(player.request)
      player.frame(1000 + n * 1000 / 60)
      cancelAnimationFrame(player.request)
    })
    check(`a frame at speed ${speed} takes ${took.toFixed(1)} ms of script at the median${zoomed ? '' : ' with the whole run in view'}, under 16`,
      took > 0.1 && took < 16 && await page.evaluate(() => window.page.view.time) > 2500000)
  }
  await page.close()
}

async function whatIf () {
  const { page, complaints, text } = await open('failover')
  const has = await page.waitForFunction(() => window.page.changes.simulator, null, { timeout: 20000 }).then(() => true, () => false)
  if (!has) {
    console.log('       this program was built without the simulator for pages: "what if" is left out')
    return page.close()
  }
  const played = () => text('#played'), press = words => page.locator('#moment-body .actions button', { hasText: words }).click()
  await press('if s4 crashed here')
  const parted = await played(), then = await text('#outcome-words')
  check('the new leader dies, too: another run stands below the first one', parted === 'The runs diverge at 139.89 ms.' &&
    /s4 is down/.test(then), `${parted} ${then}`)
  await page.screenshot({ path: `${pictures}/what-if.png`, fullPage: true })
  await page.locator('#link').click()
  await page.waitForFunction(() => /scenario=/.test(location.hash))
  const hash = await page.evaluate(() => location.hash)
  const [download] = await Promise.all([page.waitForEvent('download'), page.locator('#save').click()])
  check('it can be saved as a scenario file', download.suggestedFilename() === 'after_quorum_logged-changed.scn', download.suggestedFilename())
  check('the saved file names its release', /^release +\d/m.test(readFileSync(await download.path(), 'utf8')))
  await page.locator('#undo').click()
  check('and left', !await page.locator('#second').isVisible())

  await page.locator('#text').fill('cluster zookeeper voters=3\nat 1s explode s1\n')
  await page.locator('#play').click()
  check('a mistake in the text is named with its line', /^Line 2: /.test(await played()), await played())
  await page.evaluate(() => { document.getElementById('text').value = window.page.first.run.recording.text })
  await page.locator('#play').click()
  check('the same text gives the same run', await played() === 'The change has no effect: the run is identical.', await played())
  check('nothing on the console meanwhile', complaints.length === 0, complaints.join('; '))
  await page.close()

  const linked = await open('failover', { hash })
  await linked.page.waitForSelector('#second:not([hidden])', { timeout: 20000 })
  check('a link leads to the changed run', /s4 crashes/.test(await linked.text('#moment-title')), await linked.text('#moment-title'))
  await linked.page.close()
}

// axe knows the rules for screen readers and contrast.
async function forEverybody () {
  const rules = readFileSync(`${place}/node_modules/axe-core/axe.min.js`, 'utf8')
  for (const name of ['failover', 'leaders', 'lesson', 'lock']) {
    for (const colorScheme of ['light', 'dark']) {
      const { page } = await open(name, { colorScheme })
      await page.evaluate(rules)
      const faults = await page.evaluate(async () => (await window.axe.run()).violations.map(fault => `${fault.help}: ${fault.nodes[0].html}`))
      check(`${name}, ${colorScheme}: readable for everybody`, faults.length === 0, faults.join('; '))
      await page.close()
    }
  }
}

async function looks () {
  for (const width of [1280, 390]) {
    for (const colorScheme of ['light', 'dark']) {
      const { page } = await open('failover', { width, height: width < 500 ? 844 : 900, colorScheme })
      const wide = await page.evaluate(() => document.documentElement.scrollWidth)
      check(`${width} pixels, ${colorScheme}: nothing stands out to the right`, wide <= width, `${wide}`)
      await page.screenshot({ path: `${pictures}/${width}-${colorScheme}.png`, fullPage: true })
      await page.close()
    }
  }
}

for (const part of [sentences, late, walk, search, lesson, textStaysText, contents, whatIf, ...clusterParts({ open, check, place, pictures }),
  ...factParts({ open, check, place }), forEverybody, large, looks]) {
  // PARTS="walk search" runs only those parts.
  if (process.env.PARTS?.split(' ').includes(part.name) ?? true) {
    await part()
  }
}
await browser.close()
console.log(failed === 0 ? 'the page does what it should' : `${failed} failed`)
process.exit(failed === 0 ? 0 : 1)
