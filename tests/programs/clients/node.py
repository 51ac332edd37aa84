"""A Maelstrom node for one process, or for many with the service lin-kv. usage: node.py [MISTAKE]"""
import json
import sys

MISTAKE = sys.argv[1] if len(sys.argv) > 1 else ''
elements, local, waiting = set(), {}, {}


def send(dest, body):
    print(json.dumps({'src': name, 'dest': dest, 'body': body}), flush=True)


def answer(body):
    if body['type'] == 'echo':
        return {'echo': body['echo'] + ('!' if MISTAKE == 'wrong-echo' else '')}
    if body['type'] == 'add':
        elements.add(body['element'])
        for peer in peers if MISTAKE != 'selfish' else []:
            send(peer, {'type': 'replicate', 'element': body['element']})
    if body['type'] == 'read':
        values = sorted(elements) * (2 if MISTAKE == 'twice' else 1) + [7] * (MISTAKE == 'invents')
        return {'value': 'all' if MISTAKE == 'text' else values}
    return {}


for line in sys.stdin:
    message = json.loads(line)
    body = message['body']
    print(line, end='', file=sys.stderr)
    if body['type'] == 'init':
        name, peers = body['node_id'], body['node_ids']
    if MISTAKE == 'chatty':
        print('starting up', flush=True)
    elif MISTAKE == 'silent' or (MISTAKE == 'one-silent' and name == 'n2' and body['type'] != 'init'):
        pass
    elif body['type'] == 'replicate':
        elements.add(body['element'])
    elif message['src'] == 'lin-kv':
        client, request = waiting.pop(body['in_reply_to'])
        local[request['key']] = body.get('value', local.get(request['key']))
        send(client, {**body, 'in_reply_to': request['msg_id']})
    elif MISTAKE == 'cached' and body['type'] == 'read' and local.get(body['key']):
        send(message['src'], {'type': 'read_ok', 'in_reply_to': body['msg_id'], 'value': local[body['key']]})
    elif MISTAKE.startswith('cas-') and body['type'] == 'cas':
        send(message['src'], {'type': 'error', 'in_reply_to': body['msg_id'], 'code': int(MISTAKE[4:])})
    elif 'key' in body:
        number = max(waiting, default=0) + 1
        waiting[number] = message['src'], body
        send(MISTAKE if MISTAKE in ('n0', 'nobody') else 'lin-kv', {**body, 'msg_id': number})
    else:
        send(message['src'], {'type': body['type'] + '_ok', 'in_reply_to': body['msg_id'], **answer(body)})
