"""The chart in a namespace of its own, operated with the commands of docs/operations/kubernetes.md. For use inside the sandbox."""

import json
import os
import pathlib
import re
import secrets
import tempfile
import time

import kubernetes
import tools
import yaml  # type: ignore[import-untyped]
from sandbox import Sandbox
from tools import harness

SANDBOX_FOLDER = "MILLRACE_SANDBOX_FOLDER"
BLOCKS = re.findall(r"```console\n(.*?)```", (tools.ROOT / "docs/operations/kubernetes.md").read_text(), re.DOTALL)
# The sandbox's DNS has no cache.
SMALL = {"cpu": "100m", "memory": "512Mi", "rollout": {"readyDelaySeconds": 2}}


class OwnSandbox(Sandbox):
    """The sandbox in which this process runs."""

    def command(self, *command):
        return ["env", *map(str, command)]


def wait_until(condition, what):
    harness.wait_until(condition, what, seconds=240, pause=1)


class Release:
    def __init__(self, test):
        self.test, self.cluster = test, kubernetes.Cluster(OwnSandbox(pathlib.Path(os.environ[SANDBOX_FOLDER])))
        self.kubectl = self.cluster.kubectl
        self.directory = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        (self.directory / "deploy").symlink_to(tools.ROOT / "deploy")
        self.values = self.directory / "my-values.yaml"
        self.values.write_text(yaml.safe_dump(SMALL))
        namespace = f"test-{secrets.token_hex(3)}"
        self.address = f"millrace.{namespace}.svc.cluster.local:9092"
        self.kubectl("create", "namespace", namespace)
        self.kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
        self.kubectl("config", "set-context", "--current", "--namespace", namespace)
        test.addCleanup(self.kubectl, "delete", "namespace", namespace, "--wait=false")
        test.addCleanup(self.cluster.helm, "uninstall", "millrace", "--ignore-not-found")
        test.addCleanup(self.print_unready_pods)
        for node in 4 * list(kubernetes.NODES):
            self.cluster.add_volume(node)

    def print_unready_pods(self):
        for pod in self.pods().keys() - self.ready_pods():
            print(pod, "is not ready:", self.log(pod)[-3000:], flush=True)
            print(self.kubectl("events", "--for", f"pod/{pod}", check=False).stdout, self.kubectl("get", "pvc", check=False).stdout, flush=True)

    def shell(self, script, check=True):
        return self.cluster.box.run("-C", self.directory, f"IMAGE={kubernetes.IMAGE}", "bash", "-ec", script, check=check, seconds=600)

    def run_page(self, text, check=True):
        [block], began = [each for each in BLOCKS if text in each], time.monotonic()
        done = self.shell(block, check)
        print(f"{text}: {time.monotonic() - began:.0f} s", flush=True)
        return done

    def set(self, **values):
        self.values.write_text(yaml.safe_dump(yaml.safe_load(self.values.read_text()) | values))

    def helm(self, action, options="", check=True):
        return self.shell(f"helm {action} millrace deploy/helm/millrace -f my-values.yaml {options}", check)

    def upgrade(self, **values):
        self.set(**values)
        self.run_page("--timeout 30m")

    def require_refused_upgrade(self, options, reason):
        before = self.pod_ids()
        self.test.assertNotEqual(self.helm("upgrade", options, check=False).returncode, 0)
        self.test.assertIn(reason, self.log("job/millrace-check-upgrade"))
        self.test.assertEqual(self.pod_ids(), before)

    def log(self, *source):
        return self.kubectl("logs", *source, check=False).stdout

    def millrace(self, *arguments):
        return json.loads(self.kubectl("exec", "millrace-1", "--", "millrace", *arguments, "-o", "json", seconds=300).stdout)["items"]

    def pods(self):
        items = json.loads(self.kubectl("get", "pods", "-l", "app.kubernetes.io/name=millrace", "-o", "json").stdout)["items"]
        return {pod["metadata"]["name"]: pod for pod in items}

    def pod_ids(self):
        return {pod["metadata"]["uid"] for pod in self.pods().values() if "deletionTimestamp" not in pod["metadata"]}

    def ready_pods(self):
        return {name for name, pod in self.pods().items() if "deletionTimestamp" not in pod["metadata"]
                and any((each["type"], each["status"]) == ("Ready", "True") for each in pod["status"].get("conditions", []))}

    def wait_until_healthy(self):
        wait_until(lambda: len(self.ready_pods()) == 3, "all pods are ready")
        self.millrace("cluster", "health", "--wait", "2m")

    def evict(self, pod):
        namespace = self.pods()[pod]["metadata"]["namespace"]
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        return self.kubectl("create", "--raw", f"/api/v1/namespaces/{namespace}/pods/{pod}/eviction", "-f", "-", stdin=json.dumps(eviction), check=False)

    def client_settings(self):
        """Returns admin.properties in librdkafka's names."""
        password = re.search(r'password="(.*)"', (self.directory / "admin.properties").read_text())[1]
        return {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "admin", "sasl.password": password,
                "ssl.ca.location": str(self.directory / "ca.crt"), "ssl.endpoint.identification.algorithm": "https"}
