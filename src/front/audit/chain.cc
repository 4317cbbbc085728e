#include "audit/chain.h"

#include "wire/base64.h"
#include "wire/crypto.h"

namespace distkv::audit {

void fields(auto& f, base::Like<Chain> auto& chain) {
    f.version(1);
    f(chain.cluster, chain.keyspace, chain.node, chain.journal_ms, chain.checked);
    f.number(chain.slots.from, model::kSlots - 1, "slot");
    f.number(chain.slots.until, model::kSlots, "slot");
    f.list(chain.links, kLinksMax, "link",
           [](auto& f, auto& link) { f(link.at, link.changes, link.hash); });
    f.check(chain.links.size() >= 2 && std::ranges::is_sorted(chain.links, {}, &Link::at),
            "its links do not ascend");
}

namespace {

constexpr Duration kSegmentLength = std::chrono::minutes(1);
constexpr std::uint64_t kSegmentWords = Hlc{}.ahead_by(kSegmentLength).word;

Hlc minute_of(Hlc stamp) {
    return {stamp.word - (stamp.word % kSegmentWords)};
}

// Ends the open segment at that stamp, and begins a new one. If the chain then has too many links,
// the two adjacent segments that are shortest together are joined, which keeps all about equally
// long.
void fix_last_link(std::vector<Link>& links, Hlc at) {
    links.back().at = at;
    links.push_back(links.back());
    if (links.size() <= kLinksMax) {
        return;
    }
    const auto joined = [](auto link) { return link[1].at.word - link[-1].at.word; };
    auto best = links.begin() + 1;
    for (auto link = best; link < links.end() - 2; ++link) {
        best = joined(link) < joined(best) ? link : best;
    }
    links.erase(best);
}

}  // namespace

void Link::add(ByteView change) {
    hash = wire::digest_of(Bytes(hash.begin(), hash.end()).append(change));
    ++changes;
}

Bytes Chain::encode() const {
    return base::to_bytes(*this);
}

Result<Chain> Chain::decode(ByteView bytes) {
    return base::from_bytes<Chain>(bytes, "a chain");
}

// The margin of a minute is for clocks that differ.
Hlc Chain::horizon(Hlc now) const {
    return journal_ms >= now.micros() / 1000
               ? Hlc{}
               : Hlc::at(now.physical() - std::chrono::milliseconds(journal_ms) + kSegmentLength);
}

void Chain::add(const model::Change& change) {
    const Hlc before{change.at.word - 1};
    pass(before);
    if (links.end()[-2].at < minute_of(before)) {
        fix_last_link(links, minute_of(before));
    }
    links.back().add(base::to_bytes(change, base::ByType{}));
    links.back().at = change.at;
}

void Chain::pass(Hlc stamp) {
    const Link& fixed = links.end()[-2];
    const Hlc end = minute_of(fixed.at).ahead_by(kSegmentLength);
    if (fixed.changes != links.back().changes && end < stamp) {
        fix_last_link(links, std::max(end, until()));
    }
    links.back().at = std::max(until(), stamp);
}

void Chain::take_back(Hlc kept_until) {
    if (std::erase_if(links, [kept_until](const Link& link) { return link.at > kept_until; }) > 0) {
        links.resize(std::max<std::size_t>(links.size(), 1));
        links.push_back(links.back());
    }
}

// Drops the segments whose changes the journal may no longer have. A segment without changes can be
// shortened at any stamp. One with changes can be verified only as a whole, so it is dropped as a
// whole.
void Chain::forget_old(Hlc now) {
    const Hlc oldest = horizon(now);
    while (links.size() > 1 && links[0].at < oldest &&
           (links[1].at <= oldest || links[0].changes != links[1].changes)) {
        links.erase(links.begin());
    }
    if (links.size() == 1) {
        links.push_back(links.back());
    }
    links[0].at = std::max(links[0].at, std::min(oldest, links[1].at));
}

Statement Statement::of(const Chain& chain, const wire::Digest& private_key) {
    const Bytes text = chain.encode();
    return {chain.node, wire::to_base64(wire::public_key_of(private_key)), wire::to_base64(text),
            wire::to_base64(wire::signature_of(text, private_key))};
}

Result<Chain> Statement::open() const {
    const auto bytes = [](const std::string& text) { return wire::from_base64(text).value_or(""); };
    const Bytes text = bytes(chain);
    if (wire::is_signed(text, {bytes(key), bytes(signature)})) {
        if (Chain opened = TRY(Chain::decode(text)); opened.node == node) {
            return opened;
        }
    }
    return fail(Errc::kCorrupt, "a statement of node {} does not fit its signature", node);
}

namespace {

// Every statement carries the former keys, so their number is bounded. An anchor stays usable
// through this many replacements of a key.
constexpr std::size_t kFormerSigningKeysMax = 32;
constexpr std::size_t kKeyFileBytesMax = std::size_t{16} << 10;

// The text that an old key signs. No encoded chain begins like it, so neither signature can be
// passed off as the other.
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
