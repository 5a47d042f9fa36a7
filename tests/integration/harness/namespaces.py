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


# For a test class of a file that ends with main().
required = unittest.skipUnless(is_inside(), "it needs namespaces of its own: run as root on a kernel with veth and bridge")


def require_namespaces():
    tried = subprocess.run([*OWN_NAMESPACES, "ip", "link", "add", "hub", "type", "bridge"], capture_output=True, text=True)
    if tried.returncode == 0:
        return
    why = f"cannot make network namespaces ({tried.stderr.strip()}): run as root on a kernel with veth and bridge"
    if os.environ.get("CI") == "true":
        raise AssertionError(why)
    raise unittest.SkipTest(why)


def main():
    """In place of unittest.main(), for a file whose tests all run inside, and skip themselves elsewhere."""
    if not is_inside():
        with contextlib.suppress(unittest.SkipTest):
            require_namespaces()
            os.execvpe("unshare", [*OWN_NAMESPACES, sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})
    unittest.main()


def main_with_own_ports():
    """In place of unittest.main(), for tests on fixed ports. They get a network of their own where the kernel allows
    that, and so pass while the cluster of ./dev up runs."""
    if is_inside():
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    else:
        for unshare in (["unshare", "--net"], ["unshare", "--map-root-user", "--net"]):
            if subprocess.run([*unshare, "true"], capture_output=True).returncode == 0:
                os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})
    unittest.main()
