// The part of Kafka's logging library that Hayward calls.
package org.slf4j;

public interface Logger {
  void info(String message);
  void warn(String message);
  void error(String message);
  void error(String message, Throwable cause);
}
