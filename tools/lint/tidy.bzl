"""Runs clang-tidy over the C++ sources that old_files.bzl does not list.

tools/tidy applies this aspect. The new sources of a target are linted as one
joined unit, in one cached action, together with its new headers.
"""

load("//tools:together.bzl", "JoinedInfo", "join_sources")
load(":old_files.bzl", "OLD_FILES")

_OLD = {path: True for path in OLD_FILES}

# The static analyzer leaves a function after this many steps. With its default
# of 225,000, it spends seconds on most functions that use Abseil or protobuf.
_ANALYZER_STEPS = 5000

# Larger targets are linted in several units, which run in parallel.
_UNIT_SOURCES_MAX = 40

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

def _new_headers(rule):
    return [
        file.path
        for file in rule.files.srcs + getattr(rule.files, "hdrs", [])
        if file.is_source and file.extension == "h" and file.path not in _OLD
    ]

def _lint(ctx, name, sources, unpaired, context, headers):
    if len(sources) == 1:
        unit = sources[0]
    else:
        unit = ctx.actions.declare_file(name + ".tidy.cc")
        join_sources(ctx.actions, sources, unit)
    stamp = ctx.actions.declare_file(name + ".tidy")
    own_headers = _new_headers(ctx.rule)
    arguments = ctx.actions.args()
    arguments.add_all([stamp, unit])
    arguments.add(ctx.file._settings, format = "--config-file=%s")
    arguments.add("--header-filter=(%s)$" % "|".join([unit.path] + own_headers))
    if ctx.rule.attr.testonly:
        # The sanitizers see every path that a test takes.
        arguments.add("--checks=-clang-analyzer-*")
    arguments.add("--")
    arguments.add_all(
        ["-analyzer-config", "max-nodes=%d" % _ANALYZER_STEPS],
        before_each = "-Xclang",
    )
    arguments.add_all(["-x", "c++", "-std=c++23", "-w"])
    arguments.add_all(context.quote_includes, before_each = "-iquote")
    arguments.add_all(context.includes, before_each = "-I")
    arguments.add_all(context.system_includes, before_each = "-isystem")
    arguments.add_all(context.defines, format_each = "-D%s")
    arguments.add_all(unpaired, before_each = "-include")
    ctx.actions.run(
        mnemonic = "ClangTidy",
        progress_message = "Linting %s" % ctx.label,
        executable = ctx.file._runner,
        arguments = [arguments],
        inputs = depset(
            [unit, ctx.file._settings] + headers,
            transitive = [context.headers],
        ),
        outputs = [stamp],
        use_default_shell_env = True,
    )
    return stamp

def _tidy_impl(target, ctx):
    if not ctx.rule.kind.startswith("cc_") or not hasattr(ctx.rule.attr, "srcs"):
        return []
    sources = _new_sources(ctx.rule)
    if not sources and not _new_headers(ctx.rule):
        return []
    infos = [dep[CcInfo] for dep in ctx.rule.attr.deps if CcInfo in dep]
    if CcInfo in target:
        infos.append(target[CcInfo])
    context = cc_common.merge_cc_infos(cc_infos = infos).compilation_context
    headers = [file for file in ctx.rule.files.srcs if file.extension == "h"]

    # A header without a source of its own might not be included by any unit.
    paired = [source.path[:-len("cc")] + "h" for source in sources]
    unpaired = [header for header in _new_headers(ctx.rule) if header not in paired]
    count = len(sources) // _UNIT_SOURCES_MAX + 1
    stamps = [
        _lint(
            ctx,
            ctx.rule.attr.name + ("_%d" % i if i else ""),
            sources[i * len(sources) // count:(i + 1) * len(sources) // count],
            [] if i else unpaired,
            context,
            headers,
        )
        for i in range(count)
    ]
    return [OutputGroupInfo(tidy = depset(stamps))]

tidy = aspect(
    implementation = _tidy_impl,
    attrs = {
        "_runner": attr.label(
            allow_single_file = True,
            default = ":tidy-unit",
        ),
        "_settings": attr.label(
            allow_single_file = True,
            default = "//:.clang-tidy",
        ),
    },
)
