import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;

/** A plugin of Apache Kafka that has the Validator of harness/msk.py judge each OAUTHBEARER token. */
public class IamValidator implements AuthenticateCallbackHandler {
    record Token(String value, Set<String> scope, long lifetimeMs, String principalName, Long startTimeMs) implements OAuthBearerToken {}

    private String url;

    @Override
    public void configure(Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {
        url = (String) jaas.get(0).getOptions().get("validatorUrl");
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException {
        for (Callback each : callbacks) {
            if (each instanceof OAuthBearerValidatorCallback callback) validate(callback);
        }
    }

    private void validate(OAuthBearerValidatorCallback callback) throws IOException {
        try (var response = URI.create(url + "/" + callback.tokenValue()).toURL().openStream()) {
            String[] verdict = new String(response.readAllBytes(), StandardCharsets.UTF_8).split("\n");
            switch (verdict[0]) {
                case "admit" -> callback.token(
                    new Token(callback.tokenValue(), Set.of(), System.currentTimeMillis() + Long.parseLong(verdict[2]), verdict[1], null));
                case "challenge" -> callback.error(verdict[1], null, null);
                default -> throw new SaslAuthenticationException(verdict[1]);
            }
        }
    }

    @Override
    public void close() {}
}
