"""Defines end-to-end tests, which run the real programs as users do."""

def e2e_test(name, needs = [], data = [], size = "medium", **kwargs):
    """Runs `name`.py with the paths of jacod, jaco and `needs` as arguments.

    Args:
      name: the name of the test, and of its source file without .py.
      needs: additional labels whose paths are passed as arguments.
      data: files outside this folder that the test needs at run time.
      size: the Bazel test size.
      **kwargs: passed on to sh_test.
    """
    programs = ["//jaco/cmd:jacod", "//jaco/cmd:jaco"]
    native.sh_test(
        name = name,
        size = size,
        srcs = [name + ".py"],
        args = ["$(locations %s)" % label for label in programs + needs],
        data = native.glob(["*.py"], exclude = ["*_test.py"]) + ["//tools:harness"] +
               data + programs + needs,
        **kwargs
    )
