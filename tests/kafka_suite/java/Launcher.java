// Runs classes of tests with JUnit, all in this JVM, because a cold JVM needs about 10 s of CPU time for its first cluster.
//
// Each line of the input is an order in JSON: {program, class, methods, excluded, done}. The output has one line of JSON
// for each case, and then the line {}. Everything that the tests print goes to the standard error.

package hayward;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

public final class Launcher implements TestExecutionListener {
    // If `methods` is empty, all methods run.
    record Order(String program, @JsonProperty("class") String name, Set<String> methods, Map<String, String> excluded, Set<String> done) {}

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final PrintStream RESULTS = System.out, LOG = System.err;

    private final Order order;
    private long begun, cpuAtBeginning;

    private Launcher(Order order) {
        this.order = order;
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in));
        System.setIn(InputStream.nullInputStream());
        System.setOut(LOG);
        for (String line; (line = orders.readLine()) != null; ) {
            new Launcher(JSON.readValue(line, Order.class)).run();
            RESULTS.println("{}");
        }
        Runtime.getRuntime().halt(0);
    }

    private void run() {
        Selection.excluded = order.excluded;
        Selection.done = order.done;
        Case.current = new Case(order.program);
        PostDiscoveryFilter methods = test -> FilterResult.includedIf(
            order.methods.isEmpty() || order.methods.contains(methodOf(test.getSource().orElse(null))));
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(order.name))
            .filters(methods).configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true").build(), this);
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (!test.isTest()) return;
        LOG.println("=== " + order.name + " " + test.getDisplayName());
        Case.current = new Case(order.program);
        begun = System.nanoTime();
        cpuAtBeginning = cpuNanos();
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        if (reason.equals(Selection.DONE)) return;
        boolean ours = reason.startsWith(Selection.EXCLUDED);
        RESULTS.println(result(test, ours ? "excluded" : "disabled", ours ? reason.substring(Selection.EXCLUDED.length()) : reason));
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult outcome) {
        outcome.getThrowable().ifPresent(thrown -> thrown.printStackTrace(LOG));
        String thrown = outcome.getThrowable().map(Launcher::describe).orElse("");
        if (!test.isTest()) {
            if (outcome.getStatus() == TestExecutionResult.Status.FAILED) RESULTS.println(result(test, "failed", thrown));
            return;
        }
        Case ended = Case.current;
        ended.controllers.forEach(Controller::stop);
        List<String> faults = new ArrayList<>(ended.faults);
        if (outcome.getStatus() == TestExecutionResult.Status.FAILED) faults.add(0, thrown);
        if (!faults.isEmpty()) ended.controllers.forEach(controller -> LOG.print("--- Hayward's log\n" + controller.log()));
        String status = !faults.isEmpty() ? "failed" : outcome.getStatus() == TestExecutionResult.Status.ABORTED ? "disabled" : "passed";
        RESULTS.println(result(test, status, faults.isEmpty() ? thrown : String.join("; ", faults))
            .put("active", ended.haywardWasActive()).put("plugins", String.join(",", ended.omittedPlugins))
            .put("crashed", !ended.faults.isEmpty())
            .put("ms", (System.nanoTime() - begun) / 1_000_000).put("cpu_ms", (cpuNanos() - cpuAtBeginning) / 1_000_000));
        ended.deleteFiles();
    }

    private ObjectNode result(TestIdentifier test, String status, String text) {
        return JSON.createObjectNode().put("class", order.name).put("method", methodOf(test.getSource().orElse(null)))
            .put("id", test.getUniqueId()).put("name", test.getDisplayName()).put("status", status).put("text", text);
    }

    private static String methodOf(TestSource source) {
        return source instanceof MethodSource method ? method.getMethodName() : "";
    }

    private static String describe(Throwable thrown) {
        Throwable cause = thrown;
        while (cause.getCause() != null) cause = cause.getCause();
        return cause == thrown ? thrown.toString() : thrown + ", caused by " + cause;
    }

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }
}
