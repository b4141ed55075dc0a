"""A FUSE file system with direct_io, which keeps the content of each file as of its last fsync in a second folder. That
folder shows what would be left after a power failure. Usage: volatile_disk.py FILES SYNCED MOUNT_POINT"""
import errno
import os
import pathlib
import shutil
import sys

import fuse


class VolatileDisk(fuse.Operations):
    mkdir, unlink = os.mkdir, os.unlink

    def __init__(self, files, synced):
        self.files, self.synced = files, pathlib.Path(synced)

    def __call__(self, operation, path, *arguments):
        return super().__call__(operation, self.files + path, *arguments)

    def getattr(self, path, fd=None):
        found = os.lstat(path)
        return {"st_mode": found.st_mode, "st_size": found.st_size, "st_nlink": found.st_nlink}

    def readdir(self, path, fd):
        return os.listdir(path)

    def create(self, path, mode):
        os.close(os.open(path, os.O_CREAT, 0o644))
        return 0

    def read(self, path, size, offset, fd):
        return pathlib.Path(path).read_bytes()[offset:offset + size]

    def write(self, path, data, offset, fd):
        with open(path, "r+b") as file:
            return os.pwrite(file.fileno(), data, offset)

    def truncate(self, path, size, fd=None):
        os.truncate(path, size)

    def rename(self, path, to):
        os.rename(path, self.files + to)

    def fsync(self, path, only_data, fd):
        if (self.synced / "broken").exists():
            raise fuse.FuseOSError(errno.EIO)
        shutil.copyfile(path, self.synced / "new").replace(self.synced / os.path.basename(path))


if __name__ == "__main__":
    fuse.FUSE(VolatileDisk(*sys.argv[1:3]), sys.argv[3], foreground=True, nothreads=True, direct_io=True)
