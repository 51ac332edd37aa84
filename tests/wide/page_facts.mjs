// The page says only what the run shows, and its files and links lead back to the same run and event.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

export function factParts ({ open, check, place }) {
  const selected = page => page.evaluate(() => `${window.page.view === window.page.first ? 'original' : 'changed'} ${window.page.view.look.now}`)
  const hasSimulator = page => page.waitForSelector('#hint:not([hidden])', { state: 'attached' })

  async function link (page) {
    await page.evaluate(() => history.replaceState(null, '', '#'))
    await page.locator('#link').click()
    await page.waitForFunction(() => location.hash.includes('at='))
    return page.evaluate(() => location.hash)
  }

  async function crash (page, server) {
    await page.evaluate(() => window.page.view.visitLast())
    await page.locator(`[data-target="server ${server}"]`).click()
    await page.waitForSelector('#second:not([hidden])')
  }

  async function headlines () {
    for (const [name, what, expected] of [['blink', 'a leader that continues after a pause has not taken over', /^s3 is paused for 50ms at [\d.]+ ms\.$/],
      ['freeze', 'a long pause is the cause', /^s3, the leader, was paused at .* later s2 took over\.$/],
      ['bystander', 'the cause is the fault that took the majority, and not the last one', /^Isolate s3 at 500 ms; .* later s2 took over\.$/],
      ['unknown', 'faults that did no harm are not named as the cause', /^s[12] took over from s3 as leader at [\d.]+ ms\.$/]]) {
      const { page, text } = await open(name)
      check(what, expected.test(await text('h1')), await text('h1'))
      await page.close()
    }
    const { page, text } = await open('double')
    check('a twin of a ZooKeeper server is named as one', /twin of s1/.test(await page.locator('#cluster').textContent()), await text('#cluster'))
    await page.close()
  }

  async function seeds () {
    const { page } = await open('seeded')
    await hasSimulator(page)
    await crash(page, 's4')
    for (const [button, view] of [['#keep', 'second'], ['#save', 'first']]) {
      const fingerprint = await page.evaluate(name => {
        document.getElementById('text').value = window.page[name].run.recording.text
        return window.page[name].run.recording.fingerprint
      }, view)
      const [download] = await Promise.all([page.waitForEvent('download'), page.locator(button).click()])
      await download.saveAs(`${place}/seeded.scn`)
      const { stdout } = spawnSync(process.env.TERRARIUM, ['sim', 'run', '-q', `${place}/seeded.scn`, '--view', `${place}/seeded.json`], { encoding: 'utf8' })
      const again = JSON.parse(readFileSync(`${place}/seeded.json`, 'utf8'))
      check(`the file of ${button} keeps the seed, and gives the same run`, again.seed === '7' && again.fingerprint === fingerprint, stdout)
    }
    await page.close()
  }

  async function links () {
    const { page } = await open('failover')
    const follow = async (what, name, hash, wanted, isChanged) => {
      const linked = await open(name, { hash })
      await hasSimulator(linked.page)
      await linked.page.waitForSelector(isChanged ? '#second:not([hidden])' : '#second[hidden]', { state: 'attached' })
      check(what, await selected(linked.page) === wanted && hash.includes('scenario=') === isChanged, `${hash}: ${await selected(linked.page)}, not ${wanted}`)
      await linked.page.close()
    }
    await hasSimulator(page)
    await page.evaluate(() => {
      const { run, look } = window.page.view
      window.page.view.visit(run.seek(look.now, -1, i => run.isStop(i) && run.isStop(i + 1) && run.time[i] === run.time[i + 1]))
    })
    await follow('a link opens its own event among those of one microsecond', 'failover', await link(page), await selected(page), false)
    await crash(page, 's4')
    await follow('a link opens the event of a changed run', 'failover', await link(page), await selected(page), true)
    await page.locator('#undo').click()
    await follow('after going back, it opens the original run', 'failover', await link(page), await selected(page), false)
    await page.close()

    const lesson = await open('lesson')
    await lesson.page.locator('#lesson-on').click()
    const step = await lesson.text('#lesson-steps .now h2'), linked = await open('lesson', { hash: await link(lesson.page) })
    check('a link keeps the step of a lesson', /^Step 2/.test(step) && await linked.text('#lesson-steps .now h2') === step, await linked.text('#lesson-steps .now h2'))
    await Promise.all([lesson.page.close(), linked.page.close()])
  }

  async function typing () {
    const { page, text } = await open('failover')
    await hasSimulator(page)
    const typed = `${await page.locator('#text').inputValue()}at 1s pause s1 for`
    await page.locator('#text').fill(typed)
    await crash(page, 's4')
    check('a click on a server keeps what was typed', await page.locator('#text').inputValue() === typed, await page.locator('#text').inputValue())
    check('and still crashes the server', /^You crashed s4/.test(await text('#outcome-words')), await text('#outcome-words'))
    await page.close()
  }

  async function finding () {
    const { page } = await open('failover')
    for (const language of ['en', 'zh']) {
      const missed = await page.evaluate(name => {
        window.page.useLanguage(name)
        const { view } = window.page, { run } = view, sentences = new Set()
        for (let i = 0; i < run.count; i++) {
          if (run.isStop(i)) {
            view.visit(i)
            sentences.add(document.getElementById('moment-title').textContent.replace(/^.*?s: /, ''))
          }
        }
        return [...sentences].filter(sentence => view.find(sentence) ?? view.found.length === 0)
      }, language)
      check(`${language}: the search finds each sentence on the screen`, missed.length === 0, `${missed.length}: ${missed.slice(0, 5).join(' | ')}`)
    }
    await page.evaluate(() => window.page.useLanguage('en'))
    await page.locator('#query').fill('crashes')
    await page.locator('#query').blur()
    const found = await page.evaluate(() => window.page.view.found)
    for (const [start, key, wanted] of [['End', 'n', found[0]], ['Home', 'N', found.at(-1)]]) {
      await page.keyboard.press(start)
      await page.keyboard.press(key)
      check(`${key} wraps around from ${start}`, await selected(page) === `original ${wanted}`, await selected(page))
    }
    await page.close()
  }

  return [headlines, seeds, links, typing, finding]
}
