"""Apicurio Registry with its kafkasql storage: its state is in topics, which it reads from scratch at each start."""

import json
import shutil

from support import HERE, Run, free_ports, harness, jars, java_of, request, require

from harness import serializers  # after support, which makes it importable

JAVA_VERSION = 21
SUBJECT = "orders-value"
FIELDS = [{"name": "id", "type": "long"}]
SCHEMAS = [json.dumps({"type": "record", "name": "Order", "fields": fields}) for fields in (
    FIELDS, [*FIELDS, {"name": "note", "type": "string", "default": ""}])]


def check(run: Run) -> None:
    [archive] = jars(HERE / "apicurio").iterdir()
    shutil.unpack_archive(archive, run.directory / "apicurio")
    port, management = free_ports(2)
    settings = {
        "quarkus.http.host": "127.0.0.1", "quarkus.http.port": port,
        "quarkus.management.host": "127.0.0.1", "quarkus.management.port": management,
        "apicurio.storage.kind": "kafkasql", "apicurio.kafkasql.bootstrap.servers": run.node.address,
        "apicurio.storage.snapshot.location": run.directory,
    }
    program = run.program("apicurio-registry", [
        java_of(JAVA_VERSION), "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
        *(f"-D{key}={value}" for key, value in settings.items()), "-jar", str(run.directory / "apicurio" / "quarkus-run.jar")])
    api = f"http://127.0.0.1:{port}/apis/ccompat/v7"  # the API of Confluent's registry, which serializers use
    versions = f"{api}/subjects/{SUBJECT}/versions"

    def start() -> None:
        """Until the registry is ready, it responds from the part of the topics that it has read."""
        program.start()
        program.wait_until(lambda: request(f"http://127.0.0.1:{management}/health/ready")["status"] == "UP", "the registry to be ready")

    start()
    ids = [request(versions, {"schema": schema})["id"] for schema in SCHEMAS]
    require(ids[0] != ids[1], f"two schemas have the same id {ids[0]}")
    program.kill()

    start()
    require(request(f"{api}/subjects") == [SUBJECT], "the registry does not know its subject any more")
    found = [request(f"{versions}/{version}") for version in request(versions)]
    require([each["id"] for each in found] == ids, f"the ids are {[each['id'] for each in found]} and were {ids}")
    require([json.loads(each["schema"]) for each in found] == list(map(json.loads, SCHEMAS)), f"the schemas are not what was registered: {found}")
    require(request(versions, {"schema": SCHEMAS[0]})["id"] == ids[0], "a schema that is registered again has another id")
    run.say(f"{len(SCHEMAS)} versions of a schema are there with their ids after the registry was killed and started again")

    harness.fetch.fetch("python")
    serializers.write(run.node, "serialized", api)
    decoded = serializers.read(run.node, "serialized", api)
    require(decoded == serializers.EXPECTED, f"millrace consume has decoded the records as {decoded}")
    program.stop()
    run.say("millrace consume decodes the records of confluent-kafka's Avro, Protobuf and JSON Schema serializers")
