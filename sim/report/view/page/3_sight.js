// The first view of a page: a one-sentence summary of the run, and the event to open at.
// The choice depends on the codes and values of timeline lines, not on their wording.
'use strict';

/** @typedef {{from: number, to: number}} Period
 * @typedef {{words: string, focus: number, others: number[], seen: number[], period?: Period}} Sight   `others`: events elsewhere
 * that belong to the focus; `seen`: further events that should be in view; `period`: the times that must be in view */

/** In order of preference: the violation, an equivocation, a change of leader, the first fault, or the outcome.
 * @param {Run} run @returns {Sight} */
function firstSight(run) {
    if (run.count === 0) {
        return {words: tr`The run has no events.`, focus: NONE, others: [], seen: []};
    }
    const end = heldWords(run);
    const found = sightOfFinding(run);
    return found ? {...found, period: periodOfFinding(run)} :
        sightOfEquivocation(run, end) ?? sightOfLeaders(run, end) ?? sightOfFault(run, end) ?? sightOfOutcome(run, end);
}

/** From the first conflicting operation, or the first fault that has led to the finding. Without such operations, an attack and a
 * moment at which the violation became likely are best seen message by message. @param {Run} run @returns {Period | undefined} */
function periodOfFinding(run) {
    const {finding, byzantine, likely_at: likely} = run.recording;
    if (finding?.begin === undefined || !finding.conflicts && (byzantine || likely !== undefined)) {
        return undefined;
    }
    const from = Math.max(finding.begin, run.time[0]), to = finding.to ?? finding.at;
    return from < to ? {from, to} : undefined;
}

/** The outcome of a run without a finding, with a leading space. @param {Run} run */
function heldWords(run) {
    const held = run.recording.verdicts.filter(verdict => verdict.mark === 'held').length;
    if (run.recording.result === 'undecided') {
        return ` ${tr`A check is undecided, so the run has neither passed nor failed.`}`;
    }
    return held === 0 ? '' : ` ${held === 1 ? tr`The expectation held.` : held === 2 ? tr`Both expectations held.` : tr`All ${held} expectations held.`}`;
}

/** @param {Run} run @returns {Sight | null} */
function sightOfFinding(run) {
    const {finding, text} = run.recording;
    if (!finding) {
        return null;
    }
    const at = clock(finding.at), why = term(finding.why.replace(/\.$/, ''));
    if (finding.check === 'expectation' || finding.check === 'progress') {
        const line = text.split('\n')[finding.line - 1]?.replace(/\s+/g, ' ').trim() ?? '';
        const words = finding.check === 'expectation' ? tr`Expectation failed at ${at}: ${why.replace(/: ([^:]*)$/, ' ($1)')}.` :
            tr`No progress: ${line ? `${why} (${line})` : why}.`;
        const cause = finding.to ?? finding.at; // A measured outage may have ended long before the expectation failed.
        return {words, focus: openOperation(run, `${line} ${finding.why}`, cause), others: [], seen: lastFaults(run, cause)};
    }
    const told = run.seek(run.firstAt(finding.at + 1), -1, i => run.code(i) === 'sim.violated');
    const focus = run.seek(told, -1, i => run.isStop(i) && run.who[i] >= 0 && (finding.process < 0 || run.who[i] === finding.process));
    const others = conflictingOperations(run, focus) ?? relatedEvents(run, focus, finding.why);
    const words = tr`Violation at ${at}: ${why}.`, likely = run.recording.likely_at;
    if (likely !== undefined) {
        // The cause is a fault at that moment, or else the step of a process.
        const after = run.firstAt(likely + 1), fault = run.seek(after, -1, i => run.time[i] < likely || isFault(run, i) && !endsFault(run, i));
        const last = run.seek(after, -1, i => run.isStop(i) && run.who[i] >= 0);
        const turn = run.time[fault] === run.time[last] && isFault(run, fault) ? fault : run.step[last];
        const both = tr`${words} It became likely at ${clock(likely)}: ${faultWords(run, turn)}.`;
        return finding.conflicts ? {words: both, focus, others, seen: [...others, turn]} :
            {words: both, focus: turn, others: [focus, ...others], seen: [...run.chain(turn), focus]};
    }
    return {words, focus, others, seen: [...others, ...run.chain(focus)]};
}

/** The ends of the other operations that a check of a client history names; null if it names none.
 * @param {Run} run @param {number} focus */
