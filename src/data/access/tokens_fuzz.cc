// Any text is accepted or refused, without a crash. So is any body that the cluster has signed.
#include "access/tokens.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv::access;
    const distkv::model::SharedSettings settings;
    const Signer signer({7}, settings);
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    static_cast<void>(parse_token(signer, text));
    if (const auto session = parse_token(signer, signer.sign(Purpose::kSession, text))) {
        CHECK(parse_token(signer, to_token(signer, *session)).value() == *session);
    }
    return 0;
}
