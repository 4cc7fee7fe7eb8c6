/* base_int.h - what the files of base share. */
#ifndef BASE_INT_H
#define BASE_INT_H

#include "hearsay/base.h"

#include <time.h>

/* A line as it is written: with its newline, and "<N>" before it for the journal. */
enum { BASE_LINE_MAX = HS_LOG_LINE_MAX + 3 };

extern const char BASE_MONTHS[12][4];

/* One line and where its parts come from. */
struct base_line {
    enum hs_log_level level;
    char role;
    struct tm local;
    int ms;
    int64_t east_s; /* of Greenwich */
    const struct hs_log_field *fields;
    uint32_t fields_n;
    const char *text;
    size_t text_n;
};

/* Into buf, cut to n - 1 bytes, without a newline. Returns its length; *text_at
 * is where what syslog wants begins, which has a time of its own. */
size_t base_line(const struct base_line *l, enum hs_log_format format, char *buf, size_t n,
                 size_t *text_at);

/* syslog's number for a level. */
int base_priority(enum hs_log_level level);

/* hs_log_syslog() with the socket's path; once in a process. */
int base_syslog_open(const char *path, const char *ident, int facility);
/* A log line's text, n bytes; nothing if syslog is not open. */
void base_syslog_put(enum hs_log_level level, const struct tm *local, const char *text, size_t n);

/* alloc.c. Like realloc() for a larger size, but keeps only the first `used` bytes. */
void *base_enlarge(void *p, size_t used, size_t n);

/* ---- sink.c ---- */

/* Whether log lines go to a file, so that standard error would not repeat them. */
bool base_sink_is_file(void);
bool base_sink_is_journal(void);
/* False: there is no room for the line. Waits for some for a tenth of a second, but not again
 * before a line was written. */
bool base_sink_put(const char *line, size_t n);
/* From here on lines wait for a thread that runs this, which calls base_sink_wait() and
 * base_sink_turn() in a loop. 0, or a negative errno. */
int base_sink_start(void *(*run)(void *));
/* Waits for something to do. False: a write has failed, and it is time to try another. */
bool base_sink_wait(void);
/* For that thread alone: bypasses the queue. False: the write has failed. */
bool base_sink_write(const char *line, size_t n);
/* Does what there is to do, for as long as that takes. 0, or a negative errno: the file could
 * not be opened again. Adds the lines that could not be written to *lost_n. */
int base_sink_turn(unsigned *lost_n);

/* ---- queue.c: any thread adds, one removes ---- */

/* False: it is full. */
bool base_queue_add(const char *line, size_t n);
/* The oldest line, until it is removed; NULL if there is none. */
const char *base_queue_first(size_t *n);
void base_queue_remove_first(void);
/* Are all lines gone that had been added when the end was this? */
uint64_t base_queue_end(void);
bool base_queue_is_past(uint64_t end);

/* By default, the heap commits 32 MiB at a time. */
void base_commit_heap_lazily(void);
/* The mono ms of the last allocation that has failed, or 0. */
int64_t base_alloc_failed_at(void);
/* Suspends the refusal of huge pages, which a new child process would inherit. */
void base_allow_huge_pages(bool allows);

/* ---- kept_files.c ---- */

/* Notes the whole text of a file. An empty file is not worth writing again. */
void base_kept_replace(const char *path, const char *text, size_t n, mode_t mode);
/* Notes a write within the file. */
void base_kept_overwrite(const char *path, size_t off, const char *text, size_t n);
bool base_kept_has(const char *path);
const char *base_kept_dir(void);
/* The path after that one, or the first path after NULL. NULL at the end. */
const char *base_kept_next(const char *path);
/* The text of such a path, from hs_alloc(). NULL if *n is 0, or without memory. */
char *base_kept_copy(const char *path, size_t *n, mode_t *mode);

/* ---- file.c ---- */

/* Like hs_file_replace(), but fails with -EEXIST instead of replacing a file. */
int base_file_create(const char *path, const char *text, size_t n, mode_t mode);

#endif
