// "What if": the WebAssembly simulator in the page, and suggested edits of the scenario. Every run starts from the beginning,
// so a change is always a scenario line that the user can read, keep or remove.
'use strict';

/** @typedef {{line: number, column: number, text: string, warning: boolean}} Problem */

class Simulator {
    /** @param {WebAssembly.Module} module */
    constructor(module) {
        this.module = module;
        this.load();
    }

    load() {
        this.exports = /** @type {any} */ (new WebAssembly.Instance(this.module, {}).exports);
    }

    /** @param {number} at @returns {any} */
    read(at) {
        const {buffer} = this.exports.memory, start = at >>> 0, length = new DataView(buffer).getUint32(start, true);
        return JSON.parse(new TextDecoder().decode(new Uint8Array(buffer, start + 4, length)));
    }

    /** Runs a scenario. @param {string} text @param {string} seed
     * @returns {{recording?: Recording, problems?: Problem[]}} */
    play(text, seed) {
        const bytes = new TextEncoder().encode(text), at = this.exports.terrarium_room(bytes.length) >>> 0;
        const number = /^\d+$/.test(seed) ? BigInt(seed) : 0n;
        new Uint8Array(this.exports.memory.buffer, at, bytes.length).set(bytes);
        let answer;
        try {
            answer = this.read(this.exports.terrarium_play(at, bytes.length, Number(number & 0xffffffffn), Number(number >> 32n)));
        } catch (problem) {
            const why = this.read(this.exports.terrarium_why());
            this.load();
            throw new Error(why.defect || String(problem));
        }
        return answer.problems ? {problems: answer.problems} : {recording: answer};
    }
}

/** The simulator of this page, or null if it was built without one. @returns {Promise<Simulator | null>} */
async function findSimulator() {
    const packed = await unpack('simulator');
    return packed ? new Simulator(await WebAssembly.compile(await packed.arrayBuffer())) : null;
}

/** @param {string} text @param {string} line */
function addLine(text, line) {
    return `${text.replace(/\s+$/, '')}\n${line}\n`;
}

/** A saved scenario names the release that wrote it.
 * @param {string} text @param {string} [release] */
function withRelease(text, release) {
    return !release || /^release[ \t]/m.test(text) ? text : addLine(text, `release   ${release}`);
}

/** A saved scenario names the seed of its run. A new `fuzz` line would also change the length of the run, so that is stated too.
 * @param {string} text @param {string} seed @param {number} end of the run */
