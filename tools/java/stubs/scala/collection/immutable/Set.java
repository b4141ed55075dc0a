// The type of KafkaConfig.processRoles().
package scala.collection.immutable;

public interface Set<T> {}
