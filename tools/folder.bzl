"""The library and the tests of a folder below jaco/.

A folder has one library and one test binary. They take in every source of the
folder, and of subfolders that have no BUILD file, so a new file needs no entry:

    jaco_folder_library(
        name = "mvcc",
        deps = ["//jaco/kv/store"],
    )

    jaco_folder_test(
        name = "mvcc_test",
        deps = [":mvcc"],
    )

Abseil is always available. See together.bzl for how the sources are compiled.
"""

load(
    "//tools:jaco.bzl",
    "INTERNAL",
    "jaco_cc_test",
    "jaco_joined_library",
)
load("//tools:together.bzl", "together")

_ABSEIL = [Label("//third_party/absl")]
_TESTING = ["**/testing/*.cc", "**/testing/*.h"]
_NOT_LIBRARY = _TESTING + [
    "**/*_benchmark.cc",
    "**/*_fuzz.cc",
    "**/*_fuzz.h",
    "**/*_test.cc",
    "**/*_test.h",
]

# Units are small enough for g++ to recompile them in about half a minute.
_LIBRARY_SOURCES_MAX = 40
_TEST_SOURCES_MAX = 24

def _library(name, files, deps, **kwargs):
    jaco_joined_library(
        name = name,
        srcs = together(
            name,
            [file for file in files if not file.endswith(".h")],
            _LIBRARY_SOURCES_MAX,
            whole_with_clang = True,
        ),
        hdrs = [file for file in files if file.endswith(".h")],
        deps = deps + _ABSEIL,
        **kwargs
    )

def library_sources(patterns, exclude = []):
    """Returns the files that match `patterns`, except tests and their support."""
    return native.glob(patterns, exclude = _NOT_LIBRARY + exclude, allow_empty = True)

def jaco_folder_library(
        name,
        deps = [],
        srcs = None,
        exclude = [],
        extra_srcs = [],
        visibility = INTERNAL,
        **kwargs):
    """Declares the library with all sources of the folder that are not tests.

    Args:
      name: the name of the folder.
      deps: the libraries whose headers the sources include.
      srcs: the sources and headers of a second library in the folder.
      exclude: sources that belong to other targets.
      extra_srcs: generated files that the sources include.
      visibility: as in cc_library.
      **kwargs: passed on to cc_library.
    """
    if srcs == None:
        srcs = library_sources(["**/*.cc", "**/*.h"], exclude)
    _library(name, srcs + extra_srcs, deps, visibility = visibility, **kwargs)

def jaco_folder_testing(name, deps = [], exclude = [], extra_srcs = []):
    """Declares the library with the fakes and fixtures in testing/.

    Args:
      name: "testing".
      deps: the libraries whose headers the sources include.
      exclude: sources that belong to other targets.
      extra_srcs: fakes and fixtures outside testing/.
    """
    files = native.glob(_TESTING, exclude = exclude, allow_empty = True)
    _library(
        name,
        files + extra_srcs,
        deps + [Label("//third_party:gmock")],
        testonly = True,
        uses_gtest = True,
        visibility = INTERNAL,
    )

def _fuzz_cases(source):
    """Turns a fuzz target into test cases. Returns the name of its corpus."""
    corpus = source.split("/")[-1][:-len("_fuzz.cc")]
    native.genrule(
        name = corpus + "_fuzz_cases",
        testonly = True,
        srcs = [source],
        outs = [corpus + "_fuzz_cases.cc"],
        cmd = """exec >$@
            echo '#include "jaco/base/testing/fuzz_cases.h"'
            echo '#line 1 "$<"'
            sed s/LLVMFuzzerTestOneInput/{0}_fuzz/ $<
            echo 'JACO_FUZZ_CASES({0})'""".format(corpus),
    )
    return corpus

def jaco_folder_test(name, deps = [], srcs = None, exclude = [], data = [], size = "medium", **kwargs):
    """Declares the test binary with every *_test.cc and *_fuzz.cc of the folder.

    Args:
      name: the name of the folder, followed by `_test`.
      deps: the libraries whose headers the tests include.
      srcs: the sources of a slow suite that has its own binary.
      exclude: tests that belong to other targets.
      data: as in cc_test.
      size: as in cc_test.
      **kwargs: passed on to cc_test.
    """
    if srcs == None:
        srcs = native.glob(["**/*_test.cc"], exclude = _TESTING + exclude, allow_empty = True)
        targets = native.glob(["**/*_fuzz.cc"], exclude = exclude, allow_empty = True)
        corpora = [_fuzz_cases(source) for source in targets]
        if corpora:
            srcs += [corpus + "_fuzz_cases.cc" for corpus in corpora]
            srcs += native.glob(["**/*_fuzz.h"], allow_empty = True)
            data = depset(data + ["//testdata/fuzz:" + corpus for corpus in corpora]).to_list()
            deps = deps + ["//jaco/base:testing"]
    jaco_cc_test(
        name = name,
        data = data,
        size = size,
        srcs = together(name, srcs, _TEST_SOURCES_MAX),
        deps = deps + _ABSEIL,
        **kwargs
    )
