// What many routes have in common: parameters and headers, media types, and two JSON objects.
// A body that only one route takes or gives is described beside the code that reads or writes it.
//
// tests/clients/openapi/conformance.js checks all schemas against the answers of real nodes.
#pragma once

#include "http/fields.h"

namespace distkv::http {

// Returns null if there is no shared parameter or header of that name.
const Field* shared_parameter(ByteView name);
// Returns shared ones, in this order. Each text has any number of names, separated by blanks.
Fields parameters(std::initializer_list<ByteView> names);

// The parameters that say how recent a read must be, and the headers that context.h and guards.h
// read. A write that takes guards takes the headers of a context too.
inline constexpr ByteView kReadLevels = "level max_staleness max_versions on_lag on_partition";
inline constexpr ByteView kContextHeaders = "X-Region X-DistKV-Session Consistency";
inline constexpr ByteView kGuardHeaders = "Idempotency-Key X-DistKV-Fence";

// Describes a body that is not JSON.
std::function<wire::Json()> media(ByteView type);

namespace schema {

inline constexpr ByteView kInBase64 =
    "Instead of the member without this suffix, if that is not UTF-8.";

struct Octets {
    static wire::Json schema();
};
struct Empty {
    static wire::Json schema() { return object_schema({}); }
};
struct Certificate {
    static Fields fields();
};
struct Problem {
    static Fields fields();
};

}  // namespace schema

}  // namespace distkv::http
