// What the cluster view shows at one moment, as plain data: cards, logs, znodes, lock queues, partitions and messages in flight.
// Everything here reads the run at the event to which it has been moved.
'use strict';

/**
 * @typedef {{name: string, value: string}} Fact
 * @typedef {{key: string, value: string, status: string}} Entry   `status`: committed, durable, pending, or '' outside logs
 * @typedef {{name: string, keys: string[], rows: {process: number, stale: boolean, last: string, entries: (Entry | null)[]}[]}} Strip
 * @typedef {{path: string, exists: boolean, data: string, version: string, stat: string, owner: string, watchers: string}} Znode
 * @typedef {{path: string, places: {client: string, number: string, state: string}[]}} Queue
 * @typedef {{sent: number, from: number, to: number, part: number, lost: boolean, held: boolean}} Flight
 * `part` of the way is from 0 to 1. A message that is `held` waits for a cut to end.
 */

const LOG_GROUPS = ['log', 'slot'];
/** ZooKeeper's groups that are shown as a tree or on the cards of clients. */
const TREE_GROUPS = ['tree', 'stat', 'watch', 'session', 'client'];
const FLIGHTS_MOST = 80;

class ClusterState {
    /** @param {Lanes} lanes */
    constructor(lanes) {
        const run = this.run = lanes.run, all = run.processes.map((process, n) => n);
        this.lanes = lanes;
        this.isZooKeeper = run.recording.guest === 'zookeeper';
        this.servers = all.filter(n => !run.processes[n].client);
        this.clients = all.filter(n => run.processes[n].client);
        this.typical = typicalTransit(run);
        const groups = run.groups.filter(group => group.name !== 'disk' && group.processes.some(n => !run.processes[n].client) &&
            !(this.isZooKeeper && TREE_GROUPS.includes(group.name)));
        /** The first group of the servers is shown on their cards, and each other one as a table. */
        this.cardGroup = groups.find(group => !LOG_GROUPS.includes(group.name));
        this.stripGroups = groups.filter(group => group !== this.cardGroup);
        this.hasTree = this.isZooKeeper && (this.group('tree') ?? this.group('watch')) !== undefined;
        /** @type {Map<number, Map<number, number>>} by the event in which a process went down: the values that its slots had */
        this.lastKnown = new Map();
        /** The paths that have sequential children at some time. Other claims, such as registrations, have no queue. */
        this.queued = new Set(this.group('tree')?.rows.filter(row => /\d{10}$/.test(row.name)).map(row => parentOf(row.name)));
        this.commits = this.isZooKeeper ? commitsWhileServing(run) : null;
    }

    /** @param {string} name */
    group(name) {
        return this.run.groups.find(group => group.name === name);
    }

    /** The fields that a process has in a group. @param {Group | undefined} group @param {number} process
     * @param {Map<number, number>} [stale] values to use instead of the present ones @returns {Map<string, string>} */
    fields(group, process, stale) {
        const {values, strings} = this.run, column = group?.processes.indexOf(process) ?? NONE, fields = new Map();
        for (const row of group && column >= 0 ? group.rows : []) {
            const slot = row.slots[column], value = slot < 0 ? NONE : stale?.get(slot) ?? values[slot];
            if (value >= 0) {
                fields.set(row.name, strings[value]);
            }
        }
        return fields;
    }

    /** @param {number} process */
    isDown(process) {
        return this.run.states[process] < 0 || stateOf(this.run, this.run.states[process]) === 'down';
    }

    /** The fields that a process lost when it went down; undefined while it is up. @param {number} process */
    staleValues(process) {
        const run = this.run, bars = this.lanes.bars[process];
        const down = this.isDown(process) ? bars[lastUpTo(bars, run.applied, bar => bar.at)]?.at : undefined;
        if (down !== undefined && !this.lastKnown.has(down)) {
            const lost = new Map();
            for (let i = run.firstAt(run.time[down]); i < run.count && run.time[i] === run.time[down]; i++) {
                if (run.kind[i] === FIELD && run.who[i] === process && run.b[i] < 0) {
                    lost.set(run.slot[i], run.was[i]);
                }
            }
            this.lastKnown.set(down, lost);
        }
        return down === undefined ? undefined : this.lastKnown.get(down);
    }

