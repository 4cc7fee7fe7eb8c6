# test: group=waiting load=50 jobs=quick,asan-nightly
"""The pages about hearsayctl and hearsay-bench match the programs."""
import re
import subprocess

import lib
from rig import BUILD, ROOT, CtlCase, report


def run(*words):
    return subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False,
                          timeout=120)


class Manual(CtlCase):
    def test_help_describes_each_command_with_only_its_options(self):
        section = run(BUILD / "hearsayctl", "help").stdout.split("Commands:")[1].split("\n\n")[0]
        for name in set(re.findall(r"(?m)^  (\w+)", section)) - {"help"}:
            text = self.expect(run(BUILD / "hearsayctl", "help", name), 0, f"[OPTION...] {name}")
            self.assertEqual(text, run(BUILD / "hearsayctl", name, "--help").stdout)
            self.assertEqual("--follow" in text, name == "events")
        self.expect(run(BUILD / "hearsayctl", "help", "state"), 2, "unknown command")

    def test_commands_are_in_the_man_page_and_the_completions(self):
        out = self.directory()
        programs = BUILD / "hearsayd", BUILD / "hearsayctl"
        self.expect(run(ROOT / "tools/cmake/manual.py", out, *programs), 0)
        self.assertIn(".It switchover NODE", (out / "man/hearsayctl.1").read_text())
        self.assertRegex((out / "zsh/_hearsayctl").read_text(), "switchover .*pause resume")
        for words, offered in (("-p 7000 s", "status switchover services"), ("-p s", ""),
                               ("events --fol", "--follow")):
            done = run("bash", "-c", f'. {out}/bash/hearsayctl; COMP_WORDS=(hearsayctl {words}); '
                       'COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _hearsayctl; echo "${COMPREPLY[@]}"')
            self.assertEqual(done.stdout.strip(), offered)

    def test_the_benchmark_takes_a_fresh_node_and_refuses_a_member(self):
        bench = (BUILD / "hearsay-bench", "--peers", 20, "--warmup", "0s", "--duration", "300ms",
                 "--mode", "topology", "--target")
        self.expect(run(*bench, f"localhost:{self.node().port}"), 0, "wrong replies  0")
        port = self.joined(2)[0].port
        report(port, "create", "--nodes", 2, "--yes")
        self.expect(run(*bench, f"localhost:{port}"), 2, "Start a fresh node")
        self.assertEqual(len(report(port, "status")["nodes"]), 2)


if __name__ == "__main__":
    lib.main()
