#include "commands/collections/sweep.h"

#include "commands/collections/collection.h"
#include "commands/collections/lifetimes.h"
#include "crdt/elements.h"

namespace distkv::commands {

using crdt::Tag;

namespace {

// Some 250 short elements in one request.
constexpr std::size_t kSweptBytesMax = std::size_t{32} << 10;
constexpr std::size_t kSweptBytesOfElement = 100;

struct Debris {
    std::uint64_t last_number = 0;
    std::vector<std::pair<crdt::Type, std::uint64_t>> nodes;
    // Not encoded: the elements of an active key that this step has passed.
    std::vector<std::pair<crdt::Type, Bytes>> passed;
};

constexpr auto kDebrisFields = [](auto& f, auto& debris) {
    f.version(1);
    f(debris.last_number);
    f.until_end(debris.nodes, [](auto& f, auto& node) {
        f.choice(node.first, static_cast<crdt::Type>(crdt::kTypes - 1), "type of debris");
        f(node.second);
    });
};

Result<Debris> debris_of(const OpenKey& key) {
    const crdt::Effect* const cell = crdt::winner(key.core.group(Tag::kDebris), {});
    return cell == nullptr ? Debris()
                           : base::from_bytes<Debris>(cell->cell.value, {}, kDebrisFields);
}

Result<void> write_debris(Workspace& keys, OpenKey& key, const Debris& debris) {
    if (debris.nodes.empty() && !crdt::has_debris(key.core)) {
        return {};
    }
    Part& part = *TRY(keys.part(key, Tag::kDebris, {}));
    return keys.write(
        key, part,
        debris.nodes.empty()
            ? crdt::remove_value(part.cells, Tag::kDebris, {}, keys.derived_writer(key))
            : crdt::set_value(part.cells, Tag::kDebris, {}, keys.derived_writer(key),
                              base::to_bytes(debris, kDebrisFields)));
}

// Absorbs the amounts of a deleted element in an active keyspace. An amount is a region's running
// total, so that region's next increment would otherwise bring its whole count back.
Result<void> absorb_deleted(Workspace& keys, OpenKey& key, Part& part) {
    model::VersionVector own;  // What this region has deleted.
    for (const auto& [field, cell] : key.core.group(Tag::kHeader)) {
        if (field.owner.region == keys.writer().dot.origin.region) {
            own.join(cell.clears);
        }
    }
    if (own.empty() || part.cells.empty()) {
        return {};
    }
    const crdt::Field last = part.cells.all().back().field;  // Amounts sort behind values.
    const auto was_seen = [&own](const crdt::Effect& each) { return own.covers(each.cell.dot); };
    crdt::Effects effects;
    if (crdt::is_amount(last.tag) && std::ranges::all_of(part.cells.all(last.tag), was_seen)) {
        crdt::absorb_amounts(part.cells, last.tag, last.element, keys.writer(), effects);
    }
    if (effects.empty()) {
        return {};
    }
    key.core.summary.written.raise(keys.writer().dot);
    return keys.write(key, part, std::move(effects.front()));
}

Result<void> sweep_last_node(Workspace& keys, OpenKey& key, Debris& debris, std::size_t& bytes) {
    const auto [type, number] = debris.nodes.back();
    debris.nodes.pop_back();
    const Index::Node node = TRY(Index(keys, key, type).take(number));
    debris.last_number = std::max(debris.last_number, node.last_number);
    for (std::size_t at = 0; at < node.size(); ++at) {
        if (node.height() > 0) {
            debris.nodes.emplace_back(type, node.child(at));
            continue;
        }
        bytes += kSweptBytesOfElement + key.name.key.size() + node.sort_key(at).size();
        if (type == Lifetimes::kTree) {
            continue;
        }
        if (key.is_active) {
            debris.passed.emplace_back(type, element_of(type, node.sort_key(at)));
        }
        // An element that is not in memory spoils the workspace. Go on, so that all such load
        // together.
        if (const auto part =
                keys.part(key, crdt::tag_of(type), element_of(type, node.sort_key(at)))) {
            TRY(sweep_element(keys, key, **part));
        }
    }
    return {};
}

}  // namespace

Result<std::uint64_t> last_number_of_debris(const OpenKey& key) {
    return TRY(debris_of(key)).last_number;
}

Result<void> sweep_element(Workspace& keys, OpenKey& key, Part& part) {
    if (key.is_active) {
        return absorb_deleted(keys, key, part);
    }
    const auto is_removal = [](const crdt::Effect& each) {
        return each.cell.kind == crdt::Kind::kGone;
    };
    if (std::ranges::all_of(part.cells.all(), is_removal)) {
        return {};
    }
    const crdt::Field& first = part.cells.all().front().field;
    const Tag tag = crdt::value_tag(first.tag);
    crdt::Effects effects;
    // The writer is given no header, so it also removes the cells that the header already hides.
    if (!crdt::shows(part.cells, tag, first.element, key.header) ||
        MUTANT(commands_sweep_takes_the_living)) {
        crdt::remove_element(part.cells, tag, first.element, keys.writer(), effects);
    }
    for (crdt::Effect& effect : effects) {
        TRY(keys.write(key, part, std::move(effect)));
    }
    return {};
}

Result<void> sweep_expired_fields(Workspace& keys, OpenKey& key, std::size_t& bytes) {
    if (!key.header.has_expired_fields(keys.now()) || bytes >= kSweptBytesMax) {
        return {};
    }
    Collection hash(keys, key, crdt::Type::kMap);
    for (const Bytes& field :
         TRY(Lifetimes(keys, key).expired(kSweptBytesMax / kSweptBytesOfElement))) {
        if (bytes < kSweptBytesMax) {
            bytes += kSweptBytesOfElement + key.name.key.size() + field.size();
            TRY(hash.reap(field));
        }
    }
    keys.notify('h', "hexpired", key.name.key);
    return {};
}

Result<void> sweep(Workspace& keys, OpenKey& key, std::span<const crdt::Type> deleted,
                   std::size_t& bytes) {
    Debris debris = TRY(debris_of(key));
    // A new collection needs the root's number, so it is freed now.
    for (const crdt::Type tree : deleted) {
        // A large request may delete thousands of keys.
        if (keys.is_large() && bytes >= kSweptBytesMax) {
            debris.last_number = TRY(Index(keys, key, tree).set_root_aside(debris.last_number));
            debris.nodes.emplace_back(tree, debris.last_number);
            continue;
        }
        debris.nodes.emplace_back(tree, Index::kRoot);
        TRY(sweep_last_node(keys, key, debris, bytes));
    }
    if (deleted.empty() && bytes >= kSweptBytesMax) {
        return {};
    }
    while (!debris.nodes.empty() && bytes < kSweptBytesMax) {
        TRY(sweep_last_node(keys, key, debris, bytes));
    }
    TRY(write_debris(keys, key, debris));  // The new index takes its numbers from there.
    for (const auto& [type, element] : debris.passed) {
        TRY(Collection(keys, key, type).keep(element));
    }
    return {};
}

}  // namespace distkv::commands
