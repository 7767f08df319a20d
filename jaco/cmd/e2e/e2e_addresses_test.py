#!/usr/bin/env python3
"""Tests host names, and addresses that appear late, change or are shared.

    e2e_addresses_test.py JACOD JACO

Each host is a network namespace inside the test's own namespace. If namespaces
are not permitted, the tests are skipped with a message.
"""

import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
import unittest

from harness.cases import JACO, JACOD
from harness.faulty_network import FaultyNetwork
from harness.main import main
from harness.probe import require_namespaces
from harness.server import Host, UnixConnection
from harness.wait import wait

KEY = '0123456789abcdef0123456789abcdef'


class Machine(Host):
  """A host that runs jacod and has its own address on eth0."""

  def __init__(self, net, number, **settings):
    super().__init__(JACOD, JACO, node_name='node-%d' % number,
                     **{'listen_addr': '0.0.0.0:7000',
                        'cluster_addr': '0.0.0.0:7001', **settings})
    self.place = net.add(number)
    self.prefix = list(self.place.prefix)
    self.address = net.address(number)

  def ip(self, *arguments):
    subprocess.run([*self.place.prefix, 'ip', *arguments], check=True)

  def take(self, version=4):
    self.ip('-%d' % version, 'addr', 'flush', 'dev', 'eth0')

  def give(self, address):
    self.address = address
    self.ip('addr', 'add', address + '/24', 'dev', 'eth0')

  def add_interface(self, name, address):
    self.ip('link', 'add', name, 'type', 'bridge')
    self.ip('link', 'set', name, 'up')
    self.ip('addr', 'add', address + '/24', 'dev', name)

  def mount(self, path, text):
    """Bind-mounts a file with `text` over `path`, for jacod only."""
    file = os.path.join(self.root, os.path.basename(path))
    with open(file, 'w') as f:
      f.write(text)
    self.prefix += ['unshare', '--mount', 'sh', '-c',
                    'mount --bind "$0" %s && exec "$@"' % path, file]

  def jaco(self, *arguments):
    return subprocess.run(
        [*self.place.prefix, self._jaco, *arguments, '--socket', self.socket],
        capture_output=True, text=True, timeout=90)

  def peers(self):
    """Returns the Raft addresses by server name, or {} without a leader."""
    done = self.jaco('operator', 'raft', 'list-peers', '-o', 'json')
    if done.returncode != 0:
      return {}
    found = re.findall(r'"Node": "([^"]*)"', done.stdout)
    addresses = re.findall(r'"Address": "([^"]*)"', done.stdout)
    return {name.split('.')[0]: at for name, at in zip(found, addresses)}


