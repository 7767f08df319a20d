#!/usr/bin/env python3
"""Opens the web UI over HTTPS in a Chromium that verifies certificates.

    e2e_browser_tls_test.py JACOD JACO PAGE
"""

import os
import shutil
import socket
import ssl
import subprocess
import sys

from harness.cases import JACOD
from harness.main import main
from harness.server import Host
from harness.wait import wait
from manual_commands import ManualPage
from manual_servers import PageTest

PAGE = os.path.abspath(sys.argv[3])
OPENED = 'jaco</title>'
UNTRUSTED = 'ERR_CERT_AUTHORITY_INVALID'
NEW_CERTIFICATE = 'openssl req -x509 -nodes -days 9 -newkey '
P256 = 'ec -pkeyopt ec_paramgen_curve:P-256'


class BrowserTlsTest(PageTest):

  def sh(self, command: str) -> str:
    done = subprocess.run(command, shell=True, env=self.shell, cwd=self.desk,
                          input='', capture_output=True, text=True, timeout=60)
    self.assertEqual(done.returncode, 0, done.stderr)
    return done.stdout

  def browse(self, address: str) -> str:
    """Returns the page and the errors. The NSS database is that of `desk`."""
    return subprocess.run(
        ['chromium', '--headless', '--disable-gpu', '--disable-quic',
         '--no-first-run', '--disable-background-networking', '--disable-sync',
         '--disable-component-update', f'--user-data-dir={self.desk}/profile',
         '--host-resolver-rules=MAP ui.test 127.0.0.1, MAP * ~NOTFOUND, '
         'EXCLUDE 127.0.0.1', *(['--no-sandbox'] if os.geteuid() == 0 else []),
         '--dump-dom', f'https://{address}/ui/'], env=self.shell, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120).stdout

  def verifies(self, host: Host, root: str) -> bool:
    """Returns whether `root` verifies the chain of clients without Ed25519."""
    return 'Verification: OK' in self.sh(
        f'openssl s_client -brief -connect {host.api} -CAfile {root} '
        '-x509_strict -sigalgs ECDSA+SHA256:RSA-PSS+SHA256 2>&1 || true')

  def serial(self, host: Host, name: str, root: str) -> int:
    """Returns the certificate's serial number for a client with Ed25519."""
    context = ssl.create_default_context(cafile=os.path.join(self.desk, root))
    if root != 'ca.crt':  # Python 3.13 would want a key usage in the test's CA.
      context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    with socket.create_connection(host.api.split(':')) as plain:
      with context.wrap_socket(plain, server_hostname=name) as tls:
        return int(tls.getpeercert()['serialNumber'], 16)

  def has_name(self, host: Host, name: str) -> bool:
    try:
      return bool(self.serial(host, name, 'ca.crt'))
    except ssl.SSLCertVerificationError:
      return False

  def test_one_root_covers_the_cluster(self) -> None:
    first, second = self.host(1), self.host(2)
    self.token = first.init()
    second.join(first)
    self.assertIn(UNTRUSTED, self.browse(first.api))
    page = ManualPage(PAGE, only='Trust the browser CA')
    for command in page.commands:
      page.run(command, self.on(first), directory=self.desk)
    self.assertIn(OPENED, self.browse(second.api))
    self.remote(first)
    # A new member gets its local names with its second certificate.
    wait('all names', lambda: self.has_name(second, 'localhost'))
    second.kill()
    second.start()
    wait('the same root', lambda: self.verifies(second, 'jaco-root.crt'))

    first.command('cluster', 'rotate-ca')
    wait('a new root', lambda: not self.verifies(first, 'jaco-root.crt'))
    self.write('new.crt', first.command('cluster', 'browser-ca'))
    for command in page.commands:  # The database already has a root.
      page.run(command, self.on(first), directory=self.desk)
    wait('all use it', lambda: self.verifies(second, 'new.crt'))

  def issue(self, serial: int, key: str) -> None:
    self.sh(f'{NEW_CERTIFICATE}{key} -subj /CN=ui -set_serial {serial} '
            '-CA middle.crt -CAkey middle.key -keyout new.key -out new.crt '
            '-addext subjectAltName=DNS:ui.test,DNS:localhost '
            '-addext basicConstraints=CA:FALSE && cat middle.crt >>new.crt')

  def test_own_certificate_is_reloaded(self) -> None:
    self.sh(f'{NEW_CERTIFICATE}{P256} -subj /CN=root '
            '-keyout root.key -out root.crt')
    self.sh(f'{NEW_CERTIFICATE}{P256} -subj /CN=middle -CA root.crt '
            '-CAkey root.key -keyout middle.key -out middle.crt')
    self.issue(1, 'rsa:2048')
    self.sh('mv new.crt ui.crt && mv new.key ui.key && mkdir -p .pki/nssdb && '
            'certutil -d sql:.pki/nssdb -A -t C,, -n root -i root.crt')
    host = self.host(1, ui_cert_file=self.desk + '/ui.crt',
                     ui_key_file=self.desk + '/ui.key')
    host.init()
    self.assertIn(OPENED, self.browse(host.api.replace('127.0.0.1', 'ui.test')))
    # Both certificates have this name, so existing clients may be using it.
    shutil.copy(host.data + '/node/ca.crt', self.desk)
    self.assertNotEqual(self.serial(host, 'localhost', 'ca.crt'), 1)
    self.assertIn('\njaco_ui_certificate_expiry_timestamp_seconds ',
                  host.command('api', 'GET', '/metrics'))

    self.issue(2, P256)
    self.sh('mv new.crt ui.crt')
    wait('the wrong key is reported',
         lambda: 'cannot use ui_cert_file' in host.jaco('doctor').stdout)
    self.assertEqual(self.serial(host, 'ui.test', 'root.crt'), 1)
    check = f'! {JACOD} --check --config {host.config} 2>&1'
    self.assertIn('cannot use ui_cert_file', self.sh(check))
    self.sh('mv new.key ui.key')
    wait('the renewal', lambda: self.serial(host, 'ui.test', 'root.crt') == 2)

    self.issue(3, 'ed25519')
    self.sh('mv new.crt ui.crt && mv new.key ui.key')
    self.assertIn('ECDSA or RSA', self.sh(check))


if __name__ == '__main__':
  main()
