/* json_read.h - reads values from a JSON text in place. */
#ifndef HEARSAY_BENCH_JSON_READ_H
#define HEARSAY_BENCH_JSON_READ_H

#include <stdbool.h>
#include <stddef.h>

/* The text of one value. An absent value has no text. */
struct json {
    const char *p;
    size_t n;
};

/* The text's only value, which is absent if the text is NULL or not valid JSON. */
struct json json_parse(const char *text);
/* Takes the first element of an array, or the first member of an object. False at the end. */
bool json_shift(struct json *rest, struct json *key, struct json *value);
struct json json_member(struct json object, const char *key);
bool json_equals(struct json a, struct json b);
/* The member's number, or NAN. */
double json_number(struct json object, const char *key);
/* Copies a string in a form that is safe to print. Any other value gives "". Returns `to`. */
const char *json_text(struct json value, char *to, size_t size);

enum { JSON_TEXT_SIZE = 1024 };
#define JSON_TEXT(value) json_text(value, (char[JSON_TEXT_SIZE]){0}, JSON_TEXT_SIZE)

#endif
