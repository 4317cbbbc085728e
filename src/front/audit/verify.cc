#include "audit/verify.h"

#include "audit/chain.h"
#include "audit/notary.h"
#include "base/glob.h"
#include "base/log.h"
#include "commands/copies/pieces.h"
#include "model/hidden.h"
#include "wire/base64.h"

namespace distkv::audit {

namespace {

constexpr Duration kSignedWithin = std::chrono::seconds(30);

}  // namespace

std::string identity_of(base::ClusterId cluster, KeyspaceId keyspace) {
    return fmt::format("{}/{}", cluster, keyspace);
}

Task<Result<StatementPage>> all_statements(const Client& client, bool insists) {
    StatementPage all{.next = SlotId{}};
    for (auto due = client.world.mono_now() + kSignedWithin; all.next;) {
        const SlotId slot = *all.next;
        client.progress(slot.value);
        const ListStatements request{client.keyspace, slot.value};
        StatementPage page = CO_TRY(co_await client.ask(kListStatements, request));
        if (insists && !page.is_audited) {
            co_return fail(Errc::kInvalid,
                           "keyspace '{0}' is not audited; `distkv keyspace set "
                           "{0} journal=30d audit=on` begins that",
                           client.keyspace);
        }
        if (insists && !page.is_current) {
            if (client.world.mono_now() > due) {
                co_return fail(Errc::kRetry,
                               "no node has signed a partition up to now; see `distkv "
                               "cluster status`, and try again");
            }
            co_await client.world.sleep_for(std::chrono::milliseconds(200));
            continue;
        }
        if (page.next && (*page.next <= slot || page.next->value >= model::kSlots)) {
            co_return fail(Errc::kInvalid, "the node's pages of statements do not end");
        }
        std::ranges::move(page.statements, std::back_inserter(all.statements));
        std::ranges::copy(page.copies, std::back_inserter(all.copies));
        all.identity = page.identity;
        all.is_audited = page.is_audited;
        all.next = page.next;
        due = client.world.mono_now() + kSignedWithin;
    }
    co_return all;
}

Task<Result<Anchor>> take_anchor(const Client& client) {
    auto statements = CO_TRY(co_await all_statements(client, true)).statements;
    co_return Anchor{client.keyspace, std::move(statements)};
}

namespace {

constexpr std::ptrdiff_t kFindingsOfAKindMax = 100;

void add_finding(Verified& verified, Finding finding) {
    verified.verdict = std::max(verified.verdict, finding.kind);
    if (std::ranges::count(verified.findings, finding.kind, &Finding::kind) < kFindingsOfAKindMax &&
        std::ranges::count(verified.findings, finding) == 0) {
        verified.findings.push_back(std::move(finding));
    }
}

void add_note(Verified& verified, std::string note) {
    if (std::ranges::count(verified.notes, note) == 0) {
        verified.notes.push_back(std::move(note));
    }
}

std::string slots_text(const Chain& chain) {
    return fmt::format("slots {} to {}", chain.slots.from, chain.slots.until.value - 1);
}

void check_change(const model::Change& change, const Bound& bound, Verified& verified) {
    const auto find = [&](Verdict kind, const std::string& what) {
        add_finding(verified, {kind, fmt::format("at {}, client {} wrote {} {}",
                                                 to_string(change.at), base::quoted(change.client),
                                                 base::quoted(change.key), what)});
    };
    if (change.cause >= change.at) {
        find(Verdict::kBeforeCause, "before its cause at " + to_string(change.cause));
    }
    if (!bound.never_below || model::is_hidden(change.key) ||
        !base::matches(bound.match, change.key)) {
        return;
    }
    const auto check = [&](const Bytes& value, const std::string& where) {
        if (const auto number = base::to_number<double>(value);
            number && *number < *bound.never_below) {
            find(Verdict::kOversold, fmt::format("and left {}{}", *number, where));
        }
    };
    check(change.value.value_or(""), "");
    for (const commands::ShownElement& element : commands::shown_elements(change)) {
        if (element.values.size() == 1) {
            check(element.values.front(), " in " + base::quoted(element.name));
        }
    }
}

// Hashes the journal of one replica again, and compares it with every chain signed for its
// partition.
class CopyCheck {
public:
    CopyCheck(const Client& client, Copy copy, const std::vector<Chain>& chains, Verified& verified)
        : client_(client), copy_(copy), verified_(verified) {
        for (const Chain& chain : chains) {
            readings_.push_back({chain, chain.links.front()});
            after_ = std::min(after_, chain.links.front().at);
            end_ = std::max(end_, chain.until());
        }
    }

