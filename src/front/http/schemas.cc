// tests/clients/openapi/conformance.js checks these against the answers of real nodes.
#include "http/schemas.h"

#include "http/problem.h"

namespace distkv::http {

using wire::Json;

namespace {

constexpr ByteView kParameterSchemas = R"json({
"keyspace": {"type": "string", "description": "The name of a keyspace.", "examples": ["default"]},
"note": {"type": "string", "description": "The name of a note.", "examples": ["import"]},
"name": {"type": "string", "description": "The name of a keyspace.", "examples": ["default"]},
"key": {"type": "string", "description": "Any bytes, at most 64 KiB.", "examples": ["user:123"]},
"kind": {"type": "string", "description": "The last segment of the type of a problem."},
"file": {"type": "string", "examples": ["page.css"]},

"level": {"type": "string",
  "enum": ["strong", "quorum", "causal", "sequential", "session", "bounded", "prefix", "eventual",
    "none"],
  "description": "Consistency level; only none changes a write. Default: user's or keyspace's.",
  "examples": ["eventual"]},
"max_staleness": {"type": "string", "description": "For level=bounded.", "examples": ["500ms"]},
"max_versions": {"type": "integer", "minimum": 1, "maximum": 100000, "examples": [100],
  "description": "For level=bounded: how many acknowledged writes a read may miss."},
"on_lag": {"type": "string", "enum": ["redirect", "wait", "downgrade", "fail"],
  "description": "What happens if the nearest region lags too far.", "examples": ["wait"]},
"on_partition": {"type": "string", "enum": ["cp", "ap"], "examples": ["ap"],
  "description": "With ap, the nearest replica answers a read if the home cannot."},
"write_level": {"type": "string", "enum": ["default", "quorum", "strong"],
  "description": "A write waits for no other region (quorum), or for one (strong).",
  "examples": ["quorum"]},
"certificate": {"type": "boolean", "description": "The answer says how recent it is.",
  "examples": [true]},
"explain": {"type": "boolean", "examples": [false], "description":
  "The answer gets a member explanation, a Waterfall. That replaces a body that is no JSON."},
"as_of": {"type": "string", "description": "Reads the past: a time, or a duration before now.",
  "examples": ["-1s"]},
"history": {"type": "boolean", "description": "Lists the versions of the key, as JSON.",
  "examples": [true]},
"limit": {"type": "integer", "minimum": 1, "maximum": 1000,
  "description": "How many keys, versions or changes to list. Default: 100.", "examples": [10]},
"after": {"type": "string", "description": "The `next` of the previous page.", "examples": ["0"]},
"from": {"type": "string", "examples": ["now"],
  "description": "Where a feed begins: now, snapshot, a moment like -10m, or a cursor."},
"match": {"type": "string", "description": "A pattern for keys.", "examples": ["user:*"]},
"wait_ms": {"type": "integer", "minimum": 0, "maximum": 10000, "examples": [100],
  "description": "How long to wait for the first change."},
"ttl": {"type": "number", "format": "double", "description": "The key expires after these seconds.",
  "examples": [1800]},
"ttl_ms": {"type": "integer", "format": "int64", "description": "As ttl, in milliseconds.",
  "examples": [1800000]},

"X-Region": {"type": "string", "description": "Where the client is.", "examples": ["us-east"]},
"X-DistKV-Timeout": {"type": "string", "description": "How long the client waits; at most 30s.",
  "examples": ["10s"]},
"X-DistKV-Session": {"type": "string",
  "description": "A token for all that the client has seen. Send that of the last answer."},
"X-DistKV-Certificate": {"type": "string", "examples": ["1"],
  "description": "In a request, 1 is as certificate=true. In an answer, a Certificate as JSON."},
"Consistency": {"type": "string", "description": "The levels, if the query names none.",
  "examples": ["bounded; max-staleness=500ms"]},
"Idempotency-Key": {"type": "string",
  "description": "For 24 hours, a request with this key gets the first answer and has no effect."},
"X-DistKV-Fence": {"type": "string",
  "description": "The name of a lock, a blank and a token. The lock must be held with that token."},
"Last-Event-ID": {"type": "string", "description": "A cursor, which takes the place of from."},
"If-Match": {"type": "string", "description": "The key must have this ETag; with *, any."},
"If-None-Match": {"type": "string", "description": "The key must not have this ETag; with *, any."},
"ETag": {"type": "string", "description": "The version of the key, in quotes."},
"X-DistKV-Version": {"type": "string", "description": "The version of the key."},
"X-DistKV-Time": {"type": "string",
  "description": "The timestamp of this write, or that up to which this read includes all writes."},
"X-DistKV-Expires": {"type": "integer", "format": "int64",
  "description": "When the key expires, in milliseconds since 1970."},
"Retry-After": {"type": "integer", "description": "The seconds to wait before a retry."},
"WWW-Authenticate": {"type": "string", "description": "The ways to log in."},
"Allow": {"type": "string", "description": "The methods of the path."}
})json";

