"""Headers that are parsed once for all sources, not once for each.

Most of the time of a compilation goes into the headers of the standard library,
Abseil and protocol buffers. g++ reads them several times faster in its own
format, which `precompiled_header` produces. Where the format does not fit the
flags of a source, g++ reads the plain header instead.

clang has no such fallback, so it reads the plain header except with
`--config=clang_pch`. With `--config=separate` the header is empty, so that a
missing include is found.
"""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")
load("@rules_cc//cc:defs.bzl", "cc_library")

def _compile(ctx, toolchain, header, output):
    """Compiles `header` with the flags that every source gets."""

    # clang would record the path of the header, which is inside a sandbox that
    # is gone when the result is used. So it reads the header from stdin.
    source = "-" if toolchain.compiler == "clang" else header.path
    features = cc_common.configure_features(
        ctx = ctx,
        cc_toolchain = toolchain,
        requested_features = ctx.features,
        unsupported_features = ctx.disabled_features,
    )
    variables = cc_common.create_compile_variables(
        feature_configuration = features,
        cc_toolchain = toolchain,
        source_file = source,
        output_file = output.path,
        # As Bazel compiles what goes into programs.
        use_pic = ctx.var["COMPILATION_MODE"] != "opt" and
                  toolchain.needs_pic_for_dynamic_libraries(feature_configuration = features),
        user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts +
                             ctx.attr.copts + ["-x", "c++-header"],
    )
    compiler = cc_common.get_tool_for_action(
        feature_configuration = features,
        action_name = "c++-compile",
    )
    ctx.actions.run_shell(
        mnemonic = "CppPrecompile",
        progress_message = "Precompiling %s" % header.short_path,
        command = "exec \"${@:2}\" <\"$1\"",
        arguments = [header.path, compiler] + cc_common.get_memory_inefficient_command_line(
            feature_configuration = features,
            action_name = "c++-compile",
            variables = variables,
        ),
        env = cc_common.get_environment_variables(
            feature_configuration = features,
            action_name = "c++-compile",
            variables = variables,
        ),
        inputs = depset([header], transitive = [toolchain.all_files]),
        outputs = [output],
    )

def _precompiled_files_impl(ctx):
    toolchain = find_cpp_toolchain(ctx)
    header = ctx.outputs.header
    if ctx.var.get("jaco_sources") == "separate":
        ctx.actions.write(header, "// Empty: see tools/precompiled.bzl.\n")
        return [DefaultInfo(files = depset([header]))]
    ctx.actions.write(header, "".join([
        "#include <%s>\n" % include
        for include in ctx.attr.includes
    ]))
    if toolchain.compiler == "clang" and ctx.var.get("jaco_pch") != "clang":
        return [DefaultInfo(files = depset([header]))]
    precompiled = ctx.actions.declare_file(header.basename + ".gch")
    _compile(ctx, toolchain, header, precompiled)
    return [DefaultInfo(files = depset([header, precompiled]))]

_precompiled_files = rule(
    implementation = _precompiled_files_impl,
    attrs = {
        "copts": attr.string_list(),
        "header": attr.output(mandatory = True),
        "includes": attr.string_list(mandatory = True),
        "_cc_toolchain": attr.label(
            default = Label("@bazel_tools//tools/cpp:current_cc_toolchain"),
        ),
    },
    fragments = ["cpp"],
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
)

def precompiled_header(name, header, includes, copts = [], testonly = False):
    """A cc_library with a header for sources that are compiled with `-include`.

    Args:
      name: of the cc_library.
      header: the file that is written.
      includes: the system headers that it includes.
      copts: flags that its users have in common.
      testonly: as in cc_library.
    """
    _precompiled_files(
        name = name + "_files",
        testonly = testonly,
        copts = copts,
        header = header,
        includes = includes,
    )
    cc_library(
        name = name,
        testonly = testonly,
        textual_hdrs = [":" + name + "_files", Label("//tools:coverage_list")],
    )

def precompiled_copts(header):
    """Returns the flags that make a source use the precompiled `header`.

    Args:
      header: its path from the root of the repository.
    """
    return select({
        str(Label("//tools:clang_pch")): ["-include-pch", "$(BINDIR)/%s.gch" % header],
        "//conditions:default": ["-include", header],
    })
