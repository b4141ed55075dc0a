package org.apache.kafka.common;

public class MetricName {
  public native String group();
}
