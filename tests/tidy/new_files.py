#!/usr/bin/python3
"""clang-tidy, ruff and mypy over the files that are new since BASE. ./dev lint runs it.

    tests/tidy/new_files.py [--all FILE...]      (with --all: these files, new or not)

A C++ file that passed is not looked at again until it, a header of ours that it includes, or the checks change.
"""

import argparse
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "support"))
import join_tests  # noqa: E402  (the path above makes it importable)

BASE = "c4d48fc1609f67d0af04ae3c2c96da68f58caf10"
BUILD = ROOT / "build" / "lint"
INCLUDE = re.compile(rb'^\s*#\s*include\s*"([^"]+)"', re.MULTILINE)
CLANG_TIDY = "clang-tidy-19"
GROUP_MAX = 8
# Mistakes, not taste.
RUFF = ["check", "--quiet", "--isolated", "--output-format=concise", "--select=E4,E7,E9,F,B,PLE", "--ignore=B905"]
MYPY = ["--no-error-summary", "--ignore-missing-imports", "--follow-imports=silent", "--scripts-are-modules"]


def cache():
    return pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "millrace" / "lint"


def output_of(command, root):
    return subprocess.run(command, cwd=root, stdin=subprocess.DEVNULL, capture_output=True, text=True)


def new_files(root, base=BASE):
    """The files that `base` does not have; None when this clone does not know `base`."""
    if output_of(["git", "cat-file", "-e", f"{base}^{{commit}}"], root).returncode != 0:
        return None
    added = output_of(["git", "diff", "--no-renames", "--diff-filter=A", "--name-only", base], root).stdout
    loose = output_of(["git", "ls-files", "--others", "--exclude-standard"], root).stdout
    return sorted({name for name in (added + loose).splitlines() if (root / name).is_file()})


def digest_of(source):
    """Of the file and all of ours that it includes, with the checks."""
    digest = hashlib.sha256()
    for folder in (ROOT / source).parents:
        if folder.is_relative_to(ROOT) and (folder / ".clang-tidy").is_file():
            digest.update((folder / ".clang-tidy").read_bytes())
    seen, open_files = {source}, [ROOT / source]
    while open_files:
        text = open_files.pop().read_bytes()
        digest.update(text)
        for name in (found.decode() for found in INCLUDE.findall(text)):
            path = next((each for each in (ROOT / name, BUILD / "generated" / name) if each.is_file()), None)
            if path and name not in seen:
                seen.add(name)
                open_files.append(path)
    return digest.hexdigest()


def prepare_build():
    """The command for each source of a build without groups, and the headers that it generates."""
    for command in ([] if (BUILD / "build.ninja").exists() else [["cmake", "--preset", "lint"]]) + [
            ["ninja", "-C", str(BUILD), "generated_headers"]]:
        done = output_of(command, ROOT)
        if done.returncode != 0:
            sys.exit(f"lint: {' '.join(command)} failed:\n{(done.stdout + done.stderr)[-3000:]}")
    commands = json.loads((BUILD / "compile_commands.json").read_text())
    return {os.path.relpath(each["file"], ROOT): each["command"] for each in commands}


def flags_of(command, source):
    """The command without what names this source."""
    return re.sub(r" -o \S+", "", command).replace(f" -c {ROOT / source}", "")


def groups_of(sources, commands):
    """Sources that one run looks at together: most of its time goes into the headers that they share."""
    alike = {}
    for source in sources:
        alike.setdefault((os.path.dirname(source), flags_of(commands[source], source)), []).append(source)
    return [each[first:first + GROUP_MAX] for each in alike.values() for first in range(0, len(each), GROUP_MAX)]


def text_in_group(source):
    """Test files share the names of their helpers: as in the build, each gets a namespace, or the group would fail."""
    return join_tests.joined(ROOT / source) if source.endswith("_test.cc") else f'#include "{ROOT / source}"\n'


