#!/usr/bin/env python3
# test: group=compute jobs=rest
"""Every rule of rooms.py is seen to fire, and to stay silent where it should."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

import lib

ROOMS = pathlib.Path(__file__).resolve().parents[2] / "tools/lint/rooms.py"
CMAKE = """
hs_module(base LIBS mimalloc)
hs_module(format/wire)
hs_module(sync USES base LIBS ck)
hs_module(gossip/core USES base wire)
hs_module(gossip/reactor USES base
            wire sync LIBS uring)
hs_module(failover/lease_io HEADERS channel ledger USES base)
target_link_libraries(hearsay-decode PRIVATE hs_wire)
target_link_libraries(hearsay-bench PRIVATE hs_wire)
set(micro_module_part reactor)
"""


class Rooms(unittest.TestCase):
    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.root = pathlib.Path(held.name)
        self.put("CMakeLists.txt", CMAKE)

    def put(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def lint(self):
        done = subprocess.run([sys.executable, ROOMS, self.root], capture_output=True, text=True,
                              check=False, timeout=300)
        return done.returncode, done.stdout

    def refuses(self, name, text, complaint):
        self.put(name, text)
        code, out = self.lint()
        self.assertEqual(code, 1, out)
        self.assertIn(complaint, out)
        self.assertIn(name, out)

    def accepts(self, name, text):
        self.put(name, text)
        self.assertEqual(self.lint(), (0, ""))

    def test_a_room_opens_the_doors_it_names(self):
        self.accepts("src/gossip/core/a.c",
                     '#include "hearsay/wire.h"\n#include "hearsay/core.h"\n')

    def test_the_server_includes_no_header_of_a_plugin(self):
        self.put("src/discovery/modules.cmake", "hs_module(discovery/dns USES base)\n")
        self.put("src/discovery/include/hearsay/dns.h", '#include "hearsay/base.h"\n')
        self.accepts("src/discovery/dns/a.c", '#include "hearsay/dns.h"\n')
        self.refuses("src/daemon/a.c", '#include "hearsay/dns.h"\n', "the plug-in discovery")

    def test_a_table_line_may_be_broken(self):
        self.accepts("src/gossip/reactor/a.c", '#include "hearsay/sync.h"\n')

    def test_a_room_opens_no_other_door(self):
        self.refuses("src/gossip/core/a.c", '#include "hearsay/reactor.h"\n',
                     "core may not include hearsay/reactor.h")

    def test_a_leaf_opens_no_door(self):
        self.refuses("include/hearsay/wire.h", '#include "hearsay/base.h"\n',
                     "wire may not include")

    def test_a_door_obeys_its_room(self):
        self.refuses("include/hearsay/sync.h", '#  include <hearsay/core.h>\n',
                     "sync may not include")

    def test_a_comment_is_no_include(self):
        self.accepts("src/gossip/core/a.c", '/* see #include "hearsay/reactor.h" */\n')

    def test_the_daemon_stands_on_every_room(self):
        self.accepts("src/daemon/main.c", '#include "hearsay/reactor.h"\n#include <pthread.h>\n')

    def test_a_directory_without_a_line_is_no_room(self):
        self.refuses("src/attic/a.c", "int x;\n", "belongs to no module")

    def test_an_edge_that_points_up_is_refused(self):
        self.refuses("CMakeLists.txt", "hs_module(base USES wire)\nhs_module(wire)\n",
                     "base uses wire, which is not a module above it")

    def test_a_file_without_rooms_is_refused(self):
        self.refuses("CMakeLists.txt", "project(x)\n", "no hs_module() line")

    def test_the_load_tool_opens_what_it_links(self):
        self.put("bench/run.h", "")
        self.accepts("bench/run.c", '#include "hearsay/wire.h"\n#include "run.h"\n')
        self.refuses("bench/run.c", '#include "hearsay/core.h"\n', "may not include hearsay/core.h")

    def test_a_micro_benchmark_sees_its_room(self):
        self.put("src/gossip/reactor/net_int.h", "")
        self.accepts("bench/micro/bench_part.c", '#include "net_int.h"\n')
        self.accepts("bench/micro/bench_core.c", '#include "hearsay/core.h"\n')
        self.refuses("bench/micro/bench_core.c", '#include "hearsay/reactor.h"\n', "may not include")

    def test_private_headers_are_seen_by_their_room(self):
        self.put("src/gossip/core/core_int.h", "")
        self.accepts("src/gossip/core/a.c", '#include "core_int.h"\n')

    def test_private_headers_are_not_seen_by_others(self):
        self.put("src/gossip/core/core_int.h", "")
        self.refuses("src/gossip/reactor/a.c", '#include "core_int.h"\n',
                     "another module's private header")

    def test_private_headers_are_not_reached_by_a_path(self):
        self.put("src/gossip/core/core_int.h", "")
        self.refuses("src/gossip/reactor/a.c", '#include "../core/core_int.h"\n',
                     "another module's private header")

    def test_a_door_includes_no_private_header(self):
        self.put("src/gossip/core/core_int.h", "")
        self.refuses("include/hearsay/core.h", '#include "core_int.h"\n',
                     "another module's private header")

    def test_a_unit_test_sees_its_room_inside(self):
        self.put("src/gossip/core/core_int.h", "")
        self.accepts("tests/unit/gossip/core/check_core_a.c",
                     '#include "core_int.h"\n#include "hearsay/base.h"\n')

    def test_what_unit_tests_share_belongs_to_their_room(self):
        self.put("src/gossip/core/core_int.h", "")
        self.accepts("tests/unit/gossip/core/core_world.h", '#include "core_int.h"\n')
        self.refuses("tests/unit/gossip/reactor/net_world.h", '#include "core_int.h"\n',
                     "another module's private header")

    def test_a_unit_test_sees_no_other_room_inside(self):
        self.put("src/gossip/core/core_int.h", "")
        self.refuses("tests/unit/gossip/reactor/check_reactor_a.c", '#include "core_int.h"\n',
                     "another module's private header")

    def test_a_unit_test_stays_on_its_floors(self):
        self.refuses("tests/unit/gossip/core/check_core_a.c", '#include "hearsay/reactor.h"\n',
                     "may not include")

    def test_a_program_opens_what_it_links(self):
        self.accepts("tools/hearsay-decode.c", '#include "hearsay/wire.h"\n')
        self.refuses("tools/hearsay-decode.c", '#include "hearsay/core.h"\n', "may not include")

    def test_system_headers_have_their_rooms(self):
        for header, home in (("liburing.h", "gossip/reactor"), ("ck_ring.h", "sync"),
                             ("mimalloc.h", "base"), ("pthread.h", "sync"),
                             ("sys/socket.h", "gossip/reactor"), ("time.h", "base")):
            with self.subTest(header=header):
                self.refuses("src/gossip/core/a.c", f"#include <{header}>\n",
                     f"<{header}> belongs in")
                self.put("src/gossip/core/a.c", "")
                self.accepts(f"src/{home}/b.c", f"#include <{header}>\n")
                self.put(f"src/{home}/b.c", "")

    def test_a_door_may_not_show_a_system_header_of_another_room(self):
        self.refuses("include/hearsay/wire.h", "#include <liburing.h>\n", "belongs in reactor")

    def test_files_of_a_room_call_each_other_one_way(self):
        self.put("src/gossip/core/a.c", "int a(void)\n{\n    return b();\n}\n")
        self.put("src/gossip/core/b.c", "int b(void)\n{\n    return c();\n}\n")
        self.accepts("src/gossip/core/c.c",
                     "static int a(void)\n{\n    return 1; /* not b() */\n}\n\n"
                                     "int c(void)\n{\n    return a();\n}\n")
        self.put("src/gossip/core/c.c", "int c(void)\n{\n    return a();\n}\n")
        code, out = self.lint()
        self.assertEqual(code, 1)
        self.assertIn("c.c calls a() of a.c", out)

    def test_files_of_the_load_tool_call_each_other_one_way(self):
        self.accepts("bench/a.c", "int a(void)\n{\n    return b();\n}\n")
        self.put("bench/b.c", "int b(void)\n{\n    return a();\n}\n")
        code, out = self.lint()
        self.assertEqual(code, 1)
        self.assertIn("bench: files call each other in a circle", out)

    def test_files_of_a_tool_call_each_other_one_way(self):
        self.accepts("tools/ctl/a.c", "int a(void)\n{\n    return b();\n}\n")
        self.put("tools/ctl/b.c", "int b(void)\n{\n    return a();\n}\n")
        self.assertIn("tools/ctl: files call each other in a circle", self.lint()[1])

    def test_subfolders_of_a_module_call_each_other_one_way(self):
        self.accepts("src/gossip/core/cluster/x/a.c", "int a(void)\n{\n    return b();\n}\n")
        self.put("src/gossip/core/cluster/y/b.c", "int b(void)\n{\n    return a();\n}\n")
        self.assertIn("src/gossip/core: files call each other in a circle", self.lint()[1])

    def test_file_names_are_unique_in_a_module(self):
        self.accepts("src/gossip/core/cluster/x/a.c", "")
        self.put("src/gossip/core/cluster/y/a.c", "")
        self.assertIn("two files are named a.c", self.lint()[1])

    def test_a_module_includes_the_headers_of_its_subfolders(self):
        self.put("src/gossip/core/cluster/x/x.h", "")
        self.accepts("src/gossip/core/cluster/y/a.c", '#include "cluster/x/x.h"\n')
        self.refuses("src/gossip/reactor/a.c", '#include "cluster/x/x.h"\n', "private header")

    def test_a_module_may_have_several_public_headers(self):
        self.accepts("include/hearsay/ledger.h", '#include "hearsay/channel.h"\n')
        self.refuses("include/hearsay/stray.h", "", "belongs to no module")

    def test_a_unit_test_outside_every_module_is_refused(self):
        self.refuses("tests/unit/core/check_core_a.c", "", "belongs to no module")

    def test_failover_does_not_use_the_gossip_server(self):
        self.refuses("CMakeLists.txt", CMAKE + "hs_module(failover/guard USES reactor)\n",
                     "failover/guard uses gossip/reactor, which the order of the folders forbids")

    def test_a_layer_of_the_core_calls_only_lower_layers(self):
        self.put("src/gossip/core/overlay/b.c", "int b(void)\n{\n    return 1;\n}\n")
        self.accepts("src/gossip/core/fleet/a.c", "int a(void)\n{\n    return b();\n}\n")
        for layer in ("overlay", "cluster", "table"):
            with self.subTest(layer):
                self.refuses(f"src/gossip/core/{layer}/{layer}.c", "int x = a();\n",
                             f"the {layer} layer may not call a() of the fleet layer")

    def test_a_layer_of_the_core_includes_only_lower_layers(self):
        self.put("src/gossip/core/cluster/calls.h", "")
        self.accepts("src/gossip/core/a.c", '#include "cluster/calls.h"\n')
        self.refuses("src/gossip/core/fleet/b.c", '#include "cluster/calls.h"\n',
                     "the fleet layer may not include a header of the cluster layer")

    def test_bus_links_and_clients_do_not_call_each_other(self):
        self.put("src/gossip/reactor/bus/a.c", "int a(void)\n{\n    return 1;\n}\n")
        self.put("src/gossip/reactor/clients/b.c", "int b(void)\n{\n    return 1;\n}\n")
        self.accepts("src/gossip/reactor/c.c", "int x = a() + b();\n")
        self.refuses("src/gossip/reactor/bus/d.c", "int x = b();\n", "may not call b() of clients/")
        self.refuses("src/gossip/reactor/clients/e.c", "int x = a();\n", "may not call a() of bus/")

    def test_the_overlay_knows_no_voters(self):
        self.refuses("src/gossip/core/overlay/a.c", "int n = c->voters_n;\n",
                     "the overlay layer may not use voters_n")

    def test_the_core_has_no_other_layers(self):
        self.refuses("src/gossip/core/more/a.c", "", "more is not a layer of the core")

    def test_a_table_of_functions_is_no_call(self):
        self.put("src/gossip/core/a.c", "int a(void)\n{\n    return b();\n}\n")
        self.accepts("src/gossip/core/b.c", "int (*const table[])(void) = {a};\n\n"
                                      "int b(void)\n{\n    return 1;\n}\n")


if __name__ == "__main__":
    lib.main()
