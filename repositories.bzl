"""External repositories that jaco builds with, for its own WORKSPACE and others.

    load("@jaco//:repositories.bzl", "jaco_repositories")

    jaco_repositories()

All come from Debian packages (tools/install-deps lists them), so nothing is
downloaded. MODULE.bazel does the same for Bazel 8.
"""

load("//third_party/repositories:system.bzl", "stub_repository", "system_facts", "system_rules_cc")

_LOCAL = {
    "bazel_skylib": "/usr/share/bazel/tools/skylib",
    "platforms": "/usr/share/bazel/platforms",
    "rules_java": "/usr/share/bazel/rules/java",
    "rules_proto": "/usr/share/bazel/rules/proto",
}

# The web UI's libraries; see //third_party/web.
_WEB = {
    "dygraphs": "/usr/share/javascript/dygraphs",
    "xterm": "/usr/share/nodejs",
}

def jaco_repositories():
    """Defines the repositories that the workspace does not have yet."""
    if not native.existing_rule("rules_cc"):
        system_rules_cc(name = "rules_cc")
    for name, path in _LOCAL.items():
        if not native.existing_rule(name):
            native.local_repository(name = name, path = path)
    for name, path in _WEB.items():
        if not native.existing_rule("debian_" + name):
            native.new_local_repository(
                name = "debian_" + name,
                path = path,
                build_file = str(Label("//third_party/repositories:%s.BUILD" % name)),
            )
    if not native.existing_rule("jaco_system"):
        system_facts(name = "jaco_system")

    # Every test depends on the coverage tools, though we never run them.
    if not native.existing_rule("remote_coverage_tools"):
        stub_repository(
            name = "remote_coverage_tools",
            filegroups = [
                "coverage_report_generator",
                "lcov_merger",
            ],
        )
