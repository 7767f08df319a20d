# Downloads from the server that check_jobs.py runs.
job "artifacts" {
  type = "batch"
  reschedule { attempts = 0 }

  group "good" {
    restart { attempts = 0 }
    task "print" {
      driver = "raw_exec"
      artifact {
        source = "http://127.0.0.1:8099/tree/plain.txt?checksum=md5:5839145a19c13f3ffb0a3b9527e0a912"
      }
      artifact {
        source      = "http://127.0.0.1:8099/tree.tar.gz"
        destination = "/local/tar"
      }
      artifact {
        source      = "http://127.0.0.1:8099/tree.zip//inner"
        destination = "${NOMAD_ALLOC_DIR}/data"
      }
      artifact {
        source      = "http://127.0.0.1:8099/tree.zip?archive=false"
        mode        = "file"
        destination = "local/packed"
      }
      artifact {
        source = "http://127.0.0.1:8099/tree/inner/name.tpl"
        mode   = "file"
      }
      template {
        source      = "local/tar/inner/name.tpl"
        destination = "local/name"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "find local ../alloc/data -type f | LC_ALL=C sort; cat local/name"]
      }
      resources { memory = 32 }
    }
  }

  group "checksum" {
    restart { attempts = 0 }
    task "fail" {
      driver = "raw_exec"
      artifact {
        source = "http://127.0.0.1:8099/tree/plain.txt?checksum=md5:d41d8cd98f00b204e9800998ecf8427e"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "true"]
      }
      resources { memory = 32 }
    }
  }

  group "missing" {
    restart { attempts = 0 }
    task "fail" {
      driver = "raw_exec"
      artifact {
        source = "http://127.0.0.1:8099/absent"
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "true"]
      }
      resources { memory = 32 }
    }
  }
}
