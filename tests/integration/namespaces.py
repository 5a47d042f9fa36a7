"""A process test that runs itself in namespaces of its own (network, mounts, processes): whatever happens, nothing of it
is left when it has ended."""

import contextlib
import os
import subprocess
import sys
import unittest

INSIDE = "MILLRACE_TEST_NAMESPACE"
OWN_NAMESPACES = ["unshare", "--net", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child", "--mount-proc"]


def is_inside():
    return bool(os.environ.get(INSIDE))


def require_namespaces():
    tried = subprocess.run([*OWN_NAMESPACES, "ip", "link", "add", "hub", "type", "bridge"], capture_output=True, text=True)
    if tried.returncode == 0:
        return
    why = f"cannot make network namespaces ({tried.stderr.strip()}): run as root on a kernel with veth and bridge"
    if os.environ.get("CI") == "true":
        raise AssertionError(why)
    raise unittest.SkipTest(why)


def run_inside(test, path, name):
    """Runs the test class `name` of the file `path`, which has to skip itself where is_inside() is false."""
    require_namespaces()
    done = subprocess.run([*OWN_NAMESPACES, sys.executable, os.path.abspath(path), "-v", name],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=200, env={**os.environ, INSIDE: "1"})
    test.assertEqual(done.returncode, 0, done.stderr)


def main():
    """In place of unittest.main(), for a file whose tests all run inside, and skip themselves elsewhere."""
    if not is_inside():
        with contextlib.suppress(unittest.SkipTest):
            require_namespaces()
            os.execvpe("unshare", [*OWN_NAMESPACES, sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})
    unittest.main()
