#include "partition/write/overlay.h"

#include <deque>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/check.h"
#include "base/mutant.h"
#include "storage/packed_state.h"
#include "storage/version_key.h"

namespace distkv::partition {

using base::ByteView;

namespace {

struct HashOfId {
    std::size_t operator()(const model::ProposalId& id) const { return id.sequence; }
};

}  // namespace

// Nothing iterates over the maps, so their order does not matter.
struct Overlay::Tables {
    struct Part {
        std::uint64_t index = 0;
        std::size_t prefix_bytes = 0;
        base::Bytes bytes;  // The prefix, then the cells. Empty once a later part has that prefix.

        [[nodiscard]] ByteView prefix() const { return ByteView(bytes).substr(0, prefix_bytes); }
    };

    void put(std::uint64_t index, ByteView prefix, const auto& cells) {
        CHECK(parts.empty() || parts.back().index <= index);
        packed.raw(prefix);
        storage::pack(cells, packed);
        if (const auto found = newest.find(prefix); found != newest.end()) {
            Part& replaced = *found->second;
            newest.erase(found);
            base::Bytes().swap(replaced.bytes);
        }
        Part& part = parts.emplace_back(Part{index, prefix.size(), packed.view()});
        newest.emplace(part.prefix(), &part);
        packed.clear();
    }

    std::deque<Part> parts;  // Indexes ascend.
    boost::unordered_flat_map<ByteView, Part*> newest;
    std::deque<std::pair<std::uint64_t, model::ProposalId>> requests;  // Indexes ascend.
    boost::unordered_flat_map<model::ProposalId, std::uint64_t, HashOfId> indexes;
    base::Encoder packed;
};

Overlay::Overlay() : tables_(std::make_unique<Tables>()) {}
Overlay::~Overlay() = default;
Overlay::Overlay(Overlay&& other) noexcept = default;
Overlay& Overlay::operator=(Overlay&& other) noexcept = default;

std::optional<ByteView> Overlay::find(ByteView prefix) const {
    const auto found = tables_->newest.find(prefix);
    if (found == tables_->newest.end() || MUTANT(partition_ignores_overlay)) {
        return std::nullopt;
    }
    return ByteView(found->second->bytes).substr(prefix.size());
}

void Overlay::put(std::uint64_t index, ByteView prefix, const crdt::KeyState& cells) {
    tables_->put(index, prefix, cells);
}

void Overlay::put(std::uint64_t index, ByteView prefix, const crdt::Effect& only_cell) {
    tables_->put(index, prefix, only_cell);
}

base::Result<Overlay::Cores> Overlay::cores() const {
    Cores all;
    for (const Tables::Part& part : tables_->parts) {
        const base::Bytes summary =
            base::Bytes(part.prefix()) + static_cast<char>(crdt::Tag::kSummary);
        if (!part.bytes.empty() && storage::key_extent(summary) == part.prefix_bytes) {
            crdt::KeyState core;
            core.whole = false;
            storage::unpack(ByteView(part.bytes).substr(part.prefix_bytes), core);
            all.emplace_back(TRY(storage::decode_version_key(summary)).name, std::move(core));
        }
    }
    return all;
}

void Overlay::put(std::uint64_t index, const model::ProposalId& id) {
    if (id.sequence == 0) {
        return;  // The request has no id, so its retries cannot be recognized.
    }
    CHECK(tables_->requests.empty() || tables_->requests.back().first <= index);
    tables_->indexes[id] = index;
    tables_->requests.emplace_back(index, id);
}

std::optional<std::uint64_t> Overlay::find(const model::ProposalId& id) const {
    const auto found = tables_->indexes.find(id);
    return found == tables_->indexes.end() ? std::nullopt : std::optional(found->second);
}

void Overlay::applied(std::uint64_t index) {
    auto& [parts, newest, requests, indexes, packed] = *tables_;
    for (; !parts.empty() && parts.front().index <= index; parts.pop_front()) {
        if (!parts.front().bytes.empty()) {
            newest.erase(parts.front().prefix());
        }
    }
    for (; !requests.empty() && requests.front().first <= index; requests.pop_front()) {
        indexes.erase(requests.front().second);
    }
}

bool Overlay::empty() const {
    return tables_->parts.empty() && tables_->requests.empty();
}

}  // namespace distkv::partition
