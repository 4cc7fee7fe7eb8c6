/* Which words the file can carry. Reader and writer use the same rules, so
 * what is written can always be read back, here and by stock servers. */
#include "store_int.h"

#include <string.h>

bool nodesconf_hostname_valid(const char *text)
{
    return text[0] == '\0' || hs_wire_hostname_valid(text);
}

/* Stock refuses the punctuation below (Valkey 8 allows the colon). The line is
 * also split at blanks, quotes, commas and '=', which stock lets a name have and
 * then cannot read back. */
bool nodesconf_nodename_valid(const char *text)
{
    size_t n = strlen(text);
    for (size_t i = 0; i < n; i++)
        if ((uint8_t)text[i] <= ' ' || text[i] == 0x7f ||
            strchr("!#$%&()*+;<>?@[]^{|}~,='\"\\", text[i]) != NULL)
            return false;
    return n <= HS_HOSTNAME_MAX;
}

bool nodesconf_word_valid(const char *text)
{
    size_t n = strlen(text);
    for (size_t i = 0; i < n; i++)
        if ((uint8_t)text[i] <= ' ' || text[i] == 0x7f || strchr(",\"'\\", text[i]) != NULL)
            return false;
    return n > 0;
}

/* Numeric, or a name: stock servers accept one in cluster-announce-ip. */
bool nodesconf_address_valid(const char *text)
{
    return strlen(text) < HS_IP_LEN && hs_is_made_of(text, strlen(text), "-.:_%");
}
