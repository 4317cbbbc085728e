#include "node/joining/token.h"

#include <sstream>

#include "access/passwords.h"
#include "access/tokens.h"
#include "wire/crypto.h"

namespace distkv::node {
namespace {

constexpr std::size_t kTokenIdBytes = 6;

model::SharedSettings keyed_by(std::string_view secret) {
    return {.texts = {{std::string(access::kKeySetting), std::string(secret)}}};
}

std::string_view signed_part_of(std::string_view token) {
    return token.substr(token.contains('.') ? token.find('.') + 1 : 0);
}

}  // namespace

// A token names no cluster id: `distkv init` does not know it, and a recovery changes it.
std::string JoinToken::signed_with(std::string_view secret) const {
    const model::SharedSettings key = keyed_by(secret);
    const std::string body = std::to_string(expires.time_since_epoch().count()) +
                             (serial.empty() ? "" : fmt::format(" {} {}", uses, serial));
    return (fingerprint.empty() ? "" : fingerprint + ".") +
           access::Signer({}, key).sign(access::Purpose::kJoin, body);
}

std::string fingerprint_in(std::string_view token) {
    return std::string(token.contains('.') ? token.substr(0, token.find('.')) : "");
}

std::string id_of_token(std::string_view token) {
    const wire::Digest digest = wire::digest_of(signed_part_of(token));
    return base::hex(Bytes(digest.begin(), digest.begin() + kTokenIdBytes));
}

bool is_token_id(std::string_view text) {
    return access::is_hex(text, 2 * kTokenIdBytes);
}

Result<JoinToken> verify_join_token(std::string_view token, std::string_view secret) {
    const model::SharedSettings key = keyed_by(secret);
    std::istringstream body(
        access::Signer({}, key).verify(access::Purpose::kJoin, signed_part_of(token)).value_or(""));
    std::int64_t expires = 0;
    if (!(body >> expires) || secret.empty()) {
        return fail(Errc::kInvalid,
                    "cluster.token is missing, is damaged, belongs to another cluster, or is "
                    "older than this one's secrets; `distkv cluster add` makes one");
    }
    JoinToken said{fingerprint_in(token), WallTime(Duration(expires))};
    // A token of release 1.0 ends before these, so they keep their defaults.
    body >> said.uses >> said.serial;
    return said;
}

}  // namespace distkv::node
