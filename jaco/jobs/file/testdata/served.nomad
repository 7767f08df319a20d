// Uses the keys for placement, deployments, services and templates. served.json
// is what Nomad's CLI sends for this file (nomad job run -output).

job "shop" {
  meta {
    rebalance = "true"
    zone      = "east"
  }

  constraint {
    distinct_property = "${meta.rack}"
    value             = "2"
  }

  affinity {
    attribute = "${attr.kernel.version}"
    version   = ">= 6.1"
  }

  spread {
    attribute = "${node.datacenter}"
    target "dc1" { percent = 70 }
  }

  update {
    canary           = 2
    auto_revert      = true
    healthy_deadline = "1m"
  }

  group "front" {
    update {
      auto_promote      = true
      health_check      = "manual"
      progress_deadline = "2m"
    }

    migrate { health_check = "task_states" }

    network {
      port "http" {}
      port "admin" {}
    }

    spread {
      attribute = "${meta.rack}"
      weight    = 10
    }

    service {
      port        = "http"
      task        = "server"
      address     = "${meta.public}"
      tags        = ["b", "a"]
      canary_tags = ["new"]

      check_restart { limit = 3 }

      check {
        type     = "http"
        port     = "admin"
        path     = "/ready"
        method   = "post"
        body     = "{}"
        interval = "3s"
        timeout  = "1s"
        header { Accept = ["text/plain", "text/html"] }
        check_restart { grace = "9s" }
      }

      check { type = "tcp" }
    }

    task "server" {
      driver = "exec"
      config { image = "oci:/srv/images/shop" }
      env { DB = "${service.shop-db}" }

      affinity {
        attribute = "${node.class}"
        regexp    = "^slow"
        weight    = -20
      }

      service {
        name     = "${BASE}-${NOMAD_META_zone}"
        provider = "nomad"

        check {
          name    = "alive"
          type    = "script"
          command = "/bin/test"
          args    = ["-e", "/run/up"]
        }
      }

      template {
        destination = "${NOMAD_TASK_DIR}/shop.conf"
        change_mode = "signal"
        perms       = "600"
        splay       = "1s"
        data        = <<-EOF
          motto = "{{ key "shop/motto" }}\n"
            home = $${HOME}
        EOF
      }

      template {
        destination = "secrets/env"
        data        = "A=b"
        env         = true
      }
    }
  }
}
