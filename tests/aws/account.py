"""An AWS account for the tests, which run in namespaces of their own and reach no network.

An instance is a network and a mount namespace with private layers over /etc, /usr and /var. It runs the template's user
data, which installs the real package, and then the real boot step. A volume is a loop device.
"""

import base64
import contextlib
import fcntl
import json
import os
import pathlib
import signal
import subprocess
import time
import urllib.request
import uuid
from collections.abc import Callable, Iterator

import cloud
import fake_tools
import packages
import stack_template
from cloud import PASSWORD, STACK, zone_of
from stack_template import harness
from harness.tls_files import Security

DOMAIN = "millrace.test"
BOOT_SECONDS = 260
BOOT_STEP = "$(sed -n s/^ExecStart=//p /etc/systemd/system/multi-user.target.wants/millrace-aws.service)"
MAINTENANCE = "$(sed -n s/^ExecStart=//p /etc/systemd/system/millrace-aws-maintain.service)"
TIMER_SECONDS = 3
# What systemd does at each boot.
UNITS = f"(while sleep {TIMER_SECONDS}; do {MAINTENANCE}; done) & until {BOOT_STEP}; do sleep 1; done; wait"
QUICK = {"PAUSE_SECONDS": 2, "SETTLE_SECONDS": 0, "ATTACH_SECONDS": 200, "SIGNAL_SECONDS": 240, "REPORT_SECONDS": 600}
SCRIPTS = {"sleep": 'if [ "$1" = 30 ]; then exec /bin/sleep 0.1; fi; exec /bin/sleep "$@"',  # the pause of the user data
           "sudo": 'exec "$@"'}
MOUNTS = """
for top in etc usr var; do
  mkdir -p $1/$top $1/work-$top
  mount -t overlay -o lowerdir=/$top,upperdir=$1/$top,workdir=$1/work-$top none /$top
done
mount --bind $1/../hosts /etc/hosts
mount -t tmpfs none /run
cat /proc/sys/kernel/random/uuid >/run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
rm -f /var/lib/man-db/auto-update
mkdir -p $1/dev/disk/by-id
cp -an /dev/null /dev/zero /dev/urandom /dev/random /dev/stdin /dev/fd /dev/loop* $1/dev || true
mount --bind $1/dev /dev
echo mounted
exec cat
"""


