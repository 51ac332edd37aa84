"""The guest of beat_guest.c behind the pipe. With a KIND, it is a service with one server. usage: beat_guest.py [KIND]"""
import json
import sys

BEAT_US = 50_000
ABOUT = {'version': 1, 'guest': 'beat', 'summary': 'processes that send and write regularly', 'processes': 'n',
         'messages': {'BEAT': ['round']}, 'traces': {'hears': ['wall', 'sum']}, 'buggify': ['skip'],
         'byzantine': {'round': 'round', 'parts': {'BEAT': {'round': 'counter', 'votes': ['value']}}}}


def beat(node, peer, skips):
    node['round'] += 1
    node['size'] += 600
    yield {'do': 'append', 'file': 'log.1', 'offset': node['size'] - 600, 'bytes': chr(97 + node['round'] % 26) * 600}
    yield {'do': 'sync', 'file': 'log.1', 'tag': 2}
    yield {'do': 'replace', 'folder': 'log', 'file': 'round', 'bytes': str(node['round'])}
    yield {'do': 'read', 'folder': 'log', 'file': 'round', 'offset': 0, 'length': 1, 'tag': 1}
    if not skips:
        yield {'do': 'send', 'to': peer, 'message': {'type': 'BEAT', 'round': node['round'], 'votes': [7, 8], 'text': 'old'}}
    if node['link'] == 'opened':
        yield {'do': 'write', 'conn': 1, 'bytes': 'beat'}
    elif node['link'] == 'closed':
        node['link'] = 'dialed'
        yield {'do': 'dial', 'conn': 1, 'address': peer + ':7000'}


def serve(node, request):
    op, key, value = request['op'], request.get('key'), request.get('value')
    keys, values = node['keys'], node['values']
    old = keys.get(key, 0)
    if op == 'put' or op == 'cas' and old == request['expected']:
        keys[key] = value
    elif op in ('append', 'add'):
        values.append(value)
        return {'value': len(values) - 1}
    elif op == 'read':
        return {'values': values}
    elif op == 'acquire':
        return {'value': int(keys.setdefault(key, request['client']) == request['client'])}
    elif op == 'release':
        return {'value': int(old == request['client'] and bool(keys.pop(key)))}
    return {'value': old}


def step(request, world):
    name, kind, effects = request['process'], request['in'], []
    if kind == 'boot':
        size = sum(file['size'] for file in request['files'] if file['file'] == 'log.1')
        world[name] = {'round': 0, 'size': size, 'link': 'closed', 'due': request['now'] + BEAT_US, 'keys': {}, 'values': []}
        effects = [{'do': 'listen', 'listener': 1, 'address': '0.0.0.0:7000'}]
    node = world[name]
    if kind == 'request':
        effects = [{'do': 'reply', 'client': request['client'], 'id': request['id'], **serve(node, request)}]
    elif kind in ('opened', 'closed') and request['conn'] == 1:
        node['link'] = kind
    elif kind == 'message':
        content = json.dumps(request.get('message', request.get('garbage')))
        effects = [{'do': 'trace', 'name': 'hears', 'wall': request['wall'], 'sum': sum(content.encode())}]
    elif kind == 'ask' and request['ask']['verb'] == 'flood':
        effects = [{'do': 'write', 'conn': 1, 'bytes': 'x' * 2**21}]
    elif kind == 'ask':
        effects = [{'do': 'halt', 'code': 1, 'why': 'asked to'}]
    elif request['now'] >= node['due'] and 'service' not in ABOUT:
        node['due'] = request['now'] + BEAT_US
        effects = list(beat(node, 'n1' if name == 'n2' else 'n2', world.get('buggify')))
    return {'do': effects} if 'service' in ABOUT else {'do': effects, 'wake': node['due']}


def main():
    verbs = {'quit': {'help': 'exit'}, 'flood': {'help': 'send 2 MiB'}}
    ABOUT.update({'service': {'kind': sys.argv[1]}} if len(sys.argv) > 1 else {'verbs': verbs})
    print(json.dumps(ABOUT), flush=True)
    for line in sys.stdin:
        request = json.loads(line)
        if 'world' in request:
            world = request
        print(json.dumps(step(request, world) if 'step' in request else {}), flush=True)


main()
