package org.apache.kafka.server.metrics;

import com.yammer.metrics.core.MetricName;
import com.yammer.metrics.core.MetricsRegistry;
import java.util.LinkedHashMap;
import java.util.Map;

public class KafkaYammerMetrics {
  public static final KafkaYammerMetrics INSTANCE = null;

  public static native MetricsRegistry defaultRegistry();

  public static native MetricName getMetricName(
      String group, String type, String name, LinkedHashMap<String, String> tags);

  public native void configure(Map<String, ?> settings);
}
