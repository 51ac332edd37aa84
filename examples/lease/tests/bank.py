"""A tiny bank with a deliberate bug. Usage: bank.py FOLDER [--fixed]

A client sends one line per connection, and gets one line back:

    open ACCOUNT AMOUNT    ->  ok
    move FROM TO AMOUNT    ->  ok, or refused
    total                  ->  the sum of all accounts
"""
import json
import os
import socket
import sys

folder = sys.argv[1]
path = os.path.join(folder, "accounts.json")
accounts: dict[str, int] = {}


def save() -> None:
    """Replace the file in one step that survives a power loss. A disk error ends the server."""
    with open(path + ".new", "w") as file:
        json.dump(accounts, file)
        file.flush()
        os.fsync(file.fileno())
    os.rename(path + ".new", path)
    descriptor = os.open(folder, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def move(source: str, target: str, amount: int) -> str:
    if accounts[source] < amount:
        return "refused"
    accounts[source] -= amount
    if "--fixed" not in sys.argv:
        save()  # The bug: until the next save, the disk has the money in neither account.
    accounts[target] += amount
    save()
    return "ok"


def answer(words: list[str]) -> str:
    if words[0] == "open":
        accounts[words[1]] = int(words[2])
        save()
        return "ok"
    if words[0] == "move":
        return move(words[1], words[2], int(words[3]))
    return str(sum(accounts.values()))


def serve(connection: socket.socket) -> None:
    connection.settimeout(1)
    try:
        line = connection.makefile().readline()
    except OSError:
        return
    if line.endswith("\n"):
        reply = answer(line.split())
        try:
            connection.sendall(f"{reply}\n".encode())
        except OSError:
            pass


if os.path.exists(path):
    with open(path) as stored:
        accounts = json.load(stored)
listener = socket.create_server(("0.0.0.0", 7000))
while True:
    with listener.accept()[0] as accepted:
        serve(accepted)
