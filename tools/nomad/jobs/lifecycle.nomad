# The order of lifecycle tasks, and what their failures do.
job "lifecycle" {
  type = "batch"
  reschedule { attempts = 0 }

  group "order" {
    restart { attempts = 0 }
    task "before" {
      driver = "raw_exec"
      lifecycle {
        hook = "prestart"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "echo before >>../alloc/order"]
      }
      resources { memory = 32 }
    }
    task "sidecar" {
      driver = "raw_exec"
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "exec sleep 600"]
      }
      resources { memory = 32 }
    }
    task "main" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "until grep -q during ../alloc/order; do sleep 0.2; done; echo main >>../alloc/order"]
      }
      resources { memory = 32 }
    }
    task "during" {
      driver = "raw_exec"
      lifecycle {
        hook = "poststart"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "echo during >>../alloc/order"]
      }
      resources { memory = 32 }
    }
    task "after" {
      driver = "raw_exec"
      lifecycle {
        hook = "poststop"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "cat ../alloc/order"]
      }
      resources { memory = 32 }
    }
  }

  group "prestart-fails" {
    restart { attempts = 0 }
    task "before" {
      driver = "raw_exec"
      lifecycle {
        hook = "prestart"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "exit 1"]
      }
      resources { memory = 32 }
    }
    task "main" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "true"]
      }
      resources { memory = 32 }
    }
    task "after" {
      driver = "raw_exec"
      lifecycle {
        hook = "poststop"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "echo after"]
      }
      resources { memory = 32 }
    }
  }

  group "poststop-fails" {
    restart { attempts = 0 }
    task "main" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "true"]
      }
      resources { memory = 32 }
    }
    task "after" {
      driver = "raw_exec"
      lifecycle {
        hook = "poststop"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "exit 1"]
      }
      resources { memory = 32 }
    }
  }

  group "restarts" {
    restart { attempts = 0 }
    task "main" {
      driver = "raw_exec"
      restart {
        attempts = 1
        delay    = "1s"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "echo run; exit 2"]
      }
      resources { memory = 32 }
    }
    task "after" {
      driver = "raw_exec"
      lifecycle {
        hook = "poststop"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "echo after"]
      }
      resources { memory = 32 }
    }
  }
}
