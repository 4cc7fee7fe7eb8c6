/* fuzz_wire_tree.c - the input is what follows the light header of a run, and of a tree frame.
 *
 * A frame that passes the check must be readable to its last byte and no further.
 */
#include "wire_int.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool ok)
{
    if (!ok)
        abort();
}

static void read_run(const struct hs_view *v)
{
    struct hs_publish p;
    struct hs_run run;

    hs_wire_run(v, &run);
    require(run.messages_n > 0 && run.first + run.messages_n > run.first);
    uint32_t n, off = hs_wire_bodies(v, (uint32_t)(run.key % run.messages_n), &n);

    for (; n > 0; n--) {
        off += hs_wire_read_body(v->frame + off, &p);
        require(p.message + p.message_len <= v->frame + v->len);
    }
    require(off == v->len);
}

static void read_tree(const struct hs_view *v)
{
    uint8_t again[HS_ANNOUNCEMENT_MAX];
    struct hs_announcement a;
    uint32_t off = HS_TREE_HDR_LEN;

    while (hs_wire_announcement_next(v, &off, &a)) {
        uint32_t len = hs_wire_put_announcement(again, &a);
        require(a.held_n <= a.next && memcmp(again, v->frame + off - len, len) == 0);
    }
    require(off == v->len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint32_t len = HS_LIGHT_HDR_LEN + (uint32_t)size;
    uint8_t *frame = malloc(len);
    struct hs_view v;
    char text[256];

    require(frame != NULL);
    memcpy(frame + HS_LIGHT_HDR_LEN, data, size);
    for (int type = HS_MSG_RUN; type <= HS_MSG_TREE; type++) {
        wire_put_light(frame, (uint16_t)type, len);
        if (hs_wire_check(frame, len, &v) != HS_WIRE_OK)
            continue;
        (type == HS_MSG_RUN ? read_run : read_tree)(&v);
        require(hs_wire_text(&v, text, sizeof(text)) == strlen(text));
    }
    free(frame);
    return 0;
}
