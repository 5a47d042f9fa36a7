"""A block device for one node, whose writes the kernel counts."""

import contextlib
import errno
import fcntl
import itertools
import os
import pathlib

from compare.profiles import GP3_OPERATION_KIB_MAX
from compare.systems import harness

LOOP_CTL_ADD, LOOP_CTL_REMOVE = 0x4C80, 0x4C81
FIRST_NUMBER = 200  # `losetup --find` of other programs takes the lowest free device
SECTOR_BYTES = 512
QUEUE_LIKE_EBS = {"write_cache": "write through", "max_sectors_kb": str(GP3_OPERATION_KIB_MAX), "scheduler": "none"}


def control_loop_device(request: int, number: int) -> bool:
    """Returns False if the device to add exists, or the device to remove is busy."""
    with open("/dev/loop-control", "rb") as control:
        try:
            fcntl.ioctl(control, request, number)
        except OSError as error:
            if error.errno not in (errno.EEXIST, errno.EBUSY):
                raise
            return False
    return True


class Device:
    """ext4 on a sparse loop device, mounted at `path` until `stack` closes. The device is a new one, because the settings
    of a shared device's queue would outlive this program."""

    def __init__(self, stack: contextlib.ExitStack, path: pathlib.Path, size_bytes: int) -> None:
        self.path = path
        number = next(each for each in itertools.count(FIRST_NUMBER) if control_loop_device(LOOP_CTL_ADD, each))
        device, image = f"/dev/loop{number}", path.with_suffix(".img")
        stack.callback(harness.wait_until, lambda: control_loop_device(LOOP_CTL_REMOVE, number), f"the removal of {device}")
        self._sysfs = pathlib.Path(f"/sys/block/loop{number}")
        image.touch()
        os.truncate(image, size_bytes)
        harness.run(["losetup", device, image])
        try:
            image.unlink()
            self._format_and_mount(device)
            stack.callback(harness.run, ["umount", path])
        finally:
            # The kernel defers this until the unmount, and so frees the image even if this program is killed.
            harness.run(["losetup", "--detach", device])

    def _format_and_mount(self, device: str) -> None:
        for name, value in QUEUE_LIKE_EBS.items():
            (self._sysfs / "queue" / name).write_text(value)
        harness.run(["mkfs.ext4", "-q", "-m", "0", "-i", "65536", "-J", "size=64", "-E", "lazy_itable_init=0,lazy_journal_init=0", device])
        self.path.mkdir()
        harness.run(["mount", "-o", "noatime", device, self.path])

    def write_back(self) -> None:
        harness.run(["sync", "--file-system", self.path])

    def writes(self) -> dict[str, float]:
        fields = (self._sysfs / "stat").read_text().split()
        return {"disk_operations": int(fields[4]), "disk_bytes": int(fields[6]) * SECTOR_BYTES}
