// Says why Hayward cannot run beside this Kafka. The node then runs plain Java.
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
