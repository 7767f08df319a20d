"""Runs clang-tidy over the C++ sources that old_files.bzl does not list.

    bazel build --aspects=//tools/lint:tidy.bzl%tidy --output_groups=tidy //...

The new sources of a target are linted as one joined unit, in one cached action.
tools/tidy runs all checks of .clang-tidy over all sources.
"""

load("//tools:together.bzl", "JoinedInfo", "join_sources")
load(":old_files.bzl", "OLD_FILES")

_OLD = {path: True for path in OLD_FILES}

# All checks of .clang-tidy take half a minute per source. These take seconds.
CHECKS = [
    "bugprone-dangling-handle",
    "bugprone-unused-return-value",
    "bugprone-use-after-move",
    "google-build-using-namespace",
    "google-explicit-constructor",
    "google-global-names-in-headers",
    "misc-unused-using-decls",
    "modernize-deprecated-headers",
    "modernize-use-override",
    "performance-for-range-copy",
    "performance-move-const-arg",
    "performance-unnecessary-value-param",
    "readability-identifier-naming",
]

def _new_sources(rule):
    files = []
    for target in rule.attr.srcs:
        joined = JoinedInfo in target
        files += target[JoinedInfo].sources if joined else target.files.to_list()
    return [
        file
        for file in files
        if file.is_source and file.extension == "cc" and file.path not in _OLD
    ]

def _lint(ctx, sources, context, headers):
    unit = sources[0]
    if len(sources) > 1:
        unit = ctx.actions.declare_file(ctx.rule.attr.name + ".tidy.cc")
        join_sources(ctx.actions, sources, unit)
    stamp = ctx.actions.declare_file(ctx.rule.attr.name + ".tidy")
    own_headers = "|".join([source.path[:-len(".cc")] for source in sources])
    arguments = ctx.actions.args()
    arguments.add(stamp)
    arguments.add("--quiet")
    arguments.add(ctx.file._settings, format = "--config-file=%s")
    arguments.add("--checks=-*," + ",".join(CHECKS))
    arguments.add("--header-filter=(%s)\\.h$" % own_headers)
    arguments.add(unit)
    arguments.add("--")
    arguments.add_all(["-x", "c++", "-std=c++20", "-w"])
    arguments.add_all(context.quote_includes, before_each = "-iquote")
    arguments.add_all(context.includes, before_each = "-I")
    arguments.add_all(context.system_includes, before_each = "-isystem")
    arguments.add_all(context.defines, format_each = "-D%s")
    ctx.actions.run_shell(
        mnemonic = "ClangTidy",
        progress_message = "Linting %s" % ctx.label,
        # clang-tidy counts the warnings that it does not show on stderr.
        command = "stamp=$1; shift; clang-tidy \"$@\" 2>$stamp || { cat $stamp >&2; exit 1; }",
        arguments = [arguments],
        inputs = depset(
            [unit, ctx.file._settings] + headers,
            transitive = [context.headers],
        ),
        outputs = [stamp],
        # Huge pages, as for --config=quick in .bazelrc.
        env = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864"},
    )
    return stamp

def _tidy_impl(target, ctx):
    if not ctx.rule.kind.startswith("cc_") or not hasattr(ctx.rule.attr, "srcs"):
        return []
    sources = _new_sources(ctx.rule)
    if not sources:
        return []
    infos = [dep[CcInfo] for dep in ctx.rule.attr.deps if CcInfo in dep]
    if CcInfo in target:
        infos.append(target[CcInfo])
    context = cc_common.merge_cc_infos(cc_infos = infos).compilation_context
    headers = [file for file in ctx.rule.files.srcs if file.extension == "h"]
    return [OutputGroupInfo(tidy = depset([_lint(ctx, sources, context, headers)]))]

tidy = aspect(
    implementation = _tidy_impl,
    attrs = {
        "_settings": attr.label(
            allow_single_file = True,
            default = "//:.clang-tidy",
        ),
    },
)
