// Runs several brokers in one JVM, which starts much faster than a JVM for each. When a broker runs, a client creates a
// topic there, writes a record and reads it, and this program prints "works: FILE".
// Arguments: the server.properties of the brokers. Settings of the client are there with the prefix "client.".

import java.io.FileReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;

public class ManyBrokers {
    public static void main(String[] files) {
        for (String file : files) new Thread(() -> run(file), file).start();
    }

    static void run(String file) {
        try (FileReader reader = new FileReader(file)) {
            Properties settings = new Properties();
            settings.load(reader);
            new KafkaRaftServer(KafkaConfig.fromProps(settings, false), Time.SYSTEM).startup();
            Map<String, Object> client = new HashMap<>();
            client.put("bootstrap.servers", settings.getProperty("listeners").split("://")[1]);
            settings.forEach((key, value) -> {
                if (key.toString().startsWith("client.")) client.put(key.toString().substring("client.".length()), value);
            });
            useTopic(client);
            System.out.println("works: " + file);
        } catch (Throwable e) {
            System.out.println("fails: " + file);
            e.printStackTrace(System.out);
        }
    }

    static void useTopic(Map<String, Object> client) throws Exception {
        try (Admin admin = Admin.create(client)) {
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
        } catch (ExecutionException e) {
            // After an election, the client repeats its request, which the old leader may have carried out.
            if (!(e.getCause() instanceof TopicExistsException)) throw e;
        }
        try (var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", "a record")).get();
        }
        try (var consumer = new KafkaConsumer<>(client, new StringDeserializer(), new StringDeserializer())) {
            TopicPartition partition = new TopicPartition("orders", 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            var records = consumer.poll(Duration.ofSeconds(60));
            if (!records.iterator().next().value().equals("a record")) throw new IllegalStateException("another record");
        }
    }
}
