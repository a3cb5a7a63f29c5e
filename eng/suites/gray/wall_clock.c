// For LD_PRELOAD: moves the wall clock by the seconds in the file $WALL_CLOCK_OFFSET, a 64-bit integer. Go programs bypass the C library.
#include <err.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static volatile int64_t *offset_seconds;

__attribute__((constructor)) static void map_offset(void) {
    offset_seconds = mmap(NULL, sizeof(int64_t), PROT_READ, MAP_SHARED, open(getenv("WALL_CLOCK_OFFSET"), O_RDONLY), 0);
    if (offset_seconds == MAP_FAILED) err(1, "WALL_CLOCK_OFFSET");
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int failure = syscall(SYS_clock_gettime, clock, now);
    if (!failure && offset_seconds && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += *offset_seconds;
    return failure;
}

int gettimeofday(struct timeval *now, void *zone) {
    int failure = syscall(SYS_gettimeofday, now, zone);
    if (!failure && offset_seconds) now->tv_sec += *offset_seconds;
    return failure;
}
