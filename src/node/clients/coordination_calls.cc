// tests/clients/openapi/conformance.js checks the schemas against the answers of real nodes.
#include "node/clients/coordination_calls.h"

#include <iterator>

#include "resp/command_table.h"

namespace distkv::node {

using http::Problem;
using wire::Json;

namespace {

constexpr CoordinationCall::Refusal kStaleToken{
    Problem::kFenced, "FENCED that token does not hold the lock; it has expired, or was released"};

constexpr CoordinationCall kCoordinationCalls[] = {
    {"listIdempotencyKeys", "GET", "/v1/idempotency/{keyspace}",
     "IDEMPOTENCY LIST {after=0} [MATCH {match}] [COUNT {count=100}]", "IdempotencyKey",
     "Lists idempotency keys, with their repeats."},
    {"getIdempotencyKey", "GET", "/v1/idempotency/{keyspace}/{name}", "IDEMPOTENCY SHOW {name}",
     "IdempotencyKey", "Tells about an idempotency key."},

    {"listLocks", "GET", "/v1/locks/{keyspace}",
     "LOCKS LIST {after=0} [MATCH {match}] [COUNT {count=100}]", "Lock",
     "Lists the locks that are held."},
    {"getLock",
     "GET",
     "/v1/locks/{keyspace}/{name}",
     "LOCKS SHOW {name}",
     "Lock",
     "Tells who holds a lock.",
     {},
     {Problem::kNoSuchName, "nobody holds that lock"}},
    {"acquireLock",
     "POST",
     "/v1/locks/{keyspace}/{name}",
     "LOCK {name} {ttl_ms} [HOLDER {holder}]",
     "LockToken",
     "Takes a lock, and returns its fencing token.",
     R"({"ttl_ms":30000,"holder":"worker-1"})",
     {Problem::kLockHeld, "another holds that lock"}},
    {"renewLock", "POST", "/v1/locks/{keyspace}/{name}/renew", "LOCK {name} {ttl_ms} RENEW {token}",
     "LockToken", "Gives a lock a new lifetime.", R"({"ttl_ms":30000,"token":"..."})", kStaleToken},
    {"releaseLock", "POST", "/v1/locks/{keyspace}/{name}/release", "UNLOCK {name} {token}", "",
     "Releases a lock.", R"({"token":"..."})", kStaleToken},

    {"listStocks", "GET", "/v1/reservations/{keyspace}",
     "RESERVATION LIST {after=0} [MATCH {match}] [COUNT {count=100}]", "Stock", "Lists stocks."},
    {"getStock", "GET", "/v1/reservations/{keyspace}/{stock}", "RESERVATION SHOW {stock}", "Stock",
     "Tells how many units of a stock are free, held and sold."},
    {"addStock", "POST", "/v1/reservations/{keyspace}/{stock}", "RESERVATION STOCK {stock} {add}",
     "FreeUnits", "Adds units to a stock, or takes free ones away.", R"({"add":100})"},
    {"auditStock", "GET", "/v1/reservations/{keyspace}/{stock}/audit", "RESERVATION AUDIT {stock}",
     "Stock", "Checks that the units of a stock add up."},
    {"listStockFailures", "GET", "/v1/reservations/{keyspace}/{stock}/failures",
     "RESERVATION FAILURES {stock} [COUNT {count}]", "StockFailures",
     "Lists the latest reservations that have failed."},
    {"getReservation", "GET", "/v1/reservations/{keyspace}/{stock}/ids/{id}",
     "RESERVATION SHOW {stock} {id}", "Reservation", "Tells about a reservation."},
    {"reserve", "PUT", "/v1/reservations/{keyspace}/{stock}/ids/{id}",
     "RESERVE {stock} {id} {units} [EX {ttl}]", "FreeUnits", "Holds units of a stock for a while.",
     R"({"units":2,"ttl":300})"},
    {"commitReservation", "POST", "/v1/reservations/{keyspace}/{stock}/ids/{id}/commit",
     "RESERVATION COMMIT {stock} {id}", "", "Sells the units of a reservation."},
    {"cancelReservation", "POST", "/v1/reservations/{keyspace}/{stock}/ids/{id}/cancel",
     "RESERVATION CANCEL {stock} {id}", "", "Frees the units of a reservation."},

    {"newId", "POST", "/v1/ids/{keyspace}", "ID", "UniqueId", "Returns a unique id."},
    {"listSequences", "GET", "/v1/ids/{keyspace}",
     "SEQUENCES LIST {after=0} [MATCH {match}] [COUNT {count=100}]", "Sequence",
     "Lists sequences."},
    {"getSequence", "GET", "/v1/ids/{keyspace}/{name}", "SEQUENCES SHOW {name}", "Sequence",
     "Tells how far a sequence has come."},
    {"nextNumber", "POST", "/v1/ids/{keyspace}/{name}", "SEQUENCE {name}", "SequenceNumber",
     "Returns a number of a sequence that no other call gets."},

    {"listSagas", "GET", "/v1/sagas/{keyspace}",
     "SAGA LIST {after=0} [MATCH {match}] [COUNT {count=100}]", "Saga", "Lists sagas."},
    {"getSaga", "GET", "/v1/sagas/{keyspace}/{id}", "SAGA SHOW {id}", "Saga",
     "Tells how far a saga has come."},
    {"runSaga", "PUT", "/v1/sagas/{keyspace}/{id}", "SAGA RUN {id} {steps}", "Saga",
     "Runs a saga, and waits for its end or the timeout.",
     R"({"steps":[{"command":["DECR","seats"],"undo":["INCR","seats"]}]})"},
    {"abandonSaga", "POST", "/v1/sagas/{keyspace}/{id}/abandon", "SAGA ABANDON {id}", "Saga",
     "Ends a saga where it stands, without further steps or compensations."},

    {"appendEvents", "POST", "/v1/streams/{keyspace}/{key}",
     "EAPPEND {key} {If-Match=ANY} {events}", "StreamVersion",
     "Appends events once, if their stream is at the version in If-Match.",
     R"({"events":[{"id":"pay-1","type":"deposited","data":"100"}]})"},
    {"readEvents", "GET", "/v1/streams/{keyspace}/{key}", "EREAD {key} {from=1} [COUNT {count}]",
     "StreamEvents", "Returns events from a version on, and the version of their stream."},
    {"getStreamState", "GET", "/v1/streams/{keyspace}/{key}/state/{reducer}",
     "ESTATE {key} {reducer} [AT {moment}]", "StreamState",
     "Folds an event stream with a reducer, up to now or to a moment."},

    {"queryIndex", "GET", "/v1/indexes/{keyspace}/{name}",
     "INDEX {name} {min=-} {max=+} [COUNT {count}] [CURSOR {cursor}]", "IndexPage",
     "Returns the keys whose term in an index of that keyspace lies in a range."},
    {"awaitView", "GET", "/v1/views/{keyspace}/{name}/position", "VIEW WAIT {name}", "ViewPosition",
     "Waits until a view of that keyspace has all that the session has written or read."},

    {"getCounter", "GET", "/v1/counters/{keyspace}/{name}", "BCOUNTER RIGHTS {name}", "Counter",
     "Tells how many units an escrow counter has, and how many of them are in this region."},
    {"addToCounter", "POST", "/v1/counters/{keyspace}/{name}/add",
     "BCOUNTER INCRBY {name} {amount}", "Counter",
     "Adds units to an escrow counter of an active keyspace.", R"({"amount":100})"},
    {"sellFromCounter", "POST", "/v1/counters/{keyspace}/{name}/sell",
     "BCOUNTER DECRBY {name} {amount}", "Counter",
     "Sells units of an escrow counter, if it has them.", R"({"amount":1})"},
    {"getSiblings", "GET", "/v1/siblings/{keyspace}/{name}", "SIBLINGS GET {name}", "Siblings",
     "Returns all concurrent values of a key, and a context."},
    {"putSibling", "PUT", "/v1/siblings/{keyspace}/{name}", "SIBLINGS SET {name} {value} {context}",
     "SiblingCount", "Replaces the values that a context names.",
     R"({"value":"tea, rice","context":"..."})"},
};

// The descriptions are also the help of the program's options.
constexpr ByteView kCoordinationArguments = R"json({
"name": {"type": "string", "description": "Its name"},
"stock": {"type": "string", "description": "The name of the stock"},
"id": {"type": "string", "description": "Its id, which the client chooses"},
"after": {"type": "string", "description": "The `next` of the previous page", "examples": ["0"]},
"next": {"type": ["string", "null"],
  "description": "Null on the last page. Other pages may be empty, or repeat an item"},
"match": {"type": "string", "description": "Only names that fit this pattern, as in SCAN",
  "examples": ["order:*"]},
"count": {"type": "integer", "description": "About how many to return", "examples": [10]},
"ttl_ms": {"type": "integer", "format": "int64", "description": "How long the lock lasts"},
"holder": {"type": "string", "description": "Who holds it, for others to see"},
"token": {"type": "string", "description": "The fencing token that came with the lock"},
"add": {"type": "integer", "format": "int64",
  "description": "How many units to add; a negative number takes free ones away"},
"units": {"type": "integer", "format": "int64", "description": "How many units to hold"},
"amount": {"type": "integer", "format": "int64", "description": "How many units"},
"value": {"$ref": "#/components/schemas/Name"},
"context": {"type": "string", "description": "As the read of the siblings has returned it"},
"ttl": {"type": "integer", "description": "How long they are held (default 300 seconds)"},
"key": {"type": "string", "description": "The key of the stream"},
"If-Match": {"type": "string",
  "description": "The version that the stream must have; 0 if it is new. Without it, any will do"},
"from": {"type": "integer", "format": "int64", "description": "The first version (default 1)",
  "examples": [1]},
"reducer": {"type": "string", "description": "A function of FUNCTION LOAD"},
"moment": {"type": "string", "description": "Only events up to this moment, such as -10m",
  "examples": ["-10m"]},
"min": {"type": "string", "examples": ["18"],
  "description": "The least term; (18 leaves 18 out. Without it, there is no bound"},
"max": {"type": "string", "description": "The greatest term, in the same form", "examples": ["65"]},
"cursor": {"type": "string", "description": "That of the page before", "examples": ["01"]},
"events": {"type": "array", "minItems": 1, "maxItems": 1000, "description": "The events, in order",
  "items": {"title": "NewEvent", "type": "object", "required": ["id", "type", "data"],
    "properties": {
    "id": {"$ref": "#/components/schemas/Name"},
    "type": {"$ref": "#/components/schemas/Name"},
    "data": {"$ref": "#/components/schemas/Name"}}}},
"steps": {"type": "array", "minItems": 1, "description": "The steps, in order",
  "items": {"title": "SagaStep", "type": "object", "required": ["command"], "properties": {
    "command": {"$ref": "#/components/schemas/Command"},
    "undo": {"$ref": "#/components/schemas/Command"}}}}
})json";

