#!/usr/bin/python3
"""Tests the web UI behind HAProxy, configured as the manual says.

    e2e_page_proxy_test.py JACOD JACO MANUAL_PAGE
"""

import pathlib
import socket
import subprocess
import sys

from e2e_page_tools import ToolsTest, log_line
from harness.main import main
from harness.network import free_port
from harness.wait import wait

# Requires a password, and the cookie that /login sets.
FRONTEND = '''
global
  maxconn 100
userlist staff
  user ann insecure-password secret
frontend site
  mode http
  bind 127.0.0.1:PORT
  timeout client 11m
  http-request auth unless { http_auth(staff) }
  http-request redirect location /jaco/ set-cookie sso=1 if { path /login }
  http-request deny unless { path_beg /jaco/ } { req.cook(sso) 1 }
  default_backend jaco
'''


def is_listening(port: int) -> bool:
  with socket.socket() as probe:
    return probe.connect_ex(('127.0.0.1', port)) == 0


class PageProxyTest(ToolsTest):

  def example(self, language: str) -> str:
    page = pathlib.Path(sys.argv[3]).read_text()
    text = page.split('```' + language)[1].split('```')[0]
    return text.replace('10.0.0.5:7000', self.node.api).replace(
        '/etc/ssl/jaco-ca.crt', f'{self.node.data}/node/ca.crt')

  def start_proxy(self, port: int) -> None:
    config = self.folder() / 'haproxy.cfg'
    config.write_text(
        FRONTEND.replace('PORT', str(port)) + self.example('haproxy'))
    proxy = self.enterContext(
        subprocess.Popen(['/usr/sbin/haproxy', '-db', '-f', config]))
    self.addCleanup(proxy.kill)

  def test_a_proxy_with_a_prefix_and_its_own_login(self) -> None:
    self.begin()
    page = self.start_printer(1)
    port = free_port()
    self.start_proxy(port)
    wait('the proxy', lambda: is_listening(port))
    self.browser.get(f'http://ann:secret@127.0.0.1:{port}/login')
    self.see('Sign in')
    self.base = f'http://127.0.0.1:{port}/jaco/ui/'
    link = self.node.one_time_token(self.node.token('ann'))
    self.visit(f'{page}/logs?ott={link}')
    self.see_line(log_line(1))
    self.print_lines(1)
    self.see_line(log_line(2))
    self.open_shell(page)
    # jaco's own 401 must not open the browser's login dialog.
    self.assertEqual(
        self.node.ask('wrong', 'GET', '/v1/tokens').headers.get_all(
            'WWW-Authenticate'), ['Bearer realm="jaco"'])
    self.jaco('token', 'revoke', 'ann')
    self.see('Sign in')


if __name__ == '__main__':
  main()
