package hayward.jmx;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Gauges that are registered only while they have a value. Some belong to a broker, and others only to the leader. Any
 * thread can read a gauge without a lock, even after its removal. N is the registry's type for names.
 */
final class GaugeSet<N> {
  private final BiConsumer<N, Supplier<Object>> register;
  private final Consumer<N> unregister;
  private final Map<N, AtomicReference<Object>> values = new HashMap<>();
  private final Set<N> renewed = new HashSet<>();

  GaugeSet(BiConsumer<N, Supplier<Object>> register, Consumer<N> unregister) {
    this.register = register;
    this.unregister = unregister;
  }

  void set(N name, Object value) {
    renewed.add(name);
    AtomicReference<Object> shown = values.computeIfAbsent(name, key -> new AtomicReference<>());
    if (shown.getAndSet(value) == null) register.accept(name, shown::get);
  }

  /** Removes the gauges that were not set since the last call. */
  void removeOthers() {
    for (N name : values.keySet()) {
      if (!renewed.contains(name)) unregister.accept(name);
    }
    values.keySet().retainAll(renewed);
    renewed.clear();
  }
}
