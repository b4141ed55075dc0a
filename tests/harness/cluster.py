"""Starts controllers and brokers in one folder, and ends them all. The benchmarks and the demo use it too, so it needs no pytest."""
import os
import shutil

from tests.harness import processes, registered_hosts


class Cluster:
    def __init__(self, folder, jvm):
        self.folder, self.jvm, self.started = folder, jvm, []

    def hayward(self, start=True, format=True, name="controller", **kwargs):
        """The controller under test. HAYWARD_TEST_CONTROLLER=java uses Java's controller instead. If a test also fails
        with Java's controller, the test is wrong, or it shows a place where Hayward is better on purpose."""
        if os.environ.get("HAYWARD_TEST_CONTROLLER") == "java":
            return self.java(start, format, name, **kwargs)
        controller = processes.Hayward(self.folder / name, **kwargs)
        if format:
            controller.format()
        self.started.append(controller)
        return controller.start().wait_ready() if start else controller

    def java(self, start=True, format=True, name="java", **kwargs):
        controller = processes.JavaController(self.folder / name, **kwargs)
        if format:
            controller.format(jvm=self.jvm)
        self.started.append(controller)
        return controller.start().wait_ready() if start else controller

    def broker(self, controller, node_id=1, start=True, name=None, **kwargs):
        broker = processes.Broker(self.folder / (name or f"broker-{node_id}"), controller.bootstrap, node_id, **kwargs)
        broker.format(self.jvm)
        self.started.append(broker)
        return broker.start().wait_running() if start else broker

    def end(self):
        for process in reversed(self.started):
            if process.process:
                try:
                    process.resume()
                except ProcessLookupError:
                    pass
                process.kill()
        faults = registered_hosts.find_faults(self.started)
        for data in self.folder.glob("*/data"):
            shutil.rmtree(data, ignore_errors=True)
        assert not faults, "\n".join(faults)
