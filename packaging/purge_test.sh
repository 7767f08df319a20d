#!/usr/bin/env bash
# Purging the package succeeds where the server's data has a disk of its own.
set -euo pipefail
script="$(realpath "$1")"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
if ! unshare --user --map-root-user --mount \
  mount -t tmpfs none "$directory" 2>/dev/null; then
  echo "SKIPPED: no disk can be mounted here"
  exit 0
fi
sed "s#/var/lib/jaco#$directory/jaco#g" "$script" >"$directory/postrm"
mkdir "$directory/jaco"
unshare --user --map-root-user --mount sh -euc '
  mount -t tmpfs none "$0/jaco"
  mkdir "$0/jaco/raft"
  touch "$0/jaco/raft/1.log"
  sh "$0/postrm" purge
  test -z "$(ls -A "$0/jaco")"' "$directory"
touch "$directory/jaco/identity"
mkdir -p "$directory/jaco-agent/alloc"
sh "$directory/postrm" purge
test ! -e "$directory/jaco"
test ! -e "$directory/jaco-agent"
# Volumes stay.
mkdir -p "$directory"/jaco-agent/{alloc,volumes/data}
sh "$directory/postrm" purge
test ! -e "$directory/jaco-agent/alloc"
test -d "$directory/jaco-agent/volumes/data"

# So do the volumes of an agent that jacod has started.
mkdir -p "$directory"/jaco/{raft,agent/volumes/data}
sh "$directory/postrm" purge
test ! -e "$directory/jaco/raft"
test -d "$directory/jaco/agent/volumes/data"
