import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * sasl_peer.py with Kafka's own client; with SECONDS it reads that long after it has written, in long
 * fetches, and also tells how often it has logged in again.
 *
 * <p>{@code java -cp 'JARS/*' SaslPeer.java ADDRESS TOPIC MECHANISM USER PASSWORD [SECONDS]}
 */
public class SaslPeer {
  private static final long FETCH_MS = 1500;

  public static void main(String[] arguments) throws Exception {
    long start = System.nanoTime();
    String error = null;
    double again = 0;
    try {
      again = run(arguments);
    } catch (Exception thrown) {
      Throwable cause = thrown.getCause() != null ? thrown.getCause() : thrown;
      error = cause.getClass().getSimpleName() + ": " + cause.getMessage();
    }
    System.out.printf("{\"error\": %s, \"seconds\": %.3f, \"again\": %.0f}%n",
        error == null ? null : "\"" + error.replaceAll("[\"\\\\\n]", "'") + "\"", (System.nanoTime() - start) / 1e9, again);
  }

  private static double run(String[] arguments) throws Exception {
    Properties settings = settings(arguments);
    long offset;
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings)) {
      offset = producer.send(new ProducerRecord<>(arguments[1], 0, null, arguments[3])).get().offset();
    }
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings)) {
      TopicPartition partition = new TopicPartition(arguments[1], 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, offset);
      String read = consumer.poll(Duration.ofSeconds(20)).iterator().next().value();
      if (!read.equals(arguments[3])) throw new IllegalStateException("read " + read);
      if (arguments.length > 5) {
        long end = System.nanoTime() + Long.parseLong(arguments[5]) * 1_000_000_000L;
        while (System.nanoTime() < end) consumer.poll(Duration.ofMillis(100));
      }
      return consumer.metrics().entrySet().stream()
          .filter(metric -> metric.getKey().name().equals("successful-reauthentication-total")
              && metric.getKey().group().equals("consumer-metrics"))
          .mapToDouble(metric -> (Double) metric.getValue().metricValue()).sum();
    }
  }

  private static Properties settings(String[] arguments) {
    String module = arguments[2].equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    Properties settings = new Properties();
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("security.protocol", "SASL_PLAINTEXT");
    settings.put("sasl.mechanism", arguments[2]);
    settings.put("sasl.jaas.config", "org.apache.kafka.common.security." + module + " required username=\"" + arguments[3]
        + "\" password=\"" + arguments[4] + "\";");
    settings.put("key.serializer", StringSerializer.class.getName());
    settings.put("value.serializer", StringSerializer.class.getName());
    settings.put("key.deserializer", StringDeserializer.class.getName());
    settings.put("value.deserializer", StringDeserializer.class.getName());
    settings.put("fetch.max.wait.ms", Long.toString(FETCH_MS));
    return settings;
  }
}
