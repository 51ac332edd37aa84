"""Uses your servers as a counter. Rewrite the function `call`, as README.md describes."""
import driver
import store


def call(host: str, request: driver.Message, timeout: float) -> driver.Message:
    """A read returns the sum of all additions."""
    if request['type'] == 'add':
        store.execute(host, timeout, ['append', 'deltas', request['delta']],
                      ['put', 'padding', driver.filler(request)])
        return {'type': 'add_ok'}
    [deltas] = store.execute(host, timeout, ['get', 'deltas'])
    return {'type': 'read_ok', 'value': sum(deltas or [])}


driver.run(call)
