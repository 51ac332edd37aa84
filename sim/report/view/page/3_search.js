// The search syntax: words, sender and receiver, and the order of two events.
'use strict';

/**
 * @typedef {{phrase: string, words: string[], from: number[] | null, to: number[] | null, at: number[] | null}} Pattern
 * @typedef {{main: Pattern, other: Pattern | null, without: boolean, later: boolean}} Query
 */

/** "COMMIT to s2 without an ACK before it": a pattern, and perhaps another one with its order.
 * @param {Run} run @param {string} text @returns {Query | null} */
function parseQuery(run, text) {
    const trimmed = text.trim();
    if (trimmed === '') {
        return null;
    }
    const ordered = /^(.+?)\s+(without|with)\s+(?:an?\s+)?(.+?)\s+(before|after)(?:\s+it)?$/i.exec(trimmed);
    if (ordered) {
        return {main: parsePattern(run, ordered[1]), other: parsePattern(run, ordered[3]),
            without: ordered[2].toLowerCase() === 'without', later: ordered[4].toLowerCase() === 'after'};
    }
    return {main: parsePattern(run, trimmed), other: null, without: false, later: false};
}

/** @param {Run} run @param {string} text @returns {Pattern} */
function parsePattern(run, text) {
    /** @type {Pattern} */
    const pattern = {phrase: text.replace(/\s+/g, ' ').replace(/[.。]$/, '').toLowerCase(), words: [], from: null, to: null, at: null};
    const parts = text.match(/"[^"]*"|\S+/g) ?? [];
    for (let i = 0; i < parts.length; i++) {
        const word = parts[i].toLowerCase(), who = processesNamed(run, parts[i + 1] ?? '');
        if ((word === 'from' || word === 'to' || word === 'at') && who.length > 0) {
            pattern[word] = who;
            i++;
        } else {
            pattern.words.push(parts[i].replace(/^"|"$/g, ''));
        }
    }
    return pattern;
}

/** "s1" or "s1,s2". @param {Run} run @param {string} names */
function processesNamed(run, names) {
    return names.toLowerCase().split(',').map(name => run.processes.findIndex(process => process.name.toLowerCase() === name))
        .filter(process => process >= 0);
}

/** All matches, as a mark for each event and as a list. A message matches only once, at its send event if possible.
 * @param {Run} run @param {Query} query */
function search(run, query) {
    const marks = new Uint8Array(run.count), found = [], fits = matcher(run, query.main);
    const known = query.other ? companions(run, query.other, query.later) : null;
    for (let i = 0; i < run.count; i++) {
        if (fits(i) && (!known || known(i) !== query.without)) {
            marks[i] = 1;
            found.push(i);
        }
    }
    return {marks, found};
}

/** @type {WeakMap<Run, {language: Language, texts: string[], places: Int32Array}>} */
const shownTexts = new WeakMap();

/** The sentences that the page shows, in lower case, and the place of each event's among them; NONE for a change of a field.
 * @param {Run} run */
function sentencesOf(run) {
    const known = shownTexts.get(run);
    if (known?.language === language) {
        return known;
    }
    const shown = {language, texts: /** @type {string[]} */ ([]), places: new Int32Array(run.count).fill(NONE)}, seen = new Map();
    const width = run.processes.length + 1;
    for (let i = 0; i < run.count; i++) {
        const sent = run.kind[i] === ARRIVED ? run.a[i] : run.kind[i] === SENT ? i : NONE;
        if (run.kind[i] === FIELD) {
            continue;
        }
        // Most events are messages, and share few sentences.
        const key = sent < 0 ? eventWords(run, i) :
            ((run.b[sent] * width + run.who[sent] + 1) * width + run.a[sent] + 1) * 3 + (sent !== i ? 2 : Number(run.arrival[i] === Infinity));
        if (!seen.has(key)) {
            seen.set(key, shown.texts.push(eventWords(run, i).toLowerCase()) - 1);
        }
        shown.places[i] = seen.get(key);
    }
    shownTexts.set(run, shown);
    return shown;
}

