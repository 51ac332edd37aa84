// The cluster view: a card for each process, the links between the cards, and the messages that travel on them.
'use strict';

/** With more servers, only links that are cut are drawn. SIDES is the number of colours for the groups of a partition. */
const LINKED_MOST = 9, SIDES = 4;

class Cluster {
    /** @param {View} view @param {(change: Change) => void} change is called when a server or a link is pressed */
    constructor(view, change) {
        this.view = view;
        this.run = view.run;
        this.change = change;
        this.state = new ClusterState(view.lanes);
        this.layout = layOut(this.state, 600, 320);
        /** @type {Card[]} by process */
        this.cards = [];
        /** @type {number[][]} */
        this.groups = [];
        this.logsWidth = 300;
        /** Measures labels. Setting the font of the diagram's canvas would make the browser compute all styles of the page. */
        this.gauge = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d'));
        this.gauge.font = `600 11px ${view.picture.font}`;
        this.targets = new Targets([]);
        /** The moment that is shown. `stateAt` is the event whose state is shown, or NaN if it must be drawn again. */
        this.now = NONE;
        this.time = 0;
        this.stateAt = NaN;
        /** @type {Map<string, string>} the data from which each part was built */
        this.painted = new Map();
    }

    /** @param {number} height of the whole view @param {boolean} narrow the parts are below each other, and as high as they need */
    measure(height, narrow) {
        const {state} = this, data = byId('cluster-data'), rows = state.stripGroups.length > 0 ? state.servers.length : 0;
        const below = state.hasTree || rows > 0 ? Math.min(Math.max(50 + rows * 21, state.hasTree ? 156 : 0), 220) : 0;
        data.hidden = below === 0;
        byId('logs').hidden = rows === 0;
        byId('tree').hidden = !state.hasTree;
        this.layout = layOut(state, byId('network').clientWidth || 600, narrow ? 250 + (state.servers.length + state.factCount()) * 22 : height - below);
        byId('network').style.height = `${this.layout.height}px`;
        data.style.height = narrow ? '' : `${Math.max(below, height - this.layout.height)}px`;
        this.logsWidth = byId('logs').clientWidth;
        this.painted.clear();
        this.stateAt = NaN;
    }

    /** @param {number} now an event @param {number} time at or after it @param {Targets} targets */
    show(now, time, targets) {
        const at = now < 0 ? NONE : this.run.endOfStep(now), retargeted = targets !== this.targets;
        Object.assign(this, {now, time, targets});
        this.run.moveTo(at);
        if (retargeted) {
            this.painted.clear();
        }
        if (at !== this.stateAt || retargeted) {
            this.stateAt = at;
            this.showNetwork();
            this.showData();
        }
        byId('flights').replaceChildren(...drawFlights(this));
    }

    /** Builds a part again only if its data has changed, and keeps the keyboard focus on the same element.
     * @param {string} id @param {any} data @param {() => Node[]} build */
    paint(id, data, build) {
        const key = JSON.stringify(data), part = byId(id);
        if (this.painted.get(id) !== key) {
            const focused = part.contains(document.activeElement) ? document.activeElement?.getAttribute('data-target') : null;
            this.painted.set(id, key);
            part.replaceChildren(...build());
            if (focused) {
                [...part.querySelectorAll('[data-target]')].find(one => one.dataset.target === focused)?.focus({preventScroll: true});
            }
        }
    }

