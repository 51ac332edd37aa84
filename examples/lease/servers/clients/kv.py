"""Uses your servers as a key-value store. Rewrite the function `call`, as README.md describes."""
import driver
import store


def call(host: str, request: driver.Message, timeout: float) -> driver.Message:
    """Keys are strings, and values are integers. A key that was never written has the value 0 or None."""
    key = request['key']
    if request['type'] == 'read':
        [value] = store.execute(host, timeout, ['get', key])
        return {'type': 'read_ok', 'value': int(driver.unpad(value or '0'))}
    if request['type'] == 'write':
        store.execute(host, timeout, ['put', key, driver.pad(request['value'], request)])
        return {'type': 'write_ok'}
    # The type is 'cas': an atomic compare-and-set.
    expected = driver.pad(request['from'], request) if request['from'] else None
    [found] = store.execute(host, timeout, ['swap', key, expected, driver.pad(request['to'], request)])
    return {'type': 'cas_ok'} if found == expected else {'type': 'error', 'code': driver.MISMATCH}


driver.run(call)
