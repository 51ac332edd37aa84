// The page as a whole: panels, keys, the address, and a second run beside the first one.
'use strict';

const NO_TARGETS = new Targets([]);
/** The height of the lines above and below the cards of the cluster view, as in style.css. */
const CLUSTER_TEXTS_PX = 52;

class Page {
    /** @param {Recording} recording */
    constructor(recording) {
        this.first = new View(new Run(recording), byId('first'), this);
        /** @type {View | null} the run of the changed scenario */
        this.second = null;
        /** The one that panels and keys are about. */
        this.view = this.first;
        this.timeline = new Timeline(this.first.run, i => this.view.visit(i));
        /** @type {Lesson | null} */
        this.lesson = null;
        this.player = new Player(this);
        this.changes = new Changes(this);
        /** What a lesson highlights, and the event of the first run at which it does. */
        this.lit = {targets: NO_TARGETS, at: NONE};
        /** @type {Set<string>} kinds of messages that are not shown */
        this.hidden = new Set();
    }

    begin() {
        const {run, picture} = this.first, {recording} = run;
        this.showHeader();
        byId('text').value = recording.text;
        byId('text').rows = Math.min(recording.text.split('\n').length + 1, 40);
        byId('time').max = String(picture.ruler.end);
        byId('even').hidden = !picture.ruler.shortens;
        this.listen();
        this.lesson = findLesson(this);
        byId('lesson-panel').hidden = this.lesson === null;
        this.useLanguage(this.lesson?.language ?? new URLSearchParams(location.hash.slice(1)).get('lang') ?? 'en');
        this.first.showFocus();
        this.lesson?.go(0);
        this.first.draw();
        performance.mark('first picture');
        this.readAddress();
    }

    showHeader() {
        const {run: {recording}, sight} = this.first, about = aboutScenario(recording.text), {byzantine} = recording;
        if (!this.lesson) {
            document.title = `${recording.name}: ${sight.words}`;
            byId('sentence').textContent = sight.words;
        }
        // A lesson has its own introduction.
        byId('facts').textContent = [recording.name, recording.seed === '' ? '' : tr`seed ${recording.seed}`,
            `${clock(recording.end)}, ${countWords(recording.events_played, 'event')}`,
            byzantine?.power ? tr`Byzantine voting power: ${byzantine.faulty_power ?? 0} of ${byzantine.power}, tolerated: ${byzantine.tolerated}` : '',
            byzantine && !byzantine.power ? tr`Byzantine servers: ${byzantine.faulty} of ${byzantine.servers}, tolerated: ${byzantine.tolerated}` : '',
            byzantine?.expected_loss ? tr`expected loss` : '', recording.finding ? tr`failed check: ${term(recording.finding.check)}` : '',
            this.lesson || sight.words.startsWith(about) ? '' : about, term(recording.note ?? '')].filter(fact => fact !== '').join(' · ');
    }

    // ---- for lessons ----

    /** Shows the whole page in a language. @param {string} name a key of LANGUAGES */
    useLanguage(name) {
        const before = language;
        setLanguage(name);
        for (const view of [this.first, this.second]) {
            if (view && language !== before) {
                view.sight = firstSight(view.run);
            }
        }
        this.showHeader();
        this.player.showButton();
        this.changes.tell(this.changes.outcome);
        this.choose(this.view);
        if (this.view.found && this.view.following === NONE) {
            this.view.find(byId('query').value);
        }
        this.showPanels();
    }

    /** Highlights elements of the cluster view for as long as the selected event stays selected. @param {string[]} names */
    highlight(names) {
        this.lit = {targets: new Targets(names), at: this.first.look.now};
        this.showCluster();
        for (const element of byId('cluster-data').querySelectorAll('[data-lit]')) {
            const part = element.closest('#logs, #tree'), [box, within] = [element, part].map(one => one.getBoundingClientRect());
            part.scrollTop += Math.min(Math.max(box.bottom + 4 - within.bottom, 0), box.top - 4 - within.top);
        }
    }

    /** The elements that one of the names given to `highlight` selects. @param {string} name @returns {Element[]} */
    highlighted(name) {
        return [...byId('cluster').querySelectorAll(`[data-lit~="${this.lit.targets.names.indexOf(name)}"]`)];
    }

    // ---- the panels ----

    /** Panels and keys are about this run from now on. @param {View} view */
    choose(view) {
        this.view = view;
        [this.first, this.second].forEach(one => one?.figure.classList.toggle('chosen', one === view && this.second !== null));
        this.timeline = new Timeline(view.run, i => view.visit(i));
        this.timeline.use(view.found);
        byId('main').style.setProperty('--time-width', `${listTime(view.run.end).length * 0.55 + 0.5}rem`);
        byId('state').hidden = view.run.groups.length === 0;
        showVerdicts(view.run.recording);
        this.resize();
        this.showKinds();
    }

