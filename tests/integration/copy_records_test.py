#!/usr/bin/env python3
"""Export and import with consume and produce, and millrace topic copy."""

import contextlib
import json
import random
import signal
import struct
import subprocess
import time
import unittest

import confluent_kafka
import harness

DAY_MS = 86_400_000


class RecordsTest(harness.NodeTest):
    settings = {"offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1"}

    def setUp(self):
        self.source, self.target = self._testMethodName, f"{self._testMethodName}.copy"

    def write(self, topic, records):
        """With librdkafka's partitioner, which is not that of the command. Each record has the arguments of produce()."""
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "enable.idempotence": True, "message.max.bytes": 5_000_000,
                                             "queue.buffering.max.messages": 200_000})
        producer.list_topics(topic, 60)
        for record in records:
            producer.produce(topic, **record)
        self.assertEqual(producer.flush(60), 0)

    def export(self, topic, *options):
        return self.node.millrace("consume", topic, "-e", "-o", "json", *options).stdout

    def read(self, topic, fields=("partition", "timestamp", "key", "value", "headers")):
        records = sorted(harness.json_lines(self.export(topic)), key=lambda record: (record["partition"], record["offset"]))
        return [tuple(record[name] for name in fields) for record in records]

    def create_both(self, partitions, **configs):
        for topic in (self.source, self.target):
            self.node.create_topic(topic, partitions, **configs)

    def copy(self, *options, check=True):
        return self.node.millrace("topic", "copy", self.source, *options, check=check)


