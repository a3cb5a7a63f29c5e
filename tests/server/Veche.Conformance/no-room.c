// A disk quota for one directory: while the file named by QUOTA_USED_UP exists, nothing below QUOTA_DIRECTORY grows. Preloaded by QuotaTests.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

static int refused(int file, off_t end)
{
    const char *directory = getenv("QUOTA_DIRECTORY"), *used_up = getenv("QUOTA_USED_UP");
    char link[64], path[4096];
    struct stat status;
    if (!directory || !used_up || access(used_up, F_OK) != 0)
        return 0;
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (length <= 0)
        return 0;
    path[length] = 0;
    if (strncmp(path, directory, strlen(directory)) != 0 || fstat(file, &status) != 0 || end <= status.st_size)
        return 0;
    errno = EDQUOT;
    return 1;
}

static size_t total(const struct iovec *parts, int count)
{
    size_t bytes = 0;
    for (int i = 0; i < count; i++)
        bytes += parts[i].iov_len;
    return bytes;
}

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

ssize_t write(int file, const void *data, size_t bytes)
{
    off_t at = lseek(file, 0, SEEK_CUR);
    return at >= 0 && refused(file, at + bytes) ? -1 : NEXT(write)(file, data, bytes);
}

ssize_t pwrite(int file, const void *data, size_t bytes, off_t at)
{
    return refused(file, at + bytes) ? -1 : NEXT(pwrite)(file, data, bytes, at);
}

ssize_t pwrite64(int file, const void *data, size_t bytes, off64_t at)
{
    return refused(file, at + bytes) ? -1 : NEXT(pwrite64)(file, data, bytes, at);
}

ssize_t pwritev(int file, const struct iovec *parts, int count, off_t at)
{
    return refused(file, at + total(parts, count)) ? -1 : NEXT(pwritev)(file, parts, count, at);
}

ssize_t pwritev64(int file, const struct iovec *parts, int count, off64_t at)
{
    return refused(file, at + total(parts, count)) ? -1 : NEXT(pwritev64)(file, parts, count, at);
}
