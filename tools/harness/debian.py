"""Makes minimal Debian systems for SystemdHost, and keeps them for later runs.

A system has systemd, sshd and sudo, and nothing that jaco needs. Its only apt
source is the directory /debs, so that it installs jaco without a network.
Making one needs root, mmdebstrap and Debian's mirror.
"""

import hashlib
import os
import pwd
import re
import shutil
from pathlib import Path

from harness.commands import run, shell

_CONTROL = Path(__file__).resolve().parents[2] / 'packaging/debian/control'
_CODE_NAMES = {12: 'bookworm', 13: 'trixie'}
_INSTALLED = ('systemd-sysv,dbus,iproute2,procps,openssh-server,sudo,'
              'ca-certificates')
# The package's ${shlibs:Depends}, apart from those that every system has.
_LIBRARIES = ('libgflags2.2 libisal2 libjemalloc2 libnghttp2-14 libprotobuf32 '
              'libsnappy1v5 libsodium23 liburing2 libwslay1')
# The packages of releases up to 0.3.0 also depend on these, from Debian 12.
_OLD_LIBRARIES = ('libabsl20220623 libre2-9 librocksdb7.8 libspdlog1.10 '
                  'libyaml-cpp0.7')
# Runs in the new system, while it still has Debian's mirror as its source.
_DOWNLOAD = '''apt-get -qq install --download-only --no-install-recommends {}
mkdir /debs
mv /var/cache/apt/archives/*.deb /debs'''
_GO_OFFLINE = '''cd {}
(cd debs
 for file in *%3a*; do mv "$file" "$(echo "$file" | sed s/%3a/_/)"; done
 dpkg-scanpackages . >Packages)
rm -f etc/apt/sources.list.d/* etc/ssh/ssh_host_* etc/resolv.conf
echo 'deb [trusted=yes] file:/debs ./' >etc/apt/sources.list
systemctl --quiet --root . mask apt-daily.timer apt-daily-upgrade.timer'''


def _wanted_packages(release: int) -> str:
  """Returns the packages that the jaco package requires or recommends."""
  jaco = _CONTROL.read_text().split('\nPackage: jaco\n')[1].split('\n\n')[0]
  fields = re.findall(r'^(?:Depends|Recommends):(.*(?:\n .*)*)', jaco, re.M)
  names = re.findall(r'(?:^|,)\s*([a-z][\w.+-]*)', ','.join(fields))
  if release == 12:
    names.remove('tzdata-legacy')  # It is still part of tzdata.
  return ' '.join([*names, _LIBRARIES, _OLD_LIBRARIES * (release == 12)])


def system(release: int) -> Path:
  """Returns the root directory of Debian 12 or 13. Do not change its files."""
  download = _DOWNLOAD.format(_wanted_packages(release))
  recipe = hashlib.sha256((_INSTALLED + download).encode()).hexdigest()[:8]
  # A test that has cleared its environment must find the same directory.
  home = Path(pwd.getpwuid(os.getuid()).pw_dir)
  root = home / '.cache/jaco/debian' / f'{release}-{recipe}'
  if root.exists():
    return root
  unfinished = root.with_suffix('.new')
  shutil.rmtree(unfinished, ignore_errors=True)
  unfinished.parent.mkdir(parents=True, exist_ok=True)
  run('unshare', '--mount', 'mmdebstrap', '--quiet', '--variant=apt',
      '--dpkgopt=force-unsafe-io', f'--include={_INSTALLED}',
      f'--customize-hook=chroot "$1" sh -ec "{download}"',
      _CODE_NAMES[release], unfinished, seconds=1800)
  shell(_GO_OFFLINE.format(unfinished))
  return unfinished.rename(root)