constexpr ByteView kBodySchemas = R"json({
"Bytes": {"type": "string", "format": "binary", "contentMediaType": "application/octet-stream"},
"Text": {"type": "string", "contentMediaType": "text/plain"},
"Html": {"type": "string", "contentMediaType": "text/html"},
"Css": {"type": "string", "contentMediaType": "text/css"},
"JavaScript": {"type": "string", "contentMediaType": "text/javascript"},
"Events": {"type": "string", "contentMediaType": "text/event-stream"},
"Empty": {"type": "object", "properties": {}},
"OpenApi": {"type": "object", "additionalProperties": true},

"RouteList": {"title": "RouteList", "type": "object", "required": ["routes"], "properties": {
  "routes": {"type": "array", "items": {
    "title": "Route", "type": "object", "required": ["method", "path", "what"], "properties": {
      "method": {"type": "string"}, "path": {"type": "string"}, "what": {"type": "string"}}}}}},

"Health": {"title": "Health", "type": "object",
  "required": ["status", "node", "version", "members", "up_seconds"], "properties": {
  "status": {"type": "string", "enum": ["ready"]},
  "node": {"type": "integer", "format": "int64"},
  "version": {"type": "string"},
  "members": {"type": "integer"},
  "up_seconds": {"type": "integer", "format": "int64"},
  "warning": {"type": "string", "description": "What an operator should look at."}}},

"Token": {"title": "Token", "type": "object", "required": ["token", "user", "expires_in_s"],
  "properties": {
  "token": {"type": "string", "description": "For Authorization: Bearer."},
  "user": {"type": "string"},
  "keyspace": {"type": "string", "description": "The user's own keyspace, or else default."},
  "expires_in_s": {"type": "integer"}}},

"KeyPage": {"title": "KeyPage", "type": "object", "required": ["keys", "next"], "properties": {
  "keys": {"type": "array", "items": {
    "title": "ListedKey", "type": "object", "required": ["type"], "properties": {
      "key": {"type": "string"},
      "key_base64": {"type": "string", "description": "Instead of key, if that is not UTF-8."},
      "type": {"type": "string"},
      "home": {"type": "string", "description": "The region that takes its writes, if any."}}}},
  "left_out": {"type": "array", "items": {"type": "string"},
    "description": "The prefixes that are pinned to other regions than this node's."},
  "next": {"type": ["string", "null"], "description": "Null on the last page."}}},

"KeyHistory": {"title": "KeyHistory", "type": "object", "required": ["versions"], "properties": {
  "key": {"type": "string"},
  "key_base64": {"type": "string", "description": "Instead of key, if that is not UTF-8."},
  "kept_from": {"type": "string", "description": "Earlier versions may be gone."},
  "versions": {"type": "array", "description": "The newest comes first.", "items": {
    "title": "KeyVersion", "type": "object", "required": ["time"], "properties": {
      "time": {"type": "string"},
      "gone": {"type": "boolean", "description": "The key was deleted."},
      "type": {"type": "string"},
      "value": {"type": "string"},
      "value_base64": {"type": "string", "description": "Instead of value, if that is not UTF-8."},
      "expires_ms": {"type": "integer", "format": "int64"}}}},
  "next": {"type": "string", "description": "The as_of for earlier versions."}}},

"FeedPage": {"title": "FeedPage", "type": "object", "required": ["changes", "cursor"],
  "properties": {
  "changes": {"type": "array", "items": {
    "title": "Change", "type": "object", "required": ["time", "event", "cursor"], "properties": {
      "time": {"type": "string"},
      "event": {"type": "string", "description": "As in keyspace notifications: set expire."},
      "key": {"type": "string"},
      "key_base64": {"type": "string", "description": "Instead of key, if that is not UTF-8."},
      "slots": {"type": "array", "items": {"type": "integer"},
        "description": "Instead of key: the first and the last slot that FLUSHDB has emptied."},
      "type": {"type": "string"},
      "whole": {"type": "boolean", "description": "The key holds nothing else."},
      "value": {"type": "string"},
      "value_base64": {"type": "string", "description": "Instead of value, if that is not UTF-8."},
      "elements": {"type": "array", "items": {
        "title": "ChangedElement", "type": "object", "properties": {
          "name": {"type": "string"},
          "name_base64": {"type": "string"},
          "removed": {"type": "boolean"},
          "expires_ms": {"type": "integer", "format": "int64"},
          "values": {"type": "array", "items": {"type": "string"}},
          "values_base64": {"type": "array", "items": {"type": "string"}}}}},
      "expires_ms": {"type": "integer", "format": "int64"},
      "client": {"type": "string"},
      "cursor": {"type": "string", "description": "Goes on after this change."}}}},
  "mark": {"type": "string",
    "description": "No change at or below it will follow. Absent until a snapshot is complete."},
  "cursor": {"type": "string", "description": "The from of the next page."}}},

