// Where the cards of the cluster view are: servers on a ring, and each client near its usual server.
'use strict';

/**
 * @typedef {{x: number, y: number}} Point
 * @typedef {{x: number, y: number, width: number, height: number}} Card   `x` and `y` are its centre
 * @typedef {{seats: Card[], clients: Card[], width: number, height: number, compact: boolean}} Layout
 * The servers take the seats in their order, or group by group during a partition. Compact cards show only a name.
 */

/** The margin around the cards, and the heights of their parts as in style.css. */
const MARGIN_PX = 12, CARD_HEAD_PX = 24, CARD_LINE_PX = 17, CLIENT_PX = 132;

/** @param {Card} one @param {Card} other @param {number} gap */
function areClose(one, other, gap) {
    return Math.abs(one.x - other.x) < (one.width + other.width) / 2 + gap && Math.abs(one.y - other.y) < (one.height + other.height) / 2 + gap;
}

/** @param {number} count @param {Card} area @param {number} width @param {number} height of a card @returns {Card[]} */
function ringOf(count, area, width, height) {
    // Two cards are side by side. Four high ones are in the corners, where they leave most room.
    const turn = count === 2 || count === 4 && height > CARD_HEAD_PX + 2 * CARD_LINE_PX ? 0.5 : 0;
    const angles = Array.from({length: count}, (nothing, n) => Math.PI * 2 * (n - turn) / count);
    /** Stretches coordinates to the range from -0.5 to 0.5. @param {number[]} values */
    const spread = values => {
        const least = Math.min(...values), range = Math.max(...values) - least;
        return values.map(value => range < 0.01 ? 0 : (value - least) / range - 0.5);
    };
    const xs = spread(angles.map(Math.sin)), ys = spread(angles.map(angle => -Math.cos(angle)));
    return angles.map((angle, n) => ({x: area.x + xs[n] * (area.width - width), y: area.y + ys[n] * (area.height - height), width, height}));
}

/** Cards in centred rows from `top` down. @param {number} count @param {number} across @param {number} top
 * @param {number} width @param {number} height @returns {Card[]} */
function rowsOf(count, across, top, width, height) {
    const rows = Math.ceil(count / Math.max(Math.floor(across / (width + 4)), 1)), each = Math.ceil(count / rows), pitch = across / each;
    return Array.from({length: count}, (nothing, n) => ({x: (n % each + 0.5) * pitch, y: top + Math.floor(n / each) * (height + 14) + height / 2, width, height}));
}

/** The largest cards that leave room for messages between them. The ring grows downwards before they get compact.
 * @param {number} count @param {number} across @param {Card} area @param {number} widest @param {number} height */
function seatsOf(count, across, area, widest, height) {
    const full = [1, 1.2, 1.45].flatMap(taller => [1, 0.85, 0.72, 0.6, 0.5].map(narrower => [taller, Math.max(widest * narrower, 108), height, count > 4 ? 26 : 40]));
    for (const [taller, width, cardHeight, gap] of [...full, [1, 48, CARD_HEAD_PX, 8], [1.45, 48, CARD_HEAD_PX, 4]]) {
        const seats = ringOf(count, {...area, y: MARGIN_PX + area.height * taller / 2, height: area.height * taller}, width, cardHeight);
        if (!seats.some((seat, n) => seats.slice(0, n).some(other => areClose(seat, other, gap)))) {
            return seats;
        }
    }
    return rowsOf(count, across, MARGIN_PX, 48, CARD_HEAD_PX);
}

/** The free place at the left or right edge from which the line to a server is short and passes under no card.
 * @param {Card} size @param {Card | undefined} server @param {Card[]} taken @param {number} width @param {number} height */
function placeBeside(size, server, taken, width, height) {
    let best, least = Infinity;
    for (const x of [size.width / 2 + 8, width - size.width / 2 - 8]) {
        for (let y = size.height / 2 + MARGIN_PX; y <= height - size.height / 2 - 4; y += 6) {
            const card = {...size, x, y}, to = server ?? {x: width / 2, y: height / 2};
            const hidden = [1, 2, 3, 4, 5, 6, 7, 8, 9].filter(n => taken.some(other => other !== server &&
                areClose({...along(card, to, n / 10), width: 0, height: 0}, other, 8))).length;
            const cost = Math.abs(Math.hypot(x - to.x, (y - to.y) * 1.4) - 215) + hidden * 150 + (server && areClose(card, server, 48) ? 300 : 0);
            if (cost < least && !taken.some(other => areClose(card, other, 12))) {
                least = cost;
                best = card;
            }
        }
    }
    return best;
}

