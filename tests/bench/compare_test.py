#!/usr/bin/env python3
"""The comparison itself: what it reads from the tools, what it makes of the figures, how it refuses, and that a
system that dies in a run leaves a partial report and nothing running."""

import contextlib
import ctypes
import dataclasses
import io
import json
import mmap
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import time
import types
import unittest
import unittest.mock
import xml.dom.minidom

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
from compare import clients, machine, main, network, page_cache, plots, profiler, profiles, replicated, report, results, serial_stages, systems, workloads  # noqa: E402

HEADER = {"version": results.VERSION, "started": "2026-01-02T03:04:05+00:00", "machine": {"cores": 2, "cpu": "c", "memory_gb": 1, "file_system": "ext4", "kernel": "6"},
          "versions": {"kafka": "4", "millrace": "0", "java": "j", "librdkafka": "2"}, "commit": "abc", "quick": False, "nodes": 1, "profile": "on the bare disk"}


def cached_bytes(file):
    """What of it is in the page cache, by mincore(2)."""
    libc = ctypes.CDLL(None, use_errno=True)
    libc.mmap.restype = ctypes.c_void_p
    size = os.fstat(file.fileno()).st_size
    address = ctypes.c_void_p(libc.mmap(None, ctypes.c_size_t(size), mmap.PROT_READ, mmap.MAP_SHARED, file.fileno(), ctypes.c_long(0)))
    pages = (ctypes.c_ubyte * (size // mmap.PAGESIZE))()
    if libc.mincore(address, ctypes.c_size_t(size), pages) != 0:
        raise OSError(ctypes.get_errno(), "mincore")
    libc.munmap(address, ctypes.c_size_t(size))
    return sum(page & 1 for page in pages) * mmap.PAGESIZE


BENCH = systems.ROOT / ".local" / "bench"
BENCH.mkdir(parents=True, exist_ok=True)
PLANNED = [("produce", "kafka"), ("produce", "durable")]


@dataclasses.dataclass(frozen=True)
class Dying:
    """A system that serves nothing and ends."""

    name: str = "durable"
    title: str = "dying"

    @staticmethod
    def parameters():
        return {}

    @staticmethod
    def prepare(node, settings):
        return ["/bin/sh", "-c", f"echo the disk is on fire {settings or ''} >&2; exit 7"]


class Silent(Dying):
    @staticmethod
    def prepare(node, settings):
        return ["/bin/sleep", "600"]


def workload(name="produce"):
    return workloads.Workload(name, "about", {"partitions": 1}, measure=None, disk_bytes=0)


class ReadingTest(unittest.TestCase):
    def test_producer_performance(self):
        line = ("{0} records sent, 1000.5 records/sec (10.00 MB/sec), 1.25 ms avg latency, 33.00 ms max latency, 1 ms 50th, 2 ms 95th, "
                "3 ms 99th, 4 ms 99.9th.\n")
        original, clients.run = clients.run, lambda *_: "5 records sent, 5.0 records/sec (0.00 MB/sec), 1 ms\n" * 2 + line.format(100)
        self.addCleanup(setattr, clients, "run", original)
        done = clients.producer_performance(FakeNode(), "t", 100, 1 << 20, {})
        self.assertEqual((done["p50_ms"], done["p99_ms"], done["p999_ms"], done["max_ms"]), (1, 3, 4, 33))
        self.assertAlmostEqual(done["seconds"], 10)
        with self.assertRaisesRegex(clients.ClientFailed, "ProducerPerformance"):  # fewer than were asked for
            clients.producer_performance(FakeNode(), "t", 101, 1 << 20, {})

    def test_intervals_are_as_long_as_they_were(self):
        said = ("100 records sent, 100.0 records/sec (0.10 MB/sec), 1 ms\n50 records sent, 10.0 records/sec (0.01 MB/sec), 1 ms\n"
                "150 records sent, 25.0 records/sec (0.03 MB/sec), 1.00 ms avg latency, 9.00 ms max latency, 1 ms 50th, 2 ms 95th, "
                "3 ms 99th, 4 ms 99.9th.\n")
        original, clients.run = clients.run, lambda *_: said
        self.addCleanup(setattr, clients, "run", original)
        self.assertEqual(clients.producer_performance(FakeNode(), "t", 150, 1024, {})["intervals"], [(100, 1), (50, 5)])

    def test_phases(self):
        done = {"bytes": 1000, "records": 10, "intervals": [(4, 1), (3, 1), (2, 1), (1, 4)]}
        self.assertEqual(workloads.phases(done, 700), {"mb_s_fresh": 350e-6, "mb_s_steady": 300e-6 / 5})
        self.assertEqual(workloads.phases(done, 5000), {"mb_s_fresh": 1000e-6 / 7})

    def test_consumer_performance(self):
        said = ("start.time, end.time, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, "
                "fetch.MB.sec, fetch.nMsg.sec\n2026-01-01 00:00:00:000, 2026-01-01 00:00:05:000, 2.0000, 0.4, 2048, 409.6, 3000, 2000, 1.0, 1024.0\n")
        original, clients.run = clients.run, lambda *_: said
        self.addCleanup(setattr, clients, "run", original)
        self.assertEqual(clients.consumer_performance(FakeNode(), "t", 2048), {"records": 2048, "bytes": 2 << 20, "seconds": 2})
        with self.assertRaisesRegex(clients.ClientFailed, "ConsumerPerformance"):  # it gave up before the end
            clients.consumer_performance(FakeNode(), "t", 2049)

    def test_records_that_failed_are_no_figure(self):
        self.assertEqual(clients.counted('{"records": 5, "failures": 0}')["records"], 5)
        with self.assertRaisesRegex(clients.ClientFailed, "3 of 8 records were not acknowledged"):
            clients.counted('{"records": 5, "failures": 3}')
        with self.assertRaisesRegex(clients.ClientFailed, "half a li"):
            clients.counted("half a li")

    def test_stacks(self):
        script = ("loop-0\n\t ffff write\n\t 55aa millrace::node::TcpStream::write(std::span<iovec const, 3ul>) const\n\t 55ab main\n\n"
                  "loop-0\n\t 55ab main\n\nwriter\n\t 0 [unknown]\n\n")
        stacks = profiler.fold(script)
        self.assertEqual(stacks, {("loop-0", "main", "node::TcpStream::write", "write"): 1, ("loop-0", "main"): 1, ("writer", "[unknown]"): 1})
        self.assertIn("33.3 %  write", profiler.table(stacks))
        picture = profiler.flame_graph(stacks, "t")
        self.assertIn("<title>main: 66.7 %</title>", picture)
        xml.dom.minidom.parseString(picture)

    def test_the_limit_of_a_serial_stage_counts_only_its_own_samples(self):
        second = profiler.SAMPLES_PER_SECOND
        stacks = {("writer-0", "node::WriterThread::take_turn", "pwritev"): 3 * second,
                  ("writer-0", "node::WriterThread::run_round", "fdatasync"): 9 * second,
                  ("grpc", "SSL_read"): 4 * second,
                  ("loop-0", "node::LoopGate::dispatch", "grpc_call_start_batch"): 2 * second,
                  ("loop-0", "node::LoopGate::dispatch", "node::LoopGate::run_locked"): second}
        self.assertEqual({name: round(limit) for name, limit in serial_stages.limits(stacks, 100_000_000, 3).items()},
                         {"writer_limit_mb_s": 100, "gate_limit_mb_s": 300, "stream_limit_mb_s": 200})
        self.assertEqual(serial_stages.limits({("grpc", "poll"): second}, 100_000_000, 1), {})

    def test_metadata(self):
        broker = b"\0\0\0\1" + b"\0\0\0\1\0\4host\0\0\x23\x84\xff\xff" + b"\0\0\0\1"
        topic = b"\0\0\0\1" + b"\0\0\0\1t\0" + b"\0\0\0\1" + b"\0\0" + b"\0\0\0\0" + b"{leader}" + b"\0\0\0\1\0\0\0\1" * 2
        with_leader = b"\0\0\0\1" + broker + topic.replace(b"{leader}", b"\0\0\0\1")
        without = b"\0\0\0\1" + broker + topic.replace(b"{leader}", b"\xff\xff\xff\xff")
        self.assertTrue(systems.parse_metadata(with_leader, True))
        self.assertFalse(systems.parse_metadata(without, True))
        self.assertFalse(systems.parse_metadata(with_leader, True, in_sync=2))
        self.assertFalse(systems.parse_metadata(b"\0\0\0\1\0\0\0\0\0\0\0\1", False))


def is_running(pid):
    """A zombie is not: it waits for whoever inherited it."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] not in "ZX"
    except OSError:
        return False


class FakeNode:
    address = "127.0.0.1:1"

    def require_alive(self):
        pass


class ReportTest(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.TemporaryDirectory()
        self.addCleanup(self.directory.cleanup)
        self.path = pathlib.Path(self.directory.name) / "compare.json"
        self.found = self.results()

    def results(self, resume=False, planned=PLANNED, repeats=3, **header):
        return results.Results(self.path, {**HEADER, **header}, resume, planned, repeats)

    def fill(self):
        for values, system in (((10, 30, 20), systems.KAFKA), ((60, 40, 50), systems.DURABLE)):
            for value in values:
                self.found.add(workload(), system, {"mb_s": value, "resident_mb": 1000 / value}, [])

    def test_medians_and_ratios(self):
        self.fill()
        row = self.found.rows["produce", "durable"]["figures"]["mb_s"]
        self.assertEqual((row["median"], row["min"], row["max"], row["values"]), (50, 40, 60, [60, 40, 50]))
        self.assertEqual(report.ratio(self.found, "produce", "durable", "mb_s"), 2.5)
        goals = "\n".join(report.goal_lines(self.found))
        self.assertIn("| not measured | 2.5 of at least 1.5 |", goals)  # throughput: met
        self.assertIn("0.4 of at most 0.125 **missed**", goals)  # memory: less would be better

    def test_where_durability_does_not_matter_it_was_measured_once(self):
        for system, value in ((systems.KAFKA, 10), (systems.DURABLE, 20)):
            self.found.add(dataclasses.replace(workload("consume-cache"), durability_matters=False), system, {"mb_per_cpu_s": value}, [])
            self.found.add(workload(), system, {"mb_s": value}, [])
        self.assertEqual(report.ratio(self.found, "consume-cache", "memory", "mb_per_cpu_s"), 2)
        self.found.add_failure(workload(), systems.MEMORY, "it died")
        self.assertIsNone(report.ratio(self.found, "produce", "memory", "mb_s"))

    def test_what_is_partial_says_so(self):
        self.found = self.results(planned=[*PLANNED, ("produce", "memory")])
        self.fill()
        self.found.add_failure(workload(), systems.MEMORY, "it ended with 7")
        self.found.add(workload(), systems.DURABLE, {"mb_s": 1}, ["the host slept"])
        page = report.markdown(self.found)
        for text in ("Partial", "it ended with 7", "the host slept", "none: failed"):
            self.assertIn(text, page)
        self.found.add(workload(), systems.MEMORY, {"mb_s": 1}, [])
        self.found.header["repeats"] = 1
        self.assertNotIn("Partial", report.markdown(self.found))

    def test_resume(self):
        self.fill()
        self.found.save()
        again = self.results(resume=True)
        self.assertEqual(again.count(workload(), systems.KAFKA), 3)
        self.assertEqual(again.count(workload("other"), systems.KAFKA), 0)
        with self.assertRaisesRegex(ValueError, "commit"):
            self.results(resume=True, commit="def")

    def test_resume_goes_on_to_as_many_runs_as_were_asked_for(self):
        self.fill()
        self.found.save()
        self.assertEqual(self.results(resume=True, repeats=None).header["repeats"], 3)
        self.assertEqual(results.planned_in(self.path), {"produce"})
        self.assertEqual(results.planned_in(self.path.with_name("none")), set())
        fewer = self.results(resume=True, repeats=1, planned=[("idle", "kafka")])
        fewer.add(workload("idle"), systems.KAFKA, {"cores": 1}, [])
        self.assertFalse(fewer.complete())

    def test_resume_of_a_damaged_file(self):
        self.fill()
        self.found.save()
        whole = json.loads(self.path.read_text())
        row = whole["results"][0]
        without = [json.dumps({key: value for key, value in whole.items() if key != left_out}) for left_out in ("started", "planned", "results", "repeats")]
        torn = json.dumps({**whole, "results": [{key: value for key, value in row.items() if key != "runs"}]})
        for content in (b"", b"\xff", b"[]", b"null", b'{"results": [1]}', json.dumps(whole)[:99].encode(), torn.encode(), *map(str.encode, without)):
            self.path.write_bytes(content)
            with self.subTest(content[:40]), self.assertRaisesRegex(ValueError, "is damaged; run without --resume"):
                self.results(resume=True)

    def test_complete_is_all_that_was_ever_asked_for(self):
        self.assertFalse(self.found.complete())
        self.fill()
        self.assertTrue(self.found.complete())
        self.found.save()
        for planned, complete in (([("idle", "kafka")], False), ([("produce", "kafka")], True)):
            self.assertEqual(self.results(resume=True, planned=planned).complete(), complete)
        self.assertFalse(self.results(resume=True, repeats=4).complete())

    def test_every_parameter_is_in_the_row(self):
        self.fill()
        kafka, durable = (self.found.rows["produce", system]["parameters"] for system in ("kafka", "durable"))
        self.assertEqual((kafka["partitions"], kafka["heap"], kafka["nodes"]), (1, "1g", 1))
        self.assertIn("-Xmx1g", kafka["jvm_options"])
        self.assertEqual(durable["settings"], {})

    def test_an_earlier_comparison_is_kept(self):
        self.fill()
        self.found.save()
        self.path.with_suffix(".md").write_text("a page")
        self.results(started="later").save()
        names = sorted(each.name for each in self.path.parent.iterdir())
        self.assertEqual(names, ["compare-20260102T030405.json", "compare-20260102T030405.md", "compare.json"])
        self.path.write_text("not JSON")
        self.results().save()  # nothing to keep
        self.assertFalse(json.loads(self.path.read_text())["complete"])

    def test_plots(self):
        for mb_s in (1, 10):
            rate = dataclasses.replace(workload(f"rate-{mb_s}"), parameters={"mb_s": mb_s})
            for system in systems.SYSTEMS:
                self.found.add(rate, system, {"mb_s": mb_s * 0.9, **dict.fromkeys(("p50_ms", "p99_ms", "p999_ms", "read_p99_ms"), 2)}, [])
        files, why_none = plots.draw(self.found, self.path.with_suffix(""))
        self.assertIsNone(why_none)
        self.assertEqual([file.name for file in files], [f"compare-{name}.{kind}" for name in ("latency", "ratios") for kind in ("png", "svg")])
        for file in files:
            self.assertGreater(file.stat().st_size, 1000)

    def test_the_limits_of_the_method_are_named(self):
        self.fill()
        self.assertIn("except in the workloads named tls", report.markdown(self.found))

    def test_three_nodes_have_tls_between_them_where_millrace_is_measured_once(self):
        stall = next(each for each in replicated.all_workloads(workloads.QUICK) if each.name == "client-stall")
        self.assertEqual([system.name for system in main.Contestants().of(stall)], ["kafka", "durable-mtls"])

    def test_the_old_programs_run_as_millrace_is_deployed(self):
        three = dataclasses.replace(workload(), nodes=3)
        new, old = main.Contestants(("old", "durable-mtls"), pathlib.Path("/old")).of(three)
        self.assertEqual((old.name, old.programs, old.has_tls), ("old", pathlib.Path("/old"), True))
        self.assertEqual(new.programs, systems.harness.BIN)

    def test_millrace_is_compared_with_durable_kafka_and_with_its_old_programs(self):
        self.fill()
        self.found.add(workload(), systems.KAFKA_SAFE, {"mb_s": 10}, [])
        self.found.add(workload(), dataclasses.replace(systems.DURABLE, name=systems.OLD), {"mb_s": 40}, [])
        titles, _, throughput, _ = report.figure_lines(self.found)
        self.assertTrue(titles.endswith("| kafka-safe | durable : kafka-safe | old | durable : old |"), titles)
        self.assertTrue(throughput.endswith("| 10 | 5 | 40 | 1.25 |"), throughput)

    def test_the_relay_delays_both_directions(self):
        between_nodes = network.Network(round_trip_ms=100)
        route = between_nodes.new_route()
        between_nodes.start()
        self.addCleanup(between_nodes.stop)
        bound, advertised = (("127.0.0.1", int(address.split(":")[1])) for address in (route.bound, route.advertised))
        with socket.create_server(bound) as server, socket.create_connection(advertised, timeout=60) as client:
            with server.accept()[0] as accepted:
                for sender, receiver in ((client, accepted), (accepted, client)):
                    begin = time.monotonic()
                    sender.sendall(b"x")
                    self.assertEqual(receiver.recv(1), b"x")
                    self.assertGreaterEqual(time.monotonic() - begin, 0.05)
            self.assertEqual(client.recv(1), b"")

    def test_by_turns(self):
        todo = [workload("a"), dataclasses.replace(workload("b"), durability_matters=False)]

        def turns(repeats, done=()):
            return [f"{each.name} {system.name}" for each, system in
                    main.turns_of(todo, main.Contestants(("kafka", "durable", "memory")), repeats, lambda each, system: done.count((each.name, system.name)))]

        once = ["a kafka", "a durable", "a memory", "b kafka", "b durable"]
        self.assertEqual(turns(1), once)
        self.assertEqual(turns(2), [*once, "a durable", "a memory", "a kafka", "b durable", "b kafka"])
        done = [("a", "kafka"), ("a", "kafka"), ("a", "durable")]
        self.assertEqual(turns(2, done), ["a memory", *once[3:], "a durable", "a memory", "b durable", "b kafka"])

    def compare(self, system, repeats=1):
        """One workload that starts `system`, as main.py does it."""
        def measure(current, which):
            with current.node(which):
                raise AssertionError("never ready")
        todo = [dataclasses.replace(workload(), measure=measure, durability_matters=True)]
        original, systems.SYSTEMS = systems.SYSTEMS, (system,)
        self.addCleanup(setattr, systems, "SYSTEMS", original)
        options = main.options_of(["--quick", "--repeats", str(repeats)])
        comparison = main.Comparison(options, workloads.QUICK, todo, main.Contestants(), self.found, profiles.Volume(self.directory.name))
        self.addCleanup(comparison.cache.file.close)
        with contextlib.redirect_stdout(io.StringIO()) as out:
            comparison.go()
        return comparison, out.getvalue()

    def test_a_system_that_dies(self):
        comparison, out = self.compare(Dying(), repeats=2)
        self.assertEqual(comparison.failures, 2)
        self.assertIn("ended with 7; the end of its log: the disk is on fire", out)
        document = json.loads(self.path.read_text())
        self.assertFalse(document["complete"])
        self.assertEqual(len(document["results"][0]["failures"]), 2)
        self.assertEqual([each.name for each in pathlib.Path(self.directory.name).iterdir()], ["compare.json"])

    def test_a_system_whose_ports_are_taken(self):
        with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
            taken = [each.getsockname()[1] for each in (first, second)]
            original, systems.harness.free_ports = systems.harness.free_ports, lambda count: taken[:count]
            self.addCleanup(setattr, systems.harness, "free_ports", original)
            _, out = self.compare(systems.DURABLE)
        self.assertRegex(out, f"no figure: durable ended with 1; the end of its log: .*{taken[0]}")
        self.assertEqual([each.name for each in pathlib.Path(self.directory.name).iterdir()], ["compare.json"])

    def test_a_disk_that_is_too_small(self):
        original, main.machine.free_bytes = main.machine.free_bytes, lambda _: 5e9
        self.addCleanup(setattr, main.machine, "free_bytes", original)
        with self.assertRaises(SystemExit) as refusal:
            main.main(["--only", "restart"])
        self.assertRegex(str(refusal.exception), r"dev: .* has 5.0 GB free; the comparison needs 17.2")

    def test_a_system_that_never_answers(self):
        original, systems.READY_SECONDS = systems.READY_SECONDS, 0.2
        self.addCleanup(setattr, systems, "READY_SECONDS", original)
        comparison, out = self.compare(Silent())
        self.assertIn("was not ready after 0.2 s", out)
        self.assertEqual(comparison.failures, 1)

    def test_a_load_that_fails_beside_another(self):
        with self.assertRaisesRegex(clients.ClientFailed, "no such luck"):
            with clients.started(["/bin/sh", "-c", "echo no such luck >&2; exit 3"]) as process:
                clients.output_of(process, FakeNode())

    def test_a_node_that_dies_ends_its_load(self):
        class Dead(FakeNode):
            def require_alive(self):
                raise systems.NodeDied("kafka ended with -9")

        with self.assertRaisesRegex(systems.NodeDied, "ended with -9"):
            with clients.started(["/bin/sleep", "600"]) as process:
                clients.output_of(process, Dead())
        self.assertFalse(is_running(process.pid))

    def test_an_interruption_while_a_node_is_stopped(self):
        node = systems.Node(Silent(), pathlib.Path(self.directory.name) / "node", {})
        stubborn = "import signal; signal.signal(signal.SIGTERM, signal.SIG_IGN); print('ready', flush=True); signal.pause()"
        node.process = subprocess.Popen([sys.executable, "-c", stubborn], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        self.addCleanup(node.process.stdout.close)
        node.process.stdout.readline()
        signal.signal(signal.SIGALRM, main.stop_at_signal)
        self.addCleanup(signal.signal, signal.SIGALRM, signal.SIG_DFL)
        for each in main.STOPPING:
            self.addCleanup(signal.signal, each, signal.getsignal(each))
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        with self.assertRaises(KeyboardInterrupt):
            node.remove()
        self.assertFalse(is_running(node.process.pid))
        self.assertFalse(node.directory.exists())

    def test_a_full_page_cache_is_of_clean_pages_that_can_be_forgotten(self):
        directory = tempfile.TemporaryDirectory(dir=BENCH)  # /tmp may be memory
        self.addCleanup(directory.cleanup)
        with open(pathlib.Path(directory.name) / "segment", "w+b") as segment:
            segment.write(b"x" * (8 << 20))
            segment.flush()
            os.fsync(segment.fileno())
            before = cached_bytes(segment)
            cache = page_cache.PageCache(directory.name, 64 << 20)
            self.addCleanup(cache.file.close)
            cache.spare = 0  # as if there were free memory
            cache.take_over(directory.name)
            self.assertEqual((before, cached_bytes(segment)), (8 << 20, 0))
            self.assertEqual(cached_bytes(cache.file), 64 << 20)

    def test_a_quick_run_does_not_wait_for_the_dirty_pages_of_other_programs(self):
        workload = workloads.Workload("nothing", "", {}, lambda run, system: {}, 0)
        cache = page_cache.PageCache(self.directory.name, 0)
        self.addCleanup(cache.file.close)
        for quick in (True, False):
            with unittest.mock.patch.object(machine, "drain", return_value=["still dirty"]):
                _, notes = main.measure(workload, Silent(), workloads.QUICK, profiles.Volume(self.directory.name), cache,
                                        types.SimpleNamespace(quick=quick))
            self.assertEqual("still dirty" in notes, not quick)

    def test_the_image_of_a_volume_is_in_memory_if_it_fits(self):
        size = 1 << 20
        path = pathlib.Path(self.directory.name) / "volume"
        for spare, is_on_disk in ((0, False), (-1, True)):
            memory = {"MemAvailable": size + profiles.MEMORY_LEFT_BYTES + spare}
            with unittest.mock.patch.object(machine, "meminfo", return_value=memory), profiles.empty_image(path, size) as image:
                self.assertEqual(image.stat().st_size, size)
                self.assertEqual(path.exists(), is_on_disk)

    def test_a_cold_reader_that_found_the_page_cache_warm_says_so(self):
        notes = types.SimpleNamespace(notes=[])
        workloads.note_if_warm(notes, int(9.1e9), {"bytes": int(10e9)})
        self.assertEqual(notes.notes, [])
        workloads.note_if_warm(notes, int(2e9), {"bytes": int(10e9)})
        self.assertEqual(notes.notes, ["only 2.0 of 10.0 GB came from the disk"])

    def test_memory_is_that_of_the_peak(self):
        node = systems.Node(Silent(), pathlib.Path(self.directory.name) / "node", {})
        self.addCleanup(node.remove)
        program = "x = bytearray(b'x') * (64 << 20); sys.stdin.readline(); del x; print('freed', flush=True); sys.stdin.readline()"
        node.process = subprocess.Popen([sys.executable, "-c", f"import sys; print('ready', flush=True); sys.stdin.readline(); {program}"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(node.process.stdin.close)
        self.addCleanup(node.process.stdout.close)
        node.process.stdout.readline()
        node.forget_resident_peak()
        before = node.resident_mb()
        node.process.stdin.write("\n\n")
        node.process.stdin.flush()
        self.assertEqual(node.process.stdout.readline(), "freed\n")
        self.assertGreater(node.resident_peak_mb(), before + 60)
        self.assertLess(node.resident_mb(), before + 30)


class CommandTest(unittest.TestCase):
    def command(self, *arguments, **environment):
        return subprocess.run([sys.executable, str(HERE / "run.py"), *arguments], stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=60, env={**os.environ, **environment})

    def require_refusal(self, sentence, *arguments, **environment):
        done = self.command(*arguments, **environment)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(sentence, done.stderr)
        self.assertNotIn("Traceback", done.stderr)

    def test_refusals(self):
        self.require_refusal("there is no java", "compare", "--only", "idle", PATH="/nonexistent")
        self.require_refusal("is not built", "compare", "--only", "idle", MILLRACE_BIN="/nonexistent")
        self.require_refusal("no workload named 'idel'", "compare", "--only", "idel")
        self.require_refusal("--matrix takes one node", "compare", "--nodes", "3", "--matrix")
        self.require_refusal("add --nodes 3", "compare", "--round-trip", "2")
        self.require_refusal("0 to 200 milliseconds", "compare", "--nodes", "3", "--round-trip", "nan")
        self.require_refusal("there is no 'old'", "compare", "--system", "old")
        self.require_refusal("neither a commit", "compare", "--only", "idle", "--old", "nosuch")
        self.require_refusal("1 or more", "compare", "--repeats", "0")
        self.require_refusal("bench node measures", "nothing")

    def test_a_java_that_does_not_run(self):
        for script in ("echo no such file >&2; exit 2", "exit 0"):
            with tempfile.TemporaryDirectory() as directory:
                java = pathlib.Path(directory) / "java"
                java.write_text(f"#!/bin/sh\n{script}\n")
                java.chmod(0o755)
                self.require_refusal(f"{java} does not run", "compare", "--only", "idle", PATH=f"{directory}:{os.environ['PATH']}")

    def test_nobody_listens_any_more(self):
        process = self.begin()
        process.stdout.close()
        # Kafka's JVMs compute for 30 s on a slow core, which they share with other tests.
        self.assertEqual(process.wait(240), 0, process.stderr.read())
        self.assertIn("## Figures", (BENCH / "compare-quick.md").read_text())

    def test_jars_that_cannot_be_had(self):
        with tempfile.TemporaryDirectory() as empty:
            os.symlink(systems.shutil.which("java"), pathlib.Path(empty) / "java")
            self.require_refusal("mvn is not installed", "compare", "--only", "idle", PATH=empty, XDG_CACHE_HOME=empty)

    def test_list(self):
        done = self.command("compare", "--list")
        self.assertEqual(done.returncode, 0)
        self.assertIn("one-by-one", done.stdout)

    def begin(self):
        process = subprocess.Popen([sys.executable, str(HERE / "run.py"), "compare", "--quick", "--only", "idle"],
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def begin_first_run(self):
        """The comparison, and what it has started."""
        process = self.begin()
        self.assertEqual(process.stdout.read(4), "[1/2")
        children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
        started = []
        self.wait_until(lambda: started.extend(children.read_text().split()) or started)
        return process, started

    def wait_until(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    def test_two_at_once_go_one_after_the_other(self):
        with main.alone(BENCH):
            second = self.begin()
            self.assertEqual(second.stdout.readline(), f"waiting for another comparison to end: process {os.getpid()}\n")
        self.assertEqual(second.stdout.read(4), "[1/2")

    def test_a_killed_comparison_leaves_nothing_for_long(self):
        process, started = self.begin_first_run()
        process.kill()
        process.wait()
        self.wait_until(lambda: not any(map(is_running, started)))
        self.assertTrue(list(BENCH.glob(f"{main.SCRATCH_PREFIX}*")))
        with main.alone(BENCH):
            self.assertEqual(list(BENCH.glob(f"{main.SCRATCH_PREFIX}*")), [])

    def test_an_interruption_leaves_nothing_running(self):
        process, started = self.begin_first_run()
        process.send_signal(signal.SIGTERM)
        out, err = process.communicate(timeout=90)
        self.assertEqual(process.returncode, 130, err)
        self.assertIn("interrupted; what was measured is kept", out)
        # The signal may arrive inside Popen(): the kernel ends that child, a moment after its parent.
        self.wait_until(lambda: not any(map(is_running, started)))
        written = BENCH / "compare-quick.json"
        self.assertFalse(json.loads(written.read_text())["complete"])


if __name__ == "__main__":
    unittest.main()
