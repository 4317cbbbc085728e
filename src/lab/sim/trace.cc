#include "sim/trace.h"

#include <xxhash.h>

#include <cstdio>

namespace distkv::sim {

void Trace::add(TrueTime at, TraceKind kind, NodeId node, std::uint64_t detail, ByteView payload) {
    const std::uint64_t content = XXH3_64bits(payload.data(), payload.size());
    const std::uint64_t words[] = {hash_,
                                   static_cast<std::uint64_t>(at.time_since_epoch().count()),
                                   static_cast<std::uint64_t>(kind),
                                   node.value,
                                   detail,
                                   content};
    hash_ = XXH3_64bits(words, sizeof words);
}

std::string hash_text(std::uint64_t hash) {
    char text[17];
    std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(hash));
    return text;
}

}  // namespace distkv::sim
