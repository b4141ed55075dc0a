// Keeps the broker of a combined node from loading its partitions from outdated metadata (invariant B1).
//
// Kafka's broker loads them as soon as its MetadataLoader has reached the high watermark, and renames each replica that
// the metadata lacks to *-stray. But a Raft client takes the end of its own log for the high watermark, if that is
// lower. The broker's copy is short after a switch, a repair or a power cut, so any fetch could look like the last one.
// The loader therefore gets the quorum's true high watermark, which the voter of this node knows.
package hayward.kafka;

import static hayward.kafka.KafkaClasses.call;
import static hayward.kafka.KafkaClasses.field;
import static hayward.kafka.KafkaClasses.opened;

import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.OptionalLong;
import java.util.function.Supplier;

final class CatchUp {
  private CatchUp() {}

  // Call this before the broker starts. `committed` is empty until the voter has caught up.
  static void require(Object loader, Supplier<OptionalLong> committed) throws Exception {
    Field accessor = opened(loader, "highWaterMarkAccessor");
    Supplier<?> ofCopy = (Supplier<?>) accessor.get(loader);
    accessor.set(loader, (Supplier<OptionalLong>) () -> {
      OptionalLong own = (OptionalLong) ofCopy.get();
      OptionalLong least = committed.get();
      if (!own.isPresent() || !least.isPresent()) return OptionalLong.empty();
      return OptionalLong.of(Math.max(own.getAsLong(), least.getAsLong()));
    });

    // The loader already runs, and may have declared itself up to date. Only its own thread can safely take that back.
    // The broker's publishers enter the same queue later.
    Field catchingUp = opened(loader, "catchingUp");
    catchingUp.set(loader, true); // a fault would go unnoticed on the other thread
    Class<?> event = Class.forName("org.apache.kafka.queue.EventQueue$Event");
    Object takeBack = Proxy.newProxyInstance(event.getClassLoader(), new Class<?>[] {event}, (self, method, none) -> {
      if (method.getName().equals("run")) catchingUp.set(loader, true);
      return null;
    });
    call(field(loader, "eventQueue"), "append", takeBack);
  }
}
