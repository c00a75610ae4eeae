// Preloaded into PostgreSQL, it makes each read of a file take 1 ms longer, as on a network disk. Reads can overlap.
// That lasts as long as the file `slow` exists beside the server's data.
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static void wait_for_disk(void) {
    if (access("../slow", F_OK) == 0) {
        usleep(1000);
    }
}

ssize_t pread(int file, void *buffer, size_t size, off_t offset) {
    wait_for_disk();
    return syscall(SYS_pread64, file, buffer, size, offset);
}

ssize_t preadv(int file, const struct iovec *buffers, int count, off_t offset) {
    wait_for_disk();
    return syscall(SYS_preadv, file, buffers, count, offset, 0);
}
