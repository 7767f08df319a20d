# A parameterized job. Each dispatch creates a child job, which counts the words
# in its payload.
#
#   jaco job run count.nomad
#   jaco job dispatch count letter.txt

job "count" {
  type = "batch"

  parameterized {
    payload = "required"
  }

  task "count" {
    driver = "raw_exec"

    dispatch_payload {
      file = "input"
    }

    config {
      command = "wc"
      args    = ["-w", "${NOMAD_TASK_DIR}/input"]
    }
  }
}
