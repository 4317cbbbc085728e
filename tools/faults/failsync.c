// failsync.so: makes the next COUNT syncs of one process fail with EIO. Later syncs succeed again,
// as they do after a disk has lost a write. Each failure prints "failsync: PATH" to stderr.
// Build: gcc -O2 -shared -fPIC -o failsync.so failsync.c
// Run: failsync.sh FILE CMD ARGS... ; then  failsync.sh set FILE COUNT
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>
static int64_t *left;
__attribute__((constructor)) static void init(void) {
	char *f = getenv("FAILSYNC"); if (!f) return;
	int fd = open(f, O_RDWR); if (fd < 0) return;
	void *p = mmap(0, 8, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0); close(fd);
	if (p != MAP_FAILED) left = p;
}
static int fails(int fd) {
	if (!left || __atomic_load_n(left, __ATOMIC_RELAXED) <= 0) return 0;
	if (__atomic_fetch_sub(left, 1, __ATOMIC_RELAXED) <= 0) return 0;
	char link[64], path[4096] = {0};
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	dprintf(2, "failsync: %s\n", readlink(link, path, sizeof path - 1) > 0 ? path : link);
	errno = EIO; return 1;
}
int fdatasync(int fd) { return fails(fd) ? -1 : syscall(SYS_fdatasync, fd); }
int fsync(int fd) { return fails(fd) ? -1 : syscall(SYS_fsync, fd); }
