"""The releases of Millrace, and what has changed since one of them."""

import dataclasses
import pathlib
import re
import subprocess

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


def last_release(root: pathlib.Path) -> Release:
    return all_releases(root)[-1]


def version_in(cmake_lists: str) -> str:
    [version] = re.findall(r"project\(millrace VERSION (\S+)", cmake_lists)
    return version


def current_version(root: pathlib.Path) -> str:
    return version_in((root / "CMakeLists.txt").read_text())


def rollback_release(root: pathlib.Path) -> Release:
    [version] = re.findall(r"set\(MILLRACE_ROLLBACK_VERSION (\S+)\)", (root / "CMakeLists.txt").read_text())
    return next(each for each in all_releases(root) if each.version == version)


def git(root: pathlib.Path, *arguments: str) -> str | None:
    """The output of a git command; None if it failed."""
    done = subprocess.run(["git", *arguments], cwd=root, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    return done.stdout if done.returncode == 0 else None


def files_changed_since(root: pathlib.Path, commit: str, *diff_options: str) -> list[str] | None:
    """The files of the working tree that differ from `commit`, untracked ones too; None if this clone lacks it."""
    changed = git(root, "diff", "-z", "--no-renames", "--name-only", *diff_options, f"{commit}^{{commit}}", "--")
    if changed is None:
        return None
    untracked = git(root, "ls-files", "-z", "--others", "--exclude-standard") or ""
    return sorted({name for name in (changed + untracked).split("\0") if (root / name).is_file()})


def unreleased_files(root: pathlib.Path) -> list[str] | None:
    """The files that have changed since the last release; None if this clone lacks its commit."""
    return files_changed_since(root, last_release(root).commit)
