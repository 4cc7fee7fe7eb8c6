/* Any bytes, as a file of registrations, are refused or survive a save and every kind of change.
 * As a file of reports, they survive a save too. */
#include "registry_int.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static struct hs_field_buffer first, second;
static struct composition composition;
static char text[REGISTRY_TEXT_SIZE(HS_DEFINITIONS_MAX)];

static void assert_loads(struct hs_fields f)
{
    uint32_t line;
    size_t n = registry_text_write(f, text);
    const char *why = registry_text_read(text, n, &second, &composition, &line);
    HS_ASSERT(why == NULL);
    HS_ASSERT(hs_fields_count(hs_fields_of(&second), "check=") == hs_fields_count(f, "check="));
}

static void assert_reports_load(void)
{
    static struct hs_beats read, again;
    static char saved[REPORTS_TEXT_SIZE], reason[HS_DRAIN_REASON_SIZE];
    const hs_mono now = {1000};
    const struct hs_boot_time boot = {7, 5000, INT64_C(1800000000000)};
    reports_text_read(text, now, boot, &read, reason);
    for (uint32_t i = 0; i < read.n; i++)
        read.v[i].ttl_ms = 1;
    reports_text_write(&read, reason, now, boot, saved);
    bool is_whole = reports_text_read(saved, now, boot, &again, reason);
    HS_ASSERT(is_whole);
    HS_ASSERT(again.n == read.n);
}

static void change(struct hs_registry *r, struct hs_fields section, uint8_t choice)
{
    static struct hs_field_buffer configured;
    const char *id = hs_fields_get(section, "id=", "");
    hs_fields_clear(&configured);
    if (choice & 1)
        hs_fields_append(&configured, section);
    hs_registry_configure(r, &configured, 0);
    hs_registry_maintain(r, id, choice & 2 ? "reason" : NULL);
    hs_registry_register(r, section);
    for (struct hs_fields check; hs_fields_shift(&section, "check=", &check);) {
        hs_registry_add(r, choice & 4 ? id : "", check);
        hs_registry_report(r, hs_fields_get(check, "check=", ""), HS_CHECK_FAILED);
        if (choice & 8)
            hs_registry_remove(r, hs_fields_get(check, "check=", ""));
    }
    if (choice & 16)
        hs_registry_deregister(r, id);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    uint32_t line;
    if (n >= sizeof(text))
        return 0;
    memcpy(text, data, n);
    text[n] = '\0';
    assert_reports_load();
    if (registry_text_read(text, n, &first, &composition, &line) != NULL)
        return 0;
    struct hs_registry *r = hs_registry_create(&(struct hs_registry_conf){0});
    registry_restore(r, hs_fields_of(&first));
    for (struct hs_fields rest = hs_fields_of(&first), f; hs_fields_shift(&rest, "service=", &f);)
        change(r, f, (uint8_t)(f.end - f.p));
    assert_loads(hs_fields_of(&r->registered));
    hs_registry_destroy(r);
    return 0;
}
