# PostgreSQL with a synchronous standby, and a client that is a shell script.

x-postgres: &postgres
  environment:
    PATH: /usr/lib/postgresql/${PG_MAJOR:-15}/bin:/usr/bin
    PGDATA: /data/postgres
    PGHOST: /tmp

services:
  primary:
    <<: *postgres
    command:
      - sh
      - -ec
      - |
        if [ ! -d postgres ]; then
          initdb --auth trust --no-sync --no-locale --wal-segsize 1
          echo 'host all,replication all all trust' >>postgres/pg_hba.conf
          printf '%s\n' "listen_addresses = '*'" "synchronous_standby_names = '*'" \
            'synchronous_commit = remote_apply' "unix_socket_directories = '/tmp'" \
            'wal_keep_size = 64MB' 'shared_buffers = 8MB' >>postgres/postgresql.conf
        fi
        exec postgres
  standby:
    <<: *postgres
    command:
      - sh
      - -ec
      - |
        until [ -d postgres ]; do
          pg_basebackup --host primary --pgdata postgres --write-recovery-conf \
            --checkpoint fast --no-sync || sleep 1
        done
        exec postgres
  client:
    <<: *postgres
    command: sh /postgres_client.sh
    volumes: [./postgres_client.sh:/postgres_client.sh]

x-sim:
  clients: [client]
  checker: set
