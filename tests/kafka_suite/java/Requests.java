// Some tests call methods of Java's controller directly. These calls become requests to Hayward. They use the connection
// over which the ControllerServer would register, because it has the right security settings and follows the leader.

package hayward;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import kafka.server.ControllerServer;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.BrokerRegistrationRequest;
import org.apache.kafka.common.requests.BrokerRegistrationResponse;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.CreateAclsResponse;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.metadata.BrokerRegistrationReply;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.common.ControllerRequestCompletionHandler;

public final class Requests {
    public static CompletableFuture<List<AclCreateResult>> createAcls(ControllerServer server, ControllerRequestContext context,
                                                                      List<AclBinding> bindings) {
        var request = new CreateAclsRequestData().setCreations(bindings.stream().map(CreateAclsRequest::aclCreation).toList());
        return send(server, new CreateAclsRequest.Builder(request), CreateAclsResponse.class).thenApply(response -> response.results().stream()
            .map(result -> result.errorCode() == 0 ? AclCreateResult.SUCCESS : new AclCreateResult(exception(result.errorCode(), result.errorMessage())))
            .toList());
    }

    public static CompletableFuture<List<AclDeleteResult>> deleteAcls(ControllerServer server, ControllerRequestContext context,
                                                                      List<AclBindingFilter> filters) {
        var request = new DeleteAclsRequestData().setFilters(filters.stream().map(DeleteAclsRequest::deleteAclsFilter).toList());
        return send(server, new DeleteAclsRequest.Builder(request), DeleteAclsResponse.class)
            .thenApply(response -> response.filterResults().stream().map(Requests::deleted).toList());
    }

    public static CompletableFuture<Map<ConfigResource, ApiError>> incrementalAlterConfigs(
            ControllerServer server, ControllerRequestContext context,
            Map<ConfigResource, Map<String, Map.Entry<AlterConfigOp.OpType, String>>> changes, boolean validateOnly, boolean forwarded) {
        var request = new IncrementalAlterConfigsRequestData().setValidateOnly(validateOnly);
        changes.forEach((resource, configs) -> {
            var item = new IncrementalAlterConfigsRequestData.AlterConfigsResource().setResourceType(resource.type().id()).setResourceName(resource.name());
            configs.forEach((name, change) -> item.configs().add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                .setName(name).setConfigOperation(change.getKey().id()).setValue(change.getValue())));
            request.resources().add(item);
        });
        return send(server, new IncrementalAlterConfigsRequest.Builder(request), IncrementalAlterConfigsResponse.class).thenApply(response -> {
            Map<ConfigResource, ApiError> errors = new HashMap<>();
            response.data().responses().forEach(item -> errors.put(
                new ConfigResource(ConfigResource.Type.forId(item.resourceType()), item.resourceName()), new ApiError(item.errorCode(), item.errorMessage())));
            return errors;
        });
    }

    public static CompletableFuture<BrokerRegistrationReply> registerBroker(ControllerServer server, ControllerRequestContext context,
                                                                            BrokerRegistrationRequestData request) {
        return send(server, new BrokerRegistrationRequest.Builder(request), BrokerRegistrationResponse.class).thenApply(response -> {
            Errors.forCode(response.data().errorCode()).maybeThrow();
            return new BrokerRegistrationReply(response.data().brokerEpoch());
        });
    }

    static CompletableFuture<Long> highWatermark(ControllerServer server) {
        var request = DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION);
        return send(server, new DescribeQuorumRequest.Builder(request), DescribeQuorumResponse.class).thenApply(response -> {
            Errors.forCode(response.data().errorCode()).maybeThrow();
            var partition = response.data().topics().get(0).partitions().get(0);
            Errors.forCode(partition.errorCode()).maybeThrow();
            return partition.highWatermark();
        });
    }

    private static AclDeleteResult deleted(DeleteAclsFilterResult result) {
        if (result.errorCode() != 0) return new AclDeleteResult(exception(result.errorCode(), result.errorMessage()));
        return new AclDeleteResult(result.matchingAcls().stream().map(acl -> new AclDeleteResult.AclBindingDeleteResult(
            DeleteAclsResponse.aclBinding(acl), exception(acl.errorCode(), acl.errorMessage()))).toList());
    }

    // Returns null for the code 0.
    private static ApiException exception(short code, String message) {
        return code == 0 ? null : Errors.forCode(code).exception(message);
    }

    private static <T> CompletableFuture<T> send(ControllerServer server, AbstractRequest.Builder<?> request, Class<T> type) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        server.registrationChannelManager().sendRequest(request, new ControllerRequestCompletionHandler() {
            @Override
            public void onComplete(ClientResponse response) {
                if (response.hasResponse()) answer.complete(type.cast(response.responseBody()));
                else answer.completeExceptionally(new IllegalStateException("Hayward did not answer: " + response));
            }

            @Override
            public void onTimeout() {
                answer.completeExceptionally(new TimeoutException("Hayward did not answer " + request.apiKey()));
            }
        });
        return answer;
    }
}
