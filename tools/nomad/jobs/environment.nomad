# The variables of a task, with group ports and with deprecated task ports.
job "environment" {
  type = "batch"
  reschedule { attempts = 0 }
  meta { tier = "job" }

  group "ports" {
    restart { attempts = 0 }
    meta = { "a-b" = "${NOMAD_JOB_NAME}" }
    network {
      port "my-http" { static = 8101 }
      port "mapped" {
        static = 8102
        to     = 80
      }
    }
    task "print" {
      driver = "raw_exec"
      meta { tier = "task" }
      env {
        MY_NODE = "${node.datacenter} ${attr.kernel.name} ${node.pool}"
        MY_PORT = "${NOMAD_PORT_mapped} ${NOMAD_HOST_PORT_mapped}"
      }
      identity {
        env  = true
        file = true
      }
      identity {
        name = "other"
        aud  = ["a"]
        ttl  = "1h"
        env  = true
        file = true
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "env | grep -E '^(NOMAD|MY)_' | sed 's/=eyJ.*/=<token>/'; ls secrets/nomad*"]
      }
      resources { memory = 32 }
    }
  }

  group "deprecated" {
    restart { attempts = 0 }
    task "one" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "env | grep -E '^(NOMAD|MY)_' | sed 's/=eyJ.*/=<token>/'"]
      }
      resources {
        network {
          port "http" { static = 8103 }
        }
      }
    }
    task "two" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "env | grep -E '^(NOMAD|MY)_' | sed 's/=eyJ.*/=<token>/'"]
      }
      resources {
        network {
          port "http" { static = 8104 }
        }
      }
    }
  }
}
