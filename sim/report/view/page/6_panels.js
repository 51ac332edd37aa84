// The panels below the diagram: the selected event, process state and the timeline. Text from a run is never set as markup.
'use strict';

/** @param {string} id @returns {any} */
function byId(id) {
    return document.getElementById(id);
}

/** An element with its attributes and content. @param {string} name @param {Record<string, any>} attributes
 * @param {(Node | string)[]} content @returns {HTMLElement} */
function make(name, attributes, ...content) {
    return fill(document.createElement(name), attributes, content);
}

/** The same for SVG. @param {string} name @param {Record<string, any>} attributes @param {(Node | string)[]} content */
function shape(name, attributes, ...content) {
    return fill(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, content);
}

/** @template {Element} T @param {T} element @param {Record<string, any>} attributes @param {(Node | string)[]} content */
function fill(element, attributes, content) {
    for (const [key, value] of Object.entries(attributes)) {
        if (typeof value === 'function') {
            element.addEventListener(key, value);
        } else if (value !== false && value !== '' && value !== undefined) {
            element.setAttribute(key, value === true ? '' : String(value));
        }
    }
    element.append(...content);
    return element;
}

/** A list of events that can be visited. @param {Run} run @param {number[]} events @param {(i: number) => void} visit
 * @param {(i: number) => string} [words] */
function eventList(run, events, visit, words = i => eventWords(run, i)) {
    return make('ol', {class: 'steps'}, ...events.map(i => make('li', {},
        make('button', {type: 'button', click: () => visit(i)}, make('time', {}, listTime(run.time[i])), make('span', {}, words(i))))));
}

// ---- this moment ----

/** @param {Lanes} lanes @param {number} i @param {(i: number) => void} visit @param {Node[]} actions
 * @param {number[]} others events elsewhere that belong to it */
function showMoment(lanes, i, visit, actions, others) {
    const run = lanes.run, title = byId('moment-title'), body = byId('moment-body'), parts = [];
    title.textContent = i < 0 ? tr`Before the start of the run` : `${timeWords(run.time[i])}: ${eventWords(run, i)}`;
    const sent = i < 0 ? NONE : run.kind[i] === ARRIVED ? run.a[i] : run.kind[i] === SENT ? i : NONE;
    if (sent >= 0) {
        parts.push(messageFields(run, sent), ...alterationTable(lanes.alterations.get(sent) ?? []));
    }
    if (others.length > 0) {
        parts.push(make('h3', {}, tr`Related events`), eventList(run, others, visit));
    }
    if (i >= 0) {
        const together = withinStep(run, i);
        const chain = run.chain(i).slice(0, 10);
        if (chain.length > 0) {
            parts.push(make('h3', {}, tr`Messages that led to this event, newest first`), eventList(run, chain, visit));
        }
        const heard = run.kind[i] === SAID && run.who[i] >= 0 ? heardBefore(run, i) : [];
        if (heard.length > 0) {
            parts.push(make('h3', {}, tr`Messages that ${nameOf(run, run.who[i])} received before this event`),
                eventList(run, heard, visit, at => withFields(run, run.a[at])));
        }
        if (together.length > 1) {
            parts.push(make('h3', {}, tr`Events in the same step`), eventList(run, together, visit));
        }
    }
    if (actions.length > 0) {
        parts.push(make('div', {class: 'actions'}, ...actions));
    }
    body.replaceChildren(...parts);
}

