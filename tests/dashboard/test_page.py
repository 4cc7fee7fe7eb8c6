#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest
"""The page in a browser, of a cluster that lives, dies in part, and comes back."""

import time

import lib
from lib.page_case import Node, PageCluster, PageTest, free_port, until

TILES = "document.querySelectorAll('.tile').length"


def text(of: str) -> str:
    """What an element says to a reader; nothing while it is hidden."""
    return f"((of) => of?.checkVisibility() ? of.innerText : '')(document.querySelector('{of}'))"


class Page(PageTest):
    def cluster(self, *how: object) -> PageCluster:
        """Three shards of two nodes; the page is zeta's, a replica."""
        cluster = PageCluster(["alpha", "beta", "gamma", "delta", "epsilon", "zeta"], 3, *how)
        self.addCleanup(cluster.close)
        return cluster

    def test_a_dead_master_its_accusers_and_its_successor_are_seen_as_it_happens(self) -> None:
        cluster = self.cluster()
        browser = self.browse(cluster.url())
        browser.until(f"{TILES} === 3")
        self.assertEqual(browser.run(text("#verdict")), "All slots are served")
        self.assertEqual(browser.run(text("#last")), "")
        self.assertIn("2 of 3 masters share zone zone-a", browser.run(text("#cards")))
        calm_ms = self.watched_moment(browser)
        cluster.nodes[0].process.kill()
        browser.until(f"({text('#last')}).includes('delta')")
        # A replica may have told the verdict; then the first reports come a moment later.
        browser.until(f"""/^alpha failed .*(beta|gamma).* reported the .*delta took its 5,461/.test(
            ({text('#last-story')}).replaceAll('\\n', ' '))""")
        browser.until(f"({text('#cards')}).includes('alpha is down and was replaced')")
        self.assertIn("1 failed", browser.run(text("#figures")).replace("\n", " "))
        self.assertEqual(browser.run("document.querySelectorAll('.tile .node.new').length"), 1)

        # The address says which moment is shown.
        down_ms = int(time.time() * 1000)
        browser.run(f"go({{at: {calm_ms}, node: '{cluster.ids[0]}'}})")
        browser.until(f"({text('#panel')}).includes('It was not seen down')")
        self.assertIn("saw no node down", browser.run(text("#verdict")))
        colleague = self.browse(browser.run(f"location.href.replace({calm_ms}, {down_ms})"))
        colleague.until(f"/^failed\\s+alpha/.test(({text('#panel')}).replace('×', '').trim())")
        self.assertIn("1 node was down", colleague.run(text("#verdict")))
        browser.run("history.back()")
        browser.until("document.querySelectorAll('.tile .failed').length === 1")
        self.assertEqual(browser.errors + colleague.errors, [])

    def test_a_master_that_was_replaced_while_it_restarted_claims_no_plan(self) -> None:
        cluster = PageCluster(["alpha", "beta", "gamma", "delta"], 3)
        self.addCleanup(cluster.close)
        old, heir, http = cluster.nodes[0], cluster.nodes[3], free_port()
        old.kill()
        self.assertEqual(heir.call("CLUSTER", "FAILOVER", "TAKEOVER"), "OK")
        old.args += ["--metrics-port", http]
        old.start()
        browser = self.browse(f"http://127.0.0.1:{http}/")
        story = " ".join(browser.until(text("#last")).split())
        self.assertRegex(story, "^Last change of master alpha restarted, .* Cause unknown .* delta")

    def test_a_guard_is_no_empty_shard(self) -> None:
        cluster = PageCluster(["alpha", "beta"], 2)
        self.addCleanup(cluster.close)
        http = free_port()
        guard = Node("--guard", "observe", "--metrics-port", http, "--join",
                     f"127.0.0.1:{cluster.nodes[0].port}")
        self.addCleanup(guard.close)
        guard.start()
        browser = self.browse(f"http://127.0.0.1:{http}/")
        browser.until(f"({text('#figures')}).includes('2 shards\\n1 guard')")
        self.assertIn("Guards 1", browser.run(text("#grid")))
        # A master that guards replaced is in its heir's shard before anybody calls it failed.
        self.assertEqual(browser.run("""
            const masters = ['old', 'new'].map((id, i) =>
              ({id, role: 'master', slots: i, state: 'well'}));
            shardsOf({slots: [], nodes: new Map(masters.map((master) => [master.id, master]))},
                     new Map([['old', 'new']])).length"""), 1)
        self.assertIn("not answered for 8.0 s, and is suspected after 15 s", browser.run("""
            explain({flags: [], state: 'well', link: {unanswered_ms: 8012}},
                    {quorum: 2, nodes: new Map(), node_timeout_ms: 15000})[0]"""))
        self.assertEqual(browser.errors, [])

    def test_members_without_slots_are_healthy_and_found_by_their_tags(self) -> None:
        http, markup = free_port(), "<img src=x> a=b"
        first = Node("--metrics-port", http, "--cluster-announce-tag", "__proto__", "web")
        second = Node("--join", f"127.0.0.1:{first.port}", "--cluster-announce-human-nodename", "b")
        for node in (first, second):
            self.addCleanup(node.close)
            node.start()
        second.call("HEARSAY", "TAG", "SET", "__proto__", markup)
        browser = self.browse(f"http://127.0.0.1:{http}/#group=tag:__proto__")
        browser.until(f"({text('#verdict')}) === 'All members are up'")
        browser.until(f"({text('#grid')}).includes('__proto__={markup} 1')")
        self.assertIn("__proto__=web 1", browser.run(text("#grid")))
        self.assertEqual(browser.run("search(page.present, 'SRC=x')[0][0].name"), "b")
        self.assertEqual(browser.run("document.images.length"), 0)
        self.assertEqual(browser.errors, [])

    def test_a_cluster_with_slots_has_a_view_of_each_service_and_commands_that_work(self) -> None:
        cluster = PageCluster(["alpha", "beta"], 2, "--service", "web", 80, "none")
        self.addCleanup(cluster.close)
        browser = self.browse(cluster.url())
        browser.until(f"{TILES} === 2 && ({text('#services')}).includes('2 of 2 passing')")
        browser.run("document.querySelector('#service-list a').click()")
        browser.until(f"({text('#answer')}).includes('2 of 2 instances are in')")
        browser.run("document.querySelector('#instance-rows a.who').click()")
        browser.until(f"({text('#grid')}).includes('alpha') && "
                      f"({text('#panel')}).includes('redis-cli -h 127.0.0.1 -p')")
        # Protected mode would refuse a client from another host.
        self.assertEqual(browser.run("""commandsFor({name: 'far', address: '192.0.2.1:7000@17000',
            state: 'well'}, page.present)"""), [
            ["Show its view of the cluster, on the host of far",
             "redis-cli -p 7000 cluster nodes"]])
        self.assertEqual(browser.errors, [])

    def test_it_can_be_used_by_keyboard_and_read_by_a_screen_reader(self) -> None:
        cluster = self.cluster()
        browser = self.browse(cluster.url())
        browser.until(f"{TILES} === 3")
        browser.press("/")
        browser.call("Input.insertText", text="8000")
        browser.until(f"({text('#found')}).includes('slot 8000')")
        browser.run("byId('find').requestSubmit()")
        browser.until(f"({text('#panel-title')}) === 'beta'")
        browser.press("Escape")
        browser.until("byId('panel').hidden")
        browser.run("document.querySelector('.tile[tabindex=\"0\"]').focus()")
        browser.press("ArrowRight")
        self.assertIn("gamma, healthy, slots 10922",
                      browser.run("document.activeElement.ariaLabel"))
        self.assertEqual(browser.run("slotOf('{user1000}.following') === slotOf('user1000')"), True)
        self.assertEqual(browser.run("slotOf('123456789')"), 12739)
        tree = browser.call("Accessibility.getFullAXTree")["nodes"]
        unnamed = [node["role"]["value"] for node in tree if not node["ignored"] and
                   node["role"]["value"] in ("button", "link", "slider", "combobox", "textbox")
                   and not node.get("name", {}).get("value")]
        self.assertEqual(unnamed, [])
        browser.resize(390, 844)
        self.assertLessEqual(browser.run("document.documentElement.scrollWidth"), 390)
        self.assertEqual(browser.errors, [])

    def test_names_stay_text_whatever_they_are(self) -> None:
        cluster = self.cluster()
        browser = self.browse(cluster.url())
        browser.until(f"{TILES} === 3")
        name = "<img src=x onerror=document.title=1></script>$(reboot)"
        # In one go: the next view from the node has the real names.
        panel, grid, elements, commands = browser.run(f"""
            for (const node of page.present.nodes.values())
              Object.assign(node, {{name: {name!r}, hostname: {name!r}, address: {name!r}}});
            page.state.node = '{cluster.ids[0]}'; drawAll();
            [{text('#panel')}, {text('#grid')},
             document.querySelectorAll('img, main script').length,
             [...document.querySelectorAll('.command code')].map((code) => code.textContent)]""")
        self.assertIn(name, panel)
        self.assertIn(name, grid)
        self.assertEqual(elements, 0)
        self.assertNotIn("reboot", "".join(commands))

    def test_a_lost_connection_is_told_and_comes_back(self) -> None:
        cluster = self.cluster()
        browser = self.browse(cluster.url())
        browser.until(f"{TILES} === 3")
        browser.until("past.events.length > 0")  # what it has not begun to hear it cannot miss
        overtaken = "[askCluster(), lost()][0].then(() => [byId('notice').textContent])"
        self.assertIn("No connection", browser.until(f"!source.asking && {overtaken}")[0])
        browser.until("byId('notice').hidden")
        cluster.nodes[-1].stop()
        browser.until("!byId('notice').hidden")
        self.assertIn("No connection to this node since", browser.run(text("#notice")))
        self.assertEqual(browser.run(TILES), 3)
        cluster.nodes[-1].start()
        browser.until("byId('notice').hidden")
        cluster.nodes[1].call("CLUSTER", "BUMPEPOCH")
        browser.until(f"page.present.nodes.get('{cluster.ids[1]}').epoch > 3")
        until(lambda: "+lost" in browser.run("past.events.map((e) => e.event).join()"))


if __name__ == "__main__":
    lib.main()
