package hayward.jmx;

import java.lang.reflect.InvocationTargetException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.metrics.Metrics;

/**
 * Shows the controller's metrics as the MBeans that Kafka's controller has. They go into Kafka's two registries of
 * metrics, so that reporters see them as well as JMX clients.
 *
 * <p>A stuck controller sends no metrics, and its last "0 offline partitions" would silence an alert. So the gauges are
 * removed until it sends again. They must not throw instead, because a reporter then also loses the broker's metrics.
 */
public final class ControllerBeans {
  private static final int STALE_AFTER_SECONDS = 10;

  private final YammerBeans yammer;
  private final RaftBeans raft;
  // Counts ticks instead of reading a clock, so that a pause of this JVM does not look like a stuck controller.
  private int silentSeconds;

  private ControllerBeans(Metrics metrics, boolean isAlone) throws ReflectiveOperationException {
    yammer = new YammerBeans(isAlone);
    raft = new RaftBeans(metrics, isAlone, Reporters.kafkaVersion());
  }

  /** For a combined node. The broker's Raft client must have registered its metrics, because they are replaced. */
  public static ControllerBeans besideBroker(Object kafkaMetrics) throws ReflectiveOperationException {
    return new ControllerBeans((Metrics) kafkaMetrics, false).watchForSilence();
  }

  /** For a pure controller. Also starts the reporters that the KafkaConfig names. */
  public static ControllerBeans alone(Object kafkaConfig, String clusterId) throws ReflectiveOperationException {
    Metrics metrics;
    try {
      metrics = Reporters.start(kafkaConfig, clusterId);
    } catch (InvocationTargetException thrown) { // a faulty reporter also stops Kafka's own controller
      throw new IllegalStateException("Cannot start the reporters of metrics", thrown.getCause());
    }
    YammerBeans.addClusterId(clusterId);
    return new ControllerBeans(metrics, true).watchForSilence();
  }

  /** Takes the text that tools/server/monitor/kafka_metrics.cc writes. Call it about once a second. */
  public synchronized void update(String text) {
    show(new Samples(text));
    silentSeconds = 0;
  }

  private void show(Samples samples) {
    yammer.show(samples);
    raft.show(samples);
  }

  private ControllerBeans watchForSilence() {
    Executors.newSingleThreadScheduledExecutor(ControllerBeans::daemon)
        .scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
    return this;
  }

  private synchronized void tick() {
    if (++silentSeconds == STALE_AFTER_SECONDS) show(new Samples(""));
  }

  private static Thread daemon(Runnable work) {
    Thread thread = new Thread(work, "hayward-jmx");
    thread.setDaemon(true);
    return thread;
  }
}
