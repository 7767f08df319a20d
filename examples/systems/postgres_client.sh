#!/bin/sh
# Inserts numbers on the primary. After the faults, both servers must have every
# acknowledged one.
export PGCONNECT_TIMEOUT=2 PGDATABASE=postgres

query() { timeout 2 psql --host "$1" --no-align --tuples-only --quiet -c "$2"; }
report() { printf '{"type":"%s","f":"%s","node":"%s","value":%s}\n' "$@"; }

until query primary 'CREATE TABLE IF NOT EXISTS numbers (n int)' &&
  query standby 'TABLE numbers'; do
  sleep 1
done

number=0
until [ -e /run/jaco-sim/healed ]; do
  number=$((number + 1))
  report invoke add primary $number
  if query primary "INSERT INTO numbers VALUES ($number)"; then
    report ok add primary $number
  else
    report info add primary $number
  fi
  sleep 0.5
done

# A commit returns once the standby has applied it, and with it all earlier ones.
until query primary 'INSERT INTO numbers VALUES (NULL)'; do sleep 1; done
for server in standby primary; do
  report invoke read $server null
  until all=$(query $server \
    "SELECT coalesce(json_agg(n), '[]') FROM numbers WHERE n IS NOT NULL"); do
    sleep 1
  done
  report ok read $server "$all"
done
