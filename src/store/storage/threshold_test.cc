#include <gtest/gtest.h>

#include "storage/version_key.h"

namespace distkv::storage {
namespace {

using model::VersionVector;
constexpr model::Origin kVirginia{{1}, 0};
constexpr model::Origin kIreland{{2}, 0};

VersionVector at(std::uint64_t virginia, std::uint64_t ireland) {
    VersionVector vector;
    vector.raise({{virginia}, kVirginia});
    vector.raise({{ireland}, kIreland});
    return vector;
}

TEST(Threshold, SurvivesEncoding) {
    const Bytes bytes = encode_threshold(at(5, 6));
    EXPECT_EQ(decode_threshold(bytes).value(), at(5, 6));
    EXPECT_EQ(bytes.substr(0, 2), Bytes("\x01\x02", 2));
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(decode_threshold(ByteView(bytes).substr(0, size)).has_value());
    }
}

}  // namespace
}  // namespace distkv::storage
