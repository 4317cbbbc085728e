#include "audit/signing_key.h"

#include "wire/base64.h"
#include "wire/crypto.h"

namespace distkv::audit {
namespace {

// Each is part of every statement. An anchor lasts through this many replacements.
constexpr std::size_t kFormerSigningKeysMax = 32;
constexpr std::size_t kKeyFileBytesMax = std::size_t{16} << 10;

// No chain begins like this.
std::string handover_to(const std::string& key) {
    return "the next key of this node is " + key;
}

std::string public_text_of(const std::string& secret) {
    return wire::to_base64(wire::public_key_of(wire::digest_of(secret)));
}

}  // namespace

Task<Result<SigningKey>> SigningKey::read(World& world) {
    const Bytes text = CO_TRY(co_await world.disk().read_all(kKeyFile, kKeyFileBytesMax));
    co_return admin::from_json<SigningKey>(text).value_or(SigningKey{text});
}

SigningKey SigningKey::replaced_by(std::string next, std::uint64_t its_generation) const {
    const Bytes signature =
        wire::signature_of(handover_to(public_text_of(next)), wire::digest_of(secret));
    SigningKey key{std::move(next), its_generation, former};
    key.former.insert(key.former.begin(), {public_text_of(secret), wire::to_base64(signature)});
    key.former.resize(std::min(key.former.size(), kFormerSigningKeysMax));
    return key;
}

Statement SigningKey::sign(const Chain& chain) const {
    Statement statement = Statement::of(chain, wire::digest_of(secret));
    if (!former.empty()) {
        statement.former_keys = former;
    }
    return statement;
}

bool is_signed_in_line_of(const Statement& statement, const std::string& key) {
    const auto bytes = [](const std::string& text) { return wire::from_base64(text).value_or(""); };
    std::string reached = statement.key;
    for (const FormerKey& former : statement.former_keys.value_or(std::vector<FormerKey>())) {
        if (reached == key ||
            !wire::is_signed(handover_to(reached), {bytes(former.key), bytes(former.signature)})) {
            break;
        }
        reached = former.key;
    }
    return reached == key;
}

}  // namespace distkv::audit
