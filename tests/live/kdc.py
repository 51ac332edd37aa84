"""kdc.py - a Kerberos KDC for tests: MIT's krb5kdc on a loopback port, with all of its files in one directory.

    with Kdc(directory + "/kdc") as kdc:
        keytab = kdc.keytab("server.keytab", "zookeeper/localhost")
        jaas = kdc.section("Server", "zookeeper/localhost", keytab)

Programs find the KDC through `kdc.environment` or `-Djava.security.krb5.conf=` and `kdc.config`.
"""
import os
import shutil
import subprocess

from support.checks import PATIENCE_S, Failure, cannot_run, wait_until
from support.ports import free_ports, listens

REALM = "TERRARIUM.TEST"
PATH = os.environ.get("PATH", "") + ":/usr/sbin"
MODULE = "com.sun.security.auth.module.Krb5LoginModule"


class Kdc:
    """A running KDC. `settings` are more lines for [libdefaults]."""

    def __init__(self, directory, realm=REALM, settings=""):
        for program, package in (("krb5kdc", "krb5-kdc"), ("kadmin.local", "krb5-admin-server"), ("kinit", "krb5-user")):
            if shutil.which(program, path=PATH) is None:
                cannot_run(program, package)
        os.makedirs(directory, exist_ok=True)
        self.directory = directory
        self.realm = realm
        self.port, = free_ports(1)
        self.process = None
        self.principals = set()
        self.config = self.write_config("krb5.conf", self.port, settings)
        # The ticket cache, the default keytabs and the replay cache are in the directory too, so no test uses the machine's own.
        self.environment = dict(os.environ, PATH=PATH, KRB5_CONFIG=self.config, KRB5_KDC_PROFILE=self.config,
                                KRB5CCNAME=f"FILE:{directory}/default.ccache", KRB5_KTNAME=f"{directory}/default.keytab",
                                KRB5_CLIENT_KTNAME=f"{directory}/client.keytab", KRB5RCACHEDIR=directory)
        self.run("kdb5_util", "create", "-s", "-P", "master")
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def write_config(self, name, port, settings=""):
        """Write a krb5.conf that looks for the KDC on `port`, and return its path."""
        path = f"{self.directory}/{name}"
        with open(path, "w", encoding="ascii") as file:
            file.write(f"""[libdefaults]
default_realm = {self.realm}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
udp_preference_limit = 1
{settings}
[kdcdefaults]
kdc_listen = 127.0.0.1:{port}
kdc_tcp_listen = 127.0.0.1:{port}
[realms]
{self.realm} = {{
kdc = 127.0.0.1:{port}
database_name = {self.directory}/principals
key_stash_file = {self.directory}/stash
max_renewable_life = 1d
}}
[logging]
kdc = FILE:{self.directory}/kdc.log
default = FILE:{self.directory}/admin.log
""")
        return path

    def run(self, *command):
        done = subprocess.run(command, env=self.environment, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        if done.returncode != 0:
            raise Failure(f"{command}: {done.stdout}{done.stderr}")
        return done.stdout

    def admin(self, *words):
        """Run one command of kadmin, such as admin("modprinc", "-maxlife", "5s", "alice")."""
        return self.run("kadmin.local", *words)

    def start(self, ahead_s=0):
        """`ahead_s` is added to the KDC's clock."""
        self.process = subprocess.Popen(["krb5kdc", "-n", "-T", str(ahead_s)], env=self.environment, stdin=subprocess.DEVNULL,
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_until("the KDC to listen", lambda: listens(self.port))

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def log(self):
        with open(self.directory + "/kdc.log", encoding="utf-8") as file:
            return file.read()

    def keytab(self, name, *principals, new_keys=False):
        """Add the keys of `principals` to the keytab `name`, and return its path. Unknown principals are created.

        With `new_keys`, the principals get the next key version, which makes their other keytabs outdated."""
        path = f"{self.directory}/{name}"
        for principal in principals:
            if principal not in self.principals:
                self.admin("addprinc", "-randkey", principal)
                self.principals.add(principal)
            self.admin("ktadd", "-k", path, *(() if new_keys else ("-norandkey",)), principal)
        return path

    def ticket_cache(self, name, principal, keytab, *options):
        """Run kinit with `options` into the ticket cache `name`, and return its path."""
        path = f"{self.directory}/{name}"
        self.run("kinit", "-k", "-t", keytab, "-c", path, *options, principal)
        return path

    def section(self, name, principal, keytab):
        """A JAAS section that logs in from a keytab."""
        return (f'{name} {{\n  {MODULE} required useKeyTab=true storeKey=true useTicketCache=false\n'
                f'  keyTab="{keytab}" principal="{principal}@{self.realm}";\n}};\n')
