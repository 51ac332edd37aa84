"""Uses your servers as a set of integers. Rewrite the function `call`, as README.md describes."""
import driver
import store


def call(host: str, request: driver.Message, timeout: float) -> driver.Message:
    """A read returns each element once, in any order."""
    if request['type'] == 'add':
        store.execute(host, timeout, ['append', 'elements', request['element']],
                      ['put', 'padding', driver.filler(request)])
        return {'type': 'add_ok'}
    [elements] = store.execute(host, timeout, ['get', 'elements'])
    return {'type': 'read_ok', 'value': elements or []}


driver.run(call)
