// Makes C library functions fail, hang or run slowly. Preloaded only into the process under test.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Whether this thread's name starts with the value of the given environment variable.
static int is_meant(const char *variable) {
    const char *thread = getenv(variable);
    char name[16];
    return thread && !prctl(PR_GET_NAME, name) && !strncmp(name, thread, strlen(thread));
}

// Hangs in the thread named by SHIM_HANGS. In the thread named by SHIM_PANICS it returns an error once, which makes
// Rust's clock functions panic. SHIM_CALL selects which call fails (default: the first). Calls are counted only after
// the file named by SHIM_TRIGGER appears. The monotonic clock is ahead by one second for each byte in the file named by
// SHIM_SKIPS.
int clock_gettime(clockid_t clock, struct timespec *time) {
    static __thread int calls;
    const char *call = getenv("SHIM_CALL"), *trigger = getenv("SHIM_TRIGGER");
    while (is_meant("SHIM_HANGS")) {
        pause();
    }
    if (is_meant("SHIM_PANICS") && !access(trigger, F_OK) && ++calls == (call ? atoi(call) : 1)) {
        errno = EINVAL;
        return -1;
    }
    int result = syscall(SYS_clock_gettime, clock, time);
    const char *skips = getenv("SHIM_SKIPS");
    struct stat file;
    if (clock == CLOCK_MONOTONIC && skips && !stat(skips, &file)) {
        time->tv_sec += file.st_size;
    }
    return result;
}

// Delays each lookup by SHIM_RESOLVES seconds.
int getaddrinfo(const char *node, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
    int (*resolve)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    const char *seconds = getenv("SHIM_RESOLVES");
    if (seconds) {
        sleep(atoi(seconds));
    }
    *(void **)&resolve = dlsym(RTLD_NEXT, "getaddrinfo");
    return resolve(node, service, hints, found);
}
