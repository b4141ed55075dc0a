// Sends records at a fixed rate to all partitions of a topic in turn, with the producer's defaults, until
// it is killed. Prints a line for each record: "ack" or "failed", its number, when it was due (ms since 1970), and
// how long it took from then on (ms). So a blocked producer cannot hide a wait.
// Arguments: the bootstrap servers, the topic, the time between two records in ms, and acks.
// Further arguments of the form KEY=VALUE replace defaults.

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class PacedProducer {
  public static void main(String[] args) throws Exception {
    var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", args[0], "acks", args[3]));
    for (int i = 4; i < args.length; ++i) settings.put(args[i].split("=", 2)[0], args[i].split("=", 2)[1]);
    var producer = new KafkaProducer<String, String>(settings, new StringSerializer(), new StringSerializer());
    int partitions = producer.partitionsFor(args[1]).size();
    long begun = System.currentTimeMillis(), interval = Long.parseLong(args[2]);
    for (int number = 0;; ++number) {
      long due = begun + number * interval;
      Thread.sleep(Math.max(0, due - System.currentTimeMillis()));
      String value = Integer.toString(number);
      producer.send(new ProducerRecord<>(args[1], number % partitions, null, value),
          (written, error)
              -> System.out.println(
                  (error == null ? "ack " : "failed ") + value + " " + due + " " + (System.currentTimeMillis() - due)));
    }
  }
}
