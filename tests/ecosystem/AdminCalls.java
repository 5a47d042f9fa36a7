import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Makes the calls that kafka-ui and AKHQ make: AdminCalls ADDRESS. One line each: its name, a tab, and what came back, or
 * `failed:` with the error.
 */
public class AdminCalls {
    private static final String TOPIC = "orders";
    private static final TopicPartition FIRST = new TopicPartition(TOPIC, 0);
    private static final ConfigResource TOPIC_CONFIG = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);

    private static void call(String name, Callable<Object> body) {
        try {
            System.out.println(name + "\t" + body.call());
        } catch (Exception error) {
            Throwable cause = error.getCause() == null ? error : error.getCause();
            System.out.println(name + "\tfailed: " + cause.getClass().getSimpleName() + ": " + cause.getMessage());
        }
    }

    public static void main(String[] arguments) throws Exception {
        Properties settings = new Properties();
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("request.timeout.ms", "10000");
        settings.put("default.api.timeout.ms", "20000");
        try (Admin admin = Admin.create(settings)) {
            Node node = admin.describeCluster().nodes().get().iterator().next();
            cluster(admin, node);
            topics(admin);
            write(settings);
            records(admin, settings);
            groups(admin, settings);
            places(admin, node);
            security(admin);
            call("deleteTopics", () -> admin.deleteTopics(List.of(TOPIC)).all().get());
        }
    }

    private static void cluster(Admin admin, Node node) {
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, node.idString());
        call("describeCluster", () -> {
            DescribeClusterResult found = admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
            return List.of(found.controller().get().id(), found.nodes().get().size(), found.clusterId().get().length(),
                Optional.ofNullable(found.authorizedOperations().get()).map(Set::size));
        });
        call("describeFeatures", () -> new TreeSet<>(admin.describeFeatures().featureMetadata().get().finalizedFeatures().keySet()));
        call("describeConfigs of a broker", () -> admin.describeConfigs(List.of(broker)).all().get().get(broker).get("node.id").value());
        call("incrementalAlterConfigs of a broker", () -> admin.incrementalAlterConfigs(Map.of(broker, List.of(
            new AlterConfigOp(new ConfigEntry("log.retention.ms", "86400000"), AlterConfigOp.OpType.SET)))).all().get());
        call("describeMetadataQuorum", () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size());
    }

    private static void topics(Admin admin) {
        call("createTopics", () -> admin.createTopics(List.of(
            new NewTopic(TOPIC, 2, (short) 1).configs(Map.of("retention.ms", "1000000")))).all().get());
        call("createPartitions", () -> admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(3))).all().get());
        call("listTopics", () -> admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get().contains(TOPIC));
        call("describeTopics", () -> admin.describeTopics(List.of(TOPIC)).topicNameValues().get(TOPIC).get().partitions().size());
        call("describeConfigs of a topic", () -> admin.describeConfigs(List.of(TOPIC_CONFIG),
            new DescribeConfigsOptions().includeSynonyms(true).includeDocumentation(true)).all().get().get(TOPIC_CONFIG).entries().stream()
            .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG).map(ConfigEntry::name).toList());
        call("incrementalAlterConfigs of a topic", () -> admin.incrementalAlterConfigs(Map.of(TOPIC_CONFIG, List.of(
            new AlterConfigOp(new ConfigEntry("retention.ms", null), AlterConfigOp.OpType.DELETE),
            new AlterConfigOp(new ConfigEntry("max.message.bytes", "100000"), AlterConfigOp.OpType.SET)))).all().get());
    }

    private static void write(Properties settings) throws Exception {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 10; i++) {
                producer.send(new ProducerRecord<>(TOPIC, 0, "key", "value " + i)).get();
            }
        }
    }

    private static void records(Admin admin, Properties settings) {
        for (Map.Entry<String, OffsetSpec> spec : Map.of("earliest", OffsetSpec.earliest(), "latest", OffsetSpec.latest(),
                "a time", OffsetSpec.forTimestamp(1)).entrySet()) {
            call("listOffsets: " + spec.getKey(), () -> admin.listOffsets(Map.of(FIRST, spec.getValue())).partitionResult(FIRST).get().offset());
        }
        call("describeProducers", () -> admin.describeProducers(List.of(FIRST)).all().get().get(FIRST).activeProducers().size());
        call("deleteRecords", () -> admin.deleteRecords(Map.of(FIRST, RecordsToDelete.beforeOffset(2))).all().get());
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            call("offsetsForTimes", () -> consumer.offsetsForTimes(Map.of(FIRST, 0L)).get(FIRST).offset());
            call("endOffsets", () -> consumer.endOffsets(List.of(FIRST)).get(FIRST));
        }
    }

    @SuppressWarnings("removal")  // both programs still call listConsumerGroups
    private static void groups(Admin admin, Properties settings) {
        String group = "readers";
        Properties member = new Properties();
        member.putAll(settings);
        member.putAll(Map.of("group.id", group, "auto.offset.reset", "earliest"));
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(member, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            for (int read = 0, polls = 0; read < 8 && polls < 30; polls++) {
                read += consumer.poll(Duration.ofSeconds(1)).count();
            }
            consumer.commitSync();
            call("listConsumerGroups", () -> admin.listConsumerGroups().all().get().stream().map(ConsumerGroupListing::groupId).toList());
            call("describeConsumerGroups", () -> admin.describeConsumerGroups(List.of(group)).all().get().get(group).members().stream()
                .map(each -> each.assignment().topicPartitions().size()).toList());
        }
        call("listConsumerGroupOffsets", () -> admin.listConsumerGroupOffsets(Map.of(group, new ListConsumerGroupOffsetsSpec()))
            .all().get().get(group).get(FIRST).offset());
        call("alterConsumerGroupOffsets", () -> admin.alterConsumerGroupOffsets(group, Map.of(FIRST, new OffsetAndMetadata(3))).all().get());
        call("deleteConsumerGroupOffsets", () -> admin.deleteConsumerGroupOffsets(group, Set.of(FIRST)).all().get());
        call("deleteConsumerGroups", () -> admin.deleteConsumerGroups(List.of(group)).all().get());
    }

    private static void places(Admin admin, Node node) {
        call("describeLogDirs", () -> admin.describeLogDirs(List.of(node.id())).allDescriptions().get().get(node.id()).values().stream()
            .map(each -> each.replicaInfos().keySet().stream().filter(partition -> partition.topic().equals(TOPIC)).count())
            .collect(Collectors.toList()));
        call("alterPartitionReassignments", () -> admin.alterPartitionReassignments(
            Map.of(FIRST, Optional.of(new NewPartitionReassignment(List.of(node.id()))))).all().get());
        call("alterReplicaLogDirs", () -> {
            String directory = admin.describeLogDirs(List.of(node.id())).allDescriptions().get().get(node.id()).keySet().iterator().next();
            return admin.alterReplicaLogDirs(Map.of(new TopicPartitionReplica(TOPIC, 0, node.id()), directory)).all().get();
        });
    }

    private static void security(Admin admin) {
        AclBinding binding = new AclBinding(new ResourcePattern(ResourceType.TOPIC, TOPIC, PatternType.LITERAL),
            new AccessControlEntry("User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW));
        ClientQuotaEntity client = new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "reader"));
        call("describeAcls", () -> admin.describeAcls(AclBindingFilter.ANY).values().get().size());
        call("createAcls", () -> admin.createAcls(List.of(binding)).all().get());
        call("deleteAcls", () -> admin.deleteAcls(List.of(binding.toFilter())).all().get().size());
        call("describeClientQuotas", () -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().size());
        call("alterClientQuotas", () -> admin.alterClientQuotas(List.of(new ClientQuotaAlteration(client,
            List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 1e9))))).all().get());
    }
}
