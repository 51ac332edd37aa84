#!/usr/bin/python3 -IS
"""A client of service=set that keeps the set in one Redis server."""
import json
import socket
import sys


def ask(host, command):
    with socket.create_connection((host, 6379), 1) as connection:
        connection.sendall(f'{command}\r\nQUIT\r\n'.encode())
        lines = connection.makefile().read().split()
    if lines[-1:] != ['+OK'] or lines[0].startswith('-'):
        raise OSError(' '.join(lines))
    return [int(line) for line in lines if line.isdigit()]


for line in sys.stdin:
    message = json.loads(line)
    body = message['body']
    try:
        value = ask(message['dest'], f'SADD set {body["element"]}' if body['type'] == 'add' else 'SMEMBERS set')
        reply = {'type': body['type'] + '_ok', 'value': value}
    except OSError as error:
        reply = {'type': 'error', 'code': 13, 'text': str(error)}
    print(json.dumps({'body': {**reply, 'in_reply_to': body['msg_id']}}), flush=True)