/** @param {Run} run @param {number} sent */
function messageFields(run, sent) {
    const lost = run.arrival[sent] === Infinity;
    const rows = [[tr`sent`, tr`${timeWords(run.time[sent])} by ${nameOf(run, run.who[sent])}`],
        [tr`arrives`, lost ? tr`never` :
            tr`${timeWords(run.arrival[sent])} at ${nameOf(run, run.a[sent])}, after ${timeWords(run.arrival[sent] - run.time[sent])}`]];
    const message = run.message(sent), fields = message.fields.match(/[^\s=]+=(?:"(?:[^"\\]|\\.)*"|\S*)/g) ?? [];
    for (const field of fields) {
        const equal = field.indexOf('=');
        rows.push([field.slice(0, equal), shortZxid(field.slice(equal + 1))]);
    }
    const content = message.content === '' ? [] : [make('dt', {}, tr`content`), make('dd', {class: 'content'}, message.content)];
    return make('dl', {}, ...rows.flatMap(([name, value]) => [make('dt', {}, name), make('dd', {}, value)]), ...content);
}

/** The original and the altered values of a message; nothing for an honest one. @param {Alteration[]} alterations */
function alterationTable(alterations) {
    const head = make('tr', {}, ...[tr`field`, tr`original`, tr`altered`].map(name => make('th', {scope: 'col'}, name)));
    const rows = alterations.map(({kind, field, original, altered}) => make('tr', {}, make('td', {}, field),
        make('td', {}, original ?? ''), make('td', {}, altered ?? term(kind))));
    return rows.length === 0 ? [] : [make('table', {class: 'altered'}, make('caption', {}, tr`Altered by a Byzantine node`), head, ...rows)];
}

/** @param {Run} run @param {number} sent */
function withFields(run, sent) {
    return sent < 0 ? tr`an unknown message` : tr`${run.strings[run.b[sent]]} from ${nameOf(run, run.who[sent])}: ${run.strings[run.c[sent]]}`;
}

/** What the process received since its last decision, newest first. @param {Run} run @param {number} i */
function heardBefore(run, i) {
    const heard = [];
    for (let at = run.before[i]; at !== NONE && heard.length < 8; at = run.before[at]) {
        if (run.kind[at] === ARRIVED && run.a[at] >= 0) {
            heard.push(at);
        } else if (run.kind[at] === SAID && run.a[at] === ROLE && heard.length > 0 && run.time[at] < run.time[i]) {
            break;
        }
    }
    return heard;
}

/** The events of one step of a process, without its field changes. @param {Run} run @param {number} i */
function withinStep(run, i) {
    const events = [];
    for (let at = run.step[i]; at < run.count && run.time[at] === run.time[i] && events.length < 12; at++) {
        if (run.step[at] === run.step[i] && run.isStop(at)) {
            events.push(at);
        }
    }
    return events;
}

// ---- the state of each process ----

/** Clearer labels for some groups and fields, whose names are part of the recording format. */
const LABELS = new Map([['said', 'latest events'], ['has seen', 'last zxid seen'], ['unanswered', 'pending requests']]);

/** @param {string} name */
function labelOf(name) {
    return term(LABELS.get(name) ?? name);
}

/** A table with more rows than the first number is cut down to the second one. */
const ROWS_MOST = 10, ROWS_SHOWN = 6;
/** @type {Set<string>} tables that are shown in full */
const opened = new Set();

/** One table for each set of processes, with a part for each group of fields.
 * @param {Run} run @param {number} i the last event that counts */
function showState(run, i) {
    run.moveTo(i);
    const changed = new Set(), tables = new Map();
    for (let at = i; at >= 0 && run.kind[at] === FIELD; at--) {
        changed.add(run.slot[at]);
    }
    for (const group of run.groups) {
        const who = group.processes.join(), part = groupRows(run, group, changed, () => showState(run, i));
        if (part && tables.has(who)) {
            const name = make('th', {colspan: group.processes.length + 1, scope: 'rowgroup', class: 'group-name'}, labelOf(group.name));
            part.prepend(make('tr', {}, name));
            tables.get(who).append(part);
        } else if (part) {
            const table = make('table', {}, stateHead(run, group), part);
            table.style.minWidth = `${group.processes.length * 3.4 + 4}rem`;
            tables.set(who, table);
        }
    }
    byId('tables').replaceChildren(...tables.size > 0 ? tables.values() : [make('p', {}, tr`No state has been recorded yet.`)]);
}

