"""Host names for a test that runs in namespaces of its own."""

import os
import pathlib
import unittest

import harness


def resolve_to_loopback(test: unittest.TestCase, directory: pathlib.Path, host: str) -> None:
    """Brings loopback up, and makes `host` resolve to it until the test ends. Requires: namespaces.required."""
    harness.run(["ip", "link", "set", "lo", "up"])
    (directory / "hosts").write_text(f"127.0.0.1 localhost {host} {os.uname().nodename}\n")
    harness.run(["mount", "--bind", directory / "hosts", "/etc/hosts"])
    test.addCleanup(harness.run, ["umount", "--lazy", "/etc/hosts"])
