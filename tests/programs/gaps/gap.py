"""The modes call and safe of gap.c."""
import os
import random
import sys
import threading
import time


def add(mutex):
    global counter
    for _ in range(100):
        time.sleep(random.uniform(0.001, 0.041))
        with mutex:
            seen = counter
            os.write(pipe, b'x')
            if counter != seen:
                print('LOST')
            counter = seen + 1


counter, pipe, one = 0, os.pipe()[1], threading.Lock()
print('adding')
threading.Thread(target=add, args=[one]).start()
add(one if sys.argv[1] == 'safe' else threading.Lock())
time.sleep(3600)
