#!/usr/bin/env python3
"""Tests jacod's HTTP API with health checks, scrapers and other clients.

    e2e_http_test.py JACOD JACO
"""

import base64
import http.client
import json
import os
import signal
import socket
import ssl
import time

from harness.cases import HostTest
from harness.main import main
from harness.network import free_port
from harness.server import UnixConnection
from harness.wait import wait


class HttpTest(HostTest):

  def setUp(self):
    self.port = free_port()
    self.host = self.started_host(listen_addr='127.0.0.1:%d' % self.port)
    self.token = self.host.init()
    self.context = ssl.create_default_context(
        cafile=os.path.join(self.host.data, 'node', 'ca.crt'))

  def open(self, method, target, body=None, **headers):
    connection = http.client.HTTPSConnection('127.0.0.1', self.port,
                                             context=self.context, timeout=20)
    self.addCleanup(connection.close)
    connection.request(method, target, body, headers)
    return connection.getresponse()

  def call(self, method, target, body=None, **headers):
    """Returns the status code and the body of the response."""
    response = self.open(method, target, body, **headers)
    return response.status, response.read().decode()

  def operator(self, method, target, body=None):
    return self.call(method, target, body, **{'X-Nomad-Token': self.token})

  def test_health_checks_need_no_token_and_leave_no_trace(self):
    peers = int(self.host.settings['cluster_addr'].split(':')[1])
    for _ in range(20):
      for port in (self.port, peers):
        socket.create_connection(('127.0.0.1', port), timeout=20).close()
    status, answer = self.call('GET', '/v1/health')
    self.assertEqual((status, json.loads(answer)),
                     (200, {'status': 'ok', 'lifecycle': 'member'}))
    self.assertEqual(self.call('GET', '/v1/agent/health'),
                     (200, '{"server":{"message":"ok","ok":true}}'))
    self.assertEqual(self.call('HEAD', '/v1/health'), (200, ''))
    connection = UnixConnection(self.host.socket)
    connection.request('HEAD', '/v1/health')
    self.assertEqual(connection.getresponse().status, 200)
    connection.close()
    time.sleep(0.5)
    self.assertNotIn(' warn ', self.host.read_log())

  def test_a_server_that_stops_answers_first(self):
    connection = UnixConnection(self.host.socket)
    self.addCleanup(connection.close)
    connection.putrequest('POST', '/v1/token')
    connection.putheader('Content-Length', '20')
    connection.endheaders(b'{"identity"')
    time.sleep(0.2)
    self.host.process.send_signal(signal.SIGTERM)
    wait('no more connections', lambda: not os.path.exists(self.host.socket))
    connection.send(b': "late"}')
    answer = connection.getresponse()
    self.assertEqual((answer.status, answer.getheader('Connection')),
                     (200, 'close'))
    self.assertIn('token', json.loads(answer.read()))
    connection.close()
    self.assertEqual(self.host.process.wait(20), 0)

  def test_metrics(self):
    self.assertEqual(self.call('GET', '/metrics')[0], 403)
    status, text = self.operator('GET', '/metrics')
    self.assertEqual(status, 200)
    values = dict(line.rsplit(' ', 1) for line in text.splitlines()
                  if not line.startswith('#'))
    self.assertEqual(values['jaco_raft_leader'], '1')
    self.assertGreater(int(values['jaco_raft_applied_index']), 0)
    self.assertGreater(int(values['jaco_raft_proposals_total']), 0)
    self.assertGreater(int(values['jaco_disk_seconds_count{lane="log"}']), 0)
    self.assertGreater(float(values['process_resident_memory_bytes']), 1 << 20)
    self.assertEqual(
        self.operator('GET', '/v1/metrics?format=prometheus')[1][:7], '# HELP ')
    summary = json.loads(self.operator('GET', '/v1/metrics')[1])
    self.assertEqual(sorted(summary), ['Counters', 'Gauges', 'Points',
                                       'Samples', 'Timestamp'])
    self.assertIn('jaco.raft.term', [g['Name'] for g in summary['Gauges']])

  def frames(self, response):
    """Yields the JSON objects of a stream, as Nomad's clients read them."""
    text, decoder = '', json.JSONDecoder()
    while True:
      text += response.read1(65536).decode()
      while text:
        try:
          frame, end = decoder.raw_decode(text)
        except ValueError:
          break
        text = text[end:]
        yield frame

  def test_monitor_streams_frames(self):
    # Sends the same request as `nomad monitor`.
    response = self.open(
        'GET', '/v1/agent/monitor?log_json=false&log_level=&node_id='
        '&server_id=&stale=', **{'X-Nomad-Token': self.token})
    self.assertEqual(response.status, 200)
    frames = self.frames(response)
    self.assertEqual(next(frames), {})
    self.assertIn(b'jacod: ', base64.b64decode(next(frames)['Data']))
    self.host.process.send_signal(signal.SIGHUP)
    seen = b''
    while b'jacod: reloaded\n' not in seen:
      frame = next(frames)
      seen += base64.b64decode(frame.get('Data', ''))
      self.assertIn(frame.get('FileEvent', 'log'), 'log')

  def test_monitor_streams_lines(self):
    response = self.open('GET', '/v1/agent/monitor?plain=true&log_level=INFO',
                         **{'X-Nomad-Token': self.token})
    self.assertIn(b'jacod: ', response.readline())
    status, said = self.operator(
        'GET', '/v1/agent/monitor?log_level=loud&plain=true')
    self.assertEqual((status, said), (400, 'Unknown log level: loud'))
    page = json.loads(self.operator('GET', '/v1/agent/monitor?limit=2')[1])
    self.assertEqual(len(page['lines']), 2)

  def test_errors_are_in_the_words_of_the_path(self):
    path = '/v1/operator/raft/configuration'
    self.assertEqual(self.call('GET', path), (403, 'Permission denied'))
    bad = {'X-Nomad-Token': '0' * 64}
    self.assertEqual(self.call('GET', path, **bad),
                     (403, 'ACL token not found'))
    for target in ('/v1/tokens', '/v1/nodes'):
      status, answer = self.call('GET', target, **bad)
      self.assertEqual((status, json.loads(answer)['code']),
                       (401, 'token_invalid'))
    # X-Nomad-Token takes precedence over Authorization.
    both = {'X-Nomad-Token': self.token, 'Authorization': 'Bearer ' + '0' * 64}
    self.assertEqual(self.call('GET', '/v1/tokens', **both)[0], 200)
    self.assertEqual(self.operator('GET', path + '?region=elsewhere')[0], 200)

  def test_an_old_token_locks_nobody_out(self):
    statuses = set()
    for _ in range(20):
      statuses.add(self.call('GET', '/v1/tokens',
                             Authorization='Bearer ' + '0' * 64)[0])
      self.assertEqual(self.operator('GET', '/v1/tokens')[0], 200)
    self.assertEqual(statuses, {401, 429})

  def test_autopilot_settings_of_other_clients(self):
    path = '/v1/operator/autopilot/configuration'
    self.assertEqual(
        self.operator('PUT', path, '{"cleanupdeadservers": false,'
                      ' "RedundancyZoneTag": "",'
                      ' "LastContactThreshold": "5s"}'),
        (200, 'true'))
    self.assertFalse(
        json.loads(self.operator('GET', path)[1])['CleanupDeadServers'])

  def test_a_check_of_the_cluster(self):
    wait('the only server is healthy', lambda: json.loads(
        self.operator('GET', '/v1/cluster/check')[1])['cluster_test_result'])
    cluster = json.loads(self.operator('GET', '/v1/cluster')[1])
    self.assertEqual(cluster['nodes_count'], 1)


if __name__ == '__main__':
  main()
