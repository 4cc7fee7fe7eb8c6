/* store_int.h - what the files of this module share. */
#ifndef HEARSAY_STORE_INT_H
#define HEARSAY_STORE_INT_H

#include "hearsay/resp.h"
#include "hearsay/store.h"
#include "hearsay/tags.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

/* ---- text ---- */

enum {
    /* id address flags master ping pong epoch link, then slots. A slot can be
     * listed once as owned and once each as migrating and importing. */
    NODESCONF_FIELDS = 8,
    NODESCONF_ARGS_MAX = NODESCONF_FIELDS + 3 * HS_SLOTS,
};

/* The largest legal file is about 20 MiB: 16384 nodes, every slot on the move. */
enum { NODESCONF_MAX = 64 << 20 };

/* The only error of a parse that says nothing about the file. */
#define NODESCONF_NO_MEMORY "out of memory"

/* own_tags.c describes these sets of the vars line. */
enum { NODESCONF_CHOSEN, NODESCONF_LINES, NODESCONF_REPEATED, NODESCONF_TAG_SETS };

/* State of one parse. */
struct nodesconf {
    struct hs_topo *t;
    struct hs_conf_error *err;
    int64_t now_ms;
    uint32_t line;
    uint16_t myself;                      /* index, or HS_TOPO_NONE until its line came */
    uint32_t shards_mended;               /* replicas that had another shard-id than their master */
    uint32_t flags_dropped;               /* that a newer server knows */
    char flag_dropped[32];                /* the first of them */
    const char *tags[NODESCONF_TAG_SETS]; /* from the vars line, or NULL */
    bool is_drained;                      /* from the vars line */
    bool vars_seen;
    bool vote_unsure; /* the last line has no end */
    bool *line_seen;  /* per node: it had a line, so it is no placeholder */
    uint16_t *table;  /* hash of an id -> index + 1, open addressing */
    uint32_t table_mask;
    struct hs_arg *args;
    uint16_t migrating[HS_SLOTS], importing[HS_SLOTS]; /* index, or HS_TOPO_NONE */
};

