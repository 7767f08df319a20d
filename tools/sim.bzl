"""Fault-injection suites: simulated worlds as tests of Bazel's.

    load("@jaco//tools:sim.bzl", "jaco_sim_test")

    jaco_sim_test(
        name = "bank_test",
        srcs = ["bank_sim.cc"],
        deps = [":bank"],
        seeds = 1000,
        shard_count = 4,
    )

docs/manual/simulator/start.md shows what is in bank_sim.cc.
"""

load("@rules_cc//cc:defs.bzl", "cc_binary")
load("//tools:jaco.bzl", "JACO_COPTS")

def _setting(name, value):
    """An option as `--set` takes it."""
    if type(value) == "bool":
        value = "true" if value else "false"
    return "--set=%s=%s" % (name, value)

def jaco_sim_test(
        name,
        srcs = [],
        deps = [],
        seeds = 100,
        first_seed = 1,
        options = {},
        finds = None,
        system = None,
        copts = [],
        size = "medium",
        **kwargs):
    """A test that runs many seeds, and a program for those that fail.

    The program of bank_test is bank_sim; it has all commands of jaco-sim: hunt
    for more seeds, run one again with its trace, make it small, look at it.

    Args:
      name: of the test.
      srcs: sources, one of which defines jaco::sim::MakeSubject(), declared in
        jaco/sim/make_subject.h: it says what is simulated. None: clusters of
        jaco's own server.
      deps: of srcs.
      seeds: how many.
      first_seed: the others follow.
      options: of all worlds, instead of what the seed draws: {"servers": 5,
        "crash": "500ms/2s", "partition": "off"}. `bank_sim run --seed 1
        --set x=1` lists all names.
      finds: for a mistake that is made on purpose: the rule that some seed has
        to break, or "safety", "liveness" or "crash". The test fails when none
        does.
      system: a system file in this package, whose unmodified programs are
        simulated instead of srcs. List the files that it mounts in `data`.
      copts: added to the flags for srcs.
      size: as in cc_test.
      **kwargs: handed on to the test, as shard_count, tags and timeout.
    """
    if finds and kwargs.get("shard_count", 1) > 1:
        fail("%s: with `finds` there can be one shard only" % name)
    program = (name[:-len("_test")] if name.endswith("_test") else name) + "_sim"
    called = "bazel run //%s:%s --" % (native.package_name(), program)
    flags = []
    if system:
        if srcs or deps:
            fail("%s: a test with `system` has no srcs or deps" % name)
        native.alias(name = program, actual = Label("//jaco/cmd/sim/system:system_sim"))
        flags = ["--system=$(rootpath %s)" % system]
        called += " --system $(rootpath %s)" % system
        kwargs["data"] = depset(kwargs.get("data", []) + [system]).to_list()
    else:
        if not srcs and not deps:
            deps = [Label("//jaco/cmd/sim:cluster_subject")]
        cc_binary(
            name = program,
            testonly = True,
            srcs = srcs,
            copts = JACO_COPTS + copts,
            deps = deps + [Label("//jaco/cmd/sim:subject_main")],
            tags = kwargs.get("tags"),
            target_compatible_with = kwargs.get("target_compatible_with"),
        )
    native.sh_test(
        name = name,
        size = size,
        srcs = [":" + program],
        args = [
            "test",
            "--first=%d" % first_seed,
            "--seeds=%d" % seeds,
            "'--called=%s'" % called,
        ] + flags + (["'--finds=%s'" % finds] if finds else []) +
               [_setting(option, value) for option, value in options.items()],
        **kwargs
    )
