"""The clients that run during an upgrade, with the features of millrace.version 3."""

from harness import acked_writers
from harness.acked_writers import AckedWriters
from harness.copiers import Copiers
from harness.members import Load, Members
from harness.topic_writer import TopicWriter

RECORDS = 500  # for the copiers, at each step


class UpgradeLoad:
    """Producers write, programs copy in transactions, a group of each protocol reads, and topics are created and altered."""

    def __init__(self, test, cluster) -> None:
        cluster.millrace(cluster.addresses(), "topic", "create", "old", "-p", "3", "-r", "3")
        self.writers = AckedWriters(test, cluster, "old", 3, [acked_writers.librdkafka, acked_writers.java])
        self.topics = TopicWriter(test, cluster)
        self.copiers = Copiers(test, cluster, ("java", "confluent-newest"), has_old_nodes=True)
        self.group_input = Load(test, cluster, "shared", 4)
        self.groups = [Members(test, cluster, "confluent-kafka", protocol, self.group_input) for protocol in ("classic", "consumer")]
        for group in self.groups * 2:
            group.start(group.group)

    def wait_for_progress(self) -> None:
        self.copiers.write(RECORDS)
        self.writers.wait_for_progress()
        self.topics.wait_for_progress()
        for group in self.groups:
            group.wait_for_commit()
        self.copiers.wait_for(self.copiers.written - RECORDS + 1)

    def finish(self) -> str:
        """Stops the clients, checks that nothing is lost or copied twice, and returns the counts as text."""
        self.topics.stop()
        acked = self.writers.finish()
        written = self.group_input.finish()
        for group in self.groups:
            group.check_all_are_read(written)
        self.copiers.check()
        self.writers.check_all_are_there(acked)
        self.topics.check_nothing_is_lost()
        return (f"{len(acked)} acknowledged records, {self.copiers.written} copied exactly once, {len(written)} read by each group, "
                f"{len(self.topics.created)} topics")
