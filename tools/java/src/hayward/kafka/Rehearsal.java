// For `hayward check`: starts the observer of a made-up combined node in an empty folder, with the checks of a real
// start. The result goes to the file "verdict" in that folder.
package hayward.kafka;

import hayward.jmx.ControllerBeans;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.Properties;

public final class Rehearsal {
  private Rehearsal() {}

  public static void main(String[] arguments) throws Exception {
    Path folder = Paths.get(arguments[0]);
    String verdict;
    int code = 0;
    // The observer connects to its voter, so this socket keeps that port from any other program.
    try (ServerSocket voter = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      verdict = "Hayward can run beside Kafka " + KafkaClasses.checkRelease();
      rehearse(folder, "127.0.0.1:" + voter.getLocalPort());
    } catch (Exception | LinkageError fault) {
      verdict = Unsupported.of(fault).getMessage();
      code = 1;
    }
    Files.write(folder.resolve("verdict"), verdict.getBytes(StandardCharsets.UTF_8));
    Runtime.getRuntime().halt(code);
  }

  private static void rehearse(Path folder, String voter) throws Exception {
    Files.write(folder.resolve("meta.properties"), Arrays.asList("version=1", "node.id=1", "cluster.id=rehearsal"));
    Properties settings = new Properties();
    settings.put("process.roles", "broker,controller");
    settings.put("node.id", "1");
    settings.put("log.dirs", folder.toString());
    settings.put("listeners", "PLAINTEXT://127.0.0.1:0,CONTROLLER://" + voter);
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put("controller.quorum.voters", "1@" + voter);
    CombinedServer.checkOverrides();
    CombinedServer server = new CombinedServer(2, voter);
    server.build(settings);
    server.bootstrapLevel();
    server.startObserver(OptionalLong::empty);
    ControllerBeans.besideBroker(server.metrics());
  }
}
