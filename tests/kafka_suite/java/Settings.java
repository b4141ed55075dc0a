// Turns the settings that a test gave to a ControllerServer into Hayward's settings. Only these things change: ports that
// were left to the kernel, the broker's part of a combined node, and Java plug-ins of the test.

package hayward;

import java.net.InetSocketAddress;
import java.net.URL;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kafka.server.ControllerServer;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;

final class Settings {
    private static final List<String> JVM_OPTIONS = List.of("java.security.auth.login.config", "java.security.krb5.conf");

    // Adds the classes that Hayward does not get to `omittedPlugins`.
    static Properties of(ControllerServer server, Path directory, Set<String> omittedPlugins) {
        Properties settings = new Properties();
        server.config().originals().forEach((key, value) -> {
            if (value != null) settings.put(key, text(value));
        });
        if (isCombined(server.config())) {
            settings.put("process.roles", "controller");
            settings.put("metadata.log.dir", directory.toString());
            settings.put("log.dirs", directory.toString());
        }
        for (String key : List.of("listeners", "advertised.listeners")) {
            settings.computeIfPresent(key, (unused, listeners) -> controllerListeners(server, (String) listeners));
        }
        Map<Integer, InetSocketAddress> voters = server.sharedServer().controllerQuorumVotersFuture().join();
        if (!voters.isEmpty()) {
            settings.put("controller.quorum.voters", voters.entrySet().stream()
                .map(voter -> voter.getKey() + "@" + voter.getValue().getHostString() + ":" + voter.getValue().getPort())
                .collect(Collectors.joining(",")));
        }
        omitPlugins(settings, omittedPlugins);
        return settings;
    }

    static String jvmOptions() {
        return JVM_OPTIONS.stream().filter(name -> System.getProperty(name) != null)
            .map(name -> "-D" + name + "=" + System.getProperty(name)).collect(Collectors.joining(" "));
    }

    static boolean isCombined(KafkaConfig node) {
        return node.processRoles().size() > 1;
    }

    private static String text(Object value) {
        if (value instanceof Password password) return password.value();
        if (value instanceof Class<?> type) return type.getName();
        if (value instanceof Collection<?> items) return items.stream().map(Settings::text).collect(Collectors.joining(","));
        return value.toString();
    }

    // Returns null if none of the listeners belongs to the controller.
    private static String controllerListeners(ControllerServer server, String listeners) {
        List<String> kept = Stream.of(listeners.split(",")).map(String::trim).flatMap(listener -> {
            ListenerName name = ListenerName.normalised(listener.split(":")[0]);
            if (server.config().controllerListenerNames().stream().noneMatch(name.value()::equalsIgnoreCase)) return Stream.empty();
            return Stream.of(listener.replaceFirst(":0$", ":" + server.socketServer().boundPort(name)));
        }).toList();
        return kept.isEmpty() ? null : String.join(",", kept);
    }

    private static void omitPlugins(Properties settings, Set<String> omitted) {
        for (String key : settings.stringPropertyNames()) {
            String value = settings.getProperty(key);
            if (Stream.of(value.split(",")).noneMatch(Settings::isClassOfTests)) continue;
            omitted.add(value);
            settings.remove(key);
            if (key.equals("authorizer.class.name")) settings.put(key, StandardAuthorizer.class.getName());
            // Such a builder gives the brokers a name on a plaintext listener. The names of clients still arrive in envelopes.
            if (key.endsWith("principal.builder.class")) settings.merge("super.users", "User:ANONYMOUS", (old, added) -> old + ";" + added);
        }
    }

    private static boolean isClassOfTests(String name) {
        if (!name.matches("\\w+(\\.[\\w$]+)+")) return false;
        URL file = ClassLoader.getSystemResource(name.replace('.', '/') + ".class");
        return file != null && file.toString().matches(".*-test(-fixtures)?\\.jar!.*");
    }
}
