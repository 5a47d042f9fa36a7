"""What one measurement of one system may use, and what is removed after it."""

import contextlib

from . import machine, systems


class Run:
    """What one measurement of one system may use, and what is removed after it."""

    def __init__(self, sizes, make_node, cache):
        self.sizes = sizes
        self._cache = cache
        self._make_node = make_node
        self.notes = []

    @contextlib.contextmanager
    def stopped_node(self, system):
        node = self._make_node(system)
        try:
            yield node
        finally:
            try:
                node.stop()
                self._cache.take_over(node.directory)
            finally:
                node.remove()

    @contextlib.contextmanager
    def node(self, system):
        with self.stopped_node(system) as node:
            node.start()
            yield node
            node.require_alive()

    def warm_up_seconds(self, system: systems.Kafka | systems.Millrace) -> float:
        """How long a load of small requests runs before it is measured. Only Kafka has code to compile meanwhile."""
        return self.sizes.compile_seconds if isinstance(system, systems.Kafka) else self.sizes.seconds / 2

    def make_cold(self, node):
        """Nothing of what the node wrote is in the page cache, which is full of other things."""
        self.notes += machine.drain()
        self._cache.take_over(node.directory)
