// Uses the keys of a plain service. full.json is what Nomad's CLI sends for
// this file (nomad job run -output), and full.yaml is the same job in YAML.

variable "copies" {
  type    = number
  default = 3
}

locals {
  ports = ["http", "admin"]
}

job "shop" {
  name        = "The shop"
  type        = "service"
  priority    = 70
  datacenters = ["eu-*", "dc1"]
  meta        = { team = "sales", "cost.centre" = 12 }

  constraint {
    attribute = "${attr.kernel.name}"
    value     = "linux"
  }

  update {
    max_parallel     = 2
    min_healthy_time = "3s"
  }

  migrate { max_parallel = 4 }

  group "front" {
    count          = var.copies
    shutdown_delay = "2s"

    constraint { distinct_hosts = true }
    meta { tier = "front" }
    update { min_healthy_time = "1.5s" }
    restart { attempts = 5 }
    ephemeral_disk { size = 500 }
    disconnect { stop_on_client_after = "1m" }

    reschedule {
      attempts       = 4
      interval       = "1h"
      delay          = "10s"
      delay_function = "fibonacci"
      max_delay      = "2m"
    }

    network {
      port "http" {}
      port "admin" { static = 8081 }
    }

    task "server" {
      driver         = "raw_exec"
      user           = "www-data"
      leader         = true
      kill_signal    = "sigterm"
      kill_timeout   = "20s"
      shutdown_delay = "1s"

      config {
        command  = "/bin/sh"
        work_dir = "/srv"
        args = ["-c", <<-EOF
          echo $${HOME} ${NOMAD_PORT_http}
            exec serve ${local.ports[0]}
          EOF
        ]
      }

      env { RACK = "${meta.rack}" }
      meta { role = "server" }
      restart { mode = "delay" }

      constraint {
        attribute    = "${meta.disks}"
        set_contains = "ssd"
      }

      resources {
        cpu    = 250
        memory = 64
      }

      logs {
        max_files     = 3
        max_file_size = 5
      }
    }

    task "helper" {
      driver = "raw_exec"
      config { command = "/bin/cat" }
      logs { disabled = true }
    }
  }
}
