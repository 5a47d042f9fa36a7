import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Transactional producers: TransactionLoad ADDRESS PRODUCERS RECORDS RECORD_BYTES PERIOD_MS SECONDS
 *
 * <p>Each begins a transaction of RECORDS every PERIOD_MS, or at once if it is late. The first third of the time warms
 * the client up and counts only in "all". Prints one JSON object.
 */
public class TransactionLoad {
  record Load(String address, int records, int recordBytes, long periodNanos, long nanos) {}

  static final AtomicLong all = new AtomicLong();

  static KafkaProducer<byte[], byte[]> connect(String address, int number) {
    var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", address, "transactional.id", "load-" + number,
        "buffer.memory", 4 << 20), new ByteArraySerializer(), new ByteArraySerializer());
    producer.initTransactions();
    return producer;
  }

  /** The nanoseconds that each commit after the warm-up took. */
  static List<Long> commit(KafkaProducer<byte[], byte[]> producer, Load load, long due, long begin) throws InterruptedException {
    List<Long> taken = new ArrayList<>();
    byte[] value = new byte[load.recordBytes];
    for (; System.nanoTime() - begin < load.nanos; due += load.periodNanos) {
      TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
      producer.beginTransaction();
      for (int i = 0; i < load.records; i++) {
        ThreadLocalRandom.current().nextBytes(value); // incompressible; send() copies it
        producer.send(new ProducerRecord<>("t", value));
      }
      long asked = System.nanoTime();
      // Without the flush, the producer of Kafka 4.4 now and then sends EndTxn before the first batch.
      producer.flush();
      producer.commitTransaction();
      long done = System.nanoTime();
      all.incrementAndGet();
      if (done - begin > load.nanos / 3 && done - begin < load.nanos) taken.add(done - asked);
    }
    producer.close();
    return taken;
  }

  public static void main(String[] words) throws Exception {
    int count = Integer.parseInt(words[1]);
    Load load = new Load(words[0], Integer.parseInt(words[2]), Integer.parseInt(words[3]), Long.parseLong(words[4]) * 1_000_000,
        (long) (Double.parseDouble(words[5]) * 1e9));
    List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    for (int number = 0; number < count; number++) producers.add(connect(load.address, number));
    long begin = System.nanoTime();
    List<Callable<List<Long>>> work = new ArrayList<>();
    for (var producer : producers) {
      long due = begin + load.periodNanos * work.size() / count;
      work.add(() -> commit(producer, load, due, begin));
    }
    var threads = Executors.newFixedThreadPool(count);
    List<Future<List<Long>>> results = threads.invokeAll(work);
    threads.shutdown();
    List<Long> taken = new ArrayList<>();
    for (var result : results) taken.addAll(result.get());
    if (taken.isEmpty()) throw new IllegalStateException("no transaction ended in the time that is measured");
    taken.sort(null);
    System.out.printf(Locale.ROOT, "{\"all\": %d, \"commits_s\": %f, \"p50_ms\": %f, \"p99_ms\": %f}%n", all.get(),
        taken.size() * 1.5e9 / load.nanos, taken.get(taken.size() / 2) / 1e6, taken.get(taken.size() * 99 / 100) / 1e6);
  }
}
