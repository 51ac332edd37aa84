"""The commands `terrarium sim new --compose` and `terrarium sim images`, which check the options and then run this."""
from __future__ import annotations

import argparse
import sys
from pathlib import Path

import cache
import cluster
import compose_file
import hosts
import images
import mounts
import programs_file
import project
import recipe
from messages import Refusal, note, report

EXIT_USAGE = 2
EXIT_INTERRUPTED = 130


def convert(how: recipe.Recipe, image_options: list[str]) -> cluster.Cluster:
    """Also records the images, the nodes and the workload in the recipe."""
    model = compose_file.read(how.compose)
    services = model['services']
    plans = mounts.plan(services)
    sources = {request.name: request.source for request in how.images}
    names = {name: images.name_of(model.get('name', ''), name, service) for name, service in services.items()}
    local = {names[name] for name, service in services.items()
             if 'build' in service or service.get('pull_policy') in ('never', 'build')}
    how.images = [images.Request(name, sources.get(name), name in local) for name in dict.fromkeys(names.values())]
    recipe.set_sources(how.images, image_options)
    loaded = images.load_all(how.images)
    for request in how.images:
        request.digest = loaded[request.name].digest
    result = cluster.arrange(hosts.make_all(services, {name: loaded[names[name]] for name in services}, plans),
                             how.nodes, how.workload)
    how.workload = result.workload
    return result


def link_cache(folder: Path) -> None:
    link = folder / 'images'
    if link.is_symlink():
        if link.readlink() == cache.folder():
            return
        link.unlink()
    elif link.exists():
        raise Refusal(f'{link} must be a link to the cache of images; move it away')
    link.symlink_to(cache.folder())


def create(options: argparse.Namespace) -> None:
    name, folder = options.name, Path(options.name)
    how = recipe.Recipe(f'{name}.programs', options.compose, options.service,
                        options.nodes.split(',') if options.nodes is not None else [])
    result = convert(how, options.image)
    files = {**project.list_files(name, result, Path(options.starters)), recipe.FILE: how.text(folder)}
    project.create(folder, files)
    link_cache(folder)
    print(f'{name}/: {len(files)} files, which test these services')
    for role, names in (('nodes', result.nodes), ('other servers', result.others), ('clients', result.clients)):
        if names:
            print(f'  {role}: {", ".join(names)}')
    if result.others or len(result.nodes) > 1:
        print('The nodes are the main servers, which receive any requests. --nodes selects other services.')
    if result.workload == 'tests':
        print('The test templates of the images are the workload.')
    elif result.workload == cluster.ENTRYPOINTS:
        print('The images have no test commands, so their entrypoints are the workload. For a client, use --service.')
    else:
        print(f'The workload is service={result.workload}. Rewrite the function `call` in {name}/client.py for your '
              'servers, as README.md describes.')
    print(f'next: cd {name} && make test')


def restore(options: argparse.Namespace) -> None:
    how = recipe.read()
    recipe.set_sources(how.images, options.image)
    missing = [request for request in how.images if not cache.root(str(request.digest)).is_dir()]
    if missing:
        images.load_all(missing)
    link_cache(Path())


def update(options: argparse.Namespace) -> None:
    how = recipe.read()
    file = Path(how.programs)
    own = programs_file.own_entries(file)
    before = {request.name: request.digest for request in how.images}
    result = convert(how, options.image)
    text = programs_file.generate(result, Path.cwd()) + own
    changed = text != file.read_text(encoding='utf-8')
    link_cache(Path())
    project.replace(file, text)
    project.replace(Path(recipe.FILE), how.text(Path()))
    for request in how.images:
        if before.get(request.name) != request.digest:
            report(f'{request.name} is now {request.digest}')
    print(f'{file} is {"updated" if changed else "unchanged"}')
    search = Path('search.scn')
    wanted = [*project.host_options(result).split(), *result.clients]
    if search.exists() and not set(wanted) <= set(search.read_text(encoding='utf-8').split()):
        note(f'search.scn has other hosts than the Compose file, which needs:\n{project.host_lines(result).rstrip()}')


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    for option in ('--name', '--starters', '--service', '--nodes'):
        parser.add_argument(option)
    for option in ('--compose', '--image'):
        parser.add_argument(option, action='append', default=[])
    parser.add_argument('--update', action='store_true')
    options = parser.parse_args()
    try:
        (create if options.name else update if options.update else restore)(options)
        return 0
    except (Refusal, OSError) as error:
        for problem in error.args if isinstance(error, Refusal) else [error]:
            report(f'terrarium: {problem}')
        return EXIT_USAGE
    except KeyboardInterrupt:
        return EXIT_INTERRUPTED


sys.exit(main())
