// Any bytes are refused, or are a saga that reads back the same, and can be shown.
#include "commands/coordination/sagas.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const auto saga = commands::decode_saga({reinterpret_cast<const char*>(data), size});
    if (saga) {
        CHECK(commands::decode_saga(encode(*saga)).value() == *saga);
        Bytes said;
        wire::RespWriter out(said);
        commands::say_saga("id", *saga, {saga->user}, out);
    }
    return 0;
}
