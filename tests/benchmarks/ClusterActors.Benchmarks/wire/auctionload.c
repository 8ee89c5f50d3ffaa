/*
 * auctionload.c - the pages of an auction site: hub connections that watch a price and raise it.
 *
 * Build:  gcc -O2 -Wall -Wextra -o auctionload auctionload.c -lm
 * Usage:  auctionload rooms|grains|plain price|list|shared-list|personal-list|table|tracker PAGES AUCTIONS PORT...
 *
 * Opens the pages of new auctions, spread over the ports. With plain, the pages of an auction share a port.
 * With list, each page signs in as another user and shows a list of offers, whose newest is the price. With shared-list, rooms have one viewer for all.
 * With personal-list, they have another view for each user. With table, they keep the offers in a table.
 * With tracker, an auction is a list of 50 issues by rank, and five of them are in one workspace. A bid retitles an issue and gives it the next rank.
 * A page keeps its list and checks each row. Its price is the highest rank below which its list has no gap.
 * It prints a line when each page shows its price. Then it answers each line of its input with one of key=value:
 *   run RATE SECONDS   random pages click at random times, RATE times a second
 *   crash RATE PID     the same, but it kills PID after two seconds, and clicks until a newer bid has reached every page
 *   keep BIDS SECONDS  a random page clicks whenever fewer than BIDS wait for their reply
 *
 * Each bid raises the price by 1, so its reply names it. A latency lasts from the time at which a click was due until a page shows that price or a
 * higher one. A run ends when each bid has a price of its own and each page shows the last one. Anything else is an error, with exit status 2.
 * A page sends one bid at a time, as a hub runs them. It reconnects and repeats with the delays of live.js.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <math.h>
#include <netinet/tcp.h>
#include <poll.h>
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

enum { MAX_SERVERS = 16, BUFFER = 16384, MAX_REQUEST = 512, IDLE_TICK_MS = 100, SEPARATOR = 0x1e, NONE = -1, MAX_RATE = 100000 };

/* In seconds. The loop sleeps between ticks, so that no server pays for waking it. */
static const double TICK = 0.001, TIMER_INTERVAL = 0.01, PING_INTERVAL = 15, MAX_BACKLOG = 0.5, KILL_AFTER = 2, TIMEOUT = 90;

enum hub { ROOMS, GRAINS, PLAIN };

/* As in Workspaces.cs. */
enum { PROJECTS = 5, OPEN_ISSUES = 500, RANK_STRIDE = 137, MEMBERS = 50, LISTED = 50 };

enum workload { PRICE, LIST, SHARED_LIST, PERSONAL_LIST, TABLE, TRACKER };

static const char *const WORKLOADS[] = { "price", "list", "shared-list", "personal-list", "table", "tracker" };

enum phase { DISCONNECTED, UPGRADING, CONNECTED };

struct request {
    double due; /* INFINITY while it is in flight, or if there is none */
    int failures;
};

struct auction {
    long base;        /* the price before this run */
    int planned, clicked;
    double *click_at; /* by price above the base, the time of the click that got it; 0 until its reply */
    int first_new;    /* the lowest of them that was clicked after the kill */
};

struct page {
    int fd, server;
    enum phase phase;
    struct request connect, watch, bid;
    double sent_at;
    struct auction *auction;
    long price, bid_number;
    long streamed;    /* the last price of its current stream. A new stream can begin with an older one, if its instance is behind. */
    double *shown_at; /* by price above the base */
    int first_click, last_click;
    int listed;
    long ranks[2 * LISTED]; /* a patch can add before it removes */
    size_t wire_length, text_length;
    char text[BUFFER], wire[BUFFER];
};

struct click {
    double at;
    long rank;
    int page, next; /* the page's next click that waits */
};

static struct page *pages;
static struct auction *auctions;
static struct click *clicks;
static int page_count, auction_count, ports[MAX_SERVERS], server_count, poller;
static enum hub hub;
static enum workload workload;
static unsigned session; /* in the names of auctions and pages, so that a fleet can serve one generator after another */
static long waiting, messages, failures;
static double now, killed_at;
static char last_failure[MAX_REQUEST];

