// Where the broker of a combined node asks for the leader.
//
// Under Java, it hears of each election from its own voter. An observer instead asks one of its bootstrap servers at
// random. These may all be gone, because a voter hardly needs them, and a dead machine among them costs seconds. So it
// mostly asks its own voter. The others stay, because a voter with an empty disk must learn that a broker has a log.
package hayward.kafka;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

final class BootstrapServers {
  private static final int WEIGHT_OF_OWN = 16;

  private final String own;
  private final boolean isLocal;

  // `own` is the host and port at which the other nodes reach this voter.
  BootstrapServers(String own) {
    this.own = own;
    isLocal = isOnThisMachine(own.substring(0, own.lastIndexOf(':')));
  }

  List<String> choose(List<String> given, List<String> voters) {
    List<String> servers = new ArrayList<>();
    for (String each : given.isEmpty() ? voters : given) servers.add(each.substring(each.indexOf('@') + 1));
    servers.remove(own);
    servers.addAll(Collections.nCopies(isLocal && !servers.isEmpty() ? WEIGHT_OF_OWN : 1, own));
    return servers;
  }

  // After the restart of a pod, its name can still have the old address, which is silent.
  private static boolean isOnThisMachine(String host) {
    try {
      InetAddress address = InetAddress.getByName(host);
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (IOException unknown) {
      return false;
    }
  }
}
