"""The Helm chart and the fuzzing job on a real Kubernetes node. Each step continues where the one before has ended."""
import json
import subprocess
from pathlib import Path
from typing import Any

import psutil
import yaml
from help_clients import Writers, connected, mode_at
from help_kubernetes import Cluster, kubectl, make_certificate
from support import podman, sandbox
from support.checks import ROOT, check, expect, expect_text, wait_until
from support.launcher import try_word

CHART = Path(ROOT, 'packaging/helm')
HELM, KUBECTL = podman.CONDA / 'helm', podman.CONDA / 'kubectl'
PODS = '/api/v1/namespaces/default/pods'
# All pods share one small node.
VALUES = 'image=terrarium:1,antiAffinity=preferred,resources.requests.cpu=100m,resources.requests.memory=64Mi'


def helm(*words: str | Path) -> str:
    return sandbox.call(HELM, *words)


def install(values: str = '') -> None:
    helm('upgrade', '--install', 'zk', CHART, '--set', VALUES, '--set', values)


def expect_refusal(values: str, pattern: str) -> None:
    done = sandbox.attempt(HELM, 'upgrade', '--install', 'zk', CHART, '--set', f'{VALUES},{values}')
    check(done.returncode != 0, f'{values} is accepted')
    expect_text(f'the refusal of {values}', done.stderr, pattern)


def is_ready(pod: Any) -> bool:
    conditions = {one['type']: one['status'] for one in pod['status'].get('conditions', [])}
    return conditions.get('Ready') == 'True' and 'deletionTimestamp' not in pod['metadata']


def uids(pods: dict[str, Any]) -> set[str]:
    return {pod['metadata']['uid'] for pod in pods.values()}


class Release:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def pods(self) -> dict[str, Any]:
        found = self.cluster.list(PODS + '?labelSelector=app.kubernetes.io/instance=zk')
        return {pod['metadata']['name']: pod for pod in found}

    def wait_ready(self, count: int = 3, replaced: str = '') -> dict[str, Any]:
        """`replaced` is the uid of a pod that must be gone."""
        def ready() -> dict[str, Any] | None:
            pods = self.pods()
            is_done = len(pods) == count and all(map(is_ready, pods.values())) and replaced not in uids(pods)
            return pods if is_done else None
        pods = wait_until(f'{count} ready pods', ready)
        for name, pod in pods.items():
            expect(f'restarts of {name}', pod['status']['containerStatuses'][0]['restartCount'], 0)
        return pods

    def uninstall(self) -> None:
        helm('uninstall', 'zk')
        wait_until('the pods to end', lambda: not self.pods())

    def servers(self) -> list[str]:
        return [f'{pod["status"]["podIP"]}:2181' for pod in self.pods().values()]

    def service(self, port: int = 2181) -> str:
        return kubectl('get', 'service/zk', '--output=jsonpath={.spec.clusterIP}') + f':{port}'

    def leader(self) -> str:
        return wait_until('a leader', lambda: next(
            (name for name, pod in self.pods().items() if mode_at(pod['status']['podIP']) == 'leader'), None))

    def volume(self, pod: str) -> str:
        return kubectl('get', f'pvc/data-{pod}', '--output=jsonpath={.spec.volumeName}')


def check_defaults(release: Release) -> None:
    """They pass the strictest standard for pods, and put no two servers on one node."""
    helm('lint', '--strict', CHART, '--set', 'image=terrarium:1')
    check('initialize' not in helm('template', CHART, '--set', VALUES), 'the chart mentions the file initialize')
    kubectl('label', 'namespace/default', 'pod-security.kubernetes.io/enforce=restricted')
    helm('install', 'zk', CHART, '--set', 'image=terrarium:1')

    def is_alone() -> bool:
        pods = release.pods().values()
        return sum('anti-affinity' in json.dumps(pod['status']) for pod in pods) == 2 and any(
            pod['status']['phase'] == 'Running' and pod['status']['containerStatuses'][0]['started'] for pod in pods)
    wait_until('one pod to run, and two to wait for a node', is_alone)
    check(not any(map(is_ready, release.pods().values())), 'a server without a quorum is ready')
    release.uninstall()
    install()
    release.wait_ready()
    expect_text('the command of NOTES.txt', kubectl('exec', 'zk-0', '--', 'terrarium', 'cli', 'ls', '/'), 'zookeeper')


