"""Counts 100 ticks of a millisecond."""
import time

for _ in range(100):
    time.sleep(0.001)
input('counted\n')
