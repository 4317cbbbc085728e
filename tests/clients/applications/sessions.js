// Express with connect-redis: a session keeps all that was saved, until its user logs out.
const assert = require('node:assert/strict');
const {once} = require('node:events');
const express = require('express');
const session = require('express-session');
const {createClient} = require('redis');

module.exports = async (stage) => {
  const {RedisStore} = await import('connect-redis');  // It cannot be required.
  const {port, db, prefix, note} = stage;
  const client = await createClient({url: `redis://127.0.0.1:${port}/${db}`})
      .on('error', note).connect();
  const store = new RedisStore({client, prefix: `${prefix}:session:`});
  const server = express()
      .use(session({store, secret: 'a test', resave: false, saveUninitialized: false}))
      .get('/visit', (request, response, next) => {
        const visits = request.session.visits = (request.session.visits ?? 0) + 1;
        request.session.save((error) => error ? next(error) : response.json(visits));
      })
      .get('/logout', (request, response, next) => {
        request.session.destroy((error) => error ? next(error) : response.json(0));
      })
      .use((error, _request, response, _next) => {
        note(error);
        response.headersSent || response.sendStatus(503);
      })
      .listen(0, '127.0.0.1');
  await once(server, 'listening');

  // Answers the number of the visit.
  async function get(user, path) {
    const answer = await fetch(`http://127.0.0.1:${server.address().port}/${path}`,
                               {headers: {cookie: user.cookie}});
    const visits = await answer.json();  // Throws at the text of a 503.
    user.cookie ||= answer.headers.get('set-cookie').split(';')[0];
    return visits;
  }

  const users = Array.from({length: 3}, () => ({cookie: '', visits: 0}));
  await stage.work(users.length, async (loop) => {
    const user = users[loop];
    const visits = await get(user, 'visit').catch(() => null);
    if (visits !== null) {
      assert.ok(visits > user.visits, `visit ${visits} came after visit ${user.visits}`);
      user.visits = visits;
    }
    return visits;
  });
  await stage.surely(() => get(users[0], 'logout'));
  assert.equal(await stage.surely(() => get(users[0], 'visit')), 1);
  return `${users.map(({visits}) => visits)} visits`;
};
