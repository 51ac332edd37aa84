// One run on the page: the visible period, the selected event and the highlighted events.
'use strict';

class View {
    /** @param {Run} run @param {HTMLElement} figure @param {Page} page is notified of every move */
    constructor(run, figure, page) {
        this.run = run;
        this.figure = figure;
        this.page = page;
        this.lanes = new Lanes(run);
        this.picture = new Picture(/** @type {HTMLCanvasElement} */ (figure.querySelector('canvas')), this.lanes);
        this.sight = firstSight(run);
        /** @type {Look} */
        this.look = {now: NONE, past: null, chain: new Uint8Array(run.count), found: null, hidden: new Set(),
            finding: run.recording.finding ? run.recording.finding.at : NaN, playing: NaN};
        /** The time that is shown: that of the selected event, or a later one if playing stopped between two events. */
        this.time = 0;
        this.cluster = new Cluster(this, change => page.changes.apply(change));
        /** @type {number[] | null} events of the search, or of the followed operation */
        this.found = null;
        /** The request event of the operation that is followed. */
        this.following = NONE;
        this.message = '';
        this.waiting = false;
    }

    // ---- the moment ----

    /** Selects an event and scrolls it into view. @param {number} i @param {number} [time] */
    visit(i, time) {
        const run = this.run, picture = this.picture, now = Math.min(Math.max(i, 0), run.count - 1);
        this.page.player.stop();
        if (picture.ruler.isFolded(run.time[now])) {
            this.unfold();
        }
        this.look.now = now;
        this.look.playing = NaN;
        this.time = time ?? run.time[now] ?? 0;
        if (now >= 0) {
            const others = now === this.sight.focus ? this.sight.others : [];
            this.emphasisePast(now, others);
            const place = picture.ruler.place(run.time[now]), {begin, span} = picture;
            if (place < begin + span * 0.05 || place > begin + span * 0.95) {
                picture.showPlaces(place - span / 2, place + span / 2);
            }
        }
        this.drawSoon();
        this.page.moved(this);
    }

    /** @param {number} now @param {number[]} others */
    emphasisePast(now, others) {
        this.look.past = this.run.past(now, others);
        this.look.chain.fill(0);
        [now, ...others].forEach(event => this.run.chain(event).forEach(i => this.look.chain[i] = 1));
    }

    /** Where this run was at a time. @param {number} time */
    showTime(time) {
        this.look.now = this.lastStopAt(time);
        this.look.playing = NaN;
        this.time = time;
        if (this.look.now >= 0) {
            this.emphasisePast(this.look.now, []);
        }
        this.drawSoon();
    }

    /** @param {number} time */
    lastStopAt(time) {
        return Math.min(lastStop(this.run, Math.floor(time), NONE), this.run.count - 1);
    }

    /** One frame of the film. Finding the causal past would take too long for that, so only the future is pale.
     * @param {number} time @param {boolean} glide the diagram scrolls continuously, rather than by pages */
    showPlaying(time, glide) {
        this.unfold();
        const {look, picture} = this, place = picture.ruler.place(time), {begin, span} = picture;
        if (look.past) {
            look.past = null;
            look.chain.fill(0);
        }
        look.now = this.lastStopAt(time);
        look.playing = this.time = time;
        if (place < begin || place > begin + span * (glide ? 0.7 : 0.95)) {
            const left = place - span * (glide && place > begin ? 0.7 : 0.1);
            picture.showPlaces(left, left + span);
        }
        this.draw();
    }

    /** @param {number} direction @param {boolean} byLine */
    step(direction, byLine) {
        const run = this.run, now = this.look.now;
        if (byLine && this.found) {
            const place = lastUpTo(this.found, now), here = this.found[place] === now;
            const next = direction > 0 ? place + 1 : here ? place - 1 : place, wraps = this.following === NONE;
            this.visit(this.found[wraps ? (next + this.found.length) % this.found.length : next] ?? now);
        } else {
            this.visit(run.seek(now, direction, byLine ? i => run.kind[i] === SAID : i => run.isStop(i)));
        }
    }

    /** Selects the message that caused the selected event. */
    visitCause() {
        this.visit(this.run.chain(this.look.now)[0] ?? this.look.now);
    }

    visitLast() {
        this.visit(this.run.seek(this.run.count, -1, i => this.run.isStop(i)));
    }

    showFocus() {
        const {period} = this.sight;
        if (period && !this.page.second && this.picture.ruler.shortens) {
            this.page.useRuler(false, foldsOf(this.run, new Ruler([this.run], false), period));
        }
        this.picture.showSight(this.sight);
        this.visit(this.sight.focus);
    }

    /** Folds hide messages, so they last only until the reader looks closer. */
    unfold() {
        if (this.picture.ruler.folds.length > 0) {
            this.page.useRuler(false);
        }
    }

    // ---- what is emphasised ----

    /** @param {string} text */
    find(text) {
        const query = parseQuery(this.run, text), result = query ? search(this.run, query) : null;
        this.following = NONE;
        this.emphasise(result?.marks ?? null, result?.found ?? null, result ? countWords(result.found.length, 'event') : '');
    }

    /** @param {Uint8Array | null} marks @param {number[] | null} events @param {string} message */
    emphasise(marks, events, message) {
        this.look.found = marks;
        this.found = events;
        this.message = message;
        this.drawSoon();
        this.page.emphasised(this);
    }

