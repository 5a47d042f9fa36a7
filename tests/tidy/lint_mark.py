"""The lint mark: a commit, recorded in MARK_FILE, at which all new files passed clang-tidy.

clang-tidy needs a quarter of an hour for all new files, so ./dev lint gives it only those that changed since the mark.
"""

import pathlib
import re
import subprocess

MARK_FILE = "tests/tidy/lint_mark.txt"
# Moves of the mark that are this close to the last one count as parts of the same change.
SAME_CHANGE_SECONDS = 6 * 3600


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


def trusted_mark(root: pathlib.Path) -> str | None:
    """The commit from which changes have to be checked; None if the history records no mark.

    The last move of the mark is not trusted, because it may belong to the change that is being checked, and a fresh
    clone cannot tell which of its commits have landed.
    """
    moves = [line.split() for line in (git(root, "log", "--format=%H %ct", "--", MARK_FILE) or "").splitlines()]
    if not moves:
        return None
    older = [commit for commit, time in moves if int(time) < int(moves[0][1]) - SAME_CHANGE_SECONDS]
    first_commit_with_a_mark = moves[-1][0]
    recorded = git(root, "show", f"{older[0] if older else first_commit_with_a_mark}:{MARK_FILE}")
    mark = (recorded or "").strip()
    return mark if re.fullmatch(r"[0-9a-f]{40}", mark) else None  # a name such as HEAD would hide every change


def unchecked_files(root: pathlib.Path) -> list[str] | None:
    """The files that changed since the trusted mark; None if all files have to be checked."""
    mark = trusted_mark(root)
    changed = files_changed_since(root, mark) if mark else None
    if changed is None or any(pathlib.PurePath(name).name == ".clang-tidy" for name in changed):
        return None
    return changed


def move(root: pathlib.Path) -> str:
    """Records HEAD as the mark, and returns it. Requires: all files have passed, and the working tree equals HEAD."""
    head = git(root, "rev-parse", "HEAD")
    assert head, "a repository without commits"
    (root / MARK_FILE).write_text(head)
    return head.strip()
