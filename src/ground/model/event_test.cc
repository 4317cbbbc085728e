#include "model/event.h"

#include <gtest/gtest.h>

namespace distkv::model {
namespace {

TEST(Event, GoldenBytes) {
    const EventQuery query{{1}, 2, {3}, Topic::kMessages, {4}};
    EXPECT_EQ(encode(query), Bytes("\1\1\2\3\1\4\0\0\0\0\0\0\0\0", 14));
    EXPECT_EQ(decode_event_query(encode(query)).value(), query);
    const EventPage page{{5}, 6, true, false, {{Event::Kind::kPublished, "n", "t"}}};
    EXPECT_EQ(encode(page), Bytes("\1\5\0\0\0\0\0\0\0\6\1\0\1\2\1n\1t\0", 19));
    EXPECT_EQ(decode_event_page(encode(page)).value(), page);
    const EventPage later{.until = {5},
                          .events = {{Event::Kind::kShardPublished, "n", "t", {{3}, {4}}}}};
    EXPECT_EQ(encode(later).substr(12), Bytes("\1\7\1n\1t\3\4\0\0\0\0\0\0\0\0", 16));
    EXPECT_EQ(decode_event_page(encode(later)).value(), later);
}

}  // namespace
}  // namespace distkv::model
