/*
 * etcd.h - part of storeload.c: the gRPC call etcdserverpb.KV/Put over HTTP/2 (RFC 9113), with one call in flight per connection.
 * It only converts between bytes and calls. Keys and values must be shorter than 128 bytes, so that every length is one byte.
 */
#include <stdint.h>
#include <string.h>

enum { H2_DATA = 0, H2_HEADERS = 1, H2_RESET = 3, H2_SETTINGS = 4, H2_PING = 6, H2_GOAWAY = 7 };
enum { H2_END_STREAM = 1, H2_ACK = 1, H2_END_HEADERS = 4, H2_HEAD_BYTES = 9, H2_PING_BYTES = 8 };

/* The server sends a new ping as soon as the last is answered. A prompt answer would cost it one more send for every call. */
#define ETCD_CALLS_PER_PING 100

/* The preface, empty settings, and the largest receive window, which lasts for more than 50 million replies. */
static const char ETCD_PREFACE[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" "\0\0\0\4\0\0\0\0\0" "\0\0\4\10\0\0\0\0\0" "\x7f\xff\0\0";

/* HPACK (RFC 7541): the first call adds its headers to the server's table, and later calls refer to them. */
static const char ETCD_FIRST_HEADERS[] = "\x83\x86" "\x44\x14/etcdserverpb.KV/Put" "\x41\x09" "127.0.0.1" "\x5f\x10" "application/grpc" "\x40\2te\10trailers";
static const char ETCD_LATER_HEADERS[] = "\x83\x86\xc1\xc0\xbf\xbe";

struct etcd {
    uint32_t calls;
    int owes_settings, owes_ping, has_response;
    uint8_t ping[H2_PING_BYTES];
};

static int h2_frame(char *to, int type, int flags, uint32_t stream, const void *payload, int n)
{
    uint8_t head[H2_HEAD_BYTES] = { 0, n >> 8, n, type, flags, stream >> 24, stream >> 16, stream >> 8, stream };
    memcpy(to, head, sizeof head);
    memcpy(to + sizeof head, payload, (size_t)n);
    return H2_HEAD_BYTES + n;
}

static int protobuf_bytes(uint8_t *to, int field, const char *bytes, int n)
{
    to[0] = (uint8_t)(field << 3 | 2);
    to[1] = (uint8_t)n;
    memcpy(to + 2, bytes, (size_t)n);
    return 2 + n;
}

/* Writes the acknowledgements that are due and one call. Returns their length. */
static int etcd_put(struct etcd *e, char *to, const char *key, int key_bytes, const char *value, int value_bytes)
{
    uint32_t stream = 2 * e->calls + 1;
    int n = 0;
    if (e->owes_settings) {
        n += h2_frame(to + n, H2_SETTINGS, H2_ACK, 0, "", 0);
        e->owes_settings = 0;
    }
    if (e->owes_ping && e->calls % ETCD_CALLS_PER_PING == 0) {
        n += h2_frame(to + n, H2_PING, H2_ACK, 0, e->ping, H2_PING_BYTES);
        e->owes_ping = 0;
    }
    n += e->calls++
        ? h2_frame(to + n, H2_HEADERS, H2_END_HEADERS, stream, ETCD_LATER_HEADERS, sizeof ETCD_LATER_HEADERS - 1)
        : h2_frame(to + n, H2_HEADERS, H2_END_HEADERS, stream, ETCD_FIRST_HEADERS, sizeof ETCD_FIRST_HEADERS - 1);

    /* A gRPC message starts with a flag for compression and four bytes of length. */
    uint8_t message[5 + 2 * (2 + 127)] = { 0 };
    int length = protobuf_bytes(message + 5, 1, key, key_bytes);
    length += protobuf_bytes(message + 5 + length, 2, value, value_bytes);
    message[3] = (uint8_t)(length >> 8);
    message[4] = (uint8_t)length;
    e->has_response = 0;
    return n + h2_frame(to + n, H2_DATA, H2_END_STREAM, stream, message, 5 + length);
}

/*
 * Reads one frame and returns its length, or 0 if it is incomplete. If the frame ends the call, *good says whether the call succeeded:
 * a unary call that fails has no response message. Otherwise *good stays unchanged.
 */
static int etcd_read(struct etcd *e, const uint8_t *p, int n, int *good)
{
    if (n < H2_HEAD_BYTES) return 0;
    int length = p[0] << 16 | p[1] << 8 | p[2], type = p[3], flags = p[4];
    if (n < H2_HEAD_BYTES + length) return 0;
    if (type == H2_SETTINGS && !(flags & H2_ACK)) e->owes_settings = 1;
    if (type == H2_PING && !(flags & H2_ACK) && length == H2_PING_BYTES) {
        memcpy(e->ping, p + H2_HEAD_BYTES, H2_PING_BYTES);
        e->owes_ping = 1;
    }
    if (type == H2_DATA && length > 0) e->has_response = 1;
    if (type == H2_HEADERS && (flags & H2_END_STREAM)) *good = e->has_response;
    if (type == H2_RESET || type == H2_GOAWAY) *good = 0;
    return H2_HEAD_BYTES + length;
}
