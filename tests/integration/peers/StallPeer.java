import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** stall_peer.py with Kafka's own client. */
public class StallPeer {
  public static void main(String[] arguments) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("group.id", arguments[2]);
    for (int i = 3; i < arguments.length; ++i) {
      settings.put(arguments[i].split("=")[0], arguments[i].split("=")[1]);
    }
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    Executors.newSingleThreadScheduledExecutor().scheduleAtFixedRate(() -> {
      for (int partition = 0; partition < 6; ++partition) {
        producer.send(new ProducerRecord<>(arguments[1], partition, null, "x"), (where, error) -> {
          if (error == null) {
            report("acked", where.partition());
          }
        });
      }
    }, 0, 200, TimeUnit.MILLISECONDS);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(arguments[1]));
    while (true) {
      consumer.poll(Duration.ofMillis(200)).partitions().forEach(each -> report("read", each.partition()));
    }
  }

  private static void report(String kind, int partition) {
    System.out.println(kind + " " + partition + " " + System.currentTimeMillis());
  }
}
