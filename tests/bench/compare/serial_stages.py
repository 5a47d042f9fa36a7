"""The throughput at which each serial stage of a cluster would take a whole core, derived from a profile of all its nodes.

More cores do not lift these limits. The figures assume that every node has a replica of every partition, and leads an equal
share of them.
"""

import dataclasses
from collections.abc import Callable, Mapping

from . import profiler

Stack = tuple[str, ...]  # the thread's name, and then the functions from the outside in


@dataclasses.dataclass(frozen=True)
class Stage:
    figure: str
    contains: Callable[[Stack], bool]
    instances: Callable[[int], int]  # in a cluster of that many nodes; they run independently of each other


def is_in_grpc(stack: Stack) -> bool:
    """Also counts what a gRPC thread does inside the gate, so the limit of a stream is on the low side."""
    return any(name.startswith("grpc") for name in stack)


STAGES = (
    Stage("writer_limit_mb_s", lambda stack: any(name.endswith("WriterThread::take_turn") for name in stack), lambda nodes: nodes),
    Stage("gate_limit_mb_s", lambda stack: any(name.endswith("LoopGate::run_locked") for name in stack), lambda nodes: nodes),
    # Each node has a stream to every other node, and each stream has two ends.
    Stage("stream_limit_mb_s", is_in_grpc, lambda nodes: 2 * nodes * (nodes - 1)),
)


def limits(stacks: Mapping[Stack, int], produced_bytes: int, nodes: int) -> dict[str, float]:
    """Returns the produced MB/s that would saturate each stage. A stage without samples has no figure."""
    figures = {}
    for stage in STAGES:
        samples = sum(count for stack, count in stacks.items() if stage.contains(stack))
        if samples > 0 and stage.instances(nodes) > 0:
            cpu_seconds = samples / profiler.SAMPLES_PER_SECOND / stage.instances(nodes)
            figures[stage.figure] = produced_bytes / 1e6 / cpu_seconds
    return figures
