// The main class that the launcher puts in the place of kafka.Kafka. It runs Hayward as a child process, beside Kafka's
// broker or only for JMX. Its name lets `jps` and `jcmd` find the node as before.
package hayward.kafka;

import hayward.jmx.ControllerBeans;
import java.util.Arrays;
import java.util.Properties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

public final class Kafka {
  static final Logger LOG = LoggerFactory.getLogger("kafka.Kafka");
  private static final String PROGRAM = System.getProperty("hayward.program");
  private static final boolean HAS_BROKER = Boolean.getBoolean("hayward.broker");

  private ControllerProcess controller;
  private CombinedServer server; // null for a pure controller

  private Kafka() {}

  // The first argument is "kafka.Kafka", by which scripts find the process.
  public static void main(String[] argv) throws Exception {
    String[] arguments = Arrays.copyOfRange(argv, 1, argv.length);
    try {
      new Kafka().run(arguments);
    } catch (Unsupported reason) {
      if (HAS_BROKER && ControllerProcess.isBehindBroker(PROGRAM)) {
        warn("this node cannot fall back to Java's controller, because its voter is behind its broker, which could "
            + "lose its newest replicas. Start it once more with the Kafka that it had. Hayward cannot run, because "
            + reason.getMessage());
        System.exit(1);
      }
      warn("Java gets this node, because " + reason.getMessage());
      Class.forName("kafka.Kafka").getMethod("main", String[].class).invoke(null, (Object) arguments);
    } catch (Throwable fault) {
      LOG.error("Exiting Kafka due to fatal exception", fault);
      System.exit(1);
    }
  }

  private static void warn(String text) {
    System.err.println("hayward: " + text);
    LOG.warn("hayward: " + text);
  }

  // Throws Unsupported only while neither the controller nor the broker has served, and after both have ended.
  private void run(String[] arguments) throws Exception {
    KafkaClasses.checkRelease();
    ControllerBeans beans;
    try {
      beans = prepare(arguments);
    } catch (ReflectiveOperationException | LinkageError | Unsupported fault) {
      if (controller != null) controller.kill();
      if (server != null) server.abandon();
      throw Unsupported.of(fault);
    }
    KafkaClasses.logSignals();
    controller.serve(beans::update);
    Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "kafka-shutdown-hook"));
    if (server != null) {
      LOG.info("Hayward is the controller of this node, and logs to standard output");
      server.startBroker();
    } else {
      LOG.info("[KafkaRaftServer nodeId=" + controller.nodeId() + "] Kafka Server started");
    }
    // A signal or the child ends the JVM. As under Java, the voter stays if the broker stops by itself.
    Thread.currentThread().join();
  }

  // Hayward writes nothing until Kafka has accepted the settings and the directories.
  private ControllerBeans prepare(String[] arguments) throws Exception {
    if (HAS_BROKER) CombinedServer.checkOverrides();
    controller = new ControllerProcess(PROGRAM);
    Properties settings =
        (Properties) KafkaClasses.call(Class.forName("kafka.Kafka"), "getPropsFromArgs", (Object) arguments);
    controller.awaitFacts();
    if (!HAS_BROKER) {
      Object config = KafkaClasses.make("kafka.server.KafkaConfig", settings, false);
      controller.load(ControllerProcess.LATEST_LEVEL);
      return ControllerBeans.alone(config, controller.clusterId());
    }
    server = new CombinedServer(controller.alias(), controller.address());
    server.build(settings);
    controller.load(server.bootstrapLevel());
    server.startObserver(controller::committed);
    return ControllerBeans.besideBroker(server.metrics());
  }

  // The broker needs a controller for its controlled shutdown, so it stops first.
  private void stop() {
    try {
      if (server != null) server.stopBroker();
      controller.stop();
    } catch (Throwable fault) {
      LOG.error("Halting Kafka.", fault);
      Runtime.getRuntime().halt(1);
    }
  }
}
