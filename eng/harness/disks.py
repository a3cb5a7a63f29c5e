"""An ext4 file system on a loop device, which can lose power and fill up."""
import errno
import fcntl
import os
import struct

from .shell import run

EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2


class Disk:
    """The loop device is released when the file system is unmounted, at the latest with the mount namespace."""

    def __init__(self, path: str, size_mib: int, inodes: int = 2048) -> None:
        self.path, self._image, self._ballast = path, f"{path}.img", f"{path}/ballast"
        os.mkdir(path)
        with open(self._image, "wb") as image:
            image.truncate(size_mib << 20)
        run("mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-N", str(inodes), "-E", "lazy_itable_init=1,lazy_journal_init=1,nodiscard", self._image)
        self._mount()

    def _mount(self) -> None:
        run("mount", "-t", "ext4", "-o", "loop,noinit_itable", self._image, self.path)

    def cut_power(self) -> None:
        """Nothing more reaches the device, neither data nor journal: what is only in the page cache is lost."""
        directory = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(directory, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        finally:
            os.close(directory)

    def restore_power(self) -> None:
        """Mounts what the device holds. No process may have a file open."""
        run("umount", self.path)
        self._mount()

    def sync(self) -> None:
        run("sync", "-f", self.path)

    def fill(self, spare_bytes: int = 0) -> None:
        """Takes every free block but the spare ones."""
        with open(self._ballast, "wb") as ballast:
            piece = os.path.getsize(self._image)
            while piece >= 4096:
                try:
                    os.posix_fallocate(ballast.fileno(), os.fstat(ballast.fileno()).st_size, piece)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    piece //= 4
            if spare_bytes:
                ballast.truncate(os.fstat(ballast.fileno()).st_size - spare_bytes)
                os.fsync(ballast.fileno())

    def free(self) -> None:
        if os.path.exists(self._ballast):
            os.remove(self._ballast)
            # Or a power loss would bring the file back. Only the directory: the member's files stay as they are.
            run("sync", self.path)

    def used_bytes(self) -> int:
        """Deleted files that are still open count too."""
        space = os.statvfs(self.path)
        return (space.f_blocks - space.f_bfree) * space.f_frsize

    def discard(self) -> None:
        run("umount", self.path)
        os.remove(self._image)
