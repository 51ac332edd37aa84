"""A Kubernetes cluster of one node in a sandbox: etcd, the control plane, kube-proxy, and a kubelet with containerd.

Two parts are the test's own. Volumes are directories of the node. dnsmasq serves the names of the pods, which a thread
copies from the cluster's endpoints as CoreDNS would, but without a cache.
"""
import json
import os
import shutil
import signal
import ssl
import subprocess
import threading
import time
import urllib.request
from pathlib import Path
from typing import Any

from support import podman, sandbox
from support.checks import PATIENCE_S, wait_until
from support.podman import CONDA
from support.sandbox import Word, call

NODE = '10.200.0.1'  # on a bridge without an uplink
API = f'https://{NODE}:6443'
TOKEN = 'test'
RUNTIME = '/run/containerd/containerd.sock'
# A kubelet sets these for the whole machine, unless they have its values.
TUNABLES = {'vm/overcommit_memory': 1, 'vm/panic_on_oom': 0, 'kernel/panic': 10, 'kernel/panic_on_oops': 1,
            'kernel/keys/root_maxkeys': 1000000, 'kernel/keys/root_maxbytes': 25000000}


def kubectl(*words: Word, feed: str | None = None) -> str:
    return call(CONDA / 'kubectl', *words, feed=feed)


def write_json(path: Path, content: Any) -> Path:
    path.write_text(json.dumps(content))
    return path


def make_certificate(path: Path, names: str, *options: str) -> None:
    """In PATH.crt and PATH.key. Without options, it is self-signed."""
    call('openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '90', '-subj', f'/CN={path.name}',
         '-addext', f'subjectAltName={names}', '-keyout', f'{path}.key', '-out', f'{path}.crt', *options)


