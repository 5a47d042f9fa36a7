#!/usr/bin/env python3
"""Unmodified clients push their metrics (KIP-714), and a real Prometheus scrapes them from /metrics/clients."""

import re
import signal
import subprocess
import sys
import unittest

import harness
from harness import prometheus, telemetry
from harness.browser import http_request
from harness.members import PEERS
from harness.quorum_cluster import QuorumCluster
from harness.telemetry import PRODUCER, JavaApplication, RawPusher, metric

COUNTERS = [f"{PRODUCER}record_{name}_total" for name in ("send", "error", "retry")]


class OneNodeTest(unittest.TestCase):
    def setUp(self):
        self.cluster = QuorumCluster(self, 1)
        [self.node] = self.cluster.nodes
        self.node.settings.update({"millrace.client.metrics.series.max": "500", "offsets.topic.num.partitions": "1", "group.initial.rebalance.delay.ms": "0"})
        self.cluster.start()
        self.node.millrace("topic", "create", "orders", "-c", telemetry.MESSAGE_BYTES)

    def spawn(self, command):
        process = self.enterContext(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL))
        self.addCleanup(process.kill)

    def test_three_clients_reach_prometheus_and_the_counters_are_exact(self):
        self.node.millrace("metrics", "subscribe", "--interval", "500ms")
        self.spawn([sys.executable, PEERS / "telemetry_peer.py", self.node.address, "orders"])
        self.spawn([harness.require_client("go") / "member_peer", self.node.address, "go", "orders"])
        java = JavaApplication(self, self.node.address, "orders")
        self.assertEqual([len(each) for each in java.instance_ids], [22, 22])
        totals = java.send(100_000)
        self.assertEqual(totals[1], 100)
        scraper = prometheus.Prometheus(self, [self.node], least_seconds=600)  # the alert must not clear before the test looks
        for client in ("java-producer", "python-producer"):
            scraper.wait_for(f'{PRODUCER}record_queue_time_max{{client_id="{client}", user="ANONYMOUS"}}')
        for client in ("java-consumer", "python-consumer"):
            scraper.wait_for(f'clients_org_apache_kafka_consumer_poll_idle_ratio_avg{{client_id="{client}"}}')
        harness.run(["promtool", "check", "metrics"], stdin=telemetry.page(self.node))
        scraper.wait_for('clients_org_apache_kafka_consumer_coordinator_commit_latency_avg{software="kgo"}')
        software = {item["client_id"]: item["software"] for item in http_request(f"http://{self.node.http}/api/v1/clients").json["items"]}
        self.assertRegex(software["java-consumer"], r"^apache-kafka-java \d")
        totals = java.send(500)
        # Java's producer often ends its thread before it has sent its last push.
        harness.wait_until(lambda: [telemetry.total([self.node], name) for name in COUNTERS] == totals, f"a push with {totals}")
        java.close()
        harness.wait_until(lambda: not re.search(r'_(max|avg){client_id="java', telemetry.page(self.node)), "the gauges to go")
        self.assertEqual([telemetry.total([self.node], name) for name in COUNTERS], totals)
        scraper.wait_until_firing("ProducerDropsRecords")

    def test_a_client_that_invents_names_stays_within_the_limits_and_its_text_stays_text(self):
        self.node.millrace("config", "set", "metrics=*", "interval.ms=1m", "--subscription", "all")
        text = '"} 1\nup 0\n# HELP \\ <script> \N{SNOWMAN}'
        self.assertEqual(self.enterContext(RawPusher(self.node.address, text)).push([metric("own.total", 3, {"topic": text})]), 0)
        for number in range(20):
            with RawPusher(self.node.address, "inventor") as inventor:
                self.assertEqual(inventor.push(metric(f"name.{number}.{each}.total", 1) for each in range(1000)), 0)
                self.assertEqual(inventor.push([]), 89)
        scraper = prometheus.Prometheus(self, [self.node])
        scraper.wait_for('millrace_client_metrics_series == 500 and on () millrace_client_metrics_dropped_total{reason="limit"} == 19501')
        scraper.wait_for("clients_own_total")
        [own] = scraper.query("clients_own_total")
        self.assertEqual((own["metric"]["topic"], own["metric"]["client_id"], own["value"][1]), (text, text, "3"))

    def test_kafkas_script_and_the_command_manage_the_same_subscriptions(self):
        def script(*arguments):
            return harness.java_tool("ClientMetricsCommand", "--bootstrap-server", self.node.address, *arguments).stdout
        script("--alter", "--name", "apps", "--metrics", "org.apache.kafka.producer.,org.apache.kafka.consumer.", "--interval", "5000", "--match", "client_id=app-.*")
        self.node.kill()
        self.node.start()
        self.assertEqual({item["name"]: (item["value"], item["source"]) for item in self.cluster.items(self.node.address, "config", "show", "--subscription", "apps")},
                         {"interval.ms": ("5000", "subscription"), "match": ("client_id=app-.*", "subscription"),
                          "metrics": ("org.apache.kafka.producer.,org.apache.kafka.consumer.", "subscription")})
        self.node.millrace("metrics", "subscribe")
        self.assertIn("interval.ms=30000", script("--describe", "--name", "millrace"))
        script("--delete", "--name", "apps")
        self.assertEqual(script("--list").split(), ["millrace"])
        self.assertIn("plain prefixes", self.node.millrace("config", "set", "metrics=org.*", "--subscription", "other").stderr)
        self.node.millrace("metrics", "unsubscribe")
        self.assertEqual([(item["name"], item["metrics"]) for item in self.cluster.items(self.node.address, "metrics", "subscriptions")], [("other", "org.*")])
        self.assertEqual(self.node.millrace("metrics", "unsubscribe", check=False).returncode, 1)


class FailoverTest(unittest.TestCase):
    def test_pushes_continue_on_another_node_and_no_delta_counts_twice(self):
        cluster = QuorumCluster(self, 3)
        cluster.start()
        cluster.millrace(cluster.addresses(), "topic", "create", "orders", "-p", "3", "-r", "3", "-c", telemetry.MESSAGE_BYTES)
        cluster.millrace(cluster.addresses(), "metrics", "subscribe", "--interval", "500ms")
        java = JavaApplication(self, cluster.addresses(), "orders")
        java.send(20_000)
        harness.wait_until(lambda: telemetry.total(cluster.nodes, COUNTERS[1]) == 20, "the first errors")
        java.process.send_signal(signal.SIGSTOP)  # after a push that gets no response, Java waits for five minutes
        lost = max(cluster.nodes, key=lambda node: telemetry.total([node], COUNTERS[1]))
        counted = telemetry.total([lost], COUNTERS[1])
        lost.kill()
        java.process.send_signal(signal.SIGCONT)
        others = [node for node in cluster.nodes if node is not lost]
        before = telemetry.total(others, COUNTERS[0])
        harness.wait_until(lambda: java.send(1) and telemetry.total(others, COUNTERS[0]) > before, "a push to another node", 90, pause=0.2)
        java.send(30_000)
        harness.wait_until(lambda: telemetry.total(others, COUNTERS[1]) >= 50 - counted, "the later errors")
        java.close()
        self.assertEqual(telemetry.total(others, COUNTERS[1]), 50 - counted)


if __name__ == "__main__":
    unittest.main()
