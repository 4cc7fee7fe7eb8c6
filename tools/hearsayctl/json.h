/* json.h - JSON on standard output. Text is escaped, and otherwise unchanged. */
#ifndef HEARSAYCTL_JSON_H
#define HEARSAYCTL_JSON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Keeps the next value instead of printing it. json_captured() returns that line, for hs_free(). */
void json_capture(void);
char *json_captured(void);
/* Drops an unfinished value, so that an error can take its place. */
void json_discard(void);

/* One JSON value per line. key is NULL at the top level and in arrays. */
void json_open(const char *key, char bracket);
void json_close(char bracket);
void json_text(const char *key, const char *text, size_t n);
void json_string(const char *key, const char *text); /* NULL becomes null */
void json_value(const char *key, const char *line);  /* from json_captured() */
void json_number(const char *key, int64_t value);
void json_decimal(const char *key, double value);
void json_bool(const char *key, bool value);

#endif