function withSeed(text, seed, end) {
    const seeds = `seeds=${seed}..${seed}`, fuzz = /^fuzz\b[^#\r\n]*/m;
    if (!/^[1-9]\d*$/.test(seed)) {
        return text;
    }
    if (fuzz.test(text)) {
        return text.replace(fuzz, line => /\sseeds=/.test(line) ? line.replace(/seeds=\S*/, seeds) : line.replace('fuzz', `fuzz ${seeds}`));
    }
    return addLine(/^run[ \t]/m.test(text) ? text : addLine(text, `run       ${Math.ceil(end)}us`), `fuzz      ${seeds}`);
}

/** @typedef {{words: () => string, done: () => string, change: (text: string) => string, at?: number}} Change
 * `words` offers the change and `done` reports it. They are functions because the language can change.
 * `at` is the time of an added fault. */

/** The suggested changes for an event. Each one edits the text of the scenario. @param {Run} run @param {number} i
 * @returns {Change[]} */
function changesOf(run, i) {
    /** @type {Change[]} */
    const changes = [];
    const who = run.who[i], sent = run.kind[i] === ARRIVED ? run.a[i] : i;
    if (run.kind[i] === SAID && isFault(run, i)) {
        const line = run.c[i];
        if (line > 0) {
            changes.push({words: () => tr`… without this fault (line ${line})?`, done: () => tr`You removed the fault of line ${line}.`,
                change: text => takeOut(text, line)});
        }
    }
    if (sent >= 0 && run.kind[sent] === SENT) {
        const at = Math.max(Math.round(run.time[sent]) - 1, 0), link = `${nameOf(run, run.who[sent])} -> ${nameOf(run, run.a[sent])}`;
        const later = Math.max(Math.round((run.d[sent] > 0 ? run.d[sent] : 500) * 20 / 1000), 1);
        const message = run.strings[run.b[sent]];
        changes.push({words: () => tr`… if this ${message} took ${later} ms?`,
            done: () => tr`You delayed a ${message} by ${later} ms at ${clock(at)}.`,
            change: text => addLine(text, `at ${at}us delay ${link} ${later}ms for 2us`)});
    }
    if (who >= 0 && !run.processes[who].client) {
        run.moveTo(run.endOfStep(i));
        changes.push(changeOfServer(run, who, run.time[i]));
    }
    return changes;
}

/** Adds a fault just after `time`. @param {number} time @param {string} action */
function faultAt(time, action) {
    return {at: time, change: (/** @type {string} */ text) => addLine(text, `at ${Math.round(time) + 1}us ${action}`)};
}

/** False if a scenario sets its own length, or has a workload without an end. @param {string} text */
function canRunLonger(text) {
    return !text.split('\n').some(line => /^\s*(run|fuzz)\s|^[^#]*\bend\s*(#.*)?$|^\s*every\s(?!.*\buntil\b)/.test(line));
}

/** Crashes a server, or starts it if it is down at the moment to which the run has been moved.
 * @param {Run} run @param {number} server @param {number} time @returns {Change} */
function changeOfServer(run, server, time) {
    const name = nameOf(run, server);
    return stateOf(run, run.states[server]) === 'down' ?
        {words: () => tr`… if ${name} started here?`, done: () => tr`You started ${name} at ${clock(time)}.`,
            ...faultAt(time, `start ${name}`)} :
        {words: () => tr`… if ${name} crashed here?`, done: () => tr`You crashed ${name} at ${clock(time)}.`,
            ...faultAt(time, `crash ${name}`)};
}

/** Cuts a link, or heals it if it is cut in either direction.
 * @param {Run} run @param {number} one @param {number} other @param {number} time @returns {Change} */
function changeOfLink(run, one, other, time) {
    const [a, b] = [nameOf(run, one), nameOf(run, other)];
    return run.isCut(one, other) || run.isCut(other, one) ?
        {words: () => tr`… if the link between ${a} and ${b} were healed here?`,
            done: () => tr`You healed the link between ${a} and ${b} at ${clock(time)}.`, ...faultAt(time, `heal ${a} <-> ${b}`)} :
        {words: () => tr`… if the link between ${a} and ${b} were cut here?`,
            done: () => tr`You cut the link between ${a} and ${b} at ${clock(time)}.`, ...faultAt(time, `cut ${a} <-> ${b}`)};
}

/** What followed a change: who leads in the end, and whether the checks and expectations held.
 * @param {Run} run the changed run @param {number} differs its first event that differs */
function aftermathWords(run, differs) {
    const leads = run.recording.states.map(state => /^lead/.test(state.name)), parts = [];
    /** @param {number} i */
    const leadersAt = i => {
        run.moveTo(i);
        return run.processes.map((process, n) => n).filter(n => leads[run.states[n]]);
    };
    const before = leadersAt(differs - 1), after = leadersAt(run.count - 1);
    const next = [...termBeginnings(run)].find(i => i >= differs) ?? NONE;
    if (next >= differs) {
        const later = roughly(run.time[next] - run.time[differs]), name = nameOf(run, run.who[next]);
        parts.push(before.includes(run.who[next]) ? tr`${later} later ${name} was elected again.` : tr`${later} later ${name} took over as leader.`);
    } else if (after.length > 0) {
        parts.push(tr`${listed(after.map(n => nameOf(run, n)))} remained the leader.`);
    }
    if (after.length === 0 && (before.length > 0 || next >= differs)) {
        parts.push(tr`There was no leader when the run ended at ${clock(run.end)}.`);
    }
    parts.push(sightOfFinding(run)?.words ?? (heldWords(run).trim() || tr`No check was violated.`));
    return parts.join(' ');
}

/** Make a line a comment, so that the others keep their numbers. @param {string} text @param {number} line from 1 */
function takeOut(text, line) {
    const lines = text.split('\n');
    lines[line - 1] = lines[line - 1].replace(/^(\s*)(?!#)/, '$1# ');
    return lines.join('\n');
}

/** The first event in which two runs differ, as its place in the second one; -1: they are the same.
 * @param {Run} one @param {Run} other */
function firstDifference(one, other) {
    /** Changes of fields are no events of their own. @param {Run} run @param {number} i */
    const after = (run, i) => {
        do {
            i++;
        } while (run.kind[i] === FIELD);
        return i;
    };
    let i = after(one, NONE), j = after(other, NONE);
    for (; i < one.count && j < other.count; i = after(one, i), j = after(other, j)) {
        if (one.time[i] !== other.time[j] || eventWords(one, i) !== eventWords(other, j)) {
            return j;
        }
    }
    return i === one.count && j === other.count ? -1 : Math.min(j, other.count - 1);
}

/** Encodes text for a URL, with gzip and base64url. @param {string} text */
async function packText(text) {
    const stream = new Blob([text]).stream().pipeThrough(new CompressionStream('gzip'));
    const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
    return btoa(String.fromCharCode(...bytes)).replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '');
}

/** @param {string} packed */
async function unpackText(packed) {
    const bytes = Uint8Array.from(atob(packed.replace(/-/g, '+').replace(/_/g, '/')), letter => letter.charCodeAt(0));
    return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))).text();
}
