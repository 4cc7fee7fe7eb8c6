/* One save: a whole topology, or only the two epochs.
 *
 * When a tenth of 1,000 nodes fail, each of 300 voters saves 33 votes within seconds, and the file
 * has 150 KB. A vote changes only two numbers in the last line, so they are overwritten in place.
 * If that is not atomic, the file is replaced by a copy of itself with the new numbers.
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

static int save_topology(struct hs_store *s, const struct store_job *job, size_t epochs_len,
                         const char **step)
{
    size_t n;
    job->t->current_epoch = job->current_epoch;
    job->t->last_vote_epoch = job->last_vote_epoch;
    store_kept_add(&s->kept, job->t);
    job->t->configured_tags = s->configured_tags;
    char *text = hs_nodesconf_text(job->t, &n);
    if (text == NULL)
        return -ENOMEM;
    const char *before = memrchr(text, '\n', n - 1);
    size_t off = before != NULL ? (size_t)(before + 1 - text) : 0;
    int err = replace(s, text, n, (struct store_epochs){.off = off, .len = epochs_len}, step);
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

static int copy_with_epochs(struct hs_store *s, const char *epochs, size_t len, const char **step)
{
    char *old;
    size_t old_n, off = s->epochs.off, rest = off + s->epochs.len;
    int err = store_file_read(&s->file, &old, &old_n);
    if (err != 0)
        return err;
    char *text = old_n > rest ? hs_reserve(off + len + old_n - rest) : NULL;
    if (text == NULL) {
        hs_free(old);
        return old_n > rest ? -ENOMEM : -EIO; /* another program has truncated the file */
    }
    memcpy(text, old, off);
    memcpy(text + off, epochs, len);
    memcpy(text + off + len, old + rest, old_n - rest);
    hs_free(old);
    struct store_epochs place = {.off = off, .len = len};
    err = replace(s, text, off + len + old_n - rest, place, step);
    hs_free(text);
    return err;
}

int store_save(struct hs_store *s, const struct store_job *job, const char **step)
{
    char epochs[NODESCONF_EPOCHS_MAX];
    size_t len = nodesconf_epochs(epochs, job->current_epoch, job->last_vote_epoch);
    *step = "text";
    if (job->t != NULL)
        return save_topology(s, job, len, step);
    *step = "read";
    if (!has_vars_in_place(s))
        return -EIO;
    if (s->epochs.is_durable && len == s->epochs.len &&
        store_file_overwrite(&s->file, s->epochs.off, epochs, len))
        return 0;
    s->epochs.is_durable = false;
    return copy_with_epochs(s, epochs, len, step);
}
