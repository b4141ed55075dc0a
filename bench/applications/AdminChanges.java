// Creates ACLs with Java's admin client and its defaults, and reads each as soon as it is confirmed.
// Prints the mean time of a change with its read (ms), and the number of stale reads.
// Arguments: the bootstrap server, and the number of changes.

import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

public record AdminChanges(Admin admin) {
  public static void main(String[] args) throws ExecutionException, InterruptedException {
    int count = Integer.parseInt(args[1]);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
      var changes = new AdminChanges(admin);
      changes.countStaleReads("warm-", count);
      long begun = System.nanoTime();
      int stale = changes.countStaleReads("admin-", count);
      System.out.println((System.nanoTime() - begun) / 1e6 / count + " " + stale);
    }
  }

  private int countStaleReads(String prefix, int count) throws ExecutionException, InterruptedException {
    int stale = 0;
    for (int number = 0; number < count; number++) {
      var acl = new AclBinding(new ResourcePattern(ResourceType.TOPIC, prefix + number, PatternType.LITERAL),
          new AccessControlEntry("User:shop", "*", AclOperation.READ, AclPermissionType.ALLOW));
      admin.createAcls(List.of(acl)).all().get();
      if (admin.describeAcls(acl.toFilter()).values().get().isEmpty()) stale++;
    }
    return stale;
  }
}
