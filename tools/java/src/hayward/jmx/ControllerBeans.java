package hayward.jmx;

/** Shows the controller's metrics as the MBeans that Kafka's controller has. */
public final class ControllerBeans {
  private ControllerBeans() {}

  public static ControllerBeans besideBroker(Object kafkaMetrics) throws ReflectiveOperationException {
    return new ControllerBeans();
  }

  public static ControllerBeans alone(Object kafkaConfig, String clusterId) throws ReflectiveOperationException {
    return new ControllerBeans();
  }

  public void update(String text) {}
}
