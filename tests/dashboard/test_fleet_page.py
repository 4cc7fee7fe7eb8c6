#!/usr/bin/env python3
# test: group=waiting load=35 jobs=nightly
"""A fleet's page tells the truth about the past, and stays usable on any screen."""
import re
import signal
import time
import urllib.request

import lib
from lib.page_case import Node, PageTest, free_port

ROWS = "[...byId('member-rows').rows].map((row) => row.cells[0].textContent).join()"
FOCUS = "document.activeElement.textContent"
OVERFLOW = "document.documentElement.scrollWidth - document.documentElement.clientWidth"


def luminance(colour):
    """As WCAG defines it."""
    parts = [((int(part) / 255 + 0.055) / 1.055) ** 2.4 for part in re.findall(r"\d+", colour)]
    return 0.2126 * parts[0] + 0.7152 * parts[1] + 0.0722 * parts[2]


class FleetPage(PageTest):
    def member(self, name, *args):
        return self.keep(Node("--fleet", "prod", "--name", name, "--cluster-node-timeout", 10000,
                              *args)).start()

    def open(self, name, *others, args=()):
        http = free_port()
        self.seed = self.member(name, "--metrics-port", http, *args)
        self.page = self.browse(f"http://127.0.0.1:{http}/")
        members = [self.member(other, "--join", f"127.0.0.1:{self.seed.port}") for other in others]
        self.shows("byId('member-rows').rows.length", 1 + len(others))
        return members

    def shows(self, script, text):
        self.page.until(f"{script} === {text!r}")

    def outage_of(self, member):
        """Returns a moment at which the member had failed."""
        member.stop(signal.SIGKILL)
        self.page.until("byId('story').textContent.includes('has failed')")
        return int(time.time() * 1000)

    def test_an_outage_survives_a_forget_but_is_unknown_after_a_restart(self):
        _, web = self.open("lb", "db", "web")
        web_id = web.call("CLUSTER", "MYID")
        self.watched_moment(self.page)
        moment = self.outage_of(web)
        self.assertEqual(self.seed.call("CLUSTER", "FORGET", web_id), "OK")
        self.shows(ROWS, "db,lb")
        self.page.run(f"go({{at: {moment}}})")
        self.shows("byId('member-count').textContent", "1 member was down.")
        self.shows(ROWS, "web")
        self.seed.stop(signal.SIGUSR2)
        self.seed.start()
        self.page.until("byId('verdict').textContent.startsWith('This page cannot know')")
        self.assertNotIn("failed", self.page.run("byId('figures').textContent"))

    def at(self, moment):
        """Returns the headline and the rows of that moment."""
        self.page.run(f"go({{at: {moment}}})")
        self.page.until("moment.at === page.state.at && (drawAll(), true)")
        return self.page.run(f"byId('verdict').textContent + ': ' + {ROWS}")

    def test_a_member_that_was_first_seen_down_stays_in_the_past_after_a_forget(self):
        _, web = self.open("lb", "db", "web")
        web_id = web.call("CLUSTER", "MYID")
        self.outage_of(web)
        http = free_port()
        late = self.member("late", "--metrics-port", http, "--join", f"127.0.0.1:{self.seed.port}")
        self.page.open(f"http://127.0.0.1:{http}/")
        self.shows("page.present.self.name", "late")
        moment = self.watched_moment(self.page)
        self.assertEqual(late.call("CLUSTER", "FORGET", web_id), "OK")
        self.shows(ROWS, "db,late,lb")
        self.assertRegex(self.at(moment), "^1 member was down at .*: web$")
        self.assertRegex(self.at("Date.now()"), "^This member saw no member down at .*: $")

    def test_the_past_needs_no_events_and_a_pause_and_the_future_are_unknown(self):
        _, web = self.open("lb", "db", "web")
        calm = self.watched_moment(self.page)
        down = self.outage_of(web)
        for i in range(300):
            self.seed.call("HEARSAY", "TAG", "SET", "turn", i)
        self.seed.process.send_signal(signal.SIGSTOP)
        time.sleep(4)
        paused = int(time.time() * 1000)
        self.seed.process.send_signal(signal.SIGCONT)
        self.page.call("Page.reload")
        self.page.until("page.present")
        self.assertRegex(self.at(calm), "^This member saw no member down at .*: $")
        self.assertRegex(self.at(down), "^1 member was down at .*: web$")
        self.assertRegex(self.at(paused), "^This page cannot know .*: $")
        for future in "Date.now() + 60000", repr("9" * 30):
            self.assertEqual(self.at(future), "That time is in the future: ")
            self.assertNotRegex(self.page.run("document.body.innerText"), "NaN|undefined")
        self.assertEqual(self.page.errors, [])

    def test_a_drain_shows_without_a_service_and_its_reason_is_found(self):
        port = free_port()
        bare, = self.open("lb", "bare", args=(
            "--service", "web", 80, "none", "--consul-port", port, "--consul-register", "yes"))
        bare.call("HEARSAY", "DRAIN")
        urllib.request.urlopen(urllib.request.Request(
            f"http://127.0.0.1:{port}/v1/agent/maintenance?enable=true&reason=kernel",
            method="PUT")).close()
        self.page.run(f"go({{node: '{bare.call('CLUSTER', 'MYID')}'}})")
        self.shows("document.querySelector('.pill')?.textContent", "up, but drained")
        self.page.run("go({q: 'KERNEL'})")
        self.shows(ROWS, "lb")
        self.shows("byId('member-rows').querySelector('.note').textContent", "drained: kernel")

    def test_the_filter_ignores_the_case_of_other_alphabets(self):
        self.open("Łódź-élan", "Рига-" + "x" * 20, "ΟΔΌΣ")
        for word, name in ("łódź", "Łódź"), ("ŁÓDŹ", "Łódź"), ("рИГА", "Рига"), ("οδός", "ΟΔΌΣ"):
            self.page.run(f"go({{q: '{word}'}})")
            self.page.until(f"page.present.asked.q === '{word}' && (drawAll(), true)")
            self.assertRegex(self.page.run(ROWS), f"^{name}[^,]*$")

    def test_the_keyboard_keeps_its_focus_and_moves_the_slider_visibly(self):
        self.open("lb", "db", args=("--service", "web", 80, "none"))
        for before, control, after in (({}, "#service-list a", "instances"),
                                       ({}, "#trail a", "members"),
                                       ({"q": "db"}, "#member-count a", "members"),
                                       ({"at": 1}, "#now", "moment")):
            self.page.run(f"go({before})")
            element = f"document.querySelector('{control}')"
            self.page.until(f"{element} && canHaveFocus({element})")
            self.page.run(f"{element}.focus()")
            self.page.call("Input.dispatchKeyEvent", type="keyDown", key="Enter", text="\r",
                           windowsVirtualKeyCode=13)
            self.shows("document.activeElement.id", after)
        self.page.press("ArrowLeft")
        self.page.until("page.state.at !== null")
        self.assertEqual(self.page.run("+byId('moment').value"), 9800)

    def test_only_the_odd_release_stands_out_and_is_legible(self):
        self.open("lb", "db", "web")
        self.page.until("!source.asking")
        notes, colours = self.page.run("""
            page.present.usual_release = page.present.members.rows[0].release;
            [...page.present.nodes.values()].find(({name}) => name === 'db').release = '9.9.9';
            drawAll();
            [[...document.querySelectorAll('td .note')].map((note) => note.textContent),
             [getComputedStyle(document.querySelector('td .note')).color,
              getComputedStyle(byId('member-table')).backgroundColor]]""")
        self.assertEqual(notes, ["9.9.9"])
        text, paper = map(luminance, colours)
        self.assertGreaterEqual((paper + 0.05) / (text + 0.05), 4.5)

    def test_cards_have_working_commands_and_move_no_row_or_focus(self):
        _, web = self.open("lb", "db", "web")
        top = "byId('member-table').getBoundingClientRect().top"
        before = self.page.run(top)
        self.page.run("byId('member-rows').querySelector('a').focus()")
        self.outage_of(web)
        self.shows(ROWS, "web,db,lb")
        self.page.until(f"byId('cards').textContent.includes('-p {self.seed.port} why')")
        self.assertEqual(self.page.run(f"[{top}, {FOCUS}]"), [before, "db"])

    def test_details_come_into_view_and_return_the_focus(self):
        self.open("lb", "db")
        self.page.resize(1280, 200)
        self.page.call("Network.emulateNetworkConditions", offline=False, latency=200,
                       downloadThroughput=-1, uploadThroughput=-1)
        self.page.run("scrollTo(0, 9999); byId('member-rows').querySelector('a').click()")
        self.shows("document.activeElement.id", "panel")
        self.assertGreaterEqual(self.page.run("byId('panel').getBoundingClientRect().top"), 0)
        self.page.press("Escape")
        self.page.until("byId('panel').hidden")
        self.assertEqual(self.page.run(FOCUS), "db")

    def test_the_filter_finds_ports_accents_and_drains_and_back_clears_it(self):
        other, = self.open("lb", "Éclair")
        other.call("HEARSAY", "DRAIN")
        for word in other.port, f"127.0.0.1:{other.port}@{other.port + 10000}", "éclair", "drained":
            self.page.run("byId('filter').focus(); byId('filter').select()")
            self.page.call("Input.insertText", text=str(word))
            self.page.until(f"page.present.asked.q === '{word}' && {ROWS} === 'Éclair'")
        self.shows("byId('member-rows').querySelector('.note').textContent", "drained")
        self.page.run("history.back()")
        self.shows("byId('member-rows').rows.length", 2)

    def test_long_names_wrap_and_the_timeline_keeps_its_width(self):
        name = "w" * 63
        self.open("m" * 250, args=("--service", name, 80, "none", "id=a",
                                   "--service", name, free_port(), "id=b"))
        self.shows("byId('verdict').textContent", "All members are up, but 1 instance is failing")
        for width in 1280, 390:
            self.page.resize(width, 800)
            strips = set()
            for moment in "Date.now()", "null":
                self.page.run(f"go({{at: {moment}}}); drawAll()")
                strips.add(self.page.run("byId('strip').offsetWidth"))
                self.assertEqual(self.page.run(OVERFLOW), 0)
            self.assertEqual(len(strips), 1, strips)

    def test_a_frozen_members_notice_has_the_time_of_the_data(self):
        self.open("lb")
        self.seed.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.seed.process.send_signal, signal.SIGCONT)
        self.page.until("byId('notice').textContent.startsWith('No connection')")
        near = self.page.run(
            "[-3, -2, -1, 0, 1].map((s) => clock(page.present.taken_ms + s * 1e3))")
        self.assertRegex(self.page.run("byId('notice').textContent"), "|".join(near))


if __name__ == "__main__":
    lib.main()
