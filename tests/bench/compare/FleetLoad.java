import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The load of tests/bench/fleet.py with Kafka's own clients. That file describes the arguments, the input and the output. */
public final class FleetLoad {
  private static final int KEY_BYTES = 8;
  private static final int VALUE_BYTES = 500;
  private static final long DRAIN_NANOS = Duration.ofSeconds(30).toNanos();

  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private final Random random = new Random();
  private final String topic;
  private final int groups;
  /** Of the records that were due in the current step, in nanoseconds. Guards the next field too. */
  private final List<Long> latencies = new ArrayList<>();
  private long began = System.nanoTime();

  private FleetLoad(String addresses, String topic, int producerCount, int groups, int members) {
    this.topic = topic;
    this.groups = groups;
    for (int i = 0; i < producerCount; i++) {
      producers.add(new KafkaProducer<>(Map.of("bootstrap.servers", addresses, "linger.ms", 5), new ByteArraySerializer(), new ByteArraySerializer()));
    }
    for (int i = 0; i < groups * members; i++) {
      Map<String, Object> settings = Map.of("bootstrap.servers", addresses, "group.id", topic + "-" + i % groups, "auto.offset.reset", "earliest");
      Thread member = new Thread(() -> consume(new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())));
      member.setDaemon(true);
      member.start();
    }
  }

  private void consume(KafkaConsumer<byte[], byte[]> consumer) {
    consumer.subscribe(List.of(topic));
    while (true) {
      ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofSeconds(1));
      synchronized (latencies) {
        for (ConsumerRecord<byte[], byte[]> record : records) {
          long due = ByteBuffer.wrap(record.value()).getLong();
          if (due >= began) latencies.add(System.nanoTime() - due);
        }
      }
    }
  }

  /** Returns the number of records. */
  private int produce(double rate, long due, long end) {
    int count = 0;
    for (; due < end; due += (long) (random.nextExponential() / rate * 1e9), count++) {
      while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
      byte[] key = new byte[KEY_BYTES];
      byte[] value = new byte[VALUE_BYTES];
      random.nextBytes(key);
      random.nextBytes(value);
      ByteBuffer.wrap(value).putLong(due);
      producers.get(random.nextInt(producers.size())).send(new ProducerRecord<>(topic, key, value));
    }
    return count;
  }

  private int readCount() {
    synchronized (latencies) {
      return latencies.size();
    }
  }

  private double milliseconds(int percent) {
    return latencies.isEmpty() ? 0 : latencies.get((int) ((latencies.size() - 1L) * percent / 100)) / 1e6;
  }

  private void run(double rate, double seconds) throws InterruptedException {
    synchronized (latencies) {
      latencies.clear();
      began = System.nanoTime();
    }
    int records = produce(rate, began, began + (long) (seconds * 1e9));
    long end = System.nanoTime() + DRAIN_NANOS;
    while (readCount() < records * groups && System.nanoTime() < end) Thread.sleep(10);
    synchronized (latencies) {
      Collections.sort(latencies);
      System.out.println(records + " " + latencies.size() + " " + milliseconds(50) + " " + milliseconds(99));
    }
  }

  public static void main(String[] arguments) throws InterruptedException {
    FleetLoad load = new FleetLoad(arguments[0], arguments[1], Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3]), Integer.parseInt(arguments[4]));
    Scanner input = new Scanner(System.in).useLocale(Locale.ROOT);
    while (input.hasNextDouble()) load.run(input.nextDouble(), input.nextDouble());
  }
}
