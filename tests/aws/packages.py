"""The Debian package of this tree, and a copy with the version of a later release."""

import atexit
import functools
import os
import pathlib
import shutil
import tempfile

from stack_template import harness

from harness import released as releases  # found through stack_template

NEWER_VERSION = "99.0.0"  # of millraced_newer: CMakeLists.txt


@functools.cache
def built():
    """Returns package paths by "current", "newer" and "foreign" (another architecture). MILLRACE_PACKAGE names an existing package."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="millrace-packages-"))
    atexit.register(shutil.rmtree, directory)
    tree = directory / "tree"
    package = os.environ.get("MILLRACE_PACKAGE") or harness.debian_package(directory)
    harness.run(["dpkg-deb", "--raw-extract", package, tree])
    harness.run(["dpkg-deb", "-Znone", "--build", tree, directory / "current.deb"])  # it is unpacked many times
    for program in ("millrace", "millraced"):
        harness.run(["strip", "-o", tree / "usr" / "bin" / program, harness.BIN / f"{program}_newer"])
    harness.run(["sed", "-i", f"s/^Version: .*/Version: {NEWER_VERSION}/", tree / "DEBIAN" / "control"])
    harness.run(["dpkg-deb", "-Znone", "--build", tree, directory / "newer.deb"])
    empty_package(directory / "foreign.deb", "millrace", architecture="s390x")
    return {name: str(directory / f"{name}.deb") for name in ("current", "newer", "foreign")}


def released(directory):
    """The package of the previous release, with its boot step."""
    programs = releases.built(releases.PREVIOUS.short_commit)
    source, tree = programs.parents[2] / "deploy" / "aws", directory / "released"
    harness.run(["dpkg-deb", "--raw-extract", built()["current"], tree])
    for program in ("millrace", "millraced"):
        harness.run(["strip", "-o", tree / "usr" / "bin" / program, programs / program])
    shutil.rmtree(tree / "usr/lib/millrace/aws")
    shutil.copytree(source / "boot", tree / "usr/lib/millrace/aws")
    shutil.copy(source / "aws-node", tree / "usr/lib/millrace")
    harness.run(["dpkg-deb", "-Znone", "--build", tree, directory / "released.deb"])
    return str(directory / "released.deb")


def empty_package(path, name, architecture="all"):
    with tempfile.TemporaryDirectory() as tree:
        pathlib.Path(tree, "DEBIAN").mkdir()
        pathlib.Path(tree, "DEBIAN", "control").write_text(f"Package: {name}\nVersion: 1\nArchitecture: {architecture}\nMaintainer: none\nDescription: empty\n")
        os.chmod(tree, 0o755)
        harness.run(["dpkg-deb", "--build", tree, path])
