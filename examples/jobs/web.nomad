# A service with two allocations, each with its own port. They run until the job
# is stopped, and each writes a line to its log every five seconds.
#
#   jaco job run web.nomad

job "web" {
  group "web" {
    count = 2

    network {
      port "http" {}
    }

    task "server" {
      driver = "raw_exec"

      # Replace this loop with a real server that listens on the port.
      config {
        command = "/bin/sh"
        args = ["-c", <<-EOF
          trap exit INT
          while true; do
            echo "$NOMAD_ALLOC_NAME has the port $NOMAD_PORT_http"
            sleep 5 & wait
          done
          EOF
        ]
      }

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
