// What the changed classes of Kafka need so that a ControllerServer only observes Hayward's log.

package hayward;

import java.util.OptionalInt;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import kafka.server.ControllerServer;
import kafka.server.KafkaConfig;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.server.ProcessRole;

public final class Observer {
    private static final long PATIENCE_SECONDS = 30;

    public static String logDirectory(KafkaConfig node) {
        return isController(node) ? Case.current.folderFor("observer", node.metadataLogDir()).toString() : node.metadataLogDir();
    }

    public static OptionalInt raftId(KafkaConfig node) {
        return isController(node) ? OptionalInt.empty() : OptionalInt.of(node.nodeId());
    }

    // Returns -1 unless the Hayward process with this id leads.
    public static int epochIfLeader(RaftClient<?> client, int nodeId) {
        LeaderAndEpoch leader = client.leaderAndEpoch();
        return leader.isLeader(nodeId) ? leader.epoch() : -1;
    }

    public static ControllerServer serverOf(QuorumController inside) {
        return Case.current.controllers.stream().map(controller -> controller.server)
            .filter(server -> server.controller() == inside).findFirst().orElseThrow();
    }

    // Waits until the observer has applied what Hayward has committed so far. Java's controller has a change before it
    // answers the request, and tests rely on this.
    public static void catchUp(ControllerServer server) throws InterruptedException {
        if (server.registrationChannelManager() == null) return;
        long last;
        try {
            last = Requests.highWatermark(server).join() - 1;
        } catch (CompletionException e) {
            System.err.println("The observer may be behind, because no leader answers: " + e.getCause());
            return;
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (server.sharedServer().loader().lastAppliedOffset() < last || server.quorumControllerMetrics().lastCommittedRecordOffset() < last) {
            if (System.nanoTime() > deadline) throw new IllegalStateException("The observer did not get offset " + last + " from Hayward.");
            Thread.sleep(2);
        }
    }

    private static boolean isController(KafkaConfig node) {
        return node.processRoles().contains(ProcessRole.ControllerRole);
    }
}
