/* core_scripted_steps.c - runs the core of scripted_peers.h, and records its actions. */
#include "scripted_peers.h"

struct solo s;
struct scripted_peer peers[SCRIPTED_MAX];
struct script script;
struct hs_topo *snapshot;
static struct hs_topo *patched;

/* ---- the core's actions ---- */

static void expect_reaction(struct reaction r)
{
    ck_assert_uint_lt(script.reactions_n, REACTIONS_MAX);
    script.reactions[script.reactions_n++] = r;
}

static void record_item(const struct hs_item *item)
{
    struct scripted_peer *about = item->id == NULL ? NULL : &peers[peer_with(item->id)];
    struct hs_record_fields fields;

    if (about == NULL)
        return;
    if (item->type == HS_ITEM_MEMBER && about == &peers[SELF]) {
        hs_wire_record_read(item->data, item->data_len, &fields);
        about->version = item->number;
        about->life = fields.life;
        memcpy(script.own_ip, item->ip, HS_IP_LEN);
    }
    if (item->type == HS_ITEM_STATUS)
        about->told_status = (enum hs_mesh_status)item->small;
    if (item->type != HS_ITEM_TALLY || item->small != HS_TALLY_IDS)
        return;
    about->told_reporters_n = item->data_len / HS_ID_LEN;
    for (uint32_t off = 0; off < item->data_len; off += HS_ID_LEN)
        about->is_reported |= memcmp(item->data + off, id_of(SELF), HS_ID_LEN) == 0;
}

static void record_frame(const struct hs_action *a)
{
    struct reaction r = {
        .to = REACT_PING, .peer = script.links[a->send.link.ix].peer, .link = a->send.link};
    struct scripted_peer *p = &peers[r.peer];
    struct hs_view v;
    struct hs_item item;

    ck_assert_int_eq(hs_wire_check(s.acts.bytes + a->send.off, a->send.len, &v), HS_WIRE_OK);
    if (v.type <= HS_MSG_MEET) {
        p->got[v.type]++;
        p->got_abilities = hs_wire_marks(v.frame).abilities;
        p->got_fleet = v.frame[HS_OFF_FLEET];
    }
    if (v.type == HS_MSG_PING || v.type == HS_MSG_MEET)
        expect_reaction(r);
    if (v.type != HS_MSG_MESH)
        return;
    r.to = REACT_ASK;
    r.flags = p->got_flags = (uint8_t)hs_get64(v.frame + HS_OFF_MESH_FLAGS);
    p->asks_n += (r.flags & HS_MESH_WANTS_REPLY) != 0;
    script.asks_n += (r.flags & HS_MESH_WANTS_REPLY) != 0;
    p->closings_n += (r.flags & HS_MESH_CLOSING) != 0;
    if ((r.flags & HS_MESH_WANTS_REPLY) != 0)
        expect_reaction(r);
    for (uint32_t off = HS_MESH_HDR_LEN; hs_wire_item_next(&v, &off, &item);) {
        p->got_items[item.type]++;
        record_item(&item);
    }
}

static void record_actions(void)
{
    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++) {
        if (a->type == HS_ACT_CONNECT) {
            uint32_t i = (uint32_t)a->connect.port - CPORT;
            ck_assert_uint_lt(i, SCRIPTED_MAX);
            peers[i].dial = a->connect.dial;
            peers[i].dials_n++;
            memcpy(peers[i].dialled_ip, s.acts.bytes + a->connect.ip_off, HS_IP_LEN);
            script.dials_n++;
            script.dialled = i;
            expect_reaction(
                (struct reaction){.to = REACT_DIAL, .peer = i, .dial = a->connect.dial});
        } else if (a->type == HS_ACT_SEND && a->send.control) {
            record_frame(a);
        } else if (a->type == HS_ACT_CLOSE) {
            script.links[a->close.ix].is_up = false;
        } else if (a->type == HS_ACT_SAVE) {
            script.saves_n++;
        } else if (a->type == HS_ACT_NOTE) {
            script.notes[a->note.what]++;
            script.last_notes[a->note.what] = *a;
        } else if (a->type == HS_ACT_REPLY) {
            script.replies[a->reply.err]++;
        }
    }
}

/* ---- steps ---- */

void prepare_script(void)
{
    solo_init(&s);
    s.after_step = record_actions;
    memset(&script, 0, sizeof(script));
}

void start_from(struct hs_topo *boot)
{
    solo_create(&s, boot);
}

void stop(void)
{
    solo_fini(&s);
    hs_topo_destroy(snapshot);
    hs_topo_destroy(patched);
    snapshot = patched = NULL;
}

void step(struct hs_event ev)
{
    solo_step(&s, &ev);
}

