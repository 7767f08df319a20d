# The job of full.nomad, in the spellings of both JSON and HCL.
Job:
  ID: shop
  Name: The shop
  Priority: 70
  Datacenters: ["eu-*", dc1]
  Meta: {team: sales, cost.centre: 12}
  Constraints:
    - {LTarget: "${attr.kernel.name}", Operand: "==", RTarget: linux}
  Update: {MaxParallel: 2, MinHealthyTime: 3000000000}
  migrate: {max_parallel: 4}
  TaskGroups:
    - name: front
      count: 3
      shutdown_delay: 2s
      constraint: {distinct_hosts: true}
      meta: {tier: front}
      update: {min_healthy_time: 1500ms}
      restart: {attempts: 5}
      ephemeral_disk: {size: 500}
      stop_after_client_disconnect: 60s
      reschedule:
        attempts: 4
        interval: 1h
        delay: 10s
        delay_function: fibonacci
        max_delay: 2m
      network:
        port: {admin: {static: 8081}, http: {}}
      task:
        server:
          <<: &raw {driver: raw_exec, leader: false}
          user: www-data
          leader: true
          kill_signal: SIGTERM
          kill_timeout: 20s
          shutdown_delay: 1s
          config:
            command: /bin/sh
            work_dir: /srv
            args:
              - -c
              - |
                echo ${HOME} ${NOMAD_PORT_http}
                  exec serve http
          env: {RACK: "${meta.rack}"}
          meta: {role: server}
          restart: {mode: delay}
          constraints:
            - {attribute: "${meta.disks}", operator: set_contains_all, value: ssd}
          resources: {cpu: 250, memory: 64}
          logs: {max_files: 3, max_file_size: 5}
        helper:
          <<: *raw
          config: {command: /bin/cat}
          logs: {disabled: true}
