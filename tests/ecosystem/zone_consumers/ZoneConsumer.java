import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * ZoneConsumer ADDRESS TOPIC PARTITIONS reads the topic from its beginning, until it is killed. It prints
 * "record PARTITION OFFSET VALUE" for every record.
 */
public class ZoneConsumer {
  public static void main(String[] arguments) {
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.assign(IntStream.range(0, Integer.parseInt(arguments[2]))
        .mapToObj(partition -> new TopicPartition(arguments[1], partition)).toList());
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        System.out.println("record " + record.partition() + " " + record.offset() + " " + record.value());
      }
    }
  }
}
