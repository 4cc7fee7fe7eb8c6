"""Keys and hash slots."""
import binascii
import re

import process

SLOTS = 16384


def slot_of(key: str) -> int:
    tag = re.search(r"\{([^}]+)\}", key)
    return binascii.crc_hqx((tag[1] if tag else key).encode(), 0) % SLOTS


def owns(view: process.NodeView, slot: int) -> bool:
    for span in view.slots:
        first, _, last = span.partition("-")
        if int(first) <= slot <= int(last or first):
            return True
    return False
