"""./dev unit: the edit loop. It builds the unit tests of one folder in the debug preset, and runs them."""

import os
import pathlib
import re
import subprocess
import sys

from runner.commands import BUILD, ROOT

UNIT_TESTS = ROOT / "tests" / "unit"
# Folders whose tests are not at the same path below tests/unit.
SOURCE_FOLDERS = {"metadata_log": "node/metadata_log"}


def programs_by_folder() -> dict[str, str]:
    """Read from the CMake files, so that a wrong folder is reported before anything is installed or configured."""
    programs = {}
    for path in sorted(UNIT_TESTS.rglob("CMakeLists.txt")):
        if found := re.search(r"^millrace_test\((\w+)", path.read_text(), re.MULTILINE):
            folder = str(path.parent.relative_to(UNIT_TESTS))
            programs[SOURCE_FOLDERS.get(folder, folder)] = found[1]
    return programs


def programs_for(folder: str) -> list[str]:
    """The program that tests the folder, or else all programs below it. The folder may also be one of tests/unit."""
    programs = programs_by_folder()
    name = os.path.relpath(ROOT / folder, ROOT).removeprefix("tests/unit/")
    path = pathlib.PurePath(SOURCE_FOLDERS.get(name, name))
    if name != "." and (ROOT / path).is_dir():
        for enclosing in (path, *path.parents):
            if str(enclosing) in programs:
                return [programs[str(enclosing)]]
        if below := [program for each, program in programs.items() if path in pathlib.PurePath(each).parents]:
            return below
    sys.exit(f"dev: '{folder}' is not a folder with unit tests; there are {', '.join(programs)}")


def unit(programs: list[str], catch_arguments: list[str]) -> int:
    if subprocess.run(["./dev", "build", "debug", *programs], cwd=ROOT).returncode != 0:
        return 1
    codes = [subprocess.run([BUILD / "debug" / "bin" / program, *catch_arguments], cwd=ROOT).returncode for program in programs]
    return int(any(codes))
