"""Headers that are parsed once for all sources, not once for each.

Most of the time of a compilation goes into headers, which a compiler reads
several times faster in its own format.

- g++ precompiles the system headers. Where the result does not fit the flags of
  a source, g++ reads the plain header instead.
- clang has no such fallback, so it reads the plain header except with
  `--config=clang_pch`. That configuration also chains jaco's own headers to the
  system headers; see tools/prelude/layers.bzl.
- With `--config=separate` the header is empty, so that a missing include is found.
"""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")
load("@rules_cc//cc:defs.bzl", "cc_library")

_CLANG_PCH = str(Label("//tools:clang_pch"))

# With a section for each, the linker drops the functions and UBSan's data that
# refer to libraries which a program does not link.
_OBJECT_FLAGS = ["-iquote", ".", "-x", "c++", "-Xclang", "-building-pch-with-obj", "-ffunction-sections", "-fdata-sections"]

# Under ASan, Abseil's headers change the layout of hash tables and poison their
# free slots. On Debian 13, a part of the tables' code is in the system's library,
# which does neither.
_MATCH_SYSTEM_ABSEIL = """\
#include <absl/base/config.h>
#if ABSL_LTS_RELEASE_VERSION > 20220623
#undef ABSL_HAVE_ADDRESS_SANITIZER
#endif
"""

def _compile(ctx, source, output, flags, inputs):
    """Compiles `source` with `flags` and with the flags that every source gets."""
    toolchain = find_cpp_toolchain(ctx)
    features = cc_common.configure_features(
        ctx = ctx,
        cc_toolchain = toolchain,
        requested_features = ctx.features,
        unsupported_features = ctx.disabled_features,
    )
    variables = cc_common.create_compile_variables(
        feature_configuration = features,
        cc_toolchain = toolchain,
        source_file = source.path,
        output_file = output.path,
        # As Bazel compiles what goes into programs.
        use_pic = ctx.var["COMPILATION_MODE"] != "opt" and
                  toolchain.needs_pic_for_dynamic_libraries(feature_configuration = features),
        user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts +
                             ctx.attr.copts + flags,
    )
    action = {"action_name": "c++-compile", "feature_configuration": features}
    ctx.actions.run(
        mnemonic = "CppPrecompile",
        progress_message = "Precompiling %s" % output.short_path,
        executable = cc_common.get_tool_for_action(**action),
        arguments = cc_common.get_memory_inefficient_command_line(variables = variables, **action),
        env = dict(
            ctx.configuration.default_shell_env,
            PWD = "/proc/self/cwd",
            **cc_common.get_environment_variables(variables = variables, **action)
        ),
        inputs = depset([source], transitive = [inputs, toolchain.all_files]),
        outputs = [output],
    )

def _precompiled_files_impl(ctx):
    header = ctx.outputs.header
    if ctx.var.get("jaco_sources") == "separate":
        ctx.actions.write(header, "// Empty: see tools/precompiled.bzl.\n")
        return [DefaultInfo(files = depset([header]))]
    ctx.actions.write(header, _MATCH_SYSTEM_ABSEIL + "".join([
        ('#include "%s"\n' if include.startswith(("jaco/", "tools/")) else "#include <%s>\n") % include
        for include in ctx.attr.includes
    ]))
    is_clang = find_cpp_toolchain(ctx).compiler == "clang"
    if is_clang and ctx.var.get("jaco_pch") != "clang":
        return [DefaultInfo(files = depset([header]))]

    precompiled = ctx.actions.declare_file(header.basename + ".gch")
    inputs = depset(
        [header] + ctx.files.base,
        transitive = [dep[CcInfo].compilation_context.headers for dep in ctx.attr.deps],
    )
    flags = ["-iquote", ".", "-iquote", ctx.bin_dir.path, "-x", "c++-header"]
    objects = []
    if ctx.attr.base:
        flags += ["-include-pch", ctx.files.base[-1].path]
    elif is_clang:
        # Inline functions are compiled once, into this object, and not in each unit.
        flags.append("-fpch-codegen")
        objects.append(ctx.actions.declare_file(header.basename + ".o"))
        _compile(
            ctx,
            header,
            objects[0],
            _OBJECT_FLAGS + ["-include-pch", precompiled.path] + ctx.var.get("jaco_pch_object", "").splitlines(),
            depset([precompiled], transitive = [inputs]),
        )
    if is_clang:
        # Other checkouts get the result from the cache, so it records no times, and
        # paths relative to the workspace. Its users pass `-isysroot .`.
        flags += ["-Xclang", "-fno-pch-timestamp", "--relocatable-pch", "-isysroot", "/proc/self/cwd"]
    _compile(ctx, header, precompiled, flags, inputs)
    return [
        DefaultInfo(files = depset([precompiled], transitive = [inputs], order = "postorder")),
        OutputGroupInfo(objects = depset(objects)),
    ]

_precompiled_files = rule(
    implementation = _precompiled_files_impl,
    attrs = {
        "base": attr.label(),
        "copts": attr.string_list(),
        "deps": attr.label_list(providers = [CcInfo]),
        "header": attr.output(mandatory = True),
        "includes": attr.string_list(mandatory = True),
        "_cc_toolchain": attr.label(
            default = Label("@bazel_tools//tools/cpp:current_cc_toolchain"),
        ),
    },
    fragments = ["cpp"],
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
)

def with_clang_pch(value, otherwise = []):
    """Selects `value` with --config=clang_pch."""
    return select({_CLANG_PCH: value, "//conditions:default": otherwise})

def precompiled_header(name, includes, copts, base = None, deps = [], testonly = False):
    """Declares a cc_library with the header `name`.h and its precompiled form.

    Args:
      name: of the cc_library.
      includes: the headers that the header includes.
      copts: flags that its users have in common.
      base: the precompiled header that this one continues. Only clang can do so.
      deps: the libraries that have the included headers. They are not linked.
      testonly: as in cc_library.
    """
    common = {"tags": ["manual"], "testonly": testonly}
    _precompiled_files(
        name = name + "_files",
        base = base and base + "_files",
        copts = copts,
        header = name + ".h",
        includes = includes,
        deps = deps,
        **common
    )
    native.filegroup(
        name = name + "_objects",
        srcs = [name + "_files"],
        output_group = "objects",
        **common
    )
    cc_library(
        name = name,
        srcs = [] if base else with_clang_pch([name + "_objects"]),
        textual_hdrs = [name + "_files", Label("//tools:coverage_list")],
        deps = [base] if base else [],
        **common
    )