class AddressesTest(unittest.TestCase):

  def setUp(self):
    require_namespaces('net', 'mount')
    self.net = FaultyNetwork()
    self.addCleanup(self.net.close)

  def machine(self, number, **settings):
    machine = Machine(self.net, number, **settings)
    self.addCleanup(machine.close)
    return machine

  def three(self, prepare=None, **settings):
    """Returns three unstarted servers that bootstrap automatically."""
    machines = [
        self.machine(number, **{'bootstrap_expect': 3, 'bootstrap_key': KEY,
                                'retry_join': '["10.77.0.1:7000"]', **settings})
        for number in (1, 2, 3)]
    for machine in machines:
      if prepare:
        prepare(machine)
    return machines

  def expect_found(self, machines, seconds=60):
    """Waits until every server knows the right address of every server."""
    wanted = {m.name: m.address + ':7001' for m in machines}
    try:
      wait('all know where all are',
           lambda: all(m.peers() == wanted for m in machines), seconds)
    except AssertionError:
      for m in machines:
        print(m.name, m.peers(), m.read_log()[-1500:], file=sys.stderr)
      raise

  def start(self, machines):
    for machine in machines:
      machine.start()

  def test_a_lease_that_comes_after_a_power_failure(self):
    machines = self.three()
    self.start(machines)
    self.expect_found(machines)
    for machine in machines:
      machine.kill()
      machine.take()
    self.start(machines)
    time.sleep(5)
    for machine in machines:
      machine.give(machine.address)
    self.expect_found(machines)

  def test_a_lease_that_changes(self):
    machines = self.three()
    self.start(machines)
    self.expect_found(machines)
    token = machines[0].command('token', 'issue', '--name', 'a').split()[-1]
    for number, machine in enumerate(machines, 1):
      machine.take()
      time.sleep(1)
      machine.give('10.77.0.%d' % (100 + number))
      self.expect_found(machines)
      # The certificate and the join command use the new address.
      ca = os.path.join(machine.data, 'node/ca.crt')

      def is_served():
        done = subprocess.run(
            [*machine.place.prefix, JACO, 'token', 'list', '--server',
             'https://%s:7000' % machine.address, '--ca-cert', ca],
            env={**os.environ, 'JACO_TOKEN': token}, capture_output=True)
        return done.returncode == 0
      wait('the certificate has the new address', is_served, 20)
      self.assertIn('--peer=%s:7000' % machine.address,
                    machine.command('node', 'issue-join-token'))

  def test_all_leases_are_others_after_a_power_failure(self):
    names = '10.77.0.%d servers.test\n'
    machines = self.three(lambda m: m.mount('/etc/hosts', names % 1),
                          retry_join='["servers.test"]')
    self.start(machines)
    self.expect_found(machines)
    for number, machine in enumerate(machines, 1):
      machine.kill()
      machine.take()
      machine.give('10.77.0.%d' % (100 + number))
      with open(os.path.join(machine.root, 'hosts'), 'w') as f:
        f.write(names % 101)
    self.start(machines)
    self.expect_found(machines)

  def test_a_new_interface_that_sorts_first(self):
    machines = self.three()
    self.start(machines)
    self.expect_found(machines)
    for machine in machines:
      machine.add_interface('aaa0', '10.88.0.1')
      machine.stop()
      machine.start()
      time.sleep(5)
      self.expect_found(machines)

  def test_a_shared_interface_that_sorts_first(self):
    """Models Vagrant machines that have no configured address."""
    machines = self.three(lambda m: m.add_interface('aaa0', '10.0.2.15'))
    self.start(machines)
    self.expect_found(machines)
    machines[1].take()
    time.sleep(1)
    machines[1].give('10.77.0.102')
    self.expect_found(machines)

  def test_ipv6_that_comes_late(self):
    machines = self.three(
        lambda m: m.take(4), listen_addr=' [::]:7000',
        cluster_addr=' [::]:7001',
        retry_join='["[fd77::1]:7000"]')

    def give():
      for number, machine in enumerate(machines, 1):
        machine.address = '[fd77::%d]' % number
        machine.ip('addr', 'add', 'fd77::%d/64' % number, 'dev', 'eth0',
                   'nodad')
    give()
    self.start(machines)
    self.expect_found(machines)
    for machine in machines:
      machine.kill()
      machine.take(6)
    self.start(machines)
    time.sleep(3)
    give()
    self.expect_found(machines)

  def test_one_name_for_all_servers(self):
    names = ''.join('10.77.0.%d servers.test\n' % n for n in (1, 2, 3))
    machines = self.three(
        lambda m: m.mount('/etc/hosts', '127.0.0.1 localhost\n' + names),
        retry_join='["servers.test:7000"]')
    self.start(machines)
    self.expect_found(machines)
    # Joining with a token also works with the name servers.test.
    last = self.machine(4)
    last.mount('/etc/hosts', '10.77.0.4 servers.test\n' + names)
    last.start()
    joined = last.jaco('node', 'join', '--peer', 'servers.test', '--token',
                       machines[0].new_join_token())
    self.assertEqual(joined.returncode, 0, joined.stderr)

  def test_configured_value_wins(self):
    # Models Vagrant machines, whose first interfaces share a NAT address.
    machines = self.three(lambda m: m.add_interface('aaa0', '10.0.2.15'))
    for machine in machines:
      machine.configure(cluster_addr=machine.address + ':7001')
    self.start(machines)
    self.expect_found(machines)
    self.assertIn('--peer=10.77.0.2:7000',
                  machines[1].command('node', 'issue-join-token'))

  def test_a_server_is_advertised_by_name(self):
    names = ''.join('10.77.0.%d node-%d.test\n' % (n, n) for n in (1, 2, 3))
    machines = self.three(lambda m: m.mount('/etc/hosts', names))
    for machine in machines:
      machine.configure(advertise=machine.name + '.test')
      machine.address = machine.name + '.test'
    self.start(machines)
    self.expect_found(machines)

  def test_the_address_of_another_is_refused(self):
    first, second = self.machine(1), self.machine(2)
    for machine in (first, second):
      machine.add_interface('aaa0', '10.0.2.15')
      machine.start()
    first.init()
    token = first.new_join_token()
    join = ['node', 'join', '--peer', '10.77.0.1:7000', '--token', token]
    refused = second.jaco(*join)
    self.assertEqual(refused.returncode, 1, refused.stdout)
    self.assertIn('10.0.2.15:7001', refused.stderr)
    self.assertIn('node-1', refused.stderr)
    # The token is still valid after the rejected join.
    for machine in (first, second):
      machine.configure(advertise=machine.address)
      machine.stop()
      machine.start()
    self.expect_found([first])
    joined = second.jaco(*join)
    self.assertEqual(joined.stdout, 'Joined cluster.\n', joined.stderr)
    self.expect_found([first, second])

  def test_names_and_ipv6(self):
    host = socket.gethostname().split('.')[0]
    names = ('fd77::1 first.test jaco.test\nfd77::2 second.test\n'
             '127.0.0.1 localhost\n127.0.1.1 %s.example.test %s\n' %
             (host, host))
    machines = [self.machine(
        number, listen_addr=' [::]:7000', cluster_addr=' [::]:7001',
        advertise=name, tls_names='[jaco.test]')
                for number, name in ((1, 'first.test'), (2, 'second.test'))]
    for number, machine in enumerate(machines, 1):
      machine.ip('addr', 'add', 'fd77::%d/64' % number, 'dev', 'eth0', 'nodad')
      machine.take(4)
      machine.mount('/etc/hosts', names)
      machine.start()
    first, second = machines
    token = first.init()
    joined = second.jaco('node', 'join', '--peer', 'jaco.test', '--token',
                         first.new_join_token())
    self.assertEqual(joined.stdout, 'Joined cluster.\n', joined.stderr)
    first.address, second.address = 'first.test', 'second.test'
    self.expect_found(machines)
    for name in ('first.test', 'jaco.test', host + '.example.test',
                 '[fd77::1]'):
      listed = subprocess.run(
          [*first.prefix, JACO, 'token', 'list', '--server',
           'https://%s:7000' % name, '--ca-cert',
           os.path.join(first.data, 'node/ca.crt')],
          env={**os.environ, 'JACO_TOKEN': token}, capture_output=True)
      self.assertEqual(listed.returncode, 0, (name, listed.stderr))

  def test_a_bare_address_means_the_port_of_our_own_api(self):
    first, second, third = (
        self.machine(number, listen_addr='0.0.0.0:%d' % port)
        for number, port in ((1, 9443), (2, 9443), (3, 7000)))
    user = {'username': 'admin', 'password': 'correct horse battery'}
    for machine, action, request in (
        (first, 'create', {'cluster': {'name': 'a.test'}}),
        (second, 'join', {'cluster': {'nodes': ['10.77.0.1']}}),
        (third, 'join', {'cluster': {'nodes': ['10.77.0.1']},
                         'cnm_https_port': 9443})):
      machine.start()
      connection = UnixConnection(machine.socket)
      connection.request('POST', '/v1/bootstrap/%s_cluster' % action,
                         json.dumps({**request, 'credentials': user}),
                         {'Content-Type': 'application/json'})
      response = connection.getresponse()
      self.assertEqual(response.status, 200, response.read())
      connection.close()

      def state():
        return machine.call('GET', '/v1/bootstrap')[1]['bootstrap_status']
      wait('it is over', lambda: state()['state'] in ('completed', 'error'))
      self.assertEqual(state()['state'], 'completed', state())

  def test_a_silent_name_server(self):
    machine = self.machine(1, bootstrap_key=KEY,
                           retry_join='["servers.test:7000"]')
    silent = subprocess.Popen(
        [*machine.place.prefix, sys.executable, '-c',
         'import socket, sys\n'
         's = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)\n'
         's.bind(("127.0.0.1", 53))\n'
         'print("here", flush=True)\n'
         'sys.stdin.read()'], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    self.addCleanup(silent.wait)
    self.addCleanup(silent.stdin.close)
    self.addCleanup(silent.stdout.close)
    silent.stdout.readline()
    machine.mount('/etc/resolv.conf', 'nameserver 127.0.0.1\n')
    machine.start()
    time.sleep(1.5)
    begun = time.monotonic()
    self.assertEqual(machine.stop(signal.SIGTERM), 0)
    self.assertLess(time.monotonic() - begun, 3)


if __name__ == '__main__':
  main('net', 'mount')
