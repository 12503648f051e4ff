/* A library for LD_PRELOAD that makes each sync take 2 ms longer, as on a cloud disk. */
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int fd) {
    usleep(2000);
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
    usleep(2000);
    return (int)syscall(SYS_fdatasync, fd);
}
