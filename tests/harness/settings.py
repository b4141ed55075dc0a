"""Settings of a controller that several tests need."""


def variables(port, settings):
    """The environment of a controller with these settings, as NAME=VALUE."""
    settings = {"process.roles": "controller", "node.id": 1, "listeners": f"CONTROLLER://127.0.0.1:{port}",
                "controller.listener.names": "CONTROLLER", "hayward.shards": 1, "hayward.http.listener": "", **settings}
    return ["CLUSTER_ID=hAywardTestsCluster000", *(f"KAFKA_{key.replace('.', '_').upper()}={value}" for key, value in settings.items())]


def sasl(mechanism, jaas):
    return {"listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "sasl.mechanism.controller.protocol": mechanism,
            "sasl.enabled.mechanisms": mechanism, f"listener.name.controller.{mechanism.lower()}.sasl.jaas.config": jaas}
