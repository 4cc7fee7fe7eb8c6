"""Keys and hash slots."""
import binascii
import re
import typing

SLOTS = 16384


def slot_of(key: str) -> int:
    tag = re.search(r"\{([^}]+)\}", key)
    return binascii.crc_hqx((tag[1] if tag else key).encode(), 0) % SLOTS


def owns(view: typing.Any, slot: int) -> bool:
    """Whether a parsed line of CLUSTER NODES has the slot."""
    for span in view.slots:
        first, _, last = span.partition("-")
        if int(first) <= slot <= int(last or first):
            return True
    return False
