/*
 * bareserver.c - makes the system calls of a durable write, or of a message to all clients, and nothing else: what it takes is the kernel's and the disk's.
 * It parses nothing, keeps no entries and knows only the two load generators: each read is one request.
 *
 * Build:  gcc -O2 -Wall -Wextra -o bareserver bareserver.c
 * Usage:  bareserver store PORT FILE [COPY_PORT]   for storeload: what a round has read goes to the copy, is written with one durable call, and is answered
 *         bareserver copy PORT FILE                writes what a store sends it likewise
 *         bareserver fanout PORT [OTHER_PORT]      for fanout: what a client sends goes to the other server, and to all clients
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>

enum { BLOCK = 4096, EVENTS = 256, REQUEST_MAX = 1024, GROUP_MAX = EVENTS * REQUEST_MAX, LOG_BYTES = 64 << 20, MOST_CLIENTS = 1 << 20 };

static const char HELLO[] = "CshBBrain\r\nAccept:bEVeGLZrb9fS3Rj8WzExJdCsedg=\r\nProtocol:Clusters\r\n";
static const char WRITTEN[] = "\x81\x1f" "ok=1&version=1.1.10000&acks=one";

static _Alignas(BLOCK) char group[GROUP_MAX + BLOCK]; /* its length, then its requests */
static char is_client[MOST_CLIENTS];
static int log_fd, other = -1, highest;

static void die(const char *what) { perror(what); exit(2); }

static void put(int fd, const void *bytes, size_t n) { send(fd, bytes, n, MSG_NOSIGNAL); }

static int open_socket(const char *port, int listens)
{
    struct sockaddr_in at = { .sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(port)), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    int one = 1, fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (listens ? bind(fd, (struct sockaddr *)&at, sizeof at) || listen(fd, 4096) : connect(fd, (struct sockaddr *)&at, sizeof at)) die(port);
    return fd;
}

static void open_log(const char *path) /* written once and then over and over, so that the file system has nothing to note */
{
    if ((log_fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_DIRECT, 0600)) < 0) die(path);
    for (off_t at = 0; at < LOG_BYTES; at += GROUP_MAX)
        if (pwrite(log_fd, group, GROUP_MAX, at) != GROUP_MAX) die(path);
    if (fsync(log_fd)) die(path);
}

static void write_group(size_t length)
{
    static off_t at;
    struct iovec part = { group, (length + BLOCK - 1) / BLOCK * BLOCK };
    if (at + part.iov_len > LOG_BYTES) at = 0;
    if (pwritev2(log_fd, &part, 1, at, RWF_DSYNC) != (ssize_t)part.iov_len) die("pwritev2");
    at += (off_t)(length / BLOCK * BLOCK);
}

static void commit(size_t length, const int *waiting, int count)
{
    char ack;
    memcpy(group, &length, sizeof length);
    if (other >= 0) put(other, group, length);
    write_group(length);
    if (other >= 0 && recv(other, &ack, 1, 0) != 1) die("the copy");
    for (int i = 0; i < count; i++) put(waiting[i], WRITTEN, sizeof WRITTEN - 1);
}

static void fan_out(const char *frame, size_t length)
{
    if (other >= 0) put(other, frame, length);
    for (int fd = 0; fd <= highest; fd++)
        if (is_client[fd]) put(fd, frame, length);
}

static void keep_copy(int listener)
{
    for (int fd; (fd = accept(listener, NULL, NULL)) >= 0; close(fd)) {
        size_t have = 0, length;
        for (ssize_t got; (got = recv(fd, group + have, sizeof group - have, 0)) > 0;) {
            memcpy(&length, group, sizeof length);
            if ((have += (size_t)got) < sizeof length || have < length) continue;
            write_group(length);
            put(fd, "", 1);
            have = 0;
        }
    }
}

static void watch(int ep, int fd)
{
    if (fd >= MOST_CLIENTS || epoll_ctl(ep, EPOLL_CTL_ADD, fd, &(struct epoll_event){ .events = EPOLLIN, .data.fd = fd })) die("accept");
    if (fd > highest) highest = fd;
}

static void serve(int listener, int stores)
{
    int ep = epoll_create1(0);
    for (watch(ep, listener);;) {
        struct epoll_event events[EVENTS];
        int waiting[EVENTS], count = 0, ready = epoll_wait(ep, events, EVENTS, -1);
        size_t length = sizeof length;
        for (int i = 0; i < ready; i++) {
            int fd = events[i].data.fd;
            if (fd == listener) { watch(ep, accept(listener, NULL, NULL)); continue; }
            ssize_t got = recv(fd, group + length, REQUEST_MAX, 0);
            if (got <= 0) { is_client[fd] = 0; close(fd); }
            else if (group[length] == HELLO[0]) { is_client[fd] = 1; put(fd, HELLO, sizeof HELLO - 1); }
            else if (stores) { length += (size_t)got; waiting[count++] = fd; }
            else fan_out(group + length, (size_t)got);
        }
        if (count) commit(length, waiting, count);
    }
}

int main(int argc, char **argv)
{
    int stores = argc > 3 && !strcmp(argv[1], "store"), copies = argc > 3 && !strcmp(argv[1], "copy"), fans = argc > 2 && !strcmp(argv[1], "fanout");
    if (!stores && !copies && !fans) { fprintf(stderr, "usage: %s store PORT FILE [COPY_PORT] | copy PORT FILE | fanout PORT [OTHER_PORT]\n", argv[0]); return 2; }
    struct rlimit most;
    getrlimit(RLIMIT_NOFILE, &most);
    most.rlim_cur = most.rlim_max;
    setrlimit(RLIMIT_NOFILE, &most);
    if (!fans) open_log(argv[3]);
    if (argc > (fans ? 3 : 4)) other = open_socket(argv[argc - 1], 0);
    if (copies) keep_copy(open_socket(argv[2], 1));
    else serve(open_socket(argv[2], 1), stores);
    return 2;
}