def check_rolling_update(release: Release, writers: Writers) -> None:
    log = release.cluster.work / 'leader.out'
    following = sandbox.start(log, KUBECTL, 'logs', '--follow', release.leader())
    wait_until("the leader's log", log.read_text)
    old = uids(release.pods())
    fewest = 3

    def is_updated() -> bool:
        nonlocal fewest
        pods = release.pods()
        serving = [pod for pod in pods.values() if is_ready(pod)]
        fewest = min(fewest, len(serving))
        return len(serving) == 3 and not uids(pods) & old
    install(r'config.4lw\.commands\.whitelist=mntr')
    wait_until('the rolling update', is_updated)
    expect('the fewest ready pods', fewest, 2)
    following.wait()
    expect_text("the old leader's log", log.read_text(), 'handing over to another server')
    writers.check_sessions()
    metrics = try_word(2181, 'mntr', address=release.servers()[0].partition(':')[0])
    expect_text('a quarter of the memory limit', metrics, f'tree_limit_bytes\t{256 << 20}\n')


def evict(pod: str) -> subprocess.CompletedProcess[str]:
    request = {'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': pod}}
    return sandbox.attempt(KUBECTL, 'create', '--raw', f'{PODS}/{pod}/eviction', '--filename=-',
                           feed=json.dumps(request))


def check_deleted_pod(release: Release, writers: Writers) -> None:
    """The leader gets no time to hand over. Then the budget allows one eviction, and no second."""
    leader = release.pods()[release.leader()]
    sandbox.call('ctr', '--namespace=k8s.io', 'tasks', 'kill', '--signal=SIGKILL',
                 leader['status']['containerStatuses'][0]['containerID'].rpartition('/')[2])
    kubectl('delete', 'pod', leader['metadata']['name'])
    old = release.wait_ready(replaced=leader['metadata']['uid'])['zk-0']['metadata']['uid']
    writers.wait_for_progress()
    wait_until('an eviction', lambda: evict('zk-0').returncode == 0)
    expect_text('a second eviction', evict('zk-1').stderr, 'disruption budget')
    release.wait_ready(replaced=old)


def check_deleted_volume(release: Release, writers: Writers) -> None:
    leader = release.leader()
    old, volume = release.pods()[leader]['metadata']['uid'], release.volume(leader)
    kubectl('delete', f'pvc/data-{leader}', '--wait=false')
    kubectl('delete', 'pod', leader)
    release.wait_ready(replaced=old)
    check(release.volume(leader) != volume, 'the pod still has its old volume')
    writers.wait_for_progress()


def check_load(release: Release) -> Writers:
    writers = Writers(release.service(), '/load')
    for step in (check_rolling_update, check_deleted_pod, check_deleted_volume):
        step(release, writers)
        print(f'ok     {step.__name__}: so far {writers.summary()}')
    writers.stop()
    writers.check_kept(release.servers())
    return writers


def check_all_down(release: Release, writers: Writers) -> None:
    kubectl('scale', 'statefulset/zk', '--replicas=0')
    wait_until('the pods to end', lambda: not release.pods())
    kubectl('scale', 'statefulset/zk', '--replicas=3')
    release.wait_ready()
    writers.check_kept(release.servers())


def check_refusals(release: Release, writers: Writers) -> None:
    old = uids(release.pods())
    expect_refusal('replicas=5', '(?s)could lose writes.*previousReplicas=3')
    expect_refusal('replicas=4', 'replicas')
    expect_refusal('replicas=7,previousReplicas=3', 'by 2')
    expect_refusal('tls.secretName=keys', 'cannot form a quorum')
    expect_refusal('config.reconfigEnabled=true', 'remove reconfigEnabled')
    rendered = helm('template', 'zk', CHART, '--set', f'{VALUES},replicas=5', '--show-only=templates/statefulset.yaml')
    done = sandbox.attempt(KUBECTL, 'apply', '--filename=-', feed=rendered)
    expect_text('another size without Helm', done.stderr, 'Forbidden|immutable')
    expect('the pods after the refusals', uids(release.pods()), old)
    release.uninstall()
    install('replicas=5')
    wait_until('an old volume to refuse another size',
               lambda: 'belongs to an ensemble of 3 servers' in sandbox.attempt(KUBECTL, 'logs', 'zk-0').stdout)


