"""Compares the names of settings in the node's source with base/settings/table.cc. A node stops at a name that the table lacks."""

import difflib
import pathlib
import re
from collections.abc import Iterable, Iterator

TABLE = "base/settings/table.cc"
READERS = ("broker/", "controller/", "node/")
# These files define names of their own: the settings of groups, and the properties of a mirror's client.
OTHER_TABLES = ("controller/metadata/group_settings.h", "node/mirror/source_file.cc")
NOT_SETTINGS = {"group.version", "millrace.version", "share.version", "transaction.version", "index.html", "max.connection",
                "sasl.mechanism"}

ROW = re.compile(r'^  \{"([^"]+)", k\w+, "[^"]*", (k\w+),', re.MULTILINE)
DOTTED_TEXT = re.compile(r'(?<!#include )"(?:listener\.name\.\w+\.)?([a-z][a-z0-9]*(?:\.[a-z0-9]+)+)"')
LISTENER_PREFIX = re.compile(r"^listener\.name\.\w+\.")
# Functions of Settings, with a name that is written in the call.
NODE_GETTER = re.compile(r'settings(?:_|\(\))?\s*(?:\.|->)(?:get_(?:bool|long|double|list)|is_set|text|values?)\(\s*"([^"]*)"\s*\)')
TOPIC_GETTER = re.compile(r'(?:\.|->)topic_(?:bool|long|double|list|values?)\([^";]*?,\s*"([^"]*)"\s*\)')


class SettingNames:
    def __init__(self, root: pathlib.Path) -> None:
        rows = ROW.findall((root / TABLE).read_text())
        self.of_topics = {name for name, scope in rows if scope == "kTopic"}
        self.of_nodes = {name for name, scope in rows if scope != "kTopic"}
        # The code also joins a prefix, such as sasl.oauthbearer., with the rest of a name.
        self.endings = {name.split(".", dots)[-1] for name, _ in rows for dots in range(name.count(".") + 1)} | NOT_SETTINGS

    def findings(self, path: str, text: str) -> Iterator[tuple[int, str]]:
        if not path.startswith(READERS) or not path.endswith((".cc", ".h")) or path in OTHER_TABLES:
            return
        unknown: dict[tuple[int, str], str] = {}
        for pattern, known, what in ((DOTTED_TEXT, self.endings, "setting"), (NODE_GETTER, self.of_nodes, "node setting"),
                                     (TOPIC_GETTER, self.of_topics, "topic setting")):
            for match in pattern.finditer(text):
                name = LISTENER_PREFIX.sub("", match[1])
                if name not in known:
                    unknown[text.count("\n", 0, match.start(1)) + 1, name] = describe_unknown(name, what, known)
        yield from ((number, finding) for (number, _), finding in unknown.items())


def describe_unknown(name: str, what: str, known: Iterable[str]) -> str:
    similar = difflib.get_close_matches(name, sorted(known), 1, 0.85)
    advice = f"did you mean '{similar[0]}'?" if similar else "add it there, or to NOT_SETTINGS in tests/tidy/setting_names.py"
    return f"{TABLE} has no {what} '{name}'; {advice}"
