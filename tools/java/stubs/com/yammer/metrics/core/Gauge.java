package com.yammer.metrics.core;

public abstract class Gauge<T> {
  public abstract T value();
}
