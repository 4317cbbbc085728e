// Any rules are accepted or refused, without a crash. A user's own rules make the same user again.
#include "access/users.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv::access;
    const User user = user_from_setting("u", {reinterpret_cast<const char*>(data), size});
    CHECK(user_from_setting("u", to_setting(user)) == user);
    CHECK(parse_rights(to_text(user.rights)).value() == user.rights);
    return 0;
}
