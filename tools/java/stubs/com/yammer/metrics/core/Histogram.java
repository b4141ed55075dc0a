package com.yammer.metrics.core;

public class Histogram {
  public native void update(long value);
}
