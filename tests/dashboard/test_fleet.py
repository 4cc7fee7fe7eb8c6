#!/usr/bin/env python3
# test: group=waiting load=35 jobs=nightly
"""The page of a fleet. HS_SHOTS names a directory for screenshots."""
import json
import os
import signal
import subprocess
import urllib.error
import urllib.request

import lib
from lib.page_case import Node, PageTest, free_port, until

ROWS = "[...byId('member-rows').rows].map((row) => row.cells[0].textContent).join()"
CARDS = "[...byId('service-list').children].map((card) => card.textContent).join()"
INSTANCES = """[...byId('instance-rows').rows].map((row) =>
  `${row.cells[0].firstChild.data}: ${row.cells[1].innerText.replace(/\\n+/, '. ')}`).join(' | ')"""
ANSWER = "byId('answer').querySelector('p')?.textContent"
MARKUP = "<img src=x onerror=document.title=1></script>&amp;\"'#%41"


class Fleet(PageTest):
    def member(self, name, *args):
        node = Node("--fleet", "prod", "--name", name, "--cluster-node-timeout", 10000, *args)
        self.addCleanup(node.close)
        return node.start()

    def open(self, *args):
        http = free_port()
        self.seed = self.member("lb", "--metrics-port", http, *args)
        self.page = self.browse(f"http://127.0.0.1:{http}/")

    def shows(self, script, text):
        self.page.until(f"{script} === {text!r}")

    def click(self, selector, text):
        self.page.until(f"""[...document.querySelectorAll({selector!r})].some((link) =>
            link.textContent.includes({text!r}) && !link.click())""")

    def type(self, text):
        self.page.run("byId('filter').focus(); byId('filter').select()")
        self.page.call("Input.insertText", text=text)

    def look(self, name):
        self.assertNotRegex(self.page.run("document.body.innerText").lower(),
                            "slot|master|epoch|shard|undefined|null")
        self.assertEqual(self.page.run("document.images.length"), 0)
        self.assertEqual(self.page.run("document.documentElement.scrollWidth"),
                         self.page.run("document.documentElement.clientWidth"))
        self.assertEqual(self.page.errors, [])
        if "HS_SHOTS" in os.environ:
            self.page.screenshot(f"{os.environ['HS_SHOTS']}/{name}.png")

    def test_a_restarting_member_is_shown(self):
        self.open()
        web = self.member("web", "--join", f"127.0.0.1:{self.seed.port}",
                          "--fleet-restart-grace", 120000)
        self.shows(ROWS, "lb,web")
        web.stop(signal.SIGUSR2)
        self.shows("byId('member-rows').rows[1].cells[1].textContent", "restarting")
        self.page.until("byId('verdict').textContent.includes('1 member is restarting')")
        status = subprocess.check_output([lib.CTL, "-p", str(self.seed.port), "status"], text=True)
        self.assertRegex(status, r"(?s)healthy \(1 member is restarting.* web .* ok +restarting")
        web.start()
        self.shows("byId('member-rows').rows[1].cells[1].textContent", "ok")

    def test_services_members_events_and_commands(self):
        self.open("--service", "db", free_port(), "--tag", "note=<img src=x> a=b",
                  "--tag", "long=" + "x" * 300)
        webs = [self.member(f"web-{i}", "--join", f"127.0.0.1:{self.seed.port}", "--tag", "zone=a",
                            "--service", "web", 8000 + i, "none") for i in (1, 2, 3, 10)]
        self.shows(CARDS, "db0 of 1 passing1 failing,web4 of 4 passing")
        webs[0].stop()
        webs[1].call("HEARSAY", "DRAIN")
        calm_ms = self.watched_moment(self.page)
        webs[2].stop(signal.SIGKILL)
        self.shows(CARDS, "db0 of 1 passing1 failing,web1 of 3 passing1 down, 1 drained")
        self.shows(ROWS, "web-3,lb,web-2,web-10,web-1")
        self.page.until("byId('story').textContent.includes('web-3 has failed')")
        self.assertIn("db has no passing instance", self.page.run("byId('verdict').textContent"))
        self.shows("byId('cluster-name').textContent", "prod")
        self.click("#member-rows a", "lb")
        self.shows("document.querySelector('.pill')?.textContent", "up, but 1 service failing")
        self.look("fleet")
        self.page.run("go({show: 'all'}); drawAll()")
        self.look("events")
        self.click("#member-head a", "Member")
        self.shows(ROWS, "lb,web-1,web-2,web-3,web-10")
        self.page.resize(390, 800)
        self.page.run("go({node: null}); drawAll()")
        self.look("phone")
        self.assertLess(*(self.page.run(f"byId({part!r}).getBoundingClientRect().top")
                          for part in ("trouble", "services")))

        self.page.run(f"go({{at: {calm_ms}}})")
        self.shows("byId('member-count').textContent", "0 members were down.")
        self.page.run("go({at: Date.now()})")
        self.shows(ROWS, "web-3")
        self.page.run("go({at: null})")
        self.shows(ROWS, "lb,web-1,web-2,web-3,web-10")

        self.click("#member-rows a", "web-3")
        self.shows("document.querySelectorAll('.command').length", 2)
        why, forget = (subprocess.run(f"{lib.BUILD}/{command}".split(), capture_output=True,
                                      text=True, timeout=60, check=False)
                       for command in self.page.run("""[...document.querySelectorAll(
                           '.command code')].map((code) => code.textContent)"""))
        self.assertIn("web-3", why.stdout, why.stderr)
        self.assertEqual(forget.returncode, 0, forget.stderr)
        self.shows("byId('panel-title').textContent", "No such node")

    def test_a_service_explains_each_instance_and_keeps_text_as_text(self):
        self.open("--dns-port", free_port(), "--availability-zone", "east",
                  "--service", "shop", 80, "none", "id=shop-7", "tag=canary", "address=127.0.0.77",
                  "--service", "shop", free_port(), "id=shop-8", "tag=stable")
        other = self.member("web", "--join", f"127.0.0.1:{self.seed.port}", "--service", "shop", 81,
                            "none", f"id={MARKUP}", f"tag={MARKUP}", f"meta.note={MARKUP}")
        self.shows(CARDS, "shop2 of 3 passing1 failing")
        finds = {"CANARY": "lb", "shop-7": "lb", "127.0.0.77": "lb", "onerror": "web"}
        for word, member in finds.items():
            self.type(word)
            self.page.until(f"page.present.asked.q === {word!r} && {ROWS} === {member!r} && "
                            f"byId('member-rows').innerText.includes({word.lower()!r})")
        self.look("found")
        self.click("#member-count a", "Show all")
        self.shows(ROWS, "lb,web")

        self.click("#service-list a", "shop")
        self.shows(ANSWER, "2 of 3 instances are in this node's answer for shop.service.hearsay.")
        self.shows(INSTANCES, "shop-8: not in the answer. A check fails. | "
                              f"{MARKUP}: in the answer | shop-7: in the answer")
        self.page.until("['connection refused', 'east', '127.0.0.77:80', 'note=<img'].every("
                        "(text) => byId('instance-rows').innerText.includes(text))")
        self.look("service")
        self.click("#reasons a", "check fails")
        self.shows(INSTANCES, "shop-8: not in the answer. A check fails.")

        self.page.run("history.back()")
        self.click("#instance-rows a.tag", MARKUP)
        self.shows(INSTANCES, f"{MARKUP}: in the answer")
        other.call("HEARSAY", "DRAIN")
        self.page = self.browse(self.page.run("location.href"), width=390)
        self.shows(INSTANCES, f"{MARKUP}: not in the answer. The member is drained.")
        self.page.until(f"byId('story').textContent.includes({MARKUP + ' (shop) on web'!r})")
        self.shows("byId('trail').textContent", f"Overview / shop / tag {MARKUP}")
        self.click("#instance-rows a.who", "web")
        self.page.until(f"byId('panel').innerText.includes({MARKUP!r})")
        self.look("service-phone")
        self.page.run(f"go({{node: null, tag: '', service: {MARKUP!r}}})")
        self.shows(ANSWER, "No member announces this service.")
        self.look("no-service")

    def test_a_member_without_a_list_claims_no_answer(self):
        self.open("--join", f"127.0.0.1:{free_port()}", "--service", "web", 80, "none")
        self.click("#service-list a", "web")
        self.shows(INSTANCES, "web: not in the answer. This node has no member list.")
        self.shows("byId('reasons').textContent", "")
        self.page.run("go({service: 'db'})")
        self.shows("byId('answer').textContent",
                   "dbThis node gives no answer until it has the member list.")

    def test_unusual_names_and_addresses_are_shown_and_found(self):
        consul = free_port()
        self.open("--consul-port", consul, "--consul-register", "yes", "--service", "web", 81,
                  "none", "tag=" + "x" * 64,
                  "--service", "web", 80, "none", "address=fd00::1", "tag=\u202eevil")
        urllib.request.urlopen(urllib.request.Request(
            f"http://127.0.0.1:{consul}/v1/agent/service/register", b'{"Name": "a.b", "Port": 4}',
            method="PUT"), timeout=30).close()
        self.click("#service-list a", "a.b")
        self.page.until(f"{INSTANCES}.startsWith('a.b: not in DNS. The service')")
        self.page.run("go({service: 'web', tag: 'x'.repeat(64)})")
        self.page.until(f"{ANSWER}?.endsWith('DNS has no name for this tag.')")
        self.page.run("go({service: 'WEB', tag: '', q: '[fd00::1]:80'})")
        self.shows(INSTANCES, "web:80: in the answer")
        self.shows("byId('instance-rows').querySelector('.tag').textContent", "\\u202eevil")
        self.seed.call("HEARSAY", "DRAIN")
        self.page.until("byId('story').textContent.includes('drained')")
        address = self.page.run("location.href")
        self.page.run("document.querySelector('.skip').click()")
        self.assertEqual(self.page.run("[location.href, document.activeElement.id]"),
                         [address, "instances"])
        self.look("unusual")

    def test_maintenance_and_a_tolerated_loss_have_their_own_words(self):
        consul, web = free_port(), ("--service", "web", 80, "none")
        self.open("--consul-port", consul, "--consul-register", "yes", *web,
                  "--fleet-tolerate-failed", 1)
        others = [self.member(f"web-{i}", "--join", f"127.0.0.1:{self.seed.port}", *web)
                  for i in range(3)]
        self.shows(CARDS, "web4 of 4 passing")
        urllib.request.urlopen(urllib.request.Request(
            f"http://127.0.0.1:{consul}/v1/agent/service/maintenance/web?enable=true",
            method="PUT"), timeout=30).close()
        others[0].stop(signal.SIGKILL)
        self.shows(CARDS, "web2 of 4 passing1 down, 1 in maintenance")
        self.page.until("byId('member-rows').innerText.includes('maintenance')")
        self.shows("byId('verdict').textContent",
                   "1 member is down or unreachable; fleet-tolerate-failed allows 1")
        self.assertEqual(self.page.run("[byId('verdict').className, byId('trouble').hidden]"),
                         ["good", True])
        self.click("#member-rows a", "lb")
        self.shows("document.querySelector('.pill')?.textContent",
                   "up, but 1 service in maintenance")
        self.page.until("byId('story').textContent.includes('on lb is in maintenance')")
        self.look("tolerated")

    def test_an_old_view_and_a_refused_filter_are_told(self):
        self.open()
        self.shows(ROWS, "lb")
        self.seed.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.seed.process.send_signal, signal.SIGCONT)
        self.page.until("/^This view is [\\d.]+ s old/.test(byId('notice').innerText) && "
                        "document.body.classList.contains('stale')")
        self.seed.process.send_signal(signal.SIGCONT)
        self.page.until("byId('notice').hidden && !document.body.classList.contains('stale')")
        self.type("1 2 3 4 5 6 7 8 9")
        self.page.until("byId('notice').innerText.includes('at most 8 words')")
        self.type("lb")
        self.page.until("byId('notice').hidden && page.present.asked.q === 'lb'")

    def test_a_view_has_the_newest_events_and_counts_the_others(self):
        http = free_port()
        node = self.member("lb", "--metrics-port", http)

        def view(query):
            with urllib.request.urlopen(f"http://127.0.0.1:{http}/api/view?{query}",
                                        timeout=30) as reply:
                return json.load(reply)

        def tags(reply):
            return [event["tag.n"] for _, event in reply["events"] if event["event"] == "+tags"]

        until(lambda: view("")["view"]["has_list"])
        since = view("")["view"]["events"]
        for n in range(45):
            node.call("HEARSAY", "TAG", "SET", "n", n)
            until(lambda n=n: str(n) in tags(view(f"since={since}")))
        reply = view(f"since={since}")
        self.assertEqual((tags(reply), reply["skipped"]), ([str(n) for n in range(5, 45)], 5))
        chosen = f"since={reply['view']['events']}&node={node.call('CLUSTER', 'MYID')}"
        self.assertEqual(tags(view(chosen)), [])
        self.assertEqual(len(tags(view(f"{chosen}&recall=yes"))), 45)
        for query in "since=x", "since", "from=-1", "sort=size":
            with self.assertRaises(urllib.error.HTTPError) as refusal:
                view(query)
            with refusal.exception as error:
                self.assertEqual(error.code, 400)
                self.assertIn(query.split("=")[0], error.read().decode())

    def test_a_large_fleet_is_fetched_one_page_at_a_time(self):
        self.open()
        self.spawn(lib.BENCH, "--mode", "fleet", "--peers", 1000, "--services", 16,
                   "--instance-tags", 3, "--churn", 0, "--queries", 0, "--warmup", "250s",
                   "--target", f"127.0.0.1:{self.seed.port}", end=signal.SIGKILL,
                   stdout=subprocess.DEVNULL)
        self.shows("page.present.totals.instances", 16000)
        self.shows("byId('member-count').textContent", "1,001 members")
        self.page.run("go({sort: 'name', from: 975})")
        self.shows("byId('pager').children[1].textContent", "976 to 1,000")
        self.click("#pager a", "Next")
        self.shows("byId('member-rows').rows.length", 1)
        self.click("#service-pager a", "Next")
        self.shows("byId('service-pager').children[1].textContent", "16 to 30")
        self.look("many")
        paths, last_size = self.page.run("""((all) => [all.map(({name}) => new URL(name).pathname),
            all.at(-1).decodedBodySize])(performance.getEntriesByType('resource'))""")
        self.assertEqual({path for path in paths if path.startswith("/api/")}, {"/api/view"})
        self.assertLess(last_size, 50000)


if __name__ == "__main__":
    lib.main()
