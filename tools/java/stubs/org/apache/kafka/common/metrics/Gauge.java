package org.apache.kafka.common.metrics;

public interface Gauge<T> extends MetricValueProvider<T> {
  T value(MetricConfig config, long nowMs);
}
