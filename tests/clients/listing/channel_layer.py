"""Django's channels_redis, at the port that is named. Its flush() is a script that calls KEYS, and its
group_send() a script on the keys of all members."""
import asyncio
import sys

import redis
from channels_redis.core import RedisChannelLayer

PORT = int(sys.argv[1])


async def main():
    client = redis.Redis(port=PORT)
    client.set("unrelated", "stays")
    for round_number in range(5):
        layer = RedisChannelLayer(hosts=[("127.0.0.1", PORT)])
        members = [f"member-{number}" for number in range(20)]
        for member in members:
            await layer.group_add("room", member)
        for text in ("heard", "flushed"):
            await layer.group_send("room", {"type": text, "round": round_number})
        for member in members:
            assert await layer.receive(member) == {"type": "heard", "round": round_number}
        assert len(client.keys("asgi*")) > len(members)
        await layer.flush()
        assert client.keys("*") == [b"unrelated"]
    client.delete("unrelated")


asyncio.run(main())
