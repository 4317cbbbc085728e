#include "node/joining/token.h"

#include "access/tokens.h"
#include "base/digits.h"

namespace distkv::node {
namespace {

model::SharedSettings keyed_by(std::string_view secret) {
    return {.texts = {{std::string(access::kKeySetting), std::string(secret)}}};
}

}  // namespace

// A token names no cluster id: `distkv init` does not know it, and a recovery changes it.
std::string JoinToken::signed_with(std::string_view secret) const {
    const model::SharedSettings key = keyed_by(secret);
    return (fingerprint.empty() ? "" : fingerprint + ".") +
           access::Signer({}, key).sign(access::Purpose::kJoin,
                                        std::to_string(expires.time_since_epoch().count()));
}

std::string fingerprint_in(std::string_view token) {
    return std::string(token.contains('.') ? token.substr(0, token.find('.')) : "");
}

Result<time::WallTime> verify_join_token(std::string_view token, std::string_view secret) {
    const model::SharedSettings key = keyed_by(secret);
    token.remove_prefix(token.contains('.') ? token.find('.') + 1 : 0);
    const auto body = access::Signer({}, key).verify(access::Purpose::kJoin, token);
    const auto expires = base::to_number<std::int64_t>(body.value_or(""));
    if (!expires || secret.empty()) {
        return base::fail(Errc::kInvalid,
                          "cluster.token is missing, is damaged, or belongs to another cluster; "
                          "`distkv cluster add` makes one");
    }
    return time::WallTime(time::Duration(*expires));
}

}  // namespace distkv::node
