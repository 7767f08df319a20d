# A service that is updated without an outage. After a change, one canary must
# pass its health check, and then the allocations are replaced one at a time. If
# the update fails, the job reverts to the last stable version.
#
#   jaco job run canary.nomad
#   jaco job run canary.nomad --var motto=Closed
#   jaco kv put site/footer "Since 1897"

variable "motto" {
  default = "Open"
}

job "site" {
  update {
    canary           = 1
    auto_promote     = true
    auto_revert      = true
    min_healthy_time = "3s"
  }

  group "site" {
    count = 2

    network {
      port "http" {}
    }

    service {
      name = "site"
      port = "http"

      check {
        type     = "http"
        path     = "/"
        interval = "2s"
      }
    }

    task "server" {
      driver = "raw_exec"

      config {
        command = "python3"
        args    = ["-m", "http.server", "-d", "local", "${NOMAD_PORT_http}"]
      }

      template {
        destination = "local/index.html"
        change_mode = "noop"
        data        = <<-EOF
          ${var.motto}
          {{ keyOrDefault "site/footer" "" }}
        EOF
      }
    }
  }
}
