"""Nodes in network namespaces behind a router that can drop, hold and delay their packets.

The caller runs in network and mount namespaces of its own, as root, and is the clients' host. Nothing leaves the machine.
"""

import collections
import contextlib
import fcntl
import itertools
import os
import random
import select
import struct
import subprocess
import threading
import time
from collections.abc import Iterable, Iterator

CLIENTS = "10.34.0.2"
Links = list[tuple[str, str]]  # from one address to another
_TUNSETIFF, _TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
_fault_numbers = itertools.cycle(range(1000, 32766))  # priorities of rules, before that of the main table


def address_of(node: int) -> str:
    return f"10.33.{node}.2"


def inside(node: int) -> list[str]:
    """The prefix of a command that runs on the node's host."""
    return ["nsenter", f"--net=/run/netns/node{node}"]


def one_way(sources: Iterable[str], targets: Iterable[str]) -> Links:
    return list(itertools.product(sources, targets))


def between(some: Iterable[str], others: Iterable[str]) -> Links:
    links = one_way(some, others)
    return links + [(target, source) for source, target in links]


def _ip(namespace: str, *commands: str) -> None:
    subprocess.run(["ip", *(["-n", namespace] if namespace else []), "-batch", "-"], input="\n".join(commands), text=True, check=True)


def build(nodes: Iterable[int]) -> None:
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)  # for the names of the namespaces
    _ip("", "netns add router")
    subprocess.run(["nsenter", "--net=/run/netns/router", "sh", "-ec",
                    "cd /proc/sys/net/ipv4; echo 1 > ip_forward; echo 0 > conf/all/rp_filter; echo 0 > conf/default/rp_filter"], check=True)
    for name, address in [("", CLIENTS), *((f"node{node}", address_of(node)) for node in nodes)]:
        gateway = address.removesuffix("2") + "1"
        if name:
            _ip("", f"netns add {name}")
        _ip(name, f"link add cable type veth peer name to{name} netns router", f"addr add {address}/24 dev cable", "link set lo up",
            "link set cable up", f"route add default via {gateway}")
        _ip("router", f"addr add {gateway}/24 dev to{name}", f"link set to{name} up")


@contextlib.contextmanager
def _rules(links: Links, number: int, action: str) -> Iterator[None]:
    _ip("router", *(f"rule add pref {number} from {source} to {target} {action}" for source, target in links))
    try:
        yield
    finally:
        _ip("router", *[f"rule del pref {number}"] * len(links))


def cut(links: Links) -> contextlib.AbstractContextManager[None]:
    """Drops the packets without a reset."""
    return _rules(links, next(_fault_numbers), "blackhole")


def _relay(device: int, held_until: float, delay: float, loss: float, ended: threading.Event) -> None:
    queue: collections.deque[tuple[float, bytes]] = collections.deque()
    while queue or not ended.is_set():
        if select.select([device], [], [], 0.005)[0]:
            packet = os.read(device, 65536)
            if random.random() >= loss:
                queue.append((max(held_until, time.monotonic() + delay), packet))
        while queue and queue[0][0] <= time.monotonic():
            os.write(device, queue.popleft()[1])


@contextlib.contextmanager
def degrade(links: Links, hold: float = 0, delay: float = 0, loss: float = 0) -> Iterator[None]:
    """Holds all packets for the first `hold` seconds, delays each by `delay` seconds, and drops the share `loss`.

    The router sends them through a TUN device of this process, because kernels may lack netem.
    """
    number, ended = next(_fault_numbers), threading.Event()
    name = f"slow{number}"
    with open("/dev/net/tun", "r+b", buffering=0) as device:
        fcntl.ioctl(device, _TUNSETIFF, struct.pack("16sH22x", name.encode(), _TUN_WITHOUT_HEADER))
        _ip("", f"link set {name} netns router")
        _ip("router", f"link set {name} txqueuelen 10000 up", f"route add default dev {name} table {number}", f"rule add pref 1 iif {name} lookup main")
        relay = threading.Thread(target=_relay, args=(device.fileno(), time.monotonic() + hold, delay, loss, ended))
        relay.start()
        try:
            with _rules(links, number, f"lookup {number}"):
                yield
        finally:
            ended.set()
            relay.join()
            _ip("router", f"rule del pref 1 iif {name}")


def spike(links: Links, seconds: float) -> None:
    """Holds all packets for this long, and then delivers them."""
    with degrade(links, hold=seconds):
        time.sleep(seconds)  # the length of the fault
