// Express with rate-limit-redis: no request goes uncounted, and a limit that was reached stays.
const assert = require('node:assert/strict');
const {once} = require('node:events');
const express = require('express');
const {rateLimit} = require('express-rate-limit');
const Redis = require('ioredis');
const {RedisStore} = require('rate-limit-redis');

module.exports = async (stage) => {
  const {port, db, prefix, note} = stage;
  const client = new Redis({port, db}).on('error', note);
  const sendCommand = (...words) => client.call(...words);
  const limiter = rateLimit({
    store: new RedisStore({prefix: `${prefix}:rate:`, sendCommand}),
    windowMs: 3_600_000,
    keyGenerator: (request) => request.params.user,
    limit: (request) => request.params.user === 'guest' ? 5 : 1e9,
  });
  const server = express()
      .get('/:user', limiter, (request, response) => response.json(request.rateLimit.used))
      .use((error, _request, response, _next) => (note(error), response.sendStatus(503)))
      .listen(0, '127.0.0.1');
  await once(server, 'listening');
  const visit = async (user) => {
    const answer = await fetch(`http://127.0.0.1:${server.address().port}/${user}`);
    return {status: answer.status, used: Number(await answer.text())};
  };

  let admitted = 0;
  await stage.until('the guest reaches the limit', async () => {
    const {status} = await visit('guest');
    admitted += status === 200 ? 1 : 0;
    return status === 429;
  });
  assert.ok(admitted >= 1 && admitted <= 5, `${admitted} of 5 requests were admitted`);

  const counts = new Set();
  await stage.work(2, async () => {
    assert.notEqual((await visit('guest')).status, 200, 'a limit was forgotten');
    const {status, used} = await visit('member');
    if (status === 200) {
      assert.ok(!counts.has(used), `two requests were counted as number ${used}`);
      counts.add(used);
    }
    return status === 200;
  });
  return `${counts.size} requests, counted as ${Math.max(...counts)}`;
};
