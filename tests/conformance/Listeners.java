// Runs Kafka's own SASL listener with one configuration after the other, without a controller around it. This takes
// milliseconds for each configuration, where a controller needs seconds.
// Each line of the input has the path of a server.properties and any number of system properties as NAME=VALUE,
// separated by tabs. The answer is the port of the listener, or "refused" and the reason.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Properties;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelBuilders;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.authenticator.CredentialCache;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;

public class Listeners {
    public static void main(String[] args) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        CredentialCache users = new CredentialCache();
        users.createCache("SCRAM-SHA-256", ScramCredential.class)
            .put("alice", new ScramFormatter(ScramMechanism.SCRAM_SHA_256).generateCredential("alice-pw", 4096));
        Properties original = System.getProperties();
        for (String line; (line = input.readLine()) != null;) {
            if (line.isEmpty()) continue;
            String[] words = line.split("\t");
            System.setProperties((Properties) original.clone());
            for (int i = 1; i < words.length; i++) System.setProperty(words[i].split("=", 2)[0], words[i].split("=", 2)[1]);
            ChannelBuilder builder;
            try {
                builder = ChannelBuilders.serverChannelBuilder(new ListenerName("CONTROLLER"), false, SecurityProtocol.SASL_PLAINTEXT,
                    KafkaConfig.fromProps(Utils.loadProps(words[0]), false), users, new DelegationTokenCache(List.of()), Time.SYSTEM,
                    new LogContext(), version -> null);
            } catch (RuntimeException e) {
                System.out.println("refused " + (e + " " + e.getCause()).replace('\n', ' '));
                continue;
            }
            serve(builder, input);
        }
        System.exit(0);
    }

    // Serves until the next line of the input, which may be empty.
    static void serve(ChannelBuilder builder, BufferedReader input) throws Exception {
        try (ServerSocketChannel server = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
             Selector selector = new Selector(600000, new Metrics(), Time.SYSTEM, "test", builder, new LogContext())) {
            server.configureBlocking(false);
            System.out.println(server.socket().getLocalPort());
            for (int count = 0; !input.ready(); selector.poll(2)) {
                SocketChannel client = server.accept();
                if (client == null) continue;
                client.configureBlocking(false);
                client.socket().setTcpNoDelay(true);
                selector.register("client-" + count++, client);
            }
        }
    }
}
