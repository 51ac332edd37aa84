"""See die.c."""
import contextlib
import ctypes
import sys
import time

time.sleep(2)
with contextlib.suppress(OSError):
    open(sys.argv[2] + '/file', 'w').close()
if sys.argv[1] == 'memory':
    ctypes.string_at(0)
if sys.argv[1] == 'error':
    raise ValueError('the reason')
