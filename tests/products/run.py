#!/usr/bin/env python3
"""Runs a product that depends on ZooKeeper on three Terrarium servers, under load and faults (see README.md).

usage: run.py PROGRAM NAME. The test kafka-migration needs Apache 3.9 in APACHE_JARS.
"""
import os
import re
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'live'))

from help_migration import APACHE, SASL_PROVIDER, TERRARIUM, Hosts, digest_section, jaas_flag
from help_tls import AUTHORITY, LOOPBACK, certify, command, stores, write
from kdc import Kdc
from product import Product
from support.checks import Failure, cannot_run, run
from support.launcher import compat
from support.ports import free_ports

LEADER_KILLS = 3
QUORUM_SASL = 'quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n'
KAFKA_ZNODE = '/kafka/brokers/topics/records'
LOST_TOPIC = r'^topic \d+ is lost$'


def kill_leaders(hosts, product):
    """The load must make progress on the two remaining servers, and again after the third has returned."""
    product.ask('progress')
    for _ in range(LEADER_KILLS):
        leader = hosts.wait_served()
        print(f'kill -9 of the leader, server {leader}', flush=True)
        hosts.kill(leader)
        hosts.wait_served()
        product.ask('progress')
        hosts.launch(TERRARIUM, leader)
        hosts.wait_served()
        product.ask('progress')
    print(product.ask('stop'))


