// Plays a run like a film. The clock follows the ruler that shortens idle periods, so that something is always happening.
'use strict';

/** At speed 1, a typical message travels for this long. With reduced motion, it is the time between two still pictures. */
const TRANSIT_MS = 900;
/** The panels below the first screen are brought up to date at most this often. */
const PANELS_MS = 400;

class Player {
    /** @param {Page} page */
    constructor(page) {
        this.page = page;
        this.reduced = matchMedia('(prefers-reduced-motion: reduce)');
        /** @type {Ruler | null} null while it is paused */
        this.ruler = null;
        this.place = 0;
        /** The request for the next frame, and the clock readings of the last frame and of the last update of the panels. */
        this.request = this.frameAt = this.panelsAt = 0;
    }

    /** True if things move continuously. */
    glides() {
        return this.ruler !== null && !this.reduced.matches;
    }

    toggle() {
        this.ruler ? this.pause() : this.play();
    }

    /** Plays from the moment that is shown, or from the start if that is the last one. */
    play() {
        const {view} = this.page, {run, look} = view;
        if (this.ruler || run.count === 0) {
            return;
        }
        const ended = run.seek(look.now, 1, i => run.isStop(i)) === look.now;
        this.ruler = new Ruler([run], false);
        this.place = ended ? 0 : this.ruler.place(view.time);
        this.frameAt = NaN;
        this.request = requestAnimationFrame(at => this.frame(at));
        this.showButton();
    }

    /** Stops without changing the moment. */
    stop() {
        if (this.ruler) {
            cancelAnimationFrame(this.request);
            this.ruler = null;
            this.showButton();
        }
    }

    /** Stops, and shows what led to this moment. */
    pause() {
        const {view} = this.page;
        if (this.ruler) {
            view.visit(view.look.now, view.time);
        }
    }

    /** The event for the caption. Single messages would change too quickly to be read, so it is the most important of the recent
     * requests and timeline lines: faults first, then changes of role. */
    subtitle() {
        const {run, look: {now}, time, cluster} = this.page.view, since = time - cluster.state.typical * 1.5, lines = this.page.timeline.all;
        let best = lines[lastUpTo(lines, now)] ?? NONE, most = 0;
        for (let i = now; i >= Math.max(now - 500, 0) && (run.time[i] >= since || most === 0); i--) {
            const said = run.kind[i] === SAID && !isExpected(run, i);
            const weight = run.kind[i] === ASKED ? 2 : !said ? 0 : [3, 4, 2, 1][run.a[i]];
            if (weight > most) {
                most = weight;
                best = i;
            }
        }
        return best;
    }

    showButton() {
        byId('film').classList.toggle('playing', this.ruler !== null);
        byId('film').textContent = this.ruler ? tr`Pause` : tr`Play`;
        // A screen reader would otherwise announce every event.
        byId('moment-title').setAttribute('aria-live', this.ruler ? 'off' : 'polite');
    }

    /** @param {number} at milliseconds */
    frame(at) {
        const {page} = this, ruler = /** @type {Ruler} */ (this.ruler), passed = Number.isNaN(this.frameAt) ? 0 : at - this.frameAt;
        this.request = requestAnimationFrame(next => this.frame(next));
        if (this.reduced.matches && passed > 0 && passed < TRANSIT_MS) {
            return;
        }
        // No frames arrive while the tab is hidden, and the film must not jump afterwards.
        const share = Math.min(passed / TRANSIT_MS, this.reduced.matches ? 1 : 0.2);
        this.frameAt = at;
        this.place = Math.min(this.place + share * ruler.typical * Number(byId('speed').value), ruler.end);
        page.view.showPlaying(ruler.time(this.place), !this.reduced.matches);
        page.played(at - this.panelsAt >= PANELS_MS);
        this.panelsAt = at - this.panelsAt >= PANELS_MS ? at : this.panelsAt;
        if (this.place >= ruler.end) {
            this.pause();
        }
    }
}
