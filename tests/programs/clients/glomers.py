"""A Maelstrom node for the workloads of Gossip Glomers. usage: glomers.py WORKLOAD [MISTAKE]

A handler is a generator. It yields a request for a service, and gets the reply.
"""
import json
import os
import select
import sys
import time

WORKLOAD = sys.argv[1]
MISTAKE = sys.argv[2] if len(sys.argv) > 2 else ''
name, peers, waiting, counter = '', [], {}, 0
state = {}  # each entry is [version, value], and gossip keeps the higher one


def send(dest, **body):
    os.write(1, json.dumps({'src': name, 'dest': dest, 'body': body}).encode() + b'\n')


def tell(**body):
    for peer in peers:
        send(peer, **body)


def fresh():
    global counter
    counter += 1
    return counter


def unique_ids(body):
    return {'id': fresh() if MISTAKE == 'count' else [name, int(time.time())] if MISTAKE == 'clock' else
            {'node': name, 'count': fresh()}}
    yield


def create_sum():
    yield 'seq-kv', {'type': 'cas', 'key': 'sum', 'from': 0, 'to': 0, 'create_if_not_exists': True}
    return {}


def counters(body):
    if MISTAKE == 'no-cas':
        total = (yield 'seq-kv', {'type': 'read', 'key': 'sum'}).get('value', 0)
        if body['type'] == 'add':
            yield 'seq-kv', {'type': 'write', 'key': 'sum', 'value': total + body['delta']}
        return {'value': total}
    if body['type'] == 'add':
        total = state.get(name, [0, 0])[1] + body['delta']
        state[name] = [total if MISTAKE == 'max' else fresh(), total]
        if MISTAKE == 'once':
            tell(type='gossip', state={f'{name} {counter}': [1, body['delta']]})
    return {'value': sum(value for _, value in state.values())}


def load(key, missing):
    if MISTAKE == 'local':
        return state.get(key, missing)
    return (yield 'lin-kv', {'type': 'read', 'key': key}).get('value', missing)


def swap(key, old, new):
    if MISTAKE == 'local':
        state[key] = new
        return True
    reply = yield 'lin-kv', {'type': 'cas', 'key': key, 'from': old, 'to': new, 'create_if_not_exists': True}
    return reply['type'] == 'cas_ok'


def kafka(body):
    found = {}
    while body['type'] == 'send':
        log = yield from load(body['key'], [])
        if (yield from swap(body['key'], log, log + [body['msg']])):
            return {'offset': 10 * len(log)}  # offsets may have gaps
    for key in body.get('offsets', body.get('keys')):
        if body['type'] == 'poll':
            first = body['offsets'][key] + (MISTAKE == 'after')
            log = [] if MISTAKE == 'empty' else (yield from load(key, []))
            found[key] = [[10 * i, message] for i, message in enumerate(log) if 10 * i >= first][:3]
            continue
        committed = yield from load('committed ' + key, -1)
        if body['type'] == 'commit_offsets' and body['offsets'][key] > committed:
            yield from swap('committed ' + key, committed, body['offsets'][key])
        elif committed >= 0:
            found[key] = committed + 100 * (MISTAKE == 'ahead')
    if body['type'] == 'commit_offsets' and MISTAKE == 'no-commit':
        return {'type': 'error', 'code': 10}
    return {'msgs' if body['type'] == 'poll' else 'offsets': found}


def transactions(body):
    version = [max([entry[0][0] for entry in state.values()], default=0) + 1, name]
    for operation in sorted(body['txn'], key=lambda it: MISTAKE == 'writes-first' and it[0] == 'r'):
        kind, key, value = operation
        if kind == 'w':
            state[str(key)] = [version, value]
        elif MISTAKE != 'amnesia':
            operation[2] = state.get(str(key), [0, 0 if MISTAKE == 'zero' else None])[1]
        if MISTAKE == 'unlocked':  # other transactions run meanwhile
            yield 'lin-tso', {'type': 'ts'}
    if MISTAKE == 'no-rollback' and fresh() % 4 == 0:
        return {'type': 'error', 'code': 30}
    return {'txn': body['txn'][1:] if MISTAKE == 'short' else body['txn']}


