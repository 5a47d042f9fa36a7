import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** token_peer.py with Kafka's own client. */
public class TokenPeer {
  public static void main(String[] arguments) throws Exception {
    System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", arguments[2]);
    Properties settings = new Properties();
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("security.protocol", "SASL_PLAINTEXT");
    settings.put("sasl.mechanism", "OAUTHBEARER");
    settings.put("sasl.login.callback.handler.class", "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler");
    settings.put("sasl.oauthbearer.token.endpoint.url", arguments[2]);
    settings.put("sasl.jaas.config", "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId=\""
        + arguments[3] + "\" clientSecret=\"" + arguments[4] + "\";");
    Thread input = new Thread(() -> new java.util.Scanner(System.in).hasNext());
    input.setDaemon(true);
    input.start();
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      TopicPartition partition = new TopicPartition(arguments[1], 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      for (int number = 0; input.isAlive(); number++) {
        producer.send(new ProducerRecord<>(arguments[1], Integer.toString(number))).get();
        String read = consumer.poll(Duration.ofSeconds(30)).iterator().next().value();
        if (!read.equals(Integer.toString(number))) throw new IllegalStateException("read " + read + " for " + number);
        System.out.println(number);
        input.join(50);
      }
    }
  }
}