/* Says what is wrong with the current line; returns false. */
bool nodesconf_refuse(struct nodesconf *p, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* The index of the node with that id, added without flags or address if it is
 * new. HS_TOPO_NONE, refused, if the id is malformed or no room is left. */
uint16_t nodesconf_node(struct nodesconf *p, const struct hs_arg *id, const char *what);
/* How much of a field to quote in a message. */
static inline int nodesconf_clip(size_t n)
{
    return n > 60 ? 60 : (int)n;
}

/* One line that is neither blank nor vars. */
bool nodesconf_node_line(struct nodesconf *p, int args_n);
/* ip:port[@cport][,hostname[,name=value...]] into node. */
bool nodesconf_address(struct nodesconf *p, const struct hs_arg *arg, struct hs_topo_node *node);

enum { NODESCONF_EPOCHS_MAX = 80 };
/* The start of the vars line, up to the last digit of the vote. Returns its length. */
size_t nodesconf_epochs(char to[NODESCONF_EPOCHS_MAX], uint64_t current, uint64_t last_vote);

/* own_tags.c. Where the value of a name in the vars line belongs; NULL if it is no set of tags. */
const char **nodesconf_tags_var(struct nodesconf *p, const struct hs_arg *name);
bool nodesconf_tags_read(struct nodesconf *p, const struct hs_arg *value, const char **into);
/* Gives the topology its tags, after all lines. */
void nodesconf_tags_complete(struct nodesconf *p);
enum { NODESCONF_TAGS_MAX = (NODESCONF_TAG_SETS + 1) * (32 + 3 * HS_TAGS_SIZE) };
#define NODESCONF_DRAINED "hearsayDrained"
/* Their part of the vars line. Returns its length. */
size_t nodesconf_tags_text(char to[NODESCONF_TAGS_MAX], const struct hs_topo *t);

/* Characters a host name, a node name or an address may have in the file; a
 * stock loader splits at or refuses the others. */
bool nodesconf_hostname_valid(const char *text);
bool nodesconf_nodename_valid(const char *text);
bool nodesconf_address_valid(const char *text);
/* Whether a word is read back as it was written. */
bool nodesconf_word_valid(const char *text);

/* ---- the file ---- */

enum { STORE_PATH_MAX = 1024, STORE_REASON_MAX = 256 };

/* The system calls that change something on disk. Tests put their own here, to
 * fail or to die at each of them in turn. */
struct store_io {
    int (*open)(const char *path, int flags, mode_t mode);
    int (*lock)(int fd); /* exclusive, without waiting */
    ssize_t (*write)(int fd, const void *p, size_t n);
    int (*fsync)(int fd);
    int (*rename)(const char *from, const char *to);
    ssize_t (*pwrite)(int fd, const void *p, size_t n, off_t off);
    int (*fdatasync)(int fd);
};

extern const struct store_io store_io_real;

struct store_file {
    const struct store_io *io;
    char path[STORE_PATH_MAX];
    char tmp[STORE_PATH_MAX + 32];
    char dir[STORE_PATH_MAX];
    int fd;          /* of the file at path; holds the lock. -1 if it could not be created */
    int replaced_fd; /* of the file that had the path before; -1 if it is closed */
    bool was_missing;
};

/* Opens, creates if missing, and locks. 0, or a negative errno: -EWOULDBLOCK
 * when another process holds it. */
int store_file_open(struct store_file *f, const struct store_io *io, const char *path);
/* After store_file_open() has failed with `err`. If the disk only refuses writes, locks the file
 * for reading, or leaves a missing file to the first store_file_replace(). Otherwise fails. */
int store_file_open_unwritable(struct store_file *f, int err);
/* Whether the file is empty, although hearsayd has not created it so. */
bool store_file_is_emptied(const struct store_file *f);
/* Whether an earlier node has left other state files. */
bool store_file_has_remains(const struct store_file *f);
/* Renames the file to PATH.damaged, and locks a new one if it can. 0 or a negative errno. */
int store_file_set_aside(struct store_file *f);
/* The whole file, from hs_alloc(), NUL-terminated. 0 or a negative errno; *text
 * is NULL for an empty file. */
int store_file_read(const struct store_file *f, char **text, size_t *n);
/* Makes new, renamed and removed names in the directory durable. 0 or a negative errno. */
int store_file_flush_dir(const struct store_file *f);
/* Whether another program has deleted or replaced the file. */
bool store_file_is_gone(const struct store_file *f);
/* Replaces the file by text: all of it, or nothing. 0, or a negative errno with
 * the step that failed in *step. */
int store_file_replace(struct store_file *f, const char *text, size_t n, const char **step);
/* Overwrites n bytes of the file: all of them, or none. False if that cannot be guaranteed or the
 * disk failed. The bytes are then undefined, and the caller must replace the file. */
bool store_file_overwrite(struct store_file *f, size_t off, const char *text, size_t n);
/* Frees the replaced file. That can wait for the disk, so a save is confirmed first. */
void store_file_close_replaced(struct store_file *f);
void store_file_close(struct store_file *f);

/* ---- drain_mark.c ---- */

bool store_drain_is_marked(const struct store_file *f);
/* Creates or removes the mark, if necessary. 0 or a negative errno. */
int store_drain_mark(const struct store_file *f, bool is_drained);

/* ---- kept.c ---- */

struct store_kept_node {
    struct hs_node_id id;
    const char *text;
};

struct store_kept {
    struct store_kept_node *v; /* by id; the texts are behind it */
    uint32_t n;
    const char *vars; /* NULL for nothing */
};

/* From the file, into a zeroed one; hs_free(k->v) it. False: no memory. */
bool store_kept_read(struct store_kept *k, const struct hs_topo *t);
/* Into what is to be saved. */
void store_kept_add(const struct store_kept *k, struct hs_topo *t);

/* ---- save.c ---- */

struct store_job {
    struct hs_topo *t;                       /* NULL: only the epochs change */
    uint64_t current_epoch, last_vote_epoch; /* they override those of t */
    uint64_t seq;
    bool is_pending, sync;
};

enum {
    STORE_SECTOR = 512, /* the smallest unit that a disk writes completely or not at all */
    STORE_PADDED_MIN = 128 * 1024, /* about 750 nodes; a smaller file is cheap to replace */
};

/* Where the file has the text of nodesconf_epochs(). */
struct store_epochs {
    size_t off, len;
    bool is_durable; /* false after a failure: a failed flush may have dropped dirty pages */
};

/* 0, or a negative errno with the step that failed in *step. */
int store_save(struct hs_store *s, const struct store_job *job, const char **step);

/* ---- the thread ---- */

enum { STORE_COALESCE_MS = 100 }; /* between saves that nothing waits for */

struct hs_store {
    struct store_file file;
    struct store_kept kept;
    enum hs_store_finding found;
    bool is_cache;
    struct hs_wake wake;   /* rung by submit and stop */
    struct hs_wake *owner; /* whom to tell */
    atomic_bool stop;
    _Atomic uint64_t saved, failures, asked;
    pthread_mutex_t task_lock; /* see hs_store_hold_tasks() */

    /* The slot. The lock is held for a few assignments, never across I/O. */
    pthread_mutex_t lock;
    struct store_job slot;
    int64_t due_since_ms;   /* when the current wait for a save began; 0 if none is due */
    void (*ask)(void *ctx); /* NULL: nothing */
    void *ask_ctx;
    char reason[STORE_REASON_MAX]; /* of the last failure, "" after a success */
    int error;                     /* its errno */
    /* The store thread's own. */
    int64_t last_save_ms, review_at;
    struct store_job last; /* the last job that succeeded, without its topology */
    struct store_epochs epochs;
    bool is_drained; /* by the last saved topology */
};

#endif
