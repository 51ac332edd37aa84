"""n1 sends text, markup and binary data to n2. usage: talker.py NAME"""
import socket
import sys
import time

MESSAGES = ['SET key "grüße 你好"\r\n'.encode(), b'</script><img src=x onerror=alert(1)> zxid=7 /a\0\xff\x1b[2J',
            b'\0\0\0\5\xc3\xa4key', '\x1b[2J\x9b\u202e\\'.encode(), b'cut \xe4\xbd', b'x' * 1000]

listener = socket.create_server(('', 7000))
if sys.argv[1] == 'n1':
    time.sleep(0.1)
    link = socket.create_connection(('n2', 7000))
    for message in MESSAGES:
        link.sendall(message)
        time.sleep(0.001)
    socket.socket(type=socket.SOCK_DGRAM).sendto(b'a datagram', ('n2', 7000))
peer = listener.accept()[0]
while peer.recv(9999):
    pass
