// Changed runs on the page: it runs an edited scenario, heads the result with what happened, and saves the scenario.
'use strict';

/** How long a run continues after a crash or a cut. ZooKeeper needs 10 s (syncLimit) to notice a cut. */
const AFTERMATH_S = 15;

class Changes {
    /** @param {Page} page */
    constructor(page) {
        this.page = page;
        /** @type {Simulator | null} */
        this.simulator = null;
        /** @type {(() => string) | null} the heading of the result, in the present language */
        this.outcome = null;
        /** The editor has text that the user has typed. A click never replaces that. */
        this.typed = false;
    }

    async offer() {
        this.simulator = await findSimulator();
        byId('what-if').hidden = byId('hint').hidden = byId('text').readOnly = this.simulator === null;
        byId('no-what-if').hidden = byId('no-hint').hidden = this.simulator !== null;
        document.body.classList.toggle('what-if', this.simulator !== null);
    }

    /** @param {(() => string) | null} outcome */
    tell(outcome) {
        const {second} = this.page;
        this.outcome = outcome;
        byId('outcome').hidden = outcome === null;
        byId('outcome').classList.toggle('failed', Boolean(second?.run.recording.finding));
        byId('outcome-words').textContent = outcome?.() ?? '';
        byId('keep').hidden = second === null;
        byId('undo').textContent = second ? tr`Back to the original run` : tr`Close`;
    }

    /** Changes the run that is shown. @param {Change} change */
    apply({change, done, at}) {
        const {page} = this, {run, time} = page.view;
        page.player.pause();
        if (!this.simulator) {
            this.tell(() => tr`This page has no simulator, so the run cannot be changed here.`);
            return;
        }
        const keepsEdits = this.typed &&= byId('text').value !== run.recording.text, edits = byId('text').value;
        let text = change(run.recording.text), recording = this.record(text);
        const until = at === undefined ? 0 : Math.ceil(at / 1e6) + AFTERMATH_S;
        if (recording && recording.end < (until - 5) * 1e6 && canRunLonger(text)) {
            text = addLine(text, `run ${until}s`);
            recording = this.record(text);
        }
        if (recording) {
            this.compare(recording, run, done, at === undefined ? NaN : time);
        } else {
            const problem = byId('played').textContent;
            this.tell(() => problem);
        }
        if (keepsEdits) {
            byId('text').value = edits;
            byId('played').textContent = tr`This text is as you typed it. It is not a part of the changed run.`;
        }
    }

    /** Runs an edited scenario. @param {string} text */
    play(text) {
        const recording = this.record(text);
        if (recording) {
            this.compare(recording, this.page.first.run, () => tr`You changed the scenario.`, NaN);
        }
    }

    /** Null if the scenario cannot be run; the reason is then shown beside it. @param {string} text @returns {Recording | null} */
    record(text) {
        const played = byId('played'), {recording} = this.page.first.run, edited = byId('text').value === text;
        byId('text').value = text;
        try {
            const answer = /** @type {Simulator} */ (this.simulator).play(text, recording.seed);
            const problem = answer.problems?.find(one => !one.warning) ?? answer.problems?.[0];
            if (answer.recording) {
                return {...answer.recording, name: recording.name, text};
            }
            played.textContent = problem ? tr`Line ${problem.line}: ${problem.text}` : '';
            if (problem && edited) {
                selectLine(byId('text'), problem.line);
            }
        } catch (problem) {
            played.textContent = tr`The simulator stopped: ${/** @type {Error} */ (problem).message}`;
        }
        return null;
    }

    /** Shows a changed run below the original one. @param {Recording} recording @param {Run} base the run that was changed
     * @param {() => string} done @param {number} time of the change, or NaN */
    compare(recording, base, done, time) {
        const {page} = this, run = new Run(recording), parts = firstDifference(page.first.run, run);
        const differs = base === page.first.run ? parts : Math.max(firstDifference(base, run), parts);
        if (parts < 0) {
            this.leave();
            byId('played').textContent = tr`The change has no effect: the run is identical.`;
            this.tell(() => tr`The change has no effect: the run is identical.`);
            return;
        }
        const view = new View(run, byId('second'), page);
        // The run may have been continued to reach the moment of the change, and then differs earlier than that.
        const from = Number.isNaN(time) ? differs : Math.min(Math.max(run.firstAt(Math.round(time) + 1), differs), run.count - 1);
        byId('played').textContent = tr`The runs diverge at ${timeWords(run.time[parts])}.`;
        page.second = view;
        this.tell(() => `${done()} ${aftermathWords(run, from)}`);
        page.useSecond(view);
        view.picture.showSight({words: '', focus: from, others: [], seen: [view.sight.focus]});
        // The state changes after the line of the fault, and a cut has an event for each direction.
        let shown = run.isStop(from) ? from : run.seek(from, 1, i => run.isStop(i));
        while (run.kind[run.through(shown) + 1] === CUT) {
            shown = run.through(shown) + 1;
        }
        view.visit(shown);
        byId('outcome').scrollIntoView({block: 'nearest'});
    }

    /** Shows only the original run again, but keeps the edited text. */
    leave() {
        byId('played').textContent = '';
        this.page.useSecond(null);
        this.tell(null);
    }

    /** @param {string} text */
    save(text) {
        const link = document.createElement('a'), {name, release, seed, end} = this.page.first.run.recording;
        const known = [this.page.second, this.page.first].find(view => view?.run.recording.text === text)?.run.recording;
        const seeded = withSeed(text, seed, (known ?? (seed !== '' && this.simulator ? this.record(text) : null))?.end ?? end);
        link.href = URL.createObjectURL(new Blob([withRelease(seeded, release)], {type: 'text/plain'}));
        link.download = (name.split('/').pop() || 'run.scn').replace(/\.scn$/, '-changed.scn');
        link.click();
        URL.revokeObjectURL(link.href);
    }
}

/** @param {HTMLTextAreaElement} area @param {number} line from 1 */
function selectLine(area, line) {
    const lines = area.value.split('\n'), from = lines.slice(0, line - 1).join('\n').length + (line > 1 ? 1 : 0);
    area.focus();
    area.setSelectionRange(from, from + (lines[line - 1] ?? '').length);
}