class Instance(cloud.Instance):
    def __init__(self, account, node, volume, zone, kind="m7i.large", tags=()):
        super().__init__(account, node, zone, kind, tags)
        self.volume = volume
        self.directory = account.directory / self.id
        self.directory.mkdir()
        self.holder = self.booting = None
        account.test.addCleanup(self.terminate, signal.SIGKILL)
        account.test.addCleanup(account.scaling.stop)

    def power_on(self):
        network = [] if self.account.loopback_only else ["--net"]
        self.holder = subprocess.Popen(["unshare", "--mount", *network, "sh", "-euc", MOUNTS, "sh", self.directory],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.holder.stdout.readline() == "mounted\n"
        self.run(f"mkdir -p /var/lib/cloud/data; echo {self.id} >/var/lib/cloud/data/instance-id")
        if self.account.loopback_only:
            return
        harness.run(["ip", "link", "add", self.id, "type", "veth", "peer", "name", "eth0", "address", f"02:00:00:00:00:{self.number:02x}", "netns", str(self.holder.pid)])
        harness.run(["ip", "link", "set", self.id, "master", "vpc", "up"])
        self.run(f"ip link set lo up; ip addr add {self.address}/24 dev eth0; ip link set eth0 up")

    def inside(self, script):
        return ["nsenter", f"--target={self.holder.pid}", "--mount", "--net", "env", "-i", f"FAKE_ACCOUNT={self.account.directory}", f"FAKE_INSTANCE={self.id}",
                f"PATH={self.account.directory}/bin:/usr/sbin:/usr/bin:/sbin:/bin", "AWS_EC2_METADATA_DISABLED=true", "bash", "-c", script]

    def run(self, script):
        return harness.run(self.inside(script)).stdout

    def path(self, name):
        return pathlib.Path(f"/proc/{self.holder.pid}/root{name}")

    def boot(self, signals_again=True, **settings):
        """Runs the boot step, as systemd does at each boot and after a failure. `settings` override those of the user data."""
        with open(self.path("/etc/millrace-aws.conf"), "a") as file:
            file.writelines(f"{name}={value}\n" for name, value in {**QUICK, "VOLUME": self.volume, **settings}.items())
        with self.account.state() as state:
            state["signals"].pop(self.id, None)
        if signals_again:
            self.run("rm -f /var/lib/millrace-aws/*/signalled-*")
        return self._start(f"exec {BOOT_STEP}")

    def run_unattended(self, user_data, settings):
        """As cloud-init and systemd do: the user data, and then the boot step until it succeeds, beside the timer."""
        self.path("/run/user-data").write_text(user_data)
        self.path("/run/settings").write_text("".join(f"{name}={value}\n" for name, value in {**QUICK, **settings}.items()))
        return self._start(f"bash /run/user-data; cat /run/settings >>/etc/millrace-aws.conf; {UNITS}")

    def reboot(self):
        self.power_off()
        self.power_on()
        with self.account.state() as state:
            del state["instances"][self.id]["reboots"]
        self._start(UNITS, "a")

    def node_pid(self):
        """Returns nothing unless the node runs."""
        with contextlib.suppress(OSError, ValueError, AttributeError):  # the instance may be going down
            pid = int(self.path("/run/millraced.pid").read_text())
            if pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z":
                return pid

    def serves(self):
        if not self.node_pid():
            return False
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.address}:9644/readyz", timeout=10):
                return True
        except OSError:
            return False

    def _start(self, script, mode="w"):
        with open(self.directory / "console", mode) as console:
            self.booting = subprocess.Popen(self.inside(script), stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True)
        return self

    def console(self):
        return (self.directory / "console").read_text()

    def outcome(self):
        """Exit code of the boot step, and its signal."""
        code = self.booting.wait(BOOT_SECONDS)
        with self.account.state() as state:
            return code, state["signals"].get(self.id)

    def wait_until_healthy(self):
        logs = self.directory.glob("node.log")
        assert self.outcome() == (0, [f"Node{self.node}", "SUCCESS"]), self.console() + "".join(log.read_text()[-3000:] for log in logs)
        return self

    def stop_node(self, how=signal.SIGTERM):
        with contextlib.suppress(FileNotFoundError):
            pid = int(self.path("/run/millraced.pid").read_text())
            os.kill(pid, how)
            os.waitpid(pid, 0)  # the test is process 1 of its namespace
            self.path("/run/millraced.pid").unlink()

    def power_off(self, how=signal.SIGTERM):
        if self.holder is None:
            return
        if self.booting is not None and self.booting.poll() is None:
            os.killpg(self.booting.pid, signal.SIGKILL)
            self.booting.wait()
        self.stop_node(how)
        self.run("! mountpoint -q /var/lib/millrace || umount --lazy /var/lib/millrace")
        if not self.account.loopback_only:
            harness.run(["ip", "link", "del", self.id])
        self.holder.communicate()
        self.holder = None

    def terminate(self, how=signal.SIGTERM):
        self.power_off(how)
        super().terminate()


