"""Lists or runs tests of CPython's own suite, for suites.py.

usage: driver.py list MODULE CLASS_PATTERN, or driver.py run MODULE FOLDER FILE_OF_IDS
"""
import importlib
import inspect
import os
import re
import sys
import unittest
from time import sleep

# Tests that name or resolve another host, change the machine or need rare protocols never run.
FOREIGN = re.compile(r'gethostby|getfqdn|getnameinfo|getaddrinfo|sethostname|clock_settime|transient_internet|'
                     r'\w\.(com|org|net|edu)\b|(?<![\d.])(?!127\.|0\.0\.0\.0)(\d+\.){3}\d+|VSOCK|ff02|fe80')
RARE = re.compile(r'CAN|ISOTP|J1939|RDS|Qrtr|QIPCRTR|VSOCK|Bluetooth|TIPC|SCTP|CryptoAPI|UDPLITE|UDP6|IPV6|RFC3542|'
                  r'LargeMmap')


def flat(suite):
    for item in suite:
        yield from flat(item) if isinstance(item, unittest.TestSuite) else [item]


def source(test):
    """Tests with two threads have a second method for the client."""
    names = (test._testMethodName, '_' + test._testMethodName)
    try:
        return ''.join(inspect.getsource(getattr(type(test), name)) for name in names if hasattr(type(test), name))
    except (OSError, TypeError):
        return ''


def load(name):
    import socket
    import test.support.os_helper
    import test.support.socket_helper

    # An import would otherwise probe for these, and every run would name them.
    test.support.os_helper._can_symlink = True
    test.support.os_helper._can_xattr = False
    test.support.socket_helper._bind_nix_socket_error = False
    vars(socket).pop('IOCTL_VM_SOCKETS_GET_LOCAL_CID', None)
    test.support.use_resources = []
    test.support.verbose = 0
    module = importlib.import_module('test.' + name)
    return {each.id(): each for each in flat(unittest.defaultTestLoader.loadTestsFromModule(module))}


def run(module, folder, wanted):
    os.environ['TMPDIR'] = folder
    os.chdir(folder)
    tests, out, pid = load(module), os.dup(1), os.getpid()
    for key in wanted:
        result = unittest.TestResult()
        unittest.TestSuite([tests[key]]).run(result)
        if os.getpid() != pid:
            os._exit(0)
        failures = result.errors + result.failures
        word = 'FAIL ' + ascii(failures[0][1].strip()[-120:]) if failures else 'SKIP' if result.skipped else 'PASS'
        os.write(out, f'\n--- {word}\n'.encode())
        sleep(0.001)  # a refusal in the same instant would discard that line
    os._exit(0)


if __name__ == '__main__':
    if sys.argv[1] == 'run':
        run(sys.argv[2], sys.argv[3], open(sys.argv[4]).read().split())
    for key, test in load(sys.argv[2]).items():
        if re.search(sys.argv[3], type(test).__name__) and not RARE.search(key) and not FOREIGN.search(source(test)):
            print(key)