class ImportTest(RecordsTest):
    def load(self, topic, text, *options, check=True):
        return self.node.millrace("produce", topic, "--format", "json", *options, stdin=text, check=check)

    def test_partitions_and_large_records_are_kept(self):
        self.create_both(6)
        self.write(self.source, [*({"key": f"customer-{number}", "value": "a"} for number in range(100)), {"value": "x" * 1_040_000}])
        file = self.export(self.source)
        self.assertNotIn("warning:", self.load(self.target, "\ufeff" + file.replace("\n", "\r\n") + " \r\n\r\n").stderr)
        self.assertTrue(self.read(self.target) == self.read(self.source))
        self.node.create_topic("five", 5)
        self.assertIn("five has 5, and the source had 6", self.load("five", file).stderr)
        self.assertEqual([item["partition"] for item in json.loads(self.load(self.target, file, "-p", "2", "-o", "json").stdout)["items"]], [2])

    def test_a_record_above_the_topics_limit_fails_alone(self):
        self.node.create_topic(self.target, max_message_bytes=2000)
        lines = [json.dumps({"value": value}) for value in (*["a" * 500] * 20, "x" * 2500, "b")]
        self.assertIn("1 failed", self.load(self.target, "\n".join(lines), check=False).stderr)
        self.assertEqual(len(self.read(self.target)), 21)

    def test_a_record_that_would_fail_its_batch_fails_alone(self):
        self.node.create_topic(self.target, cleanup_policy="compact", message_timestamp_after_max_ms=DAY_MS)
        good, future = {"key": "k", "value": "v"}, int(time.time() * 1000) + 2 * DAY_MS
        done = self.load(self.target, "\n".join(map(json.dumps, [good, good | {"timestamp": future}, good, {"value": "v"}, good])), check=False)
        self.assertRegex(done.stderr, "(?s)line 2: .*message.timestamp.after.max.ms.*--new-timestamps.*line 4: .*no key")
        self.assertEqual(len(self.read(self.target)), 3)

    def test_records_beyond_the_retention_give_a_warning(self):
        self.node.create_topic(self.target)
        line = json.dumps({"value": "old", "timestamp": int(time.time() * 1000) - 30 * DAY_MS})
        self.assertIn("1 record is older than the retention", self.load(self.target, line).stderr)
        self.assertNotIn("warning:", self.load(self.target, line, "--new-timestamps").stderr)
        self.assertIn("1 record got the current time", self.load(self.target, json.dumps({"value": "1969", "timestamp": -5000})).stderr)
        self.node.millrace("topic", "alter", self.target, "-c", "message.timestamp.type=LogAppendTime")
        self.assertIn("1 record got the current time", self.load(self.target, line).stderr)

    def test_an_interrupted_export_fails_and_so_does_its_import(self):
        self.create_both(1)
        self.write(self.source, [{"value": "x" * 1000}] * 2000)
        with subprocess.Popen([harness.BIN / "millrace", "consume", self.source, "-e", "-o", "json", "-b", self.node.address],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
            first = process.stdout.readline()  # the full pipe holds the rest up
            process.terminate()
            file = first + process.stdout.read()
        self.assertEqual(process.returncode, 1)
        self.assertIn("the input lacks records", self.load(self.target, file, check=False).stderr)

    def test_tsv_says_that_it_prints_base64(self):
        self.node.create_topic(self.source)
        self.write(self.source, [{"value": "text"}, {"value": b"\xff"}])
        self.assertIn("base64, first at offset 1", self.node.millrace("consume", self.source, "-e", "-o", "tsv").stderr)


class CopyTest(RecordsTest):
    @contextlib.contextmanager
    def start_copy(self, *options):
        with subprocess.Popen([harness.BIN / "millrace", "topic", "copy", self.source, self.target, "-b", self.node.address, *options],
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    def test_ten_kills_lose_and_double_nothing(self):
        self.create_both(4)
        self.node.millrace("quota", "set", "--client-id", "slow", "producer_byte_rate=1MB")
        written = 0

        def target_end():
            return sum(item["log_end"] for item in json.loads(self.node.millrace("topic", "offsets", self.target, "-o", "json").stdout)["items"])
        for number in [signal.SIGKILL] * 10 + [signal.SIGINT]:
            wanted = target_end() + 100_000  # every run has a backlog that outlasts it, however much the runs before have copied
            self.write(self.source, ({"key": str(key), "value": f"{key:0200}"} for key in range(written, wanted)))
            written = wanted
            with self.start_copy("-X", "client.id=slow") as process:
                self.assertIn("the copy", process.stderr.readline())  # until it is fenced, the killed run's requests still append
                before = target_end()
                harness.wait_until(lambda before=before: target_end() > before + 100, "the copy to write", pause=0.01)
                time.sleep(random.uniform(0, 0.3))
                process.send_signal(number)
                process.communicate(timeout=harness.COMMAND_SECONDS)
            self.assertEqual(process.returncode, 1 if number == signal.SIGINT else -number)
        self.assertIn("continuing the copy", self.copy(self.target).stderr)
        self.assertTrue(self.read(self.target) == self.read(self.source))
        self.assertIn("copied 0 records", self.copy(self.target).stderr)

    def test_headers_that_librdkafka_would_change_stop_a_copy_and_an_export(self):
        self.create_both(2)
        for partition, names in enumerate((["a", "a\0b"], ["a"] * 100_001)):
            lines = [json.dumps({"value": "v", "headers": [{"key": name, "value": None} for name in each]})
                     for each in (["a", "a", ""], names)]
            self.node.millrace("produce", self.source, "-p", str(partition), "--format", "json", stdin="\n".join(lines))
            read = ("consume", self.source, "-p", str(partition), "-e")
            self.assertEqual(self.node.millrace(*read).stdout, "v\nv\n")
            for done in (self.node.millrace(*read, "-f", "%h", check=False), self.node.millrace(*read, "-o", "json", check=False),
                         self.node.millrace(*read, "--grep", "b", check=False), self.copy(self.target, "-p", str(partition), check=False),
                         self.copy(self.target, "-p", str(partition), "--grep", "b", check=False)):
                self.assertEqual(done.returncode, 1)
                self.assertIn(f"cannot read the headers at offset 1 of {self.source}/{partition}", done.stdout + done.stderr)
            self.node.millrace("produce", self.source, "-p", str(partition), stdin="last\n")
            self.copy(self.target, "-p", str(partition), "--until", "1")
            self.copy(self.target, "-p", str(partition), "--offset", "2")
        self.assertEqual([(value, len(headers)) for value, headers in self.read(self.target, ("value", "headers"))], [("v", 3), ("last", 0)] * 2)

    def test_a_header_name_that_is_not_utf8_survives_an_import_and_an_export(self):
        self.create_both(1)
        headers = [{"key": "/w==", "key_encoding": "base64", "value": "x"}]
        self.node.millrace("produce", self.source, "--format", "json", stdin=json.dumps({"value": "v", "headers": headers}))
        self.assertEqual(self.read(self.source, ("headers",)), [(headers,)])

    def test_a_search_is_copied_and_continued(self):
        self.create_both(2)
        now = int(time.time() * 1000)
        self.write(self.source, [{"value": value, "timestamp": now + ms, "partition": 1, "headers": {"h": b"\xff"}} for value, ms in (
            ("refund old", -DAY_MS), ("refund 1", -5000), ("refund fast clock", 600_000), ("refund late", -DAY_MS), ("refund 2", -3000),
            ("paid", -4000))])
        search = (self.target, "--offset", "@-1h", "--until", "@now", "--grep", "refund")
        self.assertIn("would copy 2 records", self.copy(*search, "--dry-run").stderr)
        self.copy(*search)
        self.write(self.source, [{"value": "refund after the first --until", "partition": 1},
                                 {"value": "refund before the first --offset", "partition": 1, "timestamp": now - DAY_MS}])
        self.copy(*search)
        self.assertEqual(self.read(self.target), [record for record in self.read(self.source) if record[3] in ("refund 1", "refund 2")])
        self.assertRegex(self.copy(self.target).stderr, "(?s)would be written twice.*copied 8 records")
        self.assertIn("copied 8 records", self.copy(self.target, "--name", "again").stderr)
        self.assertIn("had other topics", self.copy(self.target, "--name", "again", "--grep", "paid", check=False).stderr)
        self.node.millrace("group", "seek", "billing", self.source, "--to", "start")
        self.assertIn("no copy has written", self.copy(self.target, "--name", "billing", check=False).stderr)

    def test_new_timestamps_make_another_copy(self):
        self.create_both(1)
        self.write(self.source, [{"value": "old", "timestamp": int(time.time() * 1000) - 30 * DAY_MS}])
        self.assertIn("use --new-timestamps", self.copy(self.target).stderr)
        self.assertRegex(self.copy(self.target, "--new-timestamps").stderr, "(?s)would be written twice.*copied 1 record ")

    def test_a_run_ends_where_the_source_ended_at_its_start(self):
        """Otherwise it would send back again the letters that fail again."""
        self.create_both(1)
        self.write(self.source, [{"value": "first"}] * 2)
        with self.start_copy() as process:
            self.assertIn("starting the copy", process.stderr.readline())
            process.send_signal(signal.SIGSTOP)
            try:
                self.write(self.source, [{"value": "later"}])
            finally:
                process.send_signal(signal.SIGCONT)
            self.assertIn("copied 2 records", process.communicate(timeout=harness.COMMAND_SECONDS)[1])
        self.assertIn("copied 1 record ", self.copy(self.target).stderr)

    def test_a_refused_copy_leaves_a_running_one_of_its_name_alone(self):
        self.create_both(1)
        self.write(self.source, [{"value": "first"}])
        with self.start_copy("--name", "running", "--until", "@+10m") as process:
            harness.wait_until(lambda: self.read(self.target), "the first record")
            self.assertIn("had other topics", self.copy(self.target, "--name", "running", "--grep", "other", check=False).stderr)
            self.write(self.source, [{"value": "second"}])
            harness.wait_until(lambda: len(self.read(self.target)) == 2 or process.poll() is not None, "the second record")
            process.send_signal(signal.SIGINT)
            self.assertIn("copied 2 records", process.communicate(timeout=harness.COMMAND_SECONDS)[1])

    def test_a_copy_that_retention_overtakes_continues_at_the_log_start(self):
        self.create_both(1)
        self.write(self.source, [{"value": "first"}])
        with self.start_copy("--until", "@+10m") as process:
            harness.wait_until(lambda: self.read(self.target), "the first record")
            process.send_signal(signal.SIGSTOP)
            try:
                # The response to a fetch in flight can hold the first of these batches.
                for _ in range(3):
                    self.write(self.source, [{"value": "x" * 700_000}])
                self.node.millrace("topic", "delete-records", self.source, "--before", "end", "--yes")
            finally:
                process.send_signal(signal.SIGCONT)
            self.assertRegex(process.communicate(timeout=harness.COMMAND_SECONDS)[1], "(?s)has no offset.*\n  the same command tries again")
        self.write(self.source, [{"value": "last"}])
        with self.start_copy("--until", "@+10m") as process:
            harness.wait_until(lambda: ("last",) in self.read(self.target, ("value",)), "the last record")
            process.send_signal(signal.SIGINT)
            self.assertRegex(process.communicate(timeout=harness.COMMAND_SECONDS)[1], "to 3 of .* were deleted before they were read")

    def test_a_copy_that_an_open_transaction_holds_back_fails(self):
        self.create_both(2)
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "transactional.id": self.source})
        producer.init_transactions(60)
        self.write(self.source, [{"value": "before", "partition": partition} for partition in (0, 1)])
        producer.begin_transaction()
        producer.produce(self.source, "open", partition=1)
        self.assertEqual(producer.flush(60), 0)
        self.write(self.source, [{"value": "behind", "partition": 1}])
        for options in (("--dry-run",), (), ("--until", "@+1s", "--dry-run", "--name", "timed")):
            done = self.copy(self.target, *options, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, "(?s) 2 records.*1 partition of .* was not read to its end")
        for options in (("--until", "1"), ("-p", "0"), ("-p", "1", "--offset", "3"), ("-X", "isolation.level=read_uncommitted")):
            self.copy(self.target, "--dry-run", "--name", "whole", *options)
        producer.commit_transaction(60)
        harness.wait_until(lambda: len(self.read(self.source)) == 4, "the transaction's marker")
        self.assertIn("copied 2 records", self.copy(self.target).stderr)
        self.assertEqual(self.read(self.target), self.read(self.source))
        self.write(self.source, [{"value": "beyond --until", "partition": 1}])
        self.copy(self.target, "--until", "4")
        self.node.millrace("topic", "delete-records", self.source, "-p", "1", "--before", "4", "--yes")
        for options in ((), ("--until", "4")):
            self.assertNotIn("deleted", self.copy(self.target, *options).stderr, "only the marker is gone")

    def test_a_copy_fails_once_for_records_that_were_deleted_since_its_last_run(self):
        self.create_both(1)
        self.write(self.source, [{"value": "first"}])
        self.copy(self.target)
        self.copy(self.target, "--until", "1")
        self.write(self.source, [{"value": "deleted"}, {"value": "last"}])
        self.node.millrace("topic", "delete-records", self.source, "--before", "2", "--yes")
        done = self.copy(self.target, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "(?s)offsets 1 to 1 .*copied 1 record .*the copy may lack records")
        self.copy(self.target)
        self.copy(self.target, "--until", "1")

    def test_a_killed_run_leaves_the_report_of_deleted_records_to_the_next(self):
        self.create_both(1)
        self.node.millrace("quota", "set", "--client-id", "crawling", "producer_byte_rate=100KB")
        self.copy(self.target)
        self.write(self.source, [{"value": "x" * 500}] * 20_000)
        self.node.millrace("topic", "delete-records", self.source, "--before", "1", "--yes")
        with self.start_copy("-X", "client.id=crawling"):
            harness.wait_until(lambda: self.export(self.target, "-X", "isolation.level=read_uncommitted"), "the copy to write")
        self.assertIn("the copy may lack records", self.copy(self.target, check=False).stderr)
        self.copy(self.target)

    def test_an_added_partition_is_copied_from_its_start(self):
        self.create_both(1)
        self.copy(self.target, "--offset", "end")
        self.node.millrace("topic", "alter", self.source, "-p", "2")
        self.write(self.source, [{"value": "new", "partition": 1}] * 3)
        self.assertIn("copied 3 records", self.copy(self.target, "--offset", "end").stderr)

    def test_a_target_that_is_recreated_gets_nothing(self):
        self.create_both(1)
        self.write(self.source, [{"value": "first"}])
        with self.start_copy("--until", "@+10m") as process:
            harness.wait_until(lambda: self.read(self.target), "the first record")
            self.node.millrace("topic", "delete", self.target, "--yes")
            self.node.create_topic(self.target)
            self.write(self.source, [{"value": "second"}])
            self.assertIn("deleted during the copy", process.communicate(timeout=harness.COMMAND_SECONDS)[1])
        self.assertEqual(self.read(self.target), [])

    def test_a_letter_that_its_origin_refuses_holds_up_no_other_origin(self):
        self.node.create_topic(self.source)
        self.node.create_topic("small", max_message_bytes=1000)
        self.node.create_topic("keyed", cleanup_policy="compact")
        letters = [*[("small", None, "a" * 100)] * 50, ("keyed", None, "no key"), ("small", None, "x" * 1500), ("small", None, "b"), ("keyed", "k", "c")]
        self.write(self.source, [{"key": key, "value": value, "headers": {"__connect.errors.topic": topic, "__connect.errors.partition": "0"}}
                                 for topic, key, value in letters])
        self.assertRegex(self.copy("--to-origin", check=False).stderr, "(?s)offset 50 .* no key.*offset 51 .* max.message.bytes.*copied 51 records.*try 2 of them")
        self.assertIn("would be written twice", self.copy("--to-origin", "--key", "k", check=False).stderr)
        self.node.millrace("topic", "alter", "small", "--delete-config", "max.message.bytes")
        self.copy("--to-origin")
        self.assertEqual(self.read("small", ("value",)), [(value,) for topic, _, value in letters if topic == "small"])

    def test_the_limit_of_an_origin_is_applied_exactly(self):
        self.node.create_topic(self.source)
        self.node.create_topic(self.target, max_message_bytes=1000)
        self.write(self.source, [{"value": value, "headers": {"__connect.errors.topic": self.target, "__connect.errors.partition": "0"}}
                                 for value in ("x" * 930, "x" * 931, "x" * 5000, random.randbytes(2000))])
        self.assertRegex(self.copy("--to-origin", check=False).stderr, "(?s)offset 1 .* needs 1001 bytes.*copied 1 record ")
        self.assertRegex(self.copy("--to-origin", "-z", "zstd", check=False).stderr, "(?s)offset 3 .* max.message.bytes.*copied 2 records")

    def test_every_skipped_letter_is_named(self):
        self.node.create_topic(self.source)
        self.write(self.source, [{"value": "no origin"}] * 12)
        self.assertIn("offset 11 of", self.copy("--to-origin", check=False).stderr)

    def test_a_share_groups_progress_vouches_for_an_original_from_a_fast_clock(self):
        self.create_both(1)
        self.write(self.target, [{"value": "job", "timestamp": int(time.time() * 1000) + 60_000}])
        self.node.millrace("config", "set", "share.auto.offset.reset=earliest", "--group", "workers")
        self.node.millrace("consume", self.target, "--share-group", "workers", "-n", "1")
        self.write(self.source, [{"value": None, "headers": {f"__dlq.errors.{name}": value for name, value in (
            ("topic", self.target), ("partition", "0"), ("offset", "0"), ("group", group))}} for group in ("workers", "unknown")])
        self.assertRegex(self.copy("--to-origin", check=False).stderr, "(?s)offset 1 .* may have been replaced.*copied 1 record ")

    def test_a_record_that_the_target_refuses_stops_the_copy(self):
        self.node.create_topic(self.source)
        self.node.create_topic(self.target, max_message_bytes=1000)
        self.write(self.source, [{"value": value} for value in ("a", "x" * 1500, "b")])
        self.assertIn("max.message.bytes", self.copy(self.target, check=False).stderr)
        self.node.millrace("topic", "alter", self.target, "--delete-config", "max.message.bytes")
        self.copy(self.target)
        self.assertEqual(self.read(self.target), self.read(self.source))

    def test_dead_letters_go_back_or_stay(self):
        def origin(prefix, topic, partition, offset):
            return [(f"{prefix}topic", topic), (f"{prefix}partition", partition), (f"{prefix}offset", offset)]
        self.node.create_topic(self.source)
        self.node.create_topic("jobs", 3)
        self.write("jobs", [{"key": "k", "value": "job", "partition": 2, "headers": {"trace": "1"}}])
        self.write(self.source, [
            {"value": "late 1", "headers": origin("__connect.errors.", "late", "0", "5")},
            {"value": None, "headers": origin("__dlq.errors.", "jobs", "2", "0")},
            {"value": None, "headers": origin("__dlq.errors.", "jobs", "2", "77")},
            {"value": "no origin"},
            {"value": "spring", "timestamp": int(time.time() * 1000) - DAY_MS,
             "headers": [("own", "x"), *origin("kafka_dlt-original-", "jobs", struct.pack(">i", 1), struct.pack(">q", 9))]},
            {"value": "late 2", "headers": origin("__connect.errors.", "late", "0", "6")}])
        done = self.copy("--to-origin", check=False)
        self.assertEqual(done.returncode, 1)
        for text in ("4 dead letters were not sent back", "offset 77 of jobs/2 is gone", "name no origin", "cannot write to late"):
            self.assertIn(text, done.stderr)
        job = (2, "k", "job", [{"key": "trace", "value": "1"}])
        expected = [(1, None, "spring", [{"key": "own", "value": "x"}]), job, job]
        self.node.create_topic("late")
        for count, options in ((2, ()), (0, ("--new-timestamps",))):
            self.assertIn(f"copied {count} records", self.copy("--to-origin", *options).stderr)
            self.assertEqual(self.read("jobs", ("partition", "key", "value", "headers")), expected)
        self.assertEqual(self.read("late", ("value",)), [("late 1",), ("late 2",)])
        self.assertEqual(len(self.read(self.source)), 6)


if __name__ == "__main__":
    unittest.main()
