import static org.apache.kafka.common.protocol.ApiKeys.*;

import java.util.List;
import org.apache.kafka.common.message.*;

/** Which offsets expire, on a server that keeps them for a minute. */
final class OffsetRetention {
  static final List<Scenario> SCENARIOS = List.of(new Scenario("offsets expire", OffsetRetention::offsetsExpire));

  private static final int EXPIRED_SECONDS_MAX = 80;

  private OffsetRetention() {}

  private static int topicsWithOffsets(Client client, String group) throws Exception {
    return client.<OffsetFetchResponseData>call(OFFSET_FETCH, 9, GroupRequests.fetch(group)).groups().get(0).topics().size();
  }

  private static void offsetsExpire(Client client) throws Exception {
    try (Client consumer = client.another("consumer")) {
      String member = Setup.stableMember(consumer, "active", "A");
      for (String topic : List.of("t1", "t2"))
        client.ask(
            "commit of a member for " + topic, OFFSET_COMMIT, 9, GroupRequests.commit("active", member, null, 1, topic, "x", 0));
      client.ask("commit with a retention time of 1 h", OFFSET_COMMIT, 4,
          GroupRequests.commit("hour", "t1", "x", 0).setRetentionTimeMs(3_600_000));
      client.ask("commit without a member", OFFSET_COMMIT, 9, GroupRequests.commit("simple", "t1", "x", 0));
      Setup.await("offsets expire", EXPIRED_SECONDS_MAX, () -> {
        consumer.call(HEARTBEAT, 4, GroupRequests.heartbeat("active", member, null, 1));
        // Millrace expires the offsets of each partition in a separate write, after it has looked up the log end.
        return topicsWithOffsets(client, "simple") == 0 && topicsWithOffsets(client, "active") < 2;
      });
      client.ask("subscribed and unsubscribed topic", OFFSET_FETCH, 9, GroupRequests.fetch("active"));
      client.ask("retention time of 1 h", OFFSET_FETCH, 9, GroupRequests.fetch("hour"));
      client.ask("without a member", OFFSET_FETCH, 9, GroupRequests.fetch("simple"));
    }
  }
}
