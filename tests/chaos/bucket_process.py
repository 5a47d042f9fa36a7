"""The bucket of a run. It has its own process, because a client that holds the interpreter's lock would stall it."""

import bisect
import contextlib
import multiprocessing
import threading
import urllib.parse

from harness import s3_server

FAULTS = {"s3_outage": s3_server.outage, "s3_errors": s3_server.random_fault}


class BucketProcess(s3_server.S3Server):
    """Keeps its keys sorted, because a restore lists each of thousands of partitions."""

    def __init__(self, folder, host):
        super().__init__(folder, host=host)
        self.key, self.stored, self.stored_lock = self.new_key(), [], threading.Lock()
        self.fault_name = multiprocessing.Array("c", 32)
        multiprocessing.get_context("fork").Process(target=self.serve_forever, daemon=True).start()

    @contextlib.contextmanager
    def fault(self, name):
        self.fault_name.value = name.encode()
        try:
            yield
        finally:
            self.fault_name.value = b""

    def respond(self, request):
        fault = FAULTS.get(self.fault_name.value.decode())
        return fault(request, self.serve) if fault else self.serve(request)

    def update_keys(self, file):
        key = urllib.parse.unquote(file.name)
        with self.stored_lock:
            self.stored[bisect.bisect_left(self.stored, key):bisect.bisect_right(self.stored, key)] = [key] if file.exists() else []

    def put_object(self, request, file):
        response = super().put_object(request, file)
        self.update_keys(file)
        return response

    def delete_object(self, request, file):
        response = super().delete_object(request, file)
        self.update_keys(file)
        return response

    def keys_below(self, prefix):
        with self.stored_lock:
            return self.stored[bisect.bisect_left(self.stored, prefix):bisect.bisect_left(self.stored, prefix + "\U0010ffff")]
