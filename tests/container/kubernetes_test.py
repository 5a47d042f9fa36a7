#!/usr/bin/env python3
"""Follows docs/operations/kubernetes.md on a real Kubernetes. Uses the cluster of `kubernetes.py start`, if that runs."""

import contextlib
import json
import os
import pathlib
import ssl
import subprocess
import sys
import time
import unittest

import kubernetes
from helm_release import SANDBOX_FOLDER, Release, wait_until
from sandbox import ADDRESS

from harness import acked_writers, aws_credentials, s3_server  # isort: skip  (tools makes it importable)

NEXT_IMAGE = "localhost/millrace:next"
ZONE_LABEL = "topology.kubernetes.io/zone"


class KubernetesTest(unittest.TestCase):
    def setUp(self):
        self.release = Release(self)
        self.kubectl = self.release.kubectl
        self.acked = []

    @contextlib.contextmanager
    def producing(self, step):
        """No write fails, and none is even retried for a lack of replicas. Afterwards the topic has the records of all steps."""
        settings = self.release.client_settings()
        self.writers = acked_writers.AckedWriters(self, self.release, "orders", 6, [acked_writers.librdkafka], name=step, paced=True,
                                                  settings=[{**settings, "debug": "msg"}])
        self.writers.wait_for_progress()
        began = time.monotonic()
        yield
        self.writers.wait_for_progress()
        ended = time.monotonic()
        self.acked += self.writers.finish()
        log = pathlib.Path(f"{self.writers.writers[0][1]}.log").read_text()
        self.assertEqual([line for line in log.splitlines() if "in-sync replicas" in line][:3], [])
        count = self.writers.check_all_are_there(self.acked, [f"-X{key}={value}" for key, value in settings.items()])
        print(f"{step}: {count} records; the longest stall took {acked_writers.longest_silence(self.acked, began, ended):.1f} s", flush=True)

    def test_the_life_of_a_cluster(self):
        release = self.release
        release.run_page("helm install")
        release.run_page("cat >admin.properties")
        self.assertCountEqual([node["rack"] for node in release.millrace("node", "list")], kubernetes.NODES.values())
        for step in (self.upgrade, self.correct_a_setting, self.evict, self.replace_a_volume, self.scale):
            with self.producing(step.__name__):
                step()
        release.run_page("helm uninstall")
        self.assertEqual(release.pods(), {})
        release.helm("install", "--set clusterId=another")
        wait_until(lambda: "belongs to cluster" in release.log("millrace-1"), "the node refuses another cluster id")
        release.run_page("helm uninstall")
        release.helm("install", "--wait")
        with self.producing("reinstall"):
            release.require_refused_upgrade("--set clusterId=another", "the volumes belong to cluster")
        self.lose_two_volumes()
        with self.producing("recovery"):
            self.assertEqual(len(release.millrace("quorum", "describe")[0]["voters"]), 3)

    def upgrade(self):
        before = self.release.pod_ids()
        self.release.upgrade(image=NEXT_IMAGE)
        self.assertFalse(before & self.release.pod_ids())

    def correct_a_setting(self):
        self.release.helm("upgrade", r"--set 'settings.log\.retention\.ms=soon'")
        wait_until(lambda: "log.retention.ms" in self.release.log("millrace-3"), "the last pod names the setting")
        self.assertEqual(self.release.ready_pods(), {"millrace-1", "millrace-2"})
        self.release.upgrade()
        self.release.wait_until_healthy()

    def evict(self):
        release = self.release
        machine = release.pods()["millrace-1"]["spec"]["nodeName"]
        self.addCleanup(self.kubectl, "uncordon", machine)
        self.kubectl("drain", machine, "--delete-emptydir-data")
        self.assertIn("disruption budget", release.evict("millrace-2").stderr)
        release.require_refused_upgrade("--set memory=600Mi", "pod millrace-1 is not ready")
        self.kubectl("rollout", "restart", "statefulset/millrace")
        wait_until(lambda: "the stop waits" in release.log("millrace-3"), "the last pod delays its stop")
        self.writers.wait_for_progress(5000)
        self.kubectl("uncordon", machine)
        self.kubectl("rollout", "status", "statefulset/millrace", seconds=300)
        release.wait_until_healthy()

    def replace_a_volume(self):
        before = self.release.millrace("node", "list")[2]
        self.release.run_page("pvc/data-millrace-3")
        self.release.wait_until_healthy()
        after = self.release.millrace("node", "list")[2]
        self.assertNotEqual(after["directory_id"], before["directory_id"])
        self.assertIn(after["role"], ("voter", "leader"))

    def scale(self):
        release, before = self.release, self.release.pod_ids()
        release.upgrade(replicas=6)
        release.run_page("cluster rebalance")
        nodes = release.millrace("node", "list")
        self.assertCountEqual([node["rack"] for node in nodes if node["replica_count"] > 0], 2 * list(kubernetes.NODES.values()))
        release.require_refused_upgrade("--set replicas=3", "millrace node drain 4 5 6")
        self.kubectl("scale", "statefulset/millrace", "--replicas=3")
        wait_until(lambda: any("the stop waits" in release.log(f"millrace-{node}") for node in (4, 5, 6)), "a pod with replicas delays its stop")
        self.kubectl("scale", "statefulset/millrace", "--replicas=6")
        wait_until(lambda: len(release.ready_pods()) == 6, "all pods are back")
        release.run_page("node drain")
        release.helm("upgrade", "--force-conflicts --set replicas=5")  # takes the number of replicas back from kubectl
        release.upgrade(replicas=3)
        release.run_page("node remove")
        release.wait_until_healthy()
        self.assertEqual(release.pod_ids(), before)

    def lose_two_volumes(self):
        release = self.release
        release.shell("kubectl delete --grace-period 1 pvc/data-millrace-{2,3} pod/millrace-{2,3}")
        for pod in ("millrace-2", "millrace-3"):
            probe = ("exec", pod, "--", "curl", "-s", "localhost:9644/readyz?rollout")
            wait_until(lambda probe=probe: "recover" in self.kubectl(*probe, check=False).stdout, f"{pod} reports why it waits")
            self.assertNotIn("form a new cluster", release.log(pod))
        self.assertLessEqual(release.ready_pods(), {"millrace-1"})
        release.run_page("recover-quorum")
        release.wait_until_healthy()

    def test_a_cluster_waits_for_three_zones(self):
        release = self.release
        self.addCleanup(self.kubectl, "label", "--overwrite", "node/node3", f"{ZONE_LABEL}=zone-3")
        self.kubectl("label", "node/node3", f"{ZONE_LABEL}-")
        release.set(image=kubernetes.IMAGE, clusterId="zones", clients={"protocol": "PLAINTEXT"}, memory="256Mi")
        release.helm("install", "--set zoneLookup=false")
        wait_until(lambda: "topology spread constraints" in self.kubectl("describe", "pods").stdout, "the third pod is pending")
        wait_until(lambda: any("zone is unknown" in release.log(pod, "-c", "zone") for pod in release.pods()), "a pod misses its zone")
        self.assertEqual(release.ready_pods(), set())
        release.run_page("helm uninstall")
        self.kubectl("label", "node/node3", f"{ZONE_LABEL}=zone-3")
        self.install_with_two_volumes_in_one_zone()
        release.shell(f"millrace -b {release.address} cluster health --wait 1m")

    def install_with_two_volumes_in_one_zone(self):
        """The scheduler sometimes chooses such a volume, if it places the pod without a volume before the others."""
        release = self.release
        [claim] = self.kubectl("get", "pvc", "-o", 'jsonpath={.items[?(@.status.phase=="Pending")].metadata.name}').stdout.split()
        self.kubectl("patch", "pvc", claim, "-p", json.dumps({"spec": {"volumeName": release.cluster.add_volume("node1").name}}))
        # The scheduler would refuse a pod whose claim is not bound yet, and try it again only minutes later.
        self.kubectl("wait", "--for=jsonpath={.status.phase}=Bound", f"pvc/{claim}")
        release.helm("install")
        wait_until(lambda: "PersistentVolume's node affinity" in self.kubectl("describe", "pods").stdout, "a pod cannot join its volume")
        self.kubectl("delete", "--wait=false", f"pvc/{claim}", f"pod/{claim.removeprefix('data-')}")
        wait_until(lambda: len(release.ready_pods()) == 3, "all pods are ready")

    def test_outside_clients_a_bucket_and_new_certificates(self):
        release = self.release
        bucket = self.add_bucket()
        release.set(external={"domain": "outside.test", "loadBalancers": True}, podSecurityContext={"runAsUser": 1000680000, "fsGroup": 1000680000})
        release.run_page("helm install")
        release.run_page("tls init-ca")
        release.upgrade(tls={"caSecret": "own-ca"})
        release.run_page("cat >admin.properties")
        # No load balancer exists here, so the names lead to the Services' own addresses.
        release.shell("for n in 1 2 3; do echo $(kubectl get service millrace-$n-external -o jsonpath={.spec.clusterIP}) millrace-$n.outside.test;"
                      " done | cat - <(grep -v outside.test /etc/hosts) >hosts; cat hosts >/etc/hosts")
        release.address = "millrace-2.outside.test:9095"
        release.millrace("backup", "enable", "orders")
        with self.producing("outside"):
            self.renew(lambda: self.kubectl("exec", "millrace-2", "-c", "certificates", "--", "touch", "-d", "31 days ago", "/identity/node.pem"))
            self.renew(lambda: release.run_page("kubectl replace"))
            self.kubectl("delete", "pod", "millrace-3")
            release.wait_until_healthy()
        release.millrace("backup", "now")
        self.assertTrue(list(bucket.folder.glob("*.data")))

    def add_bucket(self):
        """The extra values stand for what EKS adds to a pod whose service account has a role."""
        bucket = self.enterContext(s3_server.S3Server(self.release.directory / "bucket", host=ADDRESS))
        sts = self.enterContext(aws_credentials.CredentialServer(bucket, self.release.directory / "token", host=ADDRESS))
        self.release.shell("kubectl create secret generic role --from-file token")
        variables = sts.environment("web identity") | {"AWS_WEB_IDENTITY_TOKEN_FILE": "/role/token"}
        self.release.set(s3={"url": f"s3://{s3_server.BUCKET}", "region": s3_server.REGION, "endpoint": bucket.url},
                         extraEnv=[{"name": name, "value": value} for name, value in variables.items()],
                         extraVolumes=[{"name": "role", "secret": {"secretName": "role"}}], extraVolumeMounts=[{"name": "role", "mountPath": "/role"}])
        return bucket

    def renew(self, cause):
        def certificate():
            return ssl.get_server_certificate(("millrace-2.outside.test", 9095), ca_certs=self.release.directory / "ca.crt")

        before = certificate()
        cause()
        wait_until(lambda: certificate() != before, "the node has a new certificate")


def run_in_sandbox():
    with contextlib.nullcontext(kubernetes.kept()) if kubernetes.is_kept() else kubernetes.start(topology_labels=False) as cluster:
        cluster.load_image(NEXT_IMAGE)
        return subprocess.call(cluster.box.command(f"{SANDBOX_FOLDER}={cluster.box.folder}", sys.executable, *sys.argv))


if __name__ == "__main__":
    if SANDBOX_FOLDER not in os.environ:
        sys.exit(run_in_sandbox())
    unittest.main()
