"""One ZooKeeper server, for Burrow and for old releases of Kafka."""

import socket

from support import HERE, Run, jars, properties


def start_zookeeper(run: Run, port: int) -> None:
    config = properties(run.directory / "zoo.cfg", {"dataDir": run.directory / "zookeeper", "clientPort": port, "tickTime": 2000,
                                                    "clientPortAddress": "127.0.0.1", "admin.enableServer": "false",
                                                    "4lw.commands.whitelist": "srvr"})
    command = ["java", "-Xmx128m", "-cp", f"{jars(HERE / 'zookeeper')}/*", "org.apache.zookeeper.server.ZooKeeperServerMain", str(config)]
    run.program("zookeeper", command).start().wait_until(lambda: is_serving(port), "ZooKeeper")


def is_serving(port: int) -> bool:
    with socket.create_connection(("127.0.0.1", port), timeout=5) as connection:
        connection.sendall(b"srvr")
        return b"Mode:" in connection.makefile("rb").read()
