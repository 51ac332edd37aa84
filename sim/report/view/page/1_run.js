// A recorded run as columns of numbers, with its causal order and the state at any moment.
// The format of a recording is described in sim/report/view/README.md.
'use strict';

const SENT = 0, ARRIVED = 1, SAID = 2, STATE = 3, ASKED = 4, ANSWERED = 5, FIELD = 6, CUT = 7, DISK = 8;
const ROLE = 0, FAULT = 1, CLIENT = 2;
const NONE = -1;
/** These rows come first in a state table. */
const FIRST_ROWS = ['role', 'state', 'leader', 'epoch', 'term', 'view', 'height', 'vote', 'round', 'last', 'durable', 'committed'];

/**
 * @typedef {{name: string, client: boolean, faulty?: boolean, twin_of?: number}} Process
 * @typedef {{line: number, text: string, mark: string, at: number, why: string}} Verdict
 * @typedef {{version: number, name: string, text: string, seed: string, guest: string, result: string, end: number,
 *   events_played: number, fingerprint: string, release?: string,
 *   byzantine?: {faulty: number, servers: number, tolerated: number, expected_loss: boolean,
 *     power?: number, faulty_power?: number},
 *   finding: null | {check: string, why: string, at: number, begin?: number, from?: number, to?: number, process: number, line: number,
 *     conflicts?: {at: number, client: string, server: string, text: string, answer: string}[]},
 *   processes: Process[], states: {name: string, colour: string}[], verdicts: Verdict[],
 *   colours?: string[], strings: string[], events: number[][], note?: string,
 *   likelihood?: [number, number, number][], likely_at?: number}} Recording
 * @typedef {{name: string, key: number, slots: number[]}} Row       one field; its slot for each process, or -1
 * @typedef {{name: string, processes: number[], rows: Row[]}} Group  fields that are shown as one table
 */

class Run {
    /** @param {Recording} recording */
    constructor(recording) {
        const events = recording.events, count = events.length;
        this.recording = recording;
        this.processes = recording.processes;
        this.strings = recording.strings;
        /** For each state: is it down or paused? */
        this.away = recording.states.map(state => state.name === 'down' || state.name === 'paused');
        this.count = count;
        this.time = new Float64Array(count);
        this.kind = new Uint8Array(count);
        this.who = new Int32Array(count);
        this.a = new Int32Array(count);
        this.b = new Int32Array(count);
        this.c = new Int32Array(count);
        this.d = new Int32Array(count);
        this.e = new Int32Array(count);
        /** The other end: the arrival of a sent message, the response to a request, and vice versa. */
        this.partner = new Int32Array(count).fill(NONE);
        /** The event of the same process before this one. */
        this.before = new Int32Array(count).fill(NONE);
        /** The first event of the step to which this one belongs. */
        this.step = new Int32Array(count);
        /** When a message arrives; Infinity: never. */
        this.arrival = new Float64Array(count);
        /** For each block of 256 events, the latest time that it reaches, including the arrival of its messages. */
        this.latest = new Float64Array((count >> 8) + 1);
        /** The slot of a field that changes, and what a field or a state was before. */
        this.slot = new Int32Array(count);
        this.was = new Int32Array(count);
        /** Fields and states as they are after event `applied`. */
        this.values = new Int32Array(0);
        this.states = new Int32Array(this.processes.length).fill(NONE);
        /** 1 at `from * processes.length + to` for each link that is cut after event `applied`. */
        this.cut = new Uint8Array(this.processes.length ** 2);
        this.applied = NONE;
        /** @type {Group[]} */
        this.groups = [];

        let now = 0;
        const last = new Int32Array(this.processes.length + 1).fill(NONE), asked = new Map();
        for (let i = 0; i < count; i++) {
            const event = events[i];
            now += event[1];
            this.time[i] = now;
            this.kind[i] = event[0];
            this.who[i] = event[2];
            this.a[i] = event[3];
            this.b[i] = event[4];
            this.c[i] = event[5];
            this.d[i] = event[6];
            this.e[i] = event[7];
            this.link(i, asked);
            const lane = event[2] + 1, previous = last[lane];
            const goesOn = previous !== NONE && this.time[previous] === now && event[0] !== ARRIVED;
            this.before[i] = previous;
            this.step[i] = goesOn ? this.step[previous] : i;
            last[lane] = i;
        }
        this.end = Math.max(recording.end, now, 1);
        this.indexTimes();
        this.indexFields();
    }

