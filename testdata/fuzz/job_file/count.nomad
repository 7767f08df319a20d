# A parameterized job: each dispatch makes a child, which counts the words of its
# payload.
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
