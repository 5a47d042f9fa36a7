#!/usr/bin/env python3
"""Runs all features together on six nodes in three zones, under a seeded schedule of faults. Then it restores a new cluster from the bucket,
and compares it with the old one.

It extends a run of chaos.py, and needs root too. The faults come one at a time, so that a stall has one cause. The nodes of the third zone
restart only once, after a sixth of the time, so that a leak shows. --dir also gets resources.jsonl, with samples of each node.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import math
import operator
import os
import pathlib
import random
import shutil
import signal
import threading
import time
import traceback
import zlib

import chaos  # sets the path of the other modules

# isort: split
import bounded_faults
import bucket_process
import node_resources
import production_clients
import production_load
from confluent_kafka import ConsumerGroupTopicPartitions
from confluent_kafka.admin import AdminClient
from harness import streams_application
from harness.securing import AUTHORIZER
from harness.tls_files import Security
from production_clients import Delay

MEMORY_BYTES = 512_000_000
PASSWORD = "made-up"
BASELINE_SECONDS = 75  # includes a change of the producers
PLANNED_STALL_SECONDS = 1  # more than without a fault
# A fault can lose a member's leave. Its session of 45 s then begins again at the new coordinator, and once more when the old one returns.
GROUP_STALL_SECONDS = chaos.STALL_SECONDS + 2 * 45
STOLEN_SHARE_MAX = 0.05  # if a hypervisor takes more of the cores' time, a stall says little about the cluster
SLOW_NETWORK_BYTES_PER_SECOND = 500_000  # a capacity beside which this load is worth balancing
CHAOS_FAULTS = ("kill", "pause", "replace_disk", "hung_volume", "packet_loss", "transfer", "demote", "crash_member", "crash_copier", "large_topic")
PLANNED_CHANGES = ("rolling_restart", "turns", "move", "rebalance", "transfer", "demote", "large_topic")
ZONE_FAULTS = ("zone_vanishes", "zone_cut", "zone_cut_outgoing", "zone_cut_incoming", "spike", "slow_zone")
# One round of the schedule, which shuffles it.
ROUND = (*CHAOS_FAULTS, *ZONE_FAULTS, *bucket_process.FAULTS, "move", "turns", "rebalance", "kill_zone", "kill", "zone_vanishes")
# What takes days by default takes minutes, so that its sizes level off within a run.
SHORT_LIVES = {"producer.id.expiration.ms": 600_000, "transactional.id.expiration.ms": 600_000, "offsets.retention.minutes": 30,
               "offsets.retention.check.interval.ms": 60_000, "log.cleaner.delete.retention.ms": 300_000, "log.roll.ms": 600_000,
               "log.local.retention.ms": 600_000, "log.retention.check.interval.ms": 30_000, "log.cleaner.backoff.ms": 2000,
               "millrace.backup.interval.ms": 300_000, "millrace.backup.keep.ms": 900_000}


@dataclasses.dataclass(frozen=True)
class Stalls:
    """The longest times that a record has waited."""

    write: Delay  # from its send to its acknowledgement
    read: Delay  # from its acknowledgement to a consumer that is never replaced
    group_read: Delay  # from its send to a group whose members are replaced at random times
    busy: float  # the share of the time in which the cores were not idle
    stolen: float  # the share in which a hypervisor has withheld them

    def __str__(self):
        return (f"a write for {self.write}, a read for {self.read}, and a changing group for {self.group_read},"
                f" with the cores {self.busy:.0%} busy and {self.stolen:.0%} stolen")


class ProductionRun(chaos.Run):
    # Six nodes and all clients share the cores of one machine. With more load, a stall measures the wait for a core.
    RATE = 3
    LARGE_TOPIC_PARTITIONS = 500
    FAULTS_OVERLAP = False

    def __init__(self, options):
        super().__init__(options)
        self.is_tiered, self.targets = True, [node for node in self.nodes if node.rack != "rack-3"]
        self.cluster = production_load.ClusterHandle(self.nodes, self.servers, self.directory)
        self.slowest_read = {}  # seconds, by kind of fault
        self.usual_stalls, self.rebalanced_partitions = None, 0
        self.disturbed_changes = 0  # planned changes during which the cores were stolen
        faults = f" --faults {','.join(options.faults)}" if options.faults else ""
        print(f"the logs are in {self.directory}; to replay with another --dir: tests/chaos/production.py --seed {options.seed}"
              f" --minutes {options.minutes:g} --partitions {options.partitions}{faults}", flush=True)

    def prepare_clients(self):
        """The administrator is in the nodes' files. The applications' user is in the metadata, so a restore has to bring it back."""
        tls = self.directory / "listener"
        chaos.sh(f"{self.millrace} tls init-ca --dir $TLS && {self.millrace} tls issue --node 1 --cluster-id any --dir $TLS $HOSTS"
                 " && cat $TLS/node-1.key $TLS/node-1.crt > $TLS/store.pem", TLS=tls, HOSTS=" ".join(f"--host {node.address}" for node in self.nodes))
        os.environ["MILLRACE_COMMAND_CONFIG"] = Security(tls / "ca.crt", login=("PLAIN", "admin", PASSWORD)).properties(tls / "admin.properties")
        self.security = Security(tls / "ca.crt", login=("SCRAM-SHA-512", "app", PASSWORD))
        return self.security.librdkafka()

    def settings_of(self, node):
        return super().settings_of(node) | SHORT_LIVES | {
            "listeners": f"SASL_SSL://{node.kafka},CONTROLLER://{node.peer}", "ssl.keystore.location": self.directory / "listener/store.pem",
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512", "authorizer.class.name": AUTHORIZER, "super.users": "User:admin",
            "sasl.jaas.config": f'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="{PASSWORD}";',
            "millrace.memory.bytes": MEMORY_BYTES, "millrace.mirror.sources.dir": self.directory}

    def form(self):
        super().form()
        chaos.sh(f"echo {PASSWORD} | {self.millrace} user create app --password-file -")
        self.cluster.run("acl create --allow-principal app --topic * --group * --transactional-id *")
        self.cluster.run("quota set --default-client-id producer_byte_rate=50MB consumer_byte_rate=200MB request_percentage=100")
        self.cluster.run("backup enable")

    def administer(self, made):
        """The load's short jobs create the topics here, and delete them too."""

    def restart(self, nodes, how, seconds):
        with contextlib.ExitStack() as locks:
            for node in nodes:
                locks.enter_context(node.lock)
                node.process.send_signal(how)
            chaos.wait(self.look, seconds)
            self.start(nodes)

    def take_turns(self):
        """The nodes all ask for the turn at once, as timers on their machines would."""
        turn = threading.Lock()

        def maintain(node):
            self.cluster.run(f"maintenance begin {node.number} --wait 10m")
            assert turn.acquire(blocking=False), f"node {node.number} has got the turn while another node is stopped"
            with node.lock:
                node.process.terminate()
                self.start([node])
            turn.release()
            self.cluster.run(f"maintenance end {node.number} --wait 5m")

        with concurrent.futures.ThreadPoolExecutor(len(self.targets)) as pool:
            list(pool.map(maintain, self.targets))

    def rebalance(self):
        self.cluster.run(f"config set millrace.capacity.network.bytes.per.second={SLOW_NETWORK_BYTES_PER_SECOND}")
        changes = self.cluster.run("cluster rebalance --by load --measured 15s --throttle 5MB --wait 10m --yes -o name").splitlines()
        self.cluster.run("config unset millrace.capacity.network.bytes.per.second")
        self.note(f"the rebalance has changed {len(changes)} partitions")
        self.rebalanced_partitions += len(changes)

    def inflict(self, kind, dice):
        if kind in CHAOS_FAULTS:
            return super().inflict(kind, dice)
        node, seconds = dice.choice(self.nodes if kind in ZONE_FAULTS else self.targets), dice.uniform(10, 45)
        self.note(f"{kind} begins: {node.rack}, {seconds:.1f} s")
        if kind == "rolling_restart":
            for each in self.nodes:
                self.restart([each], signal.SIGTERM, 0)
                self.expect_health(f"the restart of node {each.number}")
        elif kind == "turns":
            self.take_turns()
        elif kind == "rebalance":
            self.rebalance()
        elif kind == "move":
            for topic in ("events", "orders-0", *production_load.COMPACTED_TOPICS, "counters", "queue", "mirrored"):
                one_in_each_zone = ",".join(str(dice.choice(self.nodes[zone::3]).number) for zone in dice.sample(range(3), 3))
                self.cluster.run(f"partition move {topic} {dice.randrange(2)} --replicas {one_in_each_zone}")
        elif kind in bucket_process.FAULTS:
            with self.bucket.fault(kind):
                chaos.wait(self.look, 2 * seconds)
        elif kind == "kill_zone":
            self.restart([each for each in self.nodes if each.rack == node.rack], signal.SIGKILL, seconds)
        else:
            fault = bounded_faults.FAULTS[kind]
            with fault.begin(bounded_faults.Target(node, node, self.nodes)):
                chaos.wait(self.look, fault.seconds if fault.is_brief else seconds)
        self.note(f"{kind} ends")

    def schedule(self, dice, rolling_restart_at):
        kinds = self.options.faults or ROUND
        while True:
            for kind in dice.sample(kinds, len(kinds)):
                if not self.options.faults and time.monotonic() > rolling_restart_at:
                    rolling_restart_at = math.inf
                    yield "rolling_restart"
                yield kind

    def measure_stalls(self, load, action):
        first, ticks_before = len(self.history.acknowledged), node_resources.machine_ticks()
        action()
        idle, stolen, total = map(operator.sub, node_resources.machine_ticks(), ticks_before, strict=True)
        write, read, group_read = load.take_delays()
        clock_offset = time.time() - time.monotonic()
        writes = (Delay(acknowledged - given, partition, given + clock_offset) for partition, *_, given, acknowledged in self.history.acknowledged[first:])
        return Stalls(max([write, *writes]), read, group_read, 1 - idle / total, stolen / total)

    def measure_usual_stalls(self, load):
        self.measure_stalls(load, lambda: chaos.wait(self.look, 30))  # of the clients' start
        self.usual_stalls = self.measure_stalls(load, lambda: chaos.wait(self.look, BASELINE_SECONDS))
        self.baseline = self.usual_stalls.write.seconds
        print(f"Without a fault, the machine stalls {self.usual_stalls}.", flush=True)

    def inflict_and_recover(self, kind, dice, load):
        def action():
            self.inflict(kind, dice)
            self.expect_health(kind)
            chaos.wait(self.look, dice.uniform(15, 45))
        stalls, usual = self.measure_stalls(load, action), self.usual_stalls
        write, read = stalls.write.seconds, stalls.read.seconds
        longer = max(write - usual.write.seconds, read - usual.read.seconds)
        has_tight_limit = kind in PLANNED_CHANGES and stalls.stolen <= STOLEN_SHARE_MAX
        is_within = (longer <= (PLANNED_STALL_SECONDS if has_tight_limit else chaos.STALL_SECONDS)
                     and stalls.group_read.seconds < usual.group_read.seconds + GROUP_STALL_SECONDS)
        (self.note if is_within else self.problem)(f"{kind} has stalled {stalls}")
        if has_tight_limit:
            self.planned_stall = max(self.planned_stall, write, read)
        elif kind in PLANNED_CHANGES:
            self.disturbed_changes += 1
        self.slowest[kind] = max(write, self.slowest.get(kind, 0))
        self.slowest_read[kind] = max(read, self.slowest_read.get(kind, 0))

    def run_schedule(self):
        dice, counts = random.Random(self.options.seed), collections.Counter()
        load = production_load.Load(self.cluster, self.client, self.security.java(), self.problem, self.options.partitions)
        sampler = node_resources.Sampler(self.nodes, self.directory / "resources.jsonl")
        sampler.start()
        self.measure_usual_stalls(load)
        seconds = self.options.minutes * 60
        end, kinds = time.monotonic() + seconds, self.schedule(dice, rolling_restart_at=time.monotonic() + seconds / 6)
        while time.monotonic() < end:
            counts[kind := next(kinds)] += 1
            self.attempt(self.inflict_and_recover, kind, random.Random(f"{self.options.seed} {kind} {counts[kind]}"), load)
        self.attempt(self.report_resources, sampler)
        if counts["rebalance"] and not self.rebalanced_partitions:
            self.problem("no rebalance has changed a partition, so the run has not tested one")
        if self.disturbed_changes > (planned := sum(counts[kind] for kind in PLANNED_CHANGES)) / 4:
            self.problem(f"a hypervisor has stolen the cores during {self.disturbed_changes} of {planned} planned changes; use a quieter machine")
        for check in load.checks(counts.total()):
            self.note(f"{check.__qualname__} begins")
            self.attempt(check)
        print("slowest_read=" + ",".join(f"{kind}:{seconds:.1f}s" for kind, seconds in sorted(self.slowest_read.items())))
        print(*(f"{name}={count}" for name, count in load.totals().items()), f"rebalanced={self.rebalanced_partitions}",
              f"disturbed_changes={self.disturbed_changes}", flush=True)
        return counts

    def report_resources(self, sampler):
        highest = sampler.finish()
        print(f"The highest value on a node, in each of {node_resources.PERIODS} periods:")
        for name, values in highest.items():
            if max(values) >= 0.05 or not name.endswith("MB"):
                print(f"{name:28}", *(f"{value:8.1f}" for value in values), flush=True)
        if max(highest["peak resident MB"]) * 1e6 > MEMORY_BYTES:
            self.problem("a node has exceeded its memory limit")

    def verify_backup(self):
        for command in ("backup now", "backup verify --records"):
            self.attempt(self.cluster.run, command)

    def attempt(self, step, *arguments):
        """A failed step does not prevent the others, because a run takes long."""
        try:
            step(*arguments)
        except Exception:
            self.problem(traceback.format_exc()[-3000:])

    def contents(self):
        """Returns all that a restore has to bring back. A partition stands as a checksum, and a compacted topic as its last values."""
        admin, found = AdminClient(self.client), {"topics, ACLs and quotas": self.cluster.run("export")}
        for group in ("workers", "analysts", chaos.COPY, streams_application.GROUP):
            offsets = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)])[group].result().topic_partitions
            assert offsets, f"group {group} has no offsets"
            found |= {(group, each.topic, each.partition): each.offset for each in offsets}
        for group in self.cluster.items(self.servers, "group", "describe", "queue", production_clients.FailingJobs.NAME):
            found |= {(group["name"], "lag", each["partition"]): each["lag"] for each in group["partitions"]}
        found["mirrors"] = self.cluster.run("mirror list -o name")
        topics = admin.list_topics(timeout=30).topics
        partitions = [(name, number) for name, topic in topics.items() if not name.startswith("__") for number in topic.partitions]
        compacted = {each["name"] for each in self.cluster.items(self.servers, "topic", "describe", *{name for name, _ in partitions})
                     if "compact" in each["configs"].get("cleanup.policy", "")}
        for record in production_clients.all_records(self.client, partitions):
            partition = production_clients.partition_of(record)
            fields = record.offset(), record.timestamp(), record.key(), record.value(), record.headers()
            if record.topic() in compacted:
                found[partition, record.key()] = record.value() and fields  # a tombstone may expire
            else:
                found[partition] = zlib.crc32(repr(fields).encode(), found.get(partition, 0))
        return {name: value for name, value in found.items() if value is not None}

    def restore_and_compare(self):
        self.cluster.run("backup now")
        before, [status] = self.contents(), self.cluster.items(self.servers, "backup", "status")
        for node in self.nodes:
            node.process.kill()
            node.process.wait()
            shutil.rmtree(node.data)
        shutil.rmtree(self.directory / "tls")
        self.start_new_cluster()
        self.cluster.run(f"backup restore -- {status['store']}")
        self.note("the cluster is restored")
        self.expect_health("the restore")
        after = self.contents()
        differing = [(name, before.get(name), after.get(name)) for name in before | after if before.get(name) != after.get(name)]
        assert not differing, f"the restored cluster differs in {len(differing)} items: {differing[:5]}"
        print(f"the restored cluster equals the old one in {len(before)} items", flush=True)
        chaos.sh(f"echo restored | {self.millrace} produce orders-0 -p 0")
        assert self.cluster.run("consume orders-0 -p 0 --offset -1 -e") == "restored\n"

    def go(self):
        with contextlib.ExitStack() as limits:
            for node in self.nodes:
                limits.enter_context(node_resources.memory_limit(node, MEMORY_BYTES, self.problem))
            summary = super().go()
            self.attempt(self.restore_and_compare)
            return summary


def fault_kinds(text):
    known = {*ROUND, "rolling_restart"}
    if not set(text.split(",")) <= known:
        raise argparse.ArgumentTypeError(f"the kinds are {', '.join(sorted(known))}")
    return text.split(",")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--minutes", type=float, default=90)
    parser.add_argument("--partitions", type=int, default=150)
    parser.add_argument("--faults", type=fault_kinds, help="only these kinds, with commas between")
    parser.add_argument("--dir", type=pathlib.Path, default=chaos.ROOT / ".local" / "production")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    parser.set_defaults(nodes=6)
    chaos.exit_with_verdict(chaos.run_in_namespaces(ProductionRun, parser.parse_args()))


if __name__ == "__main__":
    main()
