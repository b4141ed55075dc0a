"""Runs Apache Kafka's own integration tests with Hayward as the controller. See __main__.py."""
