/* fuzz_guard_io_reply.c - whatever a "server" or a "guard" answers, in pieces. */
#include "guard_io_int.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_settings(struct hs_reply pairs)
{
    static struct setting table[SETTINGS_MAX];
    static uint32_t values[SETTINGS_MAX];
    for (struct hs_reply name, value;
         hs_reply_shift(&pairs, &name) && hs_reply_shift(&pairs, &value);)
        guard_io_digest(table, values, (struct hs_arg){name.text, name.n},
                        (struct hs_arg){value.text, value.n});
}

static bool is_write(struct hs_arg command)
{
    return command.n % 2 == 1;
}

/* False if the bytes are not RESP. */
static bool read_all(struct hs_reply_reader *r)
{
    struct hs_reply one;
    struct hs_guard_info info = {0};
    struct info_extra extra;
    struct hs_guard_settings settings;
    struct hs_nodes_line listed;
    struct hs_guard_answer answer;
    struct hs_guard_question question;
    enum hs_reply_status status;
    while ((status = hs_reply_next(r, &one)) == HS_REPLY_OK) {
        guard_io_parse_info(&one, is_write, &info, &extra);
        guard_io_parse_users(&one, &settings);
        read_settings(one);
        hs_nodes_self(hs_text_lines(&one), &listed);
        if (!guard_io_get_answer(one.text, one.n, &answer))
            continue;
        char text[HS_CHANNEL_TEXT_LEN];
        guard_io_put_answer(text, &answer);
        struct hs_arg args[QUESTION_ARGS] = {{one.text, one.n}};
        HS_ASSERT(!guard_io_get_question(args, QUESTION_ARGS, &question));
    }
    return status == HS_REPLY_MORE;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct hs_reply_reader r;
    hs_reply_init(&r, GUARD_IO_REPLY_MAX);
    size_t step = size > 0 ? 1 + data[0] : 1;
    for (size_t off = 1; off < size;) {
        size_t room;
        char *to = hs_reply_room(&r, &room);
        size_t n = size - off < step ? size - off : step;
        n = n < room ? n : room;
        memcpy(to, data + off, n);
        hs_reply_add(&r, n);
        off += n;
        if (!read_all(&r))
            break;
    }
    hs_reply_fini(&r);
    return 0;
}