/** @param {Run} run @param {number} process */
function isAway(run, process) {
    return run.states[process] >= 0 && run.away[run.states[process]];
}

/** @param {Run} run @param {Group} group */
function stateHead(run, group) {
    return make('thead', {}, make('tr', {}, make('th', {scope: 'col', class: 'group-name'}, labelOf(group.name)), ...group.processes.map(process => {
        const away = isAway(run, process);
        return make('th', {scope: 'col', class: away ? 'away' : ''}, nameOf(run, process),
            ...away ? [make('br', {}), term(stateOf(run, run.states[process]))] : []);
    })));
}

/** @param {Run} run @param {Group} group @param {Set<number>} changed @param {() => void} again */
function groupRows(run, group, changed, again) {
    const values = run.values, rows = group.rows.filter(row => row.slots.some(slot => slot >= 0 && values[slot] >= 0));
    if (rows.length === 0) {
        return null;
    }
    const away = group.processes.map(process => isAway(run, process)), width = group.processes.length + 1;
    const shown = opened.has(group.name) || rows.length <= ROWS_MOST ? rows :
        chooseRows(rows, rows.map(row => mostCommon(run, row, away) === null));
    const body = make('tbody', {}, ...shown.map(row => groupRow(run, row, group, away, changed)));
    if (shown.length < rows.length) {
        const all = () => {
            opened.add(group.name);
            again();
        };
        body.append(make('tr', {}, make('td', {colspan: width},
            make('button', {type: 'button', class: 'more', click: all}, tr`Show all ${countWords(rows.length, 'row')}`))));
    }
    return body;
}

/** Chooses the rows of a long table: those in which processes differ, then the newest. @param {Row[]} rows @param {boolean[]} differs */
function chooseRows(rows, differs) {
    const odd = rows.map((row, n) => n).filter(n => differs[n]).slice(-ROWS_SHOWN);
    const chosen = new Set(odd);
    for (let n = rows.length - 1; n >= 0 && chosen.size < ROWS_SHOWN; n--) {
        chosen.add(n);
    }
    return rows.filter((row, n) => chosen.has(n));
}

/** The value that all running processes share; null if they differ. @param {Run} run @param {Row} row @param {boolean[]} away */
function mostCommon(run, row, away) {
    let common = null;
    for (let n = 0; n < row.slots.length; n++) {
        const value = row.slots[n] < 0 ? NONE : run.values[row.slots[n]];
        if (!away[n]) {
            if (common !== null && common !== value) {
                return null;
            }
            common = value;
        }
    }
    return common;
}

/** Neighbours that agree share a cell, and servers in the minority are marked.
 * @param {Run} run @param {Row} row @param {Group} group @param {boolean[]} away @param {Set<number>} changed */
function groupRow(run, row, group, away, changed) {
    const values = row.slots.map(slot => slot < 0 ? NONE : run.values[slot]);
    const counts = new Map(), up = values.filter((value, n) => !away[n]);
    up.forEach(value => counts.set(value, (counts.get(value) ?? 0) + 1));
    const most = Math.max(...counts.values()), alone = [...counts.values()].filter(count => count === most).length === 1;
    const cells = [];
    for (let n = 0, next = 0; n < values.length; n = next) {
        next = n + 1;
        while (next < values.length && values[next] === values[n] && away[next] === away[n]) {
            next++;
        }
        const odd = !away[n] && !run.processes[group.processes[n]].client && counts.size > 1 && !(alone && counts.get(values[n]) === most);
        const isNew = row.slots.slice(n, next).some(slot => changed.has(slot));
        const text = values[n] >= 0 ? term(run.strings[values[n]]) : away[n] ? '' : '–';
        cells.push(make('td', {colspan: next - n, class: away[n] ? 'away' : odd ? 'other' : ''},
            make('span', {class: isNew ? 'changed' : ''}, text)));
    }
    return make('tr', {}, make('th', {scope: 'row'}, group.name === 'client' ? labelOf(row.name) : term(row.name)), ...cells);
}

