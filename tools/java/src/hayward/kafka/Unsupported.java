// Says why Hayward cannot run beside this Kafka. The node then runs plain Java. A fault that may pass, such as one of
// a disk or a login, says nothing about Kafka's classes, so it must end the start instead.
package hayward.kafka;

final class Unsupported extends Exception {
  private static final long serialVersionUID = 1;

  Unsupported(String reason) {
    super(reason);
  }

  static Unsupported of(Throwable fault) {
    return fault instanceof Unsupported ? (Unsupported) fault : unexpected(fault.toString());
  }

  static Unsupported unexpected(String finding) {
    return new Unsupported("Kafka's classes are not as Hayward expects: " + finding);
  }
}
