"""A real Kubernetes node and a real systemd, each in a sandbox on this machine."""
