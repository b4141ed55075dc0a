package org.apache.kafka.common.metrics;

public interface MetricValueProvider<T> {}
