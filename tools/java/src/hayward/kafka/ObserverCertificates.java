// Renews the TLS stores with which the broker fetches the metadata.
//
// Kafka never renews those of a Raft client. Under Java, a single node has no Raft connection, so it needs no restart
// for a new certificate. But an observer cannot simply follow the dynamic configs, because the correction of a wrong
// one must still reach it. So only while its handshakes fail, it tries the dynamic and the static settings in turn.
package hayward.kafka;

import static hayward.kafka.KafkaClasses.call;
import static hayward.kafka.KafkaClasses.field;

import java.util.Timer;
import java.util.TimerTask;

final class ObserverCertificates extends TimerTask {
  private static final long INTERVAL_MS = 1000;

  private final Object shared;
  private final Object channels;
  private final Object prefix; // null: the listener has nothing to renew
  private final Object staticSettings;
  private boolean usesDynamic;
  private double failures;

  // Call this before the broker starts. `shared` is Kafka's SharedServer.
  ObserverCertificates(Object shared) throws Exception {
    this.shared = shared;
    Object client = field(field(field(call(shared, "raftManager"), "netChannel"), "requestThread"), "networkClient");
    channels = field(field(client, "selector"), "channelBuilder");
    boolean isSecure = Class.forName("org.apache.kafka.common.network.ListenerReconfigurable").isInstance(channels);
    prefix = isSecure ? call(call(channels, "listenerName"), "configPrefix") : null;
    staticSettings = isSecure ? currentSettings() : null;
  }

  void watch() {
    if (prefix != null) new Timer("hayward-certificates", true).schedule(this, INTERVAL_MS, INTERVAL_MS);
  }

  @Override
  public void run() {
    try {
      double before = failures;
      // With TLS 1.3, a client learns of the refusal only after its handshake, which Kafka counts under the second
      // name.
      failures = count("failed-authentication-total") + count("failed-reauthentication-total");
      if (failures <= before) return;
      usesDynamic = !usesDynamic;
      call(channels, "reconfigure", usesDynamic ? currentSettings() : staticSettings);
    } catch (Exception fault) {
      Kafka.LOG.warn("The broker goes on fetching the metadata with its old TLS stores: " + fault);
    }
  }

  private Object currentSettings() throws Exception {
    return call(call(shared, "brokerConfig"), "valuesWithPrefixOverride", prefix);
  }

  // The metrics are gone when the broker has stopped.
  private double count(String name) throws Exception {
    Object metrics = call(shared, "metrics");
    Object metric =
        metrics == null ? null : call(metrics, "metric", call(metrics, "metricName", name, "raft-channel-metrics"));
    return metric == null ? 0 : (Double) call(metric, "metricValue");
  }
}
