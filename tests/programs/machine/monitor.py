"""Prints what psutil reports, in a form that is the same on every Linux. usage: FOLDER"""
import os
import socket
import subprocess
import sys
import threading
import time

import psutil

for name in ('boot_time cpu_count cpu_percent cpu_stats cpu_times disk_io_counters getloadavg net_if_addrs '
             'net_if_stats net_io_counters swap_memory virtual_memory').split():
    print(name, getattr(psutil, name)() is not None)
os.chdir(sys.argv[1])
child = subprocess.Popen(['cat'], stdin=subprocess.PIPE)
threading.Thread(target=time.sleep, args=[60], daemon=True).start()
listener = socket.create_server(('127.0.0.1', 0))
sockets = socket.create_connection(listener.getsockname()), listener.accept(), socket.socket(socket.AF_UNIX)
sockets[2].bind('local')
file = open('file', 'ab', buffering=0)
file.write(b'abc')
own = psutil.Process()
print(own.name(), own.status(), own.exe(), own.cwd() == os.getcwd(), own.uids(), own.num_fds(), len(own.threads()))
print([each.cmdline() for each in own.children()], own.parent().pid == os.getppid())
print([(os.path.basename(each.path), each.position, each.mode) for each in own.open_files()])
print(sorted((each.fd, each.status, each.laddr[0]) for each in own.connections('all')))
print(own.memory_full_info().uss > 0, len(own.io_counters()), len(own.num_ctx_switches()))
with open('/proc/uptime', 'rb', buffering=0) as uptime:
    before = uptime.read()
    time.sleep(0.05)
    uptime.seek(0)
    print('an open file is read anew:', uptime.read() != before)