    /** @param {number} i @param {Map<number, number>} asked */
    link(i, asked) {
        const kind = this.kind[i];
        let other = NONE;
        if (kind === SENT) {
            this.arrival[i] = this.d[i] < 0 ? Infinity : this.time[i] + this.d[i];
        } else if (kind === ARRIVED) {
            other = this.a[i];
        } else if (kind === ASKED) {
            asked.set(this.a[i], i);
        } else if (kind === ANSWERED) {
            other = asked.get(this.a[i]) ?? NONE;
        }
        if (other !== NONE) {
            this.partner[i] = other;
            this.partner[other] = i;
            this.arrival[other] = this.time[i];
        }
    }

    indexTimes() {
        for (let i = 0; i < this.count; i++) {
            const reaches = this.kind[i] === SENT && this.arrival[i] < Infinity ? this.arrival[i] : this.time[i];
            if (reaches > this.latest[i >> 8]) {
                this.latest[i >> 8] = reaches;
            }
        }
    }

    /** Each field of each process has a slot. Each change also stores the previous value, so it can be undone. */
    indexFields() {
        const slots = new Map(), width = this.strings.length;
        /** @type {Map<number, Map<number, number>>} */
        const keys = new Map();
        /** @type {number[]} */
        const values = [];
        const state = new Int32Array(this.processes.length).fill(NONE);
        for (let i = 0; i < this.count; i++) {
            if (this.kind[i] === STATE) {
                this.was[i] = state[this.who[i]];
                state[this.who[i]] = this.a[i];
            } else if (this.kind[i] === FIELD) {
                const id = (this.who[i] + 1) * width + this.a[i];
                let slot = slots.get(id);
                if (slot === undefined) {
                    slot = values.length;
                    slots.set(id, slot);
                    values.push(NONE);
                    const owners = keys.get(this.a[i]) ?? new Map();
                    keys.set(this.a[i], owners.set(this.who[i], slot));
                }
                this.slot[i] = slot;
                this.was[i] = values[slot];
                values[slot] = this.b[i];
            }
        }
        this.values = new Int32Array(values.length).fill(NONE);
        this.groups = this.groupFields(keys);
    }

    /** @param {Map<number, Map<number, number>>} keys @returns {Group[]} */
    groupFields(keys) {
        /** @type {Map<string, {processes: Set<number>, keys: [string, number][]}>} */
        const groups = new Map();
        for (const [key, owners] of keys) {
            const text = this.strings[key], blank = text.indexOf(' ');
            const name = blank < 0 ? text : text.slice(0, blank);
            const group = groups.get(name) ?? {processes: new Set(), keys: []};
            groups.set(name, group);
            group.keys.push([blank < 0 ? '' : text.slice(blank + 1), key]);
            owners.forEach((slot, process) => group.processes.add(process));
        }
        const order = new Intl.Collator('en', {numeric: true});
        const disk = groups.get('disk');
        if (disk) {
            groups.delete('disk');
            groups.set('disk', disk);
        }
        return [...groups].map(([name, group]) => {
            const processes = [...group.processes].sort((x, y) => x - y);
            /** @param {string} row */
            const rank = row => FIRST_ROWS.indexOf(row) + 1 || FIRST_ROWS.length + 1;
            const sorted = group.keys.sort((x, y) => rank(x[0]) - rank(y[0]) || order.compare(x[0], y[0]));
            const rows = sorted.map(([row, key]) => {
                const owners = /** @type {Map<number, number>} */ (keys.get(key));
                return {name: row, key, slots: processes.map(process => owners.get(process) ?? NONE)};
            });
            return {name, processes, rows};
        });
    }

    /** Bring `values`, `states` and `cut` to the moment after event `i`. @param {number} i */
    moveTo(i) {
        while (this.applied < i) {
            const next = ++this.applied;
            if (this.kind[next] === FIELD) {
                this.values[this.slot[next]] = this.b[next];
            } else if (this.kind[next] === STATE) {
                this.states[this.who[next]] = this.a[next];
            } else if (this.kind[next] === CUT) {
                this.setCut(next, this.b[next]);
            }
        }
        while (this.applied > i) {
            const undone = this.applied--;
            if (this.kind[undone] === FIELD) {
                this.values[this.slot[undone]] = this.was[undone];
            } else if (this.kind[undone] === STATE) {
                this.states[this.who[undone]] = this.was[undone];
            } else if (this.kind[undone] === CUT) {
                this.setCut(undone, 1 - this.b[undone]);
            }
        }
    }

