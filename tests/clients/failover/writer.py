"""writer.py HOST PORT KEY OPTIONS - writes to one key 100 times a second with redis-py.

OPTIONS is a JSON object for the constructor. Prints the library's version, then "ok" or "error"
for each write."""
import json
import logging
import sys
import time

import redis.cluster


def main() -> None:
    host, port, key, options = sys.argv[1:]
    logging.disable()
    sys.unraisablehook = lambda _: None  # redis-py 4.3 raises in a destructor for each error
    print(redis.__version__, flush=True)
    client = redis.cluster.RedisCluster(host=host, port=int(port), **json.loads(options))
    while True:
        try:
            client.set(key, "x")
            print("ok", flush=True)
        except Exception:  # redis-py 4 raises more than its own errors
            print("error", flush=True)
        time.sleep(0.01)


if __name__ == "__main__":
    main()
