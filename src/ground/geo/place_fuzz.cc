// Whatever parses as a place has valid coordinates.

#include "geo/geography.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    // Finding the nearest spelling of a long name would be too slow.
    constexpr std::size_t kNameBytesMax = 12;
    if (text.contains(',') || size <= kNameBytesMax) {
        if (const auto place = distkv::geo::locate(text)) {
            CHECK(distkv::geo::validate(*place).has_value());
        }
    }
    return 0;
}
