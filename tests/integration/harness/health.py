"""Compares the console's health with that of `millrace cluster health`."""

import json
import re
import urllib.request
from typing import Any

import harness

Entries = list[tuple[str, str]]  # kind and subject


def entries_of(reasons: list[dict[str, str]]) -> Entries:
    return [(reason["kind"], reason["subject"]) for reason in reasons]


def of_console(node: harness.Node) -> Any:
    with urllib.request.urlopen(f"http://{node.http}/api/v1/cluster", timeout=20) as response:
        return json.load(response)


def of_command(node: harness.Node) -> Any:
    """None if the command has failed before it could judge."""
    output = node.millrace("cluster", "health", "--timeout", "5s", "-o", "json", check=False).stdout
    return next(iter(json.loads(output)["items"]), None)


def causes_of_command(node: harness.Node) -> Entries:
    """The table merges the reasons by cause, as the console does."""
    rows = node.millrace("cluster", "health", "--timeout", "5s", check=False).stdout.splitlines()[1:]
    return [(cells[0], cells[1]) for cells in (re.split(r" {2,}", row) for row in rows)]


def wait_for_agreement(node: harness.Node, *kinds: str) -> Any:
    """Waits until the command reports these kinds, and the node's console says the same. Returns the command's result.

    The console learns of faulty replicas some seconds later than the command.
    """
    last: list[Any] = []

    def agree() -> Any:
        command = of_command(node)
        last[:] = [command]
        if command is None or not set(kinds) <= {each["kind"] for each in command["reasons"] + command["warnings"]}:
            return None
        causes, console = causes_of_command(node), of_console(node)
        last.extend([causes, console])
        is_same = (causes == entries_of(console["reasons"]) and command["warnings"] == console["warnings"]
                   and command["healthy"] == console["healthy"])
        return command if is_same else None

    return harness.wait_until(agree, lambda: f"the command and the console to agree on {kinds}: {last}", 60, pause=0.3)