    // ---- cards ----

    /** The number of lines that the card of a server needs. */
    factCount() {
        const rows = this.cardGroup?.rows.filter(row => row.name !== 'role' && row.name !== 'state').length ?? 0;
        return this.isZooKeeper ? 2 : Math.min(rows, this.servers.length <= 5 ? 4 : 2);
    }

    /** The length of the longest line that a card will have, in characters. */
    factLength() {
        const run = this.run, rows = new Map(this.cardGroup?.rows.map(row => [row.key, row.name]));
        let most = 0;
        for (let i = 0; i < run.count; i++) {
            const name = run.kind[i] === FIELD && run.b[i] >= 0 ? rows.get(run.a[i]) : undefined;
            most = name === undefined ? most : Math.max(most, name.length + 1 + run.strings[run.b[i]].length);
        }
        return most;
    }

    /** @param {number} server @param {(name: string) => boolean} wanted fields to show in any case @returns {Fact[]} */
    serverFacts(server, wanted) {
        const fields = this.fields(this.cardGroup, server);
        const usual = this.isZooKeeper ? ['epoch', fields.has('vote') && fields.get('role') === 'looking' || !fields.has('leader') ? 'vote' : 'leader'] :
            [...fields.keys()].filter(name => name !== 'role' && name !== 'state').slice(0, this.factCount());
        return [...fields].filter(([name]) => usual.includes(name) || name !== 'role' && wanted(name))
            .sort(([x], [y]) => Number(y === 'epoch') - Number(x === 'epoch')).map(([name, value]) => ({name, value}));
    }

    /** A client's session, its server, and the operation that is open or ended last. @param {number} client */
    clientFacts(client) {
        const run = this.run, fields = this.fields(this.group('client'), client), operations = this.lanes.operations[client];
        const count = lastUpTo(operations, run.applied, operation => operation.at) + 1, recent = operations.slice(Math.max(count - 12, 0), count);
        /** @param {Operation} operation */
        const end = ({at}) => run.partner[at] === NONE || run.partner[at] > run.applied ? run.count : run.partner[at];
        // The oldest open operation is the one that the scenario asked for, and the newer ones are the steps of a recipe.
        const last = recent.sort((x, y) => end(y) - end(x))[0], done = last && end(last) < run.count;
        return {session: fields.get('session') ?? '', server: run.processes.findIndex(({name}) => name === fields.get('server')),
            operation: last?.words ?? '', fate: done ? last.fate : 0};
    }

    /** The server that gets most of a client's first messages. @param {number} client */
    usualServer(client) {
        const run = this.run, counts = run.processes.map(() => 0);
        for (let i = 0; i < Math.min(run.count, 20000); i++) {
            if (run.kind[i] === SENT && run.who[i] === client && run.a[i] >= 0) {
                counts[run.a[i]]++;
            }
        }
        return counts.indexOf(Math.max(...counts));
    }

    // ---- logs ----

    /** The fields that say how much of a log is committed and durable. @param {number} server @param {Map<number, number>} [stale] */
    marks(server, stale) {
        const marks = this.fields(this.cardGroup, server, stale), commits = this.commits?.[server];
        const known = commits?.[lastUpTo(commits, this.run.applied, commit => commit.at)]?.zxid ?? '0:0';
        return commits && positionOf(known) < positionOf(marks.get('committed') ?? '') ? marks.set('committed', known) : marks;
    }

    /** One row for each server, with the same keys in the same columns. @param {Group} group @param {number} most columns
     * @returns {Strip} */
    strip(group, most) {
        const isLog = LOG_GROUPS.includes(group.name);
        const all = this.servers.map(process => {
            const stale = isLog ? this.staleValues(process) : undefined;
            return {process, stale, fields: this.fields(group, process, stale), marks: this.marks(process, stale)};
        });
        const keys = group.rows.map(row => row.name).filter(key => key !== '...' && all.some(({fields}) => fields.has(key))).slice(-most);
        return {name: group.name, keys, rows: all.map(({process, stale, fields, marks}) => ({
            process, stale: stale !== undefined, last: fields.size === 0 ? marks.get('last') ?? '' : '',
            entries: keys.map(key => {
                const value = fields.get(key);
                return value === undefined ? null : {key, value, status: isLog ? entryStatus(key, value, marks) : ''};
            }),
        }))};
    }