    /** @param {number} i @param {number} cut */
    setCut(i, cut) {
        if (this.who[i] >= 0 && this.a[i] >= 0) {
            this.cut[this.who[i] * this.processes.length + this.a[i]] = cut;
        }
    }

    /** @param {number} from @param {number} to */
    isCut(from, to) {
        return this.cut[from * this.processes.length + to] === 1;
    }

    /** The first event at or after a time; `count` if there is none. @param {number} time */
    firstAt(time) {
        let low = 0, high = this.count;
        while (low < high) {
            const middle = (low + high) >> 1;
            if (this.time[middle] < time) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Stepping skips field changes, and the state change after a fault that has its own timeline line. @param {number} i */
    isStop(i) {
        return this.kind[i] !== FIELD && !(this.kind[i] === STATE && this.away[this.a[i]]);
    }

    /** The last event before the next stop. @param {number} i */
    through(i) {
        while (i + 1 < this.count && !this.isStop(i + 1)) {
            i++;
        }
        return i;
    }

    /** The last event of the step of event `i`, or the last one before a fault interrupts it. Fields change at the end of a step.
     * @param {number} i */
    endOfStep(i) {
        let last = i;
        for (let at = i + 1; at < this.count && this.time[at] === this.time[i]; at++) {
            if (this.code(at) === 'sim.fault') {
                break;
            }
            if (this.step[at] === this.step[i] || this.kind[at] === CUT && this.code(i) === 'sim.fault') {
                last = at;
            } else if (this.who[at] >= 0 && this.kind[at] !== FIELD) {
                break;
            }
        }
        return this.through(last);
    }

    /** The next event from `i` in a direction for which `wanted` holds; `i` itself if there is none.
     * @param {number} i @param {number} direction @param {(i: number) => boolean} wanted */
    seek(i, direction, wanted) {
        for (let next = i + direction; next >= 0 && next < this.count; next += direction) {
            if (wanted(next)) {
                return next;
            }
        }
        return i;
    }

    /** The causal past of event `i` and of `others`: 1 for each event that can have influenced them.
     * @param {number} i @param {number[]} [others] */
    past(i, others = []) {
        const known = new Uint8Array(this.count), reach = new Int32Array(this.processes.length + 1).fill(NONE);
        [i, ...others].forEach(event => reach[this.who[event] + 1] = event);
        for (let at = Math.max(i, ...others); at >= 0; at--) {
            if (at <= reach[this.who[at] + 1]) {
                known[at] = 1;
                if (this.kind[at] === ARRIVED && this.a[at] >= 0) {
                    const sender = this.who[this.a[at]] + 1;
                    reach[sender] = Math.max(reach[sender], this.a[at]);
                }
            }
        }
        return known;
    }

    /** The events that event `i` can have influenced, up to event `end`. @param {number} i @param {number} end */
    future(i, end) {
        const touched = new Uint8Array(this.count), since = new Int32Array(this.processes.length + 1).fill(this.count);
        since[this.who[i] + 1] = i;
        for (let at = i; at <= end; at++) {
            const lane = this.who[at] + 1;
            if (this.kind[at] === ARRIVED && this.a[at] >= 0 && touched[this.a[at]]) {
                since[lane] = Math.min(since[lane], at);
            }
            touched[at] = at >= since[lane] ? 1 : 0;
        }
        return touched;
    }

    /** A field of a message, as "1:3" of "zxid=1:3"; '' without one. @param {number} i @param {string} name */
    field(i, name) {
        const sent = this.kind[i] === ARRIVED ? this.a[i] : i;
        if (sent < 0 || this.kind[sent] !== SENT) {
            return '';
        }
        const text = ' ' + this.message(sent).fields, at = text.indexOf(' ' + name + '=');
        return at < 0 ? '' : shortZxid(text.slice(at + name.length + 2).split(' ', 1)[0]);
    }

    /** The fields of a message, and apart from them its first bytes, which can look like fields. @param {number} sent */
    message(sent) {
        const text = this.strings[this.c[sent]], found = /(?:^| )content="((?:[^"\\]|\\.)*)"(\.\.\.)?$/.exec(text);
        return {fields: text.slice(0, found?.index), content: found ? found[1].replace(/\\"/g, '"') + (found[2] ? '…' : '') : ''};
    }

    /** The stable code of a timeline line; '' for other events, and for lines to which the guest gave no code.
     * @param {number} i */
    code(i) {
        return this.kind[i] === SAID ? this.strings[this.d[i]] : '';
    }

    /** The values that come with the code of a timeline line. @param {number} i @returns {Record<string, string>} */
    lineValues(i) {
        return Object.fromEntries(this.kind[i] === SAID ? parseFields(this.strings[this.e[i]]) : []);
    }

    /** The arrival that caused a step, or NONE. For a step after a disk write, it is the arrival that caused the write.
     * @param {number} i */
    cause(i) {
        const first = this.step[i];
        if (this.kind[first] === ARRIVED) {
            return first;
        }
        const about = this.field(i, 'zxid');
        let written = false, found = NONE;
        for (let at = this.before[first], tries = 0; at !== NONE && tries < 200; at = this.before[at], tries++) {
            written = written || (this.kind[at] === DISK && this.time[first] - this.time[at] < 50000);
            if (this.kind[at] === ARRIVED && about !== '' && this.field(at, 'zxid') === about) {
                return at;
            }
            if (this.kind[at] === ARRIVED && written && found === NONE) {
                found = at;
            }
            if (found !== NONE && about === '') {
                break;
            }
        }
        return found;
    }

    /** The causal chain of messages that led to event `i`, newest first. @param {number} i */
    chain(i) {
        const links = [];
        for (let arrived = this.cause(i); arrived !== NONE && links.length < 24; arrived = this.cause(this.a[arrived])) {
            if (this.a[arrived] < 0) {
                break;
            }
            links.push(this.a[arrived]);
        }
        return links;
    }

    /** The events of an operation: those that causally follow the request and precede the response, without the messages of
     * other transactions. @param {number} asked the event of the request */
    story(asked) {
        const end = this.partner[asked] === NONE ? this.count - 1 : this.partner[asked];
        const touched = this.future(asked, end), known = this.partner[asked] === NONE ? touched : this.past(end);
        const zxid = this.ownZxid(asked, end);
        const story = new Uint8Array(this.count), events = [];
        let proposed = false;
        for (let i = asked; i <= end; i++) {
            if (!touched[i] || !known[i]) {
                continue;
            }
            const message = this.kind[i] === SENT;
            const carried = message ? this.field(i, 'zxid') : '';
            proposed = proposed || (zxid !== '' && carried === zxid);
            const foreign = message && zxid !== '' && (carried === '' ? proposed : carried !== zxid);
            if (!foreign && (message || this.kind[i] === SAID || i === asked || i === end)) {
                story[i] = 1;
                events.push(i);
            }
        }
        return {marks: story, events};
    }

    /** The transaction of an operation, from the reply that ended it. @param {number} asked @param {number} end */
    ownZxid(asked, end) {
        const arrived = this.step[end];
        const reply = this.kind[arrived] === ARRIVED ? this.field(arrived, 'zxid') : '';
        const told = /zxid[ =]([0-9a-fx:]+)/.exec(this.kind[end] === ANSWERED ? this.strings[this.c[end]] : '');
        return told ? shortZxid(told[1]) : reply;
    }
}

/** The place of the last item at or before event `i` in a sorted list; -1: all are later.
 * @template T @param {T[]} items @param {number} i @param {(item: T) => number} [eventOf] */
function lastUpTo(items, i, eventOf = Number) {
    let low = 0, high = items.length;
    while (low < high) {
        const middle = (low + high) >> 1;
        if (eventOf(items[middle]) <= i) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low - 1;
}

/** Splits `zxid=1:3 path="/a b"` into names and values, without the quotes. @param {string} text @returns {[string, string][]} */
function parseFields(text) {
    return [...text.matchAll(/([^\s=]+)=(?:"((?:[^"\\]|\\.)*)"|(\S*))/g)]
        .map(([, name, quoted, plain]) => [name, quoted?.replace(/\\(["\\])/g, '$1') ?? plain]);
}

/** "1:3" for 0x100000003, as the timeline has it: epoch and counter. @param {string} value */
function shortZxid(value) {
    const [, high, low] = /^0x([0-9a-f]+)([0-9a-f]{8})$/.exec(value) ?? [];
    return high === undefined ? value === '0x0' ? '0:0' : value : `${parseInt(high, 16)}:${parseInt(low, 16)}`;
}

/** Decodes the gzip and base64 content of an element; null if it is empty. @param {string} id
 * @returns {Promise<Response | null>} */
async function unpack(id) {
    const packed = document.getElementById(id)?.textContent?.trim() ?? '';
    if (packed === '') {
        return null;
    }
    const {body} = await fetch(`data:application/gzip;base64,${packed}`);
    return new Response(/** @type {ReadableStream} */ (body).pipeThrough(new DecompressionStream('gzip')));
}