// ---- the timeline ----

const LINES_SHOWN = 240;

/** The lines of the timeline as a list, or the matches of a search. A long list is rendered only near the selected event. */
class Timeline {
    /** @param {Run} run @param {(i: number) => void} visit */
    constructor(run, visit) {
        this.run = run;
        this.visit = visit;
        /** @type {number[]} */
        this.all = [];
        for (let i = 0; i < run.count; i++) {
            if (run.kind[i] === SAID) {
                this.all.push(i);
            }
        }
        this.events = this.all;
        /** The range that is currently rendered. */
        this.first = this.last = NONE;
        this.use(null);
    }

    /** @param {number[] | null} found */
    use(found) {
        this.events = found ?? this.all;
        this.first = this.last = NONE;
        byId('timeline-title').textContent = found ? tr`Matching events` : tr`Timeline`;
    }

    /** @param {number} now */
    show(now) {
        const list = byId('lines'), place = lastUpTo(this.events, now), margin = LINES_SHOWN / 4;
        const inside = this.first >= 0 && (place >= this.first + margin || this.first === 0) &&
            (place < this.last - margin || this.last === this.events.length);
        if (!inside) {
            this.first = Math.max(0, Math.min(place - LINES_SHOWN / 2, this.events.length - LINES_SHOWN));
            this.last = Math.min(this.first + LINES_SHOWN, this.events.length);
            list.replaceChildren(...this.events.slice(this.first, this.last).map((i, n) => this.line(i, this.first + n)));
        }
        if (this.events.length === 0) {
            list.replaceChildren(make('li', {}, tr`No events.`));
            return;
        }
        const line = list.children[place - this.first], current = list.querySelector('[aria-current]');
        if (line !== current) {
            current?.removeAttribute('aria-current');
        }
        if (line && line !== current) {
            line.setAttribute('aria-current', 'true');
            // Wait for the next frame, when reading positions does not force a new layout.
            requestAnimationFrame(() => setTimeout(() => list.scrollTop = line.offsetTop - list.clientHeight / 2));
        }
    }

    /** @param {number} i @param {number} place */
    line(i, place) {
        const run = this.run, said = run.kind[i] === SAID;
        const level = !said ? '' : isExpected(run, i) ? 'expected' : run.a[i] === FAULT && endsFault(run, i) ? 'mend' : ['role', 'fault', 'client', 'detail'][run.a[i]];
        const words = run.kind[i] === SENT ? `${eventWords(run, i)}: ${run.strings[run.c[i]]}` : eventWords(run, i);
        return make('li', {class: level, 'aria-posinset': place + 1, 'aria-setsize': this.events.length},
            make('button', {type: 'button', click: () => this.visit(i)},
                make('time', {}, listTime(run.time[i])), make('span', {}, level === 'fault' ? `▾ ${words}` : level === 'expected' ? `✓ ${words}` : level === 'mend' ? `▿ ${words}` : words)));
    }
}

/** @param {Recording} recording */
function showVerdicts(recording) {
    /** @type {Record<string, string>} */
    const signs = {held: tr`✓ held`, failed: tr`✗ failed`, open: tr`… open`, skipped: tr`skipped`, seen: tr`✓ seen`,
        unseen: tr`not seen`, unreached: tr`not reached`};
    byId('verdicts').tBodies[0].replaceChildren(...recording.verdicts.map(verdict => make('tr', {class: verdict.mark},
        make('td', {}, signs[verdict.mark] ?? verdict.mark),
        make('td', {}, make('code', {}, verdict.text), verdict.why === '' ? '' : ` (${term(verdict.why)})`))));
    byId('verdicts').hidden = recording.verdicts.length === 0;
}
