package com.yammer.metrics.core;

public class MetricName {}
