"""Figures as they come in: medians, spreads, what was not clean; written after every run, so that an interrupted
comparison keeps what it measured and says that it is partial."""

import contextlib
import json
import os
import re
import statistics

from . import workloads

VERSION = 2


def _identity(value):
    """Without what the kernel works out anew from the memory that is free at the moment."""
    if not isinstance(value, dict):
        return value
    return {key: each for key, each in value.items() if not key.startswith("dirty_")}


def planned_in(path):
    """The workloads that the comparison in a file was to have; none if it cannot be read, about which Results has more to say."""
    with contextlib.suppress(OSError, ValueError, KeyError, TypeError):
        return {workload for workload, _ in json.loads(path.read_text())["planned"]}
    return set()


class Results:
    """`planned`: the (workload, system) pairs that this comparison is to have, each with `repeats` runs. None: as many as the
    comparison that is resumed, or else `usual_repeats`."""

    def __init__(self, path, header, resume, planned=(), repeats=None, usual_repeats=1):
        self.path = path
        self.header = {**header, "planned": [list(pair) for pair in planned], "repeats": repeats or usual_repeats}
        self.asked_repeats = repeats
        self.rows = {}  # (workload, system) -> row
        if resume and path.is_file():
            self._load()
        elif path.is_file():
            self._keep()

    def _keep(self):
        """What took hours is not overwritten by a look at one workload: the comparison before keeps the time of its start in its name."""
        with contextlib.suppress(ValueError, KeyError, TypeError):
            started = re.sub(r"[^0-9T]", "", json.loads(self.path.read_text())["started"])[:15]
            for file in self.path.parent.glob(f"{self.path.stem}*"):
                if re.fullmatch(re.escape(self.path.stem) + r"(-latency|-ratios)?\.(json|md|png|svg)", file.name):
                    file.rename(file.with_name(file.name.replace(self.path.stem, f"{self.path.stem}-{started}", 1)))

    def _load(self):
        try:
            old = json.loads(self.path.read_text())
            rows = {(row["workload"], row["system"]): row for row in old["results"]}
            for row in rows.values():  # what is damaged shows here, not in the middle of a run
                row["runs"] + 0, row["figures"].items(), row["failures"] + row["not_clean"]
            started, planned, repeats = old["started"], [list(pair) for pair in old["planned"]], old["repeats"] + 0
        except (ValueError, KeyError, TypeError, AttributeError):
            raise ValueError(f"cannot resume {self.path}: the file is damaged; run without --resume") from None
        same = ("version", "machine", "versions", "commit", "quick", "profile", "old")
        changed = [key for key in same if _identity(old.get(key)) != _identity(self.header.get(key))]
        if changed:
            raise ValueError(f"cannot resume {self.path.name}: it was made with another {', '.join(changed)}; run without --resume")
        self.header["started"] = started
        self.header["planned"] += [pair for pair in planned if pair not in self.header["planned"]]
        self.header["repeats"] = max(repeats, self.asked_repeats or 1)
        self.rows = rows

    def count(self, workload, system):
        """How many runs there are already."""
        row = self.rows.get((workload.name, system.name))
        return row["runs"] if row else 0

    def complete(self):
        """Every run that was asked for, by this call or by those it resumes, has its figures."""
        return all(pair in self.rows and self.rows[pair]["runs"] >= self.header["repeats"] for pair in map(tuple, self.header["planned"]))

    def _row(self, workload, system):
        return self.rows.setdefault((workload.name, system.name), {
            "workload": workload.name, "about": workload.about, "system": system.name, "parameters": {**workload.parameters, **system.parameters()},
            "waits_for": workload.waits_for, "durability_matters": workload.durability_matters, "runs": 0, "figures": {}, "not_clean": [], "failures": []})

    def add(self, workload, system, figures, notes):
        row = self._row(workload, system)
        row["runs"] += 1
        row["not_clean"] += [f"run {row['runs']}: {note}" for note in notes]
        for name, value in figures.items():
            unit, more_is_better = workloads.FIGURES[name]
            figure = row["figures"].setdefault(name, {"unit": unit, "more_is_better": more_is_better, "values": []})
            figure["values"].append(round(value, 4))
            figure |= {"median": statistics.median(figure["values"]), "min": min(figure["values"]), "max": max(figure["values"])}
            row["figures"][name] = figure

    def add_failure(self, workload, system, why):
        self._row(workload, system)["failures"].append(why)

    def median(self, workload, system, figure):
        """None when there is no such figure."""
        row = self.rows.get((workload, system))
        return row["figures"][figure]["median"] if row and figure in row["figures"] else None

    def save(self):
        document = {**self.header, "complete": self.complete(), "results": list(self.rows.values())}
        temporary = self.path.with_suffix(".tmp")
        try:
            temporary.write_text(json.dumps(document, indent=1) + "\n")
            os.replace(temporary, self.path)
        finally:
            temporary.unlink(missing_ok=True)
