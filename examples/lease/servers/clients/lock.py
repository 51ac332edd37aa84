"""Uses your servers as a lock service. Rewrite the function `call`, as README.md describes."""
import socket

import driver
import store


def call(host: str, request: driver.Message, timeout: float) -> driver.Message:
    """An acquire does not wait, and returns whether this client holds the lock. A release returns whether it did."""
    client = driver.pad(socket.gethostname(), request)
    if request['type'] == 'acquire':
        [holder] = store.execute(host, timeout, ['swap', request['key'], None, client])
        return {'type': 'acquire_ok', 'value': holder in (None, client)}
    [holder] = store.execute(host, timeout, ['swap', request['key'], client, None])
    return {'type': 'release_ok', 'value': holder == client}


driver.run(call)
