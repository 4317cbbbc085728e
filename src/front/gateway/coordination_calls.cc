// tests/clients/openapi/conformance.js checks the schemas against the answers of real nodes.
#include "gateway/coordination_calls.h"

#include <iterator>

#include "gateway/command_json.h"
#include "resp/command_table.h"

namespace distkv::gateway {

using http::Problem;
using wire::Json;

namespace schema {

using http::one_of;
using http::schema_of;

namespace {

// ---- The answers, and the items of two arguments

struct Count {
    static Json schema() {
        return Json::Object{{"title", "Count"},
                            {"type", Json::Array{"integer", "string"}},
                            {"format", "int64"},
                            {"description", "A count is a string of digits from 2^53 on."}};
    }
};

template <class Item>
struct Page {
    static Json schema() {
        const Fields fields{
            has<std::vector<Item>>("items"),
            has<std::optional<std::string>>(
                "next", "Null on the last page. Other pages may be empty, or repeat an item")};
        return http::titled(*schema_of<Item>().find("title")->text() + "Page",
                            http::object_schema(fields));
    }
};

struct IdempotencyKey {
    static Fields fields() {
        return {has<Name>("name"),
                has("command"),
                has("at", "When it was first used."),
                has<int>("repeats", "Requests that got the stored reply."),
                has<int>("refused", "Requests with another body."),
                has<int>("expires_in_ms")};
    }
};

struct Lock {
    static Fields fields() {
        return {has<Name>("name"), has("token"), has<Name>("holder"), has<int>("expires_in_ms")};
    }
};

struct LockToken {
    static Fields fields() {
        return {has("token", "For X-DistKV-Fence, and to renew or release.")};
    }
};

struct Stock {
    static Fields fields() {
        return {has<Name>("name"),
                has<Count>("total"),
                has<Count>("free"),
                has<Count>("held"),
                has<Count>("sold"),
                has<int>("failures"),
                may_have<int>("reservations", "From here on: only in an audit."),
                may_have<Count>("counted_held"),
                may_have<Count>("counted_sold"),
                may_have<bool>("ok")};
    }
};

struct FreeUnits {
    static Fields fields() { return {has<Count>("free")}; }
};

struct Reservation {
    static Fields fields() {
        return {has<Name>("name"), has<Name>("id"), has<Count>("units"),
                one_of(has("state"), "held committed cancelled expired"),
                has<int>("expires_in_ms", "0 unless it is held.")};
    }
};

struct StockFailure {
    static Fields fields() {
        return {has<Name>("id"), has("error"), has<Count>("units"), has<Count>("free"),
                has<int>("at_ms", "Since 1970.")};
    }
};

struct StockFailures {
    static Fields fields() {
        return {has<std::vector<StockFailure>>("failures", "The newest comes first.")};
    }
};

struct NewEvent {
    static Fields fields() { return {has<Name>("id"), has<Name>("type"), has<Name>("data")}; }
};

struct StreamVersion {
    static Fields fields() { return {has<int>("version")}; }
};

struct StreamEvent {
    static Fields fields() {
        return {has<int>("version"), has<Name>("id"), has<Name>("type"), has<Name>("data"),
                has("time")};
    }
};

struct StreamEvents {
    static Fields fields() {
        return {has<std::vector<StreamEvent>>("events"),
                has<int>("version", "That of the whole stream.")};
    }
};

struct StreamState {
    static Fields fields() {
        return {
            has<int>("version", "Of the last folded event."),
            has<std::optional<Name>>(
                "state", "As a text of JSON, so that no parser rounds it. Null without events.")};
    }
};

struct IndexedKey {
    static Fields fields() { return {has<Name>("key"), has<Name>("term")}; }
};

struct IndexPage {
    static Fields fields() {
        return {has<std::vector<IndexedKey>>("keys"),
                has<std::optional<std::string>>("cursor", "Null on the last page."),
                has("mark", "The index has all changes up to this timestamp."), has<int>("lag_ms")};
    }
};

struct ViewPosition {
    static Fields fields() {
        return {has("mark", "The view has all changes up to this timestamp."), has<int>("lag_ms")};
    }
};

struct Counter {
    static Fields fields() {
        return {has<Count>("value"), may_have<Count>("here"), may_have<Count>("alone"),
                may_have<Count>("sold"), may_have<Count>("frozen")};
    }
};

struct Siblings {
    static Fields fields() {
        return {has<std::vector<Name>>("values"), has("context"), may_have("warning")};
    }
};

struct SiblingCount {
    static Fields fields() { return {has<int>("siblings")}; }
};

struct UniqueId {
    static Fields fields() { return {has("id")}; }
};

struct SequenceNumber {
    static Fields fields() { return {has<Count>("number")}; }
};

struct Sequence {
    static Fields fields() { return {has<Name>("name"), has<Count>("leased")}; }
};

struct SagaStep {
    static Fields fields() { return {has<Command>("command"), may_have<Command>("undo")}; }
};

struct Saga {
    static Fields fields() {
        return {has<Name>("name"),
                one_of(has("state"), "running done compensating compensated abandoned"),
                has<int>("step", "So many steps have run, and are not compensated."),
                has<int>("steps"),
                has<std::optional<Name>>("error"),
                may_have<std::vector<Reply>>(
                    "replies", "Of the steps; only for the user that has begun the saga.")};
    }
};

// The descriptions are also the help of the program's options.
Fields call_arguments() {
    return {
        has("name", "Its name"),
        has("stock", "The name of the stock"),
        has("id", "Its id, which the client chooses"),
        has("after", "The `next` of the previous page", R"("0")"),
        has("match", "Only names that fit this pattern, as in SCAN", "order:*"),
        has<int>("count", "About how many to return", "10"),
        has<int>("ttl_ms", "How long the lock lasts"),
        has("holder", "Who holds it, for others to see"),
        has("token", "The fencing token that came with the lock"),
        has<int>("add", "How many units to add; a negative number takes free ones away"),
        has<int>("units", "How many units to hold"),
        has<int>("amount", "How many units"),
        has<Name>("value"),
        has("context", "As the read of the siblings has returned it"),
        has<int>("ttl", "How long they are held (default 300 seconds)"),
        has("key", "The key of the stream"),
        has("If-Match",
            "The version that the stream must have; 0 if it is new. Without it, any will do"),
        has<int>("from", "The first version (default 1)", "1"),
        has("reducer", "A function of FUNCTION LOAD"),
        has("moment", "Only events up to this moment, such as -10m", "-10m"),
        has("min", "The least term; (18 leaves 18 out. Without it, there is no bound", R"("18")"),
        has("max", "The greatest term, in the same form", R"("65")"),
        has("cursor", "That of the page before", R"("01")"),
        between(has<std::vector<NewEvent>>("events", "The events, in order"), 1, 1000),
        between(has<std::vector<SagaStep>>("steps", "The steps, in order"), 1, 0)};
}

// ---- The calls

constexpr auto kUser = http::Permission::kUser;
constexpr CoordinationCall::Refusal kStaleToken{
    Problem::kFenced, "FENCED that token does not hold the lock; it has expired, or was released"};

// clang-format off
constexpr CoordinationCall kCoordinationCalls[] = {
    {{"listIdempotencyKeys", "GET", "/v1/idempotency/{keyspace}", kUser,
      "Lists idempotency keys, with their repeats."},
     "IDEMPOTENCY LIST {after=0} [MATCH {match}] [COUNT {count=100}]",
     schema_of<Page<IdempotencyKey>>},
    {{"getIdempotencyKey", "GET", "/v1/idempotency/{keyspace}/{name}", kUser,
      "Tells about an idempotency key."}, "IDEMPOTENCY SHOW {name}", schema_of<IdempotencyKey>},

    {{"listLocks", "GET", "/v1/locks/{keyspace}", kUser, "Lists the locks that are held."},
     "LOCKS LIST {after=0} [MATCH {match}] [COUNT {count=100}]", schema_of<Page<Lock>>},
    {{"getLock", "GET", "/v1/locks/{keyspace}/{name}", kUser, "Tells who holds a lock."},
     "LOCKS SHOW {name}", schema_of<Lock>, {Problem::kNoSuchName, "nobody holds that lock"}},
    {{"acquireLock", "POST", "/v1/locks/{keyspace}/{name}", kUser,
      "Takes a lock, and returns its fencing token.", R"({"ttl_ms":30000,"holder":"worker-1"})"},
     "LOCK {name} {ttl_ms} [HOLDER {holder}]", schema_of<LockToken>,
     {Problem::kLockHeld, "another holds that lock"}},
    {{"renewLock", "POST", "/v1/locks/{keyspace}/{name}/renew", kUser,
      "Gives a lock a new lifetime.", R"({"ttl_ms":30000,"token":"..."})"},
     "LOCK {name} {ttl_ms} RENEW {token}", schema_of<LockToken>, kStaleToken},
    {{"releaseLock", "POST", "/v1/locks/{keyspace}/{name}/release", kUser, "Releases a lock.",
      R"({"token":"..."})"}, "UNLOCK {name} {token}", nullptr, kStaleToken},

    {{"listStocks", "GET", "/v1/reservations/{keyspace}", kUser, "Lists stocks."},
     "RESERVATION LIST {after=0} [MATCH {match}] [COUNT {count=100}]", schema_of<Page<Stock>>},
    {{"getStock", "GET", "/v1/reservations/{keyspace}/{stock}", kUser,
      "Tells how many units of a stock are free, held and sold."},
     "RESERVATION SHOW {stock}", schema_of<Stock>},
    {{"addStock", "POST", "/v1/reservations/{keyspace}/{stock}", kUser,
      "Adds units to a stock, or takes free ones away.", R"({"add":100})"},
     "RESERVATION STOCK {stock} {add}", schema_of<FreeUnits>},
    {{"auditStock", "GET", "/v1/reservations/{keyspace}/{stock}/audit", kUser,
      "Checks that the units of a stock add up."}, "RESERVATION AUDIT {stock}", schema_of<Stock>},
    {{"listStockFailures", "GET", "/v1/reservations/{keyspace}/{stock}/failures", kUser,
      "Lists the latest reservations that have failed."},
     "RESERVATION FAILURES {stock} [COUNT {count}]", schema_of<StockFailures>},
    {{"getReservation", "GET", "/v1/reservations/{keyspace}/{stock}/ids/{id}", kUser,
      "Tells about a reservation."}, "RESERVATION SHOW {stock} {id}", schema_of<Reservation>},
    {{"reserve", "PUT", "/v1/reservations/{keyspace}/{stock}/ids/{id}", kUser,
      "Holds units of a stock for a while.", R"({"units":2,"ttl":300})"},
     "RESERVE {stock} {id} {units} [EX {ttl}]", schema_of<FreeUnits>},
    {{"commitReservation", "POST", "/v1/reservations/{keyspace}/{stock}/ids/{id}/commit", kUser,
      "Sells the units of a reservation."}, "RESERVATION COMMIT {stock} {id}"},
    {{"cancelReservation", "POST", "/v1/reservations/{keyspace}/{stock}/ids/{id}/cancel", kUser,
      "Frees the units of a reservation."}, "RESERVATION CANCEL {stock} {id}"},

    {{"newId", "POST", "/v1/ids/{keyspace}", kUser, "Returns a unique id."},
     "ID", schema_of<UniqueId>},
    {{"listSequences", "GET", "/v1/ids/{keyspace}", kUser, "Lists sequences."},
     "SEQUENCES LIST {after=0} [MATCH {match}] [COUNT {count=100}]", schema_of<Page<Sequence>>},
    {{"getSequence", "GET", "/v1/ids/{keyspace}/{name}", kUser,
      "Tells how far a sequence has come."}, "SEQUENCES SHOW {name}", schema_of<Sequence>},
    {{"nextNumber", "POST", "/v1/ids/{keyspace}/{name}", kUser,
      "Returns a number of a sequence that no other call gets."},
     "SEQUENCE {name}", schema_of<SequenceNumber>},

    {{"listSagas", "GET", "/v1/sagas/{keyspace}", kUser, "Lists sagas."},
     "SAGA LIST {after=0} [MATCH {match}] [COUNT {count=100}]", schema_of<Page<Saga>>},
    {{"getSaga", "GET", "/v1/sagas/{keyspace}/{id}", kUser, "Tells how far a saga has come."},
     "SAGA SHOW {id}", schema_of<Saga>},
    {{"runSaga", "PUT", "/v1/sagas/{keyspace}/{id}", kUser,
      "Runs a saga, and waits for its end or the timeout.",
      R"({"steps":[{"command":["DECR","seats"],"undo":["INCR","seats"]}]})"},
     "SAGA RUN {id} {steps}", schema_of<Saga>},
    {{"abandonSaga", "POST", "/v1/sagas/{keyspace}/{id}/abandon", kUser,
      "Ends a saga where it stands, without further steps or compensations."},
     "SAGA ABANDON {id}", schema_of<Saga>},

    {{"appendEvents", "POST", "/v1/streams/{keyspace}/{key}", kUser,
      "Appends events once, if their stream is at the version in If-Match.",
      R"({"events":[{"id":"pay-1","type":"deposited","data":"100"}]})"},
     "EAPPEND {key} {If-Match=ANY} {events}", schema_of<StreamVersion>},
    {{"readEvents", "GET", "/v1/streams/{keyspace}/{key}", kUser,
      "Returns events from a version on, and the version of their stream."},
     "EREAD {key} {from=1} [COUNT {count}]", schema_of<StreamEvents>},
    {{"getStreamState", "GET", "/v1/streams/{keyspace}/{key}/state/{reducer}", kUser,
      "Folds an event stream with a reducer, up to now or to a moment."},
     "ESTATE {key} {reducer} [AT {moment}]", schema_of<StreamState>},

    {{"queryIndex", "GET", "/v1/indexes/{keyspace}/{name}", kUser,
      "Returns the keys whose term in an index of that keyspace lies in a range."},
     "INDEX {name} {min=-} {max=+} [COUNT {count}] [CURSOR {cursor}]", schema_of<IndexPage>},
    {{"awaitView", "GET", "/v1/views/{keyspace}/{name}/position", kUser,
      "Waits until a view of that keyspace has all that the session has written or read."},
     "VIEW WAIT {name}", schema_of<ViewPosition>},

    {{"getCounter", "GET", "/v1/counters/{keyspace}/{name}", kUser,
      "Tells how many units an escrow counter has, and how many of them are in this region."},
     "BCOUNTER RIGHTS {name}", schema_of<Counter>},
    {{"addToCounter", "POST", "/v1/counters/{keyspace}/{name}/add", kUser,
      "Adds units to an escrow counter of an active keyspace.", R"({"amount":100})"},
     "BCOUNTER INCRBY {name} {amount}", schema_of<Counter>},
    {{"sellFromCounter", "POST", "/v1/counters/{keyspace}/{name}/sell", kUser,
      "Sells units of an escrow counter, if it has them.", R"({"amount":1})"},
     "BCOUNTER DECRBY {name} {amount}", schema_of<Counter>},
    {{"getSiblings", "GET", "/v1/siblings/{keyspace}/{name}", kUser,
      "Returns all concurrent values of a key, and a context."},
     "SIBLINGS GET {name}", schema_of<Siblings>},
    {{"putSibling", "PUT", "/v1/siblings/{keyspace}/{name}", kUser,
      "Replaces the values that a context names.", R"({"value":"tea, rice","context":"..."})"},
     "SIBLINGS SET {name} {value} {context}", schema_of<SiblingCount>},
};
// clang-format on

}  // namespace

}  // namespace schema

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
    return schema::kCoordinationCalls;
}

const http::Field& call_argument(ByteView name) {
    static const http::Fields kArguments = schema::call_arguments();
    const auto found = std::ranges::find(kArguments, name, &http::Field::name);
    CHECK(found != kArguments.end(), name);
    return *found;
}

bool is_integer_argument(ByteView name) {
    const Json its = call_argument(name).shape->schema();
    return its.find("type") != nullptr && http::plain_text(*its.find("type")) == "integer";
}

}  // namespace distkv::gateway
