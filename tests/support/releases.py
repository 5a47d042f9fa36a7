"""The releases of Millrace."""

import dataclasses
import pathlib
import re

RELEASES_FILE = "tests/golden/release/releases.txt"


@dataclasses.dataclass(frozen=True)
class Release:
    version: str
    commit: str
    level: int  # the highest millrace.version

    @property
    def short_commit(self) -> str:
        return self.commit[:7]


def all_releases(root: pathlib.Path) -> list[Release]:
    """Oldest first."""
    rows = [line.partition("#")[0].split() for line in (root / RELEASES_FILE).read_text().splitlines()]
    return [Release(version, commit, int(level)) for version, commit, level in filter(None, rows)]


def version_in(cmake_lists: str) -> str:
    [version] = re.findall(r"project\(millrace VERSION (\S+)", cmake_lists)
    return version


def current_version(root: pathlib.Path) -> str:
    return version_in((root / "CMakeLists.txt").read_text())


def rollback_release(root: pathlib.Path) -> Release:
    [version] = re.findall(r"set\(MILLRACE_ROLLBACK_VERSION (\S+)\)", (root / "CMakeLists.txt").read_text())
    return next(each for each in all_releases(root) if each.version == version)
