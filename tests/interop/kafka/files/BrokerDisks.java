// Writes and loads log directories with the LogManager of a broker, for test_list_replicas.py. Each line on stdin is a
// request, and each line on stdout is its answer. This class is not in tests/harness/java, because those must also compile
// with older releases, which have another LogManager.

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.nio.ByteBuffer;
import java.util.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache;
import org.apache.kafka.storage.internals.log.*;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

public class BrokerDisks {
    static final ObjectMapper MAPPER = new ObjectMapper();
    static final long NEVER = 3_600_000;

    public static void main(String[] args) throws Exception {
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = requests.readLine()) != null; ) {
            Object answer;
            try {
                answer = startAndStop(MAPPER.readTree(line));
            } catch (Exception e) {
                answer = Map.of("failure", e.toString());
            }
            System.out.println(MAPPER.writeValueAsString(answer));
        }
        System.exit(0);
    }

    // {directory, tiered, write: {TOPIC: [step]}} -> {TOPIC: {start, end, epoch, batch_epoch}}
    static Object startAndStop(JsonNode request) throws Exception {
        File directory = new File(request.get("directory").asText());
        LogConfig config = new LogConfig(Map.of("segment.index.bytes", 1024, "index.interval.bytes", 150, "retention.ms", -1,
            "file.delete.delay.ms", NEVER, "remote.storage.enable", request.get("tiered").asBoolean()));
        KafkaScheduler scheduler = new KafkaScheduler(1);
        scheduler.startup();
        LogDirFailureChannel failures = new LogDirFailureChannel(1);
        LogManager manager = new LogManager(List.of(directory), List.of(), resource -> new Properties(), config,
            new CleanerConfig(false), 1, NEVER, NEVER, NEVER, NEVER, 60_000, new ProducerStateManagerConfig(60_000, false),
            (int) NEVER, scheduler, new BrokerTopicStats(), failures, Time.SYSTEM, true, NEVER, null);
        try {
            manager.startup(Set.of());
            if (failures.hasOfflineLogDir(directory.getAbsolutePath())) throw new IOException("the directory is offline");
            // After `hayward recover`, the metadata names the directory in which a replica was listed.
            Uuid listedIn = manager.directoryId(directory.getAbsolutePath()).orElseThrow();
            manager.recoverAbandonedFutureLogs(1, (topic, partition, broker) -> listedIn);
            for (var topic : request.get("write").properties()) {
                UnifiedLog log = manager.getOrCreateLog(new TopicPartition(topic.getKey(), 0), Optional.of(Uuid.randomUuid()));
                for (JsonNode step : topic.getValue()) carryOut(step, log);
            }
            Map<String, Object> logs = new HashMap<>();
            for (UnifiedLog log : manager.allLogs())
                logs.put(log.topicPartition().topic(), Map.of("start", log.logStartOffset(), "end", log.logEndOffset(),
                    "epoch", log.latestEpoch().orElse(-1), "batch_epoch", epochOfLastBatch(log)));
            return logs;
        } finally {
            scheduler.shutdown();
            manager.shutdown();
        }
    }

    static void carryOut(JsonNode step, UnifiedLog log) throws IOException {
        int epoch = step.path("epoch").asInt();
        switch (step.get("do").asText()) {
            case "append" -> log.appendAsFollower(batch(step, log.logEndOffset() + step.path("skip").asInt()), epoch);
            case "lead" -> log.assignEpochStartOffset(epoch, log.logEndOffset());
            case "roll" -> {
                if (log.activeSegment().size() > 0) log.roll();
            }
            case "delete" -> {
                log.updateHighWatermark(log.logEndOffset());
                long start = log.logEndOffset() * step.get("percent").asInt() / 100;
                log.maybeIncrementLogStartOffset(start, LogStartOffsetIncrementReason.ClientRecordDeletion);
                log.deleteOldSegments();
            }
            // A new follower of a tiered topic gets only the epochs of the records that are in remote storage.
            case "follow-tiered" -> {
                log.truncateFullyAndStartAt(step.get("end").asLong(), Optional.of(0L));
                LeaderEpochFileCache epochs = log.leaderEpochCache();
                for (int i = 0; i <= epoch; i++) epochs.assign(i, 10L * i);
            }
            default -> throw new IllegalArgumentException(step.toString());
        }
    }

    static MemoryRecords batch(JsonNode step, long offset) {
        byte magic = (byte) step.path("magic").asInt(2);
        Compression compression = step.path("gzip").asBoolean() ? Compression.gzip().build() : Compression.NONE;
        MemoryRecordsBuilder builder = MemoryRecords.builder(ByteBuffer.allocate(1024), magic, compression,
            TimestampType.CREATE_TIME, offset, -1L, -1L, (short) -1, -1, false, step.get("epoch").asInt());
        for (int i = 0; i < step.get("records").asInt(); i++) builder.append(1L, null, "a value of some length".getBytes());
        return builder.build();
    }

    static int epochOfLastBatch(UnifiedLog log) {
        int epoch = -1;
        for (LogSegment segment : log.logSegments()) {
            try {
                for (RecordBatch batch : segment.log().batches()) epoch = batch.partitionLeaderEpoch();
            } catch (CorruptRecordException e) {
                // The broker has not checked this segment, and the later ones are still there.
            }
        }
        return epoch;
    }
}
