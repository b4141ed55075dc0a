"""Gives a controller a hosts file of its own, which a test can change while the controller runs."""

INSIDE = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"']


class Names:
    def __init__(self, folder):
        self.file = folder / "hosts"
        self.file.touch()
        self.resolve({})

    def resolve(self, names):
        """Writes the hosts file in place, because the controller's namespace has this very file mounted. The file is never
        empty meanwhile, because a JVM remembers a failed lookup for 10 s."""
        text = "".join(f"{address:15} {name}\n" for name, address in {"localhost": "127.0.0.1", **names}.items())
        with self.file.open("r+") as file:
            file.write(text.ljust(self.file.stat().st_size, "\n"))
