/* No file of results gives a check a state from which its damping cannot continue. */
#include "checks_int.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    char text[RESULTS_TEXT_SIZE] = "";
    struct check c = {.target = 1, .damping.announced = HS_CHECK_PENDING};
    const struct hs_boot_time now = {.boot_id = 7, .uptime_ms = 5000, .wall_ms = 9000};

    memcpy(text, data, n < sizeof(text) ? n : sizeof(text) - 1);
    results_text_read(text, now, 1000, (struct check *[]){&c}, 1);
    HS_ASSERT(results_text_write((struct check *[]){&c}, 1, (struct results_date){now, 0}, text) <
              2 * RESULTS_LINE_SIZE);
    damping_step(&c.damping, (struct thresholds){0}, HS_CHECK_PASSED);
    HS_ASSERT(damping_is_valid(&c.damping));
    return 0;
}