function conflictingOperations(run, focus) {
    const named = new Set(), ends = [];
    for (let i = run.count - 1; i >= 0; i--) {
        if (run.code(i) === 'sim.conflict') {
            named.add(run.lineValues(i).op);
        } else if (i !== focus && run.code(i) === 'sim.operation' && named.has(run.lineValues(i).op)) {
            ends.push(i);
        }
    }
    return named.size === 0 ? null : ends;
}

/** The last operation before `time` whose name occurs in `text`, or else the last event before that time.
 * @param {Run} run @param {string} text @param {number} time */
function openOperation(run, text, time) {
    const words = new Set(text.split(/[\s,;:(){}]+/)), last = run.firstAt(time + 1);
    const asked = run.seek(last, -1, i => run.kind[i] === ASKED && words.has(run.strings[run.b[i]].split(':', 1)[0]));
    return asked < last ? asked : run.seek(last, -1, i => run.isStop(i) && run.who[i] >= 0 && (run.kind[i] !== SAID || run.a[i] <= CLIENT));
}

/** @param {Run} run @param {number} time */
function lastFaults(run, time) {
    const faults = [];
    for (let i = run.firstAt(time) - 1; i >= 0 && faults.length < 4; i--) {
        if (isFault(run, i)) {
            faults.push(i);
        }
    }
    return faults;
}

/** The first change of leader, with its cause if the run shows one. @param {Run} run @param {string} end @returns {Sight | null} */
function sightOfLeaders(run, end) {
    const change = leaderChange(run);
    if (!change) {
        return null;
    }
    const {leader, gone, next} = change, successor = next < 0 ? '' : nameOf(run, run.who[next]), again = next >= 0 && run.who[next] === leader;
    if (gone === NONE) {
        const at = clock(run.time[next]);
        const words = again ? tr`${successor} was elected again at ${at}.` : tr`${successor} took over from ${nameOf(run, leader)} as leader at ${at}.`;
        return {words: words + end, focus: next, others: [], seen: run.chain(next)};
    }
    const later = next < 0 ? '' : roughly(run.time[next] - run.time[gone]);
    const then = next < 0 ? tr`no new leader took over` : again ? tr`${later} later ${successor} was elected again` : tr`${later} later ${successor} took over`;
    const what = run.kind[gone] !== STATE ? faultWords(run, gone) :
        tr`${nameOf(run, run.who[gone])}, the leader, ${howItWent(run, gone)}`;
    // The messages that led to the crash should be in view too.
    return {words: tr`${what} at ${clock(run.time[gone])}; ${then}.` + end, focus: next < 0 ? lastStop(run, run.time[gone], run.who[gone]) : next,
        others: [], seen: [gone, ...run.chain(gone), ...next < 0 ? [] : run.chain(next)]};
}

/** How the leader went away. @param {Run} run @param {number} gone its state change */
function howItWent(run, gone) {
    if (stateOf(run, run.a[gone]) !== 'down') {
        return tr`was paused`;
    }
    const told = run.seek(gone, -1, i => run.time[i] < run.time[gone] || run.who[i] === run.who[gone] && isFault(run, i));
    const word = run.time[told] === run.time[gone] && isFault(run, told) ? run.lineValues(told).kind : '';
    return word === 'crash' ? tr`crashed` : word === 'stop' ? tr`was stopped` : word === 'restart' ? tr`was restarted` : tr`went down`;
}

/** A traitor that sends conflicting messages in one step. @param {Run} run @param {string} end
 * @returns {Sight | null} */
function sightOfEquivocation(run, end) {
    const traitors = new Set();
    for (let i = 0; i < run.count; i++) {
        if (isTraitor(run, i)) {
            traitors.add(run.who[i]);
        } else if (run.kind[i] === SENT && traitors.has(run.who[i])) {
            const told = withinStep(run, i).filter(at => run.kind[at] === SENT && run.b[at] === run.b[i]);
            const [field, ...values] = [...new Set(told.map(at => run.message(at).fields.split(' ', 1)[0]))]
                .flatMap((text, n) => n === 0 ? text.split('=') : text.split('=')[1]);
            if (values.length > 1) {
                const name = run.strings[run.b[i]].toLowerCase(), who = nameOf(run, run.who[i]);
                const parts = values.map(value => {
                    const to = told.filter(at => run.strings[run.c[at]].startsWith(`${field}=${value}`)).map(at => nameOf(run, run.a[at]));
                    return name === field ? tr`${listed(to)} to ${term(value)}` : `${listed(to)} ${field}=${value}`;
                });
                const outcome = sightOfOutcome(run, end), last = told[told.length - 1];
                const words = name === field ? tr`${who} ${term(`${name}s`)} ${listed(parts)}.` : tr`${who} tells ${listed(parts)}.`;
                return {words: `${words} ${outcome.words}`, focus: last,
                    others: told.slice(0, -1), seen: [outcome.focus, ...outcome.seen.slice(0, 1)]};
            }
        }
    }
    return null;
}