    /** Called when a view moves, so that the other view follows. @param {View} view */
    moved(view) {
        if (view !== this.view) {
            this.choose(view);
        }
        this.showPanels();
        const other = view === this.first ? this.second : this.first;
        if (other && view.look.now >= 0) {
            other.showTime(view.run.time[view.look.now]);
        }
        this.scrolled(view);
    }

    /** Called after each frame of the film. @param {boolean} panels bring the slower panels up to date too */
    played(panels) {
        const view = this.view, other = view === this.first ? this.second : this.first;
        if (other) {
            other.showPlaying(view.time, true);
            this.scrolled(view);
        }
        panels ? this.showPanels() : this.showStage();
    }

    /** @param {View} view */
    scrolled(view) {
        const other = view === this.first ? this.second : this.first;
        if (other) {
            other.picture.showPlaces(view.picture.begin, view.picture.begin + view.picture.span);
            other.drawSoon();
        }
    }

    /** @param {View} view */
    emphasised(view) {
        byId('found').textContent = view.message;
        this.timeline.use(view.found);
        this.showPanels();
    }

    showPanels() {
        const {run, lanes, look, sight} = this.view, now = look.now;
        showMoment(lanes, now, i => this.view.visit(i), this.actions(), now === sight.focus ? sight.others : []);
        showState(run, now < 0 ? NONE : run.endOfStep(now));
        byId('time').setAttribute('aria-valuetext', byId('moment-title').textContent);
        this.showStage();
    }

    /** Everything on the first screen apart from the diagram. */
    showStage() {
        const {run, look: {now}, picture, time} = this.view;
        const told = this.player.ruler ? this.player.subtitle() : now;
        byId('caption').textContent = told < 0 ? '' : sentence(eventWords(run, told));
        byId('clock').textContent = `${listTime(time)} ms`;
        byId('time').value = String(picture.ruler.place(time));
        this.timeline.show(now);
        this.showCluster();
    }

    showCluster() {
        const {cluster, look, time} = this.view, lit = this.view === this.first && look.now === this.lit.at && !this.player.ruler;
        cluster.show(look.now, time, lit ? this.lit.targets : NO_TARGETS);
    }

    /** The buttons for the selected event. */
    actions() {
        const view = this.view, {run, look} = view, operation = view.operationHere(), buttons = [];
        if (view.following !== NONE) {
            buttons.push(make('button', {type: 'button', click: () => this.toggleFollowing()}, tr`Show all messages again`));
        } else if (operation !== NONE) {
            buttons.push(make('button', {type: 'button', click: () => this.toggleFollowing()},
                tr`Follow ${shorten(term(run.strings[run.b[operation]]), 40)} to its response`));
        }
        if (this.changes.simulator && look.now >= 0) {
            const changes = changesOf(run, look.now).map(change =>
                make('button', {type: 'button', click: () => this.changes.apply(change)}, change.words()));
            if (changes.length > 0) {
                buttons.push(make('h3', {}, tr`What would happen`), ...changes);
            }
        }
        return buttons;
    }

    toggleFollowing() {
        if (this.view.following === NONE) {
            this.view.follow();
        } else {
            this.view.find(byId('query').value);
        }
    }

    showKinds() {
        const {lanes, picture} = this.view;
        byId('kinds').replaceChildren(...lanes.kinds.map(kind => {
            const swatch = make('i', {}), shown = !this.hidden.has(kind.name);
            swatch.style.borderColor = picture.kindColour(kind.text);
            const press = () => {
                if (!this.hidden.delete(kind.name)) {
                    this.hidden.add(kind.name);
                }
                button.setAttribute('aria-pressed', String(!this.hidden.has(kind.name)));
                this.hideKinds();
                this.showCluster();
            };
            const button = make('button', {type: 'button', 'aria-pressed': String(shown), click: press}, swatch,
                `${lanes.byValue ? messageWords(lanes.run, kind.first) : kind.name} `,
                make('small', {}, trim(kind.count, 0)));
            return make('li', {}, button);
        }));
    }

    hideKinds() {
        for (const view of [this.first, this.second]) {
            if (view) {
                view.look.hidden = new Set(view.lanes.kinds.filter(kind => this.hidden.has(kind.name)).map(kind => kind.text));
                view.drawSoon();
            }
        }
    }