"FillCursor": {"title": "FillCursor", "type": "object", "required": ["run", "position"],
  "properties": {"run": {"type": "integer"}, "position": {"type": "integer"}}},

"WriteRequest": {"title": "WriteRequest", "type": "object", "required": ["key", "value"],
  "properties": {"key": {"type": "string"}, "value": {"type": "string"}}},

"WriteAnswer": {"title": "WriteAnswer", "type": "object", "required": [
  "primary_region", "replicated_to", "replicating_to", "version", "region", "latency_ms"],
  "properties": {
  "primary_region": {"type": ["string", "null"], "description": "The home of the key."},
  "replicated_to": {"type": "array", "items": {"type": "string"},
    "description": "The other regions that are certain to have the write."},
  "replicating_to": {"type": "array", "items": {"type": "string"}},
  "version": {"type": "string"},
  "region": {"type": ["string", "null"], "description": "The region that answered."},
  "latency_ms": {"type": "number"},
  "certificate": {"$ref": "#/components/schemas/Certificate"}}},

"ReadAnswer": {"title": "ReadAnswer", "type": "object",
  "required": ["version", "region", "source", "age_ms", "latency_ms"], "properties": {
  "value": {"type": "string"},
  "value_base64": {"type": "string", "description": "Instead of value, if that is not UTF-8."},
  "version": {"type": "string"},
  "region": {"type": ["string", "null"], "description": "The region that answered."},
  "source": {"type": ["string", "null"], "description": "cache or db."},
  "age_ms": {"type": ["number", "null"], "description": "A bound on the staleness, if known."},
  "latency_ms": {"type": "number"},
  "certificate": {"title": "Certificate", "type": "object",
    "required": ["level", "age_ms", "region", "node", "time", "epsilon_ms", "session"],
    "properties": {
    "level": {"type": "string",
      "enum": ["strong", "quorum", "causal", "session", "bounded", "prefix", "eventual", "none"]},
    "age_ms": {"type": ["number", "null"]},
    "region": {"type": "string"},
    "node": {"type": "integer", "format": "int64"},
    "time": {"type": "string"},
    "epsilon_ms": {"type": ["number", "null"], "description": "A bound on the clock error."},
    "n": {"type": "integer", "description": "Replicas in the region that answered."},
    "r": {"type": "integer", "description": "Of these, how many a read has asked."},
    "w": {"type": "integer", "description": "Of these, how many must have a write."},
    "regions": {"type": "array", "items": {"type": "string"}, "description": "They have a write."},
    "vector": {"type": "string", "description": "The writes of active regions that it rests on."},
    "write_level": {"type": "string"},
    "session": {"type": "string"}}}}},

"Stats": {"title": "Stats", "type": "object",
  "required": ["regions", "healthy_regions", "replication_enabled"], "properties": {
  "regions": {"type": "array", "items": {"title": "RegionStats", "type": "object",
    "required": ["region", "total_records", "healthy"], "properties": {
      "region": {"type": "string"},
      "total_records": {"type": ["integer", "null"], "format": "int64"},
      "healthy": {"type": "boolean"}}}},
  "healthy_regions": {"type": "integer"},
  "replication_enabled": {"type": "boolean"}}},

"Problem": {"title": "Problem", "type": "object", "required": ["type", "title", "status"],
  "properties": {
  "type": {"$ref": "#/components/schemas/ProblemType"},
  "title": {"type": "string"},
  "status": {"type": "integer"},
  "detail": {"type": "string", "description": "What is wrong, and what would be right."},
  "cursor": {"type": "string", "description": "Where a feed goes on after lost-in-failover."},
  "region": {"type": ["string", "null"], "description": "From here on: as in ReadAnswer."},
  "source": {"type": ["string", "null"]},
  "age_ms": {"type": ["number", "null"]},
  "latency_ms": {"type": "number"},
  "certificate": {"$ref": "#/components/schemas/Certificate"}}}
})json";

Json problem_type_schema() {
    Json::Array types;
    for (const ProblemKind& kind : problem_kinds()) {
        types.emplace_back(Bytes(kProblemPath).append(kind.name));
    }
    return Json::Object{{"title", "ProblemType"}, {"type", "string"}, {"enum", std::move(types)}};
}

}  // namespace

Json shared_schemas() {
    Json::Object all{{"ProblemType", problem_type_schema()}};
    for (const ByteView text : {kParameterSchemas, kBodySchemas}) {
        const auto some = wire::parse_json(text);
        CHECK(some.has_value());
        all.insert(all.end(), some->members()->begin(), some->members()->end());
    }
    return all;
}

}  // namespace distkv::http
