// Whatever parses as a stamp is written back as the very same text.

#include "time/hlc.h"
#include "time/text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    if (const auto hlc = time::parse_hlc(text)) {
        CHECK(time::to_string(*hlc) == text);
    }
    if (const auto duration = time::parse_duration(text)) {
        CHECK(*duration >= time::Duration::zero());
        CHECK(time::parse_duration(time::to_text(*duration)).has_value());
    }
    return 0;
}
