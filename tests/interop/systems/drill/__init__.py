"""The parts of random_failures.py, the drill in which real applications judge the cluster."""