def write_groups(groups, commands):
    """A source that includes those of a group, below the same checks, and a list of commands that knows it."""
    folder = BUILD / "once"
    folder.mkdir(parents=True, exist_ok=True)
    written, entries = {}, []
    for number, group in enumerate(groups):
        path = folder / os.path.dirname(group[0]) / f"group_{number}.cc"
        path.parent.mkdir(parents=True, exist_ok=True)
        for above in pathlib.Path(group[0]).parents:
            if (ROOT / above / ".clang-tidy").is_file():
                shutil.copyfile(ROOT / above / ".clang-tidy", folder / above / ".clang-tidy")
        path.write_text("".join(map(text_in_group, group)))
        written[tuple(group)] = str(path)
        entries.append((path, flags_of(commands[group[0]], group[0])))
    entries += [(ROOT / source, flags_of(commands[source], source)) for group in groups for source in group]
    (folder / "compile_commands.json").write_text(json.dumps(
        [{"directory": str(BUILD), "file": str(path), "command": f"{flags} -c {path}"} for path, flags in entries]))
    return written


def clang_tidy(files):
    sources = [name for name in files if name.endswith(".cc")]
    if not sources:
        return True
    commands = prepare_build()
    headers = "|".join(re.escape(name) for name in files if name.endswith((".h", ".cc")))

    def stamp_of(source):
        return cache() / "passed" / digest_of(source)

    def is_clean(path, *options):
        done = output_of([CLANG_TIDY, "-p", str(BUILD / "once"), "--quiet", f"--header-filter=/({headers})$", *options, path], ROOT)
        return done.returncode == 0, done.stdout or done.stderr

    def passes(group):
        """What a group is told may come of the company: each source has the last word on itself."""
        together, _ = is_clean(written[tuple(group)], "--checks=-bugprone-suspicious-include")
        for source in group:
            alone, said = (True, "") if together else is_clean(source)
            if not alone:
                print(said, flush=True)
                continue
            stamp_of(source).parent.mkdir(parents=True, exist_ok=True)
            stamp_of(source).touch()
        return all(stamp_of(source).exists() for source in group)

    for source in sorted(set(sources) - commands.keys()):
        print(f"lint: no target builds {source} here; clang-tidy leaves it out")
    groups = groups_of([each for each in sorted(commands.keys() & set(sources)) if not stamp_of(each).exists()], commands)
    written = write_groups(groups, commands)
    with ThreadPoolExecutor(2) as pool:
        return all(list(pool.map(passes, groups)))


def python_tools():
    """Where pip puts what requirements.txt pins: below the user's cache, once for each version of it."""
    pins = ROOT / "tests" / "tidy" / "requirements.txt"
    into = cache() / f"python-{hashlib.sha256(pins.read_bytes()).hexdigest()[:12]}"
    if not into.is_dir():
        staging = into.with_name(f"{into.name}.{os.getpid()}")
        done = output_of(["/usr/bin/python3", "-m", "pip", "install", "--quiet", "--no-deps", "--require-hashes",
                          "--only-binary=:all:", "--target", str(staging), "-r", str(pins)], ROOT)
        if done.returncode != 0:
            sys.exit(f"lint: pip could not install ruff and mypy: {done.stderr.strip()[-500:]}")
        staging.rename(into)
    return into


def check_python(files):
    scripts = [name for name in files if name.endswith(".py")]
    if not scripts:
        return True
    tools = python_tools()

    def passes(command):
        return subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL,
                              env={**os.environ, "PYTHONPATH": str(tools)}).returncode == 0

    clean = passes([str(tools / "bin" / "ruff"), *RUFF, f"--cache-dir={cache() / 'ruff'}", *scripts])
    typed = [name for name in scripts if not name.startswith("tests/")]
    return (not typed or passes(["/usr/bin/python3", "-m", "mypy", *MYPY, f"--cache-dir={cache() / 'mypy'}", *typed])) and clean


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--all", nargs="+", metavar="FILE", help="look at these, new or not")
    files = parser.parse_args().all or new_files(ROOT)
    if files is None:
        print(f"lint: clang-tidy, ruff and mypy are skipped: this clone has no commit {BASE[:7]} to tell new files by; "
              "git fetch --unshallow brings it")
        return 0
    results = [clang_tidy(files), check_python(files)]
    print(f"lint: {sum(name.endswith(('.cc', '.h')) for name in files)} new C++ and "
          f"{sum(name.endswith('.py') for name in files)} new Python files {'pass' if all(results) else 'do not all pass'}")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
