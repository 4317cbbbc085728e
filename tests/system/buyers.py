#!/usr/bin/env python3
"""A thousand buyers want the last item, at three real nodes. Its stock, the list of orders and the
receipts are in different partitions. One buyer wins, 999 hear that they have not, and none an error.

    tests/system/buyers.py
"""
import collections
import contextlib

from real_nodes import Redis, allow_many_connections, expect, found_with_partitions, settle, start_nodes

BUYERS = 1000
SCRIPT = """if redis.call('get', KEYS[1]) == '0' then return 0 end
redis.call('decr', KEYS[1])
redis.call('rpush', KEYS[2], ARGV[1])
redis.call('set', 'receipt:' .. ARGV[1], 'paid')
return 1"""


def by_watch(buyers):
    """All see the item before the first one buys."""
    for buyer in buyers:
        buyer.send(["WATCH", "stock"], ["GET", "stock"], ["MULTI"])
    for name, buyer in enumerate(buyers):
        buyer.send(["DECR", "stock"], ["RPUSH", "orders", str(name)], ["SET", f"receipt:{name}", "paid"])
    expect("all buyers see the item", all(
        [buyer.read() for _ in range(6)] == ["+OK", "1", "+OK", *3 * ["+QUEUED"]] for buyer in buyers))
    for buyer in buyers:
        buyer.send(["EXEC"])
    return ["*", ":0", ":1", "+OK"], "*-1"


def by_script(buyers):
    for name, buyer in enumerate(buyers):
        buyer.send(["EVAL", SCRIPT, "2", "stock", "orders", str(name)])
    return ":1", ":0"


def main(stack):
    allow_many_connections()
    found_with_partitions()
    nodes = start_nodes(stack, 3)
    settle(nodes)
    shop = Redis(nodes[0].resp)
    buyers = [Redis(nodes[name % 3].resp) for name in range(BUYERS)]
    for buy in (by_watch, by_script):
        shop.ask(["FLUSHDB"])
        shop.ask(["SET", "stock", "1"])
        won, lost = buy(buyers)
        answers = [buyer.read() for buyer in buyers]
        expect(f"{buy.__name__}: {dict(collections.Counter(map(str, answers)))}",
               (answers.count(won), answers.count(lost)) == (1, BUYERS - 1))
        winner = str(answers.index(won))
        shop.send(["GET", "stock"], ["LRANGE", "orders", "0", "-1"], ["KEYS", "receipt:*"])
        expect("only the winner has left a trace",
               [shop.read() for _ in range(3)] == ["0", ["*", winner], ["*", f"receipt:{winner}"]])


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        main(running)
