// Writes changed copies of a few classes of Kafka into the folder that is its argument. This folder comes first in the
// class path of the tests. No class of a jar with tests is changed.
//
// Both test kits of Kafka build a ControllerServer. It stays, but only as an observer of Hayward's log, with no node id and
// no open port. So tests can still read its metadata cache and its authorizer, and only Hayward can answer a request.

package hayward;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.NotFoundException;
import javassist.expr.ExprEditor;
import javassist.expr.MethodCall;

public class Patches {
    private static final List<CtClass> CHANGED = new ArrayList<>();

    public static void main(String[] arguments) throws Exception {
        changeControllerServer();
        changeRaftClient();
        changeQuorumController();
        changeHelpers();
        for (CtClass changed : CHANGED) changed.writeFile(arguments[0]);
    }

    private static void changeControllerServer() throws Exception {
        CtClass server = open("kafka.server.ControllerServer");
        replaceCalls(server, Map.of(
            "SharedServer.startForController", "hayward.Controller.start(this); $proceed($$);",
            "SocketServer.enableRequestProcessing", "$_ = java.util.concurrent.CompletableFuture.completedFuture(null);",
            "ControllerRegistrationManager.start", "",
            "ControllerServer.raftManager", "$_ = $0.sharedServer().raftManager();"));
        server.getDeclaredMethod("shutdown").insertAfter("hayward.Controller.stop(this);", true);
        // Only tests call this method now. They take the end of its log for the end of the controller's log.
        server.getDeclaredMethod("raftManager").insertBefore("hayward.Observer.catchUp(this);");
    }

    private static void changeRaftClient() throws Exception {
        CtClass manager = open("kafka.raft.KafkaRaftManager");
        replaceCalls(manager, Map.of(
            "KafkaConfig.metadataLogDir", "$_ = hayward.Observer.logDirectory($0);",
            "OptionalInt.of", "$_ = hayward.Observer.raftId(config);"));
        // Tests stop the raft client to cause a failover.
        open("org.apache.kafka.raft.KafkaRaftClient").getDeclaredMethod("shutdown").insertAfter("hayward.Controller.stopObservedBy(this);");
        // A client without an id cannot join the voters. Hayward still gets this setting.
        open("org.apache.kafka.raft.QuorumConfig").getDeclaredMethod("autoJoin").setBody("return false;");
    }

    private static void changeQuorumController() throws Exception {
        CtClass controller = open("org.apache.kafka.controller.QuorumController");
        controller.getDeclaredMethod("claim").setBody("{}");
        // Tests use this method to find the active controller.
        controller.getDeclaredMethod("curClaimEpoch").setBody("return hayward.Observer.epochIfLeader(raftClient, nodeId);");
        for (String write : List.of("createAcls", "deleteAcls", "incrementalAlterConfigs", "registerBroker")) {
            controller.getDeclaredMethod(write).setBody("return hayward.Requests." + write + "(hayward.Observer.serverOf(this), $$);");
        }
        for (String read : List.of("findTopicIds", "findAllTopicIds")) {
            controller.getDeclaredMethod(read).insertBefore("hayward.Observer.catchUp(hayward.Observer.serverOf(this));");
        }
    }

    private static void changeHelpers() throws Exception {
        // Selection needs the cluster with separate controllers before the combined one. Kafka's order is random.
        open("org.apache.kafka.common.test.api.ClusterConfig").getDeclaredMethod("clusterTypes")
            .setBody("return new java.util.TreeSet(types);");
        replaceCalls(open("org.apache.kafka.test.TestSslUtils"),
            Map.of("KeyPairGenerator.genKeyPair", "$_ = hayward.KeyPairs.next($0);"));
    }

    private static CtClass open(String name) throws NotFoundException {
        CHANGED.add(ClassPool.getDefault().get(name));
        return CHANGED.get(CHANGED.size() - 1);
    }

    // The keys of `replacements` have the form Class.method. It is an error if `caller` never calls one of them.
    private static void replaceCalls(CtClass caller, Map<String, String> replacements) throws CannotCompileException {
        Set<String> missing = new TreeSet<>(replacements.keySet());
        caller.instrument(new ExprEditor() {
            @Override
            public void edit(MethodCall call) throws CannotCompileException {
                String name = call.getClassName().replaceAll(".*\\.", "") + "." + call.getMethodName();
                if (replacements.containsKey(name)) call.replace("{" + replacements.get(name) + "}");
                missing.remove(name);
            }
        });
        if (!missing.isEmpty()) throw new IllegalStateException(caller.getName() + " does not call " + missing);
    }
}
