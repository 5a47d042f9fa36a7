"""What every test of a stack with machines asserts: at most one node is down, and no write with acks=all fails."""

import threading

from stack_template import harness

from harness import acked_writers  # found through stack_template

TOPIC, PARTITIONS = "watched", 3
# A client detects a vanished machine only by timeouts.
CLIENT = {"socket.timeout.ms": "3000", "socket.connection.setup.timeout.ms": "3000", "topic.metadata.refresh.interval.ms": "2000", "linger.ms": "500"}


class Watch:
    def __init__(self, test, account, stack):
        self.test, self.account, self.stack = test, account, stack
        account.authority = stack.resources["Authority"].id
        account.millrace("topic", "create", TOPIC, "-p", str(PARTITIONS))
        self.writers = acked_writers.AckedWriters(test, account, TOPIC, PARTITIONS, [acked_writers.librdkafka],
                                                  settings=[{**account.admin().librdkafka(), **CLIENT}], paced=True)
        self.writers.wait_for_progress(1)
        self.downtimes = []  # the sets of nodes that were down, without repetitions
        self.ready_pids = set()
        self.ends = threading.Event()
        self.thread = threading.Thread(target=self._sample, daemon=True)
        self.thread.start()
        test.addCleanup(self.ends.set)

    def _is_down(self, node, was_down):
        """From the end of a process until the next one is ready."""
        instance = self.stack.instance(node)
        pid = instance and instance.node_pid()
        if pid and pid not in self.ready_pids and instance.serves():
            self.ready_pids.add(pid)
            if not was_down:  # the whole restart fell between two samples
                self.downtimes.append({node})
        return pid not in self.ready_pids

    def _sample(self):
        down = {1, 2, 3}
        while not self.ends.wait(0.02):
            down = {node for node in (1, 2, 3) if self._is_down(node, node in down)}
            if [down] != self.downtimes[-1:]:
                self.downtimes.append(down)

    def stopped_nodes(self):
        """Returns the nodes that have been down since the last call, in order."""
        downtimes, self.downtimes = self.downtimes, []
        self.test.assertEqual([each for each in downtimes if len(each) > 1], [], "two nodes were down")
        self.writers.wait_for_progress(1)
        return [node for each in downtimes for node in each]

    def finish(self):
        self.stopped_nodes()
        self.ends.set()
        harness.wait_until(lambda: not self.thread.is_alive(), "the watch to end")
        self.writers.check_all_are_there(self.writers.finish(), self.account.admin().flags())
