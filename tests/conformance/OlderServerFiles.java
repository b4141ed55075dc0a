// Says whether an older release of Kafka accepts whole settings files. It talks like ServerFiles.java, which compiles
// only with the newest release.
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.HexFormat;
import java.util.Properties;
import kafka.server.KafkaConfig;
import org.apache.kafka.raft.QuorumConfig;

public class OlderServerFiles {
  public static void main(String[] args) throws IOException {
    var answers = System.out;
    System.setOut(System.err); // Log4j prints an error if the machine has no network
    BufferedReader questions = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = questions.readLine()) != null;) {
      Properties properties = new Properties();
      properties.load(new ByteArrayInputStream(HexFormat.of().parseHex(line.substring(1))));
      try {
        KafkaConfig config = KafkaConfig.fromProps(properties, false);
        config.earlyStartListeners();
        QuorumConfig.parseVoterConnections(config.getList("controller.quorum.voters"));
        answers.println();
      } catch (RuntimeException e) {
        answers.println(HexFormat.of().formatHex("refused".getBytes()));
      }
    }
    answers.flush();
  }
}
