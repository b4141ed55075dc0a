// Hayward as a child of this JVM. tools/commands/jvm_child/jvm_child.h describes what the two tell each other.
// If the child ends unasked, the JVM halts, as it does after a fatal fault of Java's controller.
package hayward.kafka;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

final class ControllerProcess {
  static final int LATEST_LEVEL = 0;

  private static final int LONGEST_STOP_S = 30;
  private static final int EXIT_REFUSED = 3;

  private final CountDownLatch known = new CountDownLatch(1);
  private final CountDownLatch loaded = new CountDownLatch(1);
  private final CountDownLatch serving = new CountDownLatch(1);
  private volatile Process process;
  private volatile String[] facts; // the words of the line "node"
  private volatile Consumer<String> showMetrics;
  private volatile OptionalLong committed = OptionalLong.empty();
  private volatile boolean mayEnd;

  // The kernel kills the child when the thread that has started it ends. So that thread stays until the child is gone.
  ControllerProcess(String program) {
    Thread parent = new Thread(() -> accompany(program), "hayward-controller");
    parent.setDaemon(true);
    parent.start();
  }

  // Under Java's controller, the broker reads the voter's log. This says whether its own copy has more.
  static boolean isBehindBroker(String program) throws IOException, InterruptedException {
    return command(program, "--before-java-of").redirectError(new File("/dev/null")).start().waitFor() == EXIT_REFUSED;
  }

  private static ProcessBuilder command(String program, String flag) throws IOException {
    return new ProcessBuilder(program, flag, Files.readSymbolicLink(Paths.get("/proc/self")).toString());
  }

  void awaitFacts() throws InterruptedException {
    known.await();
  }

  int nodeId() {
    return Integer.parseInt(facts[1]);
  }

  int alias() {
    return Integer.parseInt(facts[2]);
  }

  String address() {
    return facts[3];
  }

  String clusterId() {
    return facts[4];
  }

  // The quorum's high watermark at a moment after this start. It is empty until the voter has caught up with a leader.
  OptionalLong committed() {
    return committed;
  }

  // Returns when the log is intact, and the broker's copy is ready. `level` is for a directory without bootstrap
  // records.
  void load(int level) throws IOException, InterruptedException {
    proceed(level, loaded);
  }

  // Returns when the controller listens, and its first metrics are shown.
  void serve(Consumer<String> show) throws IOException, InterruptedException {
    showMetrics = show;
    proceed(0, serving);
  }

  private void proceed(int value, CountDownLatch done) throws IOException, InterruptedException {
    process.getOutputStream().write(value);
    process.getOutputStream().flush();
    done.await();
  }

  void stop() throws IOException, InterruptedException {
    mayEnd = true;
    process.getOutputStream().close();
    if (!process.waitFor(LONGEST_STOP_S, TimeUnit.SECONDS)) kill();
  }

  void kill() throws InterruptedException {
    awaitFacts();
    mayEnd = true;
    process.destroyForcibly().waitFor();
  }

  private void accompany(String program) {
    try {
      process = command(program, "--child-of").redirectOutput(ProcessBuilder.Redirect.INHERIT).start();
      listen(new BufferedReader(new InputStreamReader(process.getErrorStream(), StandardCharsets.UTF_8)));
      int code = process.waitFor();
      if (!mayEnd) {
        Kafka.LOG.error(
            "Halting Kafka, because Hayward has ended with exit code " + code + ". Its log is on standard output");
      }
    } catch (Throwable fault) {
      if (!mayEnd) Kafka.LOG.error("Halting Kafka, because it cannot run " + program, fault);
    } finally {
      if (!mayEnd) Runtime.getRuntime().halt(1);
    }
  }

  private void listen(BufferedReader lines) throws IOException {
    StringBuilder metrics = new StringBuilder();
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (facts == null && line.startsWith("node ")) {
        facts = line.split(" ", 5);
        known.countDown();
      } else if (facts == null) {
        System.err.println(line);
      } else if (line.equals("loaded")) {
        loaded.countDown();
      } else if (line.startsWith("committed ")) {
        committed = OptionalLong.of(Long.parseLong(line.split(" ")[1]));
      } else if (line.equals("end")) {
        show(metrics.toString());
        metrics.setLength(0);
      } else {
        metrics.append(line).append('\n');
      }
    }
  }

  // A new metric calls the operator's reporters, whose faults must not end the node.
  private void show(String metrics) {
    try {
      showMetrics.accept(metrics);
    } catch (RuntimeException | LinkageError fault) {
      Kafka.LOG.error("Cannot show the metrics of the controller", fault);
    }
    serving.countDown();
  }
}
