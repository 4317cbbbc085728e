// One branch of an active keyspace, without a partition around it. Its clients use the key "k".
#pragma once

#include <gtest/gtest.h>

#include "commands/active/merge.h"
#include "crdt/cell.h"
#include "model/slot.h"

namespace distkv::commands {

using model::VersionVector;

struct TravellingWrite {
    model::Dot dot;
    VersionVector dependencies;
    std::vector<std::pair<Bytes, crdt::Effect>> cells = {};  // Each with its key.
};

struct MergingRegion {
    model::Origin origin;
    ByteView merge = {};
    Hlc clock = {1};
    VersionVector seen = {};
    std::map<Bytes, crdt::KeyState> keys = {};
    std::vector<TravellingWrite> log = {};
    std::vector<std::pair<Bytes, storage::RowName>> superseded = {};
    bool expects_litter = false;
    Hlc now = {1};  // Keys and fields expire by it. Nothing does in a merge.
    bool marks_lives = true;
    std::int64_t renewals = 0;

    TravellingWrite with_workspace(const model::Origin& as,
                                   const std::function<void(Workspace&)>& act) {
        WholeKeys source(
            [this](ByteView key) { return Result<const crdt::KeyState*>(&keys[Bytes(key)]); });
        Workspace workspace(source);
        workspace.set_active({.slots = {{0}, {model::kSlots}},
                              .merge = merge,
                              .marks_lives = marks_lives && as == origin});
        workspace.begin(as == origin ? now : Hlc{1}, {{clock.word + 2}, as}, seen);
        act(workspace);
        const Written written = workspace.finish().value();
        clock = workspace.writer().dot.hlc;
        renewals += workspace.branch().renewals_added;
        for (const auto& [name, key] : workspace.keys()) {
            expects_litter |= name == "k" && key.changed && may_have_garbage(key);
        }
        TravellingWrite write{{clock, as}, seen};
        const storage::ChangeSet changes = storage::decode_change_set(written.changes, {}).value();
        for (const storage::KeyChange& change : changes.keys) {
            crdt::KeyState& state = keys[change.name.key];
            state.summary = change.summary.value_or(state.summary);
            for (const crdt::Effect& effect : change.effects) {
                if (const auto* there = state.find(effect.field);
                    there == nullptr || there->dot <= effect.cell.dot) {
                    state.put(effect);
                }
                if (effect.cell.dot.origin == as) {
                    write.cells.emplace_back(change.name.key, effect);
                }
            }
            for (const storage::RowName& row : change.superseded) {
                superseded.emplace_back(change.name.key, row);
            }
        }
        return write;
    }

    // Until then, superseded rows can be read.
    void trim() {
        for (const auto& [key, row] : std::exchange(superseded, {})) {
            if (const auto* there = keys[key].find(row.field);
                there != nullptr && there->dot == row.dot) {
                keys[key].erase(row.field);
            }
        }
    }

    std::string run(std::string_view line) {
        std::vector<ByteView> words;
        for (const auto word : std::views::split(line, ' ')) {
            words.emplace_back(word.begin(), word.end());
        }
        return run({"k", model::Call{.words = model::CallWords::of(words)}});
    }

    std::string run(const model::Op& op) {
        std::string said;
        log.push_back(with_workspace(origin, [&](Workspace& workspace) {
            const model::OpReply reply = workspace.run(op).value();
            const auto* const bytes = std::get_if<model::MaybeBytes>(&reply.answer);
            said = bytes != nullptr ? bytes->value_or("") : "refused";
        }));
        seen.raise(log.back().dot);
        return said;
    }

