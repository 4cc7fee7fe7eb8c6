/* Frames that are dropped have a line in the log, once for each peer and reason. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_fixture.h"

#include <stdio.h>
#include <stdlib.h>

static uint8_t frame[1000];

/* How often the log has this text. */
static uint32_t log_has(const char *path, const char *text)
{
    static char log[65536];
    FILE *f = fopen(path, "r");
    uint32_t n = 0;

    ck_assert_ptr_nonnull(f);
    log[fread(log, 1, sizeof(log) - 1, f)] = '\0';
    fclose(f);
    for (const char *at = log; (at = strstr(at, text)) != NULL; at++)
        n++;
    return n;
}

TEST(the_log_says_once_per_peer_and_reason_what_is_dropped)
{
    char path[] = "/tmp/hs-dropped-XXXXXX";

    close(mkstemp(path));
    ck_assert_int_eq(hs_log_open(path), 0);
    fix_create();
    fix_start();
    int fd = peer_connect(bus_port);
    uint32_t n = peer_frame(frame, 200, 1);
    hs_put32(frame + HS_LIGHT_HDR_LEN, 0x7fffffff); /* the channel's length */
    for (int i = 0; i < 3; i++)
        peer_write(fd, frame, n);
    FIX_UNTIL(fix_count("wire_payload") == 3);
    ck_assert_uint_eq(log_has(path, "Dropped a publish from 127.0.0.1: the lengths"), 1);

    /* Another reason has its line, too, as soon as one may be written again. */
    n = peer_frame(frame, 200, 1);
    hs_put16(frame + HS_OFF_VER, 77);
    FIX_WAIT(log_has(path, "protocol version is not supported") > 0, {
        peer_write(fd, frame, n);
        fix_play_ms(100);
    });
    fix_play_ms(1100);
    uint64_t before = fix_count("wire_version");
    peer_write(fd, frame, n);
    FIX_UNTIL(fix_count("wire_version") > before);
    ck_assert_uint_eq(log_has(path, "Dropped"), 2);
    ck_assert_uint_eq(seen.down_n, 0);
    close(fd);
    fix_stop();
    hs_log_open("");
    unlink(path);
}

FIXTURE(.setup = fix_conf, .timeout_s = 120);
