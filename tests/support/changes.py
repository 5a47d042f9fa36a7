"""Which files have changed recently. clang-tidy checks only those, and they decide whether CI runs TSan."""

import os
import pathlib
import subprocess
import sys

BASE_VARIABLE = "MILLRACE_CHANGES_SINCE"
RECENT_HOURS = 12


def git(root: pathlib.Path, *arguments: str) -> str | None:
    """The output of a git command; None if it failed."""
    done = subprocess.run(["git", *arguments], cwd=root, stdin=subprocess.DEVNULL, capture_output=True, errors="surrogateescape")
    return done.stdout if done.returncode == 0 else None


def files_changed_since(root: pathlib.Path, commit: str, *diff_options: str) -> list[str] | None:
    """The files of the working tree that differ from `commit`, removed and untracked ones too; None if this clone lacks it."""
    changed = git(root, "diff", "-z", "--no-renames", "--name-only", *diff_options, f"{commit}^{{commit}}", "--")
    if changed is None:
        return None
    untracked = git(root, "ls-files", "-z", "--others", "--exclude-standard") or ""
    return sorted(set((changed + untracked).split("\0")) - {""})


def base_name() -> str:
    return os.environ.get(BASE_VARIABLE, "").strip()


def named_base(root: pathlib.Path) -> str | None:
    """The newest commit that HEAD shares with the one in BASE_VARIABLE; None if that is unset. Exits if there is none."""
    name = base_name()
    if not name:
        return None
    shared = git(root, "merge-base", "--end-of-options", name, "HEAD")
    if shared is None:
        sys.exit(f"dev: {BASE_VARIABLE} is '{name}', but this clone has no such commit that shares history with HEAD; "
                 f"fetch it, or unset the variable to check the changes of the last {RECENT_HOURS} hours")
    return shared.strip()


def base_by_time(root: pathlib.Path) -> str | None:
    """The state of the branch RECENT_HOURS before its newest commit; None if the clone's history is shorter.

    Only first parents count, so what a merge brings in is as recent as the merge commit. Clocks differ, so the search goes on
    past a commit that is older.
    """
    history = [line.split() for line in (git(root, "rev-list", "--first-parent", "--timestamp", "HEAD") or "").splitlines()]
    recent = [index for index, (seconds, _) in enumerate(history) if int(seconds) > int(history[0][0]) - RECENT_HOURS * 3600]
    return history[recent[-1] + 1][1] if recent and recent[-1] + 1 < len(history) else None


def recent_files(root: pathlib.Path) -> list[str] | None:
    """The files that have changed since the base, also in the working tree. None means that any file may have."""
    base = named_base(root) or base_by_time(root)
    return files_changed_since(root, base) if base else None


def describe_recent() -> str:
    """What counts as recent, as the end of a sentence."""
    return f"since {base_name()}" if base_name() else f"since {RECENT_HOURS} hours before the newest commit"
