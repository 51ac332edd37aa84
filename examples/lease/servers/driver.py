"""Reads the simulator's requests, passes each to the function `call` of client.py, and prints its reply."""
from __future__ import annotations

import json
import sys

TYPE_CHECKING = False  # a search starts the clients hundreds of times, so they import little
if TYPE_CHECKING:
    from typing import Any, Callable, TypeAlias

Message: TypeAlias = 'dict[str, Any]'
# The error codes are those of Maelstrom.
REFUSED, UNKNOWN, MISMATCH = 11, 13, 22


class Refused(Exception):
    """The request has certainly had no effect, and never will. The simulator retries it, also at other servers."""


def filler(request: Message, value: Any = None) -> str:
    """Many worlds ask for large values, so that buffers, messages and files grow. This text has the requested size.

    It looks random, because many servers compress their data. It depends on `value`, or else on the whole request.
    """
    size = request.get('bytes', 0)
    if size == 0:
        return ''
    import base64
    import hashlib
    noise = hashlib.shake_128(str(request if value is None else value).encode()).digest(size)
    return base64.b64encode(noise, altchars=b'xy')[:size].decode()


def pad(value: Any, request: Message) -> str:
    """Equal values get equal texts, so a compare-and-set can compare those."""
    padding = filler(request, value)[len(f'{value} '):]
    return f'{value} {padding}' if padding else str(value)


def unpad(text: str) -> str:
    return text.partition(' ')[0]


def run(call: Callable[[str, Message, float], Message]) -> None:
    replies, sys.stdout = sys.stdout, sys.stderr  # so a print() in `call` goes to the log
    for line in sys.stdin:
        message = json.loads(line)
        request = message['body']
        try:
            reply = call(message['dest'], request, request['timeout_ms'] / 1000)
        except (NameError, TypeError, AttributeError):
            raise  # a mistake in the client must not pass as a failed request
        except Exception as error:
            reply = {'type': 'error', 'code': REFUSED if isinstance(error, Refused) else UNKNOWN, 'text': repr(error)}
        print(json.dumps({'body': {**reply, 'in_reply_to': request['msg_id']}}), file=replies, flush=True)
