package hayward.jmx;

import hayward.jmx.Samples.Sample;
import java.util.ArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.MetricValueProvider;
import org.apache.kafka.common.metrics.Metrics;

/**
 * The MBeans about the quorum. Kafka keeps them in its own registry, where each metric is an attribute of its group.
 */
final class RaftBeans {
  private static final String RAFT = "raft-metrics";
  private static final String CHANNEL = "raft-channel-metrics";

  private final Metrics metrics;
  private final boolean isAlone;
  private final boolean hasIntegers; // before Kafka 4.3, or Confluent's 8.3, ids and offsets are doubles
  private final GaugeSet<MetricName> gauges;

  RaftBeans(Metrics metrics, boolean isAlone, String kafkaVersion) {
    this.metrics = metrics;
    this.isAlone = isAlone;
    hasIntegers = !kafkaVersion.matches("([37]|[48][.][012])[.].*");
    gauges = new GaugeSet<>((name, source) -> metrics.addMetric(name, provider(source)), metrics::removeMetric);
    // The broker's Raft client is an observer, but dashboards and probes expect the voter under this name.
    for (MetricName name : new ArrayList<>(metrics.metrics().keySet())) {
      if (name.group().equals(RAFT)) metrics.removeMetric(name);
    }
  }

  void show(Samples samples) {
    for (Sample role : samples.named("kafka.server", RAFT, "current-state")) {
      gauges.set(metrics.metricName("current-state", RAFT), role.labels.get("state"));
    }
    set(samples, RAFT, hasIntegers ? Double::intValue : Double::doubleValue, "current-epoch", "current-leader",
        "current-vote", "log-end-epoch", "number-unknown-voter-connections");
    set(samples, RAFT, Double::intValue, "number-of-observers", "number-of-voters", "uncommitted-voter-change");
    set(samples, RAFT, hasIntegers ? Double::longValue : Double::doubleValue, "high-watermark", "log-end-offset");
    set(samples, RAFT, Double::doubleValue, "append-records-rate", "commit-latency-avg", "commit-latency-max",
        "election-latency-avg", "election-latency-max", "fetch-records-rate", "poll-idle-ratio-avg");
    if (isAlone) {
      set(samples, CHANNEL, Double::doubleValue, "connection-close-total", "connection-count",
          "connection-creation-total", "incoming-byte-total", "network-io-total", "outgoing-byte-total",
          "request-total", "response-total");
    }
    gauges.removeOthers();
  }

  private void set(Samples samples, String group, Function<Double, Object> convert, String... names) {
    for (String name : names) {
      for (Sample sample : samples.named("kafka.server", group.replace("-", ""), name)) {
        gauges.set(metrics.metricName(name, group), convert.apply(sample.value));
      }
    }
  }

  private static MetricValueProvider<?> provider(Supplier<Object> source) {
    Measurable measurable = (config, nowMs) -> (Double) source.get();
    Gauge<Object> gauge = (config, nowMs) -> source.get();
    return source.get() instanceof Double ? measurable : gauge;
  }
}
