package com.yammer.metrics.core;

import java.util.concurrent.TimeUnit;

public class MetricsRegistry {
  public native <T> Gauge<T> newGauge(MetricName name, Gauge<T> gauge);

  public native Histogram newHistogram(MetricName name, boolean prefersRecent);

  public native Meter newMeter(MetricName name, String eventType, TimeUnit unit);

  public native void removeMetric(MetricName name);
}
