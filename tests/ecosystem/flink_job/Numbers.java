import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Writes the numbers below COUNT to the topic `numbers`, and fails once in the middle: Numbers ADDRESS COUNT. */
public class Numbers {
    static volatile boolean hasFailed;

    public record Slowly(long failsAt) implements MapFunction<Long, String> {
        @Override
        public String map(Long number) throws InterruptedException {
            Thread.sleep(1);
            if (number == failsAt && !hasFailed) {
                hasFailed = true;
                throw new IllegalStateException("on purpose");
            }
            return number.toString();
        }
    }

    public static void main(String[] arguments) throws Exception {
        long count = Long.parseLong(arguments[1]);
        Configuration settings = new Configuration();
        settings.set(RestartStrategyOptions.RESTART_STRATEGY, "fixed-delay");
        StreamExecutionEnvironment flink = StreamExecutionEnvironment.createLocalEnvironment(1, settings);
        flink.enableCheckpointing(1000);
        flink.fromSequence(0, count - 1).map(new Slowly(count / 2)).sinkTo(KafkaSink.<String>builder()
            .setBootstrapServers(arguments[0])
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix("numbers")
            .setProperty("transaction.timeout.ms", "60000")
            .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder()
                .setTopic("numbers").setValueSerializationSchema(new SimpleStringSchema()).build())
            .build());
        flink.execute();
    }
}
