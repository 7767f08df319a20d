"""Which precompiled header the sources of a package use.

With --config=clang_pch, each layer below adds widely used headers of jaco to
those of its base. A change to one of them recompiles all users of the layer, so
list only headers that most of those users include anyway.
"""

load("//tools:precompiled.bzl", "with_clang_pch")

LAYERS = {
    "server": struct(
        base = "prelude",
        deps = ["//jaco/net/api", "//jaco/server"],
        includes = [
            "jaco/base/error.h",
            "jaco/fsm/cluster_state.h",
            "jaco/net/api/route.h",
            "jaco/server/node/node.h",
            "jaco/server/node_handle.h",
        ],
    ),
    "messages": struct(
        base = "server",
        deps = ["//jaco/jobs/model:core", "//jaco/kv/proto:messages_cc"],
        includes = [
            "jaco/jobs/model/agent.pb.h",
            "jaco/jobs/model/command.pb.h",
            "jaco/jobs/model/facts.h",
            "jaco/kv/proto/admin.pb.h",
            "jaco/kv/proto/command.pb.h",
        ],
    ),
    "features": struct(
        base = "messages",
        deps = ["//jaco/jobs/state", "//jaco/kv/service"],
        includes = [
            "jaco/auth/role/accounts.h",
            "jaco/auth/role/role_state.h",
            "jaco/auth/token/tokens.h",
            "jaco/jobs/state/job_tables.h",
            "jaco/kv/alarm/alarm_state.h",
            "jaco/kv/service/replicated_kv.h",
        ],
    ),
}

# A chain of six precompiled headers has crashed clang, and tests add one. So
# these layers repeat the headers of the layer below instead of continuing it.
LAYERS["app"] = struct(
    base = "messages",
    deps = ["//jaco/app"],
    includes = LAYERS["features"].includes + [
        "jaco/app/server.h",
        "jaco/app/server_app.h",
        "jaco/jobs/service/jobs.h",
        "jaco/variables/variable_state.h",
    ],
)
LAYERS["world"] = struct(
    base = "messages",
    deps = ["//jaco/sim/cluster/world"],
    includes = LAYERS["app"].includes + [
        "jaco/sim/cluster/world/cluster_workload.h",
        "jaco/sim/cluster/world/http/api_client.h",
        "jaco/sim/cluster/world/world.h",
        "jaco/sim/env/stream.h",
        "jaco/sim/workload/operations.h",
    ],
)

# The layer of a package and of the packages below it. The longest path applies.
# A layer that a unit does not need adds up to half a second to it.
_USERS = {
    "jaco/agent": "messages",
    "jaco/agent/host": "prelude",
    "jaco/app": "features",
    "jaco/app/config": "app",
    "jaco/app/record": "app",
    "jaco/auth": "server",
    "jaco/cli": "server",
    "jaco/cluster": "server",
    "jaco/cmd": "app",
    "jaco/cmd/client": "prelude",
    "jaco/cmd/etcd_restore": "prelude",
    "jaco/cmd/sim/exec": "prelude",
    "jaco/cmd/sim/system": "prelude",
    "jaco/compose": "messages",
    "jaco/jobs": "messages",
    "jaco/jobs/dns": "prelude",
    "jaco/jobs/exec": "prelude",
    "jaco/jobs/files": "prelude",
    "jaco/jobs/health": "features",
    "jaco/jobs/http": "features",
    "jaco/jobs/inspect": "prelude",
    "jaco/jobs/model": "prelude",
    "jaco/jobs/scheduler": "features",
    "jaco/jobs/service": "features",
    "jaco/kv": "messages",
    "jaco/kv/etcd": "features",
    "jaco/kv/etcd_snapshot": "prelude",
    "jaco/kv/migration": "features",
    "jaco/kv/store": "prelude",
    "jaco/net": "server",
    "jaco/net/api": "prelude",
    "jaco/ops": "features",
    "jaco/ops/schedule": "prelude",
    "jaco/regions": "server",
    "jaco/regions/authority": "features",
    "jaco/regions/multiregion": "features",
    "jaco/sim/cluster": "world",
    "jaco/sim/cluster/formats": "features",
    "jaco/sim/cluster/world": "app",
    "jaco/sim/process": "server",
    "jaco/sim/replica": "server",
    "jaco/variables": "server",
    "tools/bench": "app",
}

def prelude_of(package, uses_gtest = False):
    """Returns the `copts` and `deps` that give a package its precompiled header.

    Args:
      package: the path of the package.
      uses_gtest: whether the header also has GoogleTest and GoogleMock.
    """
    paths = [path for path in _USERS if (package + "/").startswith(path + "/")]
    chained = (_USERS[max(paths)] if paths else "prelude") + ("_gtest" if uses_gtest else "")
    plain = "test_prelude" if uses_gtest else "prelude"

    # These are Label()s, because packages of other repositories use them too.
    return struct(
        copts = with_clang_pch(
            ["-include-pch", "$(BINDIR)/tools/prelude/%s.h.gch" % chained],
            ["-include", "tools/prelude/%s.h" % plain],
        ),
        deps = with_clang_pch(
            [Label("//tools/prelude:" + chained)],
            [Label("//tools/prelude:" + plain)],
        ),
    )
