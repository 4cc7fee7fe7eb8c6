#!/usr/bin/env python3
# test: group=waiting load=35 jobs=nightly
"""A fleet's page tells the truth about the past, and stays usable on any screen."""
import signal
import time

import lib
from lib.page_case import Node, PageTest, free_port

ROWS = "[...byId('member-rows').rows].map((row) => row.cells[0].textContent).join()"
FOCUS = "document.activeElement.textContent"
OVERFLOW = "document.documentElement.scrollWidth - document.documentElement.clientWidth"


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
