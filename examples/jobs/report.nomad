# A batch job. It runs once, writes a few lines to its log, and exits.
#
#   jaco job run report.nomad

variable "title" {
  type    = string
  default = "Disk report"
}

job "report" {
  type = "batch"

  task "report" {
    driver = "raw_exec"

    config {
      command = "/bin/sh"
      args    = ["-c", "echo \"$TITLE\"; date; df -h ."]
    }

    env {
      TITLE = "${var.title} of ${node.unique.name}"
    }

    resources {
      cpu    = 50
      memory = 32
    }
  }
}