def check_manual_resizing(release: Release, writers: Writers) -> None:
    for count, previous in ((5, 3), (3, 5)):
        release.uninstall()
        if count < previous:
            kubectl('delete', 'pvc', 'data-zk-3', 'data-zk-4')
        install(f'replicas={count},previousReplicas={previous}')
        release.wait_ready(count)
        writers.check_kept(release.servers())


def check_tls(release: Release, writers: Writers) -> None:
    """The servers share one certificate from an authority, so they verify each other's names."""
    authority, server = release.cluster.work / 'authority', release.cluster.work / 'server'
    make_certificate(authority, 'DNS:authority')
    make_certificate(server, 'DNS:*.zk-headless.default.svc.cluster.local,DNS:zk.default.svc.cluster.local',
                     '-CA', f'{authority}.crt', '-CAkey', f'{authority}.key', '-addext', 'basicConstraints=CA:FALSE')
    server.write_text(Path(f'{server}.key').read_text() + Path(f'{server}.crt').read_text())
    kubectl('create', 'secret', 'generic', 'keys', f'--from-file=tls-combined.pem={server}',
            f'--from-file=ca.crt={authority}.crt')
    release.uninstall()
    install('tls.secretName=keys')
    pods = release.wait_ready()
    keys = {'ca': f'{authority}.crt', 'certfile': f'{server}.crt', 'keyfile': f'{server}.key'}
    with connected(release.service(2281), use_ssl=True, **keys) as client:
        client.create('/secure')
        check(set(writers.acknowledged) <= set(client.get_children(writers.top)), 'writes are lost with TLS')
    for name, pod in pods.items():
        check(not mode_at(pod['status']['podIP']), f'{name} serves other hosts without TLS')
    release.uninstall()


def is_searching() -> bool:
    """The job prints nothing before its end."""
    return any(one.info['cmdline'][1:3] == ['sim', 'fuzz'] and one.info['cpu_times'].user > 1
               for one in psutil.process_iter(['cmdline', 'cpu_times']) if one.info['cmdline'])


def check_fuzzing_job(release: Release, writers: Writers) -> None:
    """The API server gets the file as it is. One small pod of it then runs, until it is deleted."""
    kubectl('label', 'namespace/default', 'pod-security.kubernetes.io/enforce-')
    path = Path(ROOT, 'packaging/fleet/kubernetes.yaml')
    kubectl('apply', '--dry-run=server', '--validate=strict', '--filename', path)
    job = yaml.safe_load(path.read_text())['spec']['jobTemplate']['spec'] | {'completions': 1, 'parallelism': 1}
    fuzz = job['template']['spec']['containers'][0]
    fuzz |= {'image': 'terrarium-simulator:1', 'resources': {}}
    next(one for one in fuzz['env'] if one['name'] == 'JOBS')['value'] = '1'
    kubectl('create', '--filename=-', feed=json.dumps(
        {'apiVersion': 'batch/v1', 'kind': 'Job', 'metadata': {'name': 'terrarium-fuzz-29432160'}, 'spec': job}))
    wait_until('the search', is_searching)
    with next(Path('/var/log/pods').glob('*/fuzz/0.log')).open() as log:  # the kubelet will remove it
        kubectl('delete', 'job/terrarium-fuzz-29432160')
        wait_until('the pod to end', lambda: not release.cluster.list(PODS))
        expect_text('the summary after SIGTERM', log.read(), '"interrupted":true')


def main(work: Path) -> None:
    cluster = Cluster(work)
    cluster.add_volumes(6)
    release = Release(cluster)
    try:
        check_defaults(release)
        writers = check_load(release)
        for step in (check_all_down, check_refusals, check_manual_resizing, check_tls, check_fuzzing_job):
            step(release, writers)
            print(f'ok     {step.__name__}')
    except Exception:
        (work / 'status.out').write_text(kubectl('get', 'pods'))
        (work / 'warnings.out').write_text(kubectl('events', '--types=Warning'))
        for name in release.pods():
            sandbox.start(work / f'{name}.out', KUBECTL, 'logs', name).wait()
        raise


if __name__ == '__main__':
    sandbox.need({'containerd': 'containerd', '/usr/lib/cni/bridge': 'containernetworking-plugins',
                  'dnsmasq': 'dnsmasq-base'})
    podman.run(main)
