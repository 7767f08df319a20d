# Template destinations, options and variables.
job "templates" {
  type = "batch"
  reschedule { attempts = 0 }

  group "files" {
    restart { attempts = 0 }
    task "print" {
      driver = "raw_exec"
      template {
        data        = "{{ with nomadVar `nomad/jobs/templates` }}{{ range $k, $v := . }}{{ $k }} is {{ $v }}; {{ end }}{{ end }}"
        destination = "/local/variable.txt"
      }
      template {
        data        = "{{ nomadVarExists `nomad/jobs/templates/files` }} {{ range nomadVarList `nomad/jobs` }}{{ .Path }}{{ end }}"
        destination = "local/${NOMAD_TASK_NAME}.txt"
      }
      template {
        data            = "{{ kept }} [[ env `NOMAD_ALLOC_INDEX` ]]"
        destination     = "top.txt"
        left_delimiter  = "[["
        right_delimiter = "]]"
        perms           = "755"
      }
      template {
        data        = "{{ with nomadVar (printf `nomad/jobs/%s` (env `NOMAD_JOB_ID`)) }}{{ .user.Value | toUpper }} {{ .Keys }} {{ .absent }}{{ end }}\n"
        destination = "${NOMAD_ALLOC_DIR}/shared.txt"
      }
      template {
        data        = "{{ with nomadVar `nomad/jobs/templates` }}MY_PASSWORD={{ .password | toJSON }}{{ end }}"
        destination = "secrets/env"
        env         = true
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "tail local/*.txt top.txt ../alloc/shared.txt; stat -c '%a' top.txt; env | grep ^MY_"]
      }
      resources { memory = 32 }
    }
  }

  group "missing-key" {
    restart { attempts = 0 }
    task "fail" {
      driver = "raw_exec"
      template {
        data                 = "{{ with nomadVar `nomad/jobs/templates` }}{{ .absent }}{{ end }}"
        destination          = "local/a"
        error_on_missing_key = true
      }
      config {
        command = "/bin/sh"
        args    = ["-c", "true"]
      }
      resources { memory = 32 }
    }
  }
}