/** An event matches by what the recording has, or by the sentence on the screen. @param {Run} run @param {Pattern} pattern
 * @returns {(i: number) => boolean} */
function matcher(run, pattern) {
    const messages = new Set();
    run.kind.forEach((kind, i) => kind === SENT && messages.add(run.b[i]));
    // The exact name of a message matches only that message: ACK does not match ACKEPOCH.
    const exact = pattern.words.map(word => run.strings.findIndex((text, n) => text === word && messages.has(n)));
    const recorded = recordMatcher(run, pattern, exact), {texts, places} = sentencesOf(run);
    const plain = pattern.from === null && pattern.to === null && pattern.at === null && exact.every(name => name < 0);
    const parts = plain ? pattern.words.map(word => word.toLowerCase().replace(/[.。]$/, '')) : [pattern.phrase];
    const isSentence = plain || pattern.words.some((word, n) => exact[n] < 0);
    const hits = Uint8Array.from(texts, text => isSentence && parts.every(part => text.includes(part)) ? 1 : 0);
    /** @param {number} i */
    const fits = i => recorded(i) || run.isStop(i) && hits[places[i]] === 1;
    return i => fits(i) && !(run.kind[i] === ARRIVED && run.a[i] >= 0 && fits(run.a[i]));
}

/** @param {Run} run @param {Pattern} pattern @param {number[]} exact for each word, the message that it names, or -1
 * @returns {(i: number) => boolean} */
function recordMatcher(run, pattern, exact) {
    const words = pattern.words.map(word => word.toLowerCase());
    // Each text of the run is compared once, not once for each event that has it.
    const texts = run.strings.map(text => text.toLowerCase());
    const hits = words.map(word => Uint8Array.from(texts, text => text.includes(word) ? 1 : 0));
    const names = words.map(word => Uint8Array.from(run.processes, process => process.name.toLowerCase() === word ? 1 : 0));
    return i => {
        const kind = run.kind[i], who = run.who[i];
        if (kind === ARRIVED || kind === FIELD || kind === STATE || kind === CUT) {
            return false;
        }
        const to = kind === SENT ? run.a[i] : NONE;
        if (pattern.from && !(kind === SENT && pattern.from.includes(who)) || pattern.to && !pattern.to.includes(to) ||
            pattern.at && !pattern.at.includes(who) && !pattern.at.includes(to)) {
            return false;
        }
        const first = kind === DISK ? run.a[i] : kind === ANSWERED ? run.c[i] : run.b[i], second = kind === SENT ? run.c[i] : 0;
        return hits.every((hit, word) => exact[word] >= 0 ? kind === SENT && first === exact[word] :
            hit[first] === 1 || hit[second] === 1 || names[word][who] === 1 || to >= 0 && names[word][to] === 1);
    };
}

/** Is there another event of this pattern before (or after) an event? It counts if it is between the same two processes,
 * about the same transaction where both name one, and, when it comes before, had arrived by then.
 * @param {Run} run @param {Pattern} pattern @param {boolean} later @returns {(i: number) => boolean} */
function companions(run, pattern, later) {
    const fits = matcher(run, pattern), times = new Map();
    const anywhere = pattern.from !== null || pattern.to !== null || pattern.at !== null;
    /** @param {number} i */
    const pair = i => {
        const to = run.kind[i] === SENT ? run.a[i] : run.who[i];
        return anywhere ? '' : `${Math.min(run.who[i], to)} ${Math.max(run.who[i], to)}`;
    };
    for (let i = 0; i < run.count; i++) {
        if (fits(i)) {
            const time = later ? i : run.partner[i] === NONE ? run.kind[i] === SENT ? Infinity : i : run.partner[i];
            for (const key of [`${pair(i)} ${run.field(i, 'zxid')}`, `${pair(i)} any`]) {
                const old = times.get(key);
                times.set(key, old === undefined ? time : later ? Math.max(old, time) : Math.min(old, time));
            }
        }
    }
    return i => {
        const zxid = run.field(i, 'zxid');
        const time = times.get(`${pair(i)} ${zxid === '' ? 'any' : zxid}`);
        return time !== undefined && (later ? time > i : time < i);
    };
}
