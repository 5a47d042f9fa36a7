import java.io.PrintStream;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** member_peer.py with Kafka's own client: MemberPeer ADDRESSES GROUP TOPIC classic|consumer. */
public class MemberPeer implements ConsumerRebalanceListener {
    static final PrintStream EVENTS = System.out;
    static volatile boolean stopped = false;

    static void note(String event, int partition, long offset) {
        EVENTS.print(ProcessHandle.current().pid() + " " + event + " " + partition + " " + offset + "\n");
    }

    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        partitions.forEach(each -> note("assigned", each.partition(), 0));
    }

    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        partitions.forEach(each -> note("revoked", each.partition(), 0));
    }

    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        partitions.forEach(each -> note("lost", each.partition(), 0));
    }

    public static void main(String[] arguments) {
        System.setOut(System.err); // the client logs its errors there
        Map<String, Object> settings = new HashMap<>(Map.of(
            "bootstrap.servers", arguments[0], "group.id", arguments[1], "group.protocol", arguments[3],
            "auto.offset.reset", "earliest", "enable.auto.commit", false, "max.poll.records", 50, "fetch.max.wait.ms", 200));
        if (arguments[3].equals("classic")) {
            settings.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
            settings.put("heartbeat.interval.ms", 200);
        }
        var closed = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stopped = true;
            try {
                closed.await();
            } catch (InterruptedException ignored) {
                // The process ends anyway.
            }
        }));
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            if (arguments[2].startsWith("^")) {
                consumer.subscribe(new SubscriptionPattern(arguments[2]), new MemberPeer());
            } else {
                consumer.subscribe(List.of(arguments[2]), new MemberPeer());
            }
            while (!stopped) readAndCommit(consumer);
        } finally {
            closed.countDown();
        }
    }

    static void readAndCommit(KafkaConsumer<String, String> consumer) {
        var records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) return;
        for (var record : records) note("read", record.partition(), record.offset());
        try {
            consumer.commitSync(records.nextOffsets());
            records.nextOffsets().forEach((partition, next) -> note("committed", partition.partition(), next.offset()));
        } catch (CommitFailedException | RebalanceInProgressException | RetriableException error) {
            System.err.println(error);
        }
    }
}
