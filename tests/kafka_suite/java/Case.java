// What is known about the test case that runs now. Only one case runs at a time.

package hayward;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.utils.Utils;

final class Case {
    static volatile Case current;

    final String program;
    final Path folder;
    final List<Controller> controllers = new CopyOnWriteArrayList<>();
    final Set<String> omittedPlugins = new ConcurrentSkipListSet<>();
    // Kafka's test kits ignore exceptions during a shutdown, so faults of Hayward's processes are collected here.
    final List<String> faults = new CopyOnWriteArrayList<>();

    Case(String program) {
        this.program = program;
        try {
            folder = Files.createTempDirectory("case");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // A folder that lives as long as the case. The same arguments give the same folder.
    Path folderFor(String purpose, String testDirectory) {
        return folder.resolve(purpose + testDirectory.replace('/', '-'));
    }

    boolean haywardWasActive() {
        return controllers.stream().anyMatch(controller -> controller.log().contains("active controller in epoch"));
    }

    void deleteFiles() {
        try {
            Utils.delete(folder.toFile());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
