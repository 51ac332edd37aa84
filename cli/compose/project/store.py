"""Stands for the client library of your servers. Delete this file when client.py no longer imports it."""
import sys
from typing import Any


def execute(host: str, timeout: float, *commands: list[Any]) -> Any:
    sys.exit('error: rewrite the function `call` in client.py for your servers, as README.md describes')
