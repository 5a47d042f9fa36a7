import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Members of a share group, one on each thread. Each line of the standard input starts a run, so that later runs use compiled code:
 * ADDRESSES GROUP TOPIC drain|single|work|failover MEMBERS SECONDS RECORDS POLL_RECORDS.
 * A poll returns at most POLL_RECORDS records; 0 leaves that to the client's defaults. The members stop after SECONDS from the first
 * record, or when they have RECORDS different ones. A run prints "began" at the first record, and then one line of JSON.
 */
public class ShareLoad {
    static final int WORK_MS = 5;
    static final int SLOW_MS = 10_000;
    static final int SLOW_EVERY = 1_000;
    static final long FIRST_RECORD_NANOS = Duration.ofMinutes(2).toNanos();

    final String workload;
    final long seconds;
    final long wanted;
    final long created = System.nanoTime();
    final AtomicLong began = new AtomicLong();
    final AtomicLong last = new AtomicLong();
    final AtomicLong records = new AtomicLong();
    final AtomicLong duplicates = new AtomicLong();
    final AtomicLong busyMs = new AtomicLong();
    final Map<Integer, Long> lastOfPartition = new ConcurrentHashMap<>();
    final AtomicLong pauseNanos = new AtomicLong();
    final Map<Long, Boolean> seen = new ConcurrentHashMap<>();
    final List<Long> commitNanos = Collections.synchronizedList(new ArrayList<>());

    ShareLoad(String workload, long seconds, long wanted) {
        this.workload = workload;
        this.seconds = seconds;
        this.wanted = wanted;
    }

    long nanosLeft() {
        return began.get() == 0 ? Long.MAX_VALUE : began.get() + seconds * 1_000_000_000 - System.nanoTime();
    }

    void work(long offset) throws InterruptedException {
        long ms = Math.min(offset % SLOW_EVERY == SLOW_EVERY - 1 ? SLOW_MS : WORK_MS, Math.max(0, nanosLeft() / 1_000_000));
        Thread.sleep(ms);
        busyMs.addAndGet(ms);
    }

    void poll(KafkaShareConsumer<byte[], byte[]> consumer) throws InterruptedException {
        var polled = consumer.poll(Duration.ofMillis(100));
        long now = System.nanoTime();
        if (began.get() == 0 && now - created > FIRST_RECORD_NANOS) throw new IllegalStateException("no member has received a record");
        if (polled.isEmpty()) return;
        if (began.compareAndSet(0, now)) System.out.println("began");
        int count = polled.count();
        for (var record : polled) {
            if (workload.equals("drain")) break;
            if (workload.equals("work")) work(record.offset());
            if (!workload.equals("failover")) continue;
            Long before = lastOfPartition.put(record.partition(), now);
            if (before != null) pauseNanos.accumulateAndGet(now - before, Math::max);
            if (seen.put(record.offset() * 1_000 + record.partition(), true) == null) continue;
            duplicates.incrementAndGet();
            --count;
        }
        records.addAndGet(count);
        last.accumulateAndGet(now, Math::max);
        if (!workload.equals("single")) return;
        consumer.commitSync();
        commitNanos.add(System.nanoTime() - now);
    }

    void run(String addresses, String group, String topic, int pollRecords) {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", addresses, "group.id", group));
        if (pollRecords > 0) settings.putAll(Map.of("max.poll.records", pollRecords, "share.acquire.mode", "record_limit"));
        try (var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (records.get() < wanted && nanosLeft() > 0) poll(consumer);
        } catch (InterruptedException | RuntimeException e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    double commitMs(double quantile) {
        return commitNanos.isEmpty() ? 0 : commitNanos.get((int) (quantile * (commitNanos.size() - 1))) / 1e6;
    }

    static void measure(String[] arguments) throws InterruptedException {
        var load = new ShareLoad(arguments[3], Long.parseLong(arguments[5]), Long.parseLong(arguments[6]));
        var threads = new ArrayList<Thread>();
        for (int i = 0; i < Integer.parseInt(arguments[4]); ++i)
            threads.add(new Thread(() -> load.run(arguments[0], arguments[1], arguments[2], Integer.parseInt(arguments[7]))));
        threads.forEach(Thread::start);
        for (var thread : threads) thread.join();
        Collections.sort(load.commitNanos);
        System.out.println("{\"records\": " + load.records + ", \"seconds\": " + (load.last.get() - load.began.get()) / 1e9
            + ", \"duplicates\": " + load.duplicates + ", \"busy_ms\": " + load.busyMs + ", \"pause_ms\": " + load.pauseNanos.get() / 1e6
            + ", \"p50_ms\": " + load.commitMs(0.5) + ", \"p99_ms\": " + load.commitMs(0.99) + "}");
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) measure(line.split(" "));
    }
}
