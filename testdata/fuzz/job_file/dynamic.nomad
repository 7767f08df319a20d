variable "stage" {
  type    = string
  default = "test"

  validation {
    condition     = contains(["test", "live"], var.stage)
    error_message = "The stage must be test or live."
  }
}

locals {
  queues = { mail = 2, video = 4 }
}

job "workers" {
  dynamic "group" {
    for_each = local.queues
    labels   = [group.key]

    content {
      count = var.stage == "live" ? group.value : 1

      task "worker" {
        driver = "raw_exec"

        config {
          command = "/usr/local/bin/worker"
          args    = [upper(group.key), "${NOMAD_ALLOC_INDEX}"]
        }
      }
    }
  }
}
