/* files.c - the page's own sources, from web/, inside the program.
 *
 * The assembler reads them, so they are there as they were written, and a file that is missing
 * ends the build. The scripts are one file for a browser: it asks once.
 */
#include "dashboard_int.h"

#include <string.h>

/* What is at the top of a later one may use the earlier ones. */
#define SCRIPTS \
    SOURCE("dom.js") \
    SOURCE("cluster.js") \
    SOURCE("history.js") \
    SOURCE("moment.js") \
    SOURCE("words.js") \
    SOURCE("verdict.js") \
    SOURCE("grid.js") \
    SOURCE("table.js") \
    SOURCE("services.js") \
    SOURCE("instances.js") \
    SOURCE("members.js") \
    SOURCE("commands.js") \
    SOURCE("panel.js") \
    SOURCE("problems.js") \
    SOURCE("story.js") \
    SOURCE("time.js") \
    SOURCE("find.js") \
    SOURCE("fleet.js") \
    SOURCE("source.js") \
    SOURCE("film.js") \
    SOURCE("page.js")

#define SOURCE(path) ".incbin \"web/" path "\"\n"

#define FILES(X) \
    X(index, "index.html", "text/html; charset=utf-8", SOURCE("index.html")) \
    X(style, "page.css", "text/css; charset=utf-8", SOURCE("page.css")) \
    X(icon, "icon.svg", "image/svg+xml", SOURCE("icon.svg")) \
    X(script, "page.js", "text/javascript; charset=utf-8", SCRIPTS)

#define X(name, path, type, sources) \
    extern const char page_file_##name[], page_file_##name##_end[]; \
    __asm__(".section .rodata\n" \
            "page_file_" #name ":\n" sources "page_file_" #name "_end: .byte 0\n" \
            ".previous\n");
FILES(X)
#undef X

static const struct {
    const char *path, *type, *from, *to;
} files[] = {
#define X(name, path, type, sources) {"/" path, type, page_file_##name, page_file_##name##_end},
    FILES(X)
#undef X
};

bool hs_dashboard_file(const char *path, struct hs_dashboard_file *out)
{
    const char *wanted = strcmp(path, "/") == 0 ? "/index.html" : path;
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        if (strcmp(files[i].path, wanted) == 0) {
            *out = (struct hs_dashboard_file){files[i].type, files[i].from,
                                              (size_t)(files[i].to - files[i].from)};
            return true;
        }
    }
    return false;
}
