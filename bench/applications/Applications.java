// Runs a producer, a consumer in a group, and a transactional producer, all with their defaults, until it is killed.
// Prints a line for each finished operation: the client, the number of the operation, when it was due (ms since 1970),
// how long it took from then on (ms), and its partition. The consumer counts from when a record was due to be sent.
// Arguments: the bootstrap servers, the topic of the producers, and that of the consumer.

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public record Applications(String bootstrap, String topic, String feed) {
  private static final int RECORD_EVERY_MS = 50;
  private static final int FEED_EVERY_MS = 250;
  private static final int TRANSACTION_EVERY_MS = 1000;

  public static void main(String[] args) {
    var applications = new Applications(args[0], args[1], args[2]);
    start(() -> applications.produce("producer", applications.topic, RECORD_EVERY_MS));
    start(() -> applications.produce("feeder", applications.feed, FEED_EVERY_MS));
    start(applications::consume);
    start(applications::transact);
  }

  private static void start(Callable<Void> client) {
    new Thread(() -> {
      try {
        client.call();
      } catch (Exception error) {
        fail(error);
      }
    }).start();
  }

  private static void fail(Exception error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  private static void report(String client, String number, long due, int partition) {
    System.out.println(client + " " + number + " " + due + " " + (System.currentTimeMillis() - due) + " " + partition);
  }

  private static long nextMultiple(long ms) {
    return (System.currentTimeMillis() / ms + 1) * ms;
  }

  private static void sleepUntil(long due) throws InterruptedException {
    Thread.sleep(Math.max(0, due - System.currentTimeMillis()));
  }

  private Map<String, Object> settings(Map<String, String> own) {
    var settings = new HashMap<String, Object>(own);
    settings.put("bootstrap.servers", bootstrap);
    return settings;
  }

  private KafkaProducer<String, String> producer(Map<String, String> own) {
    return new KafkaProducer<>(settings(own), new StringSerializer(), new StringSerializer());
  }

  // Every partition gets a record first, because brokers treat an empty one differently.
  private Void produce(String client, String to, long intervalMs) throws Exception {
    var producer = producer(Map.of());
    int partitions = producer.partitionsFor(to).size();
    for (int partition = 0; partition < partitions; ++partition)
      producer.send(new ProducerRecord<>(to, partition, null, ""));
    producer.flush();
    var chance = new Random(1);
    long begun = nextMultiple(intervalMs);
    for (int number = 0;; ++number) {
      long due = begun + number * intervalMs;
      sleepUntil(due);
      var record = new ProducerRecord<>(to, chance.nextInt(partitions), due, Integer.toString(number), "");
      producer.send(record, (written, error) -> {
        if (error != null) fail(error);
        report(client, record.key(), due, record.partition());
      });
    }
  }

  private Void consume() {
    var own = Map.of("group.id", "readers", "auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings(own), new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(feed));
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        if (record.key() != null) report("consumer", record.key(), record.timestamp(), record.partition());
      }
    }
  }

  // Transactions follow each other, so a late one does not count against the next.
  private Void transact() throws Exception {
    var producer = producer(Map.of("transactional.id", "writer"));
    int partitions = producer.partitionsFor(topic).size();
    producer.initTransactions();
    var chance = new Random(2);
    for (int number = 0;; ++number) {
      long due = nextMultiple(TRANSACTION_EVERY_MS);
      sleepUntil(due);
      int partition = chance.nextInt(partitions);
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, partition, null, ""));
      producer.commitTransaction();
      report("transactions", Integer.toString(number), due, partition);
    }
  }
}
