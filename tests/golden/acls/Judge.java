import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/**
 * Makes random lists of ACLs and questions, and writes what Kafka's own authorizer answers. See
 * README.md in this folder.
 */
public class Judge {
    static final int LISTS = 150;
    static final int QUESTIONS = 12;
    // Short names of few letters: many begin like others. None sorts before '*', where Kafka's search fails.
    static final String[] NAMES = {"a", "b", "aa", "ab", "ba", "aab", "aba", "abb", "a-b", "aabb"};
    static final String[] PRINCIPALS = {"User:a", "User:b", "User:*", "Group:a"};
    static final String[] ASKERS = {"User:a", "User:b", "User:c", "Group:a"};
    // As Java writes addresses: Kafka compares the texts.
    static final String[] HOSTS = {"10.0.0.1", "10.0.0.2", "2001:db8:0:0:0:0:0:1"};
    static final ResourceType[] TYPES = {ResourceType.TOPIC, ResourceType.TOPIC, ResourceType.GROUP};

    final Random random = new Random(1);

    public static void main(String[] args) throws Exception {
        Judge judge = new Judge();
        for (int i = 0; i < LISTS; ++i) judge.judgeList();
    }

    <T> T pick(T[] from) {
        return from[random.nextInt(from.length)];
    }

    AclOperation operation() {
        AclOperation[] often = {AclOperation.ALL, AclOperation.READ, AclOperation.WRITE, AclOperation.DESCRIBE};
        return random.nextInt(3) > 0 ? pick(often) : AclOperation.fromCode((byte) (2 + random.nextInt(13)));
    }

    void judgeList() throws Exception {
        boolean isOpen = random.nextInt(3) == 0;
        String superUsers = random.nextInt(4) == 0 ? "User:b" : "";
        System.out.printf("list %s %s%n", isOpen ? "open" : "closed", superUsers.isEmpty() ? "-" : superUsers);
        Map<Uuid, StandardAcl> acls = new HashMap<>();
        for (int left = random.nextInt(12); left > 0; --left) {
            StandardAcl acl = acl();
            acls.put(Uuid.randomUuid(), acl);
            System.out.printf("acl %d %d %s %s %s %d %d%n", acl.resourceType().code(), acl.patternType().code(),
                acl.resourceName(), acl.principal(), acl.host(), acl.operation().code(), acl.permissionType().code());
        }
        StandardAuthorizer authorizer = new StandardAuthorizer();
        authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
        authorizer.configure(Map.of("super.users", superUsers, "allow.everyone.if.no.acl.found", isOpen));
        authorizer.loadSnapshot(acls);
        authorizer.completeInitialLoad();
        for (int i = 0; i < QUESTIONS; ++i) ask(authorizer);
        askForAny(authorizer);
    }

    StandardAcl acl() {
        boolean isPrefixed = random.nextBoolean();
        String name = random.nextInt(5) == 0 ? "*" : pick(NAMES);
        return new StandardAcl(pick(TYPES), name, isPrefixed ? PatternType.PREFIXED : PatternType.LITERAL,
            pick(PRINCIPALS), random.nextBoolean() ? "*" : pick(HOSTS), operation(),
            random.nextInt(3) == 0 ? AclPermissionType.DENY : AclPermissionType.ALLOW);
    }

    void ask(StandardAuthorizer authorizer) throws Exception {
        String principal = pick(ASKERS);
        String host = pick(HOSTS);
        AclOperation operation = operation();
        while (operation == AclOperation.ALL) operation = operation();
        ResourcePattern resource = new ResourcePattern(pick(TYPES), pick(NAMES), PatternType.LITERAL);
        AuthorizationResult result = authorizer.authorize(new Client(principal, host),
            List.of(new Action(operation, resource, 1, false, false))).get(0);
        System.out.printf("ask %s %s %d %d %s %s%n", principal, host, resource.resourceType().code(),
            operation.code(), resource.name(), result);
    }

    void askForAny(StandardAuthorizer authorizer) throws Exception {
        String principal = pick(ASKERS);
        String host = pick(HOSTS);
        System.out.printf("any %s %s %s%n", principal, host,
            authorizer.authorizeByResourceType(new Client(principal, host), AclOperation.WRITE, ResourceType.TOPIC));
    }

    record Client(String name, String host) implements AuthorizableRequestContext {
        public String listenerName() { return "SASL_SSL"; }
        public SecurityProtocol securityProtocol() { return SecurityProtocol.SASL_SSL; }
        public KafkaPrincipal principal() {
            String[] parts = name.split(":", 2);
            return new KafkaPrincipal(parts[0], parts[1]);
        }
        public InetAddress clientAddress() {
            try {
                return InetAddress.getByName(host);
            } catch (java.net.UnknownHostException e) {
                throw new IllegalStateException(e);
            }
        }
        public int requestType() { return 1; }
        public int requestVersion() { return 1; }
        public String clientId() { return "judge"; }
        public int correlationId() { return 0; }
    }
}
