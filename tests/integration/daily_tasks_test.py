#!/usr/bin/env python3
"""Everyday commands that could surprise: alterations, dry runs, terminals, recreated topics, and storage dump."""

import contextlib
import json
import os
import pty
import shutil
import subprocess
import unittest

import confluent_kafka
import harness
from harness.securing import AUTHORIZER
from harness.tls_files import TlsNode


class DailyTest(harness.NodeTest):
    node_class = TlsNode
    settings = {"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "group.initial.rebalance.delay.ms": "0",
                "authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS"}

    def setUp(self):
        self.topic = self._testMethodName
        self.node.create_topic(self.topic)
        self.node.millrace("produce", self.topic, stdin="".join(f"{number}\n" for number in range(5)))

    def run_command(self, line, *more, code=0):
        done = self.node.millrace(*line.replace("TOPIC", self.topic).split(), *more, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def items(self, line):
        return json.loads(self.node.millrace(*line.replace("TOPIC", self.topic).split(), "-o", "json").stdout)["items"]

    def in_terminal(self, line, typed=""):
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        with subprocess.Popen([harness.BIN / "millrace", "-b", self.node.address, *line.replace("TOPIC", self.topic).split()],
                              stdin=terminal, stdout=terminal, stderr=terminal):
            os.close(terminal)
            os.write(keyboard, typed.encode())
            shown = b""
            with contextlib.suppress(OSError):  # the end of the output
                while chunk := os.read(keyboard, 4096):
                    shown += chunk
        return shown.decode()

    def open_transaction(self):
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "transactional.id": self.topic, "log_level": 0})
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce(self.topic, "open", "k", headers={"h": b"\xff"})
        producer.flush(60)
        return producer

    def test_alter_checks_all_parts_first(self):
        self.assertIn("nothing was changed", self.run_command("topic alter TOPIC -c retention.ms=1d -p 3 -r 7", code=1))
        [topic] = self.items("topic describe TOPIC")
        self.assertEqual((len(topic["partitions"]), topic["configs"]), (1, {}))

    def test_only_a_terminal_is_asked_before_a_loss(self):
        for line, warning in (("topic alter TOPIC -c retention.ms=1h", "deletes records"), ("topic alter TOPIC -p 2", "moves keys"),
                              ("config set retention.ms=1h --topic TOPIC", "deletes records")):
            shown = self.in_terminal(line, "n\n")
            self.assertIn(warning, shown)
            self.assertIn("nothing was changed", shown)
        self.assertIn("deletes records", self.run_command("topic alter TOPIC -c retention.ms=7 --dry-run"))
        self.assertIn("retention.ms=7d (default)", self.run_command("topic describe TOPIC"))
        self.assertNotIn("[y/N]", self.in_terminal("topic alter TOPIC -c retention.ms=30d"))
        self.assertIn("altered", self.in_terminal("topic alter TOPIC -c retention.ms=2h", "y\n"))
        self.run_command("config set retention.ms=1h --topic TOPIC")
        self.assertIn("retention.ms=1h", self.run_command("config show --topic TOPIC"))

    def test_dry_runs_check_rights(self):
        self.node.millrace("user", "create", "ann", "--password-file", "-", stdin="secret-password")
        self.run_command("group seek readers TOPIC --to start")
        self.run_command("acl create --allow-principal ann --operation describe --topic TOPIC --group readers --cluster")
        ann = ["-b", self.node.sasl, "--dry-run"]
        for name, value in {"security.protocol": "sasl_ssl", "ssl.ca.location": self.node.ca, "sasl.mechanism": "SCRAM-SHA-512",
                            "sasl.username": "ann", "sasl.password": "secret-password"}.items():
            ann += ["-X", f"{name}={value}"]
        lines = ("topic delete TOPIC", "topic delete-records TOPIC --before 1", "group delete readers", "group delete-offsets readers TOPIC",
                 "group seek readers TOPIC --to end", "user delete ann", "acl delete --allow-principal ann")
        for line in lines:
            self.assertIn("that needs", self.run_command(line, *ann, code=1))
        self.run_command("acl create --allow-principal ann --operation all --topic TOPIC --group readers --cluster")
        for line in lines:
            self.assertIn("would", self.run_command(line, *ann))
        self.node.create_topic("copy")
        self.run_command("acl create --allow-principal ann --operation all --topic copy")
        self.assertIn("that needs write on the transactional id", self.run_command("topic copy TOPIC copy --name readers.copy", *ann, code=1))
        self.run_command("acl create --allow-principal ann --operation all --group readers.copy --transactional-id readers.copy")
        self.assertIn("would copy 5", self.run_command("topic copy TOPIC copy --name readers.copy", *ann))

    def test_control_characters_reach_only_a_pipe(self):
        name = "billing\x1b[2J\x9b"
        self.node.millrace("produce", self.topic, stdin=name)
        self.run_command("consume TOPIC -e --group", name)
        for line in ("group describe --all", "group list -o tsv", "group list -o name", "group list -o json", "consume TOPIC -e -o tsv", "consume TOPIC -e"):
            self.assertRegex(self.in_terminal(line), r"(?s)^[^\x1b\x9b]*billing[^\x1b\x9b]*$")
        self.assertIn("\x1b[1m0", self.in_terminal(r"consume TOPIC -n 1 -f \x1b[1m%s"))
        for line in ("group list -o name", "consume TOPIC -e"):
            self.assertIn(name, self.run_command(line))
        self.assertNotIn("\x1b", self.run_command("group describe --all"))

    def test_consume_notices_a_recreated_topic(self):
        process = self.enterContext(subprocess.Popen([harness.BIN / "millrace", "-b", self.node.address, "consume", self.topic],
                                                     stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        self.assertEqual(process.stdout.readline(), "0\n")
        self.run_command("topic delete TOPIC --yes")
        self.node.create_topic(self.topic)
        self.node.millrace("produce", self.topic, stdin="new\n" * 10)
        self.assertEqual(process.wait(harness.COMMAND_SECONDS), 1)
        self.assertNotIn("new", process.stdout.read())
        self.assertIn("the topic was deleted", process.stderr.read())

    def test_consume_says_where_an_open_transaction_stops_it(self):
        producer = self.open_transaction()
        for line in ("consume TOPIC -e", "consume TOPIC --offset earliest --until end", "consume TOPIC -e --group stopped"):
            self.assertIn("open transaction at offset 5", self.run_command(line))
        self.assertNotIn("warning", self.run_command("consume TOPIC --until 5"))
        producer.commit_transaction(60)
        harness.wait_until(lambda: "warning" not in self.run_command("consume TOPIC -e"), "the commit")

    def test_a_group_is_found_by_its_topic_and_rewound_in_all(self):
        self.node.create_topic("second")
        for group, topic in (("both", self.topic), ("both", "second"), ("other", "second")):
            self.run_command(f"group seek {group} {topic} --to latest")
        self.assertEqual([item["name"] for item in self.items("group list --topic TOPIC")], ["both"])
        self.assertEqual({(item["topic"], item["offset"]) for item in self.items("group seek both --all-topics --to start")}, {(self.topic, 0), ("second", 0)})

    def test_an_idle_share_group_does_not_count_deleted_records(self):
        self.run_command("config set share.auto.offset.reset=earliest --group workers")
        self.run_command("consume TOPIC --share-group workers -n 1")
        self.run_command("topic delete-records TOPIC --before 3 --yes")
        self.assertEqual(self.items("group describe workers")[0]["partitions"][0]["lag"], 2)

    def test_settings_of_a_listener_are_shown(self):
        self.assertEqual([item["value"] for item in self.items("config show listener.name.mutual.ssl.client.auth")], ["required"])

    def test_familiar_words_get_a_hint(self):
        for line, hint in {"topic consume TOPIC -e": "millrace consume", "consume TOPIC --from-beginning": "--offset start", "version": "--version",
                           "group reset g": "group seek", "consume TOPIC --offset @1795176000": "@1795176000000"}.items():
            self.assertIn(hint, self.run_command(line, code=2))
        for name, meant in (("log.retention.ms", "retention.ms"), ("log.retention.hours", "retention.ms"), ("message.max.bytes", "max.message.bytes")):
            self.assertIn(f"'{meant}'", self.run_command(f"topic alter TOPIC -c {name}=100000", code=1))

    def test_storage_dump_shows_batches_records_and_corruption(self):
        self.open_transaction().abort_transaction(60)
        self.node.millrace("produce", self.topic, "-z", "zstd", stdin="z" * 500)
        harness.wait_until(lambda: "kind=abort" in self.run_command(f"storage dump TOPIC 0 --log-dir {self.node.data} --batches-only"), "the marker")
        batches = harness.json_lines(self.node.millrace("storage", "dump", self.topic, "0", "--log-dir", self.node.data, "--from", "4", "-o", "json").stdout)
        self.assertEqual({(batch["kind"], batch["compression"], *(record["value"] for record in batch["records"])) for batch in batches},
                         {("data", "none", "4"), ("transactional", "none", "open"), ("abort", "none"), ("data", "zstd", "z" * 500)})
        self.assertIn("--until is before --from", self.run_command(f"storage dump TOPIC 0 --log-dir {self.node.data} --from 4 --until 3", code=2))
        copy = self.node.directory / "copy.log"
        segment = bytearray((self.node.data / f"{self.topic}-0" / f"{0:020}.log").read_bytes())
        segment[batches[1]["position"] - 1] ^= 1
        copy.write_bytes(segment[:-1])
        output = self.run_command(f"storage dump {copy}", code=1)
        for text in ("does not match its CRC", 'key="k" value="open"', "the file ends after"):
            self.assertIn(text, output)

    def test_storage_dump_finds_what_the_crc_does_not_cover(self):
        self.node.millrace("produce", self.topic, stdin="last\n")
        self.node.stop()  # which writes all checksums
        copy = shutil.copytree(self.node.data / f"{self.topic}-0", self.node.directory / "copy-0")
        self.node.start()
        *_, before, last = (batch["position"] for batch in harness.json_lines(self.run_command(f"storage dump {copy} -o json")))
        segment = copy / f"{0:020}.log"
        whole = segment.read_bytes()
        for changed, text in ((whole[:last] + (1000).to_bytes(8) + whole[last + 8:], "does not match its checksum"),
                              (whole[:before] + whole[last:], "does not match its checksum"), (whole[:last], "has further batches")):
            segment.write_bytes(changed)
            self.assertIn(text, self.run_command(f"storage dump {copy}", code=1))

        segment.write_bytes(whole)
        for next_base in (5, 7):
            (following := copy / f"{next_base:020}.log").touch()
            self.assertIn(f"ends at offset 6, but the next segment begins at {next_base}", self.run_command(f"storage dump {copy}", code=1))
            following.unlink()
        segment.with_suffix(".sum").write_bytes(bytes(8))
        self.run_command(f"storage dump {copy}", code=1)
        segment.with_suffix(".log.compacted-1").touch()  # as between the renames of a compaction
        self.assertIn("no .sum file confirms the offsets", self.run_command(f"storage dump {copy}"))
        (copy / "partition.metadata").write_text("")
        self.assertIn(f"{copy}/partition.metadata: ", self.run_command(f"storage dump {copy}", code=1))


if __name__ == "__main__":
    unittest.main()