    // ---- ZooKeeper's tree ----

    /** The server whose tree is shown: the one that has committed most, and the leader among equals. NONE if all are down. */
    treeServer() {
        const ranks = this.servers.map(server => {
            const fields = this.marks(server), committed = fields.get('committed');
            return committed === undefined ? -1 : positionOf(committed) * 2 + Number(fields.get('role') === 'leading');
        });
        const best = Math.max(...ranks);
        return best < 0 ? NONE : this.servers[ranks.indexOf(best)];
    }

    /** The znodes of a server, parents first, with the watches of all servers. @param {number} server @returns {Znode[]} */
    znodes(server) {
        const tree = this.fields(this.group('tree'), server), stats = this.fields(this.group('stat'), server), watches = new Map();
        for (const one of this.servers) {
            this.fields(this.group('watch'), one).forEach((who, path) => watches.set(path, [...watches.get(path) ?? [], who]));
        }
        /** Sequential znodes are in the order of their numbers, whatever their names begin with. @param {string} path */
        const rank = path => path.replace(/[^/]*(\d{10})$/, '$1').replaceAll('/', '\0');
        const paths = [...new Set([...tree.keys(), ...watches.keys()])].filter(path => path !== '...').map(path => [rank(path), path]);
        return paths.sort(([x], [y]) => x < y ? -1 : Number(x > y)).map(([, path]) => {
            const [, data = '', version = '', session = '', client] =
                /^(?:(".*"(?:\.\.\.)?) )?version (-?\d+)(?:, ephemeral, owned by session (\S+)(?: \((.*)\))?)?/.exec(tree.get(path) ?? '') ?? [];
            return {path, exists: tree.has(path) || path === '/', data: data === '""' ? '' : data, version, stat: stats.get(path) ?? '',
                owner: client ?? shortSession(session), watchers: watches.get(path)?.join(', ') ?? ''};
        });
    }

    /** The queue of each lock: its sequential znodes, and whether their clients believe that they hold it.
     * @param {Znode[]} znodes @returns {Queue[]} */
    queues(znodes) {
        const {run, lanes: {claims}} = this, last = lastUpTo(claims, run.applied);
        /** @type {Map<string, Map<string, string>>} */
        const locks = new Map();
        /** @type {Map<string, Map<string, string>>} by lock and client: the claims of a reentrant lock that have not ended */
        const open = new Map();
        for (const i of claims.slice(Math.max(last - 200, 0), last + 1)) {
            const {path, state, claim} = run.lineValues(i), client = nameOf(run, run.who[i]), own = open.get(`${client} ${path}`) ?? new Map();
            own.delete(claim);
            open.set(`${client} ${path}`, ['held', 'in-doubt'].includes(state) ? own.set(claim, state) : state === 'released' ? own : new Map());
            locks.set(path, (locks.get(path) ?? new Map()).set(client, state === 'released' ? [...own.values()].pop() ?? state : state));
        }
        return [...locks].filter(([path]) => this.queued.has(path)).map(([path, states]) => {
            const places = znodes.filter(znode => znode.owner !== '' && parentOf(znode.path) === path && /\d{10}$/.test(znode.path))
                .map(znode => ({client: znode.owner, number: znode.path.slice(-4), state: states.get(znode.owner) ?? ''}));
            // A client can believe that it holds a lock whose znode is already gone.
            const gone = [...states].filter(([client, state]) => ['held', 'in-doubt'].includes(state) && !places.some(place => place.client === client));
            return {path, places: [...gone.map(([client, state]) => ({client, number: '', state})), ...places]};
        });
    }

    // ---- the network ----