class Cluster:
    def __init__(self, work: Path) -> None:
        self.work = work
        podman.set_up(work)
        os.environ.update(HOME=str(work), KUBECONFIG=str(work / 'kubeconfig'))
        self.make_network()
        self.start_control_plane()
        self.start_runtime()
        self.start_node()
        self.start_names()
        wait_until('the node', lambda: any(not node['spec'].get('taints') for node in self.list('/api/v1/nodes')))
        wait_until('the default account', lambda: self.list('/api/v1/namespaces/default/serviceaccounts'))

    def start(self, program: Path | str, *words: Word) -> subprocess.Popen[bytes]:
        return sandbox.start(self.work / f'{Path(program).name}.out', program, *words)

    def get(self, path: str) -> bytes:
        request = urllib.request.Request(API + path, headers={'Authorization': f'Bearer {TOKEN}'})
        with self.opener.open(request, timeout=PATIENCE_S) as response:
            return response.read()

    def list(self, path: str) -> Any:
        return json.loads(self.get(path))['items']

    def make_network(self) -> None:
        for command in ('link add name pods type bridge', f'address add {NODE}/16 dev pods', 'link set dev pods up',
                        'route add default dev pods'):
            call('ip', *command.split())
        call('hostname', 'node')
        (self.work / 'cni').mkdir()
        addresses = {'type': 'host-local', 'ranges': [[{'subnet': '10.200.0.0/16'}]], 'routes': [{'dst': '0.0.0.0/0'}]}
        write_json(self.work / 'cni/pods.conflist', {'cniVersion': '1.0.0', 'name': 'pods', 'plugins': [
            {'type': 'bridge', 'bridge': 'pods', 'isGateway': True, 'ipam': addresses}]})

    def is_api_ready(self) -> bool:
        try:
            return self.get('/readyz') == b'ok'
        except OSError:
            return False

    def start_control_plane(self) -> None:
        keys = self.work / 'api'
        make_certificate(keys, f'IP:{NODE}')
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=f'{keys}.crt')))
        (self.work / 'tokens').write_text(f'{TOKEN},test,1,system:masters\n')
        config = write_json(self.work / 'kubeconfig', {
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'test',
            'clusters': [{'name': 'test', 'cluster': {'server': API, 'certificate-authority': f'{keys}.crt'}}],
            'users': [{'name': 'test', 'user': {'token': TOKEN}}],
            'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'test'}}]})
        config.chmod(0o600)
        self.start(CONDA / 'etcd', '--data-dir=/run/etcd')
        self.start(CONDA / 'kube-apiserver', '--etcd-servers=http://127.0.0.1:2379', f'--advertise-address={NODE}',
                   f'--tls-cert-file={keys}.crt', f'--tls-private-key-file={keys}.key',
                   f'--token-auth-file={self.work}/tokens', '--authorization-mode=RBAC',
                   f'--service-account-key-file={keys}.crt', f'--service-account-signing-key-file={keys}.key',
                   f'--service-account-issuer={API}', '--service-cluster-ip-range=10.201.0.0/24',
                   '--kubelet-preferred-address-types=InternalIP')
        wait_until('the API server', self.is_api_ready)
        common = (f'--kubeconfig={config}', '--leader-elect=false', '--secure-port=0')
        self.start(CONDA / 'kube-controller-manager', *common, f'--flex-volume-plugin-dir={self.work}/plugins')
        self.start(CONDA / 'kube-scheduler', *common)

    def start_runtime(self) -> None:
        """The image that holds a pod's namespaces is made of catatonit."""
        (self.work / 'pause').mkdir()
        shutil.copy(shutil.which('catatonit'), self.work / 'pause')
        call('tar', '-cf', self.work / 'root.tar', '-C', self.work / 'pause', '.')
        pause = 'localhost/pause:1'
        podman.call('import', '--change', 'ENTRYPOINT ["/catatonit", "-P"]', self.work / 'root.tar', pause)
        podman.call('save', '--output', self.work / 'pause.tar', pause)
        (self.work / 'containerd.toml').write_text(
            f'version = 2\nroot = "{self.work}/containerd"\ndisabled_plugins = ["io.containerd.internal.v1.opt"]\n'
            f'[plugins."io.containerd.grpc.v1.cri"]\nsandbox_image = "{pause}"\n'
            'restrict_oom_score_adj = true\ndisable_apparmor = true\n'
            f'cni = {{bin_dir = "/usr/lib/cni", conf_dir = "{self.work}/cni"}}\n')
        self.start('containerd', f'--config={self.work}/containerd.toml')
        wait_until('containerd', Path(RUNTIME).exists)
        for archive in (self.work / 'pause.tar', podman.IMAGES / 'server.tar', podman.IMAGES / 'simulator.tar'):
            call('ctr', '--namespace=k8s.io', 'images', 'import', archive)
        for name in ('terrarium', 'terrarium-simulator'):  # a kubelet would pull the tag `latest`
            image = f'docker.io/library/{name}'
            call('ctr', '--namespace=k8s.io', 'images', 'tag', f'{image}:latest', f'{image}:1')

    def start_node(self) -> None:
        for name, value in TUNABLES.items():
            if Path('/proc/sys', name).exists():
                sandbox.cover_file(f'/proc/sys/{name}', f'{value}\n')
        sandbox.cover_directory('/var/log')
        call('mount', '--make-rshared', '/')  # within the sandbox, whose mounts are private copies
        config = write_json(self.work / 'kubelet.json', {
            'apiVersion': 'kubelet.config.k8s.io/v1beta1', 'kind': 'KubeletConfiguration',
            'authentication': {'anonymous': {'enabled': True}, 'webhook': {'enabled': False}},
            'authorization': {'mode': 'AlwaysAllow'}, 'containerRuntimeEndpoint': f'unix://{RUNTIME}',
            'clusterDNS': [NODE], 'clusterDomain': 'cluster.local', 'failSwapOn': False, 'failCgroupV1': False,
            'oomScoreAdj': 0, 'volumePluginDir': f'{self.work}/plugins',
            # How full the machine's disk is must not matter.
            'evictionHard': {'memory.available': '10Mi'}, 'imageGCHighThresholdPercent': 100})
        self.start(CONDA / 'kubelet', f'--config={config}', f'--kubeconfig={self.work}/kubeconfig',
                   f'--root-dir={self.work}/kubelet', f'--node-ip={NODE}')
        # With these zeros, it leaves the machine's settings of conntrack alone.
        self.start(CONDA / 'kube-proxy', f'--kubeconfig={self.work}/kubeconfig', '--conntrack-max-per-core=0',
                   '--conntrack-tcp-timeout-established=0', '--conntrack-tcp-timeout-close-wait=0', '--oom-score-adj=0')

    def hosts(self) -> str:
        lines = []
        for part in self.list('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'):
            service = part['metadata']['labels']['kubernetes.io/service-name']
            lines += [f'{one["addresses"][0]} {one["hostname"]}.{service}.default.svc.cluster.local\n'
                      for one in part['endpoints'] or [] if 'hostname' in one and one['conditions']['ready']]
        return ''.join(sorted(lines))

    def start_names(self) -> None:
        path = self.work / 'hosts'
        path.touch()
        server = self.start('dnsmasq', '--no-daemon', '--conf-file=/dev/null', '--no-resolv', '--no-hosts',
                            '--local=/#/', f'--addn-hosts={path}')

        def follow() -> None:
            while True:
                time.sleep(0.5)
                if (hosts := self.hosts()) != path.read_text():
                    path.write_text(hosts)
                    server.send_signal(signal.SIGHUP)
        threading.Thread(target=follow, daemon=True).start()

    def add_volumes(self, count: int) -> None:
        """They belong to root, as a new disk does."""
        anywhere = {'nodeSelectorTerms': [{'matchExpressions': [{'key': 'kubernetes.io/os', 'operator': 'Exists'}]}]}
        volumes = []
        for number in range(count):
            path = self.work / f'disk-{number}'
            (path / 'lost+found').mkdir(parents=True)
            volumes.append({'apiVersion': 'v1', 'kind': 'PersistentVolume', 'metadata': {'name': path.name},
                            'spec': {'capacity': {'storage': '10Gi'}, 'accessModes': ['ReadWriteOnce'],
                                     'local': {'path': str(path)}, 'nodeAffinity': {'required': anywhere}}})
        kubectl('create', '--filename=-', feed=json.dumps({'apiVersion': 'v1', 'kind': 'List', 'items': volumes}))
