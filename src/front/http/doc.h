// Programs without a Redis library, browsers and operators reach a node over HTTP/1.1. Three things
// must agree about each route: the code that finds it, the check of the caller's rights, and the
// OpenAPI document from which clients are generated. If they were written apart, they would drift
// apart. So a route is declared once (route.h), and all three are derived from that declaration. In
// the same way, one list of fields writes a struct as JSON, reads it, and gives its JSON Schema
// (fields.h).
//
// The protocol follows RFC 9110: the version of a key is its ETag, and If-Match makes a write
// conditional. Errors are the problem details of RFC 9457.
//
// A session keeps three invariants. It finds the route and checks the caller before it reads a
// body, so a stranger cannot make it hold the body of a route that needs a login. It refuses a
// parameter that the route does not declare, because a misspelt ?ttl= would otherwise keep a value
// for ever. And it answers the requests of a connection one at a time, in their order.
// service/doc.h argues that no request goes round the check of rights.
//
// The files, in reading order:
//
//     route.h        how a route is declared
//     fields.h       JSON and its schema from one list of fields
//     schemas.h      the parameters, headers and objects that many routes share
//     route_table.h  finds the route of a request; openapi.cc describes all routes
//     server.h       the listener; session.h serves one connection
//     caller.h       who sends the requests, and what that user may do
//     problem.h      the kinds of error
//     context.h      the keyspace, level and session of a request
//     guards.h       idempotency keys and fencing tokens
//     routes/        keys, feeds, copies, health and metrics, and the console
#pragma once
