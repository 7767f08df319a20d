"""Joins C++ sources into a few translation units.

Most of the time of a small source goes into headers and into templates that its
neighbours instantiate too, so a joined unit compiles about four times faster
than its sources one by one. `--config=separate` turns joining off.

File-local names must be unique within a library. Tests are exempt: joining
gives the anonymous namespace of each *_test.cc a name of its own. It also
renames the two arrays that every source from protoc has.
"""

JoinedInfo = provider(
    doc = "Marks a generated file as the concatenation of other sources.",
    fields = {"sources": "The list of the joined files."},
)

# The #line directives keep the original names in diagnostics. g++ then treats
# the sources as headers, and would warn about fields of file-local types.
_JOIN = """
exec >"$1"
shift
echo '#pragma GCC diagnostic ignored "-Wsubobject-linkage"'
for source; do
    printf '#line 1 "%s"\\n' "$source"
    case "$source" in
        *_test.cc)
            sed "s/^namespace {/namespace ${source//[^a-zA-Z0-9]/_} {/" "$source" ;;
        *.pb.cc)
            sed -E "s/\\b(schemas|file_default_instances)\\b/&_${source//[^a-zA-Z0-9]/_}/g" "$source" ;;
        *) cat "$source" ;;
    esac
done
"""

def join_sources(actions, sources, output):
    """Registers an action that writes the joined `sources` to `output`."""
    actions.run_shell(
        mnemonic = "JoinSources",
        inputs = sources,
        outputs = [output],
        arguments = [actions.args().add(output).add_all(sources)],
        command = _JOIN,
    )

def _joined_source_impl(ctx):
    output = ctx.actions.declare_file(ctx.label.name + ".cc")
    join_sources(ctx.actions, ctx.files.srcs, output)
    return [
        DefaultInfo(files = depset([output])),
        JoinedInfo(sources = ctx.files.srcs),
    ]

_joined_source = rule(
    implementation = _joined_source_impl,
    attrs = {"srcs": attr.label_list(allow_files = [".cc"])},
)

def _units(name, sources, sources_max):
    """Declares units of equal size and returns their labels."""
    count = (len(sources) + sources_max - 1) // sources_max
    labels = []
    for i in range(count):
        unit = "%s_joined_%d" % (name, i + 1)
        _joined_source(
            name = unit,
            srcs = sources[i * len(sources) // count:(i + 1) * len(sources) // count],
            tags = ["manual"],
            visibility = ["//visibility:private"],
        )
        labels.append(":" + unit)
    return labels

def together(name, srcs, sources_max = 30, only_optimised = False, whole_with_clang = False):
    """Returns the `srcs` of a C++ target, with its .cc files joined.

    Args:
      name: the name of the target.
      srcs: a list of files.
      sources_max: the maximum number of sources in one unit.
      only_optimised: whether only optimised builds join the sources.
      whole_with_clang: whether --config=clang_pch makes one unit of all sources.

    Returns:
      A list or a select() to use as `srcs`.
    """
    sources = sorted([source for source in srcs if source.endswith(".cc")])
    if len(sources) < 2:
        return srcs
    others = [source for source in srcs if source not in sources]
    joined = _units(name, sources, sources_max) + others
    if only_optimised:
        return select({
            str(Label("//tools:optimised")): joined,
            "//conditions:default": srcs,
        })
    choices = {str(Label("//tools:separate")): srcs, "//conditions:default": joined}
    if whole_with_clang and len(sources) > sources_max:
        choices[str(Label("//tools:clang_pch"))] = _units(name + "_whole", sources, len(sources)) + others
    return select(choices)