    showNetwork() {
        const {run, state, layout, targets} = this, groups = this.groups = state.partition();
        seatingOrder(state.servers, groups).forEach((server, n) => this.cards[server] = layout.seats[n]);
        state.clients.forEach((client, n) => this.cards[client] = layout.clients[n]);
        const servers = state.servers.map(server => state.serverFacts(server, field => targets.has(...this.fieldNames(server, field))));
        const clients = state.clients.map(client => state.clientFacts(client));
        const cuts = [...run.cut.keys()].filter(link => run.cut[link]);
        this.paint('server-cards', [servers, [...run.states], groups], () => state.servers.map((server, n) => this.serverCard(server, servers[n])));
        this.paint('client-cards', [clients, [...run.states]], () => state.clients.map((client, n) => this.clientCard(client, clients[n])));
        this.paint('links', [cuts, clients.map(client => client.server)], () => [...this.regions(),
            ...state.clients.flatMap((client, n) => clients[n].server < 0 ? [] : [this.link(client, clients[n].server)]),
            ...state.servers.flatMap((one, n) => state.servers.slice(n + 1)
                .filter(other => state.servers.length <= LINKED_MOST || groups.length === 1 && (run.isCut(one, other) || run.isCut(other, one)))
                .map(other => this.link(one, other)))]);
        this.paint('sides', groups, () => groups.length < 2 ? [] : [make('span', targets.mark(['partition']), tr`Partition:`,
            ...groups.map((group, n) => make('b', {class: `side-${n % SIDES}`}, group.map(server => nameOf(run, server)).join(' '))))]);
    }

    showData() {
        const {state, targets} = this;
        if (state.stripGroups.length > 0) {
            const strips = state.stripGroups.map(group => visiblePart(state.strip(group, targets.names.length > 0 ? Infinity : COLUMNS_MOST), this));
            this.paint('logs', strips, () => strips.flatMap(strip => stripTable(strip, this)));
        }
        if (state.hasTree) {
            const server = state.treeServer(), znodes = state.znodes(server), queues = state.queues(znodes);
            const shown = znodes.filter((znode, n) => n < ZNODES_MOST || targets.has(['znode', znode.path]));
            this.paint('tree', [server, shown, znodes.length, queues], () =>
                [...queues.map(queue => queueList(queue, targets)), ...treeList(server, shown, znodes.length, this)]);
        }
    }

    // ---- cards ----

    /** @param {number} process @param {string} field */
    fieldNames(process, field) {
        const name = nameOf(this.run, process);
        return [['field', name, field], ...field === 'vote' || field === 'epoch' ? [[field, name]] : []];
    }

    /** @param {number} process @param {string} tag @param {Record<string, any>} attributes @param {Node[]} lines
     * @param {string} [roleWords] to show instead of the name of the state */
    card(process, tag, attributes, lines, roleWords) {
        const {run, targets} = this, {x, y, width, height} = this.cards[process], {name, client, twin_of: twinOf} = run.processes[process];
        const role = stateOf(run, run.states[process]) || 'down', away = run.states[process] < 0 || isAway(run, process);
        // A guest has one list of states, and leaves its clients in the first one, which is meant for servers.
        const plain = client && !this.state.isZooKeeper && run.states[process] === 0;
        const head = make('span', {class: 'head'}, make('b', {}, name), ' ', make('span', targets.mark(['role', name]),
            roleWords ?? (plain ? tr`client` : term(role))));
        const faulty = this.view.lanes.faulty[process], compact = this.layout.compact && !client;
        const badge = twinOf !== undefined ? tr`twin of ${nameOf(run, twinOf)}` : run.recording.guest === 'generals' ? tr`traitor` : tr`Byzantine`;
        const card = make(tag, {class: `card ${client ? 'client' : 'server'}${away ? ' away' : ''}${faulty ? ' faulty' : ''}${compact ? ' compact' : ''}`,
            ...targets.mark([client ? 'client' : 'server', name]), ...attributes}, head, ...compact ? [] : lines,
        ...faulty ? [make('span', {class: 'badge', ...targets.mark(['faulty', name])}, compact ? FAULTY_SIGN : `${FAULTY_SIGN} ${badge}`)] : []);
        if (!away && !plain) {
            const {colour} = run.recording.states[run.states[process]];
            Object.assign(head.style, {backgroundColor: colour, color: inkOn(colour)});
        }
        Object.assign(card.style, {left: `${x - width / 2}px`, top: `${y - height / 2}px`, width: `${width}px`, minHeight: `${height}px`});
        return card;
    }

