"""Makes empty restic repositories that open quickly.

`restic init` tunes the derivation of the key to take half a second, and every
later command pays that again. restic has no setting for it, but takes the cost
from the key's file.
"""

import base64
import hashlib
import json
import os
import subprocess
from pathlib import Path

_SCRYPT = {'N': 2, 'r': 1, 'p': 1}
# Any irreducible polynomial of degree 53 will do.
_CHUNKER_POLYNOMIAL = '3da3358b4dc173'


def _openssl(data: bytes, *arguments: str) -> bytes:
  return subprocess.run(['openssl', *arguments], input=data, check=True,
                        stdout=subprocess.PIPE).stdout


def _encrypt(key: bytes, value: object) -> bytes:
  """Returns the JSON of `value` under AES-256-CTR and Poly1305-AES."""
  nonce = os.urandom(16)
  text = _openssl(json.dumps(value).encode(), 'enc', '-aes-256-ctr', '-K',
                  key[:32].hex(), '-iv', nonce.hex())
  pad = _openssl(nonce, 'enc', '-aes-128-ecb', '-nopad', '-K', key[32:48].hex())
  return nonce + text + _openssl(text, 'mac', '-binary', '-macopt',
                                 f'hexkey:{(key[48:] + pad).hex()}', 'POLY1305')


def _base64(data: bytes) -> str:
  return base64.b64encode(data).decode()


def make_repository(path: Path, passphrase: str) -> None:
  """Does what `restic init` does, but with a key that is cheap to derive."""
  for name in 'data', 'index', 'keys', 'locks', 'snapshots':
    (path / name).mkdir(mode=0o700, parents=True)
  master, salt = os.urandom(64), os.urandom(64)
  wrapping = hashlib.scrypt(passphrase.encode(), salt=salt, n=_SCRYPT['N'],
                            r=_SCRYPT['r'], p=_SCRYPT['p'], dklen=64)
  wrapped = _encrypt(wrapping, {
      'encrypt': _base64(master[:32]),
      'mac': {'k': _base64(master[32:48]), 'r': _base64(master[48:])}})
  key = json.dumps({'kdf': 'scrypt', **_SCRYPT, 'salt': _base64(salt),
                    'data': _base64(wrapped)}).encode()
  (path / 'keys' / hashlib.sha256(key).hexdigest()).write_bytes(key)
  (path / 'config').write_bytes(_encrypt(master, {
      'version': 2, 'id': os.urandom(32).hex(),
      'chunker_polynomial': _CHUNKER_POLYNOMIAL}))
