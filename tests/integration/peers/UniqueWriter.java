import java.io.PrintStream;
import java.util.Properties;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * unique_writer.py with Kafka's own client: the same arguments, the same file, the same end.
 *
 * <p>{@code UniqueWriter ADDRESS TOPIC PARTITIONS NUMBER FILE [PADDING]}
 *
 * <p>CLIENT_PROPERTIES_FILE in the environment names a file with more properties, such as those of TLS.
 */
public class UniqueWriter {
  private static final int IN_FLIGHT_MAX = 2000;
  private static final int RECORDS_BETWEEN_PAUSES = 50;
  private static final int PAUSE_MS = 50;

  private static volatile boolean paced = System.getenv("PACED") != null;
  private static volatile boolean stopping;

  public static void main(String[] arguments) throws Exception {
    int partitions = Integer.parseInt(arguments[2]);
    String prefix = "w" + arguments[3] + "-";
    String tail = "-".repeat(arguments.length > 5 ? Integer.parseInt(arguments[5]) : 0);
    Semaphore room = new Semaphore(IN_FLIGHT_MAX);
    readCommands();
    try (PrintStream acks = new PrintStream(new java.io.FileOutputStream(arguments[4]), true);
        KafkaProducer<String, String> producer = new KafkaProducer<>(settings(arguments[0]))) {
      for (long count = 0; !stopping; ++count) {
        if (paced && count % RECORDS_BETWEEN_PAUSES == 0) {
          Thread.sleep(PAUSE_MS);
        }
        room.acquire();
        String value = prefix + count + tail;
        producer.send(new ProducerRecord<>(arguments[1], (int) (count % partitions), null, value), (where, error) -> {
          room.release();
          acks.println(error != null
              ? "{\"error\": \"" + error.toString().replaceAll("[\"\\\\\n]", "'") + "\"}"
              : "{\"partition\": " + where.partition() + ", \"offset\": " + where.offset() + ", \"value\": \"" + value
                  + "\", \"at\": " + System.nanoTime() / 1e9 + "}");
        });
      }
      producer.flush();
    }
  }

  private static void readCommands() {
    Thread thread = new Thread(() -> {
      try {
        java.io.BufferedReader commands = new java.io.BufferedReader(new java.io.InputStreamReader(System.in));
        for (String line = commands.readLine(); "fast".equals(line) || "pace".equals(line); line = commands.readLine()) {
          paced = line.equals("pace");
        }
      } catch (java.io.IOException error) {
        // Whoever could tell is gone.
      }
      stopping = true;
    });
    thread.setDaemon(true);
    thread.start();
  }

  private static Properties settings(String address) throws java.io.IOException {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", address);
    settings.put("acks", "all");
    settings.put("enable.idempotence", "true");
    settings.put("linger.ms", "2");
    settings.put("delivery.timeout.ms", "60000");
    settings.put("request.timeout.ms", "3000");  // a node that stands still never answers
    settings.put("retry.backoff.ms", "50");
    settings.put("reconnect.backoff.max.ms", "200");
    settings.put("key.serializer", StringSerializer.class.getName());
    settings.put("value.serializer", StringSerializer.class.getName());
    String more = System.getenv("CLIENT_PROPERTIES_FILE");
    if (more != null) {
      try (java.io.FileReader file = new java.io.FileReader(more)) {
        settings.load(file);
      }
    }
    return settings;
  }
}
