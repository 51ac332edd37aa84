"""A key-value store in the memory of n1. The other servers refuse every request, like followers.

usage: front.py server NAME FOLDER [deaf|mute]    the others hang after a restart, before or after they listen
       front.py client [routes|stuck|refuses]     it asks only n1, hangs at its fifth request, or refuses each cas
"""
import contextlib
import json
import os
import socket
import sys
import time


def serve(name, folder, mode=''):
    again = os.path.exists(folder + '/began')
    os.makedirs(folder + '/began', exist_ok=True)
    time.sleep(9999 if again and mode == 'deaf' else 0)
    listener = socket.create_server(('', 7000))
    time.sleep(9999 if again and mode == 'mute' else 0)
    values = {}
    while True:
        with listener.accept()[0] as link, contextlib.suppress(OSError, ValueError):
            request = json.loads(link.recv(999))
            old = values.get(request['key'], 0)
            reply = {'type': request['type'] + '_ok', 'value': old}
            if name != 'n1':
                reply = {'type': 'error', 'code': 11}
            elif request.get('from', old) != old:
                reply = {'type': 'error', 'code': 22}
            else:
                values[request['key']] = request.get('to', request.get('value', old))
            link.sendall(json.dumps(reply).encode())


def translate(mode=''):
    print('the client begins', file=sys.stderr)
    for count, line in enumerate(sys.stdin, 1):
        server, request = (json.loads(line)[name] for name in ('dest', 'body'))
        time.sleep(9999 if mode == 'stuck' and count == 5 else 0)
        if mode == 'refuses' and 'from' in request:
            request['from'] = -1
        try:
            with socket.create_connection(('n1' if mode == 'routes' else server, 7000), 0.5) as link:
                link.sendall(json.dumps(request).encode())
                reply = json.loads(link.recv(999))
        except (OSError, ValueError) as error:
            reply = {'type': 'error', 'code': 11 if isinstance(error, ConnectionRefusedError) else 13}
        print(json.dumps({'body': {**reply, 'in_reply_to': request['msg_id']}}), flush=True)


(serve if sys.argv[1] == 'server' else translate)(*sys.argv[2:])