constexpr ByteView kCoordinationAnswers = R"json({
"IdempotencyKey": {"title": "IdempotencyKey", "type": "object",
  "required": ["name", "command", "at", "repeats", "refused", "expires_in_ms"], "properties": {
  "name": {"title": "Name", "anyOf": [{"type": "string"}, {"$ref": "#/components/schemas/Binary"}]},
  "command": {"type": "string"},
  "at": {"type": "string", "description": "When it was first used."},
  "repeats": {"type": "integer", "description": "Requests that got the stored reply."},
  "refused": {"type": "integer", "description": "Requests with another body."},
  "expires_in_ms": {"type": "integer"}}},

"Lock": {"title": "Lock", "type": "object",
  "required": ["name", "token", "holder", "expires_in_ms"], "properties": {
  "name": {"$ref": "#/components/schemas/Name"},
  "token": {"type": "string"},
  "holder": {"$ref": "#/components/schemas/Name"},
  "expires_in_ms": {"type": "integer", "format": "int64"}}},
"LockToken": {"title": "LockToken", "type": "object", "required": ["token"], "properties": {
  "token": {"type": "string", "description": "For X-DistKV-Fence, and to renew or release."}}},

"Stock": {"title": "Stock", "type": "object",
  "required": ["name", "total", "free", "held", "sold", "failures"], "properties": {
  "name": {"$ref": "#/components/schemas/Name"},
  "total": {"title": "Count", "type": ["integer", "string"], "format": "int64",
    "description": "A count is a string of digits from 2^53 on."},
  "free": {"$ref": "#/components/schemas/Count"},
  "held": {"$ref": "#/components/schemas/Count"},
  "sold": {"$ref": "#/components/schemas/Count"},
  "failures": {"type": "integer", "format": "int64"},
  "reservations": {"type": "integer", "description": "From here on: only in an audit."},
  "counted_held": {"$ref": "#/components/schemas/Count"},
  "counted_sold": {"$ref": "#/components/schemas/Count"},
  "ok": {"type": "boolean"}}},
