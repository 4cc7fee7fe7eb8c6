/* One save: a whole topology, or only the two epochs.
 *
 * When a tenth of 1,000 nodes fail, each of 300 voters saves 33 votes within seconds, and the file
 * has 150 KB. A vote changes only two numbers in the last line, so they are overwritten in place.
 * If that is not atomic, the file is replaced by a copy of itself with the new numbers. A large
 * file has blanks around the numbers, so that they stay in one sector and can gain digits.
 */
#include "store_int.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

static int replace(struct hs_store *s, const char *text, size_t n, struct store_epochs epochs,
                   const char **step)
{
    int fd = s->file.fd;
    int err = store_file_replace(&s->file, text, n, step);
    if (s->file.fd != fd) /* renamed, even if the directory could not be flushed */
        s->epochs = epochs;
    s->epochs.is_durable = err == 0;
    return err;
}

/* Replaces the file with `old`, in which `epochs` take the place `at`. */
static int replace_spliced(struct hs_store *s, const char *old, size_t old_n,
                           struct store_epochs at, const char *epochs, const char **step)
{
    struct store_epochs place = {.off = at.off, .len = strlen(epochs)};
    size_t len = place.len, rest_n = old_n - at.off - at.len;
    if (at.off >= STORE_PADDED_MIN) {
        size_t room = STORE_SECTOR - at.off % STORE_SECTOR;
        place.len = NODESCONF_EPOCHS_MAX;
        place.off += room < place.len ? room : 0;
    }
    char *text = hs_reserve(place.off + place.len + rest_n);
    if (text == NULL)
        return -ENOMEM;
    memcpy(text, old, at.off - 1);
    memset(text + at.off - 1, ' ', place.off + place.len - at.off + 1);
    text[place.off - 1] = '\n';
    memcpy(text + place.off, epochs, len);
    memcpy(text + place.off + place.len, old + at.off + at.len, rest_n);
    int err = replace(s, text, place.off + place.len + rest_n, place, step);
    hs_free(text);
    return err;
}

static int save_topology(struct hs_store *s, const struct store_job *job, const char *epochs,
                         const char **step)
{
    size_t n;
    job->t->current_epoch = job->current_epoch;
    job->t->last_vote_epoch = job->last_vote_epoch;
    store_kept_add(&s->kept, job->t);
    char *text = hs_nodesconf_text(job->t, &n);
    if (text == NULL)
        return -ENOMEM;
    const char *before = memrchr(text, '\n', n - 1);
    struct store_epochs at = {.off = before != NULL ? (size_t)(before + 1 - text) : 0,
                              .len = strlen(epochs)};
    int err = at.off < STORE_PADDED_MIN ? replace(s, text, n, at, step)
                                        : replace_spliced(s, text, n, at, epochs, step);
    hs_free(text);
    return err;
}

/* False if another program has edited the file. The next whole topology repairs that. */
static bool has_vars_in_place(const struct hs_store *s)
{
    static const char vars[] = "\nvars ";
    char found[sizeof(vars) - 1];
    return pread(s->file.fd, found, sizeof(found), (off_t)s->epochs.off - 1) == sizeof(found) &&
           memcmp(found, vars, sizeof(found)) == 0;
}

static int copy_with_epochs(struct hs_store *s, const char *epochs, const char **step)
{
    char *old;
    size_t old_n;
    int err = store_file_read(&s->file, &old, &old_n);
    if (err != 0)
        return err;
    bool is_truncated = old_n <= s->epochs.off + s->epochs.len; /* by another program */
    err = is_truncated ? -EIO : replace_spliced(s, old, old_n, s->epochs, epochs, step);
    hs_free(old);
    return err;
}

static bool overwrite(struct hs_store *s, const char *epochs, size_t len)
{
    char padded[NODESCONF_EPOCHS_MAX];
    memset(padded, ' ', sizeof(padded));
    memcpy(padded, epochs, len);
    return s->epochs.is_durable && (s->epochs.len == len || s->epochs.len == sizeof(padded)) &&
           store_file_overwrite(&s->file, s->epochs.off, padded, s->epochs.len);
}

int store_save(struct hs_store *s, const struct store_job *job, const char **step)
{
    char epochs[NODESCONF_EPOCHS_MAX];
    size_t len = nodesconf_epochs(epochs, job->current_epoch, job->last_vote_epoch);
    *step = "text";
    if (job->t != NULL) {
        int err = save_topology(s, job, epochs, step);
        if (err != 0)
            return err;
        *step = "the mark of the drain";
        s->is_drained = job->t->nodes[0].is_drained;
        return store_drain_mark(&s->file, s->is_drained);
    }
    *step = "read";
    if (!has_vars_in_place(s))
        return -EIO;
    if (overwrite(s, epochs, len))
        return 0;
    s->epochs.is_durable = false;
    return copy_with_epochs(s, epochs, step);
}
