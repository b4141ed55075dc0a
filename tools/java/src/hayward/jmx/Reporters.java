package hayward.jmx;

import java.lang.reflect.Method;
import java.util.Collections;
import java.util.Map;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

/** Starts the reporters of metrics in a JVM that has no Kafka server to do it. JMX is one of these reporters. */
final class Reporters {
  private Reporters() {}

  /** Returns the registry that the reporters watch. */
  static Metrics start(Object config, String clusterId) throws ReflectiveOperationException {
    Class<?> configClass = Class.forName("kafka.server.KafkaConfig");
    @SuppressWarnings("unchecked")
    Map<String, ?> settings = (Map<String, ?>) configClass.getMethod("originals").invoke(config);
    startYammerReporters(settings);

    Object nodeId = configClass.getMethod("nodeId").invoke(config);
    Class<?> time = Class.forName("org.apache.kafka.common.utils.Time");
    Object metrics = Class.forName("kafka.server.Server")
                         .getMethod("initializeMetrics", configClass, time, String.class)
                         .invoke(null, config, time.getField("SYSTEM").get(null), clusterId);
    initialize(configClass.getMethod("dynamicConfig").invoke(config));
    // This constructor starts the classes of metric.reporters.
    Class.forName("kafka.server.DynamicMetricsReporters")
        .getConstructor(int.class, configClass, Metrics.class, String.class)
        .newInstance(nodeId, config, metrics, clusterId);
    appInfoParser()
        .getMethod("registerAppInfo", String.class, String.class, Metrics.class, long.class)
        .invoke(null, "kafka.server", nodeId.toString(), metrics, System.currentTimeMillis());
    Runtime.getRuntime().addShutdownHook(new Thread(((Metrics) metrics)::close, "hayward-close-reporters"));
    return (Metrics) metrics;
  }

  static String kafkaVersion() throws ReflectiveOperationException {
    return (String) appInfoParser().getMethod("getVersion").invoke(null);
  }

  // Starts the classes of kafka.metrics.reporters, and applies metrics.jmx.include and metrics.jmx.exclude.
  private static void startYammerReporters(Map<String, ?> settings) throws ReflectiveOperationException {
    Class<?> properties = Class.forName("kafka.utils.VerifiableProperties");
    Class.forName("kafka.metrics.KafkaMetricsReporter")
        .getMethod("startReporters", properties)
        .invoke(null, properties.getMethod("apply", Map.class).invoke(null, settings));
    KafkaYammerMetrics.INSTANCE.configure(settings);
  }

  // All parameters are optional, and their number depends on the release.
  private static void initialize(Object dynamicConfig) throws ReflectiveOperationException {
    Object none = Class.forName("scala.Option").getMethod("empty").invoke(null);
    for (Method method : dynamicConfig.getClass().getMethods()) {
      if (!method.getName().equals("initialize")) continue;
      method.invoke(dynamicConfig, Collections.nCopies(method.getParameterCount(), none).toArray());
    }
  }

  private static Class<?> appInfoParser() throws ClassNotFoundException {
    try {
      return Class.forName("org.apache.kafka.common.utils.internals.AppInfoParser");
    } catch (ClassNotFoundException beforeKafka44) {
      return Class.forName("org.apache.kafka.common.utils.AppInfoParser");
    }
  }
}