    // Returns the number of changes.
    Task<Result<std::uint64_t>> run(const Bound& bound) {
        std::uint64_t changes = 0;
        while (after_ < end_) {
            client_.progress(copy_.slot.value);
            const ReadCopy request{client_.keyspace, copy_, after_.word};
            const JournalCopy answer = CO_TRY(co_await client_.ask(kReadJournalCopy, request));
            const auto page = CO_TRY(decode_own_page(wire::from_base64(answer.page).value_or("")));
            if (page.until <= after_) {
                co_return fail(Errc::kCorrupt, "its pages do not go on");
            }
            losses_ = answer.losses;
            if (page.is_gap) {
                judge_gap(page.until);
            }
            for (const model::Change& change : page.changes) {
                add(change);
                check_change(change, bound, verified_);
            }
            changes += page.changes.size();
            after_ = page.until;
            pass(after_);
        }
        co_return changes;
    }

private:
    struct Reading {
        const Chain& chain;
        // The hash that this replica's journal gives for the segment that ends at links[next].
        Link link;
        std::size_t next = 1;
    };

    // Adds a change to each chain that covers it. Chains usually agree, so one hash is reused for
    // all.
    void add(const model::Change& change) {
        pass({change.at.word - 1});
        const Bytes bytes = base::to_bytes(change, base::ByType{});
        std::optional<Link> before;
        Link after;
        for (Reading& one : readings_) {
            if (change.at > one.chain.links.front().at && change.at <= one.chain.until()) {
                one.link.at = {};
                if (one.link != before) {
                    before = after = one.link;
                    after.add(bytes);
                }
                one.link = after;
            }
        }
    }

    void pass(Hlc stamp) {
        for (Reading& one : readings_) {
            const std::vector<Link>& links = one.chain.links;
            for (; one.next < links.size() && links[one.next].at <= stamp; ++one.next) {
                if (one.link.hash != links[one.next].hash) {
                    judge_segment(one, links[one.next - 1], links[one.next]);
                }
                one.link = links[one.next];
            }
        }
    }

    void judge_segment(const Reading& one, const Link& from, const Link& to) {
        if (from.at < one.chain.horizon(now()) && from.changes != to.changes) {
            return;
        }
        for (const Loss& loss : losses_) {
            if (loss.revision > one.chain.checked && Hlc{loss.kept_until} < to.at) {
                add_finding(verified_,
                            {Verdict::kLost,
                             fmt::format("a failover has lost signed changes of {} after {}",
                                         slots_text(one.chain), to_string(Hlc{loss.kept_until}))});
                return;
            }
        }
        report(from.at, to.at,
               fmt::format("differs from what node {} has signed; changes signed: {}, found: {}",
                           one.chain.node, to.changes - from.changes,
                           one.link.changes - from.changes));
    }

    // A gap in the journal is tampering only if a signed chain covers it. A new node may have
    // signed an empty chain, which covers nothing.
    void judge_gap(Hlc until) {
        if (std::ranges::any_of(readings_, [&](const Reading& one) {
                return after_ < one.chain.until() &&
                       until > std::max(one.chain.links.front().at, one.chain.horizon(now()));
            })) {
            report(after_, until, "lacks entries, or cannot read them");
        }
    }

    // Reports a span of the journal once, although each chain that covers it finds the same fault.
    void report(Hlc from, Hlc until, const std::string& what) {
        if (std::ranges::any_of(reported_, [&](const std::pair<Hlc, Hlc>& known) {
                return known.first < until && from < known.second;
            })) {
            return;
        }
        reported_.resize(std::min(reported_.size(), kLinksMax));
        reported_.emplace_back(from, until);
        add_finding(verified_, {Verdict::kTampered,
                                fmt::format("on node {}, the journal of {} from {} to {} {}",
                                            copy_.node, slots_text(readings_.front().chain),
                                            to_string(from), to_string(until), what)});
    }

    [[nodiscard]] Hlc now() const { return Hlc::at(client_.world.wall_now()); }

