package com.yammer.metrics.core;

public class Meter {
  public native long count();

  public native void mark(long events);
}
