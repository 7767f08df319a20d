# The job of check_networks.py. Its deployment succeeds only if all checks pass.

variable "image" {}

job "networks" {
  update {
    min_healthy_time  = "1s"
    healthy_deadline  = "90s"
    progress_deadline = "100s"
  }

  group "mapped" {
    count = 3

    network {
      port "http" { to = 80 }
      port "private" {
        to           = 80
        host_network = "local"
      }
    }

    task "web" {
      driver       = "docker"
      kill_timeout = "1s"

      config {
        image              = var.image
        ports              = ["http", "private"]
        dns_search_domains = ["service.consul"]
      }

      dynamic "service" {
        for_each = { public = "http", private = "private" }
        content {
          name = service.key
          port = service.value
          tags = ["slot${NOMAD_ALLOC_INDEX}"]
          check {
            type     = "tcp"
            interval = "2s"
            timeout  = "2s"
          }
        }
      }

      service {
        name         = "inner-${NOMAD_ALLOC_INDEX}"
        port         = "http"
        address_mode = "driver"
        check {
          type         = "tcp"
          address_mode = "driver"
          interval     = "2s"
          timeout      = "2s"
        }
        check {
          name     = "inside"
          type     = "script"
          command  = "/bin/sh"
          args     = ["-ec", "wget -qO- http://slot${NOMAD_ALLOC_INDEX}.public:${NOMAD_HOST_PORT_http}/passwd; nslookup -type=srv _public._tcp.service.jaco | grep ${NOMAD_HOST_PORT_http}"]
          interval = "2s"
          timeout  = "10s"
        }
      }
    }
  }

  group "grpc" {
    network {
      mode     = "bridge"
      hostname = "health"
      port "grpc" { to = 50 }
    }

    service {
      name = "grpc"
      port = "grpc"
      check {
        type         = "grpc"
        grpc_service = "cart"
        interval     = "2s"
        timeout      = "2s"
      }
      check {
        name     = "inside"
        type     = "script"
        task     = "server"
        command  = "/bin/sh"
        args     = ["-ec", "getent hosts public.service.dc1.consul; test $(hostname) = health"]
        interval = "2s"
        timeout  = "10s"
      }
    }

    task "server" {
      driver = "exec"

      config {
        command = "/usr/bin/python3"
        args = ["-c", <<-EOF
          import concurrent.futures, grpc
          check = grpc.unary_unary_rpc_method_handler(
              lambda request, _: bytes([8, 1 if b'cart' in request else 2]))
          server = grpc.server(concurrent.futures.ThreadPoolExecutor(), [
              grpc.method_handlers_generic_handler('grpc.health.v1.Health', {'Check': check})])
          server.add_insecure_port('0.0.0.0:${NOMAD_PORT_grpc}')
          server.start()
          server.wait_for_termination()
          EOF
        ]
      }
    }
  }

  group "host" {
    task "web" {
      driver       = "podman"
      kill_timeout = "1s"

      config {
        image        = var.image
        network_mode = "host"
      }

      service {
        name = "host"
        check {
          name     = "inside"
          type     = "script"
          command  = "/bin/nslookup"
          args     = ["-type=a", "public.service.consul"]
          interval = "2s"
          timeout  = "10s"
        }
        # The node's own server is a convenient HTTPS endpoint.
        check {
          type            = "http"
          protocol        = "https"
          tls_skip_verify = true
          address_mode    = "driver"
          port            = 7000
          path            = "/"
          interval        = "2s"
          timeout         = "2s"
        }
      }
    }
  }

  group "none" {
    network {
      mode = "none"
      dns { servers = ["192.0.2.53"] }
    }

    task "web" {
      driver       = "docker"
      kill_timeout = "1s"

      config { image = var.image }

      service {
        name = "none"
        check {
          name     = "inside"
          type     = "script"
          command  = "/bin/sh"
          args     = ["-ec", "wget -qO- http://127.0.0.1/resolv.conf | grep 192.0.2.53; ! grep eth0 /proc/net/dev"]
          interval = "2s"
          timeout  = "10s"
        }
      }
    }
  }
}