    const Client& client_;
    const Copy copy_;
    Verified& verified_;
    std::vector<Reading> readings_;
    Hlc after_ = time::kHlcMax;
    Hlc end_;
    std::vector<Loss> losses_;
    std::vector<std::pair<Hlc, Hlc>> reported_;
};

using Chains = std::map<SlotId, std::vector<Chain>>;

Result<Chains> chains_in(const Anchor& anchor, const std::string& identity, Hlc now,
                         Verified& verified) {
    const auto refuse = [](const std::string& why) {
        return fail(Errc::kInvalid, "the anchor " + why);
    };
    Chains chains;
    for (const Statement& statement : anchor.statements) {
        const Result<Chain> chain = statement.open();
        if (!chain) {
            return refuse("is damaged: " + chain.error().detail);
        }
        if (identity_of(chain->cluster, chain->keyspace) != identity) {
            return refuse(
                "is of another keyspace or cluster; a restore or a recovery makes a new one");
        }
        chains[chain->slots.from].push_back(*chain);
    }
    SlotId covered;
    Hlc until = time::kHlcMax;
    for (const auto& [slot, its] : chains) {
        const Chain& longest = *std::ranges::max_element(its, {}, &Chain::until);
        if (longest.until() < longest.horizon(now)) {
            return refuse("is older than all that the journal keeps; use a later one");
        }
        covered = slot == covered ? longest.slots.until : covered;
        until = std::min(until, longest.until());
    }
    if (covered.value != model::kSlots) {
        return refuse(fmt::format("is damaged: it has no statement on slot {}", covered));
    }
    verified.anchored_until = to_string(until);
    return chains;
}

// Adds what the nodes have signed since the anchor was taken. A statement counts only if it is
// signed by a key in the anchor, or by a successor of that key.
void add_later(const std::vector<Statement>& later, const Anchor& anchor, Chains& chains,
               Verified& verified) {
    for (const Statement& statement : later) {
        const auto known = std::ranges::find(anchor.statements, statement.node, &Statement::node);
        const Result<Chain> chain = statement.open();
        if (known == anchor.statements.end()) {
            add_note(verified, fmt::format("Node {} is not in the anchor, so what it signs does "
                                           "not count.",
                                           statement.node));
        } else if (!chain || !is_signed_in_line_of(statement, known->key) ||
                   !chains.contains(chain->slots.from)) {
            add_finding(verified, {Verdict::kTampered,
                                   fmt::format("node {} no longer signs with the key in the anchor",
                                               statement.node)});
        } else {
            chains[chain->slots.from].push_back(*chain);
        }
    }
}

}  // namespace

Task<Result<Verified>> verify(const Client& client, const Anchor& anchor, Bound bound) {
    Client quiet = client;
    quiet.progress = [&client](std::uint64_t) { client.progress(0); };
    const StatementPage present = CO_TRY(co_await all_statements(quiet, false));
    Verified verified;
    Chains chains =
        CO_TRY(chains_in(anchor, present.identity, Hlc::at(client.world.wall_now()), verified));
    add_later(present.statements, anchor, chains, verified);
    if (!present.is_audited) {
        add_note(verified, "The keyspace has audit=off now.");
    }
    for (const auto& [slot, its] : chains) {
        std::optional<std::uint64_t> most;
        const auto check = [&](Copy copy, const std::vector<Chain>& signed_ones) -> Task<void> {
            CopyCheck one(client, copy, signed_ones, verified);
            if (const Result<std::uint64_t> changes = co_await one.run(bound)) {
                most = std::max(most.value_or(0), *changes);
                ++verified.copies;
            } else {
                add_note(verified, fmt::format("Not all copies on node {} were read: {}.",
                                               copy.node, changes.error().detail));
            }
        };
        world::Scope checks(client.world.scheduler());
        for (const Copy copy : present.copies) {
            if (copy.slot == slot) {
                checks.spawn("verify", check(copy, its));
            }
        }
        co_await checks.join();
        verified.changes += most.value_or(0);
        if (!most) {
            add_finding(verified, {Verdict::kUnread, fmt::format("no copy of {} could be read",
                                                                 slots_text(its.front()))});
        }
    }
    co_return verified;
}

}  // namespace distkv::audit