"FreeUnits": {"title": "FreeUnits", "type": "object", "required": ["free"], "properties": {
  "free": {"$ref": "#/components/schemas/Count"}}},
"Reservation": {"title": "Reservation", "type": "object",
  "required": ["name", "id", "units", "state", "expires_in_ms"], "properties": {
  "name": {"$ref": "#/components/schemas/Name"},
  "id": {"$ref": "#/components/schemas/Name"},
  "units": {"$ref": "#/components/schemas/Count"},
  "state": {"type": "string", "enum": ["held", "committed", "cancelled", "expired"]},
  "expires_in_ms": {"type": "integer", "format": "int64", "description": "0 unless it is held."}}},
"StockFailures": {"title": "StockFailures", "type": "object", "required": ["failures"],
  "properties": {"failures": {"type": "array", "description": "The newest comes first.", "items": {
    "title": "StockFailure", "type": "object",
    "required": ["id", "error", "units", "free", "at_ms"], "properties": {
    "id": {"$ref": "#/components/schemas/Name"},
    "error": {"type": "string"},
    "units": {"$ref": "#/components/schemas/Count"},
    "free": {"$ref": "#/components/schemas/Count"},
    "at_ms": {"type": "integer", "format": "int64", "description": "Since 1970."}}}}}},

"StreamVersion": {"title": "StreamVersion", "type": "object", "required": ["version"],
  "properties": {"version": {"type": "integer", "format": "int64"}}},