    /** The sets of servers between which nothing passes in either direction; a single set if there is no partition. */
    partition() {
        const run = this.run, left = new Set(this.servers), groups = [];
        for (const first of left) {
            const group = [first];
            left.delete(first);
            for (const member of group) {
                for (const other of left) {
                    if (!run.isCut(member, other) || !run.isCut(other, member)) {
                        left.delete(other);
                        group.push(other);
                    }
                }
            }
            groups.push(group.sort((x, y) => x - y));
        }
        return groups;
    }

    /** The newest messages that are on their way at `time`, after event `now`. A message that is lost gets halfway.
     * One message stands for all that wait on a cut link.
     * @param {number} now @param {number} time @returns {Flight[]} */
    flights(now, time) {
        const run = this.run, flights = [], since = time - this.typical, blocked = new Set();
        for (let i = now; i >= 0 && flights.length < FLIGHTS_MOST; i--) {
            if (run.latest[i >> 8] < since) {
                i &= ~255;
            } else if (run.kind[i] === SENT && (run.arrival[i] === Infinity ? run.time[i] >= since :
                run.partner[i] === NONE ? run.arrival[i] >= time : run.partner[i] >= now && run.arrival[i] >= time)) {
                const flight = this.flight(i, time), link = flight.held ? `${flight.from} ${flight.to}` : i;
                flights.push(...blocked.has(link) ? [] : [flight]);
                blocked.add(link);
            }
        }
        return flights.filter(({from, to}) => from >= 0 && to >= 0 && from !== to);
    }

    /** @param {number} sent @param {number} time @returns {Flight} */
    flight(sent, time) {
        const run = this.run, lost = run.arrival[sent] === Infinity, from = run.who[sent], to = run.a[sent];
        const part = (time - run.time[sent]) / (lost ? this.typical : run.arrival[sent] - run.time[sent] || 1);
        const held = !lost && part < 1 && run.isCut(from, to) && run.arrival[sent] - run.time[sent] > this.typical * 4;
        return {sent, from, to, lost, held, part: held ? 0.2 : Math.min(part, lost ? 0.5 : 1)};
    }
}

/** A ZooKeeper server applies its whole log when an election begins, and `committed` then includes proposals that may be lost.
 * This is the history of that field while each server was serving. @param {Run} run */
function commitsWhileServing(run) {
    const serves = run.recording.states.map(({name}) => ['leading', 'following', 'observing', 'standalone'].includes(name));
    const key = run.strings.indexOf('server committed'), serving = run.processes.map(() => false), zxids = run.processes.map(() => '0:0');
    /** @type {{at: number, zxid: string}[][]} */
    const commits = run.processes.map(() => []);
    for (let i = 0; i < run.count; i++) {
        const who = run.who[i];
        if (run.kind[i] === STATE) {
            serving[who] = serves[run.a[i]];
        } else if (run.kind[i] === FIELD && run.a[i] === key && run.b[i] >= 0) {
            zxids[who] = run.strings[run.b[i]];
        } else {
            continue;
        }
        if (serving[who]) {
            commits[who].push({at: i, zxid: zxids[who]});
        }
    }
    return commits;
}

/** A number for a zxid such as "2:15", or for a plain index. @param {string} key */
function positionOf(key) {
    const [high, low] = key.split(':').map(Number);
    return low === undefined ? high : high * 2 ** 32 + low;
}

/** A guest tells the status of an entry either with the fields `committed` and `durable`, or with a word in its value.
 * @param {string} key @param {string} value @param {Map<string, string>} marks the fields on the server's card */
function entryStatus(key, value, marks) {
    const committed = marks.get('committed') ?? marks.get('commit'), durable = marks.get('durable');
    const words = committed === undefined ? value.replace(/".*"/, '') : '';
    if (positionOf(key) <= positionOf(committed ?? 'none') || /\b(chosen|committed|decided|executed)\b/.test(words)) {
        return 'committed';
    }
    return positionOf(key) <= positionOf(durable ?? 'none') ? 'durable' : 'pending';
}

/** @param {string} path */
function parentOf(path) {
    return path.slice(0, path.lastIndexOf('/')) || '/';
}

/** The first digits name the server, and the last ones count its sessions. @param {string} session */
function shortSession(session) {
    return session.length > 9 ? `${session.slice(0, 4)}…${session.slice(-2)}` : session;
}
