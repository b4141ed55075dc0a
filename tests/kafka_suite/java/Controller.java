// A process of Hayward that has the ports, the settings and the directory of one ControllerServer.

package hayward;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import kafka.network.Acceptor;
import kafka.server.ControllerServer;
import org.apache.kafka.raft.RaftClient;

public final class Controller {
    private static final long PATIENCE_SECONDS = 60;

    final ControllerServer server;
    private final Case owner = Case.current;
    private final Path logFile;
    private final Process process;
    private boolean stopped;

    public static void start(ControllerServer server) throws IOException, InterruptedException {
        Controller controller = new Controller(server);
        controller.owner.controllers.add(controller);
        controller.awaitReady();
    }

    public static void stop(ControllerServer server) {
        Case.current.controllers.stream().filter(controller -> controller.server == server).forEach(Controller::stop);
    }

    // Does nothing for the client of a node that is only a broker.
    public static void stopObservedBy(RaftClient<?> client) {
        for (Controller controller : Case.current.controllers) {
            var manager = controller.server.sharedServer().raftManager();
            if (manager != null && manager.client() == client) controller.stop();
        }
    }

    private Controller(ControllerServer server) throws IOException {
        this.server = server;
        Path folder = Files.createTempDirectory(owner.folder, "controller");
        Path settings = folder.resolve("server.properties");
        write(Settings.of(server, prepareDirectory(), owner.omittedPlugins), settings);
        // The server still reports the numbers of its ports after this.
        for (Acceptor acceptor : server.socketServer().dataPlaneAcceptors().values()) {
            if (acceptor.serverChannel() != null) acceptor.serverChannel().close();
        }
        logFile = folder.resolve("log");
        ProcessBuilder command = new ProcessBuilder(owner.program, "run", "-c", settings.toString());
        command.environment().put("KAFKA_OPTS", Settings.jvmOptions());
        process = command.redirectErrorStream(true).redirectOutput(logFile.toFile()).start();
    }

    // Returns Hayward's log directory. That of a combined node stays with its broker, so Hayward gets a copy.
    private Path prepareDirectory() throws IOException {
        String formatted = server.config().metadataLogDir();
        Path directory = Path.of(formatted);
        if (Settings.isCombined(server.config())) {
            directory = owner.folderFor("data", formatted);
            if (!Files.exists(directory)) copyMetadata(Path.of(formatted), directory);
        }
        // Java's controller would use the ids that the test kit has in memory. They differ from those on the disk.
        write(server.sharedServer().metaPropsEnsemble().logDirProps().get(formatted).toProperties(), directory.resolve("meta.properties"));
        return directory;
    }

    private static void copyMetadata(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        for (String name : new String[] {"bootstrap.checkpoint", "__cluster_metadata-0"}) {
            if (!Files.exists(from.resolve(name))) continue;
            try (Stream<Path> files = Files.walk(from.resolve(name))) {
                for (Path file : files.toList()) Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private static void write(Properties properties, Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            properties.store(out, null);
        }
    }

    private void awaitReady() throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!log().contains("ready on")) {
            if (process.waitFor(10, TimeUnit.MILLISECONDS) || System.nanoTime() > deadline) {
                throw new IllegalStateException("Hayward did not start: " + log());
            }
        }
    }

    synchronized void stop() {
        if (stopped) return;
        stopped = true;
        process.destroy();
        // Test kits interrupt their threads after a failure. The process must still end before its directory is deleted.
        boolean interrupted = Thread.interrupted();
        try {
            if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)) process.destroyForcibly().waitFor();
            if (process.exitValue() != 0) owner.faults.add("Hayward ended with exit code " + process.exitValue());
        } catch (InterruptedException e) {
            process.destroyForcibly();
            owner.faults.add("The test was interrupted while Hayward stopped.");
            interrupted = true;
        }
        if (interrupted) Thread.currentThread().interrupt();
    }

    String log() {
        try {
            return Files.readString(logFile, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
