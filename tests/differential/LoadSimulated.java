// Gives the log of a simulated cluster to Kafka's metadata loader, and compares the result with each snapshot that the
// simulated controllers have written (see test_simulated_logs.py). The arguments are folders from `hayward-sim --save`.
// This file must compile with Kafka 4.0 and 4.4, so it avoids the classes that have moved.
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.common.metadata.RemoveUserScramCredentialRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.*;
import org.apache.kafka.image.loader.MetadataBatchLoader;
import org.apache.kafka.image.writer.*;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.*;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.fault.FaultHandler;

public class LoadSimulated {
    static final LeaderAndEpoch LEADER = new LeaderAndEpoch(OptionalInt.of(1), 1);

    // A control batch has no records here.
    record Read(long base, long end, List<ApiMessageAndVersion> records) {}

    MetadataImage image = MetadataImage.EMPTY;
    final MetadataBatchLoader loader;

    LoadSimulated() throws Exception {
        var constructor = MetadataBatchLoader.class.getConstructors()[0];
        Class<?>[] types = constructor.getParameterTypes();
        FaultHandler faults = (message, cause) -> { throw new AssertionError(message, cause); };
        MetadataBatchLoader.MetadataUpdater updater = (delta, next, manifest) -> image = next;
        var arguments = new ArrayList<Object>(List.of(types[0].getConstructor().newInstance(), Time.SYSTEM, faults, updater));
        if (types.length > arguments.size()) {  // decides which configs are supported
            arguments.add(Proxy.newProxyInstance(types[4].getClassLoader(), new Class<?>[] {types[4]}, (proxy, method, given) -> true));
        }
        loader = (MetadataBatchLoader) constructor.newInstance(arguments.toArray());
        loader.resetToImage(image);
    }

    // If one delta removes the last user of a SCRAM mechanism and adds another, Kafka's ScramDelta can lose the new user.
    // So each removal gets a delta of its own.
    void load(Read batch) {
        if (batch.records.stream().noneMatch(record -> record.message() instanceof RemoveUserScramCredentialRecord)) {
            loadWhole(batch);
            return;
        }
        publish();
        for (int i = 0; i < batch.records.size(); i++) {
            loadWhole(new Read(batch.base + i, batch.base + i + 1, batch.records.subList(i, i + 1)));
            publish();
        }
    }

    void loadWhole(Read batch) {
        if (!batch.records.isEmpty()) loader.loadBatch(Batch.data(batch.base, 1, 0, 0, batch.records), LEADER);
    }

    void publish() {
        loader.maybeFlushBatches(LEADER, true);
    }

    // The records of the snapshot that Kafka would write now.
    Set<String> state() {
        publish();
        RecordListWriter writer = new RecordListWriter();
        image.write(writer, new ImageWriterOptions.Builder(image).build());
        Set<String> records = new TreeSet<>();
        for (var record : writer.records()) records.add(record.message().toString());
        return records;
    }

    static int signedVarint(ByteBuffer bytes) {
        return (int) new ByteBufferAccessor(bytes).readVarlong();
    }

    static List<Read> batches(Path file) throws Exception {
        List<Read> batches = new ArrayList<>();
        for (ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)); bytes.hasRemaining(); ) {
            int at = bytes.position(), count = bytes.getInt(at + 57);
            boolean isControl = (bytes.getShort(at + 21) & 0x20) != 0;
            List<ApiMessageAndVersion> records = new ArrayList<>();
            bytes.position(at + 61);
            while (!isControl && records.size() < count) {
                int next = signedVarint(bytes) + bytes.position();
                bytes.get();  // the attributes
                for (int field = 0; field < 3; field++) signedVarint(bytes);  // the time, the offset, and a null key
                int size = signedVarint(bytes);
                records.add(MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(bytes.slice(bytes.position(), size)), size));
                bytes.position(next);
            }
            batches.add(new Read(bytes.getLong(at), bytes.getLong(at) + count, records));
            bytes.position(at + 12 + bytes.getInt(at + 8));
        }
        return batches;
    }

    // Returns the number of compared snapshots.
    static int compare(Path folder) throws Exception {
        LoadSimulated fromLog = new LoadSimulated();
        Random random = new Random(1);
        int compared = 0;
        for (Read batch : batches(folder.resolve("log"))) {
            fromLog.load(batch);
            if (random.nextInt(8) == 0) fromLog.publish();  // a broker often gets several batches at once
            Path snapshot = folder.resolve(batch.end + ".checkpoint");
            if (!Files.exists(snapshot)) continue;
            LoadSimulated fromSnapshot = new LoadSimulated();
            for (Read part : batches(snapshot)) fromSnapshot.load(part);
            Set<String> log = fromLog.state(), written = fromSnapshot.state();
            for (String record : log) if (!written.contains(record)) System.out.println(snapshot + " lacks " + record);
            for (String record : written) if (!log.contains(record)) System.out.println(snapshot + " also has " + record);
            compared++;
        }
        return compared;
    }

    public static void main(String[] folders) throws Exception {
        int compared = 0;
        for (String folder : folders) compared += compare(Path.of(folder));
        System.out.println(compared);
    }
}
