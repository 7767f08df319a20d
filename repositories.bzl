"""External repositories that jaco builds with, for its own WORKSPACE and others.

    load("@jaco//:repositories.bzl", "jaco_repositories")

    jaco_repositories()

All come from Debian packages (tools/install-deps lists them), so nothing is
downloaded.
"""

load("//third_party/repositories:system.bzl", "stub_repository", "system_rules_cc")

_LOCAL = {
    "bazel_skylib": "/usr/share/bazel/tools/skylib",
    "platforms": "/usr/share/bazel/platforms",
    "rules_java": "/usr/share/bazel/rules/java",
    "rules_proto": "/usr/share/bazel/rules/proto",
}

# The web UI's libraries; see //third_party/web.
_WEB = {
    "debian_dygraphs": "/usr/share/javascript/dygraphs",
    "debian_xterm": "/usr/share/nodejs/xterm/lib",
}

# A recursive glob would fail, because dygraphs has a link to its own directory.
_WEB_BUILD = """
SCRIPTS = glob(["**/*.js" if "xterm" in repository_name() else "*.js"])

exports_files(glob(["*.css"]) + SCRIPTS)

filegroup(
    name = "scripts",
    srcs = SCRIPTS,
    visibility = ["//visibility:public"],
)
"""

def jaco_repositories():
    """Defines the repositories that the workspace does not have yet."""
    if not native.existing_rule("rules_cc"):
        system_rules_cc(name = "rules_cc")
    for name, path in _LOCAL.items():
        if not native.existing_rule(name):
            native.local_repository(name = name, path = path)
    for name, path in _WEB.items():
        if not native.existing_rule(name):
            native.new_local_repository(
                name = name,
                path = path,
                build_file_content = _WEB_BUILD,
            )

    # Every test depends on the coverage tools, though we never run them.
    if not native.existing_rule("remote_coverage_tools"):
        stub_repository(
            name = "remote_coverage_tools",
            filegroups = [
                "coverage_report_generator",
                "lcov_merger",
            ],
        )
