// The application of ../__init__.py with Apache Kafka's own clients, from 2.8 on.

import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.*;

public final class Application {
  private static final Map<String, Object> CONNECTION = new HashMap<>();
  private static final Duration SECOND = Duration.ofSeconds(1);
  // As in librdkafka. On a busy machine, the restart of a whole cluster can outlast Java's defaults.
  private static final int PATIENCE_MS = 300_000;

  private interface Part {
    void run() throws Exception;
  }

  public static void main(String[] arguments) throws IOException {
    CONNECTION.put("bootstrap.servers", arguments[0]);
    if (arguments.length > 2) {
      CONNECTION.putAll(
          Map.of("security.protocol", "SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", arguments[2]));
    }
    keepRunning("consumer", () -> consume(arguments[1]));
    keepRunning("copy", () -> copy(arguments[1]));
    var input = new BufferedReader(new InputStreamReader(System.in));
    keepRunning("producer", () -> produce(input));
  }

  private static void keepRunning(String name, Part part) {
    Runnable loop = () -> {
      while (true) {
        try {
          part.run();
        } catch (Exception error) {
          print("error", name, describe(error));
        }
        LockSupport.parkNanos(SECOND.toNanos());
      }
    };
    new Thread(loop, name).start();
  }

  private static void print(Object... words) {
    var line = new StringJoiner(" ");
    for (Object word : words) line.add(word.toString());
    System.out.println(line);
  }

  private static String describe(Throwable error) {
    return error.toString().replace('\n', ' ') + (error.getCause() == null ? "" : ": " + describe(error.getCause()));
  }

  private static Producer<String, String> newProducer(Map<String, Object> more) {
    var settings = new HashMap<>(CONNECTION);
    settings.putAll(Map.of("enable.idempotence", true, "acks", "all"));
    settings.putAll(more);
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  private static Consumer<String, String> newConsumer(String group, boolean commitsAutomatically) {
    var settings = new HashMap<>(CONNECTION);
    settings.putAll(Map.of("group.id", group, "isolation.level", "read_committed", "auto.offset.reset", "earliest",
        "allow.auto.create.topics", false, "enable.auto.commit", commitsAutomatically));
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  // The errors that KafkaProducer.send() documents as fatal, and the plain KafkaException of its error state.
  private static boolean isFatal(Exception error) {
    return error instanceof AuthorizationException || error instanceof UnsupportedVersionException
        || error instanceof OutOfOrderSequenceException || !(error instanceof ApiException);
  }

  private static void produce(BufferedReader input) throws Exception {
    var fatal = new AtomicReference<Exception>();
    try (var producer = newProducer(Map.of("max.block.ms", PATIENCE_MS, "delivery.timeout.ms", PATIENCE_MS))) {
      while (fatal.get() == null) {
        String line = input.readLine();
        if (line == null) System.exit(0);
        String[] words = line.split(" ");
        Callback report = (written, error) -> {
          if (error == null) print("acked", words[0], words[1], written.offset(), words[2]);
          else print("failed", line, describe(error));
          if (error != null && isFatal(error)) fatal.set(error);
        };
        try {
          producer.send(new ProducerRecord<>(words[0], Integer.valueOf(words[1]), null, words[2]), report);
        } catch (KafkaException | IllegalStateException error) {
          report.onCompletion(null, error);
        }
      }
      throw fatal.get();
    }
  }

  private static void consume(String name) {
    try (var consumer = newConsumer(name, true)) {
      consumer.subscribe(List.of("wide", "copy-" + name));
      while (true) {
        try {
          for (var read : consumer.poll(SECOND))
            print("read", read.topic(), read.partition(), read.offset(), read.value());
        } catch (RetriableException error) {
          System.err.println("The consumer goes on after " + describe(error));
        }
      }
    }
  }

  // Only poll() changes the assignment, and all its records are committed before the next poll().
  private static void copy(String name) throws Exception {
    var producer = newProducer(Map.of("transactional.id", name + "-copy"));
    try (AutoCloseable closer = () -> producer.close(Duration.ZERO)) {
      producer.initTransactions();
      try (var consumer = newConsumer(name + "-copy", false)) {
        consumer.subscribe(List.of("ledger"));
        for (int count = 1;; count++) {
          var records = consumer.poll(SECOND);
          while (records.isEmpty()) records = consumer.poll(SECOND);
          if (count % 5 == 0) {
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("copy-" + name, records.iterator().next().partition(), null, "aborted"))
                .get();
            producer.abortTransaction();
            print("aborted");
          }
          producer.beginTransaction();
          var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
          for (var read : records) {
            producer.send(new ProducerRecord<>("copy-" + name, read.partition(), null, read.value()));
            offsets.put(new TopicPartition(read.topic(), read.partition()), new OffsetAndMetadata(read.offset() + 1));
          }
          producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
          producer.commitTransaction();
          Thread.sleep(SECOND.toMillis());
        }
      }
    }
  }
}
