// Passes the broker's dynamic TLS settings on to its Raft client.
//
// Kafka renews the stores of all other connections to the controller. Under Java, a single node has no Raft connection,
// so it needs no restart for a new certificate. An observer would keep the old one until it is refused.
package hayward.kafka;

import static hayward.kafka.KafkaClasses.call;
import static hayward.kafka.KafkaClasses.field;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;

final class ObserverCertificates {
  private ObserverCertificates() {}

  static void follow(Object brokerConfig, Object raftManager) throws Exception {
    Object client = field(field(field(raftManager, "netChannel"), "requestThread"), "networkClient");
    Object channels = field(field(client, "selector"), "channelBuilder");
    Class<?> type = Class.forName("org.apache.kafka.common.network.ListenerReconfigurable");
    if (!type.isInstance(channels)) return;
    // An exception would make the broker drop a change of its configs that it accepts under Java.
    InvocationHandler lenient = (proxy, method, arguments) -> {
      if (method.getName().equals("validateReconfiguration")) return null;
      try {
        return method.invoke(channels, arguments);
      } catch (InvocationTargetException thrown) {
        Kafka.LOG.error("The broker goes on fetching the metadata with its old certificates", thrown.getCause());
        return null;
      }
    };
    call(brokerConfig, "addReconfigurable", Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, lenient));
  }
}
