// Any token is accepted or refused, without a crash. An accepted token keeps its meaning when it is
// encoded again.
#include "model/session_token.h"

#include <cstddef>
#include <cstdint>

#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    constexpr base::ClusterId kCluster{7};
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    if (const auto seen = model::parse_token(kCluster, text)) {
        CHECK(model::parse_token(kCluster, model::to_token(kCluster, *seen)).value() == *seen);
    }
    return 0;
}
