# containers.json is the output of `nomad job run -output` for this file,
# without indentation.
job "shop" {
  namespace = "team"
  region    = "north"
  node_pool = "fast"

  vault {
    role                   = "shop"
    namespace              = "a"
    change_mode            = "signal"
    change_signal          = "SIGUSR1"
    allow_token_expiration = true
  }

  group "web" {
    scaling {
      min     = 2
      max     = 5
      enabled = false
      policy {
        cooldown = "1m"
        check "load" {
          target = 0.3
        }
      }
    }
    network {
      mode     = "bridge"
      hostname = "web"
      dns {
        servers  = ["192.0.2.1"]
        searches = ["example"]
        options  = ["ndots:2"]
      }
      port "http" {
        to           = 80
        host_network = "public"
      }
    }
    ephemeral_disk {
      sticky  = true
      migrate = true
    }
    volume "data" {
      type            = "host"
      source          = "shop"
      sticky          = true
      access_mode     = "single-node-single-writer"
      attachment_mode = "file-system"
    }
    volume "certs" {
      type      = "host"
      source    = "certs"
      read_only = true
      per_alloc = true
    }
    service {
      name         = "${JOB}-${NOMAD_ALLOC_INDEX}"
      port         = "http"
      address_mode = "alloc"
      on_update    = "ignore"
      meta { a = "1" }
      canary_meta { a = "2" }
      check {
        type                     = "grpc"
        interval                 = "5s"
        timeout                  = "1s"
        grpc_service             = "shop"
        grpc_use_tls             = true
        tls_skip_verify          = true
        tls_server_name          = "shop.example"
        address_mode             = "alloc"
        initial_status           = "passing"
        success_before_passing   = 2
        failures_before_critical = 3
      }
    }

    task "server" {
      driver = "docker"
      config {
        image              = "shop:1"
        image_pull_timeout = "90s"
        force_pull         = true
        load               = "shop.tar"
        auth_soft_fail     = true
        auth {
          username = "ann"
          password = "sesame"
        }
        entrypoint         = ["/bin/sh", "-c"]
        init               = true
        interactive        = true
        tty                = true
        labels             = { tier = "web" }
        readonly_rootfs    = true
        shm_size           = 4096
        cpu_hard_limit     = true
        memory_hard_limit  = 900
        pids_limit         = 50
        network_mode       = "bridge"
        ports              = ["http"]
        hostname           = "server"
        extra_hosts        = ["db:192.0.2.2"]
        dns_servers        = ["192.0.2.3"]
        dns_search_domains = ["test"]
        dns_options        = ["rotate"]
        privileged         = true
        cap_add            = ["net_admin", "CAP_CHOWN"]
        cap_drop           = ["all"]
        group_add          = ["audio"]
        security_opt       = ["no-new-privileges"]
        ipc_mode           = "host"
        pid_mode           = "host"
        uts_mode           = "host"
        sysctl             = { "net.core.somaxconn" = "512" }
        ulimit { nofile = "64:128" }
        devices = [{ host_path = "/dev/fuse" }]
        volumes = ["./local/conf:/etc/shop:ro", "/srv:/srv:rslave"]
        mount {
          source = "cache"
          target = "/cache"
          volume_options { no_copy = true }
        }
        mounts = [{
          type          = "tmpfs"
          target        = "/run"
          tmpfs_options = { size = 10737418240, mode = 448 }
        }]
      }
      resources {
        cores      = 2
        memory_max = 800
        secrets    = 4
      }
      restart { render_templates = true }
      volume_mount {
        volume           = "data"
        destination      = "/data"
        read_only        = true
        propagation_mode = "host-to-task"
      }
      artifact {
        source      = "https://files.example/conf.tpl"
        destination = "${NOMAD_TASK_DIR}/conf.tpl"
        mode        = "file"
        chown       = true
        insecure    = true
        options { archive = false }
        headers { Accept = "text/plain" }
      }
      template {
        source               = "local/conf.tpl"
        destination          = "${NOMAD_ALLOC_DIR}/conf"
        left_delimiter       = "[["
        right_delimiter      = "]]"
        uid                  = 0
        gid                  = 7
        error_on_missing_key = true
        once                 = true
        change_mode          = "script"
        change_script {
          command       = "/bin/reload"
          args          = ["now"]
          fail_on_error = true
        }
        wait {
          min = "1s"
          max = "3s"
        }
      }
      identity {
        name          = "cloud"
        aud           = ["cloud.example"]
        file          = true
        filepath      = "secrets/cloud"
        ttl           = "1h"
        change_mode   = "signal"
        change_signal = "SIGHUP"
      }
      identity { env = true }
      action "flush" {
        command = "/bin/flush"
        args    = ["all"]
      }
    }

    task "proxy" {
      driver = "podman"
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }
      vault { disable_file = true }
      config {
        image       = "docker://proxy"
        entrypoint  = "/proxy"
        working_dir = "/"
        shm_size    = "1m"
        devices     = ["/dev/a:/dev/b:r", "/dev/c:rw"]
        tmpfs       = ["/tmp:size=2k"]
        port_map { admin = 81 }
      }
      resources {
        network {
          port "admin" { static = 8081 }
        }
      }
    }
  }
}
