<?php
// Flushes a cache as the Redis object caches of WordPress do: one script walks the keys with SCAN, and
// deletes those of one site. A key that it misses would be served stale. The argument is the port.
const FLUSH = <<<'LUA'
    local cursor, deleted = '0', 0
    repeat
        local page = redis.call('scan', cursor, 'match', ARGV[1])
        cursor = page[1]
        for _, key in ipairs(page[2]) do
            deleted = deleted + redis.call('del', key)
        end
    until cursor == '0'
    return deleted
    LUA;

function check(bool $holds, string $what): void {
    if (!$holds) {
        fwrite(STDERR, "wrong: $what\n");
        exit(1);
    }
}

$redis = new Redis();
$redis->connect('127.0.0.1', (int) $argv[1]);
$keys_of = fn (string $site) => array_map(fn (int $post) => "$site:posts:$post", range(1, 200));
for ($round = 0; $round < 5; $round++) {
    foreach (['blog', 'shop'] as $site) {
        check($redis->mset(array_fill_keys($keys_of($site), "version $round")), 'the cache is filled');
    }
    check($redis->eval(FLUSH, ['blog:*']) === 200, 'the flush counts its keys: ' . $redis->getLastError());
    check($redis->exists($keys_of('blog')) === 0, 'no stale value is left');
    check($redis->mget($keys_of('shop')) === array_fill(0, 200, "version $round"), 'the other site is spared');
}
$redis->del($keys_of('shop'));
