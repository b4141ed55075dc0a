// The methods that CombinedServer overrides. It checks at each start that the real class has them.
package kafka.server;

import java.util.List;
import java.util.Map;
import scala.collection.immutable.Set;

public class KafkaConfig {
  public KafkaConfig(Map<?, ?> props, boolean doLog) {}
  public native Set<?> processRoles();
  public native int nodeId();
  public native String metadataLogDir();
  public native List<String> getList(String key);
}
