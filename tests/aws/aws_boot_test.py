#!/usr/bin/env python3
"""The boot step on loop devices, against a fake aws: first boot, reboot, replacement, renewal, and all that it refuses."""

import hashlib
import os
import ssl
import unittest
import urllib.request

from account import DOMAIN, STACK, Account
from packages import NEWER_VERSION, empty_package
from stack_template import harness

from harness import namespaces  # found through stack_template


@namespaces.required
class BootTest(unittest.TestCase):
    def setUp(self):
        self.account = Account(self)

    def form(self):
        self.nodes = self.account.start_nodes(1, 2, 3)
        self.account.millrace("topic", "create", "orders")
        self.account.millrace("produce", "orders", stdin="a book\n")

    def check_records(self):
        self.assertEqual(self.account.millrace("consume", "orders", "--exit-at-end").stdout, "a book\n")

    def check_refused(self, instance, sentence, **settings):
        self.assertEqual(instance.boot(**settings).outcome(), (2, [f"Node{instance.node}", "FAILURE"]), instance.console())
        lines = instance.console().splitlines()
        self.assertEqual([line for line in lines if "refused" in line or not line.startswith("millrace: ")], lines[-1:])
        self.assertRegex(lines[-1], sentence)

    def check_untouched(self, instance, volume, sentence, **settings):
        def content():
            with open(self.account.device(volume), "rb") as device:
                return hashlib.sha256(device.read(4 << 20)).digest()
        before = content()
        self.check_refused(instance, sentence, VOLUME=volume, **settings)
        self.assertEqual(content(), before)
        self.assertFalse(instance.path("/run/millraced.pid").exists())

    def test_first_boot_reboot_and_replacement(self):
        self.form()
        self.assertEqual([node["rack"] for node in self.account.items("node", "list")], ["test-aza", "test-azb", "test-azc"])
        self.assertNotEqual(self.account.millrace("topic", "list", password="wrong", check=False).returncode, 0)
        without_login = [harness.BIN / "millrace", "topic", "list", "--timeout", "2s", "-X", "security.protocol=ssl", "-X", "enable.ssl.certificate.verification=false"]
        for port in (9092, 9094):
            self.assertNotEqual(harness.run([*without_login, "-b", f"b1.{DOMAIN}:{port}"], check=False).returncode, 0)
        first = self.nodes[1]
        self.assertIn("\nmillrace.s3.url=s3://events-bucket/millrace\n", first.path("/etc/millrace/millrace.properties").read_text())
        self.assertEqual(first.run("systemd-analyze verify --man=no /usr/lib/millrace/aws/millrace-* 2>&1 | grep millrace || true"), "")
        self.assertEqual(first.run("cd /etc/systemd/system; ls *.wants/millrace*").split(),
                         ["multi-user.target.wants/millrace-aws-logs.service", "multi-user.target.wants/millrace-aws.service",
                          "timers.target.wants/millrace-aws-maintain.timer"])

        first.power_off()
        first.power_on()
        with self.account.state() as state:
            state["outages"] = state["rights"]
        self.assertEqual(first.boot().outcome(), (1, None))
        self.account.millrace("cluster", "health", "--wait", "60s")
        with self.account.state() as state:
            state["outages"] = []
        self.assertEqual(first.boot().wait_until_healthy().console(), "millrace: node 1 serves, and the cluster is healthy\n")

        self.account.millrace("user", "passwd", "admin", "--password-file", "-", stdin="changed")
        successor = self.account.launch(1, image="useradd --system --user-group --uid 321 millrace", role_issuers="111122223333=https://127.0.0.1").boot(REPORT_SECONDS=0)
        harness.wait_until(lambda: f"waiting for {first.id}" in successor.console(), "the new instance to wait for the volume")
        with self.account.state() as state:
            self.assertEqual(state["names"][f"b1.{DOMAIN}"], first.address)
        self.account.set(dns_status="PENDING")
        first.terminate()
        harness.wait_until(lambda: "Route 53 has not yet spread" in successor.console(), "the new instance to wait for its name", 60)
        self.assertFalse(successor.path("/run/millraced.pid").exists())
        self.account.set(dns_status="INSYNC")
        self.assertNotIn("making a file system", successor.wait_until_healthy().console())
        self.assertEqual(self.account.millrace("consume", "orders", "--exit-at-end", password="changed").stdout, "a book\n")
        # The node is healthy although its issuer is unreachable, and warns.
        with urllib.request.urlopen(f"http://{successor.address}:9644/readyz", timeout=30) as response:
            self.assertIn("111122223333", response.read().decode())
        self.check_upkeep(successor)

    def check_upkeep(self, instance):
        def shown():
            return ssl.get_server_certificate((instance.address, 9092))
        maintain = "$(sed -n s/^ExecStart=//p /etc/systemd/system/millrace-aws-maintain.service) 2>&1"
        self.assertEqual(instance.run(maintain), "")
        instance.run(f"""cd /etc/millrace/tls; cluster=$(sed -n s/^cluster.id=//p /var/lib/millrace/data/meta.properties)
            millrace tls issue --node 1 --cluster-id=$cluster --host b1.{DOMAIN} --days 29 --dir . --sign-with '/usr/lib/millrace/aws-node sign' &&
            cat node-1.key node-1.crt >node.pem""")
        old = instance.path("/etc/millrace/tls/node-1.crt").read_text()
        harness.wait_until(lambda: shown() == old, "the node to show a certificate that is due")
        os.truncate(self.account.directory / instance.volume, 2 << 30)
        harness.run(["losetup", "--set-capacity", self.account.device(instance.volume)])
        instance.run("touch -d '1 hour ago' /var/lib/millrace-aws/*/looked-after")  # the timer does this work once an hour
        said = instance.run(maintain)
        self.assertIn("has a new certificate", said)
        harness.wait_until(lambda: shown() != old, "the node to show the new certificate")
        if "Permission denied to resize" in said:
            self.skipTest("only the last check, the growth of a mounted file system, which takes CAP_SYS_RESOURCE")
        space = os.statvfs(instance.path("/var/lib/millrace"))
        self.assertGreater(space.f_blocks * space.f_frsize, 1 << 30, said)

    def test_volumes_that_are_not_its_own(self):
        account = self.account
        instance = account.launch(1)
        self.check_untouched(instance, account.create_volume(4), "millrace:node=4, and this is node 1")
        self.check_untouched(instance, account.create_volume(1, AvailabilityZone="test-1b"), "this instance is in test-1a, and volume .* in test-1b")
        held = account.create_volume(1, Attachments=[{"InstanceId": "i-other", "State": "attached"}])
        self.check_untouched(instance, held, "still attached to i-other", ATTACH_SECONDS=1)
        self.check_untouched(instance, account.create_volume(1, SnapshotId="snap-1"), "held data, and has no file system")
        self.check_refused(instance, "does not exist", VOLUME="vol-0")
        self.assertEqual(instance.boot(signals_again=False, VOLUME="vol-0").outcome(), (2, None))
        self.assertEqual(list(instance.path("/run").glob("tmp.*")), [])
        harness.run(["mkfs.ext4", "-q", account.device(instance.volume)])
        self.check_untouched(instance, instance.volume, "something that Millrace did not make")
        with account.state() as state:
            state["parameters"][f"/millrace/{STACK}/volumes/{instance.volume}"] = "4"
        self.check_untouched(instance, instance.volume, "holds the data of node 4")

    def test_missing_rights_and_a_service_that_is_down(self):
        instance = self.account.launch(3)
        with self.account.state() as state:
            state["outages"] = ["ssm:GetParameter"]
            rights = state["rights"]
            state["parameters"].update({f"/millrace/{STACK}/empty/{self.account.stack_id[-36:]}/{node}": node for node in "12"})
        self.assertEqual(instance.boot().outcome(), (1, None))
        self.assertRegex(instance.console(), r"\Amillrace: ssm:GetParameter failed: .*InternalFailure.*\n\Z")
        for right in ("ec2:DescribeVolumes", "ssm:GetParameter", "ec2:AttachVolume", "route53:ChangeResourceRecordSets", "kms:GetPublicKey",
                      "kms:Sign", "ssm:PutParameter", "secretsmanager:GetSecretValue"):
            with self.account.state() as state:
                state.update(outages=[], rights=[each for each in rights if each != right])
            self.check_untouched(instance, instance.volume, f"lacks the right {right};")

    def test_failures_that_do_not_pass_are_signalled(self):
        instance = self.account.launch(1)
        self.account.set(outages=["ec2:DescribeVolumes"])
        self.assertEqual([instance.boot(FAILURES_MAX=2).outcome() for _ in range(2)], [(1, None), (1, ["Node1", "FAILURE"])])

    def test_the_package_is_installed_when_a_suite_is_retired(self):
        """With the real apt-get. One suite is gone, though the image still has its list; the other has what is needed."""
        archive = self.account.directory / "archive"
        for suite in ("main", "backports"):
            (archive / suite).mkdir(parents=True)
            empty_package(archive / suite / "awscli.deb", "awscli")
            index = harness.run(["env", "--chdir", archive / suite, "dpkg-scanpackages", "."]).stdout.encode()
            (archive / suite / "Packages").write_bytes(index)
            (archive / suite / "Release").write_text(f"Date: Thu, 01 Jan 2026 00:00:00 UTC\nSHA256:\n {hashlib.sha256(index).hexdigest()} {len(index)} Packages\n")
        self.account.directory.chmod(0o755)
        image = f"""set -e; touch /etc/apt/real; rm -rf /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/* /var/lib/apt/lists/*_*; dpkg --purge awscli
            printf 'deb [trusted=yes] copy:{archive}/%s ./\\n' backports main >/etc/apt/sources.list
            apt-get update; rm -r {archive}/backports; if apt-get update; then exit 1; fi"""
        instance = self.account.launch(1, image=image)
        self.assertEqual(instance.run("dpkg-query --show --showformat '${Package} ${db:Status-Status}\\n' awscli millrace"), "awscli installed\nmillrace installed\n")

    def test_customer_managed_keys(self):
        self.account.set(bucket_has_customer_key=True)
        self.account.volumes[3] = self.account.create_volume(3, KmsKeyId="key-of-the-account")
        instance, rights = self.account.launch(3), self.account.read("rights")
        self.account.set(rights=[each for each in rights if each != "kms:CreateGrant"])
        for undoes in (False, True):
            self.account.set(undoes_attachments=undoes)
            self.check_refused(instance, "cannot use the KMS key key-of-the-account of volume", ATTACH_SECONDS=3)
        self.account.set(rights=rights)
        self.check_refused(instance, "have not formed the cluster", SIGNAL_SECONDS=0)
        self.assertEqual(self.account.read("volumes")[instance.volume]["Attachments"][0]["InstanceId"], instance.id)

    def test_names_that_do_not_resolve_are_reported_while_the_node_waits(self):
        self.account.set(resolves_names=False)
        with self.account.state() as state:
            state["parameters"].update({f"/millrace/{STACK}/empty/{self.account.stack_id[-36:]}/{node}": node for node in "12"})
        instance = self.account.launch(3).boot(REPORT_SECONDS=1)
        harness.wait_until(lambda: f"node 3 waits: b1.{DOMAIN} does not resolve; " in instance.console(), "the console log to name the cause", 100)
        self.assertIsNone(instance.signal())

    def test_the_settings_follow_the_instance_type_and_the_subnets(self):
        instance, rights = self.account.launch(3), self.account.read("rights")
        with self.account.state() as state:
            state["parameters"].update({f"/millrace/{STACK}/empty/{self.account.stack_id[-36:]}/{node}": node for node in "12"})
        volume = 125 << 20
        for kind, may_ask, disk, network in (("m7i.large", True, 81_250_000, 97_625_000), ("m7i.large", False, 81_250_000, 97_625_000),
                                             ("c8i.large", True, 81_250_000, 117_125_000), ("c6i.8xlarge", True, volume, 1_562_500_000),
                                             ("c6i.large", True, 81_250_000, 0), ("c6i.large", False, volume, 0)):
            with self.account.state() as state:
                state["instances"][instance.id]["instance-type"] = kind
                state["rights"] = [each for each in rights if may_ask or each != "ec2:DescribeInstanceTypes"]
            instance.boot(SIGNAL_SECONDS=0).outcome()
            self.assertEqual(instance.run("sed -n 's/^millrace.capacity.*=//p' /etc/millrace/millrace.properties").split(), [str(disk), str(network)], kind)
            self.assertEqual("no alert watches it" in instance.console(), network == 0)
        self.assertEqual(instance.run("grep -E '^(broker.rack|millrace.client.racks|millrace.journal.bytes)=' /etc/millrace/millrace.properties").split(),
                         ["broker.rack=test-azc", "millrace.client.racks=10.78.0.0/24=test-aza,10.78.1.0/24=test-azb,10.78.2.0/24=test-azc"])

    @harness.long_only
    def test_nothing_is_formed_before_all_three_voters_are_there(self):
        first, second, third, fourth = (self.account.launch(node) for node in (1, 2, 3, 4))
        waiting = [first.boot(), fourth.boot()]
        self.check_untouched(third, third.volume, "have not formed the cluster", SIGNAL_SECONDS=4)
        harness.wait_until(first.signal, "node 1 to let CloudFormation go on")
        self.assertEqual((first.signal(), fourth.signal()), ("SUCCESS", None))
        for instance in [second.boot(), third.boot(), *waiting]:
            instance.wait_until_healthy()

    def test_updates_that_must_not_go_on(self):
        self.form()
        self.nodes[1].terminate()
        self.nodes[3].stop_node()
        newer = self.account.launch(1, "newer")
        self.check_refused(newer, "the cluster is not healthy, so no update may go on", SIGNAL_SECONDS=8)
        self.nodes[3].boot().wait_until_healthy()
        newer.run("cd /var/lib/millrace; fallocate -l $(($(df --output=avail . | tail -1) - 4096))K filler")
        self.check_refused(newer, "is full", SIGNAL_SECONDS=8)
        newer.run("rm /var/lib/millrace/filler")
        newer.terminate()
        older = self.account.launch(1)
        self.check_refused(older, f"install {NEWER_VERSION} or newer")
        self.assertIn(f"install {NEWER_VERSION} or newer", older.run("! millraced --config /etc/millrace/millrace.properties 2>&1"))
        self.check_records()

    @harness.long_only
    def test_a_lost_volume_and_a_lost_stack(self):
        self.form()
        third = self.nodes[3]
        third.stop_node()
        third.run("rm -r /var/lib/millrace/data")
        self.check_refused(third, "held data, and has no .*meta.properties")
        third.run(f"umount /var/lib/millrace && wipefs --all {self.account.device(third.volume)}")
        self.check_untouched(third, third.volume, "held data, and has no file system")
        third.volume = self.account.volumes[3] = self.account.create_volume(3)
        self.check_untouched(third, third.volume, "node 3 votes, and its volume .* is empty")
        self.account.millrace("quorum", "remove-voter", "--node", "3", "--force")
        third.boot().wait_until_healthy()
        self.assertEqual(len(self.account.items("quorum", "describe")[0]["voters"]), 3)

        for instance in self.nodes.values():
            instance.terminate()
        self.account.new_stack()
        third = self.account.launch(3)
        self.check_untouched(third, self.account.create_volume(3), "have not formed the cluster", SIGNAL_SECONDS=2)
        third.boot()
        self.account.start_nodes(1, 2)
        self.check_records()


if __name__ == "__main__":
    namespaces.main()
