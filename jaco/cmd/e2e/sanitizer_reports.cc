// Makes the sanitizers write their reports to files, which `tools/check asan`
// looks for. Otherwise a test can miss a report: an agent is restarted after a
// crash, a command may be expected to fail, and supervisors and copy workers
// have neither a standard error nor the test's environment variables.

// NOLINTNEXTLINE(bugprone-reserved-identifier): the sanitizer's name.
extern "C" const char* __asan_default_options() {
  // Failed checks and the assertions of libstdc++ end in abort().
  return "log_path=/tmp/jaco-sanitizer-report:handle_abort=1";
}
