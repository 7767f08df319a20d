"""Generates C++ code from .proto files with the system's protoc.

cc_proto_library would also compile the code, but without the precompiled
header, which takes more than twice as long. In current Bazel, it and
proto_library would also build another version of Protobuf than the system's.
"""

def _import_root(file):
    return file.owner.workspace_root or "."

def _proto_sources_impl(ctx):
    arguments = ctx.actions.args()
    arguments.add_all(
        ctx.files.imports,
        format_each = "--proto_path=%s",
        map_each = _import_root,
        uniquify = True,
    )
    arguments.add("--cpp_out=%s/%s" % (ctx.bin_dir.path, ctx.label.workspace_root or "."))
    arguments.add_all(ctx.files.srcs)
    ctx.actions.run(
        mnemonic = "GenProto",
        executable = ctx.executable._protoc,
        arguments = [arguments],
        inputs = ctx.files.imports,
        outputs = ctx.outputs.outs,
        use_default_shell_env = True,
    )

proto_sources = rule(
    implementation = _proto_sources_impl,
    attrs = {
        "imports": attr.label(mandatory = True, doc = "`srcs` and all that they import."),
        "outs": attr.output_list(mandatory = True),
        "srcs": attr.label_list(mandatory = True, allow_files = [".proto"]),
        "_protoc": attr.label(
            allow_single_file = True,
            cfg = "exec",
            default = Label("//third_party:protoc.sh"),
            executable = True,
        ),
    },
)