    /** The operation that this event belongs to, as its request event; or NONE. */
    operationHere() {
        const run = this.run, now = this.look.now;
        if (now < 0) {
            return NONE;
        }
        for (const i of [now, ...run.chain(now)]) {
            const event = withinStep(run, i).find(at => run.kind[at] === ASKED || i === now && run.kind[at] === ANSWERED);
            if (event !== undefined) {
                return run.kind[event] === ASKED ? event : run.partner[event];
            }
        }
        return NONE;
    }

    /** Highlights only the events of one operation, from the request to the response. */
    follow() {
        const asked = this.operationHere();
        if (asked === NONE) {
            return;
        }
        this.unfold();
        const story = this.run.story(asked), {ruler} = this.picture;
        const [first, last] = [asked, story.events[story.events.length - 1]].map(i => ruler.place(this.run.time[i]));
        const room = Math.max((last - first) * 0.1, ruler.typical / 2);
        this.following = asked;
        this.emphasise(story.marks, story.events, tr`${countWords(story.events.length, 'event')} from the request to the response`);
        this.picture.showPlaces(first - room, last + room);
        this.visit(asked);
    }

    // ---- what is seen ----

    /** @param {number} factor @param {number} [around] a place of the ruler */
    zoom(factor, around) {
        const {begin, span, ruler} = this.picture, now = this.look.now < 0 ? 0 : ruler.place(this.run.time[this.look.now]);
        const centre = around ?? (now > begin && now < begin + span ? now : begin + span / 2);
        this.showPlaces(centre - (centre - begin) * factor, centre + (begin + span - centre) * factor);
        if (ruler.isFolded(ruler.time(centre)) && factor < 1) {
            this.unfold();
        }
    }

    /** @param {number} begin @param {number} end */
    showPlaces(begin, end) {
        this.picture.showPlaces(begin, end);
        this.drawSoon();
        this.page.scrolled(this);
    }

    /** @param {Ruler} ruler */
    useRuler(ruler) {
        const {from, to} = this.picture;
        this.picture.useRuler(ruler);
        this.picture.show(from, to);
        this.drawSoon();
    }

    drawSoon() {
        if (!this.waiting) {
            this.waiting = true;
            requestAnimationFrame(() => this.draw());
        }
    }

    draw() {
        const {picture, run, look} = this;
        this.waiting = false;
        picture.draw(look);
        const moment = look.now < 0 ? '' : ` ${timeWords(run.time[look.now])}: ${eventWords(run, look.now)}.`;
        const processes = countWords(run.processes.length, 'process', 'processes');
        picture.canvas.setAttribute('aria-label', tr`${processes} from ${timeWords(Math.max(picture.from, 0))} to ${timeWords(picture.to)}.` + moment);
        if (this.page.view === this) {
            drawOverview(byId('overview'), picture);
        }
    }
}

/** The whole run in a strip, with what the picture shows of it. @param {HTMLCanvasElement} canvas @param {Picture} picture */
function drawOverview(canvas, picture) {
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d')), {colours, ratio, ruler} = picture;
    const width = picture.stripWidth, height = STRIP_PX, scale = (width - 2 * EDGE_PX) / ruler.end;
    if (picture.strip === null) {
        picture.strip = drawStrip(picture, width, height);
        canvas.width = picture.strip.width;
        canvas.height = picture.strip.height;
    }
    context.setTransform(1, 0, 0, 1, 0, 0);
    context.clearRect(0, 0, canvas.width, canvas.height);
    context.drawImage(picture.strip, 0, 0);
    context.scale(ratio, ratio);
    const from = Math.max(EDGE_PX + Math.max(picture.begin, 0) * scale, 1);
    const to = Math.min(EDGE_PX + (picture.begin + picture.span) * scale, width - 1);
    context.fillStyle = colours.paper;
    context.globalAlpha = 0.6;
    context.fillRect(0, 0, from, height);
    context.fillRect(to, 0, width - to, height);
    context.globalAlpha = 1;
    context.strokeStyle = colours.ink;
    context.lineWidth = 1.5;
    context.strokeRect(from, 0.75, Math.max(to - from, 2), height - 1.5);
}

/** The strip's height (as in style.css) and its margins (as for a slider). Measuring them would force a new layout. */
const STRIP_PX = 22, EDGE_PX = 8;

/** States and faults of the whole run, which do not depend on the selected event. @param {Picture} picture @param {number} width
 * @param {number} height */
function drawStrip(picture, width, height) {
    const {run, lanes, ruler, ratio, colours} = picture, strip = document.createElement('canvas');
    strip.width = Math.round(width * ratio);
    strip.height = Math.round(height * ratio);
    const context = /** @type {CanvasRenderingContext2D} */ (strip.getContext('2d')), each = height / Math.max(run.processes.length, 1);
    /** @param {number} time */
    const x = time => EDGE_PX + ruler.place(time) / ruler.end * (width - 2 * EDGE_PX);
    context.scale(ratio, ratio);
    lanes.bars.forEach((bars, lane) => {
        let drawn = -1;
        for (const bar of bars) {
            const x0 = x(bar.from), x1 = x(bar.to);
            if (x1 - drawn < 0.3) {
                continue;
            }
            drawn = x1;
            if (!run.away[bar.state]) {
                context.fillStyle = run.recording.states[bar.state].colour;
                context.fillRect(x0, lane * each + 0.5, Math.max(x1 - x0, 0.5), Math.max(each - 1, 1));
            }
        }
    });
    context.fillStyle = colours.alarm;
    lanes.faults.filter(i => !endsFault(run, i)).forEach(i => context.fillRect(x(run.time[i]) - 0.5, Math.max(run.who[i], 0) * each, 1.5, each));
    return strip;
}
