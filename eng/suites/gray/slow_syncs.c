// slow_syncs FILE PROGRAM [ARGUMENT...] becomes PROGRAM. Each of its syncs waits for as many seconds as FILE says at the time.
// Unlike strace, seccomp leaves all other system calls at full speed. Needs Linux 5.19.
#include <err.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static int listener;
static const char *delay_file;

static void *release_later(void *id) {
    double seconds;
    FILE *file = fopen(delay_file, "r");
    if (!file || fscanf(file, "%lf", &seconds) != 1) errx(1, "%s has no number of seconds", delay_file);
    fclose(file);
    usleep(seconds * 1e6);
    struct seccomp_notif_resp response = {.id = (uintptr_t)id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response)) warn("releasing a sync");
    return NULL;
}

int main(int count, char **arguments) {
    if (count < 3) errx(2, "usage: slow_syncs FILE PROGRAM [ARGUMENT...]");
    delay_file = arguments[1];
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_fsync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_fdatasync, 1, 0),
        BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &filter);
    if (listener < 0) err(1, "seccomp");

    pid_t child = fork();
    if (child < 0) err(1, "fork");
    if (child > 0) {
        execvp(arguments[2], arguments + 2);
        err(1, "%s", arguments[2]);
    }

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) {
        struct seccomp_notif sync = {0};
        pthread_t thread;
        // It fails when a signal has interrupted the sync, which then comes again.
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &sync)) continue;
        if (pthread_create(&thread, NULL, release_later, (void *)(uintptr_t)sync.id)) errx(1, "no thread for a sync");
        pthread_detach(thread);
    }
}
