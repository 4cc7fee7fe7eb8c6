/* checkpoint.c - encodes the entries of a checkpoint. Trailing zeros among the numbers are omitted,
 * so a healthy member costs little more than its record. */
#include "hearsay/wire_checkpoint.h"

#include <string.h>

enum { E_TYPE = 0, E_NUMBERS_N = 1, E_DATA_LEN = 2, E_ID = 6, E_NUMBERS = E_ID + HS_ID_LEN };

static int64_t clamp(int64_t number)
{
    const int64_t max = HS_CHECKPOINT_NUMBER_MAX;

    return number > max ? max : number < -max ? -max : number;
}

void hs_wire_checkpoint_put(struct hs_checkpoint_writer *w, const struct hs_checkpoint_entry *e)
{
    size_t numbers_n = HS_CHECKPOINT_NUMBERS;

    while (numbers_n > 0 && e->numbers[numbers_n - 1] == 0)
        numbers_n--;
    size_t data_off = E_NUMBERS + 8 * numbers_n;
    uint8_t *p = w->p + w->n;

    if (data_off + e->data_len > w->max - w->n) {
        w->omitted_n++;
        return;
    }
    p[E_TYPE] = e->type;
    p[E_NUMBERS_N] = (uint8_t)numbers_n;
    hs_put32(p + E_DATA_LEN, e->data_len);
    memcpy(p + E_ID, e->id.hex, HS_ID_LEN);
    for (size_t i = 0; i < numbers_n; i++)
        hs_put64(p + E_NUMBERS + 8 * i, (uint64_t)e->numbers[i]);
    if (e->data_len > 0)
        memcpy(p + data_off, e->data, e->data_len);
    w->n += data_off + e->data_len;
}

bool hs_wire_checkpoint_next(struct hs_checkpoint_reader *r, struct hs_checkpoint_entry *e)
{
    const uint8_t *p = r->p;

    if (r->left < E_NUMBERS)
        return false;
    size_t numbers_n = p[E_NUMBERS_N], data_off = E_NUMBERS + 8 * numbers_n;
    uint32_t data_len = hs_get32(p + E_DATA_LEN);

    if (data_off + data_len > r->left || !hs_wire_id_valid(p + E_ID))
        return false;
    *e =
        (struct hs_checkpoint_entry){.type = p[E_TYPE], .data = p + data_off, .data_len = data_len};
    memcpy(e->id.hex, p + E_ID, HS_ID_LEN);
    for (size_t i = 0; i < numbers_n && i < HS_CHECKPOINT_NUMBERS; i++)
        e->numbers[i] = clamp((int64_t)hs_get64(p + E_NUMBERS + 8 * i));
    r->p += data_off + data_len;
    r->left -= data_off + data_len;
    return true;
}
