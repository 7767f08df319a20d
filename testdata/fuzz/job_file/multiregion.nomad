job "web" {
  multiregion {
    strategy {
      max_parallel = 1
      on_failure   = "fail_local"
    }
    region "west" {
      count       = 2
      datacenters = ["w1"]
      meta { a = "b" }
    }
    region "east" { node_pool = "gpu" }
  }
  group "g" {
    count = 0
    task "t" {
      driver = "exec"
      config { command = "true" }
    }
  }
}
