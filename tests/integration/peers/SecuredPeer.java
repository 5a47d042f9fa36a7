import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** secured_peer.py with Kafka's own client: {@code java -cp 'JARS/*' SecuredPeer.java ADDRESS NAME PROPERTIES} */
public class SecuredPeer {
  public static void main(String[] arguments) throws Exception {
    String name = arguments[1];
    Properties settings = new Properties();
    settings.load(new FileReader(arguments[2]));
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("group.id", name);
    settings.put("auto.offset.reset", "earliest");
    try (var admin = Admin.create(settings);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
      consumer.subscribe(List.of(name));
      for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
        producer.send(new ProducerRecord<>(name, lines.nextLine())).get();
        String value = consumer.poll(Duration.ofSeconds(60)).iterator().next().value();
        consumer.commitSync();
        System.out.println(value);
      }
    }
  }
}
