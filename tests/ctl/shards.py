"""The node rows of HEARSAY STATUS for a scripted cluster with slots."""


def row(i, slots, master="", state="ok", zone=""):
    return [f"{i:040x}", f"10.0.{i // 250}.{i % 250}", 6379, 0, "", zone,
            "replica" if master else "master", master, state, i, slots,
            "", 16379, 0, "", -1, 0, 0]


def cluster(masters, replicas):
    """Node i is a master if i < masters, and otherwise a replica of i % masters."""
    return [row(i, [i * 16384 // masters, (i + 1) * 16384 // masters - 1]) if i < masters
            else row(i, [], f"{i % masters:040x}") for i in range(masters * (1 + replicas))]
