// Says how Kafka reads whole settings files, properties texts and environment variables. test_server_files.py describes
// the questions and the answers, and server_file_check.cc gives Hayward's.
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Properties;

import kafka.docker.KafkaDockerWrapper$;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.raft.QuorumConfig;
import scala.jdk.javaapi.CollectionConverters;

public class ServerFiles {
    private static Properties load(byte[] text) throws IOException {
        Properties properties = new Properties();
        properties.load(new ByteArrayInputStream(text));
        return properties;
    }

    private static String address(Endpoint endpoint) {
        return endpoint.listener() + " " + Objects.toString(endpoint.host(), "") + " " + endpoint.port();
    }

    private static void readFile(byte[] text, List<String> facts) throws IOException {
        KafkaConfig config = KafkaConfig.fromProps(load(text), false);
        config.earlyStartListeners();
        facts.add("node " + config.nodeId());
        facts.add("directory " + config.metadataLogDir());
        for (Endpoint listener : CollectionConverters.asJava(config.controllerListeners()))
            facts.add("listener " + address(listener) + " " + listener.securityProtocol());
        for (Endpoint listener : CollectionConverters.asJava(config.effectiveAdvertisedControllerListeners()))
            facts.add("advertised " + address(listener));
        QuorumConfig.parseVoterConnections(config.quorumConfig().voters())
            .forEach((id, voter) -> facts.add("voter " + id + " " + voter.getHostString() + " " + voter.getPort()));
        for (var server : QuorumConfig.parseBootstrapServers(config.quorumConfig().bootstrapServers()))
            facts.add("server " + server.getHostString() + " " + server.getPort());
    }

    private static List<String> answer(char kind, byte[] text) throws IOException {
        List<String> facts = new ArrayList<>();
        try {
            if (kind == 'F') readFile(text, facts);
            if (kind == 'I') DynamicVoters.parse(new String(text, StandardCharsets.UTF_8)).voters().values()
                .forEach(voter -> facts.add(voter.host()));
            if (kind == 'P') load(text).forEach((key, value) -> facts.add(key + " is " + value));
            if (kind == 'E') {
                var environment = new scala.collection.immutable.Map.Map1<>(new String(text, StandardCharsets.UTF_8), "V");
                facts.addAll(CollectionConverters.asJava(KafkaDockerWrapper$.MODULE$.getServerConfigsFromEnv(environment)));
            }
        } catch (RuntimeException e) {
            return List.of("refused: " + e.getMessage());
        }
        return facts;
    }

    public static void main(String[] args) throws IOException {
        var answers = System.out;
        System.setOut(System.err);  // Log4j prints an error if the machine has no network
        BufferedReader questions = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = questions.readLine()) != null;) {
            StringBuilder words = new StringBuilder();
            for (String fact : answer(line.charAt(0), HexFormat.of().parseHex(line.substring(1))))
                words.append(HexFormat.of().formatHex(fact.getBytes(StandardCharsets.UTF_8))).append(' ');
            answers.println(words);
        }
    }
}
