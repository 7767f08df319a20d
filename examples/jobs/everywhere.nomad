# A system job. It runs one sandboxed allocation on every node that supports the
# exec driver, including nodes that join later.
#
#   jaco job run everywhere.nomad

job "load" {
  type = "system"

  task "load" {
    driver = "exec"

    config {
      command = "/bin/sh"
      args    = ["-c", "trap exit INT; while cat /proc/loadavg; do sleep 60 & wait; done"]
    }

    resources {
      cpu    = 20
      memory = 16
    }
  }
}
