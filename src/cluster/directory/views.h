// A view is a keyspace whose policy says what fills it (docs/decisions/0048-views.md). A rebuild
// fills a second keyspace, the *successor*. ReplaceView then changes both names at once:
//
//     old        totals          ──►  _view.old.7     It is dropped soon after.
//     successor  _view.next.7    ──►  totals
//
// Names are unique, so a view has at most one successor.
#pragma once

#include "model/origin.h"

namespace distkv::directory {

// The directory is written whole, and each view has its code in it. Successors count too.
inline constexpr std::size_t kViewsMax = 64;

inline constexpr std::string_view kViewPrefix = "_view.";  // No client selects such a keyspace.

inline std::string name_of_successor(KeyspaceId view) {
    return std::string(kViewPrefix) + "next." + to_string(view);
}

inline std::string name_when_replaced(KeyspaceId view) {
    return std::string(kViewPrefix) + "old." + to_string(view);
}

}  // namespace distkv::directory
