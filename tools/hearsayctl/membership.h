/* membership.h - the commands that deal with members, their tags, their keys and their services. */
#ifndef HEARSAYCTL_MEMBERSHIP_H
#define HEARSAYCTL_MEMBERSHIP_H

#include "member.h"

enum exit_status run_members(const struct options *o);
enum exit_status run_tag(const struct options *o);
enum exit_status run_leave(const struct options *o);
enum exit_status run_keygen(const struct options *o);
enum exit_status run_keys(const struct options *o);
enum exit_status run_services(const struct options *o);
enum exit_status run_drain(const struct options *o);
enum exit_status run_service_watch(const struct options *o);

/* members.c. Writes these text fields of a reply, and then its tags, into the open JSON object. */
void member_json(struct hs_reply reply, const char *const *fields, size_t fields_n);
/* Writes a map of texts as an object. */
void pairs_json(const char *key, struct hs_reply map);
/* services.c. Writes HEARSAY SERVICES with the user's name and filters, and leaves room for two
 * more words. Returns the number of words. */
enum { SERVICES_WORDS_MAX = 3 + 2 * FILTERS_MAX + 3 * 2 + 1 + 2 };
size_t services_request(const struct options *o, const char *words[SERVICES_WORDS_MAX]);
/* Writes an array with those instances of that command's reply that should get traffic. */
void services_chosen_json(struct hs_reply list);

/* tag.c. Splits KEY=VALUE into a key, which the caller frees, and the value. */
char *tag_split(const char *word, const char **value);

/* handover.c. Moves the slots of the node that listed `c` to another hearsayd node.
 * Ends the program if there is none, or if the slots do not move. */
void handover_slots(struct server *s, const struct options *o, struct cluster *c);

/* key_ids.c. Ends the program unless the path has a valid key file. */
struct hs_key_ids key_ids_read(const char *path);

#endif
