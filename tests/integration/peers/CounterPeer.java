import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** counter_peer.py with Kafka's own client. */
public class CounterPeer {
  static void write(String address, String topic, int number) throws InterruptedException {
    int partition = number % 2;
    var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", address), new StringDeserializer(), new StringDeserializer());
    consumer.assign(List.of(new TopicPartition(topic, partition)));
    consumer.seek(new TopicPartition(topic, partition), 0);
    var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", address, "linger.ms", 0, "enable.idempotence", number % 3 != 0,
        "compression.type", number % 4 < 2 ? "gzip" : "none"), new StringSerializer(), new StringSerializer());
    var counters = new HashMap<String, Integer>();
    var random = new Random();
    long readTo = -1;
    for (int attempt = 0; ; attempt++) {
      // The consumer fetches only while it is polled.
      for (long end = System.currentTimeMillis() + random.nextInt(200); System.currentTimeMillis() < end; ) {
        for (var read : consumer.poll(Duration.ofMillis(20))) {
          counters.put(read.key(), Integer.parseInt(read.value().split(" ")[0]));
          readTo = read.offset();
        }
      }
      String key = "counter-" + random.nextInt(3);
      var record = new ProducerRecord<>(topic, partition, key, (counters.getOrDefault(key, 0) + 1) + " java-" + number + "-" + attempt);
      record.headers().add(partition == 0 ? "millrace.if.offset" : "millrace.if.key.unchanged.after",
          Long.toString(partition == 0 ? readTo + 1 : readTo).getBytes());
      try {
        System.out.println(partition + " " + producer.send(record).get().offset() + " " + key + " " + record.value());
      } catch (ExecutionException failure) {
        if (failure.getCause() instanceof InvalidRecordException) System.out.println("refused");
        else failure.printStackTrace();
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    int first = Integer.parseInt(arguments[2]);
    for (int number = first; number < first + Integer.parseInt(arguments[3]); number++) {
      int writer = number;
      new Thread(() -> {
        try {
          write(arguments[0], arguments[1], writer);
        } catch (Exception failure) {
          failure.printStackTrace();
          System.exit(1);
        }
      }).start();
    }
    System.in.readAllBytes();
    System.exit(0);
  }
}
