"""Generates the C++ code of a proto_library.

cc_proto_library would also compile the code, but without the precompiled
header, which takes more than twice as long.
"""

load("@rules_proto//proto:defs.bzl", "ProtoInfo")

def _proto_sources_impl(ctx):
    proto = ctx.attr.proto[ProtoInfo]
    root = ctx.label.workspace_root or "."
    arguments = ctx.actions.args()
    arguments.add_all(proto.transitive_proto_path, format_each = "--proto_path=%s")
    arguments.add("--cpp_out=%s/%s" % (ctx.bin_dir.path, root))
    arguments.add_all(proto.direct_sources)
    ctx.actions.run(
        mnemonic = "GenProto",
        executable = ctx.executable._protoc,
        arguments = [arguments],
        inputs = proto.transitive_sources,
        outputs = ctx.outputs.outs,
        use_default_shell_env = True,
    )

proto_sources = rule(
    implementation = _proto_sources_impl,
    attrs = {
        "outs": attr.output_list(mandatory = True),
        "proto": attr.label(mandatory = True, providers = [ProtoInfo]),
        "_protoc": attr.label(
            cfg = "host",
            default = Label("//third_party:protoc"),
            executable = True,
        ),
    },
)
