# PostgreSQL on a volume, a migration, and two web servers behind Traefik.
# tools/containers/check_shop.py builds the images and runs this job on three
# servers. On your own cluster, store the secrets first:
#
#   jaco var put nomad/jobs/shop password=@password.txt
#   jaco var put nomad/jobs/shop/proxy token=@token.txt ca=@ca.crt
#   jaco job run shop.nomad --var registry=registry.example.com
#
# The token must be allowed to read jobs, and ca.crt is the cluster's CA.

variable "registry" {
  default = "localhost:5000"
}

variable "release" {
  default = "1"
}

locals {
  database_env = <<-EOF
    PGHOST=db.service.consul
    PGUSER=postgres
    PGPASSWORD={{ with nomadVar "nomad/jobs/shop" }}{{ .password.Value | toJSON }}{{ end }}
  EOF
}

job "shop" {
  update {
    max_parallel      = 1
    min_healthy_time  = "2s"
    healthy_deadline  = "2m"
    progress_deadline = "3m"
    auto_revert       = true
  }

  group "db" {
    network {
      port "db" {
        static = 5432
      }
    }

    service {
      name = "db"
      port = "db"

      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }

    task "postgres" {
      driver       = "docker"
      kill_timeout = "30s"

      config {
        image = "${var.registry}/postgres:${var.release}"
        ports = ["db"]

        # The volume is created on first use, and keeps the group on that node.
        mount {
          type   = "volume"
          source = "shop-db"
          target = "/var/lib/postgresql/data"
        }
      }

      template {
        destination = "secrets/db.env"
        env         = true
        data        = <<-EOF
          POSTGRES_PASSWORD={{ with nomadVar "nomad/jobs/shop" }}{{ .password.Value | toJSON }}{{ end }}
        EOF
      }

      resources {
        cpu    = 500
        memory = 512
      }
    }
  }

  group "web" {
    count          = 2
    shutdown_delay = "5s"

    network {
      mode = "bridge"

      port "http" {
        to = 8080
      }
    }

    service {
      name = "web"
      port = "http"
      tags = [
        "traefik.enable=true",
        "traefik.http.routers.shop.rule=PathPrefix(`/`)",
      ]

      check {
        type     = "http"
        path     = "/"
        interval = "2s"
        timeout  = "2s"
      }
    }

    task "migrate" {
      driver = "docker"

      lifecycle {
        hook = "prestart"
      }

      config {
        image   = "${var.registry}/shop:${var.release}"
        command = "sh"
        args    = ["-c", "until pg_isready; do sleep 1; done; psql -1 -v ON_ERROR_STOP=1 -f /schema.sql"]
        volumes = ["local/schema.sql:/schema.sql:ro"]
      }

      template {
        destination = "local/schema.sql"
        data        = <<-EOF
          SELECT pg_advisory_xact_lock(1);
          CREATE TABLE IF NOT EXISTS orders (item text PRIMARY KEY);
        EOF
      }

      template {
        destination = "secrets/db.env"
        env         = true
        data        = local.database_env
      }
    }

    task "server" {
      driver = "docker"

      config {
        image = "${var.registry}/shop:${var.release}"
        init  = true
      }

      template {
        destination = "secrets/db.env"
        env         = true
        data        = local.database_env
      }
    }
  }

  group "proxy" {
    network {
      port "http" {
        static = 80
      }
    }

    service {
      name = "proxy"
      port = "http"

      check {
        type     = "http"
        path     = "/ping"
        interval = "2s"
        timeout  = "2s"
      }
    }

    task "traefik" {
      driver = "docker"

      config {
        image        = "${var.registry}/traefik:3"
        network_mode = "host"
        volumes      = ["secrets/traefik.yml:/etc/traefik/traefik.yml"]
      }

      # The address assumes that the proxy's node is also a server.
      template {
        destination = "secrets/traefik.yml"
        data        = <<-EOF
          global:
            checkNewVersion: false
          entryPoints:
            web:
              address: ":{{ env "NOMAD_PORT_http" }}"
          ping:
            entryPoint: web
          providers:
            providersThrottleDuration: 100ms
            consulCatalog:
              exposedByDefault: false
              watch: true
              endpoint:
                scheme: https
                address: {{ env "attr.unique.network.ip-address" }}:7000
                {{- with nomadVar "nomad/jobs/shop/proxy" }}
                token: {{ .token }}
                {{- end }}
                tls:
                  ca: /local/ca.crt
        EOF
      }

      template {
        destination = "local/ca.crt"
        data        = "{{ with nomadVar \"nomad/jobs/shop/proxy\" }}{{ .ca }}{{ end }}"
      }

      # Traefik generates a certificate for each change of its routes, and keeps
      # the old routes meanwhile. That must end within the shutdown_delay of "web".
      resources {
        cpu = 1000
      }
    }
  }
}
