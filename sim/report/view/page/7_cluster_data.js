// The lower part of the cluster view: the logs of the servers side by side, lock queues, and the znode tree.
'use strict';

const ZNODES_MOST = 40, COLUMNS_MOST = 32;

/** ZooKeeper's entries show their zxids. Those of other protocols show their values, below a row of keys.
 * @param {Entry} entry @param {Cluster} cluster */
function entryWords({key, value, status}, {state}) {
    // The colour says that an entry is committed, and the tooltip has the details.
    const brief = status === '' ? value : /^"(.*)"/.exec(value)?.[1] ?? value.replace(/, (committed|executed)$| in view \d+$/, '');
    return state.isZooKeeper ? key : shorten(term(brief), 24);
}

/** The newest columns that fit, unless that would hide a highlighted entry or the newest entry of the running servers.
 * @param {Strip} strip @param {Cluster} cluster @returns {Strip & {before: number}} */
function visiblePart(strip, cluster) {
    const {run, targets} = cluster, {keys, rows} = strip;
    const lit = targets.names.length === 0 ? [] :
        keys.flatMap((key, n) => rows.some(row => row.entries[n] && targets.has(['entry', nameOf(run, row.process), key])) ? [n] : []);
    /** @param {number} end */
    const firstFor = end => {
        let first = end;
        for (let room = cluster.logsWidth - 52; first > 0; first--) {
            const texts = [keys[first - 1], ...rows.map(({entries}) => entries[first - 1]).map(entry => entry ? entryWords(entry, cluster) : '')];
            room -= Math.max(...texts.map(text => text.length), 3) * 6.1 + 15;
            if (room < 0 && first < end) {
                break;
            }
        }
        return first;
    };
    const wanted = lit.length > 0 ? lit : [keys.findLastIndex((key, n) => rows.some(row => !row.stale && row.entries[n]))];
    const end = wanted[0] >= 0 && wanted[0] < firstFor(keys.length) ? wanted[wanted.length - 1] + 1 : keys.length, first = firstFor(end);
    return {name: strip.name, before: first, keys: keys.slice(first, end), rows: rows.map(row => ({...row, entries: row.entries.slice(first, end)}))};
}

/** @param {Strip & {before: number}} strip @param {Cluster} cluster */
function stripTable({name, keys, rows, before}, cluster) {
    const {run, targets, state} = cluster, isLog = LOG_GROUPS.includes(name);
    /** @type {Record<string, string>} */
    const statuses = {committed: tr`committed`, durable: tr`durable`, pending: tr`pending`};
    const legend = Object.keys(statuses).filter(status => isLog && (status !== 'durable' || state.cardGroup?.rows.some(row => row.name === status)));
    const body = rows.map(({process, stale, last, entries}) => {
        const who = nameOf(run, process);
        const cells = entries.map(entry => !entry ? make('td', {}) : make('td', {class: `entry ${entry.status}`,
            title: `${entry.key} ${term(entry.value)}${isLog ? ` (${statuses[entry.status]})` : ''}`, ...targets.mark(['entry', who, entry.key])},
        entryWords(entry, cluster)));
        const snapshot = /[1-9]/.test(last) && [make('td', {colspan: Math.max(keys.length, 1), class: 'note'}, tr`snapshot up to ${last}`)];
        return make('tr', {class: stale ? 'stale' : '', title: stale && tr`${who} is down. This was its log.`, ...targets.mark(['log', who])},
            make('th', {scope: 'row'}, who), make('td', {class: 'note'}, before > 0 ? '…' : ''), ...snapshot || cells);
    });
    const head = state.isZooKeeper || keys.length === 0 ? [] : [make('tr', {}, make('td', {colspan: 2}), ...keys.map(key => make('th', {scope: 'col'}, term(key))))];
    // The cells of ZooKeeper's log have no room for the transaction, so the highlighted or the newest one is spelled out.
    const entries = keys.flatMap((key, n) => rows.flatMap(({process, entries}) => entries[n] ? [{process, ...entries[n]}] : []));
    const told = entries.findLast(({process, key}) => targets.has(['entry', nameOf(run, process), key])) ?? entries.at(-1);
    return [make('section', {}, make('h2', {}, isLog ? tr`Logs` : sentence(labelOf(name)),
        ...legend.map(status => make('small', {}, make('i', {class: `entry ${status}`}), statuses[status]))),
    make('table', {}, ...head, ...body),
    ...state.isZooKeeper && told ? [make('p', {}, make('b', {}, told.key), ' ', term(told.value.replace(/\/\S+/, shortPath)))] : [])];
}

/** @param {Queue} queue @param {Targets} targets */
function queueList({path, places}, targets) {
    const items = places.map(({client, number, state}) => {
        const holds = state === 'held' || state === 'in-doubt';
        const words = !holds ? tr`waits` : number === '' ? tr`has no znode` : state === 'held' ? tr`holds` : tr`in doubt`;
        return make('li', {class: !holds ? '' : state === 'held' && number !== '' ? 'holder' : 'doubt',
            ...targets.mark([holds ? 'holder' : 'waiter', path, client])}, make('b', {}, client), ' ', words);
    });
    return make('section', {class: 'queue', ...targets.mark(['queue', path])}, make('h2', {}, tr`Queue of ${path}`),
        make('ol', {}, ...items.length > 0 ? items : [make('li', {}, tr`free`)]));
}

/** @param {number} server @param {Znode[]} znodes @param {number} count of all znodes @param {Cluster} cluster */
function treeList(server, znodes, count, {run, targets}) {
    /** @type {Map<string, number>} */
    const depths = new Map();
    const items = znodes.map(({path, exists, data, version, stat, owner, watchers}) => {
        const depth = path === '/' || parentOf(path) === '/' ? 0 : (depths.get(parentOf(path)) ?? -1) + 1;
        depths.set(path, depth);
        const item = make('li', {class: `${depth > 0 ? 'child' : ''} ${exists ? '' : 'absent'}`, title: `${path} ${term(stat)}`.trim(), ...targets.mark(['znode', path])},
            make('code', {}, shortPath(depth > 0 ? path.slice(path.lastIndexOf('/') + 1) : path)),
            make('span', {class: 'data'}, exists ? [data, Number(version) > 0 ? `v${version}` : ''].join(' ') : tr`does not exist`),
            ...owner === '' ? [] : [make('span', {class: 'tag ephemeral', ...targets.mark(['ephemeral', path, owner])}, tr`ephemeral ${owner}`)],
            ...watchers === '' ? [] : [make('span', {class: 'tag watch', ...targets.mark(...watchers.split(/,? /).map(who => ['watch', path, who]))},
                tr`watch ${term(watchers)}`)],
            ...stat !== '' && targets.has(['stat', path]) ? [make('span', {class: 'stat', ...targets.mark(['stat', path])}, stat)] : []);
        item.style.marginLeft = `${Math.min(Math.max(depth - 1, 0), 8) * 0.9}rem`;
        return item;
    });
    const more = count > znodes.length ? tr`and more` : count > 0 ? '' : server < 0 ? tr`No server is running.` : tr`none yet`;
    return [make('section', targets.mark(['tree']), make('h2', {}, tr`Znodes`, ...server < 0 ? [] : [make('small', {}, tr`on ${nameOf(run, server)}`)]),
        make('ul', {}, ...items, ...more === '' ? [] : [make('li', {class: 'absent'}, more)]))];
}
