# A periodic job. Each night it launches a child job, which runs once.
#
#   jaco job run nightly.nomad

job "nightly" {
  type = "batch"

  periodic {
    cron             = "30 2 * * *"
    time_zone        = "Europe/Oslo"
    prohibit_overlap = true
  }

  task "report" {
    driver = "raw_exec"

    config {
      command = "/bin/df"
      args    = ["-h"]
    }
  }
}
