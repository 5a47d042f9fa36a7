import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** copy_peer.py with Kafka's own client: CopyPeer ADDRESS NAME. */
public class CopyPeer {
    public static void main(String[] arguments) {
        String name = arguments[1];
        Map<String, Object> settings = new HashMap<>(Map.of(
            "bootstrap.servers", arguments[0], "transactional.id", name, "transaction.timeout.ms", 10000,
            "group.id", name, "group.instance.id", name, "auto.offset.reset", "earliest", "enable.auto.commit", false,
            "session.timeout.ms", 6000, "max.poll.records", 50, "isolation.level", "read_committed"));
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("in"));
        for (int number = 1; ; ) {
            var records = consumer.poll(Duration.ofSeconds(1));
            if (records.isEmpty()) continue;
            producer.beginTransaction();
            for (var record : records) producer.send(new ProducerRecord<>(name, record.partition(), null, record.value()));
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            if (number++ % 5 != 0) {
                producer.commitTransaction();
                continue;
            }
            producer.flush();
            producer.abortTransaction();
            for (var partition : records.partitions()) consumer.seek(partition, records.records(partition).get(0).offset());
        }
    }
}
