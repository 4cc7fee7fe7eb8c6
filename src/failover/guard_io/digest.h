/* digest.h - compares the settings of servers without keeping their values. */
#ifndef GUARD_IO_DIGEST_H
#define GUARD_IO_DIGEST_H

#include "hearsay/server_text.h"

enum { SETTINGS_MAX = 1024 }; /* further settings are compared, but a difference is not named */

/* An entry of the hash table of all settings that any server has reported. */
struct setting {
    char name[63]; /* "" if the entry is free */
    bool is_local; /* it may differ within a shard */
};

/* Stores a hash of the value at the setting's index. Returns the setting's term of the digest. */
uint64_t guard_io_digest(struct setting table[SETTINGS_MAX], uint32_t values[SETTINGS_MAX],
                         struct hs_arg name, struct hs_arg value);
/* A hash for sums, in which the order of the pairs does not matter. */
uint64_t guard_io_hash_pair(struct hs_arg name, struct hs_arg value);

#endif
