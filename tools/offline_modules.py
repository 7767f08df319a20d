#!/usr/bin/env python3
"""Lets Bazel 8 build C++ without a module registry, for tools/test-example.

    offline_modules.py DIRECTORY >>.bazelrc

Writes the modules that Bazel itself depends on to DIRECTORY, and prints the
flags that select them. The C++ rules and the platforms are Debian's. The other
modules have only what Bazel loads from them.
"""

import os
import pathlib
import shutil
import sys

_DEBIAN = {'platforms': '/usr/share/bazel/platforms',
           'rules_cc': '/usr/share/bazel/rules/cc'}
_EMPTY = ('bazel_features', 'buildozer', 'protobuf', 'rules_java',
          'rules_license', 'rules_proto', 'rules_python', 'zlib')
_PUBLIC = 'package(default_visibility = ["//visibility:public"])\n'

_FILES = {
    'platforms/MODULE.bazel': 'module(name = "platforms")\n',
    'platforms/host/constraints.bzl': f'''HOST_CONSTRAINTS = [
    Label("//cpu:{os.uname().machine}"),
    Label("//os:linux"),
]
''',
    'platforms/host/BUILD': f'''load(":constraints.bzl", "HOST_CONSTRAINTS")
{_PUBLIC}platform(name = "host", constraint_values = HOST_CONSTRAINTS)
''',
    'rules_cc/MODULE.bazel': '''module(name = "rules_cc")
bazel_dep(name = "platforms")
detect = use_repo_rule("//cc/private/toolchain:cc_configure.bzl", "cc_autoconf")
detect(name = "local_config_cc")
register_toolchains("//registered:all")
''',
    # Debian's file also calls a rule that Bazel 8 lacks.
    'rules_cc/cc/BUILD': f'''{_PUBLIC}
cc_toolchain_alias(name = "current_cc_toolchain")
''',
    'rules_cc/registered/BUILD': '''toolchain(
    name = "host",
    toolchain = "@local_config_cc//:cc-compiler-k8",
    toolchain_type = "@bazel_tools//tools/cpp:toolchain_type",
)
''',
    'rules_shell/MODULE.bazel': 'module(name = "rules_shell")\n',
    'rules_shell/shell/BUILD': '',
    'coverage/REPO.bazel': '',
    'coverage/BUILD': f'''{_PUBLIC}filegroup(name = "coverage_report_generator")
filegroup(name = "lcov_merger")
''',
}
for _name in _EMPTY:
  _FILES[f'{_name}/MODULE.bazel'] = f'module(name = "{_name}")\n'
for _name in 'sh_binary', 'sh_library', 'sh_test':
  _FILES[f'rules_shell/shell/{_name}.bzl'] = f'''
def _link(ctx):
    program = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.symlink(output = program, target_file = ctx.files.srcs[0])
    files = ctx.runfiles(ctx.files.srcs + ctx.files.data)
    return DefaultInfo(executable = program, runfiles = files)

_FILES = attr.label_list(allow_files = True)
{_name} = rule(
    implementation = _link,
    attrs = {{"data": _FILES, "srcs": _FILES}},
    executable = True,
    test = {_name == 'sh_test'},
)
'''


def main(directory: pathlib.Path) -> None:
  for name, path in _DEBIAN.items():
    shutil.copytree(path, directory / name)
  for path, text in _FILES.items():
    (directory / path).parent.mkdir(parents=True, exist_ok=True)
    (directory / path).write_text(text)
  for module in sorted(directory.glob('*/MODULE.bazel')):
    print(f'common --override_module={module.parent.name}={module.parent}')
  print(f'common --registry={directory.as_uri()}')
  print('common --incompatible_autoload_externally=+@rules_shell')
  print('common --override_repository=bazel_tools+remote_coverage_tools_'
        f'extension+remote_coverage_tools={directory}/coverage')


if __name__ == '__main__':
  if len(sys.argv) != 2 or sys.argv[1].startswith('-'):
    sys.exit(__doc__)
  main(pathlib.Path(sys.argv[1]).resolve())
