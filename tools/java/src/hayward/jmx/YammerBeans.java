package hayward.jmx;

import com.yammer.metrics.core.Gauge;
import com.yammer.metrics.core.Histogram;
import com.yammer.metrics.core.Meter;
import com.yammer.metrics.core.MetricName;
import com.yammer.metrics.core.MetricsRegistry;
import hayward.jmx.Samples.Sample;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

/** The MBeans that Kafka keeps in the registry of the library Yammer Metrics. Each metric is one MBean. */
final class YammerBeans {
  private static final MetricsRegistry REGISTRY = KafkaYammerMetrics.defaultRegistry();
  private static final String CONTROLLER = "kafka.controller";
  private static final String SERVER = "kafka.server";
  // The rules of the JMX exporter depend on Kafka's order of the tags.
  private static final String[] TAGS = {"broker", "featureName", "topic", "partition"};

  private final boolean isAlone;
  private final GaugeSet<MetricName> gauges = new GaugeSet<>(YammerBeans::addGauge, REGISTRY::removeMetric);
  private final Map<String, Long> recordedEvents = new HashMap<>();

  YammerBeans(boolean isAlone) {
    this.isAlone = isAlone;
  }

  static void addClusterId(String clusterId) {
    addGauge(plainName(SERVER, "ControllerServer", "ClusterId"), () -> clusterId);
  }

  void show(Samples samples) {
    setControllerGauges(samples);
    if (isAlone) setMetadataGauges(samples); // a broker has its own
    gauges.removeOthers();
    markElections(samples, "UncleanLeaderElectionsPerSec");
    markElections(samples, "ElectionFromEligibleLeaderReplicasPerSec");
    recordEvents(samples, "EventQueueTimeMs");
    recordEvents(samples, "EventQueueProcessingTimeMs");
  }

  private void setControllerGauges(Samples samples) {
    set(samples, CONTROLLER, "KafkaController", Double::intValue, "ActiveBrokerCount", "ActiveControllerCount",
        "BrokerRegistrationState", "ControlledShutdownBrokerCount", "FencedBrokerCount", "GlobalPartitionCount",
        "GlobalTopicCount", "IgnoredStaticVoters", "MetadataErrorCount", "OfflinePartitionsCount",
        "PreferredReplicaImbalanceCount", "TimeSinceLastHeartbeatReceivedMs");
    set(samples, CONTROLLER, "KafkaController", Double::longValue, "EventQueueOperationsStartedCount",
        "EventQueueOperationsTimedOutCount", "LastAppliedRecordLagMs", "LastAppliedRecordOffset",
        "LastAppliedRecordTimestamp", "LastCommittedRecordOffset", "NewActiveControllersCount",
        "TimedOutBrokerHeartbeatCount");
    set(samples, CONTROLLER, "ControllerEventManager", Double::doubleValue, "AvgIdleRatio");
  }

  private void setMetadataGauges(Samples samples) {
    set(samples, SERVER, "MetadataLoader", Double::intValue, "CurrentControllerId", "CurrentMetadataVersion");
    set(samples, SERVER, "MetadataLoader", Double::shortValue, "FinalizedLevel");
    set(samples, SERVER, "MetadataLoader", Double::doubleValue, "AvgIdleRatio");
    set(samples, SERVER, "SnapshotEmitter", Double::longValue, "LatestSnapshotGeneratedBytes");
    set(samples, "kafka.log", "Log", Double::longValue, "LogEndOffset", "LogStartOffset");
  }

  private void set(Samples samples, String group, String type, Function<Double, Object> convert, String... names) {
    for (String name : names) {
      for (Sample sample : samples.named(group, type, name)) {
        LinkedHashMap<String, String> tags = new LinkedHashMap<>();
        for (String tag : TAGS) {
          if (sample.labels.containsKey(tag)) tags.put(tag, sample.labels.get(tag));
        }
        gauges.set(KafkaYammerMetrics.getMetricName(group, type, name, tags), convert.apply(sample.value));
      }
    }
  }

  // Meters and histograms are never removed. Their counts stay true while the controller is stuck, and a new meter
  // would report all earlier elections as recent ones. The registry returns the existing metric for a known name.
  private static void markElections(Samples samples, String name) {
    Meter meter = REGISTRY.newMeter(plainName(CONTROLLER, "ControllerStats", name), "elections", TimeUnit.SECONDS);
    for (Sample total : samples.named(CONTROLLER, "ControllerStats", name)) {
      meter.mark(Math.max(0, total.value.longValue() - meter.count()));
    }
  }

  // Yammer's histogram takes only single values. So it gets each new event, as it does from Kafka's controller.
  private void recordEvents(Samples samples, String name) {
    Histogram histogram = REGISTRY.newHistogram(plainName(CONTROLLER, "ControllerEventManager", name), true);
    for (Sample total : samples.named(CONTROLLER, "ControllerEventManager", name, "events_total")) {
      long ms = Long.parseLong(total.labels.get("ms"));
      for (long count = recordedEvents.getOrDefault(name + ms, 0L); count < total.value; count++) histogram.update(ms);
      recordedEvents.put(name + ms, total.value.longValue());
    }
  }

  private static MetricName plainName(String group, String type, String name) {
    return KafkaYammerMetrics.getMetricName(group, type, name, new LinkedHashMap<>());
  }

  private static void addGauge(MetricName name, Supplier<Object> source) {
    REGISTRY.newGauge(name, new Gauge<Object>() {
      @Override
      public Object value() {
        return source.get();
      }
    });
  }
}
