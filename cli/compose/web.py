"""Finds the service of an application that its users reach with HTTP."""
from __future__ import annotations

import re
from dataclasses import dataclass

from compose_file import Json
from private import MARK

# Databases, queues, mail, their consoles, and debuggers.
OTHER_PORTS = {21, 22, 25, 53, 389, 587, 1025, 1433, 1521, 1883, 2181, 2379, 2380, 2888, 3306, 3888, 4222, 5005, 5432,
               5671, 5672, 5678, 6379, 6432, 7687, 8025, 8222, 9042, 9092, 9093, 9094, 9229, 9300, 11211, 15672, 26257,
               26379, 27017, 29092, 50051}
TLS_PORTS = (443, 8443)


@dataclass
class Front:
    services: list[str]  # replicas
    port: int
    path: str
    is_own: bool  # the Compose file builds it, or a service on which it depends
    has_stores: bool  # it depends on a service that the Compose file does not build
    rivals: list[str]  # other services that fit equally well


def list_ports(service: Json) -> list[int]:
    return [port['target'] for port in service.get('ports') or []
            if port.get('target') and port.get('protocol', 'tcp') == 'tcp']


def find_port(service: Json) -> int | None:
    return min((port for port in list_ports(service) if port not in OTHER_PORTS), key=lambda port: port in TLS_PORTS,
               default=None)


def find_path(service: Json, port: int) -> str:
    """A health check often names a page that uses the database."""
    check = ' '.join((service.get('healthcheck') or {}).get('test') or [])
    found = re.search(rf'://(?:[\w.-]|{MARK})+(?::(?:{port}|{MARK}))?(?P<path>/[\w./-]*)(?P<private>{MARK})?', check,
                      re.ASCII)
    return found['path'] if found and not found['private'] else '/'


def list_needed(services: dict[str, Json], name: str) -> list[str]:
    """The service, and all on which it depends."""
    needed = [name]
    for current in needed:
        needed += [other for other in services[current]['depends_on'] if other not in needed]
    return needed


def is_own(services: dict[str, Json], name: str) -> bool:
    return any('build' in services[other] for other in list_needed(services, name))


def is_same_program(one: Json, other: Json) -> bool:
    return all(one.get(key) == other.get(key) for key in ('image', 'build'))


def has_worker(services: dict[str, Json], name: str) -> bool:
    """Does a service without a port run the same code?"""
    return any(not list_ports(other) and any(other.get(key) and other[key] == services[name].get(key)
                                             for key in ('image', 'build')) for other in services.values())


def rank(services: dict[str, Json], name: str) -> tuple[bool, bool, int, bool]:
    """Prefers the user's own code to a tool, and the service in front of the data to one with static pages."""
    stores = [other for other in services[name]['depends_on'] if 'build' not in services[other]]
    return is_own(services, name), bool(stores), len(list_needed(services, name)), has_worker(services, name)


def find_front(services: dict[str, Json], candidates: list[str]) -> Front | None:
    ports = {name: port for name in candidates if name in services and (port := find_port(services[name]))}
    if not ports:
        return None
    best = max(ports, key=lambda name: rank(services, name))
    replicas = [name for name in ports
                if ports[name] == ports[best] and is_same_program(services[name], services[best])]
    rivals = [name for name in ports if name not in replicas and rank(services, name) == rank(services, best)]
    has_stores = any('build' not in services[other] and other not in replicas for other in list_needed(services, best))
    return Front(replicas, ports[best], find_path(services[best], ports[best]), is_own(services, best), has_stores,
                 rivals)
