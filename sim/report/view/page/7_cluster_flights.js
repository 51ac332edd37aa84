// The messages of the cluster view: an arrow on the link, and a label with the key values where there is room.
'use strict';

/** How far back a highlighted message that has already arrived is looked for, in events. */
const RECALL_EVENTS = 2000;
const LABELS_MOST = 14;

/** @param {Run} run @param {number} sent */
function messageName(run, sent) {
    return ['message', run.strings[run.b[sent]], nameOf(run, run.who[sent]), nameOf(run, run.a[sent])];
}

/** The messages in flight. For a target that selects none of them, the latest message on each link that it selects is added.
 * @param {Cluster} cluster */
function flightsToShow({run, state, targets, now, time, view}) {
    const flights = state.flights(now, time).filter(({sent}) => !view.look.hidden.has(view.lanes.kindOf[sent]));
    const flying = flights.flatMap(({sent}) => targets.selecting(messageName(run, sent))), links = new Set();
    for (let i = now; i >= Math.max(now - RECALL_EVENTS, 0) && targets.names.length > 0; i--) {
        if (run.kind[i] === SENT && run.who[i] >= 0 && run.a[i] >= 0 && run.who[i] !== run.a[i]) {
            const name = messageName(run, i);
            if (!links.has(name.join()) && targets.selecting(name).some(n => !flying.includes(n)) && !flights.some(({sent}) => sent === i)) {
                links.add(name.join());
                flights.push(state.flight(i, time));
            }
        }
    }
    return flights;
}

/** @param {Cluster} cluster */
function drawFlights(cluster) {
    const {run, targets, now, view, cards} = cluster, selected = run.kind[now] === ARRIVED ? run.a[now] : now, moving = view.page.player.glides();
    /** @param {Flight} flight */
    const rank = ({sent}) => Number(targets.has(messageName(run, sent))) * 4 + Number(view.lanes.alterations.has(sent)) * 2 + Number(sent === selected && !moving);
    /** @type {Map<string, number>} */
    const queued = new Map();
    const placed = flightsToShow(cluster).sort((x, y) => x.sent - y.sent).map(flight => {
        const [from, to] = wayBetween(cards[flight.from], cards[flight.to], 5), length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
        // In a still picture, a message that has only just been sent must already point somewhere. Later ones queue behind it.
        const link = `${flight.from} ${flight.to}`, start = moving ? 0.06 : 0.42, wanted = flight.held ? flight.part :
            flight.lost && !moving ? 0.5 : start + flight.part * (0.98 - start);
        const part = Math.max(Math.min(wanted, (queued.get(link) ?? 2) - 11 / length), 0.04);
        queued.set(link, part);
        return {flight, from, at: along(from, to, part), angle: Math.atan2(to.y - from.y, to.x - from.x), rank: rank(flight)};
    }).sort((x, y) => y.rank - x.rank);
    const badges = cards.filter((card, n) => view.lanes.faulty[n]).map(card => ({x: card.x + card.width / 2 - 50, y: card.y + card.height / 2 + 6, width: 90, height: 17}));
    const taken = [...cards, ...badges, ...placed.map(({at}) => ({...at, width: 8, height: 8}))], labelled = new Set();
    return placed.map(({flight, from, at, angle, rank}) => {
        const {sent, lost} = flight, alterations = view.lanes.alterations.get(sent), stopped = lost && (!moving || flight.part >= 0.5);
        const values = alterations ? alterationWords(alterations[0]) : keyValues(run, sent);
        const whole = labelOfMessage(view.lanes, sent);
        // In a crowd, one label stands for all copies of a broadcast.
        const said = `${flight.from} ${whole}`, repeats = labelled.has(said) && placed.length > 8 && rank < 4;
        // While a lesson highlights something, the other messages step back.
        const faint = rank === 0 && targets.names.length > 0, wanted = rank > 0 || !flight.held && !faint && labelled.size < LABELS_MOST;
        const label = wanted && !repeats ? placeLabel(cluster, rank > 0 ? [whole] : [whole, values], at, angle, taken, rank > 0) : [];
        if (label.length > 0) {
            labelled.add(said);
        }
        const group = shape('g', {class: `flight${alterations ? ' altered' : ''}${rank > 0 ? ' chosen' : flight.held ? ' held' : faint ? ' faint' : ''}`,
            ...targets.mark(messageName(run, sent))},
            shape('line', {x1: from.x, y1: from.y, x2: at.x, y2: at.y}),
            shape('path', {class: stopped ? 'lost' : '', d: stopped ? 'M-5-5 5 5M-5 5 5-5' : 'M3 0-10-5.5-7.5 0-10 5.5Z',
                transform: `translate(${at.x} ${at.y}) rotate(${angle * 180 / Math.PI})`}), ...label);
        group.style.color = alterations ? 'var(--alarm)' : view.picture.kindColour(view.lanes.kindOf[sent]);
        return group;
    }).reverse();
}

/** The first of the texts that fits beside a point without covering anything.
 * @param {Cluster} cluster @param {string[]} texts @param {Point} at @param {number} angle of the message
 * @param {Card[]} taken @param {boolean} force show the label even if it covers something */
function placeLabel({gauge, layout}, texts, at, angle, taken, force) {
    const sin = Math.sin(angle), cos = Math.cos(angle);
    for (const text of texts.filter(text => text !== '')) {
        const width = gauge.measureText(text).width + 10, height = 16;
        const away = Math.min((width / 2 + 9) / Math.abs(sin), (height / 2 + 9) / Math.abs(cos));
        const beside = [1, -1].map(side => [-sin * away * side, cos * away * side]), dx = width / 2 + 7;
        const boxes = [...beside, [0, -15], [0, 15], [dx, 0], [-dx, 0], [dx, -14], [-dx, -14], [dx, 14], [-dx, 14], ...force ? [[0, -32], [0, 32]] : []]
            .map(([x, y]) => ({width, height, x: Math.min(Math.max(at.x + x, width / 2 + 1), layout.width - width / 2 - 1),
                y: Math.min(Math.max(at.y + y, 9), layout.height - 9)}));
        const covered = boxes.map(one => taken.filter(other => areClose(one, other, 1)).length), least = Math.min(...covered);
        if (least === 0 || force) {
            const box = boxes[covered.indexOf(least)];
            taken.push(box);
            return [shape('rect', {x: box.x - width / 2, y: box.y - height / 2, width, height, rx: 8}), shape('text', {x: box.x, y: box.y + 4}, text)];
        }
    }
    return [];
}