__attribute__((format(printf, 1, 2), noreturn)) static void die(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fputs("auctionload: ", stderr);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    exit(2);
}

static void *allocate(size_t count, size_t size)
{
    void *memory = calloc(count + 1, size);
    if (!memory) die("out of memory");
    return memory;
}

static void read_clock(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    now = (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static int number_of(const struct page *page) { return (int)(page - pages); }

static int lot_of(const struct page *page) { return (int)(page->auction - auctions); }

/* ------------------------------------------------------------ sending */

static void retry(struct request *request, const char *reason)
{
    request->due = now + drand48() * fmin(5, ldexp(0.5, request->failures++));
    failures++;
    snprintf(last_failure, sizeof last_failure, "%.500s", reason);
}

static void disconnect(struct page *page, const char *reason)
{
    close(page->fd);
    page->phase = DISCONNECTED;
    page->watch.due = page->bid.due = INFINITY;
    retry(&page->connect, reason);
}

static void send_bytes(struct page *page, const void *bytes, size_t length)
{
    page->sent_at = now;
    if (send(page->fd, bytes, length, MSG_NOSIGNAL | MSG_DONTWAIT) != (ssize_t)length) disconnect(page, "a send has failed");
}

__attribute__((format(printf, 2, 3))) static void send_message(struct page *page, const char *format, ...)
{
    static const unsigned char mask[4] = { 0x3a, 0xc5, 0x69, 0x17 };
    unsigned char frame[MAX_REQUEST] = { 0x81 };
    char text[MAX_REQUEST - 8];
    va_list arguments;
    va_start(arguments, format);
    size_t length = (size_t)vsnprintf(text, sizeof text, format, arguments), at = 2;
    va_end(arguments);
    text[length++] = SEPARATOR;
    frame[1] = (unsigned char)(0x80 | (length < 126 ? length : 126));
    if (length >= 126) {
        frame[at++] = (unsigned char)(length >> 8);
        frame[at++] = (unsigned char)length;
    }
    memcpy(frame + at, mask, 4);
    at += 4;
    for (size_t i = 0; i < length; i++) frame[at++] = (unsigned char)text[i] ^ mask[i % 4];
    send_bytes(page, frame, at);
}

/* Passes over a server that refuses the connection, as a load balancer does. */
static void send_upgrade(struct page *page)
{
#define UPGRADE "HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n" \
                "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: YXVjdGlvbmxvYWQgcGFnZQ==\r\n"
    char upgrade[MAX_REQUEST];
    const char *path = workload == TRACKER ? "tracker" : hub != ROOMS ? "lot" : workload == PERSONAL_LIST ? "personal" : workload == TABLE ? "table" : "lot";
    int length = workload == PRICE ? sprintf(upgrade, "GET /hubs/auction " UPGRADE "\r\n")
                                   : sprintf(upgrade, "GET /hubs/%s " UPGRADE "Authorization: Bearer user-%04d@example.com\r\n\r\n",
                                             path, workload == TRACKER ? number_of(page) % MEMBERS : number_of(page));
    for (int tries = 0, on = 1; tries < server_count; tries++, page->server = (page->server + 1 + number_of(page) % 2) % server_count) {
        struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons((uint16_t)ports[page->server]), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
        if ((page->fd = socket(AF_INET, SOCK_STREAM, 0)) < 0) die("socket: %s", strerror(errno));
        if (connect(page->fd, (struct sockaddr *)&address, sizeof address) == 0) {
            setsockopt(page->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
            epoll_ctl(poller, EPOLL_CTL_ADD, page->fd, &(struct epoll_event){ .events = EPOLLIN, .data.ptr = page });
            page->phase = UPGRADING;
            page->connect.due = INFINITY;
            page->wire_length = page->text_length = 0;
            send_bytes(page, upgrade, (size_t)length);
            return;
        }
        close(page->fd);
    }
    retry(&page->connect, "no server accepts connections");
}

static long number_after(const char *message, const char *name)
{
    const char *found = strstr(message, name);
    char *end = NULL;
    long number = found ? strtol(found + strlen(name), &end, 10) : 0;
    if (!found || !*end || !strchr("}],", *end)) die("expected a price after %s in %s", name, message);
    return number;
}

static int begins(const char *text, const char *start) { return strncmp(text, start, strlen(start)) == 0; }

#include "tracker.h"

static void send_watch(struct page *page)
{
    page->watch.due = INFINITY;
    page->streamed = NONE;
    if (workload == TRACKER) {
        send_query(page);
        return;
    }
    send_message(page, "{\"type\":%d,\"invocationId\":\"w\",\"target\":\"%s\",\"arguments\":[\"%x-%d\"]}", hub == ROOMS ? 4 : 1,
                 hub == ROOMS && workload == SHARED_LIST ? "WatchAsOne" : "Watch", session, lot_of(page));
}

static void send_bid(struct page *page)
{
#define BID "{\"type\":1,\"invocationId\":\"b\",\"target\":\"Bid\",\"arguments\":[\"%x-%d\",1"
    page->bid.due = INFINITY;
    if (page->phase != CONNECTED || page->first_click == NONE) return;
    if (workload == TRACKER)
        send_edit(page);
    else if (hub == ROOMS)
        send_message(page, BID ",\"command(%016x%016x,%ld,%ld)\"]}", session, lot_of(page), session, number_of(page), page->bid_number, page->bid_number);
    else if (hub == GRAINS)
        send_message(page, BID ",\"%016x%016x\",%ld]}", session, lot_of(page), session, number_of(page), page->bid_number);
    else
        send_message(page, BID "]}", session, lot_of(page));
}

/* ------------------------------------------------------------ receiving */

/* A snapshot, a patch and an offer of the peer all name the newest offer, whose amount is the price. */
static long price_in(struct page *page, const char *message, const char *name)
{
    long price = 0;
    if (workload == TRACKER) return price_of_list(page, message);
    if (workload == PRICE) return number_after(message, name);
    for (const char *offer = message; (offer = strstr(offer + 1, "\"amount\":"));) price = (long)fmax((double)price, (double)number_after(offer, ":"));
    if (price == 0 && !strstr(message, "\"price\":0,")) die("expected an offer in %s", message);
    return price;
}

static void show(struct page *page, long price)
{
    const struct auction *auction = page->auction;
    messages++;
    if (price > auction->base + auction->clicked) die("lot %d shows %ld after %ld bids", lot_of(page), price, auction->base + auction->clicked);
    if (hub == ROOMS && price < page->streamed + (workload != TRACKER)) die("a stream of lot %d has %ld after %ld", lot_of(page), price, page->streamed);
    page->streamed = price;
    for (; page->price < price; page->price++)
        if (page->price >= auction->base) page->shown_at[page->price - auction->base] = now;
}

static void confirm(struct page *page, long price)
{
    struct auction *auction = page->auction;
    long index = price - auction->base - 1;
    if (page->first_click == NONE || index < 0 || index >= auction->clicked || auction->click_at[index] != 0)
        die("a bid in lot %d got the price %ld, which is not its own", lot_of(page), price);
    const struct click *click = &clicks[page->first_click];
    auction->click_at[index] = click->at;
    if (click->at > killed_at && index < auction->first_new) auction->first_new = (int)index;
    waiting--;
    page->first_click = click->next;
    page->bid_number++;
    page->bid.failures = 0;
    send_bid(page);
}

static void receive_message(struct page *page, const char *message)
{
    int has_room_hub = hub == ROOMS && workload == TRACKER;
    if (begins(message, "{\"type\":2,")) {
        /* After an item with an error, the stream's completion begins the retry. */
        if (!has_room_hub || !strstr(message, "\"error\":")) show(page, price_in(page, message, "[{\"op\":\"replace\",\"path\":\"\",\"value\":"));
    } else if (begins(message, "{\"type\":1,")) {
        show(page, price_in(page, message, "\"arguments\":["));
    } else if (begins(message, "{\"type\":3,\"invocationId\":\"b\"")) {
        if (strstr(message, "\"error\":") || strstr(message, "\"kind\":")) retry(&page->bid, message);
        else confirm(page, number_after(message, has_room_hub ? "\"value\":" : "\"result\":"));
    } else if (begins(message, "{\"type\":3,\"invocationId\":\"w\"")) {
        if (hub == ROOMS || strstr(message, "\"error\":")) retry(&page->watch, message);
        else show(page, price_in(page, message, "\"result\":"));
    } else if (strcmp(message, "{}") == 0) {
        page->phase = CONNECTED;
        page->connect.failures = page->watch.failures = 0;
        if (has_room_hub) send_message(page, "{\"type\":1,\"invocationId\":\"h\",\"target\":\"ClusterActors.Hello\",\"arguments\":[]}");
        send_watch(page);
        send_bid(page);
    } else if (begins(message, "{\"type\":7")) {
        disconnect(page, message);
    } else if (!begins(message, "{\"type\":6") && !begins(message, "{\"type\":3,\"invocationId\":\"h\",\"result\"")) {
        die("unexpected message %s", message);
    }
}

static void receive_text(struct page *page, const char *text, size_t length)
{
    while (length > 0 && page->phase != DISCONNECTED) {
        const char *separator = memchr(text, SEPARATOR, length);
        size_t count = separator ? (size_t)(separator + 1 - text) : length;
        if (page->text_length + count > BUFFER) die("a message has more than %d bytes: %.100s", BUFFER, page->text);
        memcpy(page->text + page->text_length, text, count);
        page->text_length += count;
        text += count;
        length -= count;
        if (!separator) return;
        page->text[page->text_length - 1] = '\0';
        page->text_length = 0;
        receive_message(page, page->text);
    }
}

/* Handles the response to the upgrade, or a frame. Returns its length, or 0 if it is incomplete. */
static size_t receive_unit(struct page *page, const char *bytes, size_t available)
{
    if (page->phase == UPGRADING && bytes[0] == 'H') {
        const char *end = memmem(bytes, available, "\r\n\r\n", 4);
        if (!end) return 0;
        if (begins(bytes, "HTTP/1.1 101")) send_message(page, "{\"protocol\":\"json\",\"version\":1}");
        else disconnect(page, "the upgrade was refused");
        return (size_t)(end + 4 - bytes);
    }
    const unsigned char *frame = (const unsigned char *)bytes;
    if (available < 2 || (frame[1] == 126 && available < 4)) return 0;
    size_t header = frame[1] == 126 ? 4 : 2, length = frame[1] == 126 ? (size_t)(frame[2] << 8 | frame[3]) : frame[1];
    int opcode = frame[0] & 0x0f;
    if (frame[1] > 126) die("a frame is masked or has more than 64 KiB");
    if (available < header + length) return 0;
    if (opcode == 8) disconnect(page, "the server has closed the WebSocket");
    else if (opcode < 8) receive_text(page, bytes + header, length);
    return header + length;
}

static void receive(struct page *page)
{
    if (page->wire_length == BUFFER) die("a frame has more than %d bytes", BUFFER);
    ssize_t count = recv(page->fd, page->wire + page->wire_length, BUFFER - page->wire_length, MSG_DONTWAIT);
    if (count <= 0) {
        if (count == 0 || errno != EAGAIN) disconnect(page, "the connection was lost");
        return;
    }
    read_clock();
    size_t at = 0, end = page->wire_length + (size_t)count, used = 1;
    for (; used && at < end && page->phase != DISCONNECTED; at += used) used = receive_unit(page, page->wire + at, end - at);
    page->wire_length = end - at;
    memmove(page->wire, page->wire + at, page->wire_length);
}

static void tick(void)
{
    static struct epoll_event events[1024];
    static double timers_due;
    nanosleep(&(struct timespec){ .tv_nsec = (long)(TICK * 1e9) }, NULL);
    int count = epoll_wait(poller, events, sizeof events / sizeof *events, 0);
    for (int i = 0; i < count; i++) receive(events[i].data.ptr);
    read_clock();
    if (now < timers_due) return;
    timers_due = now + TIMER_INTERVAL;
    for (struct page *page = pages; page < pages + page_count; page++) {
        if (now >= page->connect.due) send_upgrade(page);
        if (now >= page->watch.due) send_watch(page);
        if (now >= page->bid.due) send_bid(page);
        if (page->phase == CONNECTED && now >= page->sent_at + PING_INTERVAL) send_message(page, "{\"type\":6}");
    }
}

/* ------------------------------------------------------------ runs */

static int pages_behind(void)
{
    int count = 0;
    for (const struct page *page = pages; page < pages + page_count; page++) count += page->price < page->auction->base + page->auction->clicked;
    return count;
}

static int are_all_live(void)
{
    for (const struct page *page = pages; page < pages + page_count; page++)
        if (page->price <= page->auction->base + page->auction->first_new) return 0;
    return 1;
}

static void settle(void)
{
    for (double deadline = now + TIMEOUT; waiting > 0 || pages_behind() > 0; tick())
        if (now > deadline) die("after %.0f s, %ld bids have no reply and %d pages are behind. Last failure: %s", TIMEOUT, waiting, pages_behind(), last_failure);
}

/* Returns the number of clicks, whose times count from 0. */
static int plan(double rate, double seconds)
{
    int count = (int)(rate * seconds);
    double at = 0;
    free(clicks);
    clicks = allocate((size_t)count, sizeof *clicks);
    for (struct auction *auction = auctions; auction < auctions + auction_count; auction++) {
        free(auction->click_at);
        *auction = (struct auction){ .base = auction->base + auction->clicked };
    }
    for (int i = 0; i < count; i++) {
        clicks[i] = (struct click){ .at = at -= log(1 - drand48()) / rate, .page = (int)(lrand48() % page_count), .next = NONE };
        pages[clicks[i].page].auction->planned++;
    }
    for (struct auction *auction = auctions; auction < auctions + auction_count; auction++) {
        auction->click_at = allocate((size_t)auction->planned, sizeof(double));
        auction->first_new = auction->planned;
    }
    for (struct page *page = pages; page < pages + page_count; page++) {
        free(page->shown_at);
        page->shown_at = allocate((size_t)page->auction->planned, sizeof(double));
    }
    return count;
}

static void click(int index, double begun)
{
    struct page *page = &pages[clicks[index].page];
    int is_idle = page->first_click == NONE;
    clicks[index].at += begun;
    clicks[index].rank = page->auction->base + ++page->auction->clicked;
    waiting++;
    *(is_idle ? &page->first_click : &clicks[page->last_click].next) = index;
    page->last_click = index;
    if (is_idle) send_bid(page);
}

static int ascending(const void *first, const void *second)
{
    double a = *(const double *)first, b = *(const double *)second;
    return (a > b) - (a < b);
}

static void report(int bids, int planned)
{
    size_t count = 0;
    double *latencies = allocate((size_t)bids * (size_t)(page_count / auction_count + 1), sizeof(double)), live_at = 0;
    for (const struct page *page = pages; page < pages + page_count; page++) {
        const struct auction *auction = page->auction;
        for (int i = 0; i < auction->clicked; i++) latencies[count++] = 1e3 * (page->shown_at[i] - auction->click_at[i]);
        live_at = fmax(live_at, page->shown_at[auction->first_new]);
    }
    qsort(latencies, count, sizeof(double), ascending);
    printf("bids=%d p50_ms=%.1f p99_ms=%.1f max_ms=%.1f messages_each=%.1f failures=%ld", bids, latencies[count / 2], latencies[count * 99 / 100],
           latencies[count - 1], (double)messages / bids, failures);
    if (killed_at < INFINITY) printf(" live_s=%.2f\n", live_at - killed_at);
    else printf(" unsent=%d\n", planned - bids);
    free(latencies);
}

/* Without a victim, it stops clicking when the servers have clearly fallen behind. */
static void run(double rate, double seconds, pid_t victim)
{
    int planned = plan(rate, seconds), next = 0;
    messages = failures = 0;
    killed_at = INFINITY;
    read_clock();
    for (double begun = now; next < planned && (victim ? !are_all_live() : waiting <= rate * MAX_BACKLOG + 10); tick()) {
        for (; next < planned && begun + clicks[next].at <= now; next++) click(next, begun);
        if (victim && killed_at == INFINITY && now >= begun + KILL_AFTER) {
            if (kill(victim, SIGKILL)) die("kill: %s", strerror(errno));
            read_clock();
            killed_at = now;
        }
    }
    settle();
    if (victim && !are_all_live()) die("some auctions had no bid in %.0f s: raise the rate", seconds);
    report(next, planned);
}

/* A closed loop. Its time includes the last deliveries, so a server gains nothing by replying before it serves its pages. */
static void keep(int in_flight, double seconds)
{
    int planned = plan(MAX_RATE, seconds), next = 0;
    messages = failures = 0;
    killed_at = INFINITY;
    read_clock();
    double begun = now;
    for (; now < begun + seconds; tick()) {
        for (; waiting < in_flight; next++) {
            if (next == planned) die("the servers take more than %d bids a second: raise MAX_RATE", MAX_RATE);
            clicks[next].at = 0;
            click(next, now);
        }
    }
    settle();
    printf("seconds=%.3f ", now - begun);
    report(next, next);
}

static void open_pages(void)
{
    auctions = allocate((size_t)auction_count, sizeof *auctions);
    pages = allocate((size_t)page_count, sizeof *pages);
    poller = epoll_create1(0);
    read_clock();
    for (int i = 0; i < page_count; i++) {
        int lot = (int)((long)i * auction_count / page_count);
        pages[i] = (struct page){ .server = (hub == PLAIN ? lot : i) % server_count, .auction = &auctions[lot], .price = NONE, .bid_number = 1,
                                  .first_click = NONE, .connect.due = now + i * TICK, .watch.due = INFINITY, .bid.due = INFINITY };
    }
    settle();
    printf("pages=%d\n", page_count);
}

/* Keeps the pages connected while another side is measured. */
static void await_command(void)
{
    while (poll(&(struct pollfd){ .fd = STDIN_FILENO, .events = POLLIN }, 1, IDLE_TICK_MS) == 0) tick();
}

int main(int argc, char **argv)
{
    struct rlimit files;
    char line[128], command[16];
    double rate, argument;
    if (argc < 6 || argc > 5 + MAX_SERVERS || (auction_count = atoi(argv[4])) < 1 || (page_count = atoi(argv[3])) < auction_count)
        die("usage: auctionload rooms|grains|plain WORKLOAD PAGES AUCTIONS PORT..., with at least one page for each auction");
    hub = strcmp(argv[1], "rooms") == 0 ? ROOMS : strcmp(argv[1], "grains") == 0 ? GRAINS : PLAIN;
    while (strcmp(argv[2], WORKLOADS[workload]) != 0)
        if (workload++ == TRACKER) die("the workload %s is unknown", argv[2]);
    session = (unsigned)getpid();
    for (int i = 5; i < argc; i++) ports[server_count++] = atoi(argv[i]);
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    setlinebuf(stdout);
    setbuf(stdin, NULL); /* poll does not see a command in the buffer */
    srand48(1);

    open_pages();
    for (await_command(); fgets(line, sizeof line, stdin); await_command()) {
        if (sscanf(line, "%15s %lf %lf", command, &rate, &argument) != 3) die("expected a command and two numbers, but got %s", line);
        if (strcmp(command, "run") == 0 && rate > 0 && rate * argument >= 1) run(rate, argument, 0);
        else if (strcmp(command, "crash") == 0 && rate >= 1 && argument > 1) run(rate, TIMEOUT, (pid_t)argument);
        else if (strcmp(command, "keep") == 0 && rate >= 1 && argument > 0) keep((int)rate, argument);
        else die("expected \"run RATE SECONDS\", \"keep BIDS SECONDS\" or \"crash RATE PID\", but got \"%s %g %g\"", command, rate, argument);
    }
    return 0;
}
