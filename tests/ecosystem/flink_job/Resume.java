import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/**
 * Reads COUNT records of the topic `events` and stops with a savepoint in FOLDER: Resume ADDRESS COUNT FOLDER [SAVEPOINT].
 * It has no group, so only SAVEPOINT can tell it where to continue. Prints the new savepoint, and then the values.
 */
public class Resume {
    static final List<String> values = new CopyOnWriteArrayList<>();

    public record Remember() implements MapFunction<String, String> {
        @Override
        public String map(String value) {
            values.add(value);
            return value;
        }
    }

    public static void main(String[] arguments) throws Exception {
        Configuration settings = new Configuration();
        if (arguments.length > 3) {
            settings.setString("execution.state-recovery.path", arguments[3]);
        }
        StreamExecutionEnvironment flink = StreamExecutionEnvironment.createLocalEnvironment(1, settings);
        KafkaSource<String> source = KafkaSource.<String>builder()
            .setBootstrapServers(arguments[0]).setTopics("events").setProperty("isolation.level", "read_committed")
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        flink.fromSource(source, WatermarkStrategy.noWatermarks(), "events").uid("events").map(new Remember()).sinkTo(new DiscardingSink<>());
        JobClient job = flink.executeAsync();
        while (values.size() < Integer.parseInt(arguments[1])) {
            Thread.sleep(50);
        }
        System.out.println(job.stopWithSavepoint(false, "file://" + arguments[2], SavepointFormatType.CANONICAL).get());
        values.forEach(System.out::println);
        System.exit(0);
    }
}
