/*
 * visitload.c - visitors who read documents over HTTP at a fixed rate, until the servers are fast.
 *
 * Build:  gcc -O2 -Wall -Wextra -o visitload visitload.c -lm
 * Usage:  visitload RATE DOCUMENTS BYTES PID SECONDS PORT...
 *
 * Each visitor opens a connection to a random port, reads a random document, and does not try again. A read is slow if it fails, or if it ends more
 * than a second after it was due. After the first second, the program freezes PID for SECONDS. With a PID of 0, it freezes nothing.
 * It ends when no read has been slow for CALM seconds, and prints a line of key=value:
 *   recovery_s   from the end of the freeze to the end of the last slow read; "none" if that is above LIMIT
 *   reads, slow, failed
 * A complete reply with status 200 must have BYTES. Any other size is an error, with exit status 2.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <math.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { FIRST_PORT_ARGUMENT = 6, MAX_HEAD = 512, TICK_MS = 2 };

/* In seconds. */
static const double SLOW = 1, FREEZE_AFTER = 1, CALM = 10, LIMIT = 60;

struct visit {
    int fd, has_ended;
    double due;
    size_t received;
    char head[MAX_HEAD + 1];
};

static int poller, documents, slow, failed;
static size_t document_bytes;
static double now, last_slow;
static pid_t frozen;

static void thaw(void)
{
    if (frozen) kill(frozen, SIGCONT);
    frozen = 0;
}

__attribute__((format(printf, 1, 2), noreturn)) static void die(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fputs("visitload: ", stderr);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    thaw();
    exit(2);
}

static void read_clock(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    now = (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static void end(struct visit *visit, int has_succeeded)
{
    close(visit->fd);
    visit->has_ended = 1;
    failed += !has_succeeded;
    if (has_succeeded && now - visit->due <= SLOW) return;
    slow++;
    last_slow = now;
}

/* It does not wait for the connection, because the backlog of a frozen server can be full. */
static void begin(struct visit *visit, double due, int port)
{
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    visit->due = due;
    if ((visit->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)) < 0) die("socket: %s", strerror(errno));
    if (connect(visit->fd, (struct sockaddr *)&address, sizeof address) && errno != EINPROGRESS) end(visit, 0);
    else epoll_ctl(poller, EPOLL_CTL_ADD, visit->fd, &(struct epoll_event){ .events = EPOLLOUT, .data.ptr = visit });
}

/* With HTTP/1.0, the body has no chunks, and ends with the connection. */
static void send_request(struct visit *visit)
{
    char request[MAX_HEAD];
    int length = sprintf(request, "GET /documents/doc-%ld HTTP/1.0\r\nHost: localhost\r\n\r\n", 1 + lrand48() % documents);
    if (send(visit->fd, request, (size_t)length, MSG_NOSIGNAL) != length) end(visit, 0);
    else epoll_ctl(poller, EPOLL_CTL_MOD, visit->fd, &(struct epoll_event){ .events = EPOLLIN, .data.ptr = visit });
}

static int has_document(const struct visit *visit)
{
    const char *blank_line = strstr(visit->head, "\r\n\r\n");
    if (!blank_line || strncmp(visit->head + strlen("HTTP/1.x"), " 200 ", 5)) return 0;
    size_t bytes = visit->received - (size_t)(blank_line + 4 - visit->head);
    if (bytes != document_bytes) die("a document has %zu bytes instead of %zu", bytes, document_bytes);
    return 1;
}

static void receive(struct visit *visit)
{
    static char rest[65536];
    ssize_t count = visit->received < MAX_HEAD ? recv(visit->fd, visit->head + visit->received, MAX_HEAD - visit->received, 0)
                                               : recv(visit->fd, rest, sizeof rest, 0);
    if (count > 0) visit->received += (size_t)count;
    else if (count == 0 || errno != EAGAIN) end(visit, count == 0 && has_document(visit));
}

static void tick(void)
{
    static struct epoll_event events[1024];
    int count = epoll_wait(poller, events, sizeof events / sizeof *events, TICK_MS);
    read_clock();
    for (int i = 0; i < count; i++) {
        if (events[i].events & EPOLLOUT) send_request(events[i].data.ptr);
        else receive(events[i].data.ptr);
    }
}

static void run(double rate, pid_t victim, double seconds, char **ports, int port_count)
{
    read_clock();
    double begun = now, thaw_at = victim ? begun + FREEZE_AFTER + seconds : begun;
    int planned = (int)ceil(rate * (thaw_at - begun + LIMIT + CALM)), next = 0, oldest = 0;
    struct visit *visits = calloc((size_t)planned, sizeof *visits);
    if (!visits) die("out of memory");
    while (now < fmax(last_slow, thaw_at) + CALM && last_slow <= thaw_at + LIMIT) {
        if (victim && now >= begun + FREEZE_AFTER) {
            if (kill(victim, SIGSTOP)) die("kill: %s", strerror(errno));
            frozen = victim;
            victim = 0;
        }
        for (; next < planned && begun + next / rate <= now; next++) begin(&visits[next], begun + next / rate, atoi(ports[lrand48() % port_count]));
        tick();
        if (now >= thaw_at) thaw();
        while (oldest < next && visits[oldest].has_ended) oldest++;
        if (oldest < next && now - visits[oldest].due > SLOW) last_slow = now;
    }
    for (int i = oldest; i < next; i++) slow += !visits[i].has_ended && now - visits[i].due > SLOW;
    if (last_slow > thaw_at + LIMIT) printf("recovery_s=none");
    else printf("recovery_s=%.2f", fmax(0, last_slow - thaw_at));
    printf(" reads=%d slow=%d failed=%d\n", next, slow, failed);
    free(visits);
}

int main(int argc, char **argv)
{
    struct rlimit files;
    if (argc <= FIRST_PORT_ARGUMENT || atoi(argv[1]) < 1 || (documents = atoi(argv[2])) < 1 || atoi(argv[3]) < 1 || atoi(argv[4]) < 0 || atoi(argv[5]) < 0)
        die("usage: visitload RATE DOCUMENTS BYTES PID SECONDS PORT..., all whole numbers; only PID and SECONDS may be 0");
    document_bytes = (size_t)atoi(argv[3]);
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    srand48(1);
    poller = epoll_create1(0);
    run(atoi(argv[1]), atoi(argv[4]), atoi(argv[5]), argv + FIRST_PORT_ARGUMENT, argc - FIRST_PORT_ARGUMENT);
    return 0;
}
