"""Creates the files of a project, from the starters and from the folder project/."""
from __future__ import annotations

import datetime
import re
import shutil
from pathlib import Path

import private
import programs_file
from cluster import ENTRYPOINTS, HTTP, Cluster
from web import TLS_PORTS, Front

OWN = Path(__file__).with_name('project')
WORKFLOW = '.github/workflows/terrarium.yml'
# For each service that differs from the starter: its options, its check and its client.
VARIANTS = {'g-set': ('', 'eventual', 'set'), 'txn': (' isolation=strict-serializable', 'isolated', 'txn')}

FIRST_START = ('# Each world boots from the files of one earlier first start, so none tests that start.\n'
               'first-start once\n')
ALL_FAULTS = 'FAULTS ?= --profile all\n'
APPLICATION_FAULTS = ('# Many databases and queues do not survive a failed fsync, which an application cannot repair.\n'
                      'FAULTS ?= --profile all --omit fail-fsync\n')


def variant(cluster: Cluster) -> tuple[str, str, str]:
    return VARIANTS.get(cluster.workload, ('', 'linearizable', cluster.workload))


def host_options(cluster: Cluster) -> str:
    return f'names={",".join(cluster.nodes)}' + (f' others={",".join(cluster.others)}' if cluster.others else '')


def host_lines(cluster: Cluster, rest: str = ' ...') -> str:
    clients = ''.join(f'client    {name}\n' for name in (['c1'] if cluster.workload == HTTP else cluster.clients))
    return f'cluster   programs {host_options(cluster)}{rest}\n{clients}'


def adapt_scenario(text: str, cluster: Cluster) -> str:
    options, check, _ = variant(cluster)
    rest = {ENTRYPOINTS: '', HTTP: ' service=tests'}.get(cluster.workload, f' service={cluster.workload}{options}')
    # Today's certificates are valid tomorrow.
    rest += f' date={datetime.datetime.now(datetime.timezone.utc).date() + datetime.timedelta(days=1)}'
    text = re.sub(r'\bn1\b', cluster.nodes[0], text).replace('expect linearizable', f'expect {check}')
    text = text.replace('set nodes=3, and ', '').replace('nodes=3 ', '')
    # Entrypoints that are the workload would do their work in the first start.
    lines = host_lines(cluster, rest) + ('' if cluster.workload == ENTRYPOINTS else FIRST_START)
    return re.sub(r'^cluster .*\n(client .*\n)?', lines, text, flags=re.MULTILINE)


def list_web_files(cluster: Cluster, front: Front) -> dict[str, str]:
    """The commands run outside the images, which may have neither a shell nor curl."""
    values = {'@HOSTS@': ' '.join(cluster.names[name] for name in front.services), '@PORT@': str(front.port),
              '@SCHEME@': 'https' if front.port in TLS_PORTS else 'http', '@PAGE@': front.path}
    files = {f'tests/web/{file.name}': file.read_text(encoding='utf-8') for file in sorted(OWN.glob('web/*.sh'))}
    for mark, value in values.items():
        files = {name: text.replace(mark, value) for name, text in files.items()}
    return files


def list_files(name: str, cluster: Cluster, starters: Path) -> dict[str, str]:
    def starter(path: str) -> str:
        return (starters / 'servers' / path).read_text(encoding='utf-8')

    def own(path: str) -> str:
        return (OWN / path).read_text(encoding='utf-8')

    scenarios = {'tests': starters / 'tests', HTTP: starters / 'tests', ENTRYPOINTS: OWN}.get(
        cluster.workload, starters / 'servers')
    files = {file: adapt_scenario((scenarios / file).read_text(encoding='utf-8'), cluster)
             for file in ('search.scn', 'smoke.scn')}
    files['Makefile'] = (starter('Makefile') + own('images.mk')).replace('lease.programs', f'{name}.programs')
    # The templates of a database's own developers must meet that fault.
    if cluster.workload == HTTP or (cluster.workload == 'tests' and cluster.front and cluster.front.has_stores):
        files['Makefile'] = files['Makefile'].replace(ALL_FAULTS, APPLICATION_FAULTS)
    files['.gitignore'] = f'/images\n/{private.FOLDER}/\n' + starter('.gitignore')
    files[WORKFLOW] = starter(WORKFLOW).replace(' make python3', ' make python3 skopeo umoci').replace(
        'Build or install your servers here.', 'If no registry has your images, get their archives here.\n'
        '      # If images.json lists "secrets", add variables of those names to `env` above. Test values will do.')
    files['README.md'] = own('readme.txt').replace('PROJECT', name)
    files[f'{name}.programs'] = programs_file.generate(cluster, Path(name).resolve())
    if cluster.workload == HTTP and cluster.front:
        files.update(list_web_files(cluster, cluster.front))
        files['README.md'] += own('readme-web.txt')
        files[f'{name}.programs'] += 'client = {here}/tests/web/helper_start.sh\nclient.tests = {here}/tests\n'
    elif cluster.workload not in ('tests', ENTRYPOINTS):
        readme = starter('README.md')
        files['README.md'] += own('readme-client.txt') + readme[readme.index('The verdict is only true'):].replace(
            'The servers are n1, n2 and so on, and the clients', 'The servers are your services, and the clients are')
        files[f'{name}.programs'] += 'client = {python} {here}/client.py\n'
        files['client.py'] = starter(f'clients/{variant(cluster)[2]}.py')
        files['driver.py'] = starter('driver.py')
        files['store.py'] = own('store.py')
    return files


def write(file: Path, text: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding='utf-8')
    if text.startswith('#!'):
        file.chmod(0o755)


def create(folder: Path, files: dict[str, str]) -> None:
    folder.mkdir()
    try:
        for name, text in files.items():
            write(folder / name, text)
    except BaseException:
        shutil.rmtree(folder)
        raise


def replace(file: Path, text: str) -> None:
    temporary = file.with_name(file.name + '.new')
    write(temporary, text)
    temporary.replace(file)
