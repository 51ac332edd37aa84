"""A server that hangs after a restart. usage: stuck.py DATA threads|interpreter|coroutines"""
import os
import socket
import sys
import threading

folder, mode = sys.argv[1:]
lock = threading.Lock()


def compact():
    if mode == 'interpreter':
        import ctypes
        ctypes.PyDLL(None).pause()  # keeps the interpreter's lock
    lock.acquire()


async def fetch(event):
    await event.wait()


def replay():
    lock.acquire()
    thread = threading.Thread(target=compact, name='compactor\x1b[2J')
    thread.start()
    if mode == 'coroutines':
        import asyncio
        asyncio.run(fetch(asyncio.Event()))
    thread.join()


if os.path.exists(folder + '/began'):
    replay()
os.mkdir(folder + '/began')
socket.create_server(('', 7000)).accept()
