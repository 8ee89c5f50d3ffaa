/*
 * fanout.c - how long a message to many clients of several servers takes to reach the last one, and what it costs the servers.
 *
 * Build:  gcc -O2 -Wall -Wextra -o fanout fanout.c
 * Usage:  fanout CLIENTS BLOCKS MESSAGES PORT:PID...
 *
 * Opens CLIENTS connections (CshBBrain handshake), spread over the ports. Then, BLOCKS times, MESSAGES messages that begin with "g" and as many that
 * begin with "a", each of 100 bytes and each when the one before has reached everybody. Times run from sending to the last byte at the last client.
 * Prints a line of key=value pairs for each of the two kinds, one for "g" until the last socket has it while nobody reads,
 * and one with what a server answers to "m": what 100,000 memberships take.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { PAYLOAD = 100, FRAME = PAYLOAD + 2, MOST_SERVERS = 16 };

static int ports[MOST_SERVERS], pids[MOST_SERVERS], servers;

static void die(const char *what) { perror(what); exit(2); }

static double now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static double cpu_ms(void) /* of all servers */
{
    double sum = 0;
    for (int i = 0; i < servers; i++) {
        clockid_t clock;
        struct timespec t;
        if (clock_getcpuclockid(pids[i], &clock) || clock_gettime(clock, &t)) die("CPU of a server");
        sum += (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
    }
    return sum;
}

static int open_client(int port)
{
    static const char hello[] = "CshBBrain\r\nHost:127.0.0.1\r\nKey:dGhlIHNhbXBsZSBub25jZQ==\r\nProtocol:Clusters\r\n";
    struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    char answer[2048];
    int one = 1, have = 0, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to) < 0) die("connect");
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (send(fd, hello, sizeof hello - 1, MSG_NOSIGNAL) < 0) die("send");
    do {
        ssize_t n = recv(fd, answer + have, sizeof answer - 1 - (size_t)have, 0);
        if (n <= 0) die("handshake");
        have += (int)n;
        answer[have] = 0;
    } while (!strstr(answer, "Protocol:") || answer[have - 1] != '\n');
    return fd;
}

static double send_one(int ep, int fd, char kind, int clients) /* ms to the last client */
{
    static char buffer[64 * 1024];
    struct epoll_event events[512];
    char frame[FRAME] = { (char)0x82, PAYLOAD };
    long left = (long)clients * FRAME;
    memset(frame + 2, kind, PAYLOAD);
    double begun = now_ms();
    if (send(fd, frame, sizeof frame, MSG_NOSIGNAL) != FRAME) die("send");
    while (left > 0) {
        int n = epoll_wait(ep, events, 512, 10000);
        if (n <= 0) { fprintf(stderr, "%ld bytes have not come within 10 s\n", left); exit(2); }
        for (int i = 0; i < n; i++) {
            ssize_t got = recv(events[i].data.fd, buffer, sizeof buffer, MSG_DONTWAIT);
            if (got <= 0) die("recv");
            left -= got;
        }
    }
    return now_ms() - begun;
}

/* The same for clients that take no processor from the servers, as on other machines: they read later, and the kernel tells when it had the message for each. */
static double deliver_one(const int *fds, int clients, double within_ms)
{
    char frame[FRAME] = { (char)0x82, PAYLOAD };
    struct timespec begun, came;
    double last = 0;
    memset(frame + 2, 'g', PAYLOAD);
    clock_gettime(CLOCK_REALTIME, &begun);
    if (send(fds[0], frame, sizeof frame, MSG_NOSIGNAL) != FRAME) die("send");
    usleep((useconds_t)(within_ms * 1e3));
    for (int i = 0; i < clients; i++) {
        _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof came)];
        struct msghdr message = { .msg_iov = &(struct iovec){ frame, FRAME }, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control };
        if (recvmsg(fds[i], &message, MSG_WAITALL) != FRAME || !CMSG_FIRSTHDR(&message)) die("recvmsg");
        memcpy(&came, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof came);
        double ms = (double)(came.tv_sec - begun.tv_sec) * 1e3 + (double)(came.tv_nsec - begun.tv_nsec) / 1e6;
        if (ms > last) last = ms;
    }
    return last;
}