/** "a, b and c". @param {string[]} words */
function listed(words) {
    return words.length < 2 ? words.join('') : tr`${words.slice(0, -1).join(', ')} and ${words[words.length - 1]}`;
}

/** The events in which a process begins to lead. A leader that continues after a pause begins nothing.
 * @param {Run} run @returns {Set<number>} */
function termBeginnings(run) {
    const beginnings = new Set(), leading = new Set();
    for (let i = 0; i < run.count; i++) {
        const state = run.kind[i] === STATE ? stateOf(run, run.a[i]) : 'paused';
        if (/^lead/.test(state) && !leading.has(run.who[i])) {
            beginnings.add(i);
            leading.add(run.who[i]);
        } else if (!/^lead/.test(state) && state !== 'paused') {
            leading.delete(run.who[i]);
        }
    }
    return beginnings;
}

/** At the moment to which the run has been moved: does the leader run, and reach a majority of the voters?
 * @param {Run} run @param {number} leader @param {Set<number>} voters */
function canLead(run, leader, voters) {
    const reached = [...voters].filter(n => !run.away[run.states[n]] && !run.isCut(leader, n) && !run.isCut(n, leader));
    return reached.includes(leader) && 2 * reached.length > voters.size;
}

/** The fault that has caused a change of a state or a link; NONE if there is none. @param {Run} run @param {number} changed */
function faultBehind(run, changed) {
    const told = run.seek(changed, -1, i => run.time[i] < run.time[changed] || isFault(run, i) && !endsFault(run, i));
    return told < changed && run.time[told] === run.time[changed] ? told : NONE;
}

/** A fault is the cause only if it has taken the leader's majority, and if a server has left its role before that came back.
 * @param {Run} run @returns {{leader: number, gone: number, next: number} | null} `gone`: the leader's state, a fault, or NONE */
function leaderChange(run) {
    const [first, next = NONE] = termBeginnings(run), voters = new Set();
    if (first === undefined) {
        return null;
    }
    const leader = run.who[first];
    let lost = NONE, noticed = false;
    for (let i = 0; i < (next < 0 ? run.count : next); i++) {
        if (run.kind[i] !== STATE && run.kind[i] !== CUT) {
            continue;
        }
        const state = run.kind[i] === STATE ? stateOf(run, run.a[i]) : '';
        if (/^(lead|follow)/.test(state) && run.processes[run.who[i]].twin_of === undefined) {
            voters.add(run.who[i]);
        }
        if (i <= first) {
            continue;
        }
        run.moveTo(i);
        const leads = /^lead/.test(stateOf(run, run.states[leader])), able = canLead(run, leader, voters);
        const ledBefore = run.kind[i] === STATE && run.who[i] === leader ? /^lead/.test(stateOf(run, run.was[i])) : leads;
        if (lost === NONE) {
            lost = !able && ledBefore && (state === '' || run.away[run.a[i]]) ? i : NONE;
        } else if (voters.has(run.who[i]) && state !== '' && !run.away[run.a[i]] && !/^(lead|follow)/.test(state) && !run.away[run.was[i]]) {
            noticed = true;
        } else if (able && leads && (!noticed || /^follow/.test(state))) {
            [lost, noticed] = [NONE, false];
        }
    }
    const gone = lost === NONE || run.kind[lost] === STATE && run.who[lost] === leader ? lost : faultBehind(run, lost);
    return gone === NONE && next === NONE ? null : {leader, gone, next};
}

/** @param {Run} run @param {string} end @returns {Sight | null} */
function sightOfFault(run, end) {
    const first = run.seek(NONE, 1, i => isFault(run, i) && !endsFault(run, i) && run.time[i] > 0);
    if (first === NONE) {
        return null;
    }
    const after = run.seek(first, 1, i => run.kind[i] === SAID && run.a[i] < 3 && run.time[i] > run.time[first]);
    // The altered message comes just before the line that reports it.
    const lie = run.code(first) === 'sim.byzantine' ? withinStep(run, first).filter(i => i < first && run.kind[i] === SENT).pop() : undefined;
    return {words: tr`${faultWords(run, first)} at ${clock(run.time[first])}.` + end, focus: lie ?? first, others: [],
        seen: [...run.chain(first), after]};
}

