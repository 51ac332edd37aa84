"""Joins the networks of the services into one, on which links and extra hosts become aliases."""
from __future__ import annotations

import itertools
import re

from compose_file import Json
from messages import Refusal


def networks_of(service: Json) -> dict[str, Json]:
    return {name: network or {} for name, network in (service.get('networks') or {}).items()}


def find_address(name: str, service: Json) -> str | None:
    addresses = [str(it['ipv4_address']) for it in networks_of(service).values() if it.get('ipv4_address')]
    if len(addresses) > 1:
        raise Refusal(f'service {name} has the addresses {" and ".join(addresses)}, but a host has only one; use '
                      'its name instead of the others')
    return addresses[0] if addresses else None


def find_own_names(services: dict[str, Json]) -> dict[str, list[str]]:
    """Docker also lets the services of one network share a name."""
    names = {name: [name, *(alias for network in networks_of(service).values()
                            for alias in network.get('aliases') or [])] for name, service in services.items()}
    for one, other in itertools.combinations(services, 2):
        common = sorted(set(names[one]) & set(names[other]))
        if common and not set(networks_of(services[one])) & set(networks_of(services[other])):
            raise Refusal(f'the services {one} and {other} have the name "{common[0]}" on different networks, but a '
                          'world has one network; rename one, or leave it out with --without')
    return names


def list_extra_hosts(service: Json) -> list[list[str]]:
    """Pairs of a name and an address. Versions of Compose print them differently."""
    hosts = service.get('extra_hosts') or []
    lines = [f'{name}={address}' for name, address in hosts.items()] if isinstance(hosts, dict) else hosts
    return [re.split('[=:]', line, maxsplit=1) for line in lines]


def join(services: dict[str, Json]) -> list[str]:
    """Gives each service exactly one network. Returns what this simplifies."""
    simplified = []
    networks = sorted({network for service in services.values() for network in networks_of(service)})
    if len(networks) > 1:
        simplified.append(f'the networks {", ".join(networks)} are one, so every service can reach every other')
    names = find_own_names(services)
    addresses = {name: find_address(name, service) for name, service in services.items()}
    owners = {address: name for name, address in addresses.items()}
    for name, service in services.items():
        aliases = [(link.rpartition(':')[2], link.partition(':')[0]) for link in service.get('links') or []]
        for alias, address in list_extra_hosts(service):
            if address in owners:
                aliases.append((alias, owners[address]))
            else:
                simplified.append(f'extra_hosts: {alias} is left out, because {address} is the address of no service')
        for alias, target in aliases:
            if target in names and alias not in names[target]:
                if any(alias in taken for taken in names.values()):
                    raise Refusal(f'service {name} calls {target} "{alias}", which also names another service, but '
                                  'all hosts of a world have the same names; rename one')
                names[target].append(alias)
    for name, service in services.items():
        service['networks'] = {'default': {'aliases': names[name][1:], 'ipv4_address': addresses[name]}}
    return simplified
