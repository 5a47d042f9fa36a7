#!/usr/bin/env python3
"""A node keeps to millrace.memory.bytes under many clients, batches and producers, and restarts without touching idle logs.

./dev soak runs the full sizes, and CI a tenth of them.
"""

import concurrent.futures
import contextlib
import json
import os
import re
import socket
import tempfile
import unittest
import urllib.request

import harness
from harness.quorum_cluster import QuorumCluster
from harness.raw_client import RawClient, fetch_request, produce_request, record_batch

MIB = 1 << 20
TENTHS = 10 if harness.LONG else 1


def metric(node, name):
    return float(re.search(rf"^{re.escape(name)} (\S+)", node.metrics(), re.MULTILINE)[1])


def used_for(node, purpose):
    return metric(node, f'millrace_memory_used_bytes{{purpose="{purpose}"}}')


def consume(client, request, wanted_bytes):
    while wanted_bytes > 0:
        client.sendall(request)
        wanted_bytes -= len(client.response())


class MemoryTest(unittest.TestCase):
    def start(self, settings, partitions=4):
        node = harness.Node(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-test-")), settings)
        self.addCleanup(node.kill)
        node.start().create_topic("t", partitions)
        return node

    def connect(self, node):
        return self.enterContext(RawClient(node.address))

    def serve_crowd(self, limit, consumers, producers):
        """All clients use one node of three."""
        cluster = QuorumCluster(self, 3)
        for node in cluster.nodes:
            # On a busy machine only the crowded node waits for the CPU. It would be demoted, and these clients cannot find a new leader.
            node.settings |= {"millrace.memory.bytes": limit, "millrace.slow.disk.threshold.ms": 0}
        cluster.start()
        leader = cluster.node(1)
        leader.create_topic("t", 150)
        cluster.wait_for_replicas("t")
        led = [each["partition"] for each in cluster.partitions("t") if each["leader_id"] == 1]
        self.connect(leader).produce(produce_request("t", led, record_batch(16_000)), in_flight=70 if consumers else 1)
        elections = [node.leads_in_terms() for node in cluster.nodes]
        large = produce_request("t", led[:4], record_batch(240_000))
        jobs = [(consume, self.connect(leader), fetch_request("t", led), 8 * MIB) for _ in range(consumers)]
        jobs += [(RawClient.produce, self.connect(leader), large, 5) for _ in range(producers)]
        with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
            for job in [pool.submit(*job) for job in jobs]:
                job.result()
        peaks = [node.process_counter("status", "VmHWM") // MIB for node in cluster.nodes]
        print(f"{consumers} consumers and {producers} producers under {limit // MIB} MiB: peaks of {peaks} MiB")
        self.assertLess(max(peaks), limit // MIB)
        self.assertEqual([node.leads_in_terms() for node in cluster.nodes], elections)

    def test_consumers_that_are_behind_and_producers_are_all_served(self):
        self.serve_crowd(512 * MIB, 50 * TENTHS, 30 * TENTHS)

    def test_a_burst_of_producers_is_served(self):
        self.serve_crowd(256 * MIB, 0, 64)

    def test_requests_for_many_partitions_count_with_their_state(self):
        node = self.start({"millrace.memory.bytes": 128 * MIB}, partitions=500)
        clients = [self.connect(node) for _ in range(400)]
        for request in (produce_request("t", range(400), record_batch()), fetch_request("t", range(500))):
            for client in clients:
                client.sendall(request)
            with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
                self.assertTrue(all(pool.map(RawClient.response, clients)))
        self.assertLess(node.process_counter("status", "VmHWM"), 128 * MIB)

    def test_stalled_clients_do_not_starve_the_others(self):
        node = self.start({"millrace.memory.bytes": 128 * MIB})
        client = self.connect(node)
        large = produce_request("t", [0], record_batch(1_000_000))
        client.produce(large)
        for _ in range(20):
            self.connect(node).sendall(large[:50_000])
            reader = self.connect(node)
            reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            reader.sendall(fetch_request("t", [0]))
        self.assertEqual(client.produce(large), [1])
        consume(client, fetch_request("t", [0]), 4 * MIB)
        node.wait_for_log("other clients need the memory (millrace.inflight.bytes)")
        self.assertNotIn("too slowly", node.log_tail(20))

    def test_a_request_that_can_never_fit_names_the_limit(self):
        node = self.start({"millrace.memory.bytes": 128 * MIB})
        client = self.connect(node)
        client.sendall((17 * MIB).to_bytes(4, "big"))
        self.assertRaises(ConnectionError, client.response)
        harness.wait_until(lambda: "an eighth of millrace.memory.bytes" in node.log_tail(), node.log_tail)

    def test_memory_does_not_grow_with_stored_batches(self):
        node = self.start({"millrace.index.cache.bytes": MIB // 2}, partitions=50)
        client = self.connect(node)
        sizes = []
        for _ in range(6):
            for _ in range(40 * TENTHS):
                client.produce(produce_request("t", range(50), record_batch()), in_flight=50)
            harness.wait_until(lambda: 0 < used_for(node, "indexes") <= MIB // 2, "the indexes to fit their budget")
            sizes.append(node.process_counter("status", "RssAnon"))
        print(f"after each {100_000 * TENTHS} batches: {[round(size / MIB, 1) for size in sizes]} MiB")
        node.kill()
        node.start()
        self.assertLessEqual(harness.wait_until(lambda: used_for(node, "indexes"), "the indexes to be counted"), MIB // 2)
        self.assertEqual(node.millrace("consume", "t", "--partition", "7", "--offset", "start", "-e").stdout, "v\n" * 12_000 * TENTHS)

    def test_a_start_after_a_crash_returns_the_memory_of_the_journal(self):
        node = self.start({}, partitions=50)
        client = self.connect(node)
        for _ in range(40):
            client.produce(produce_request("t", range(50), record_batch(1000)), in_flight=25)
        node.kill()
        node.start()
        self.assertGreater(node.process_counter("status", "VmHWM"), 64 * MIB)
        self.assertLess(node.process_counter("status", "RssAnon"), 24 * MIB)

    def test_a_flood_of_producers_leaves_a_busy_one_also_across_a_crash(self):
        node = self.start({"millrace.producers.bytes": 2 * MIB}, partitions=50)
        client = self.connect(node)
        busy = [produce_request("t", [0], record_batch(producer=0, sequence=sequence)) for sequence in range(5)]
        for request in busy:
            client.produce(request)
        for producer in range(1, 500 * TENTHS):
            client.produce(produce_request("t", range(50), record_batch(producer=producer)))
        self.assertGreater(metric(node, "millrace_producers_evicted_total"), 0)
        for _ in range(2):
            self.assertTrue(MIB < used_for(node, "producers") <= 2 * MIB)
            self.assertEqual([self.connect(node).produce(request)[0] for request in busy], [0, 1, 2, 3, 4])
            node.kill()
            node.start()

    def test_a_clean_restart_leaves_unchanged_logs_alone(self):
        """With so many replicas, a stop would abandon its checkpoint if they were small."""
        partitions = 2000 if harness.LONG else 600
        node = self.start({}, partitions)

        def produce(sequence):
            return self.connect(node).produce(produce_request("t", range(partitions), record_batch(10_000, producer=1, sequence=sequence)))

        for sequence in range(50):
            produce(sequence)

        def stop_and_list_files():
            self.assertEqual(node.stop(), 0)
            return {file: file.stat().st_ctime_ns for file in node.data.glob("t-*/*")}

        before = stop_and_list_files()
        node.start()
        read_bytes = node.process_counter("io", "rchar") // partitions
        print(f"a start with {partitions} replicas reads {read_bytes} bytes for each")
        self.assertLess(read_bytes, 32 << 10)
        self.assertEqual(produce(45), [45] * partitions)
        self.assertEqual(stop_and_list_files(), before)

    def test_the_loops_follow_the_cpu_set_and_the_api_shows_the_memory(self):
        with contextlib.ExitStack() as stack:
            stack.callback(os.sched_setaffinity, 0, os.sched_getaffinity(0))
            os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
            node = self.start({"millrace.memory.bytes": 256 * MIB})
        self.assertIn(" loops=1 ", node.log_tail(20))
        with urllib.request.urlopen(f"http://{node.http}/api/v1/cluster", timeout=30) as response:
            memory = json.load(response)["nodes"][0]["memory"]
        self.assertEqual(memory["limit_bytes"], 256 * MIB)
        self.assertIn({"purpose": "producers", "bytes": 0, "budget_bytes": 16 * MIB // 384 * 384}, memory["purposes"])


if __name__ == "__main__":
    unittest.main()
