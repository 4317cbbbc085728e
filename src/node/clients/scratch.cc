#include "node/clients/scratch.h"

#include "commands/request.h"
#include "consistency/certify.h"
#include "consistency/need.h"
#include "crdt/liveness.h"
#include "model/slot.h"

namespace distkv::node {

using consistency::needs_replicas;
using model::Op;
using model::Reply;

namespace {

std::size_t memory_of(const crdt::KeyState& cells) {
    std::size_t bytes = cells.empty() ? 0 : sizeof cells;
    for (const crdt::Effect& each : cells.all()) {
        bytes += sizeof each + (2 * each.field.element.size()) + each.cell.value.size();
    }
    return bytes;
}

}  // namespace

// The first timestamp is random, so that a version that a client has from another node, or from
// before a restart, matches no key here.
Scratch::Scratch(World& world)
    : world_(world),
      interpreter_([&world] { return world.mono_now(); }),
      rng_(world.rng().fork("scratch")),
      last_{Hlc{1 + rng_.below(std::uint64_t{1} << 48)}, {model::RegionId{1}, 1}} {}

Result<void> Scratch::core(model::KeyName& name, crdt::KeyState& into) {
    if (model::is_hidden(name.key)) {
        return needs_replicas("a lock, reservation, saga or idempotency key");
    }
    name.slot = model::slot_of(name.key);
    const auto found = entries_.find({keyspace_, name.slot, name.key});
    if (found == entries_.end()) {
        into.whole = false;
        return {};
    }
    by_use_.splice(by_use_.end(), by_use_, found->second.place);
    into = found->second.core;
    return {};
}

Result<void> Scratch::element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                              crdt::KeyState& into) {
    if (const auto key = entries_.find({keyspace_, name.slot, name.key}); key != entries_.end()) {
        const auto& parts = key->second.parts;
        if (const auto part = parts.find({tag, Bytes(element)}); part != parts.end()) {
            into = part->second;
        }
    }
    return {};
}

Result<model::Reply> Scratch::run(const model::Context& context, std::span<const model::Op> ops,
                                  std::span<const model::Watched> watched) {
    const model::Request request{.context = {.keyspace = {1}},
                                 .watched = {watched.begin(), watched.end()},
                                 .ops = {ops.begin(), ops.end()}};
    TRY(model::check(request));
    if (context.as_of) {
        return needs_replicas("a read of the past");
    }
    if (request.writes() && context.write_level != model::WriteLevel::kKeyspace) {
        return needs_replicas("a write level");
    }
    keyspace_ = context.keyspace;
    std::vector<Bytes> unswept;
    model::Reply reply = TRY(evaluate(request, unswept));
    while (!unswept.empty()) {
        const model::Op reap{std::move(unswept.back()), model::Reap{}};
        unswept.pop_back();
        // If this fails, the leftover elements only take up memory.
        static_cast<void>(evaluate({.ops = {reap}}, unswept));
    }
    for (; bytes_ > kBytesMax; ++evicted_) {
        erase(entries_.find(*by_use_.front()));
    }
    certify(context);
    return reply;
}

void Scratch::certify(const model::Context& context) const {
    if (context.certificate != nullptr) {
        consistency::add_part(*context.certificate, {.level = context.level,
                                                     .age_us = std::nullopt,
                                                     .at = Hlc::at(world_.wall_now()),
                                                     .node = world_.node()});
    }
    if (context.explanation != nullptr) {
        context.explanation->add({.kind = model::StepKind::kFoundInMemory, .node = world_.node()});
    }
}

Result<model::Reply> Scratch::evaluate(const model::Request& request, std::vector<Bytes>& unswept) {
    const Hlc now = Hlc::at(world_.wall_now());
    model::VersionVector seen;
    seen.raise(last_);
    commands::Workspace keys(*this);
    keys.begin(now, {Hlc{last_.hlc.word + 1}, last_.origin}, std::move(seen));
    model::Reply reply{.at = last_.hlc};
    TRY(commands::evaluate(keys, request, rng_.next(), reply));
    if (reply.watched_changed) {
        return reply;
    }
    const commands::Written written = TRY(keys.finish());
    if (!written.messages.empty()) {
        return needs_replicas("PUBLISH");
    }
    reply.at = last_.hlc = keys.writer().dot.hlc;
    for (auto& [name, key] : keys.keys()) {
        if (key.changed) {
            if (!key.is_gone() && key.reap_at_ms() == 0) {
                unswept.push_back(name);
            }
            store(key);
        }
    }
    return reply;
}

