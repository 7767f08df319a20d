# The containers that tools/mixed runs on every node. Every release since 0.3.0
# must accept this file.
variable "image" {}

job "options" {
  type = "system"

  group "g" {
    network {
      mode = "bridge"
      port "http" { to = 8080 }
    }
    restart {
      attempts = 5
      delay    = "100ms"
    }
    service {
      name     = "options"
      port     = "http"
      provider = "nomad"
      check {
        name     = "http"
        type     = "http"
        path     = "/healthy"
        interval = "2s"
        timeout  = "20s"
      }
      check {
        name     = "script"
        type     = "script"
        task     = "confined"
        command  = "sh"
        args     = ["-c", "test -e /data/healthy"]
        interval = "2s"
        timeout  = "20s"
      }
    }

    task "confined" {
      driver       = "docker"
      user         = "1234:2345"
      kill_signal  = "SIGUSR2"
      kill_timeout = "30s"
      env { MOTTO = "two\nlines" }
      config {
        image              = var.image
        entrypoint         = ["sh"]
        command            = "/task.sh"
        args               = ["serve", "", "two words"]
        work_dir           = "/data"
        init               = true
        readonly_rootfs    = true
        labels             = { tier = "front" }
        extra_hosts        = ["peer:192.0.2.7"]
        cap_drop           = ["all"]
        cap_add            = ["chown", "kill"]
        group_add          = ["3456"]
        security_opt       = ["no-new-privileges"]
        sysctl             = { "kernel.msgmax" = "4321" }
        ulimit             = { nofile = "321:654" }
        shm_size           = 3145728
        pids_limit         = 77
        oom_score_adj      = 432
        cpu_limit_millis   = 900
        memory_hard_limit  = 96
        memory_reservation = "40m"
        memory_swap        = "128m"
        volumes            = ["local/motto:/motto:ro"]
        mount {
          type   = "volume"
          source = "options"
          target = "/data"
          volume_options { owned_by_user = true }
        }
        mount {
          type   = "tmpfs"
          target = "/scratch"
          tmpfs_options { size = 2097152 }
        }
        post_start {
          command = ["sh", "-c", "echo $HOOK >>/data/hooks"]
          env     = { HOOK = "post_start" }
        }
        pre_stop { command = ["sh", "-c", "echo pre_stop >>/data/hooks"] }
      }
      template {
        data          = "{{ with nomadVar \"nomad/jobs/options\" }}{{ .motto }}{{ end }}"
        destination   = "local/motto"
        change_mode   = "signal"
        change_signal = "SIGHUP"
        splay         = "0s"
      }
      template {
        data        = "{{ with nomadVar \"nomad/jobs/options\" }}{{ .motto }}{{ end }}"
        destination = "secrets/motto"
        change_mode = "noop"
      }
      # A new agent must not mistake this template for a changed one.
      template {
        data        = "PIN={{ with nomadVar \"nomad/jobs/options\" }}{{ .pin }}{{ end }}"
        destination = "secrets/env"
        env         = true
        splay       = "0s"
      }
      resources {
        cpu    = 50
        memory = 32
      }
    }

    task "trusted" {
      driver      = "podman"
      kill_signal = "SIGUSR2"
      config {
        image              = var.image
        args               = ["sh", "/task.sh"]
        tty                = true
        interactive        = true
        network_mode       = "none"
        hostname           = "trusted"
        dns_servers        = ["192.0.2.53"]
        dns_search_domains = ["shop.test"]
        dns_options        = ["ndots:3"]
        cap_add            = ["net_admin"]
        security_opt       = ["seccomp=unconfined"]
        devices            = ["/dev/zero:/dev/card:r"]
        volumes            = ["/bin/busybox:/from-node:ro"]
        tmpfs              = ["/scratch"]
      }
      resources {
        cpu        = 50
        memory     = 32
        memory_max = 64
      }
    }

    task "sandboxed" {
      driver      = "exec"
      kill_signal = "SIGUSR2"
      config {
        image   = var.image
        command = "sh"
        args    = ["/task.sh"]
      }
      resources {
        cpu    = 50
        memory = 64
      }
    }
  }
}
