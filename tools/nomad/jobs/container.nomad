# Only the stored job is compared, because Nomad would need a Docker daemon.
job "container" {
  datacenters = ["nowhere"]
  update {
    canary      = 1
    auto_revert = true
  }

  group "web" {
    scaling {
      min = 2
      max = 4
    }
    network {
      mode = "bridge"
      dns { servers = ["192.0.2.1"] }
      port "http" { to = 80 }
    }
    ephemeral_disk { sticky = true }
    volume "data" {
      type   = "host"
      source = "web"
    }
    service {
      provider = "nomad"
      port     = "http"
      meta { a = "b" }
      check {
        type      = "http"
        protocol  = "https"
        path      = "/"
        method    = "HEAD"
        interval  = "5s"
        timeout   = "1s"
        on_update = "ignore"
      }
    }
    task "server" {
      driver = "docker"
      config {
        image    = "web:1"
        ports    = ["http"]
        volumes  = ["local/conf:/etc/web:ro"]
        cap_drop = ["all"]
        ulimit { nofile = "64:128" }
        mount {
          type   = "tmpfs"
          target = "/run"
          tmpfs_options { size = 4096 }
        }
      }
      resources {
        cores      = 1
        memory_max = 500
      }
      volume_mount {
        volume      = "data"
        destination = "/data"
      }
      action "flush" { command = "/bin/flush" }
    }
  }
}
