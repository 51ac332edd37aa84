"""Uses your servers as lists with transactions. Rewrite the function `call`, as README.md describes."""
import driver
import store


def call(host: str, request: driver.Message, timeout: float) -> driver.Message:
    """Runs steps such as ['append', 2, 1007] and ['r', 2, None] as one transaction, and fills in each read's list.

    If the database has aborted the transaction, return {'type': 'error', 'code': 30}.
    """
    steps = request['txn']
    commands = [['get', str(key)] if kind == 'r' else ['append', str(key), value] for kind, key, value in steps]
    commands.append(['put', 'padding', driver.filler(request)])
    for step, values in zip(steps, store.execute(host, timeout, *commands)):
        if step[0] == 'r':
            step[2] = values
    return {'type': 'txn_ok', 'txn': steps}


driver.run(call)