"StreamEvents": {"title": "StreamEvents", "type": "object", "required": ["events", "version"],
  "properties": {
  "events": {"type": "array", "items": {"title": "StreamEvent", "type": "object",
    "required": ["version", "id", "type", "data", "time"], "properties": {
    "version": {"type": "integer", "format": "int64"},
    "id": {"$ref": "#/components/schemas/Name"},
    "type": {"$ref": "#/components/schemas/Name"},
    "data": {"$ref": "#/components/schemas/Name"},
    "time": {"type": "string"}}}},
  "version": {"type": "integer", "format": "int64", "description": "That of the whole stream."}}},
"StreamState": {"title": "StreamState", "type": "object", "required": ["version", "state"],
  "properties": {
  "version": {"type": "integer", "format": "int64", "description": "Of the last folded event."},
  "state": {"anyOf": [{"type": "null"}, {"$ref": "#/components/schemas/Name"}],
    "description": "As a text of JSON, so that no parser rounds it. Null without events."}}},

"IndexPage": {"title": "IndexPage", "type": "object",
  "required": ["keys", "cursor", "mark", "lag_ms"], "properties": {
  "keys": {"type": "array", "items": {"title": "IndexedKey", "type": "object",
    "required": ["key", "term"], "properties": {
    "key": {"$ref": "#/components/schemas/Name"},
    "term": {"$ref": "#/components/schemas/Name"}}}},
  "cursor": {"type": ["string", "null"], "description": "Null on the last page."},
  "mark": {"type": "string", "description": "The index has all changes up to this timestamp."},
  "lag_ms": {"type": "integer", "format": "int64"}}},
"ViewPosition": {"title": "ViewPosition", "type": "object", "required": ["mark", "lag_ms"],
  "properties": {
  "mark": {"type": "string", "description": "The view has all changes up to this timestamp."},
  "lag_ms": {"type": "integer", "format": "int64"}}},

