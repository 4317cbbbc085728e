// The lists of fields (base/fields.h) that commands and contents share.
//
// The version byte of both is the feature level of the format (model/feature_level.h). A field
// added later is wrapped in `f.since(level, ...)`. Below that level it is not written, and decodes
// as the value that was implied before the field existed.
#pragma once

#include "base/fields.h"
#include "directory/contents.h"
#include "model/feature_level.h"

namespace distkv::directory {

using base::Like;

// Returns the level of the format of `bytes`. `known` is the highest readable level.
inline Result<std::uint8_t> format_level(ByteView bytes, std::uint64_t known) {
    const auto level = TRY(base::Decoder(bytes).fixed<std::uint8_t>());
    if (level == 0) {
        return fail(Errc::kCorrupt, "no format is of feature level 0");
    }
    if (level > known) {
        return fail(Errc::kInvalid, "it needs feature level " + std::to_string(level) +
                                        ", and this program knows " + std::to_string(known) +
                                        ": it is too old for this cluster");
    }
    return level;
}

inline constexpr base::BytesUpTo kSharedText{model::kSharedBytesMax};
inline constexpr auto kRegions = [](auto& f, auto& regions) {
    f.list(regions, kRegionsMax, "region");
};

void fields(auto& f, Like<MemberInfo> auto& info) {
    f.bytes(info.endpoints.peer, kEndpointBytesMax);
    f.bytes(info.endpoints.resp, kEndpointBytesMax);
    f.bytes(info.endpoints.http, kEndpointBytesMax);
    f.bytes(info.endpoints.cluster, kEndpointBytesMax);
    f.bytes(info.rack, kNameBytesMax);
    f(info.weight);
    f.bytes(info.software, kNameBytesMax);
    f(info.feature_level, info.reactors);
}

void fields(auto& f, Like<Event> auto& event) {
    f(event.at, event.node);
    f.choice(event.kind, EventKind::kFailover, EventKind::kChange);
    f.bytes(event.text, kEventBytesMax);
    f.bytes(event.user, kEventBytesMax);
}

inline constexpr auto kSplitCause = [](auto& f, auto& cause) {
    f.choice(cause, SplitCause::kNone, SplitCause::kSize);
};

}  // namespace distkv::directory