/** A fault without its details. @param {Run} run @param {number} i */
function faultWords(run, i) {
    const brief = run.code(i) === 'sim.fault' && run.who[i] >= 0 ? `${nameOf(run, run.who[i])} ${lineWords(run, i, true)}` :
        eventWords(run, i).replace(/ \w+=\S+/g, '');
    return sentence(brief);
}

/** For a run without faults: the last timeline line and the messages before it. If the run ends with client operations, the
 * scenario's own comment is the better summary. @param {Run} run @param {string} end @returns {Sight} */
function sightOfOutcome(run, end) {
    const told = run.seek(run.count, -1, i => run.kind[i] === SAID && run.a[i] === ROLE && run.who[i] >= 0);
    const answered = run.seek(run.count, -1, i => run.kind[i] === ANSWERED);
    const about = aboutScenario(run.recording.text);
    if (told === run.count || about !== '' && answered < run.count && answered > told) {
        const focus = answered === run.count ? run.seek(run.count, -1, i => run.isStop(i)) : busiest(run);
        return {words: `${about || `${sentence(eventWords(run, focus))}.`}${end}`, focus, others: [], seen: run.chain(focus)};
    }
    const alike = new Set();
    for (let i = told; i >= 0 && run.time[i] === run.time[told]; i--) {
        if (run.kind[i] === SAID && run.b[i] === run.b[told] && run.who[i] >= 0) {
            alike.add(nameOf(run, run.who[i]));
        }
    }
    const arrived = run.seek(told, -1, i => run.kind[i] === ARRIVED), first = run.seek(NONE, 1, i => run.kind[i] === SENT);
    return {words: `${listed([...alike].reverse())} ${lineWords(run, told)}.${end}`, focus: arrived, others: [], seen: [told, first]};
}

/** The response with the most other responses in the 20 ms before it. @param {Run} run */
function busiest(run) {
    const recent = [];
    let best = NONE, most = 0;
    for (let i = 0; i < run.count; i++) {
        if (run.kind[i] === ANSWERED) {
            recent.push(run.time[i]);
            while (recent[0] < run.time[i] - 20000) {
                recent.shift();
            }
            if (recent.length > most) {
                most = recent.length;
                best = i;
            }
        }
    }
    return best;
}

/** For each other process that a finding names, its timeline line that is most like the violating step. If p3 decides a value
 * that differs from p2's, this is the line in which p2 decided for the same slot.
 * @param {Run} run @param {number} focus @param {string} why */
function relatedEvents(run, focus, why) {
    const words = new Set(why.split(/[\s,;:]+/));
    /** The code and the values of a guest's line. @param {number} i */
    const facts = i => /^$|^sim\./.test(run.code(i)) ? [] : [run.code(i), ...Object.entries(run.lineValues(i)).map(pair => pair.join('='))];
    // A guest adds its line either just before it reports the violation, or later in the same step.
    const wanted = new Set(facts(focus));
    for (let i = focus; wanted.size === 0 && i < run.count && run.time[i] === run.time[focus]; i++) {
        if (run.step[i] === run.step[focus]) {
            facts(i).forEach(fact => wanted.add(fact));
        }
    }
    /** Lines without a code can only be compared by their words. If no coded line is alike, role changes rank above client events.
     * @param {number} i */
    const likeness = i => run.code(i) === '' ? run.strings[run.b[i]].split(/[\s,;:]+/).filter(word => word.length > 3 && words.has(word)).length :
        facts(i).filter(fact => wanted.has(fact)).length || (run.a[i] === ROLE ? 0.5 : run.a[i] === CLIENT ? 0.25 : 0);
    return run.processes.flatMap((process, n) => {
        if (n === run.who[focus] || !words.has(process.name)) {
            return [];
        }
        let best = NONE, most = 0;
        for (let i = focus; i >= 0; i--) {
            const shared = run.who[i] === n && run.kind[i] === SAID && run.a[i] !== FAULT ? likeness(i) : 0;
            if (shared > most) {
                most = shared;
                best = i;
            }
        }
        return best === NONE ? [] : [best];
    });
}

/** The last event of a process at or before that time. @param {Run} run @param {number} time @param {number} process */
function lastStop(run, time, process) {
    const after = run.firstAt(time + 1);
    return run.seek(after, -1, i => run.isStop(i) && (process < 0 || run.who[i] === process));
}
