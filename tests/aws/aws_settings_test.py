#!/usr/bin/python3
"""The subnet map, the bucket, the issuers and the journal size that the boot step writes, with shell functions in place of aws, df and getconf."""

import json
import pathlib
import shlex
import subprocess
import unittest

BOOT = pathlib.Path(__file__).resolve().parents[2] / "deploy/aws/boot"
STACK = "VPC=vpc-1; ZONES=test-1a,test-1b,test-1c"
GIB = 1 << 30


def run_in_boot_step(script: str) -> tuple[str, str]:
    """Returns the output and the log."""
    start = "set -euo pipefail; shopt -s inherit_errexit; . ./cloud.sh; . ./capacity.sh; . ./racks.sh; . ./roles.sh; . ./cluster.sh"
    done = subprocess.run(["bash", "-c", f"{start}; {script}"], cwd=BOOT, env={"PATH": "/usr/bin:/bin"}, capture_output=True, text=True, check=True)
    return done.stdout, done.stderr


class SettingsTest(unittest.TestCase):
    def test_all_ipv4_subnets_in_the_zones_of_the_nodes_map_to_zone_ids(self) -> None:
        subnets = [{"CidrBlock": f"10.0.{third}.0/20", "AvailabilityZone": f"test-1{zone}", "AvailabilityZoneId": f"t1-az{number}"}
                   for third, zone, number in ((32, "c", 2), (0, "a", 4), (16, "b", 1), (48, "a", 4), (64, "d", 3))]
        ipv6_only = {"AvailabilityZone": "test-1a", "AvailabilityZoneId": "t1-az4"}
        response = shlex.quote(json.dumps({"Subnets": [*subnets, ipv6_only]}))
        self.assertEqual(run_in_boot_step(f"{STACK}; aws() {{ echo {response}; }}; client_racks_setting"),
                         ("millrace.client.racks=10.0.0.0/20=t1-az4,10.0.16.0/20=t1-az1,10.0.32.0/20=t1-az2,10.0.48.0/20=t1-az4\n", ""))

    def test_an_older_template_gets_no_map_and_no_warning(self) -> None:
        self.assertEqual(run_in_boot_step("aws() { return 254; }; client_racks_setting"), ("", ""))

    def test_the_boot_continues_without_the_subnets(self) -> None:
        for aws in ("echo denied >&2; return 254", "echo '<html>'", "echo {}", """echo '{"Subnets": []}'"""):
            output, log = run_in_boot_step(f"{STACK}; aws() {{ {aws}; }}; client_racks_setting")
            self.assertEqual(output, "", aws)
            self.assertRegex(log, r"^millrace: the subnets of vpc-1 cannot be listed.*\n$")

    def test_the_bucket_is_set_only_if_the_template_names_one(self) -> None:
        self.assertEqual(run_in_boot_step("AWS_DEFAULT_REGION=test-1; BUCKET=ours; bucket_settings")[0].split(),
                         ["remote.log.storage.system.enable=true", "millrace.s3.url=s3://ours/millrace", "millrace.s3.region=test-1"])
        self.assertEqual(run_in_boot_step("bucket_settings"), ("", ""))

    def test_without_issuers_only_scram_is_enabled(self) -> None:
        for template in (":", "ROLE_ISSUERS=; ROLE_AUDIENCE=ours"):
            self.assertEqual(run_in_boot_step(f"{template}; sasl_settings"), ("sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512\n", ""))

    def test_each_issuer_gets_its_account_the_partition_and_the_audience(self) -> None:
        output, _ = run_in_boot_step("STACK_ID=arn:aws-cn:cloudformation; ROLE_ISSUERS=1=https://a,2=https://b,; ROLE_AUDIENCE=ours; sasl_settings")
        for line in ("issuers=1,2", "issuer.1.expected.issuer=https://a", "issuer.2.expected.audience=ours", "issuer.2.subject.prefix=arn:aws-cn:iam::2:"):
            self.assertIn(f"sasl.oauthbearer.{line}", output.splitlines())

    def test_the_large_journal_needs_memory_and_free_space(self) -> None:
        for free, memory, expected in ((20 * GIB, 7 * GIB, f"millrace.journal.bytes={GIB}\n"), (20 * GIB - 1, 64 * GIB, ""), (500 * GIB, 4 * GIB, "")):
            df = f"df() {{ echo Avail; echo ' {free}'; }}"
            getconf = f"getconf() {{ if [ $1 = PAGESIZE ]; then echo 4096; else echo {memory // 4096}; fi; }}"
            self.assertEqual(run_in_boot_step(f"MOUNT=.; {df}; {getconf}; journal_setting"), (expected, ""))


if __name__ == "__main__":
    unittest.main()
