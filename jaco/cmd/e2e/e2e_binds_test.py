#!/usr/bin/env python3
"""Tests writable bind mounts, and the import and export of volumes.

    e2e_binds_test.py JACOD JACO
"""

import io
import json
import os
import shutil
import sqlite3
import subprocess
import tarfile
import unittest
import unittest.mock

from harness.containers import ContainersTest
from harness.disk import ACL
from harness.images import Image
from harness.main import main
from harness.wait import wait


def metadata(top):
  found = {}
  for path in [top, *top.rglob('*')]:
    info = path.lstat()
    found[str(path.relative_to(top))] = (
        info.st_mode, info.st_uid, info.st_gid, info.st_mtime_ns, info.st_nlink,
        path.is_file() and info.st_size, info.st_blocks < 1000,
        os.readlink(path) if path.is_symlink() else
        {name: os.getxattr(path, name) for name in os.listxattr(path)})
  return found


@unittest.skipUnless(all(map(shutil.which, ['wg', '/usr/sbin/dnsmasq'])),
                     'needs wireguard-tools and dnsmasq-base')
class BindsTest(ContainersTest):

  def setUp(self):
    super().setUp()
    self.begin()
    self.enter('a')

  def enter(self, parent):
    self.home = self.files / parent / 'shop'
    self.home.mkdir(parents=True, exist_ok=True)

  def local(self, script):
    subprocess.run(['sh', '-ec', script], cwd=self.home, check=True)

  def attempt(self, *words, stdin=b''):
    done = subprocess.run(
        ['timeout', '60', self.node.programs[1], *words], cwd=self.home,
        env=dict(os.environ, JACO_SOCKET=str(self.node.socket)), input=stdin,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout.decode()

  def cli(self, *words):
    code, output = self.attempt(*words)
    self.assertEqual(code, 0, output)
    return output

  def refused(self, text, *words, **options):
    code, output = self.attempt(*words, **options)
    self.assertIn(text, output)
    self.assertEqual(code, 1)

  def inside(self, service, script):
    return self.cli('exec', f'shop/{service}', 'sh', '-ec', script).split()

  def compose(self, script='sleep 600', **mounts):
    (self.home / 'compose.yaml').write_text(json.dumps({
        'volumes': {'named': {}},
        'services': {name: {
            'image': f'{self.registry.address}/busybox:1', 'volumes': volumes,
            'entrypoint': ['sh', '-c', script], 'stop_signal': 'SIGKILL',
            'deploy': {'update_config': {'monitor': '100ms'}},
        } for name, volumes in mounts.items()}}))

  def test_edits_are_merged_with_what_services_write(self):
    self.compose(web=['./app:/app', './file:/file', './new:/new',
                      '/etc/localtime:/etc/localtime:ro', 'named:/bin:ro'],
                 db=['./app/x:/x', './file:/file:ro'])
    self.local('mkdir -p app/x; echo 1 | tee app/code app/old app/x/db >file')
    self.assertIn('would be imported', self.cli('apply', '--dry-run'))
    self.assertEqual(self.get('/v1/volumes'), [])
    self.assertEqual(self.cli('apply', '--wait').count('with :ro'), 1)
    self.inside('web', 'echo row | tee /file /app/x/db /new/row')
    self.assertEqual(self.inside('db', 'cat /file /x/db; touch /dev/shm/up'),
                     ['row'] * 2)

    self.local('mkdir new; echo 2 | tee app/code >new/plugin; rm app/old')
    for flag in '--dry-run', '--wait':
      self.assertIn('removes ./app/old from volume', self.cli('apply', flag))
    show = 'cat /app/code /app/x/db /file; ls -A /app'
    self.assertEqual(self.inside('web', 'cat /new/*; ' + show),
                     '2 row 2 row row code x'.split())
    self.inside('db', 'test -e /dev/shm/up')
    self.assertEqual(self.cli('apply'), 'No changes\n')

    self.enter('checkout')
    self.local('cp -r ../../a/shop/* .; rm -r app/x new file')
    self.assertRegex(self.cli('apply'),
                     r'^Warning: .* takes over the stack .*\nNo changes\n$')
    self.local('echo other >app/code')
    self.refused('another project', 'apply')
    self.compose(blog=['./app:/app'])
    self.refused('another project', 'apply')

    self.enter('a')
    self.local('echo mine >app/x/db')
    self.refused('have changed ./app/x/db', 'apply')
    self.local('echo row >app/x/db')
    self.assertEqual(self.cli('apply'), 'No changes\n')
    self.cli('rollback', 'shop', '--wait')
    self.assertEqual(self.inside('web', show), '1 row row code old x'.split())

    deleted = self.cli('delete', 'shop', '--volumes')
    self.assertEqual(deleted.count('Kept volume'), 3)
    self.assertIn('jaco volume undelete shop_named', deleted)
    self.enter('checkout')
    self.refused('another project', 'apply')
    self.enter('a')
    self.cli('apply', '--wait')
    self.assertEqual(self.inside('web', show), '2 row row code x'.split())

  def test_an_sqlite_file_needs_its_directory(self):
    self.local('mkdir data')
    database = sqlite3.connect(self.home / 'data/db')
    database.executescript('PRAGMA journal_mode=WAL; CREATE TABLE t(x)')
    database.close()
    self.local('touch -d tomorrow data/db')  # This must not count as a write.
    for mount, warnings in ('data/db:/db', 1), ('data:/data', 0):
      self.compose(web=['./' + mount])
      output = self.cli('apply', '--dry-run')
      self.assertEqual(output.count('mount its directory'), warnings, output)
    self.compose(web=['./data/db:/db'])
    self.cli('apply', '--wait')
    volume = self.get('/v1/volumes')[0]['Name']
    self.assertIn('wal_checkpoint', self.cli('volume', 'export', volume, 'out'))

    # The log follows its database through updates and rollbacks.
    self.inside('web', 'echo 1 >/db-wal; chown 7:8 /db-wal; : >/own')
    self.compose('sleep 601', web=['./data/db:/db'])
    self.cli('apply', '--wait')
    self.assertEqual(self.inside('web', 'test ! -e /own; stat -c %u:%g /db-wal;'
                                 'echo 2 >>/db-wal'), ['7:8'])
    self.cli('rollback', 'shop', '--wait')
    self.assertEqual(self.inside('web', 'cat /db-wal'), ['1', '2'])
    # It would corrupt another database.
    self.local('cp data/db original; echo other >>data/db')
    self.refused('both you and a service have changed', 'apply')
    self.compose(web=['./data/db:/db'], other=['./data:/data'])
    self.refused('both you and a service have changed', 'apply')
    self.local('mv original data/db')
    # Or one that has been written without it.
    self.compose(renamed=['./data/db:/db'])
    self.cli('apply', '--wait')
    self.inside('renamed', 'echo newer >/db')
    self.compose('sleep 602', web=['./data/db:/db'])
    self.cli('apply', '--wait')
    self.assertEqual(self.inside('web', 'cat /db*'), ['newer'])

  def test_local_files_do_not_undo_an_import(self):
    self.local('mkdir data ../other; echo 0 >data/db; echo real >../other/db')
    self.compose(web=['./data:/data'])
    self.cli('apply', '--wait')
    volume = self.get('/v1/volumes')[0]['Name']
    self.cli('volume', 'import', volume, '../other', '--accept-loss')
    self.refused('./data/db would change data that was imported', 'apply')
    self.local('cp ../other/db data; echo stale >data/db-wal')
    self.refused('./data/db-wal would change', 'apply')
    self.local('rm data/db-wal')
    self.cli('apply', '--wait')
    self.assertEqual(self.inside('web', 'cat /data/db'), ['real'])
    self.local('echo edited >data/db')
    self.cli('apply', '--wait')
    self.assertEqual(self.inside('web', 'cat /data/db'), ['edited'])

  def test_an_edit_never_meets_the_log_of_the_old_file(self):
    self.local('echo old >db')
    self.compose(web=['./db:/db'])
    self.cli('apply', '--wait')
    self.inside('web', 'echo log >/db.wal')
    self.local('echo new >db')
    self.cli('apply')
    wait('the refusal', lambda: 'in a log' in self.attempt('status', 'shop')[1])
    self.local('echo old >db')
    self.cli('apply', '--wait')
    self.assertEqual(self.inside('web', 'cat /db /db.wal'), ['old', 'log'])

  @unittest.skipUnless(shutil.which('restic'), 'needs restic')
  def test_a_restore_names_the_way_back_from_a_removal(self):
    self.compose(web=['./app:/app'])
    self.local('mkdir app; touch app/kept app/photo; echo passphrase >../key')
    self.cli('apply', '--wait')
    volume = self.get('/v1/volumes')[0]['Name']
    self.cli('volume', 'repository', 'add', 'main', 'node:node-1', '--every=0',
             '--passphrase-file=../key')
    self.cli('volume', 'backup', volume)
    self.local('rm app/photo')
    self.cli('apply', '--wait')
    self.assertIn('`jaco rollback shop`',
                  self.cli('volume', 'restore', volume, '--accept-loss'))
    self.cli('rollback', 'shop', '--wait')
    self.assertEqual(self.inside('web', 'ls /app'), ['kept', 'photo'])

  @unittest.skipUnless(shutil.which('git'), 'needs git')
  def test_a_wider_mount_and_a_clone_keep_the_data(self):
    self.compose(web=['./app/a.db:/app/a.db', './own:/own', './p/q:/q'])
    self.local("""mkdir app own; chown 7 own; echo 1 | tee app/a.db >app/code
        printf '%s\\n' a.db keys/ >.gitignore; git init -q; git add .
        git -c user.name=n -c user.email=n@a.test commit -qm first""")
    self.cli('apply', '--wait')
    self.inside('web', 'echo row | tee /app/a.db /q/row')
    self.compose(web=['./app:/app', './own:/own', './p/q:/q', './p:/p:ro'])
    self.cli('apply', '--wait')
    self.local('mkdir app/keys; echo key >app/keys/k')
    self.cli('apply', '--wait')
    self.enter('clone')
    self.local('git clone -q ../../a/shop .; cp ../../a/shop/compose.yaml .')
    self.assertEqual(self.cli('apply'), 'No changes\n')
    self.local('mv app/code app/next')
    self.cli('apply', '--wait')
    self.assertEqual(
        self.inside('web', 'cd /app; cat a.db keys/k; ls; stat -c %u /own'),
        'row key a.db keys next 7'.split())
    self.inside('web', 'cp /p/q/row /own/row')
    self.enter('a')
    self.local('mv own renamed')
    self.compose(web=['./renamed:/own'])
    self.refused('has been renamed', 'apply')

  def test_a_stack_needs_no_rule_for_its_own_volumes(self):
    root = self.node.token('root', '--role', 'privileged')

    def allow(rules):
      self.assertEqual(self.node.ask(root, 'PUT', '/v1/acl/policy/p', {
          'Name': 'p', 'Rules': 'namespace "default" ' + rules}).status, 200)

    allow('{ policy = "write" }')
    token = self.node.ask(root, 'PUT', '/v1/acl/token', {
        'Name': 'w', 'Type': 'client', 'Policies': ['p']}).body['SecretID']
    self.enterContext(unittest.mock.patch.dict(os.environ, JACO_TOKEN=token))
    apply = ['apply', '--wait', '--server', self.node.api, '--ca-cert',
             os.path.join(self.node.data, 'node/ca.crt')]
    self.registry.image = Image({}, Volumes={'/data': {}})
    self.compose(web=['./conf:/conf'])
    for text in '12':
      self.local(f'echo {text} >conf')
      self.cli(*apply)
      self.inside('web', 'cat /conf >>/data/log')
    self.assertEqual(self.inside('web', 'cat /data/log'), ['1', '2'])

    self.compose(web=['./conf:/conf', 'named:/named'])
    self.refused('may not mount the volume "shop_named"', *apply)
    self.compose(web=['./conf:/conf'])
    allow('{ policy = "write" }\nhost_volume "*-0" { policy = "deny" }')
    self.refused('may not mount the volume "shop_web-data', *apply)
    export = f'/v1/volumes/stream/{self.get("/v1/volumes")[0]["ID"]}'
    for job, status in ('shop', 426), ('blog', 403):
      allow('{\njob "%s" { policy = "write" }\n}' % job)
      self.assertEqual(
          self.node.ask(token, 'GET', export + '?action=export').status, status)

  def test_import_and_export(self):
    self.local("""mkdir -p d/sub/.git; cd d; echo 1 >sub/.git/HEAD
        head -c 3000000 /dev/urandom >'a ü'; ln 'a ü' hard; ln -s ./x link
        truncate -s 20G sparse; mkfifo pipe; chown -h 999:998 . hard link sub
        chmod 2750 sub; touch -d @1500000000.5 hard""")
    os.setxattr(self.home / 'd/hard', 'user.note', b'\0x')
    os.setxattr(self.home / 'd/hard', 'system.posix_acl_access', ACL)
    os.setxattr(self.home / 'd/sub', 'system.posix_acl_default', ACL)
    self.maxDiff = None
    os.setxattr(self.node.data + '-volumes',
                'system.posix_acl_default', ACL)
    for name in 'plain', 'shop_d-566e7d3e':
      self.cli('volume', 'import', name, 'd')
      self.cli('volume', 'export', name, name)
      self.assertEqual(metadata(self.home / name), metadata(self.home / 'd'))
      self.local(f'cmp d/hard {name}/hard')
    self.refused('exists', 'volume', 'export', 'plain', 'd')
    self.refused('--accept-loss', 'volume', 'import', name, 'd')
    self.refused('Error: conflict', 'volume', 'import', name, 'd')
    self.cli('volume', 'import', name, 'd/hard', '--accept-loss')
    self.cli('volume', 'export', name, 'file')
    self.local('cmp d/hard file')

    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode='w') as tar:
      link = tarfile.TarInfo('out')
      link.type, link.linkname = tarfile.SYMTYPE, str(self.home)
      tar.addfile(link)
      tar.addfile(tarfile.TarInfo('out/escaped'))
    whole = archive.getvalue()
    for data in whole, whole[:512], b'no archive', b'':
      self.refused('tar:', 'volume', 'import', 'plain', '-', '--accept-loss',
                   stdin=data)
    self.assertNotIn('trusted', self.cli('volume', 'export', 'plain', 'again'))
    copy, = (one for one in self.get('/v1/volumes/copies?name=plain')
             if one['Copy'] == 'current')
    os.setxattr(copy['HostPath'] + '/sub/.git', 'trusted.a', b'1')
    self.assertIn('such as trusted.a of ./sub/.git',
                  self.cli('volume', 'export', 'plain', 'lacking'))
    self.local('test ! -e escaped; cmp d/hard again/hard')
    self.assertRegex(self.cli('audit'), 'volume_import(?s:.*)export')
    self.check_permissions()

  def check_permissions(self):
    rules = ('namespace "default" { capabilities = ["submit-job"] }\n'
             'host_volume "shop_*" { policy = "deny" }\n'
             'host_volume "plain" { policy = "read" }')
    root = self.node.token('root', '--role', 'privileged')
    self.node.ask(root, 'PUT', '/v1/acl/policy/p',
                  {'Name': 'p', 'Rules': rules})
    reader = self.node.ask(root, 'PUT', '/v1/acl/token', {
        'Name': 'r', 'Type': 'client', 'Policies': ['p']}).body['SecretID']
    viewer = self.node.token('viewer', '--role', 'read-only')
    ids = {one['Name']: one['ID'] for one in self.get('/v1/volumes')}
    for token, name, action, status in [
        (reader, 'plain', 'export', 426), (reader, 'plain', 'accept', 403),
        (reader, 'shop_d-566e7d3e', 'export', 403),
        (viewer, 'plain', 'export', 403), (root, 'plain', 'import', 404)]:
      target = f'/v1/volumes/stream/{ids[name]}?action={action}'
      self.assertEqual(self.node.ask(token, 'GET', target).status, status)
    self.assertEqual(self.node.ask(
        reader, 'GET', '/v1/volumes/files?namespace=other').status, 403)
    for token in reader, self.node.token('ci', '--role', 'jobs'):
      self.assertEqual(self.node.ask(
          token, 'PUT', '/v1/volumes/files?name=plain',
          {'AcceptLoss': token != reader}).status, 403)
    image = f'{self.registry.address}/busybox:1'
    job = {'ID': 'j', 'TaskGroups': [{'Name': 'g', 'Tasks': [{
        'Name': 't', 'Driver': 'docker', 'Config': {'image': image, 'mount': [{
            'source': 'plain', 'target': '/p', 'readonly': True,
            'volume_options': [{'fill_readonly': True}]}]}}]}]}
    self.assertIn('for writing', str(
        self.node.ask(reader, 'PUT', '/v1/jobs', {'Job': job}).body))


if __name__ == '__main__':
  main('mount', 'net')