class Account(cloud.Cloud):
    address = ",".join(f"b{node}.{DOMAIN}:9092" for node in (1, 2, 3))

    def __init__(self, test, loopback_only=False, machine=Instance):
        """With `loopback_only` the instances share the test's network, each with an address of 127.0.0.0/8."""
        super().__init__(test)
        self.loopback_only, self.machine = loopback_only, machine
        self.template = stack_template.load(2)
        self.boot_settings = {}  # of the instances that a stack launches
        with self.state() as state:
            state.update(secrets={"secret": PASSWORD}, rights=stack_template.allowed_actions(self.template),
                         objects={f"s3://bucket/{name}.deb": path for name, path in packages.built().items()},
                         zones={"Z1": {"name": "direct", "vpcs": [], "records": {}}})
        (self.directory / "bin").mkdir()
        for tool in ("aws", "curl", "systemctl", "journalctl", "apt-get"):
            (self.directory / "bin" / tool).symlink_to(pathlib.Path(fake_tools.__file__).with_suffix(".sh"))
        # The instances have only Debian's Python.
        harness.run([harness.DEBIAN_PYTHON, "-c", "import py_compile, sys; py_compile.compile(*sys.argv[1:], doraise=True)",
                     fake_tools.__file__, self.directory / "fake_tools.pyc"])
        for name, script in SCRIPTS.items():
            (self.directory / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.directory / "bin" / name).chmod(0o755)
        self._mount("--bind", self.directory / "hosts", "/etc/hosts")
        harness.run(["ip", "link", "set", "lo", "up"])
        if loopback_only:
            self.network = "127.0.0"
        else:
            harness.run(["sh", "-ec", "ip link add vpc address 02:00:00:00:00:01 type bridge; ip addr add 10.78.0.1/24 dev vpc; ip link set vpc up"])
            test.addCleanup(harness.run, ["ip", "link", "del", "vpc"])
        self.volumes = {}  # by node
        self.new_stack()
        self.scaling.keep_stepping()
        test.addCleanup(self.scaling.stop)

    def pause(self, seconds):
        time.sleep(seconds * TIMER_SECONDS / 30)

    @contextlib.contextmanager
    def hold_calls(self, operation: str) -> Iterator[Callable[[], bool]]:
        """The instances' calls of that operation wait until the end of the context. Yields a function that says whether one waits."""
        path = self.directory / f"{operation}.gate"
        with open(path, "w") as gate:
            fcntl.flock(gate, fcntl.LOCK_EX)
            yield lambda: path.stat().st_size > 0
            path.unlink()

    def settle(self):
        """The nodes do that themselves."""

    def prepare_directory(self):
        self._mount("-t", "tmpfs", "none", self.directory)

    def _mount(self, *arguments):
        harness.run(["mount", *arguments])
        self.test.addCleanup(harness.run, ["umount", "--lazy", arguments[-1]])

    def new_stack(self):
        """Without CloudFormation: for tests that launch and boot each instance themselves."""
        self.stack_id, self.authority = f"arn:aws:cloudformation:test-1:1:stack/{STACK}/{uuid.uuid4()}", self.create_key()

    def create_volume(self, node, **facts):
        volume = super().create_volume(node, **facts)
        harness.run(["truncate", "-s", "1G", self.directory / volume])
        loop = harness.run(["losetup", "--find", "--show", self.directory / volume]).stdout.strip()
        # The loop device is detached while open, so the kernel frees it when this process ends, even in a crash.
        self.test.enterContext(open(loop, "rb"))
        harness.run(["losetup", "--detach", loop])
        for devices in self.directory.glob("i-*/dev"):
            harness.run(["cp", "-a", "--remove-destination", loop, devices])
        with self.state() as state:
            state["volumes"][volume]["loop"] = loop
        return volume

    def start_instance(self, node, zone, launch_data, tags):
        instance = self.machine(self, node, None, zone, launch_data["InstanceType"], tags)
        instance.power_on()
        if launch_data["ImageId"] == cloud.FOREIGN_IMAGE:
            instance.run("touch /etc/apt/missing")
        return instance.run_unattended(launch_data["UserData"], self.boot_settings)

    def device(self, volume):
        with self.state() as state:
            return state["volumes"][volume]["loop"]

    def launch(self, node, package="current", zone=None, image=":", kind="m7i.large", role_issuers=""):
        """An instance that has run its user data; `image` is a script that runs before."""
        if node not in self.volumes:
            self.volumes[node] = self.create_volume(node)
        instance = Instance(self, node, self.volumes[node], zone or zone_of(node), kind)
        instance.power_on()
        instance.run(image)
        with self.state() as state:
            state["parameters"].setdefault(f"/millrace/{STACK}/wanted", "window=\n")
        instance.path("/run/user-data").write_text(stack_template.user_data(self.template, node, {
            "AWS::Region": "test-1", "AWS::StackName": STACK, "AWS::StackId": self.stack_id, "V": instance.volume, "Names": "Z1", "DomainName": DOMAIN,
            "UsedBucket.Name": "events-bucket", "VpcId": "vpc-1", "ZoneA": zone_of(1), "ZoneB": zone_of(2), "ZoneC": zone_of(3),
            "RoleIssuers": role_issuers, "RoleAudience": "",
            "Authority": self.authority, "AdminPassword": "secret", "P": f"s3://bucket/{package}.deb"}))
        instance.run("bash /run/user-data")
        return instance

    def start_nodes(self, *nodes):
        instances = [instance.boot() for instance in [self.launch(node) for node in nodes]]
        return {instance.node: instance.wait_until_healthy() for instance in instances}

    def admin(self, password=PASSWORD):
        name = self.template["Outputs"]["AuthorityParameter"]["Value"]["Sub"].replace("${AWS::StackName}", STACK).replace("${Authority}", self.authority)
        path = self.directory / f"{self.authority}.crt"
        with self.state() as state:
            if not path.exists():
                path.write_text(state["parameters"][name])
        return Security(str(path), login=("SCRAM-SHA-256", "admin", password))

    @staticmethod
    def basic_login():
        return "Basic " + base64.b64encode(f"admin:{PASSWORD}".encode()).decode()

    def millrace(self, *arguments, password=PASSWORD, **options):
        return harness.run([harness.BIN / "millrace", "-b", self.address, *self.admin(password).flags(), *arguments], **options)

    def items(self, *arguments):
        return json.loads(self.millrace(*arguments, "-o", "json").stdout)["items"]
