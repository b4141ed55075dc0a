// An operation of Harness.java: Kafka's consumer reads the committed records of all topics.

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

public final class ReadTopics {
    private ReadTopics() { }

    // {config{}, first} -> {partitions: [{topic, partition, end, offsets[], values[]}]}. The topics whose names begin
    // with `first` are read before the others. Of an internal topic, only the end offsets are read.
    static void read(JsonNode request, ObjectNode answer) {
        Map<String, Object> config = new HashMap<>(Map.of("isolation.level", "read_committed",
            "auto.offset.reset", "none", "max.poll.records", 100_000, "fetch.max.wait.ms", 20));
        request.get("config").fields().forEachRemaining(field -> config.put(field.getKey(), field.getValue().asText()));
        ArrayNode results = answer.putArray("partitions");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> first = new ArrayList<>();
            List<TopicPartition> others = new ArrayList<>();
            consumer.listTopics().forEach((topic, partitions) -> partitions.forEach(each ->
                (topic.startsWith(request.get("first").asText()) ? first : others)
                    .add(new TopicPartition(topic, each.partition()))));
            readToEnd(consumer, first, results);
            readToEnd(consumer, others, results);
        }
    }

    private static void readToEnd(KafkaConsumer<String, String> consumer, List<TopicPartition> partitions,
                                  ArrayNode results) {
        Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
        Map<TopicPartition, ObjectNode> logs = new HashMap<>();
        for (TopicPartition each : partitions) {
            ObjectNode log = results.addObject().put("topic", each.topic()).put("partition", each.partition());
            log.put("end", ends.get(each)).putArray("offsets");
            log.putArray("values");
            logs.put(each, log);
        }
        List<TopicPartition> unread = new ArrayList<>(partitions);
        unread.removeIf(each -> each.topic().startsWith("__") || ends.get(each) == 0);
        consumer.assign(unread);
        unread.forEach(each -> consumer.seek(each, 0));
        while (!unread.isEmpty()) {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(50))) {
                TopicPartition place = new TopicPartition(record.topic(), record.partition());
                if (record.offset() < ends.get(place)) {
                    logs.get(place).withArray("offsets").add(record.offset());
                    logs.get(place).withArray("values").add(record.value());
                }
            }
            unread.removeIf(each -> consumer.position(each) >= ends.get(each));
        }
    }
}
