"""Uses your servers as a list of integers. Rewrite the function `call`, as README.md describes."""
import driver
import store


def call(host: str, request: driver.Message, timeout: float) -> driver.Message:
    """An append returns the position of its value, counted from 0. A read returns all values in order."""
    if request['type'] == 'append':
        padding = ['put', 'padding', driver.filler(request)]
        earlier, _ = store.execute(host, timeout, ['append', 'log', request['value']], padding)
        return {'type': 'append_ok', 'offset': len(earlier or [])}
    [values] = store.execute(host, timeout, ['get', 'log'])
    return {'type': 'read_ok', 'value': values or []}


driver.run(call)