    /** Draws idle periods to scale, or shortens them. @param {boolean} even @param {Fold[]} [folds] */
    useRuler(even, folds) {
        const views = this.second ? [this.first, this.second] : [this.first];
        const ruler = new Ruler(views.map(view => view.run), even, folds);
        views.forEach(view => view.useRuler(ruler));
        byId('even').setAttribute('aria-pressed', String(even));
        byId('even').hidden = !even && !ruler.shortens;
        byId('time').max = String(ruler.end);
    }

    toggleRuler() {
        this.useRuler(this.view.picture.ruler.shortens);
        this.view.visit(this.view.look.now);
    }

    /** Shows a changed run below the original one, or the original one alone. @param {View | null} view */
    useSecond(view) {
        const {time} = this.view;
        this.player.stop();
        this.second = view;
        byId('second').hidden = byId('first').querySelector('figcaption').hidden = view === null;
        this.choose(view ?? this.first);
        this.hideKinds();
        this.useRuler(false);
        if (!view) {
            this.first.visit(this.first.lastStopAt(time));
        }
    }

    // ---- the address: "#at=132389&event=410&seed=7&step=2&scenario=..." ----

    /** Put the moment, the seed, the step of a lesson and the scenario of a changed run into the address. */
    async link() {
        const {recording} = this.first.run;
        const lang = new URLSearchParams(location.hash.slice(1)).get('lang');
        const parts = [`at=${Math.round(this.view.time)}`];
        if (this.view.look.now >= 0) {
            parts.push(`event=${this.view.look.now}`);
        }
        if (recording.seed !== '') {
            parts.push(`seed=${recording.seed}`);
        }
        if (this.lesson) {
            parts.push(`step=${this.lesson.step + 1}`);
        }
        if (this.second) {
            parts.push(...this.view === this.first ? ['run=original'] : [], `scenario=${await packText(this.second.run.recording.text)}`);
        }
        if (lang) {
            parts.push(`lang=${lang}`);
        }
        history.replaceState(null, '', `#${parts.join('&')}`);
        byId('linked').textContent = tr`The link is now in the address bar.`;
        await navigator.clipboard?.writeText(location.href).then(() => byId('linked').textContent = tr`Link copied.`, () => undefined);
    }

    /** Many events have the same time, so the link has the event's number. That is used only if it fits the time. */
    readAddress() {
        const address = new URLSearchParams(location.hash.slice(1));
        const [at, event, step] = ['at', 'event', 'step'].map(name => /^\d+$/.test(address.get(name) ?? '') ? Number(address.get(name)) : NaN);
        if (step > 0 && !(this.second && address.has('scenario'))) {
            this.lesson?.go(step - 1);
        }
        const view = address.get('run') === 'original' || !address.has('scenario') ? this.first : this.second ?? this.first;
        if (at >= 0 && view.run.count > 0) {
            const last = lastStop(view.run, at, NONE);
            view.visit(view.run.time[event] === view.run.time[last] ? event : last, event >= 0 ? at : undefined);
        }
    }

    async readScenario() {
        const packed = new URLSearchParams(location.hash.slice(1)).get('scenario');
        if (packed && this.changes.simulator) {
            this.changes.play(await unpackText(packed));
            this.readAddress();
        }
    }

    // ---- keys and buttons ----

    /** Fits the cluster view and the diagrams into the first screen. */
    resize() {
        const stage = byId('stage'), narrow = matchMedia('(max-width: 900px)').matches;
        const height = Math.min(Math.max(window.innerHeight - stage.getBoundingClientRect().top - window.scrollY - 6, 440), 760);
        stage.style.setProperty('--stage', `${height}px`);
        const diagram = narrow ? 340 : this.second ? (height - 80) / 2 : Math.max(height * 0.62, 290);
        for (const view of [this.first, this.second]) {
            view?.picture.measure(diagram);
            view?.drawSoon();
        }
        this.view.cluster.measure(height - CLUSTER_TEXTS_PX, narrow);
        this.showCluster();
    }

