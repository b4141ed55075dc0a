package org.apache.kafka.common.metrics;

import java.util.Map;
import org.apache.kafka.common.MetricName;

public class Metrics {
  public native MetricName metricName(String name, String group);

  public native Map<MetricName, KafkaMetric> metrics();

  public native void addMetric(MetricName name, MetricValueProvider<?> provider);

  public native KafkaMetric removeMetric(MetricName name);

  public native void close();
}
