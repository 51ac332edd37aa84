"""Builds packaging/Dockerfile with podman, into server.tar and simulator.tar in build/containers/.

The build has no network and no registry. debootstrap makes the Debian images, and the packages that the Dockerfile
installs are downloaded before and mounted. All that, and the layers, stay in build/containers/ for the next run.
The program is built with QUICK=yes, which saves two of the three builds.
"""
import os
import re
import shutil
from pathlib import Path

from support import podman, sandbox
from support.checks import ROOT, check
from support.sandbox import call

DOCKERFILE = Path(ROOT, 'packaging/Dockerfile')
HOME = podman.IMAGES
DEBIAN, MIRROR, MAMBA = HOME / 'debian', HOME / 'mirror', HOME / 'mamba'
DOWNLOAD_S, BUILD_S = 1200, 3000
MEGABYTES_ABOVE_BASE_MAX = 20


def packages() -> list[str]:
    """Those that the Dockerfile names. Terrarium's packages need only adduser and the libraries of these."""
    text = DOCKERFILE.read_text().replace('\\\n', ' ')
    words = ' '.join(re.findall(r'apt-get install (.*?)(?:&&|$)', text, re.M)).split()
    return sorted({'adduser', *(word for word in words if word[0].isalpha())})


def make_debian() -> None:
    """Like debian:12-slim, it has no documentation. Its only source of packages is the mirror."""
    source = os.environ.get('MIRROR', 'http://deb.debian.org/debian')
    call('debootstrap', '--variant=minbase', 'bookworm', DEBIAN, source, seconds=DOWNLOAD_S)
    shutil.copy('/etc/resolv.conf', DEBIAN / 'etc')
    (DEBIAN / 'etc/apt/sources.list').write_text(
        f'deb {source} bookworm main\ndeb {source}-security bookworm-security main\n')
    fetch = 'apt-get update; apt-get upgrade -y; apt-get install -y --download-only --no-install-recommends "$@"'
    call('chroot', DEBIAN, 'env', 'DEBIAN_FRONTEND=noninteractive', 'sh', '-ec', fetch, 'sh', *packages(),
         seconds=DOWNLOAD_S)
    MIRROR.mkdir()
    for package in (DEBIAN / 'var/cache/apt/archives').glob('*.deb'):
        package.rename(MIRROR / package.name.replace('%', '_'))
    (MIRROR / 'Packages').write_text(call('env', '--chdir', MIRROR, 'dpkg-scanpackages', '.') + '\n')
    (DEBIAN / 'etc/apt/sources.list').write_text('deb [trusted=yes] file:/mirror ./\n')
    unused = [f'/usr/share/{name}/*' for name in ('doc', 'info', 'locale', 'man')]
    (DEBIAN / 'etc/dpkg/dpkg.cfg.d/slim').write_text(''.join(f'path-exclude {path}\n' for path in unused))
    (DEBIAN / 'etc/apt/apt.conf.d/slim').write_text('Dir::Cache::pkgcache "";\nDir::Cache::srcpkgcache "";\n')
    call('chroot', DEBIAN, 'sh', '-ec',
         f'rm -rf {" ".join(unused)} /var/lib/apt/lists/* /var/cache/apt/*.bin /etc/resolv.conf')
    (DEBIAN / 'root/.condarc').write_text('offline: true\npkgs_dirs: [/mamba/pkgs]\n')


def download() -> None:
    """Begins again when the Dockerfile needs other packages."""
    installer = Path(ROOT, 'tools/install_toolchain')
    wanted = ' '.join(packages()) + installer.read_text() + Path(ROOT, '.python-version').read_text()
    record = HOME / 'downloaded'
    if record.exists() and record.read_text() == wanted:
        return
    call('rm', '-rf', '--one-file-system', HOME)
    HOME.mkdir(parents=True)
    make_debian()
    call('env', f'CONDA_PKGS_DIRS={MAMBA}/pkgs', installer, HOME / 'toolchain', seconds=DOWNLOAD_S)
    shutil.rmtree(HOME / 'toolchain')
    record.write_text(wanted)


def import_image(name: str, root: Path, work: Path) -> None:
    if podman.attempt('image', 'exists', name).returncode != 0:
        call('tar', '-cf', work / 'root.tar', '-C', root, '.')
        podman.call('import', '--change', 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
                    work / 'root.tar', name)


def megabytes(image: str) -> float:
    return int(podman.call('image', 'inspect', '--format', '{{.Size}}', image)) / 1e6


def main(work: Path) -> None:
    podman.set_up(work, HOME / 'storage')
    import_image('docker.io/library/debian:12', DEBIAN, work)
    podman.call('tag', 'docker.io/library/debian:12', 'docker.io/library/debian:12-slim')
    (work / 'micromamba/bin').mkdir(parents=True)
    shutil.copy(shutil.which('micromamba'), work / 'micromamba/bin')
    import_image('docker.io/mambaorg/micromamba:2', work / 'micromamba', work)
    # Only Docker's format has a health check.
    build = ['build', '--file', DOCKERFILE, '--format=docker', '--pull=never', '--network=none', '--layers',
             '--build-arg=QUICK=yes', f'--volume={MIRROR}:/mirror:ro', f'--volume={MAMBA}:/mamba',
             *(f'--ulimit={limit}' for limit in podman.limits())]
    for archive, name, target in (('server.tar', 'terrarium', []),
                                  ('simulator.tar', 'terrarium-simulator', ['--target=simulator'])):
        podman.call(*build, *target, '--tag', f'docker.io/library/{name}', ROOT, seconds=BUILD_S)
        (HOME / archive).unlink(missing_ok=True)
        podman.call('save', '--quiet', '--output', HOME / archive, f'docker.io/library/{name}')
    base, server = megabytes('debian:12-slim'), megabytes('terrarium')
    print(f'base {base:.1f} MB, server {server:.1f} MB, with the simulator {megabytes("terrarium-simulator"):.1f} MB')
    check(server - base < MEGABYTES_ABOVE_BASE_MAX, f"the server's image adds {server - base:.1f} MB to its base")


if __name__ == '__main__':
    sandbox.need({'debootstrap': 'debootstrap', 'dpkg-scanpackages': 'dpkg-dev', **podman.PACKAGES})
    if not sandbox.is_inside():
        download()
    podman.run(main)