static int by_size(const void *a, const void *b) { double x = *(const double *)a, y = *(const double *)b; return (x > y) - (x < y); }

int main(int argc, char **argv)
{
    if (argc < 5) { fprintf(stderr, "usage: %s CLIENTS BLOCKS MESSAGES PORT:PID...\n", argv[0]); return 2; }
    int clients = atoi(argv[1]), blocks = atoi(argv[2]), messages = atoi(argv[3]), first = 0;
    for (; servers < argc - 4 && servers < MOST_SERVERS; servers++)
        if (sscanf(argv[4 + servers], "%d:%d", &ports[servers], &pids[servers]) != 2) { fprintf(stderr, "%s is not PORT:PID\n", argv[4 + servers]); return 2; }
    struct rlimit most;
    getrlimit(RLIMIT_NOFILE, &most);
    most.rlim_cur = most.rlim_max;
    setrlimit(RLIMIT_NOFILE, &most);

    int ep = epoll_create1(EPOLL_CLOEXEC), *fds = calloc((size_t)clients, sizeof *fds);
    if (!fds) die("calloc");
    for (int i = 0; i < clients; i++) {
        int fd = fds[i] = open_client(ports[i % servers]);
        struct epoll_event event = { .events = EPOLLIN, .data.fd = fd };
        if (epoll_ctl(ep, EPOLL_CTL_ADD, fd, &event) < 0) die("epoll_ctl");
        if (!i) first = fd;
    }
    sleep(2); /* the servers tell each other who is where */

    static const char kinds[2] = { 'g', 'a' };
    static const char *names[2] = { "group", "all" };
    double *times[2], cpu[2] = { 0 };
    int count[2] = { 0 };
    for (int k = 0; k < 2; k++) {
        if (!(times[k] = calloc((size_t)(blocks * messages), sizeof(double)))) die("calloc");
        for (int i = 0; i < messages; i++) send_one(ep, first, kinds[k], clients); /* compiled first */
    }
    for (int block = 0; block < blocks * 2; block++) {
        int k = block & 1;
        double before = cpu_ms();
        for (int i = 0; i < messages; i++) {
            times[k][count[k]++] = send_one(ep, first, kinds[k], clients);
            usleep(20000);
        }
        cpu[k] += cpu_ms() - before;
    }
    for (int k = 0; k < 2; k++) {
        qsort(times[k], (size_t)count[k], sizeof(double), by_size);
        printf("kind=%s clients=%d messages=%d p50_ms=%.1f max_ms=%.1f srv_cpu_ms_each=%.2f\n",
               names[k], clients, count[k], times[k][count[k] / 2], times[k][count[k] - 1], cpu[k] / count[k]);
    }
    close(ep);
    for (int i = 0; i < clients; i++) {
        setsockopt(fds[i], SOL_SOCKET, SO_TIMESTAMPNS, &(int){ 1 }, sizeof(int));
        setsockopt(fds[i], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){ .tv_sec = 10 }, sizeof(struct timeval));
    }
    usleep(100000); /* the kernel begins to note times a moment later */
    double within = times[0][count[0] / 2] * 1.5;
    for (int i = 0; i < messages; i++) times[0][i] = deliver_one(fds, clients, within);
    qsort(times[0], (size_t)messages, sizeof(double), by_size);
    printf("kind=delivered clients=%d messages=%d p50_ms=%.1f max_ms=%.1f\n", clients, messages, times[0][messages / 2], times[0][messages - 1]);

    char frame[FRAME] = { (char)0x82, PAYLOAD, 'm' }, answer[256] = { 0 };
    if (send(first, frame, sizeof frame, MSG_NOSIGNAL) != FRAME || recv(first, answer, sizeof answer - 1, 0) < 3) die("m");
    printf("kind=memberships count=100000 %s\n", answer + 2);
    return 0;
}