void command(struct hs_cmd cmd)
{
    cmd.token = 1;
    step((struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

void command_succeeds(struct hs_cmd cmd)
{
    ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
}

void meet(uint32_t i, bool is_automatic)
{
    struct hs_cmd cmd = {.type = HS_CMD_MEET,
                         .meet.port = 7000,
                         .meet.cport = (uint16_t)(CPORT + i),
                         .meet.is_automatic = is_automatic};

    snprintf(cmd.meet.ip, HS_IP_LEN, "%s", peers[i].ip);
    command(cmd);
}

void forget(uint32_t i)
{
    command((struct hs_cmd){.type = HS_CMD_FORGET, .id = peers[i].id});
}

/* ---- time ---- */

static void react(struct reaction r)
{
    struct scripted_peer *p = &peers[r.peer];

    if (r.to == REACT_DIAL && p->host != HOST_SILENT) {
        p->dial = r.dial;
        if (p->host == HOST_ANSWERS)
            accepts(r.peer);
        else
            dial_fails(r.peer, (struct hs_event){.dial_failed.outcome = HS_DIAL_REFUSED});
    } else if (p->host == HOST_ANSWERS && is_up(r.link) && r.to == REACT_PING) {
        hello(r.link, HS_MSG_PONG);
    } else if (p->host == HOST_ANSWERS && is_up(r.link)) {
        add_record(r.peer);
        mesh_frame(r.link, HS_MESH_REPLY | (r.flags & HS_MESH_NEIGHBOUR));
    }
}

void stall(int64_t ms)
{
    s.now.mono.ms += ms;
    s.now.wall.ms += ms;
}

void run(int64_t ms)
{
    int64_t end = s.now.mono.ms + ms;

    for (;;) {
        for (uint32_t k = 0; k < script.reactions_n; k++)
            react(script.reactions[k]);
        script.reactions_n = 0;
        if (s.core->saves.done_seq < s.core->saves.seq) {
            step((struct hs_event){.type = HS_EV_SAVED, .saved_seq = s.core->saves.seq});
            continue;
        }
        int64_t at = later(hs_core_next_tick(s.core).ms, s.now.mono.ms);
        stall(sooner(at, end) - s.now.mono.ms);
        if (at > end)
            return;
        step((struct hs_event){.type = HS_EV_TICK});
    }
}

void run_one_tick(void)
{
    int64_t ms = hs_core_next_tick(s.core).ms - s.now.mono.ms;

    script.waited_ms += ms;
    ck_assert_msg(script.waited_ms <= RUN_UNTIL_MS_MAX, "the awaited condition never holds");
    run(ms);
}

uint32_t next_dial(void)
{
    uint32_t dials_n = script.dials_n;

    RUN_UNTIL(script.dials_n > dials_n);
    return script.dialled;
}

bool was_drawn(struct hs_prng dice, int64_t value, int64_t bound)
{
    for (; memcmp(&dice, &s.core->prng, sizeof(dice)) != 0; hs_prng_next(&dice)) {
        struct hs_prng copy = dice;
        if (hs_prng_below(&copy, (uint32_t)bound) == value)
            return true;
    }
    return false;
}

/* ---- what the core shows ---- */

const struct hs_topo *view(void)
{
    hs_topo_destroy(snapshot);
    return snapshot = solo_view(&s);
}

const struct hs_topo *saved(void)
{
    uint32_t nodes, open, strings;

    hs_topo_destroy(snapshot);
    hs_core_topo_need(s.core, &nodes, &open, &strings);
    snapshot = hs_topo_create(nodes + HS_CONTACTS_MAX, open, strings);
    ck_assert_ptr_nonnull(snapshot);
    hs_core_saved_topology(s.core, s.now, snapshot);
    return snapshot;
}

const struct hs_topo *published(void)
{
    static struct hs_core_places places;
    static uint64_t version;

    if (patched == NULL) {
        patched = hs_topo_create(s.opts.nodes_max, 0, s.opts.nodes_max * HS_TOPO_NODE_TEXTS_MAX);
        ck_assert_ptr_nonnull(patched);
        memset(&places, 0, sizeof(places));
        hs_core_topology_placed(s.core, s.now, &places, patched);
    } else if (version != hs_core_version(s.core)) {
        ck_assert(hs_core_topology_patch(s.core, s.now, &places, patched));
    }
    version = hs_core_version(s.core);
    return patched;
}

const struct hs_topo_node *published_node(uint32_t i)
{
    uint16_t ix = hs_topo_find(published(), &peers[i].id);

    ck_assert_uint_ne(ix, HS_TOPO_NONE);
    return &patched->nodes[ix];
}

bool is_listed(uint32_t i)
{
    return hs_topo_find(view(), &peers[i].id) != HS_TOPO_NONE;
}

const struct hs_topo_node *shown(uint32_t i)
{
    ck_assert_msg(is_listed(i), "peer %u is not listed", i);
    return &snapshot->nodes[hs_topo_find(snapshot, &peers[i].id)];
}

enum hs_member_state state_of(uint32_t i)
{
    return hs_topo_member_state(shown(i));
}

uint32_t notes_of(enum hs_note note)
{
    uint32_t n = 0;

    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++)
        n += a->type == HS_ACT_NOTE && a->note.what == note;
    return n;
}
