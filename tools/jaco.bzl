"""What every C++ target of this repository has in common.

Folders below jaco/ mostly use the macros of folder.bzl, which build on these.
Targets are private unless they say otherwise. Each package below jaco/ that
uses one of these macros also gets a `layers_test`: its sources keep to the
layers that tools/layers.py lists.

    load("//tools:jaco.bzl", "jaco_cc_library", "jaco_cc_test")

    jaco_cc_library(
        name = "quorum",
        srcs = ["quorum.cc"],
        hdrs = ["quorum.h"],
        deps = ["//third_party/absl:span"],
    )

    jaco_cc_test(
        name = "quorum_test",
        srcs = ["quorum_test.cc"],
        deps = [":quorum"],
    )
"""

load("@jaco_system//:facts.bzl", "IS_DEBIAN_12")
load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library", "cc_test")
load("//tools:proto.bzl", "proto_sources")
load("//tools:together.bzl", "together")
load("//tools/prelude:layers.bzl", "prelude_of")

def _strictness():
    if not IS_DEBIAN_12:
        # Newer compilers bring warnings that CI does not see. Newer libraries
        # deprecate functions whose replacements Debian 12 lacks.
        return ["-Wno-deprecated-declarations"]

    # In a repository that uses this one, other flags may bring other warnings.
    return [] if Label("//tools:jaco.bzl").workspace_name else ["-Werror"]

# Servers of both architectures must compute the same state from the same log. By
# default, arm64 has an unsigned `char` and rounds a product and a sum only once.
_LIKE_X86_64 = select({
    str(Label("//tools:aarch64")): ["-fsigned-char", "-ffp-contract=off"],
    "//conditions:default": [],
})

# Debian's Abseil includes <ciso646>, which has a #warning in GCC 16.
LANGUAGE_COPTS = ["-std=c++23", "-Wno-cpp"]

# System headers are exempt: the compiler finds them in /usr/include.
JACO_COPTS = LANGUAGE_COPTS + [
    "-Wall",
    "-Wextra",
    "-Wnon-virtual-dtor",
    "-Woverloaded-virtual",
    "-Wimplicit-fallthrough",
    # Designated initialisers leave the other fields at their defaults.
    "-Wno-missing-field-initializers",
] + _strictness() + _LIKE_X86_64

_PRIVATE = ["//visibility:private"]

# The visibility of targets that the whole repository may use.
INTERNAL = ["//:__subpackages__"]

def _layers_test():
    package = native.package_name()
    if not package.startswith("jaco/") or native.existing_rule("layers_test"):
        return
    sources = native.glob(["**/*.cc", "**/*.h"], allow_empty = True)
    native.sh_test(
        name = "layers_test",
        size = "small",
        srcs = [Label("//tools:layers.py")],
        args = [package + "/" + source for source in sources],
        data = sources,
    )

def jaco_joined_library(name, copts = [], deps = [], uses_gtest = False, **kwargs):
    """Like jaco_cc_library, for `srcs` that the caller has passed to together()."""
    _layers_test()
    prelude = prelude_of(native.package_name(), uses_gtest)
    cc_library(
        name = name,
        copts = JACO_COPTS + prelude.copts + copts,
        deps = deps + prelude.deps,
        **kwargs
    )

def jaco_cc_library(name, srcs = [], visibility = _PRIVATE, **kwargs):
    """A cc_library with the warnings of this repository."""
    jaco_joined_library(
        name = name,
        srcs = together(name, srcs, only_optimised = True),
        visibility = visibility,
        **kwargs
    )

def jaco_cc_binary(name, srcs = [], copts = [], deps = [], visibility = _PRIVATE, **kwargs):
    """A cc_binary with the warnings of this repository."""
    _layers_test()
    prelude = prelude_of(native.package_name())
    cc_binary(
        name = name,
        srcs = together(name, srcs, only_optimised = True),
        copts = JACO_COPTS + prelude.copts + copts,
        visibility = visibility,
        deps = deps + prelude.deps,
        **kwargs
    )

