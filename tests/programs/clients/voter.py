"""A node that casts one random vote, remembers it, and keeps telling it to its peers. usage: voter.py ID PEERS DATA"""
import os
import socket
import sys
import threading
import time

me, peers, data = sys.argv[1], sys.argv[2].split(','), sys.argv[3]
if not os.path.exists(f'{data}/vote'):
    with open(f'{data}/vote', 'w') as file:
        file.write(os.urandom(4).hex())
vote = open(f'{data}/vote').read()
listener = socket.create_server((socket.gethostname(), 7000))
print('I am', me, 'on', socket.gethostname(), listener.getsockname()[0], 'with', *sorted(os.listdir(data)))


def listen():
    while True:
        connection, (address, _) = listener.accept()
        with connection:
            if heard := connection.recv(100).decode():
                print(f'heard {heard} from {address}')


threading.Thread(target=listen, daemon=True).start()
while True:
    print('round', int(time.time()) % 1000)
    for peer in peers:
        try:
            with socket.create_connection((peer, 7000), timeout=0.1) as connection:
                connection.sendall(f'{me} votes {vote}'.encode())
        except OSError:
            pass
    time.sleep(1)