    /** @param {number} server @param {Fact[]} facts */
    serverCard(server, facts) {
        const press = () => this.press(() => changeOfServer(this.run, server, this.time)), name = nameOf(this.run, server);
        const title = this.state.isDown(server) ? tr`Start ${name} at this moment` : tr`Crash ${name} at this moment`;
        return this.card(server, 'button', {type: 'button', click: press, title}, facts.map(({name: field, value}) => {
            const brief = field === 'vote' ? value.replace(/^(\S+), zxid (\S+), epoch .*/, '$1 ($2)') : value.replace(/^(".*") in ballot (\S+)$/, '$1 ($2)');
            return make('span', {class: 'fact', title: `${labelOf(field)} ${term(value)}`, ...this.targets.mark(...this.fieldNames(server, field))},
                `${labelOf(field)} `, make('b', {}, term(brief)));
        }));
    }

    /** @param {number} client @param {ReturnType<ClusterState['clientFacts']>} facts */
    clientCard(client, {session, server, operation, fate}) {
        const name = nameOf(this.run, client), lines = [];
        if (session !== '') {
            lines.push(make('span', {class: 'fact', title: session, ...this.targets.mark(['session', name])},
                tr`session ${shortSession(session)}`));
        }
        if (operation !== '') {
            lines.push(make('span', {class: 'fact', title: `${term(operation)}: ${FATES[fate]()}`, ...this.targets.mark(['operation', name])},
                make('b', {class: `fate-${fate}`}, FATE_SIGNS[fate]), ' ', term(operation.replace(/^\w+: /, ''))));
        }
        const connected = server >= 0 && stateOf(this.run, this.run.states[client]) === 'connected';
        return this.card(client, 'div', {}, lines, connected ? tr`on ${nameOf(this.run, server)}` : undefined);
    }

    /** @param {() => Change} change is evaluated at the moment that is shown */
    press(change) {
        this.run.moveTo(this.stateAt);
        this.change(change());
    }

    // ---- links and partitions ----

    regions() {
        return this.groups.length < 2 ? [] : this.groups.map((group, n) => shape('polygon', {class: `region side-${n % SIDES}`,
            points: hullOf(group.map(server => this.cards[server])).map(({x, y}) => `${x},${y}`).join(' '),
            ...this.targets.mark(...group.map(server => ['group', nameOf(this.run, server)]))}));
    }

    /** A link that is cut in one direction is broken only on the side of the sender. @param {number} one @param {number} other */
    link(one, other) {
        const run = this.run, [a, b] = [nameOf(run, one), nameOf(run, other)], there = run.isCut(one, other), back = run.isCut(other, one);
        const [from, to] = wayBetween(this.cards[one], this.cards[other], 0), ends = {x1: from.x, y1: from.y, x2: to.x, y2: to.y};
        const press = () => this.press(() => changeOfLink(run, one, other, this.time));
        const action = there || back ? tr`Heal the link between ${a} and ${b} at this moment` : tr`Cut the link between ${a} and ${b} at this moment`;
        const title = there === back ? action : `${there ? tr`${a} cannot send to ${b}.` : tr`${b} cannot send to ${a}.`} ${action}`;
        const cross = along(from, to, there === back ? 0.5 : there ? 0.3 : 0.7), angle = Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI;
        const apart = this.groups.length > 1 && !run.processes[one].client && !this.groups.some(group => group.includes(one) && group.includes(other));
        return shape('g', {class: `link${run.processes[one].client ? ' session' : ''}${there || back ? ' cut' : ''}${apart ? ' apart' : ''}`,
            role: 'button', tabindex: 0, ...this.targets.mark(['link', a, b], ['link', b, a]), click: press,
            keydown: (/** @type {KeyboardEvent} */ event) => {
                if (event.key === 'Enter' || event.key === ' ') {
                    event.preventDefault();
                    press();
                }
            }},
        shape('title', {}, title), shape('line', {class: 'reach', ...ends}), shape('line', {class: 'wire', ...ends}),
        shape('path', {class: 'cross', transform: `translate(${cross.x} ${cross.y}) rotate(${back && !there ? angle + 180 : angle})`,
            d: there === back ? 'M-5-5 5 5M-5 5 5-5' : 'M-16 0H-2M-7-5-2 0-7 5M3-8V8'}));
    }
}