def expect_protected(hosts, path, owner):
    """The znode belongs to `owner`, and a client without credentials cannot change it."""
    for server in hosts.servers:
        done = subprocess.run([hosts.program, 'cli', '-server', hosts.host(server)], input=f'getAcl {path}\nset {path} x\n',
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
        if f'{owner}\n: cdrwa' not in done.stdout or done.stdout.count('Insufficient permission') != 1:
            raise Failure(f'at server {server}, only {owner} should be able to change {path}:\n{done.stdout}')


def start(hosts, kind=TERRARIUM):
    hosts.launch(kind, *hosts.servers)
    hosts.wait_served()


def kafka_brokers(hosts, lines='', flags=()):
    files = []
    for broker, port in enumerate(free_ports(2), 1):
        files.append(f'broker{broker}.properties')
        write(files[-1], f'broker.id={broker}\nlisteners=PLAINTEXT://127.0.0.1:{port}\nlog.dirs=broker{broker}\n'
                         f'zookeeper.connect={hosts.addresses()}/kafka\n'
                         'authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nallow.everyone.if.no.acl.found=true\n'
                         'auto.create.topics.enable=false\ncontrolled.shutdown.enable=false\nlog.cleaner.enable=false\n'
                         'log.index.size.max.bytes=65536\nnum.io.threads=4\nnum.network.threads=1\n' + lines)
    return Product('kafka', 'KafkaProduct', files, flags)


def kafka(program, directory):
    with Hosts(directory, program) as hosts:
        start(hosts)
        with kafka_brokers(hosts) as product:
            kill_leaders(hosts, product)
            product.check(LOST_TOPIC)


def kafka_tls(program, directory):
    """Mutual TLS for clients and between servers. Kafka's znodes belong to its certificate."""
    certify('ca', extensions=AUTHORITY)
    for name in ('server', 'kafka'):
        certify(name, 'ca', LOOPBACK + ',DNS:localhost')
    command('openssl pkcs12 -export -in kafka.pem -passout pass:secret -out kafka.p12')
    server = (stores('ssl.') + stores('ssl.quorum.') + 'sslQuorum=true\nclient.portUnification=true\n'
              'authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider\n')
    broker = ('zookeeper.set.acl=true\nzookeeper.ssl.client.enable=true\n'
              'zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty\n'
              'zookeeper.ssl.keystore.location=kafka.p12\nzookeeper.ssl.keystore.password=secret\n'
              'zookeeper.ssl.truststore.location=ca.crt\nzookeeper.ssl.truststore.type=PEM\n')
    with Hosts(directory, program, lines=server) as hosts:
        start(hosts)
        with kafka_brokers(hosts, broker) as product:
            kill_leaders(hosts, product)
            expect_protected(hosts, KAFKA_ZNODE, "'x509,'CN=kafka")
            product.check(LOST_TOPIC)


def digest_hosts(program, directory):
    """DIGEST-MD5 for clients and between servers. Apache needs fips-mode=false for that mechanism."""
    jaas = (digest_section('Server', user_kafka='kafka-secret')
            + digest_section('QuorumServer', user_peer='peer-secret')
            + digest_section('QuorumLearner', username='peer', password='peer-secret'))
    return Hosts(directory, program, lines=SASL_PROVIDER + QUORUM_SASL,
                 flags=[jaas_flag('server.jaas', jaas), '-Dzookeeper.fips-mode=false'])


def digest_brokers(hosts):
    jaas = digest_section('Client', username='kafka', password='kafka-secret')
    return kafka_brokers(hosts, 'zookeeper.set.acl=true\n', [jaas_flag('kafka.jaas', jaas)])


def kafka_sasl(program, directory):
    with digest_hosts(program, directory) as hosts:
        start(hosts)
        with digest_brokers(hosts) as product:
            kill_leaders(hosts, product)
            expect_protected(hosts, KAFKA_ZNODE, "'sasl,'kafka")
            product.check(LOST_TOPIC)


def migrate(hosts, product, kind):
    """Follows docs/operate/from-apache.md: one host at a time, the leader last."""
    leader = hosts.wait_served()
    for server in sorted(hosts.servers, key=lambda server: server == leader):
        hosts.stop(server)
        hosts.launch(kind, server)
        print(f'server {server} runs {kind}; the leader runs {hosts.kinds[hosts.wait_served()]}', flush=True)
        product.ask('progress')
    expect_protected(hosts, KAFKA_ZNODE, "'sasl,'kafka")


def kafka_migration(program, directory):
    if not compat().endswith('3.9'):
        cannot_run('Apache ZooKeeper 3.9 in APACHE_JARS (see tests/wide/fetch_apache.sh)', 'maven')
    with digest_hosts(program, directory) as hosts:
        start(hosts, APACHE)
        with digest_brokers(hosts) as product:
            product.ask('progress')
            before = len(product.log())
            migrate(hosts, product, TERRARIUM)
            migrate(hosts, product, APACHE)
            print(product.ask('stop'))
            errors = re.findall(r'^(?:\S+ (?:ERROR|FATAL) |step \d+ of the load ).*', product.log()[before:], re.M)
            if errors:
                raise Failure('Kafka reported errors during the migration:\n' + '\n'.join(errors))
            product.check(LOST_TOPIC)


def bookkeeper(program, directory):
    with Hosts(directory, program) as hosts:
        start(hosts)
        with Product('bookkeeper', 'BookKeeperProduct', [hosts.addresses(), 'bookies', *free_ports(3)]) as product:
            kill_leaders(hosts, product)
            product.check(r'^ledger \d+ is lost or has changed$')


def hadoop(program, directory):
    """Kerberos for clients and between servers. Only the user hdfs may change the election's znodes."""
    with Kdc(directory + '/kdc') as kdc:
        keytab = kdc.keytab('server.keytab', 'zookeeper/localhost', 'zkquorum/localhost')
        server = (kdc.section('Server', 'zookeeper/localhost', keytab) + kdc.section('QuorumServer', 'zkquorum/localhost', keytab)
                  + kdc.section('QuorumLearner', 'zkquorum/localhost', keytab))
        client = kdc.section('Client', 'hdfs/localhost', kdc.keytab('hdfs.keytab', 'hdfs/localhost'))
        lines = (SASL_PROVIDER + QUORUM_SASL + 'quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST\n'
                 'kerberos.removeHostFromPrincipal=true\nkerberos.removeRealmFromPrincipal=true\n')
        krb5 = '-Djava.security.krb5.conf=' + kdc.config
        os.environ['KRB5RCACHEDIR'] = kdc.directory
        with Hosts(directory, program, lines=lines, flags=[krb5, jaas_flag('server.jaas', server)]) as hosts:
            start(hosts)
            with Product('hadoop', 'HadoopProduct', [hosts.addresses(), 'sasl:hdfs:cdrwa,world:anyone:r'],
                         [krb5, jaas_flag('hdfs.jaas', client)]) as product:
                kill_leaders(hosts, product)
                expect_protected(hosts, '/hadoop-ha/cluster', "'sasl,'hdfs")
                product.check('became active while|lost its lock')


TESTS = {'kafka': kafka, 'kafka-tls': kafka_tls, 'kafka-sasl': kafka_sasl, 'kafka-migration': kafka_migration,
         'bookkeeper': bookkeeper, 'hadoop': hadoop}


def main(program, directory):
    os.chdir(directory)
    TESTS[sys.argv[2]](program, directory)


if __name__ == '__main__':
    if len(sys.argv) != 3 or sys.argv[2] not in TESTS:
        sys.exit(f'usage: run.py PROGRAM NAME, where NAME is one of: {" ".join(TESTS)}')
    run(main)