void Scratch::store(commands::OpenKey& key) {
    const auto [found, is_new] = entries_.try_emplace({keyspace_, key.name.slot, key.name.key});
    Entry& entry = found->second;
    if (is_new) {
        entry.place = by_use_.insert(by_use_.end(), &found->first);
        entry.bytes = sizeof(Entries::value_type) + key.name.key.size();
        bytes_ += entry.bytes;
    }
    if (key.is_gone()) {
        erase(found);
        return;
    }
    const auto replace = [&entry](crdt::KeyState& stored, crdt::KeyState& cells) {
        entry.bytes = entry.bytes + memory_of(cells) - memory_of(stored);
        stored = std::move(cells);
    };
    bytes_ -= entry.bytes;
    replace(entry.core, key.core);
    for (auto& [field, part] : key.parts) {
        if (part.changed && crdt::has_element(field.tag)) {
            const auto stored = entry.parts.try_emplace({field.tag, field.element}).first;
            replace(stored->second, part.cells);
            if (stored->second.empty()) {
                entry.parts.erase(stored);
            }
        }
    }
    bytes_ += entry.bytes;
}

void Scratch::erase(Entries::iterator entry) {
    gone_.add(entry->first.key, last_.hlc);
    bytes_ -= entry->second.bytes;
    by_use_.erase(entry->second.place);
    entries_.erase(entry);
}

crdt::Type Scratch::type_of(const Entry& entry) const {
    return crdt::type_at(entry.core, crdt::header_of(entry.core), Hlc::at(world_.wall_now()));
}

// A page always ends at the boundary of a slot, so the cursor needs to name only the next slot.
service::ScanPage Scratch::scan(KeyspaceId keyspace, service::ScanFrom from) {
    service::ScanPage page;
    SlotId slot{from.is_anywhere ? rng_.below(model::kSlots)
                                 : model::ScanPlace{from.cursor}.slot().value};
    for (auto each = entries_.lower_bound({keyspace, slot});
         each != entries_.end() && each->first.keyspace == keyspace; ++each) {
        if (std::exchange(slot, each->first.slot) != each->first.slot &&
            page.keys.size() >= from.keys_max) {
            page.next = model::ScanPlace::at(slot).word;
            break;
        }
        if (const crdt::Type type = type_of(each->second); type != crdt::Type::kNone) {
            page.keys.push_back({each->first.key, std::to_underlying(type)});
        }
    }
    if (from.is_anywhere && page.keys.empty()) {
        return scan(keyspace, {.keys_max = from.keys_max});
    }
    return page;
}

model::KeyCount Scratch::count(KeyspaceId keyspace) {
    model::KeyCount count;
    for (const auto& [name, entry] : entries_) {
        if (name.keyspace == keyspace && type_of(entry) != crdt::Type::kNone) {
            ++count.keys;
            count.usage.expiring += crdt::header_of(entry.core).expires_ms ? 1 : 0;
            count.usage.bytes += entry.bytes;
        }
    }
    return count;
}

void Scratch::flush(KeyspaceId keyspace) {
    for (auto each = entries_.lower_bound({keyspace});
         each != entries_.end() && each->first.keyspace == keyspace;) {
        erase(each++);
    }
}

Result<Reply> NodeScratch::run_here(const model::Context& context, std::span<const Op> ops,
                                    std::span<const model::Watched> watched) {
    for (const Op& op : ops) {
        TRY(border_.check_here(state_.holder_of(context.keyspace, op.key)));
    }
    return own_.run(context, ops, watched);
}

Task<Result<Reply>> NodeScratch::run(model::Context context, std::vector<Op> ops,
                                     std::vector<model::Watched> watched) {
    model::Context sent = context;
    sent.explanation = nullptr;
    sent.certificate = nullptr;
    sent.session = nullptr;
    auto work = [sent, ops = std::move(ops),
                 watched = std::move(watched)](NodeScratch& first) -> Task<Result<Reply>> {
        co_return first.run_here(sent, ops, watched);
    };
    Reply reply = CO_TRY(co_await reactors_.ask(world::kFirstReactor, std::move(work)));
    own_.certify(context);
    co_return reply;
}

Task<std::vector<Result<model::Done>>> NodeScratch::run_each(model::Context context,
                                                             std::span<const Op> ops) {
    Result<Reply> reply = co_await run(std::move(context), {ops.begin(), ops.end()}, {});
    std::vector<Result<model::Done>> done;
    done.reserve(ops.size());
    for (std::size_t i = 0; i < ops.size(); ++i) {
        done.push_back(reply ? Result<model::Done>({std::move(reply->answers[i]), reply->at, {}})
                             : std::unexpected(reply.error()));
    }
    co_return done;
}

Task<Result<service::ScanPage>> NodeScratch::scan(KeyspaceId keyspace, service::ScanFrom from) {
    return reactors_.ask(world::kFirstReactor,
                         [=](NodeScratch& first) { return first.own_.scan(keyspace, from); });
}

Task<Result<model::KeyCount>> NodeScratch::count(KeyspaceId keyspace) {
    return reactors_.ask(world::kFirstReactor,
                         [=](NodeScratch& first) { return first.own_.count(keyspace); });
}

Task<Result<Hlc>> NodeScratch::flush(KeyspaceId keyspace) {
    return reactors_.ask(world::kFirstReactor, [=](NodeScratch& first) {
        first.own_.flush(keyspace);
        return Hlc{};
    });
}

}  // namespace distkv::node
