"""redis_py.py PORT OTHER_PORT CLUSTER_PORT: two clients at two nodes, then a cluster client."""
import concurrent.futures
import sys

import redis


def use_types(client):
    """Without a hash tag: in database 0 these keys are in several partitions."""
    assert client.set("text", "é", ex=1000) and client.get("text") == "é"
    assert client.hset("hash", mapping={"a": 1, "b": 2}) == 2
    assert client.hgetall("hash") == {"a": "1", "b": "2"}
    assert client.sadd("set", "a", "b") == 2 and client.smembers("set") == {"a", "b"}
    assert client.rpush("list", 1, 2) == 2 and client.lrange("list", 0, -1) == ["1", "2"]
    assert client.zadd("ranks", {"a": 2.5, "b": 1}) == 2
    assert client.zrange("ranks", 0, -1, withscores=True) == [("b", 1), ("a", 2.5)]
    entry = client.xadd("stream", {"a": "b"})
    assert client.xgroup_create("stream", "group", id="0")
    assert client.xinfo_groups("stream")[0]["name"] == "group"
    assert client.xrange("stream") == [(entry, {"a": "b"})]
    assert client.eval("return redis.call('scard', KEYS[1])", 1, "set") == 2
    assert set(client.scan_iter()) == {"text", "hash", "set", "list", "ranks", "stream"}


one, other = (redis.Redis(port=int(port), db=1, decode_responses=True) for port in sys.argv[1:3])
use_types(one)
assert one.info()["redis_version"].startswith("7.")
with one.lock("lock", timeout=1000):
    assert not other.lock("lock").acquire(blocking=False)

assert one.pipeline().incr("count").hlen("hash").execute() == [1, 2]
with one.pipeline() as transaction:
    transaction.watch("count")
    other.incr("count")
    transaction.multi()
    try:
        transaction.incr("count").execute()
        sys.exit("WATCH has missed a write")
    except redis.WatchError:
        assert one.get("count") == "2"

popped = concurrent.futures.ThreadPoolExecutor().submit(other.blpop, "jobs")
one.rpush("jobs", "first")
assert popped.result() == ("jobs", "first")

listener = other.pubsub()
listener.psubscribe("n*")
messages = listener.listen()
assert next(messages)["type"] == "psubscribe"
one.publish("news", "hello")
assert next(messages)["data"] == "hello"

use_types(redis.RedisCluster(host="127.0.0.1", port=int(sys.argv[3]), decode_responses=True))
