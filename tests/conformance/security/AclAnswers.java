// Answers questions about ACLs and addresses with Kafka's code. acl_answers.cc has the questions.
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.metadata.AccessControlEntryRecord;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.controller.AclControlManager;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

public class AclAnswers {
    private static final StandardAuthorizer AUTHORIZER = new StandardAuthorizer();

    private static String create(String host) throws Exception {
        Method validate = AclControlManager.class.getDeclaredMethod("validateHostPattern", String.class, boolean.class);
        validate.setAccessible(true);
        try {
            validate.invoke(null, host, true);
            return "stored";
        } catch (InvocationTargetException e) {
            return e.getCause().getMessage();
        }
    }

    private static String address(String text) {
        try {
            return InetAddress.getByName(text).getHostAddress().split("%")[0];
        } catch (UnknownHostException e) {
            return "none";
        }
    }

    private static String decide(String[] q) throws Exception {
        Map<Uuid, StandardAcl> acls = new HashMap<>();
        for (int i = 2; i < q.length; i += 7) {
            acls.put(new Uuid(1, i), StandardAcl.fromRecord(new AccessControlEntryRecord()
                .setResourceType(Byte.parseByte(q[i])).setResourceName(q[i + 1]).setPatternType(Byte.parseByte(q[i + 2]))
                .setPrincipal(q[i + 3]).setHost(q[i + 4]).setOperation(Byte.parseByte(q[i + 5])).setPermissionType(Byte.parseByte(q[i + 6]))));
        }
        AUTHORIZER.loadSnapshot(acls);
        Map<String, Object> client = Map.of("principal", new KafkaPrincipal("User", "a"), "clientAddress", InetAddress.getByName(q[1]),
            "requestType", 0);
        var context = (AuthorizableRequestContext) Proxy.newProxyInstance(AclAnswers.class.getClassLoader(),
            new Class<?>[] {AuthorizableRequestContext.class}, (self, method, arguments) -> client.get(method.getName()));
        Action action = new Action(AclOperation.DESCRIBE, new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL), 1, false, false);
        try {
            return AUTHORIZER.authorize(context, List.of(action)).get(0) == AuthorizationResult.ALLOWED ? "allowed" : "denied";
        } catch (IllegalStateException e) {
            return "failed";
        }
    }

    public static void main(String[] args) throws Exception {
        PrintStream answers = System.out;
        System.setOut(System.err);  // Kafka's log must not get between the answers
        AUTHORIZER.configure(Map.of("allow.everyone.if.no.acl.found", "true"));
        AUTHORIZER.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
        AUTHORIZER.completeInitialLoad();
        BufferedReader questions = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = questions.readLine()) != null;) {
            String[] q = Arrays.stream(line.split(",", -1)).map(field -> new String(Base64.getDecoder().decode(field), UTF_8)).toArray(String[]::new);
            String answer = q[0].equals("create") ? create(q[1]) : q[0].equals("address") ? address(q[1]) : decide(q);
            answers.println(Base64.getEncoder().encodeToString(answer.getBytes(UTF_8)) + ",");
        }
    }
}
