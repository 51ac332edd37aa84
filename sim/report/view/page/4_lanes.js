// The static content of the lanes: state bars, operations, cuts, the colours of messages, faulty nodes and altered messages.
'use strict';

/** As plot_kind_colours and plot_fate_colours in sim/report/plot/plot_legend.c: the same message looks the same in both. */
const KIND_COLOURS = ['#3b6fb6', '#d97706', '#12857c', '#c51b7d', '#6a51a3', '#5f9e1f', '#8c510a', '#404040', '#a0a0a0'];
const FATE_COLOURS = ['#969696', '#1a9850', '#d73027', '#f29f05'];
const OTHERS = KIND_COLOURS.length - 1;

/**
 * @typedef {{at: number, from: number, to: number, state: number}} Bar            `at` is the event that begins it
 * @typedef {{at: number, from: number, to: number, fate: number, row: number, words: string}} Operation
 * @typedef {{from: number, to: number, both: number[], out: number[]}} Cut         the peers that are cut off both ways, and outwards only
 * @typedef {{kind: string, field: string, original?: string, altered?: string}} Alteration
 * @typedef {{name: string, text: number, count: number, first: number, colour: number}} Kind   of messages; `text` is its string
 */

class Lanes {
    /** @param {Run} run */
    constructor(run) {
        this.run = run;
        /** @type {Bar[][]} */
        this.bars = run.processes.map(() => []);
        /** @type {Operation[][]} */
        this.operations = run.processes.map(() => []);
        /** @type {Cut[][]} */
        this.cuts = run.processes.map(() => []);
        /** @type {number[]} the timeline lines about faults */
        this.faults = [];
        /** @type {number[]} the timeline lines about the locks of ZooKeeper clients */
        this.claims = [];
        this.faulty = run.processes.map(process => process.faulty === true);
        /** @type {Map<number, Alteration[]>} by the event that sends the message */
        this.alterations = new Map();
        const blocked = run.processes.map(() => new Set()), since = run.processes.map(() => 0), sends = [];
        for (let i = 0; i < run.count; i++) {
            const who = run.who[i];
            switch (run.kind[i]) {
            case SENT:
                sends.push(i);
                break;
            case SAID:
                this.addLine(i);
                break;
            case STATE:
                this.addBar(i);
                break;
            case ASKED:
                this.addOperation(i);
                break;
            case CUT:
                if (who >= 0 && run.a[i] >= 0) {
                    [who, run.a[i]].forEach(process => this.endCut(process, blocked, since, run.time[i]));
                    run.b[i] ? blocked[who].add(run.a[i]) : blocked[who].delete(run.a[i]);
                }
                break;
            }
        }
        blocked.forEach((peers, process) => this.endCut(process, blocked, since, run.end));
        /** For each message that is sent, the `text` of its kind. */
        this.kindOf = run.b;
        this.byValue = this.splitByValue(sends);
        this.kinds = this.colourKinds(sends);
        this.colourOf = new Uint8Array(run.strings.length).fill(OTHERS);
        this.kinds.forEach(kind => this.colourOf[kind.text] = kind.colour);
    }

    /** @param {number} i */
    addLine(i) {
        const run = this.run, who = run.who[i];
        if (isFault(run, i)) {
            this.faults.push(i);
        }
        if (who < 0) {
            return;
        }
        if (run.code(i) === 'sim.byzantine') {
            this.addAlteration(i);
        } else if (run.code(i) === 'claim') {
            this.claims.push(i);
        }
        // Older recordings do not mark faulty processes, and a guest can have traitors of its own.
        this.faulty[who] ||= run.code(i) === 'sim.byzantine' || run.a[i] === FAULT && isTraitor(run, i);
    }

    /** The line follows the message that it is about. @param {number} i */
    addAlteration(i) {
        const run = this.run, {to, message, kind = '', field = '', original, altered} = run.lineValues(i);
        for (let at = run.before[i], tries = 0; at !== NONE && run.time[at] === run.time[i] && tries < 1000; at = run.before[at], tries++) {
            if (run.kind[at] === SENT && run.strings[run.b[at]] === message && nameOf(run, run.a[at]) === to) {
                this.alterations.set(at, [...this.alterations.get(at) ?? [],
                    {kind, field, ...original || altered ? {original, altered} : {}}]);
                return;
            }
        }
    }

    /** @param {number} i */
    addBar(i) {
        const run = this.run, bars = this.bars[run.who[i]], last = bars[bars.length - 1];
        if (last) {
            last.to = run.time[i];
            if (last.to === last.from) {
                bars.pop();
            }
        }
        bars.push({at: i, from: run.time[i], to: run.end, state: run.a[i]});
    }

