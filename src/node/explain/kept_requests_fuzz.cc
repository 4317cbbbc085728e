// Whatever another node lists is read or refused, and its waterfall adds up.
#include "node/explain/waterfall.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const auto requests = node::decode_kept_requests({reinterpret_cast<const char*>(data), size});
    for (const node::KeptRequest& request : requests.value_or(std::vector<node::KeptRequest>())) {
        const admin::Waterfall waterfall = node::waterfall_of(request, directory::State(), 1);
        std::uint64_t sum_us = 0;
        for (const admin::WaterfallStep& step : waterfall.steps) {
            sum_us += step.own_us;
        }
        CHECK(sum_us == waterfall.total_us);
    }
    return 0;
}
