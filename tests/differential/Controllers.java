// Runs Kafka's unmodified controller, again and again, in one JVM (see hosted.py). Each line of the input is a request
// in JSON, and gets one line as its answer.
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.util.*;
import kafka.server.*;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.*;
import org.apache.kafka.image.writer.*;
import org.apache.kafka.metadata.MetadataRecordSerde;

public class Controllers {
    static final ObjectMapper MAPPER = new ObjectMapper();
    static final Map<String, KafkaRaftServer> RUNNING = new HashMap<>();

    public static void main(String[] args) throws Exception {
        PrintStream answers = new PrintStream(System.out, true, "UTF-8");
        System.setOut(System.err);
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = requests.readLine()) != null; ) {
            JsonNode request = MAPPER.readTree(line);
            ObjectNode answer = MAPPER.createObjectNode();
            String config = request.path("config").asText();
            try {
                switch (request.get("op").asText()) {
                    case "start" -> start(config);
                    case "stop" -> RUNNING.remove(config).shutdown();
                    case "publish" -> waitUntilPublished(RUNNING.get(config));
                    case "state" -> state(request.get("files"), answer.putArray("records"));
                    default -> answer.put("failure", "unknown op");
                }
            } catch (Throwable t) {
                answer.put("failure", Utils.stackTrace(t));
            }
            answers.println(MAPPER.writeValueAsString(answer));
        }
        Runtime.getRuntime().halt(0);
    }

    static void start(String config) throws Exception {
        KafkaRaftServer server = new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(config), false), Time.SYSTEM);
        server.startup();
        RUNNING.put(config, server);
    }

    // One thread gives the records to all publishers: the metadata cache, the authorizer, quotas, tokens and so on.
    static void waitUntilPublished(KafkaRaftServer server) throws Exception {
        var field = KafkaRaftServer.class.getDeclaredField("sharedServer");
        field.setAccessible(true);
        SharedServer shared = (SharedServer) field.get(server);
        long last = shared.raftManager().client().logEndOffset() - 1;
        while (shared.loader().lastAppliedOffset() < last) Thread.sleep(1);
        var drain = shared.loader().getClass().getDeclaredMethod("waitForAllEventsToBeHandled");
        drain.setAccessible(true);
        drain.invoke(shared.loader());
    }

    // The records of the snapshot that Kafka would write after it has read these log files.
    static void state(JsonNode files, ArrayNode records) throws Exception {
        MetadataImage image = MetadataImage.EMPTY;
        for (JsonNode file : files) {
            for (var batch : MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(Path.of(file.asText())))).batches()) {
                if (batch.isControlBatch()) continue;
                MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
                for (var record : batch) {
                    var message = MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(record.value()), record.valueSize()).message();
                    if (!message.getClass().getName().endsWith("TransactionRecord")) delta.replay(message);
                }
                image = delta.apply(MetadataProvenance.EMPTY);
            }
        }
        RecordListWriter writer = new RecordListWriter();
        image.write(writer, new ImageWriterOptions.Builder(image).build());
        for (var record : writer.records()) {
            Class<?> type = record.message().getClass();
            records.addObject().put("type", type.getSimpleName()).set("data", (JsonNode) Class.forName(type.getName() + "JsonConverter")
                .getMethod("write", type, short.class).invoke(null, record.message(), record.version()));
        }
    }
}
