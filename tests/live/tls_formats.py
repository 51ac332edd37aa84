#!/usr/bin/env python3
"""Terrarium must load every key store and trust store format that Apache loads.

usage: tls_formats.py PROGRAM. APACHE_JARS names a directory with an Apache release to use instead of Debian's.
"""
import os
import re
import subprocess

from help_tls import AUTHORITY, LOOPBACK, Client, Node, certify, command, keytool, read, stores, write
from support.checks import ROOT, Failure, cannot_run, run
from support.launcher import class_path

SECRET = {'password': 'secret'}


def pem_forms():
    """{name: (arguments of stores(), usable)}"""
    key, certificate, authority = read('server.key'), read('server.crt'), read('ca.crt')
    changes = {
        'crlf': lambda text: text.replace('\n', '\r\n'),
        'cr': lambda text: text.replace('\n', '\r'),
        'bom': lambda text: '\ufeff' + text,
        'no_final_newline': lambda text: text.strip(),
        'one_line': lambda text: re.sub(r'(?<!-)\n(?!-)', '', text),
        'spaces_for_newlines': lambda text: text.replace('\n', ' '),
        'indented': lambda text: '  ' + text.replace('\n', '\n  '),
        'blank_lines': lambda text: text.replace('\n', '\n\n'),
        'lower_case': lambda text: re.sub('-----.*-----', lambda marker: marker.group().lower(), text),
        'text_around': lambda text: 'Bag Attributes\n    friendlyName: x\nsubject=CN=x ' + text + 'the end\n',
        'other_labels': lambda text: text.replace(' CERTIFICATE', ' TRUSTED CERTIFICATE').replace(' PRIVATE', ' RSA PRIVATE'),
    }
    forms = {}
    for name, change in changes.items():
        write(name + '.pem', change(certificate) + change(key))
        write(name + '.crt', change(authority))
        forms[name] = ({'key': name + '.pem', 'trust': name + '.crt'}, True)
    for index, options in enumerate(('pkcs8 -topk8 -v1 PBE-SHA1-3DES', 'pkcs8 -topk8 -v1 PBE-MD5-DES', 'pkcs8 -topk8 -v1 PBE-SHA1-RC2-40',
                                     'pkcs8 -topk8 -v1 PBE-SHA1-RC4-128', 'pkcs8 -topk8 -v2 aes256', 'pkey -traditional -aes128')):
        command(f'openssl {options} -provider legacy -provider default -in server.key -passout pass:secret -out {index}.key')
        write(f'{index}.pem', read(f'{index}.key') + certificate)
        forms[options] = ({'key': f'{index}.pem', **SECRET}, True)
    command('openssl pkey -traditional -in server.key -out traditional.key')
    write('traditional.pem', read('traditional.key') + certificate)
    write('commented.crt', authority + ''.join('# ' + line for line in read('other_ca.crt').splitlines(True)))
    write('truncated.pem', key + certificate[:300])
    write('corrupt.crt', authority + re.sub('\n.*\n', '\n', authority, count=1))
    return {**forms, 'traditional key': ({'key': 'traditional.pem'}, True), 'commented out': ({'trust': 'commented.crt'}, True),
            'wrong password': ({'key': '0.pem', 'password': 'wrong'}, False), 'truncated': ({'key': 'truncated.pem'}, False),
            'corrupt': ({'trust': 'corrupt.crt'}, False)}


def binary_forms():
    forms = {}
    for index, options in enumerate(('', '-legacy', '-nomac', '-certpbe NONE', '-keypbe NONE')):
        command(f'openssl pkcs12 -export -in server.pem -certfile ca.crt {options} -passout pass:secret -out {index}.p12')
        forms['pkcs12 ' + options] = ({'key': f'{index}.p12', **SECRET}, True)
    command('openssl pkcs12 -export -in server.pem -passout pass: -out empty.p12')
    keytool('-J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE -J-Dkeystore.pkcs12.macAlgorithm=NONE '
            '-importcert -file ca.crt -keystore open.p12 -storepass secret')
    # Only the last entry is both valid and meant for a server.
    certify('expired', 'ca', options='-days -1')
    certify('client_only', 'ca', LOOPBACK + '\nextendedKeyUsage=clientAuth')
    for name in ('expired', 'client_only', 'server'):
        command(f'openssl pkcs12 -export -in {name}.pem -name {name} -passout pass:secret -out {name}.p12')
    for name in ('client_only', 'server'):
        keytool(f'-importkeystore -srckeystore {name}.p12 -srcstorepass secret -destkeystore expired.p12 -deststorepass secret')
    keytool('-importkeystore -srckeystore expired.p12 -srcstorepass secret -destkeystore several.jks -deststoretype JKS -deststorepass secret')
    return {**forms, 'pkcs12 with an empty password': ({'key': 'empty.p12'}, True),
            'pkcs12 trust store without a MAC': ({'trust': 'open.p12', 'password': 'secret', 'key': '0.p12'}, True),
            'pkcs12 with several keys': ({'key': 'expired.p12', **SECRET}, True),
            'jks with several keys': ({'key': 'several.jks', **SECRET}, True),
            'pkcs12 with a wrong password': ({'key': '0.p12', 'password': 'wrong'}, False),
            'only the chain of a key as the trust store': ({'key': '0.p12', 'trust': '0.p12', **SECRET}, False)}


def is_usable(node):
    with node:
        return (node.starts() and Client('member').session(node) and not Client('stranger').session(node)
                and Client('member').shown(node.secure) == read('server.crt'))


def main(program, directory):
    os.chdir(directory)
    for name in ('ca', 'other_ca'):
        certify(name, extensions=AUTHORITY)
    for name, issuer in (('server', 'ca'), ('member', 'ca'), ('stranger', 'other_ca')):
        certify(name, issuer)
    forms = {**pem_forms(), **binary_forms()}
    nodes = [Node(program, 'secureClientPort=SECURE\nsecureClientPortAddress=127.0.0.1\n' + stores('ssl.', **files))
             for files, _ in forms.values()]
    apache = subprocess.run(['java', '-XX:TieredStopAtLevel=1', '-cp', class_path(), ROOT + '/tests/live/Stores.java',
                             *(node.config for node in nodes)], stdout=subprocess.PIPE, text=True, check=True).stdout.split()
    wrong = []
    for (name, (_, expected)), node, verdict in zip(forms.items(), nodes, apache, strict=True):
        usable = is_usable(node)
        print(f'{name}: Apache {verdict}, Terrarium {"accepted" if usable else "refused"}')
        if usable != expected or (verdict == 'accepted' and not usable):
            wrong.append(name)
    if wrong or 'accepted' not in apache:
        raise Failure('wrong verdicts: ' + ', '.join(wrong))


if class_path() is None:
    cannot_run('java or ZooKeeper', 'default-jdk-headless libzookeeper-java')
run(main)
