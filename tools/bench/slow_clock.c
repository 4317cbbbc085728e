// Preloaded into a node whose instructions are counted (instructions.py).
//
// Under Valgrind a request takes fifty times as long. So timers would fire fifty times as often for
// each request, and every request would be recorded as a slow one. This library lets the clocks of
// the process run 256 times slower while the first byte of the file $SLOW_CLOCK is not 0.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const int64_t kSecond = 1000000000;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static const volatile char* is_slow;
static int64_t last, lost, wall_offset;

static int64_t real(clockid_t clock) {
    struct timespec now;
    syscall(SYS_clock_gettime, clock, &now);
    return now.tv_sec * kSecond + now.tv_nsec;
}

int clock_gettime(clockid_t clock, struct timespec* now) {
    if (clock != CLOCK_BOOTTIME && clock != CLOCK_REALTIME) {  // A reactor reads only these.
        return (int)syscall(SYS_clock_gettime, clock, now);
    }
    pthread_mutex_lock(&mutex);
    const int64_t since_boot = real(CLOCK_BOOTTIME);
    if (is_slow == NULL) {
        is_slow = mmap(NULL, 1, PROT_READ, MAP_SHARED, open(getenv("SLOW_CLOCK"), O_RDONLY), 0);
        wall_offset = real(CLOCK_REALTIME) - since_boot;
    } else if (*is_slow) {
        lost += (since_boot - last) / 256 * 255;
    }
    last = since_boot;
    const int64_t shown = since_boot - lost + (clock == CLOCK_REALTIME ? wall_offset : 0);
    pthread_mutex_unlock(&mutex);
    *now = (struct timespec){shown / kSecond, shown % kSecond};
    return 0;
}

// Each reactor starts chronyc now and then. Valgrind would copy the whole process for that.
int posix_spawnp() {
    return ENOENT;
}
