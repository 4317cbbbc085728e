// Redlock, with the cluster as its one server: a lock never has two holders.
const assert = require('node:assert/strict');
const {setTimeout: sleep} = require('node:timers/promises');
const Redis = require('ioredis');
const Redlock = require('redlock');

module.exports = async (stage) => {
  const {port, db, prefix, note} = stage;
  const [owner, ...rivals] = Array.from({length: 4}, () =>
      new Redlock([new Redis({port, db}).on('error', note)], {retryCount: 0})
          .on('clientError', note));
  const hourMs = 3_600_000;
  const kept = await stage.surely(() => owner.lock(`${prefix}:kept`, hourMs));

  const tryLock = (rival, name, ms) => rival.lock(`${prefix}:${name}`, ms).catch(() => null);
  const locks = [];
  await stage.work(rivals.length, async (loop) => {
    assert.equal(await tryLock(rivals[loop], 'kept', hourMs), null, 'a lock was forgotten');
    const lock = await tryLock(rivals[loop], 'wanted', 3000);
    if (lock) {
      // A holder counts until its lock expires; `unlock` sets that time to 0.
      locks.push(lock);
      const now = Date.now();
      assert.ok(locks.filter(({expiration}) => expiration > now).length <= 1, 'two holders');
      await sleep(10);
      await lock.unlock().catch(note);
    }
    await sleep(50 * Math.random());
    return lock;
  });
  await stage.surely(() => kept.extend(hourMs));
  return `${locks.length} holders, one at a time`;
};