    /** Overlapping operations are placed in up to three rows. @param {number} i */
    addOperation(i) {
        const run = this.run, operations = this.operations[run.who[i]], answered = run.partner[i];
        const to = answered === NONE ? run.end : run.time[answered];
        let row = 0;
        for (let j = operations.length - 1; j >= Math.max(0, operations.length - 3); j--) {
            if (operations[j].to > run.time[i] && operations[j].row === row) {
                row = (row + 1) % 3;
            }
        }
        operations.push({at: i, from: run.time[i], to, fate: answered === NONE ? 0 : run.b[answered], row,
            words: run.strings[run.b[i]]});
    }

    /** A one-way cut belongs to the lane of the sender only.
     * @param {number} process @param {Set<number>[]} blocked the receivers that each process cannot reach
     * @param {number[]} since @param {number} time */
    endCut(process, blocked, since, time) {
        if (blocked[process].size > 0 && time > since[process]) {
            const peers = [...blocked[process]].sort((x, y) => x - y), cuts = this.cuts[process], last = cuts[cuts.length - 1];
            const both = peers.filter(peer => blocked[peer].has(process)), out = peers.filter(peer => !blocked[peer].has(process));
            if (last && last.to === since[process] && `${last.both} ${last.out}` === `${both} ${out}`) {
                last.to = time;
            } else {
                cuts.push({from: since[process], to: time, both, out});
            }
        }
        since[process] = time;
    }

    /** If all messages have one name and a few key values, such as attack and retreat, each value becomes a kind with a colour.
     * @param {number[]} sends */
    splitByValue(sends) {
        const run = this.run, texts = new Map(), kindOf = run.b.slice();
        for (const i of sends) {
            const value = keyValues(run, i);
            kindOf[i] = texts.get(value) ?? run.c[i];
            if (texts.set(value, kindOf[i]).size > 4 || run.b[i] !== run.b[sends[0]]) {
                return false;
            }
        }
        this.kindOf = kindOf;
        return true;
    }

    /** @param {number[]} sends @returns {Kind[]} */
    colourKinds(sends) {
        /** @type {Map<number, Kind>} */
        const byText = new Map();
        for (const i of sends) {
            const text = this.kindOf[i], kind = byText.get(text) ?? {name: this.run.strings[text], text, count: 0, first: i, colour: OTHERS};
            kind.count++;
            byText.set(text, kind);
        }
        const kinds = [...byText.values()], given = !this.byValue && this.run.recording.colours?.map(names => names.split(' '));
        if (given) {
            for (const kind of kinds) {
                const own = given.findIndex(names => names.includes(kind.name)), any = given.findIndex(names => names.includes('*'));
                kind.colour = own >= 0 ? Math.min(own, OTHERS) : any >= 0 ? any : OTHERS;
            }
            return kinds.sort((x, y) => x.colour - y.colour);
        }
        // The most frequent ones have a colour each, in the order in which they first appear.
        const frequent = new Set([...kinds].sort((x, y) => y.count - x.count).slice(0, OTHERS));
        let colour = 0;
        for (const kind of kinds) {
            if (frequent.has(kind)) {
                kind.colour = colour++;
            }
        }
        return kinds;
    }
}

/** @param {Run} run @param {Cut} cut */
function cutWords(run, {both, out}) {
    /** @param {number[]} peers */
    const names = peers => peers.length > 4 ? tr`${peers.length} others` : peers.map(peer => nameOf(run, peer)).join(', ');
    return [both.length > 0 ? tr`cut off from ${names(both)}` : '', out.length > 0 ? tr`cannot send to ${names(out)}` : '']
        .filter(part => part !== '').join('; ');
}

/** The label of a message: its name, and its key values or its alteration. @param {Lanes} lanes @param {number} sent */
function labelOfMessage({run, alterations}, sent) {
    const altered = alterations.get(sent);
    return altered ? `${FAULTY_SIGN} ${run.strings[run.b[sent]]} ${alterationWords(altered[0])}` : messageWords(run, sent);
}

/** "view 3 → 4", or the kind of an alteration that has no values. @param {Alteration} alteration */
function alterationWords({kind, field, original, altered}) {
    return original === undefined || altered === undefined ? `${term(kind)} ${field}`.trim() :
        `${term(field)} ${shorten(shortZxid(original), 18)} → ${shorten(shortZxid(altered), 18)}`.trim();
}
