package org.apache.kafka.common.metrics;

public interface Measurable extends MetricValueProvider<Double> {
  double measure(MetricConfig config, long nowMs);
}
