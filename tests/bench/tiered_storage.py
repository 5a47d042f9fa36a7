#!/usr/bin/python3
"""One partition uploads a backlog and is read back, with 30 ms and 80 MB/s for each request to the tests' S3 server."""

import argparse
import collections
import concurrent.futures
import json
import pathlib
import sys
import time
import typing
import unittest
from collections.abc import Callable

import payloads

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
import harness
from harness import tiers
from harness.compression import sum_of_series
from harness.loopback_http import Response
from harness.quorum_cluster import QuorumCluster

REQUEST_SECONDS, BYTES_PER_SECOND = 0.03, 80e6
UPLOADED_BYTES = "kafka_server_brokertopicmetrics_remotelogsizebytes"
READERS = 100


class TieredBench:
    def __init__(self, test: unittest.TestCase, options: argparse.Namespace) -> None:
        self.node = QuorumCluster(test, 1).node(1)
        self.node.settings.update({"millrace.memory.bytes": options.memory, "millrace.tier.upload.interval.ms": "1000"})
        self.bucket = tiers.add_bucket(test, [self.node])
        self.bucket.lasting_fault = self.serve_slowly
        self.requests: collections.Counter[str] = collections.Counter()
        self.node.start()
        self.node.create_topic("t", remote_storage_enable="true", remote_log_copy_disable="true")
        events = self.node.directory / "events"
        events.write_bytes(payloads.json_lines())
        self.written = self.load("produce", "--bytes", options.bytes, *(["--payload-file", str(events)] if options.json else []))

    def serve_slowly(self, request: typing.Any, serve: Callable[[typing.Any], Response]) -> Response:
        began, response = time.monotonic(), serve(request)
        self.requests[request.command] += not request.path.endswith(".manifest")
        time.sleep(max(0, began + REQUEST_SECONDS + (len(request.body) + len(response.body)) / BYTES_PER_SECOND - time.monotonic()))
        return response

    def load(self, *arguments: str) -> typing.Any:
        command = [harness.BIN / "bench_rdkafka", *arguments, "--address", self.node.address, "--topic", "t", "--partitions", "1", "--seconds", "600"]
        return json.loads(harness.run(command, seconds=700).stdout)

    def read(self, offset: int, count: int) -> None:
        harness.run(["kcat", "-C", "-b", self.node.address, "-t", "t", "-p", "0", "-o", str(offset), "-c", str(count), "-f", "", "-q"], seconds=600)

    def measure_upload(self) -> None:
        size, began = tiers.local_bytes([self.node], "t"), time.monotonic()
        self.node.millrace("topic", "alter", "t", "-c", "remote.log.copy.disable=false", "-c", "local.retention.ms=0")
        harness.wait_until(lambda: sum_of_series(self.node.metrics(), UPLOADED_BYTES) >= size, "all is uploaded", seconds=600, pause=0.1)
        stored = sum(file.stat().st_size for file in self.bucket.folder.iterdir())
        print(f"upload: {size / 1e6 / (time.monotonic() - began):.0f} MB/s, {self.requests['PUT']} PUTs, "
              f"{stored / self.written['bytes']:.3f} stored bytes for each")
        tiers.wait_until_only_uploaded([self.node], "t")

    def measure_reads(self) -> None:
        began = time.monotonic()
        self.read(self.written["records"] // 2, 1)
        print(f"first old record: {1000 * (time.monotonic() - began):.0f} ms, with the start of kcat")
        self.requests.clear()
        began = time.monotonic()
        self.load("consume", "--bytes", str(self.written["bytes"]), "--set", "queued.min.messages=10000000", "--set", "queued.max.messages.kbytes=1000000")
        print(f"read: {self.written['bytes'] / 1e6 / (time.monotonic() - began):.0f} MB/s, {self.requests['GET']} GETs")
        share = self.written["records"] // READERS
        with concurrent.futures.ThreadPoolExecutor(READERS) as pool:
            list(pool.map(lambda number: self.read(number * share, share), range(READERS)))
        print(f"{READERS} readers: {self.node.process_counter('status', 'VmHWM') >> 20} MiB resident at most")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", action="store_true", help="JSON events instead of random bytes")
    parser.add_argument("--bytes", default=str(1 << 30))
    parser.add_argument("--memory", default="0", help="millrace.memory.bytes")
    test = unittest.TestCase()
    try:
        bench = TieredBench(test, parser.parse_args())
        bench.measure_upload()
        bench.measure_reads()
    finally:
        test.doCleanups()


if __name__ == "__main__":
    main()
