/* text_file.h - reads a text file that a user has saved, with any editor or shell.
 *
 * Parsers get UTF-8 without a byte-order mark. UTF-16, which PowerShell's '>' writes, is converted.
 * Other bytes stay as they are, because a password may have any. Line ends stay too.
 *
 * Threads: any. The reads block.
 * Errors:  negative errno values. After -EFBIG, the buffer has the beginning of the file.
 */
#ifndef HEARSAY_TEXT_FILE_H
#define HEARSAY_TEXT_FILE_H

#include "hearsay/buffer.h"

#define HS_TEXT_MARK "\xef\xbb\xbf" /* the byte-order mark in UTF-8 */

/* Appends the decoded text of a file or a pipe of at most `max` bytes. */
int hs_text_file_read(const char *path, size_t max, struct hs_buffer *out);

/* The two halves of that function. The first appends all bytes up to the end of the file. */
int hs_text_read_bytes(int fd, size_t max, struct hs_buffer *out);
void hs_text_decode(const char *bytes, size_t n, struct hs_buffer *out);

/* The length of the first line, including its CR, LF or CRLF. */
size_t hs_text_line_len(const char *text, size_t n);

/* For input that is not decoded as a whole: the length of HS_TEXT_MARK at its start, or 0. */
size_t hs_text_mark_len(const char *bytes, size_t n);
bool hs_text_is_utf16(const char *bytes, size_t n);

#endif
