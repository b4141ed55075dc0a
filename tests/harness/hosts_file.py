"""Gives a controller a hosts file of its own, which a test can change while the controller runs."""

INSIDE = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"']


class Names:
    def __init__(self, folder):
        self.file = folder / "hosts"
        self.resolve({})

    def resolve(self, names):
        """Writes the hosts file in place, because the controller's namespace has this very file mounted."""
        self.file.write_text("".join(f"{address} {name}\n" for name, address in {"localhost": "127.0.0.1", **names}.items()))