def jaco_cc_test(name, copts = [], deps = [], size = "small", main = True, tags = [], long_cases = [], **kwargs):
    """A cc_test with GoogleTest, GoogleMock and their main().

    Args:
      name: as in cc_test.
      copts: added to the flags of this repository.
      deps: added to GoogleTest and GoogleMock.
      size: as in cc_test.
      main: whether GoogleMock's main() is linked; False when srcs has one.
      tags: as in cc_test.
      long_cases: patterns of the cases that take too long under sanitizers.
        tools/test runs these in a build without them.
      **kwargs: handed on to cc_test.
    """
    _layers_test()
    prelude = prelude_of(native.package_name(), uses_gtest = True)
    gtest = Label("//third_party:gtest_main") if main else Label("//third_party:gmock")
    tags = tags + ["long" if long_cases else "sanitized_only"]
    if long_cases != ["*"]:
        tags.append("sanitized")
    if long_cases:
        kwargs["env"] = select({
            str(Label("//tools:long_cases")): {"GTEST_FILTER": ":".join(long_cases)},
            str(Label("//tools:short_cases")): {"GTEST_FILTER": "-" + ":".join(long_cases)},
            "//conditions:default": {},
        })
    cc_test(
        name = name,
        copts = JACO_COPTS + prelude.copts + copts,
        # As with --dynamic_mode=off.
        linkstatic = True,
        size = size,
        tags = tags,
        deps = deps + [gtest] + prelude.deps,
        **kwargs
    )

def jaco_fuzz_target(name, srcs, deps, hdrs = [], test = True):
    """A parser of outside bytes under libFuzzer, and in every build under less.

    Args:
      name: ends with `_fuzz`; the binary for libFuzzer (built with
        --config=fuzz; tools/fuzz runs it). Its inputs to begin with are in
        testdata/fuzz/, in the directory of that name without `_fuzz`.
      srcs: with LLVMFuzzerTestOneInput.
      deps: of srcs.
      hdrs: for tests that depend on `name`_target.
      test: whether the folder's test binary must run the target over those
        inputs, damaged ones and random bytes.
    """
    if test and not native.existing_rule(name + "_cases"):
        fail("%s needs a source of that name, and a jaco_folder_test before it" % name)
    jaco_cc_library(
        name = name + "_target",
        testonly = True,
        srcs = srcs,
        hdrs = hdrs,
        # Nothing but main() of libFuzzer or of the test refers to it.
        alwayslink = True,
        deps = deps + [Label("//third_party/absl")],
    )
    jaco_cc_binary(
        name = name,
        testonly = True,
        linkopts = ["-fsanitize=fuzzer"],
        tags = ["manual"],
        deps = [":" + name + "_target"],
    )

def _cc_label(proto):
    return (proto if ":" in proto else proto + ":" + proto.split("/")[-1]) + "_cc"

def jaco_proto_library(name, srcs, deps = [], visibility = _PRIVATE, **kwargs):
    """The .proto files `name` and their C++ code, `name`_cc.

    Args:
      name: of the files with their imports; C++ targets depend on `name`_cc.
      srcs: .proto files; they import each other by their path from the root.
      deps: other jaco_proto_library targets (not their _cc).
      visibility: of both targets.
      **kwargs: handed on to both.
    """
    native.filegroup(
        name = name,
        srcs = srcs + deps,
        visibility = visibility,
        **kwargs
    )
    prelude = prelude_of("")
    stems = [source[:-len(".proto")] for source in srcs]
    headers = [stem + ".pb.h" for stem in stems]
    sources = [stem + ".pb.cc" for stem in stems]
    proto_sources(
        name = name + "_sources",
        srcs = srcs,
        outs = headers + sources,
        imports = ":" + name,
        visibility = _PRIVATE,
        **kwargs
    )
    cc_library(
        name = name + "_cc",
        # Coverage leaves out the files whose names have ".pb.".
        srcs = together(name + ".pb.cc", sources),
        hdrs = headers,
        copts = LANGUAGE_COPTS + _LIKE_X86_64 + prelude.copts,
        visibility = visibility,
        deps = [_cc_label(dep) for dep in deps] + prelude.deps + [Label("//third_party:protobuf")],
        **kwargs
    )