"Counter": {"title": "Counter", "type": "object", "required": ["value"], "properties": {
  "value": {"$ref": "#/components/schemas/Count"},
  "here": {"$ref": "#/components/schemas/Count"},
  "alone": {"$ref": "#/components/schemas/Count"},
  "sold": {"$ref": "#/components/schemas/Count"},
  "frozen": {"$ref": "#/components/schemas/Count"}}},
"Siblings": {"title": "Siblings", "type": "object", "required": ["values", "context"],
  "properties": {
  "values": {"type": "array", "items": {"$ref": "#/components/schemas/Name"}},
  "context": {"type": "string"},
  "warning": {"type": "string"}}},
"SiblingCount": {"title": "SiblingCount", "type": "object", "required": ["siblings"],
  "properties": {"siblings": {"type": "integer"}}},

"UniqueId": {"title": "UniqueId", "type": "object", "required": ["id"], "properties": {
  "id": {"type": "string"}}},
"SequenceNumber": {"title": "SequenceNumber", "type": "object", "required": ["number"],
  "properties": {"number": {"$ref": "#/components/schemas/Count"}}},
"Sequence": {"title": "Sequence", "type": "object", "required": ["name", "leased"], "properties": {
  "name": {"$ref": "#/components/schemas/Name"},
  "leased": {"$ref": "#/components/schemas/Count"}}},

"Saga": {"title": "Saga", "type": "object",
  "required": ["name", "state", "step", "steps", "error"], "properties": {
  "name": {"$ref": "#/components/schemas/Name"},
  "state": {"type": "string",
    "enum": ["running", "done", "compensating", "compensated", "abandoned"]},
  "step": {"type": "integer", "description": "So many steps have run, and are not compensated."},
  "steps": {"type": "integer"},
  "error": {"anyOf": [{"type": "null"}, {"$ref": "#/components/schemas/Name"}]},
  "replies": {"type": "array", "items": {"$ref": "#/components/schemas/Reply"},
    "description": "Of the steps; only for the user that has begun the saga."}}}
})json";

}  // namespace

bool CoordinationCall::takes_guards() const {
    std::vector<ByteView> words;
    std::ranges::transform(arguments(), std::back_inserter(words), &Argument::keyword);
    return method != "GET" && resp::is_planned(*resp::command_table().row_for(words));
}

std::vector<CoordinationCall::Argument> CoordinationCall::arguments() const {
    std::vector<Argument> all;
    for (ByteView rest = command; !rest.empty();) {
        Argument& one = all.emplace_back(Argument{.is_optional = rest.starts_with('[')});
        const std::size_t end = one.is_optional ? rest.find(']') : rest.find(' ');
        ByteView word = rest.substr(0, end);
        rest.remove_prefix(std::min(word.size() + (one.is_optional ? 2 : 1), rest.size()));
        if (one.is_optional) {
            one.keyword = word.substr(1, word.find(' ') - 1);
            word.remove_prefix(word.find('{'));
        } else if (!word.starts_with('{')) {
            one.keyword = word;
            continue;
        }
        word = word.substr(1, word.size() - 2);
        one.name = word.substr(0, word.find('='));
        one.otherwise = word.substr(std::min(one.name.size() + 1, word.size()));
        one.location = path.contains(fmt::format("{{{}}}", one.name)) ? Argument::Location::kPath
                       : one.name == "If-Match"                       ? Argument::Location::kIfMatch
                       : method == "GET"                              ? Argument::Location::kQuery
                                                                      : Argument::Location::kBody;
    }
    return all;
}

std::span<const CoordinationCall> coordination_calls() {
    return kCoordinationCalls;
}

const Json& coordination_schema(ByteView name) {
    static const Json kArguments = *wire::parse_json(kCoordinationArguments);
    static const Json kAnswers = *wire::parse_json(kCoordinationAnswers);
    const Json* const found = (kArguments.find(name) != nullptr ? kArguments : kAnswers).find(name);
    CHECK(found != nullptr, name);
    return *found;
}

}  // namespace distkv::node
