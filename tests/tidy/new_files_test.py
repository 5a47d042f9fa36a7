#!/usr/bin/python3
"""Which files ./dev lint treats as new and as changed, and what it does in a clone that lacks the history."""

import os
import pathlib
import subprocess
import tempfile
import unittest
from unittest import mock

import lint_mark
import new_files


class RepositoryTest(unittest.TestCase):
    def setUp(self):
        self.hours = 0  # the time of the next commit
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = pathlib.Path(directory.name)
        self.git("init", "-q")
        self.base = self.commit("old.cc", "old.py")

    def git(self, *arguments):
        who = ["-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false"]
        env = {**os.environ, "GIT_COMMITTER_DATE": f"{1_700_000_000 + self.hours * 3600} +0000"}
        return subprocess.run(["git", *who, *arguments], cwd=self.root, env=env, check=True, capture_output=True, text=True).stdout.strip()

    def commit(self, *names):
        for name in names:
            (self.root / name).write_text(f"{name}\n")
        self.git("add", ".")
        self.git("commit", "-q", "-m", "a change")
        return self.git("rev-parse", "HEAD")


class NewFilesTest(RepositoryTest):
    def test_committed_and_loose_files_are_new_and_changed_ones_are_not(self):
        self.commit("new.cc", "gone.cc")
        (self.root / "gone.cc").unlink()
        (self.root / "loose.py").write_text("")
        (self.root / "old.cc").write_text("changed\n")
        self.assertEqual(new_files.new_files(self.root, self.base), ["loose.py", "new.cc"])

    def test_a_clone_without_the_commit_cannot_tell(self):
        self.assertIsNone(new_files.new_files(self.root, "1" * 40))

    def test_a_fresh_clone_passes_when_every_file_passed_before(self):
        with mock.patch.object(new_files, "BUILD", self.root / "build" / "lint"):
            self.assertEqual(new_files.write_groups([], {}), {})

    def test_a_changed_header_is_checked_through_one_source(self):
        for name, text in {"inner.h": "", "outer.h": '#include "inner.h"', "a.cc": '#include "outer.h"',
                           "outer.cc": '#include "outer.h"', "other.cc": ""}.items():
            (self.root / name).write_text(text)
        sources = ["a.cc", "other.cc", "outer.cc"]
        with mock.patch.object(new_files, "ROOT", self.root):
            self.assertEqual(new_files.sources_to_check(["outer.h"], sources), ["outer.cc"])
            self.assertEqual(new_files.sources_to_check(["inner.h", "other.cc"], sources), ["other.cc", "a.cc"])
            self.assertEqual(new_files.sources_to_check(["a.cc", "inner.h", "outer.h"], sources), ["a.cc"])


class LintMarkTest(RepositoryTest):
    def setUp(self):
        super().setUp()
        (self.root / lint_mark.MARK_FILE).parent.mkdir(parents=True)
        self.move_mark(after_hours=0)

    def move_mark(self, after_hours):
        self.hours += after_hours
        lint_mark.move(self.root)
        self.commit()

    def unchecked(self):
        return [name for name in lint_mark.unchecked_files(self.root) if name != lint_mark.MARK_FILE]

    def test_committed_edited_and_untracked_files_are_unchecked(self):
        self.commit("committed.cc")
        (self.root / "old.cc").write_text("edited\n")
        (self.root / "nicht geprüft.h").touch()
        self.assertEqual(self.unchecked(), ["committed.cc", "nicht geprüft.h", "old.cc"])

    def test_a_change_that_moves_the_mark_is_checked_from_the_previous_mark(self):
        self.commit("first.cc")
        lint_mark.move(self.root)
        self.assertEqual(self.unchecked(), ["first.cc"])
        self.move_mark(after_hours=24)
        self.commit("second.cc")
        self.assertEqual(self.unchecked(), ["first.cc", "second.cc"])
        self.move_mark(after_hours=24)
        self.assertEqual(self.unchecked(), ["second.cc"])

    def test_a_change_that_moves_the_mark_twice_is_checked_whole(self):
        self.commit("first.cc")
        self.move_mark(after_hours=24)
        self.commit("second.cc")
        self.move_mark(after_hours=1)
        self.assertEqual(self.unchecked(), ["first.cc", "second.cc"])

    def test_all_files_are_checked_when_the_checks_change(self):
        self.commit("tests/.clang-tidy")
        self.assertIsNone(lint_mark.unchecked_files(self.root))

    def test_all_files_are_checked_when_the_mark_is_not_a_known_commit(self):
        for recorded in ("1" * 40, "HEAD", "main", ""):
            self.hours += 24
            (self.root / lint_mark.MARK_FILE).write_text(f"{recorded}\n")
            self.commit()
            self.move_mark(after_hours=24)
            self.assertIsNone(lint_mark.unchecked_files(self.root), recorded)


if __name__ == "__main__":
    unittest.main()
