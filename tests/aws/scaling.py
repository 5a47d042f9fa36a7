"""The Auto Scaling groups of the stand-in account. Each has one instance, and replaces it when asked to."""

import threading
import traceback

from fake_tools import INSTANCE_TYPES, now_text


class ResourceFailure(Exception):
    pass


class AutoScaling:
    def __init__(self, cloud):
        self.cloud, self.lock = cloud, threading.RLock()
        self.instances = {}  # by the name of the group; None while it has none
        self.overlaps = []  # the serving nodes that were stopped while another one was down
        self.stops, self.thread, self.error = threading.Event(), None, ""
        cloud.test.addCleanup(lambda: cloud.test.assertEqual((self.overlaps, self.error), ([], "")))

    def configure(self, name, template, zone, tags):
        with self.cloud.state() as state:
            group = state["groups"].setdefault(name, {"AutoScalingGroupName": name, "Instances": [], "Activities": []})
            group.update(LaunchTemplate=template, AvailabilityZones=[zone], Tags=tags)
        self.instances.setdefault(name, None)

    def launch(self, name):
        with self.lock:
            group = self.cloud.read("groups")[name]
            template, version = group["LaunchTemplate"]["LaunchTemplateId"], group["LaunchTemplate"]["Version"]
            data = self.cloud.read("launch_templates")[template][int(version) - 1]
            tags = [*group["Tags"], {"Key": "aws:ec2launchtemplate:id", "Value": template}, {"Key": "aws:ec2launchtemplate:version", "Value": version}]
            node = int(next(each["Value"] for each in tags if each["Key"] == "millrace:node"))
            try:
                if data["InstanceType"] not in INSTANCE_TYPES or self.cloud.is_sold_out(node, data):
                    raise ResourceFailure(f"We currently do not have sufficient {data['InstanceType']} capacity. Launching EC2 instance failed.")
                instance = self.instances[name] = self.cloud.start_instance(node, group["AvailabilityZones"][0], data, tags)
            except ResourceFailure as failure:
                self._set(name, Activities=[{"StatusCode": "Failed", "StatusMessage": str(failure), "StartTime": now_text()}])
                raise
            self._set(name, Activities=[], Instances=[{"InstanceId": instance.id, "LifecycleState": "InService", "LaunchTemplate": group["LaunchTemplate"]}])
            return instance

    def terminate(self, name, is_deleted=False):
        with self.lock:
            if instance := self.instances[name]:
                if not is_deleted:
                    self._check_others_serve(name)
                instance.terminate()
            self.instances[name] = None
            self._set(name, Instances=[])
            if is_deleted:
                del self.instances[name]
                with self.cloud.state() as state:
                    del state["groups"][name]

    def siblings(self, name):
        """The instances of the other groups of its stack."""
        return [instance for other, instance in self.instances.items() if other != name and other.partition("/")[0] == name.partition("/")[0]]

    def _check_others_serve(self, name):
        if self.instances[name].serves() and not all(each and each.serves() for each in self.siblings(name)):
            self.overlaps.append(name)

    def _set(self, name, **values):
        with self.cloud.state() as state:
            state["groups"][name].update(values)

    def step(self):
        """Carries out the requests to terminate and to reboot, and gives each empty group an instance. Returns whether one was launched."""
        launched = False
        with self.lock:
            for name, group in self.cloud.read("groups").items():
                if any(each["LifecycleState"] == "Terminating" for each in group["Instances"]):
                    self.terminate(name)
                if instance := self.instances[name]:
                    if self.cloud.read("instances")[instance.id].get("reboots"):
                        self._check_others_serve(name)
                        instance.reboot()
                    continue
                try:
                    launched = bool(self.launch(name))
                except ResourceFailure:
                    continue
        return launched

    def keep_stepping(self):
        def run():
            try:
                while not self.stops.wait(0.3):
                    self.step()
            except Exception:
                self.error = traceback.format_exc()
                raise
        self.thread = threading.Thread(target=run, daemon=True)
        self.thread.start()

    def stop(self):
        self.stops.set()
        if self.thread:
            self.thread.join()