/** @param {ClusterState} state @param {number} width @param {number} height the height to aim for @returns {Layout} */
function layOut(state, width, height) {
    const {servers, clients} = state, lines = state.factCount(), beside = width >= 560 && clients.length > 0 && clients.length <= 6;
    const size = {x: 0, y: 0, width: beside ? CLIENT_PX : CLIENT_PX - 14, height: CARD_HEAD_PX + CARD_LINE_PX * (state.isZooKeeper ? 2 : 1) + 4};
    const ringHeight = Math.min(Math.max(height - (beside || clients.length === 0 ? 0 : size.height + 44), 230), 460) - 2 * MARGIN_PX;
    const ringWidth = Math.min(width - 2 * MARGIN_PX - (beside ? CLIENT_PX * (servers.length > 4 ? 1 : 1.7) : 0), ringHeight * 1.3 + 200);
    const seats = seatsOf(servers.length, width, {x: width / 2, y: 0, width: ringWidth, height: ringHeight},
        state.isZooKeeper ? 124 : Math.min(Math.max(state.factLength() * 6.6 + 16, 150), servers.length > 3 ? 170 : 210),
        CARD_HEAD_PX + (lines > 0 ? CARD_LINE_PX * lines + 4 : 0));
    /** @param {Card[]} cards */
    const bottom = cards => Math.max(0, ...cards.map(card => card.y + card.height / 2));
    /** @type {Card[]} */
    let placed = [];
    for (const client of beside ? clients : []) {
        const card = placeBeside(size, seats[servers.indexOf(state.usualServer(client))], [...seats, ...placed], width, bottom(seats) + MARGIN_PX);
        placed.push(...card ? [card] : []);
    }
    if (placed.length < clients.length) {
        // Each client takes the place in the row that is nearest to its server, so that the lines cross less.
        const row = rowsOf(clients.length, width, bottom(seats) + 44, size.width, size.height);
        const xs = clients.map(client => seats[servers.indexOf(state.usualServer(client))]?.x ?? width / 2);
        const order = clients.map((client, n) => n).sort((x, y) => xs[x] - xs[y]);
        placed = clients.map((client, n) => row[order.indexOf(n)]);
    }
    return {seats, clients: placed, width, height: bottom([...seats, ...placed]) + MARGIN_PX, compact: seats.some(seat => seat.width < 60)};
}

/** The order of the servers on the ring. It changes only if a group of the partition would otherwise be torn apart.
 * @param {number[]} servers @param {number[][]} groups */
function seatingOrder(servers, groups) {
    const sides = servers.map(server => groups.findIndex(group => group.includes(server)));
    const borders = sides.filter((side, n) => side !== sides[(n + 1) % sides.length]).length;
    return borders <= groups.length ? servers : groups.flat();
}

/** @param {Point} from @param {Point} to @param {number} part @returns {Point} */
function along(from, to, part) {
    return {x: from.x + (to.x - from.x) * part, y: from.y + (to.y - from.y) * part};
}

/** The visible part of the line between two cards, moved to its right by `aside`.
 * @param {Card} from @param {Card} to @param {number} aside @returns {[Point, Point]} */
function wayBetween(from, to, aside) {
    const dx = to.x - from.x, dy = to.y - from.y, length = Math.hypot(dx, dy) || 1;
    /** @param {Card} card */
    const inside = card => Math.min((card.width / 2 + 2) / Math.abs(dx), (card.height / 2 + 2) / Math.abs(dy), 0.5);
    /** @param {Point} point */
    const moved = ({x, y}) => ({x: x - dy / length * aside, y: y + dx / length * aside});
    return [moved(along(from, to, inside(from))), moved(along(to, from, inside(to)))];
}

/** The convex hull of cards (Andrew's monotone chain). @param {Card[]} cards @returns {Point[]} */
function hullOf(cards) {
    const corners = cards.flatMap(({x, y, width, height}) => [-1, 1].flatMap(dx => [-1, 1].map(dy => ({x: x + dx * width / 2, y: y + dy * height / 2}))));
    corners.sort((p, q) => p.x - q.x || p.y - q.y);
    return [corners, [...corners].reverse()].flatMap(points => {
        /** @type {Point[]} */
        const half = [];
        for (const r of points) {
            for (let [p, q] = half.slice(-2); q && (q.x - p.x) * (r.y - p.y) <= (q.y - p.y) * (r.x - p.x); [p, q] = half.slice(-2)) {
                half.pop();
            }
            half.push(r);
        }
        return half.slice(0, -1);
    });
}