def lists(body):
    """All lists are one value of a service. A mistake leaves out a part of the validation at the commit."""
    def load():
        reply = yield 'seq-kv' if MISTAKE == 'stale' else 'lin-kv', {'type': 'read', 'key': 'lists'}
        return reply.get('value', {})

    snapshot = yield from load()
    own = dict(snapshot)
    for step in body['txn']:
        if step[0] == 'append':
            own[str(step[1])] = own.get(str(step[1]), []) + [step[2]]
        else:
            step[2] = 7 if MISTAKE == 'number' else own.get(str(step[1]))
    appended = {str(key) for kind, key, _ in body['txn'] if kind == 'append'}
    validated = {'snapshot': appended, 'blind': []}.get(MISTAKE, [str(step[1]) for step in body['txn']])
    while appended:
        now = yield from load()
        if any(now.get(key) != snapshot.get(key) for key in validated):
            return {'type': 'error', 'code': 30}
        reply = yield 'seq-kv' if MISTAKE == 'stale' else 'lin-kv', {
            'type': 'cas', 'key': 'lists', 'from': now, 'to': {**now, **{key: own[key] for key in appended}},
            'create_if_not_exists': True}
        if reply['type'] == 'cas_ok':
            break
    if MISTAKE in ('no-rollback', 'doubt') and fresh() % 5 == 0:
        return {'type': 'error', 'code': 30 if MISTAKE == 'no-rollback' else 13}
    return {'txn': body['txn']}


def flood(body):
    if body['type'] == 'broadcast':
        tell(type='broadcast', message=body['message'])
    return {'messages': []}
    yield


def proxy(body):
    """Passes the requests of the workload lin-kv to the service MISTAKE."""
    return (yield MISTAKE, body)


def watch(body):
    """An echo at n0 writes 1 to 20 to the service MISTAKE. One at another node prints what it reads there."""
    seen = []
    for i in range(1, 21):
        if name == 'n0':
            yield MISTAKE, {'type': 'write', 'key': ['a key'], 'value': i}
        reply = yield MISTAKE, {'type': 'ts'} if MISTAKE == 'lin-tso' else {'type': 'read', 'key': ['a key']}
        seen.append(reply.get('value', reply.get('ts', 0)))
    print('seen', name, seen, file=sys.stderr, flush=True)
    return {'echo': body['echo']}


HANDLER = {'unique-ids': unique_ids, 'g-counter': counters, 'pn-counter': counters, 'kafka': kafka,
           'txn-rw-register': transactions, 'txn-list-append': lists,
           'broadcast': flood, 'lin-kv': proxy, 'echo': watch}[WORKLOAD]


def advance(message, handler, reply):
    try:
        service, request = handler.send(reply)
        waiting[fresh()] = message, handler
        send(service, **{**request, 'msg_id': counter})
    except StopIteration as end:
        if 'msg_id' in message['body']:
            send(message['src'], **{'type': message['body']['type'] + '_ok', **end.value,
                                    'in_reply_to': message['body']['msg_id']})


def take(message):
    global name, peers
    body = message['body']
    if body['type'] == 'init':
        name, peers = body['node_id'], [peer for peer in body['node_ids'] if peer != body['node_id']]
    if body['type'] == 'init' and MISTAKE == 'no-cas':
        advance(message, create_sum(), None)
    elif body['type'] in ('init', 'topology'):
        send(message['src'], type=body['type'] + '_ok', in_reply_to=body['msg_id'])
    elif body['type'] == 'gossip':
        state.update({key: max(entry, state.get(key, entry)) for key, entry in body['state'].items()})
    elif 'in_reply_to' in body:
        advance(*waiting.pop(body['in_reply_to']), body)
    else:
        advance(message, HANDLER(body), None)


gossips = HANDLER in (counters, transactions) and MISTAKE != 'once'
rest, due = b'', 0
while True:
    if gossips and time.monotonic() >= due:
        due = time.monotonic() + 0.5
        tell(type='gossip', state=state)
    if select.select([0], [], [], max(0, due - time.monotonic()) if gossips else None)[0]:
        *lines, rest = (rest + (os.read(0, 1 << 16) or sys.exit())).split(b'\n')
        for line in lines:
            take(json.loads(line))