    listen() {
        /** @type {Record<string, () => void>} */
        const buttons = {
            back: () => this.view.step(-1, false),
            on: () => this.view.step(1, false),
            'line-back': () => this.view.step(-1, true),
            'line-on': () => this.view.step(1, true),
            closer: () => this.view.zoom(0.5),
            farther: () => this.view.zoom(2),
            all: () => this.view.showPlaces(0, Infinity),
            focus: () => this.view.showFocus(),
            even: () => this.toggleRuler(),
            'help-open': () => byId('help').showModal(),
            link: () => this.link(),
            film: () => this.player.toggle(),
            play: () => this.changes.play(byId('text').value),
            undo: () => this.changes.leave(),
            save: () => this.changes.save(byId('text').value),
            keep: () => this.changes.save((this.second ?? this.first).run.recording.text),
        };
        Object.entries(buttons).forEach(([id, press]) => byId(id).addEventListener('click', press));
        document.addEventListener('keydown', event => this.key(event));
        byId('time').addEventListener('input', () => this.view.visit(this.view.picture.eventAt(Number(byId('time').value))));
        byId('text').addEventListener('input', () => this.changes.typed = true);
        byId('query').addEventListener('input', () => this.view.find(byId('query').value));
        byId('search').addEventListener('submit', (/** @type {Event} */ event) => {
            event.preventDefault();
            this.view.step(1, true);
        });
        byId('overview').addEventListener('pointerdown', (/** @type {PointerEvent} */ event) => {
            const {ruler, span} = this.view.picture, place = (event.offsetX - 8) / (byId('overview').clientWidth - 16) * ruler.end;
            this.view.showPlaces(place - span / 2, place + span / 2);
            this.view.visit(this.view.picture.eventAt(place));
        });
        // While the film plays, a card could be replaced between the press and the release of the button.
        byId('network').addEventListener('pointerdown', () => this.player.pause());
        listenToPointer(byId('first').querySelector('canvas'), () => this.first);
        listenToPointer(byId('second').querySelector('canvas'), () => this.second);
        const observer = new ResizeObserver(() => requestAnimationFrame(() => this.resize()));
        [document.querySelector('header'), byId('lesson-panel'), byId('outcome')].forEach(part => observer.observe(part));
        window.addEventListener('resize', () => this.resize());
        for (const media of ['(prefers-color-scheme: dark)', 'print']) {
            matchMedia(media).addEventListener('change', () => {
                this.resize();
                this.first.draw();
                this.second?.draw();
                this.showKinds();
            });
        }
        window.addEventListener('hashchange', () => this.readAddress());
    }

    /** Goes to the next search match, or else the next lesson step, or else the next timeline line. @param {number} direction */
    next(direction) {
        if (this.lesson && !this.view.found) {
            this.lesson.go(this.lesson.step + direction);
        } else {
            this.view.step(direction, true);
        }
    }

    /** @param {number} by */
    changeSpeed(by) {
        const speed = byId('speed');
        speed.selectedIndex = Math.min(Math.max(speed.selectedIndex + by, 0), speed.length - 1);
    }

    /** @param {KeyboardEvent} event */
    key(event) {
        const target = /** @type {HTMLElement} */ (event.target), typing = target.matches('input[type=search], textarea, select');
        if (typing && event.key === 'Escape') {
            target.blur();
            if (target === byId('query')) {
                byId('query').value = '';
                this.view.find('');
            }
        }
        if (typing || event.key === ' ' && target.matches('button, [role=button]') || event.ctrlKey || event.metaKey || event.altKey || byId('help').open) {
            return;
        }
        /** @type {Record<string, () => void>} */
        const keys = {
            ArrowLeft: () => this.view.step(-1, event.shiftKey),
            ArrowRight: () => this.view.step(1, event.shiftKey),
            ' ': () => this.player.toggle(),
            p: () => this.player.toggle(),
            '<': () => this.changeSpeed(-1),
            '>': () => this.changeSpeed(1),
            Home: () => this.view.visit(0),
            End: () => this.view.visitLast(),
            '+': () => this.view.zoom(0.5),
            '=': () => this.view.zoom(0.5),
            '-': () => this.view.zoom(2),
            0: () => this.view.showPlaces(0, Infinity),
            v: () => this.view.showFocus(),
            t: () => this.toggleRuler(),
            c: () => this.view.visitCause(),
            f: () => this.toggleFollowing(),
            n: () => this.next(1),
            N: () => this.next(-1),
            '/': () => byId('query').focus(),
            '?': () => byId('help').showModal(),
        };
        if (keys[event.key]) {
            event.preventDefault();
            keys[event.key]();
        }
    }
}

async function main() {
    collectMarkup();
    const recording = await unpack('run');
    if (!recording) {
        byId('sentence').textContent = tr`This page contains no recording.`;
        return;
    }
    const text = await recording.json();
    byId('main').hidden = false;
    const page = new Page(text);
    Object.assign(window, {page});
    page.begin();
    await page.changes.offer();
    page.showPanels();
    await page.readScenario();
}

main().catch(problem => {
    byId('sentence').textContent = tr`The recording cannot be read: ${problem.message}`;
    throw problem;
});
