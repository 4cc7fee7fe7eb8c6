# test: group=waiting load=25 jobs=quick,asan-nightly
"""hearsayctl batches: the order of a rolling upgrade."""
import lib
from rig import CtlCase, ctl, encode, report
from shards import cluster, row


class Batches(CtlCase):
    def serving(self, nodes, state="ok"):
        return self.scripted(encode({"state": state, "nodes": nodes}))

    def test_a_batch_spares_each_shard_and_a_majority(self):
        for masters, replicas, batches_n in ((3, 1, 6), (3, 0, 3), (4, 2, 8), (8, 8, 11),
                                             (24, 2, 9), (36, 1, 8), (72, 0, 8), (667, 2, 13),
                                             (1000, 1, 14), (2000, 0, 20), (2500, 1, 29)):
            with self.subTest(masters=masters, replicas=replicas):
                nodes = cluster(masters, replicas)
                shard_of = {node[0]: node[7] or node[0] for node in nodes}
                batches = report(self.serving(nodes), "batches")["batches"]
                self.assertEqual(len(batches), batches_n)
                order = [node for batch in batches for node in batch]
                self.assertCountEqual([node["id"] for node in order], shard_of)
                self.assertEqual([node["role"] for node in order],
                                 ["replica"] * masters * replicas + ["master"] * masters)
                for batch in batches:
                    self.assertEqual(len({shard_of[node["id"]] for node in batch}), len(batch))
                    masters_n = sum(node["role"] == "master" for node in batch)
                    self.assertLess(2 * masters_n, masters)
                    self.assertLessEqual(masters_n, 100)

    def test_the_replicas_of_one_large_shard_go_one_at_a_time(self):
        nodes = cluster(3, 0)
        nodes += [row(3 + i, [], nodes[1][0]) for i in range(20)]
        self.assertEqual([len(b) for b in report(self.serving(nodes), "batches")["batches"]],
                         [1] * 23)

    def test_nodes_outside_the_shards_go_last_and_alone(self):
        nodes = cluster(24, 1) + [row(100 + i, []) for i in range(3)]
        batches = report(self.serving(nodes), "batches")["batches"]
        self.assertEqual([[node["role"] for node in batch] for batch in batches[-3:]],
                         [["spare"]] * 3)

    def test_the_table_has_a_row_for_each_node(self):
        done = ctl(self.serving(cluster(3, 0)), "batches")
        self.assertEqual([line.split() for line in done.stdout.splitlines()[:2]],
                         [["BATCH", "ID", "ADDRESS", "ROLE"],
                          ["1", "00000000", "10.0.0.0:6379", "master"]])
        self.expect(done, 0, "Shards without a replica: 3")

    def test_a_cluster_that_is_not_healthy_is_refused(self):
        self.expect(ctl(self.serving(cluster(3, 1), "fail"), "batches"), 1, "not healthy")
        for state in ("pfail", "fail", "unreachable"):
            nodes = cluster(3, 1)
            nodes[-1][8] = state
            self.assertEqual(self.expect(ctl(self.serving(nodes), "batches"), 1, "not healthy"), "")
        self.expect(ctl(self.node().port, "batches"), 1, "has no slots")


if __name__ == "__main__":
    lib.main()