    void merge_from(const MergingRegion& other, std::size_t writes_max) {
        for (const TravellingWrite& write : other.log) {
            if (seen.covers(write.dot)) {
                continue;
            }
            if (writes_max-- == 0) {
                return;
            }
            clock = std::max(clock, write.dot.hlc);
            with_workspace(model::kLocalOrigin, [&](Workspace& workspace) {
                for (const auto& [key, cell] : write.cells) {
                    EXPECT_TRUE(merge_cell(workspace, *workspace.open(key).value(), cell).value());
                }
            });
            seen.raise(write.dot);
            log.push_back(write);
        }
    }

    // Catches up as after a long cut: it gets only the newest version of each cell that it lacks.
    void take_difference(const MergingRegion& other) {
        clock = std::max(clock, other.seen.newest());
        for (const auto& [name, state] : other.keys) {
            for (const crdt::Effect& cell : state.all()) {
                if (cell.cell.dot.origin.is_active() && !crdt::is_void(cell) &&
                    !seen.covers(cell.cell.dot)) {
                    with_workspace(model::kLocalOrigin, [&](Workspace& workspace) {
                        OpenKey& key = *workspace.open(name).value();
                        EXPECT_TRUE(merge_cell(workspace, key, cell).value());
                    });
                }
            }
        }
        std::ranges::copy_if(other.log, std::back_inserter(log),
                             [this](const TravellingWrite& one) { return !seen.covers(one.dot); });
        seen.join(other.seen);
    }

    // Does for a note of a renewal what the collector does.
    void restore() {
        const crdt::KeyState walked = keys["k"];
        if (!crdt::has_renewal(walked)) {
            return;
        }
        now = std::max(now, clock);
        for (const auto& [field, cell] : walked.all()) {
            if (crdt::has_element(field.tag) && !crdt::is_derived(field.tag)) {
                run({"k", model::Reap{std::to_underlying(field.tag), field.element}});
            }
        }
        run({"k", model::Reap{.ends_strays = true}});
        with_workspace(model::kLocalOrigin, [&](Workspace& workspace) {
            const Remains done{.restored = walked.find(crdt::Tag::kRenewal, {}, {})->dot};
            EXPECT_TRUE(collect(workspace, *workspace.open("k").value(), done, {}));
        });
    }

    void collect_all(const VersionVector& settled) {
        with_workspace(model::kLocalOrigin, [&](Workspace& workspace) {
            OpenKey& key = *workspace.open("k").value();
            workspace.branch().marks_lives = marks_lives;
            Remains remains;
            for (const auto& [field, cell] : keys["k"].all()) {
                if (crdt::is_void({field, cell})) {
                    continue;
                }
                remains.has_elements |= crdt::has_element(field.tag);
                if (field.tag != crdt::Tag::kHeader && cell.dot.origin.is_active()) {
                    remains.has_covered |= key.header.cleared.covers(cell.dot);
                    EXPECT_TRUE(collect(workspace, key, field, settled));
                }
            }
            EXPECT_TRUE(collect(workspace, key, remains, settled));
        });
    }

    // The collector makes no walk unless a write has announced that it may find something.
    void check_litter() {
        MergingRegion collected{origin, merge, clock, seen, keys};
        collected.superseded = superseded;
        collected.trim();
        const crdt::KeyState before = collected.keys["k"];
        collected.collect_all(seen);
        const bool has_litter = collected.keys["k"] != before;
        EXPECT_TRUE(std::exchange(expects_litter, has_litter) || !has_litter);
    }

    std::string shown() {
        std::string all;
        for (const char* const read :
             {"GET k", "PEXPIRETIME k", "PFCOUNT k", "HGETALL k", "SMEMBERS k", "LRANGE k 0 -1",
              "ZRANGE k 0 -1 WITHSCORES", "XRANGE k - +", "RWSET MEMBERS k", "FLAG GET k", "HLEN k",
              "HPEXPIRETIME k FIELDS 3 1 2 3"}) {
            all += run(read);
        }
        const std::string siblings = run("SIBLINGS GET k");
        return all + siblings.substr(0, siblings.find("context"));
    }
};

}  // namespace distkv::commands
