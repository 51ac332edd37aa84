"""Resolves a service's user and groups in its image, by Docker's rules."""
from __future__ import annotations

from dataclasses import dataclass

from images import Image
from messages import Refusal


@dataclass
class User:
    uid: int
    gids: list[int]  # the primary group first
    home: str


def is_number(text: str) -> bool:
    return text.isascii() and text.isdigit()


def read_table(text: str, columns: int) -> list[list[str]]:
    rows = (line.split(':') + [''] * columns for line in text.splitlines())
    return [row for row in rows if is_number(row[2])]


def find_group(image: Image, group: str) -> int:
    if is_number(group):
        return int(group)
    for row in read_table(image.facts['group'] + '\nroot::0:', 4):
        if row[0] == group:
            return int(row[2])
    raise Refusal(f'the image {image.name} has no group "{group}" in /etc/group; give its number')


def resolve(image: Image, wanted: str, added_groups: list[str]) -> User:
    """`wanted` is USER or USER:GROUP, and each is a name or a number."""
    user, _, group = wanted.partition(':')
    user = user or '0'
    rows = [row for row in read_table(image.facts['passwd'] + '\nroot::0:0::/', 6)
            if (int(row[2]) == int(user) if is_number(user) else row[0] == user)]
    if not rows and not is_number(user):
        raise Refusal(f'the image {image.name} has no user "{user}" in /etc/passwd; give its number')
    name, _, uid, gid, _, home, *_ = rows[0] if rows else ['', '', user, '0', '', '/']
    gids = [find_group(image, group or gid or '0')]
    if name and not group:
        gids += [int(row[2]) for row in read_table(image.facts['group'], 4) if name in row[3].split(',')]
    gids += [find_group(image, added) for added in added_groups]
    return User(int(uid), list(dict.fromkeys(gids)), home or '/')
