// Kafka's Admin client as an operation of Harness.java: single calls whose names, values and counts the test chooses.

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.storage.internals.log.LogConfig;

public class AdminCalls {
    // {call, config{}, timeout_ms, ...} -> {error, text?, items?}; the error is the class of Kafka's exception, or NONE
    static void call(JsonNode request, ObjectNode answer) throws Exception {
        Map<String, Object> config = new HashMap<>();
        request.get("config").fields().forEachRemaining(field -> config.put(field.getKey(), field.getValue().asText()));
        config.put("default.api.timeout.ms", request.get("timeout_ms").asText());
        config.put("request.timeout.ms", request.get("timeout_ms").asText());
        Admin admin = Admin.create(config);
        try {
            Object result = start(admin, request).get();
            if (result instanceof Collection<?> items) answer.put("items", items.size());
            if (result instanceof Map<?, ?> items) answer.put("items", items.size());
            answer.put("error", "NONE");
        } catch (ExecutionException e) {
            answer.put("error", e.getCause().getClass().getSimpleName());
            answer.put("text", e.getCause().getMessage());
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    static KafkaFuture<?> start(Admin admin, JsonNode request) {
        String kind = request.path("kind").asText(), name = request.path("name").asText();
        String key = request.path("key").asText(), value = request.path("value").asText();
        int count = request.path("count").asInt();
        switch (request.get("call").asText()) {
            case "createTopics":
                return admin.createTopics(List.of(new NewTopic(name, Optional.of(1), Optional.empty())
                    .configs(key.isEmpty() ? Map.of() : Map.of(key, value)))).all();
            case "createPartitions":
                return admin.createPartitions(Map.of(name, NewPartitions.increaseTo(2))).all();
            case "deleteTopics":
                return admin.deleteTopics(names(name, count)).all();
            case "electLeaders":
                return admin.electLeaders(ElectionType.PREFERRED, names(name, count).stream()
                    .map(topic -> new TopicPartition(topic, 0)).collect(Collectors.toSet())).all();
            case "incrementalAlterConfigs":
                return admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.valueOf(kind), name),
                    List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)))).all();
            case "createAcls":
                return admin.createAcls(List.of(new AclBinding(
                    new ResourcePattern(ResourceType.valueOf(kind), name, PatternType.LITERAL),
                    new AccessControlEntry(key, value, AclOperation.READ, AclPermissionType.ALLOW)))).all();
            case "alterClientQuotas":
                return admin.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(
                    Map.of(kind, name)), List.of(new ClientQuotaAlteration.Op(key, 1024.0))))).all();
            case "alterUserScramCredentials":  // `count` bytes of salt
                return admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                    name, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "password".getBytes(),
                    new byte[count]))).all();
            case "deleteUserScramCredentials":
                return admin.alterUserScramCredentials(List.of(
                    new UserScramCredentialDeletion(name, ScramMechanism.SCRAM_SHA_256))).all();
            case "createDelegationToken": {  // for the user `name`, with `count` renewers
                CreateDelegationTokenOptions options = new CreateDelegationTokenOptions()
                    .renewers(Collections.nCopies(count, new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "renewer")));
                if (!name.isEmpty()) options.owner(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name));
                return admin.createDelegationToken(options).delegationToken();
            }
            case "createManyAcls":  // each for a topic of its own, and for one of 1,000 users
                return admin.createAcls(IntStream.range(0, count).mapToObj(i -> new AclBinding(
                    new ResourcePattern(ResourceType.TOPIC, name + i, PatternType.LITERAL),
                    new AccessControlEntry("User:u" + i % 1000, "*", AclOperation.READ, AclPermissionType.ALLOW))).toList()).all();
            case "deleteAclsOfUsers":
                return admin.deleteAcls(names(name, count).stream().map(user -> new AclBindingFilter(ResourcePatternFilter.ANY,
                    new AccessControlEntryFilter(user, null, AclOperation.ANY, AclPermissionType.ANY))).toList()).all();
            case "listReassignments":
                return admin.listPartitionReassignments(partitions(request)).reassignments();
            case "reassign":  // to the broker `value`
                return admin.alterPartitionReassignments(partitions(request).stream().collect(Collectors.toMap(
                    partition -> partition, partition -> Optional.of(new NewPartitionReassignment(List.of(Integer.valueOf(value))))))).all();
            case "removeThrottles":  // as kafka-reassign-partitions.sh --verify does
                List<AlterConfigOp> removals = List.of("leader", "follower").stream().map(role -> new AlterConfigOp(
                    new ConfigEntry(role + ".replication.throttled.replicas", null), AlterConfigOp.OpType.DELETE)).toList();
                return admin.incrementalAlterConfigs(names(name, count).stream().collect(Collectors.toMap(
                    topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic), topic -> removals))).all();
            case "syncConfigs":  // the first topic gets a new value
                return admin.incrementalAlterConfigs(names(name, count).stream().collect(Collectors.toMap(
                    topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic),
                    topic -> mirroredConfigs(key, topic.equals(name + 0) ? value + 0 : value)))).all();
            default:
                throw new IllegalArgumentException("unknown call");
        }
    }

    // MirrorMaker sets the configs that a topic has at its source, and deletes each of the others.
    static Collection<AlterConfigOp> mirroredConfigs(String key, String value) {
        return LogConfig.configNames().stream().map(each -> each.equals(key)
            ? new AlterConfigOp(new ConfigEntry(each, value), AlterConfigOp.OpType.SET)
            : new AlterConfigOp(new ConfigEntry(each, null), AlterConfigOp.OpType.DELETE)).toList();
    }

    // The first `partitions` partitions of `count` topics.
    static Set<TopicPartition> partitions(JsonNode request) {
        return names(request.get("name").asText(), request.get("count").asInt()).stream().flatMap(topic -> IntStream.range(
            0, request.get("partitions").asInt()).mapToObj(i -> new TopicPartition(topic, i))).collect(Collectors.toSet());
    }

    static Set<String> names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).collect(Collectors.toSet());
    }
}
