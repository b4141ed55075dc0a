// Decides which cases of a class do not run. JUnit asks it for each method, and again for each variant of a method.

package hayward;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

public final class Selection implements ExecutionCondition {
    // The reasons that this class gives begin with one of these words. Other reasons are those of Kafka's tests.
    static final String EXCLUDED = "excluded: ", DONE = "done";
    private static final String TWIN = "The same case runs with a separate controller, and these tests cannot use the launcher.";

    // The reasons of the excluded methods by their names, and the ids of the cases that have passed in an earlier run.
    static volatile Map<String, String> excluded = Map.of();
    static volatile Set<String> done = Set.of();

    private final List<String> isolated = new ArrayList<>();

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (context.getTestMethod().isEmpty()) return ConditionEvaluationResult.enabled(null);
        String reason = excluded.get(context.getRequiredTestMethod().getName());
        if (reason != null) return ConditionEvaluationResult.disabled(EXCLUDED + reason);
        if (isCombinedTwin(context)) return ConditionEvaluationResult.disabled(EXCLUDED + TWIN);
        return done.contains(context.getUniqueId()) ? ConditionEvaluationResult.disabled(DONE) : ConditionEvaluationResult.enabled(null);
    }

    // Kafka runs many cases twice: with a separate controller, and then with the same settings on a combined node.
    private boolean isCombinedTwin(ExtensionContext context) {
        String name = context.getDisplayName();
        String variant = context.getRequiredTestClass().getName() + name.replaceFirst("\\[\\d+] Type=Raft-\\w+", "");
        if (name.contains("Type=Raft-Isolated")) isolated.add(variant);
        return name.contains("Type=Raft-Combined") && isolated.remove(variant);
    }
}
