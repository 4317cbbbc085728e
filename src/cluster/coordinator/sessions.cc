#include "coordinator/sessions.h"

#include "consistency/certify.h"

namespace distkv::coordinator {

namespace {

bool writes_elsewhere(const directory::State& directory, model::RegionId region, KeyspaceId but) {
    return std::ranges::any_of(directory.contents().keyspaces, [&](const auto& at) {
        return at.first != but && at.second.has_active() &&
               std::ranges::count(at.second.regions, region) > 0;
    });
}

// A failover counts before it has finished, because the partitions that have a home answer again.
model::Losses losses_in(const directory::State& directory) {
    model::Losses losses{.keyspaces = directory.contents().keyspaces.size()};
    for (const auto& [id, keyspace] : directory.contents().keyspaces) {
        const directory::Keyspace* const parent = directory.find(keyspace.parent);
        const auto add = [&](model::Losses::Loss loss) {
            loss.keyspace = keyspace.name;
            loss.parent = parent == nullptr ? "" : parent->name;
            losses.all.push_back(std::move(loss));
        };
        const auto add_failover = [&](const directory::Failover& failover) {
            if (failover.lossy > 0) {
                add({.revision = failover.loss_revision, .kept_until = failover.kept_until});
            }
            if (failover.quorum_kept_until) {
                add({.revision = failover.loss_revision,
                     .kept_until = *failover.quorum_kept_until,
                     .only_quorum = true});
            }
            losses.latest = std::max(losses.latest, failover.loss_revision);
        };
        if (!keyspace.protection.strong_only) {
            add_failover(keyspace.older_failovers);
            std::ranges::for_each(keyspace.failovers, add_failover);
        }
        for (const directory::Drop& drop : keyspace.drops) {
            add({.revision = drop.revision,
                 .kept_until = drop.kept_until,
                 .region = drop.region,
                 .writes_elsewhere = writes_elsewhere(directory, drop.region, id)});
            losses.latest = std::max(losses.latest, drop.revision);
        }
    }
    return losses;
}

}  // namespace

const model::Losses& Sessions::losses() {
    const directory::State& directory = parts_.directory();
    if (losses_revision_ < directory.revision()) {
        losses_revision_ = directory.revision();
        losses_ = losses_in(directory);
    } else if (losses_revision_ > directory.revision()) {
        // The copy is catching up again, or an old disk has taken the whole directory back.
        if (model::Losses now = losses_in(directory); now.latest > losses_.latest) {
            losses_revision_ = directory.revision();
            losses_ = std::move(now);
        }
    }
    return losses_;
}

// This checks a copy of the session. The session itself counts as told of a loss only when the
// protocol's front end passes the refusal on to the client.
Result<std::uint64_t> Sessions::admit(const model::Context& context) {
    if (context.session == nullptr) {
        return 0;
    }
    const model::Losses& known = losses();
    const std::uint64_t checked = std::max(context.session->checked, context.cleared);
    if (checked < known.latest && !MUTANT(coordinator_admits_lost_sessions)) {
        model::SessionToken session = *context.session;
        session.checked = checked;
        const directory::Keyspace* const keyspace = parts_.directory().find(context.keyspace);
        if (const auto lost = known.check(session, keyspace == nullptr ? "" : keyspace->name)) {
            return std::unexpected(model::lost_in_failover(*lost));
        }
    }
    return std::max(known.latest, context.session->checked);
}

std::uint64_t Sessions::known_loss() {
    return parts_.directory().cluster().feature_level < model::kFeatureLevel2 ? 0 : losses().latest;
}

Result<void> Sessions::check_knows_losses(const model::Request& request) {
    if (request.epoch == 0 || request.known_loss >= known_loss()) {
        return {};
    }
    const directory::Keyspace* const keyspace = parts_.directory().find(request.context.keyspace);
    for (const model::Losses::Loss& loss : losses().all) {
        if (keyspace != nullptr && loss.keyspace == keyspace->name &&
            loss.revision > request.known_loss && loss.kept_until < request.context.seen) {
            return fail(Errc::kRetry, "this node has not heard of the last failover yet");
        }
    }
    return {};
}

// The answer is joined with the losses that its attempt was checked against. Otherwise an answer of
// the new home, whose stamp is above the cut, would later pass for a write that was lost.
void Sessions::add_answer(const model::Context& context, std::uint64_t admitted, Hlc at,
                          bool writes) {
    if (context.session != nullptr) {
        const bool is_unprotected = writes && context.write_level == model::WriteLevel::kQuorum;
        *context.session = losses().join(
            *context.session,
            {.seen = at, .checked = admitted, .unprotected = is_unprotected ? at : Hlc{}});
        CHECK(context.session->seen >= at, "a session covers each of its answers");
    }
}

void Sessions::add_snapshot(const model::Context& context, const model::Reply& reply) {
    if (context.session != nullptr && reply.holds_until != Hlc{}) {
        context.session->snapshot = std::max(context.session->snapshot, reply.at);
    }
}

model::RegionStamps Sessions::seen_elsewhere(const model::Context& context, const Route& where) {
    const consistency::Need need = consistency::need_of(context);
    const bool waits = context.session != nullptr && (need.keeps_session || need.needs_home());
    return waits ? context.session->regions.without(where.region) : model::RegionStamps();
}

// In an active keyspace a causal read needs no snapshot. It runs at the level session, and its
// token also records the writes of other regions on which the value rests.
void Sessions::prepare_for_active(model::Context& context, const Route& where) const {
    using enum model::Level;
    if (!where.rules().has_peers) {
        return;
    }
    const directory::Keyspace* const keyspace = parts_.directory().find(context.keyspace);
    const model::Level usual = keyspace != nullptr ? keyspace->level : kSession;
    context.is_causal = context.is_causal || context.level == kCausal ||
                        context.named_level.value_or(usual) == kCausal;
    context.level = context.level == kCausal ? kSession : context.level;
    context.wants_vector = context.is_causal || context.certificate != nullptr;
    context.elsewhere = seen_elsewhere(context, where);
    context.was_active = true;
}

void Sessions::add_region(const model::Context& context, const Route& where, Hlc at,
                          const model::RegionStamps& vector) const {
    if (context.session == nullptr) {
        return;
    }
    if (where.rules().has_peers) {
        context.session->regions.raise(where.region, at);
        if (context.is_causal && !MUTANT(active_forgets_causes)) {
            context.session->regions.join(vector);
        }
    } else if (context.is_causal || context.level == model::Level::kCausal) {
        // A primary partition keeps no causes. While the mode changes, they may be in an active
        // one, and be any write of any region that is stamped earlier.
        const directory::Keyspace* const keyspace = parts_.directory().find(context.keyspace);
        if (keyspace != nullptr && keyspace->strictest_rules().has_peers) {
            for (const model::RegionId region : keyspace->regions) {
                context.session->regions.raise(region, at);
            }
        }
    }
}

void Sessions::certify(const model::Request& request, GroupId group, NodeId node,
                       const model::Reply& reply) {
    const model::Context& context = request.context;
    if (context.certificate == nullptr) {
        return;
    }
    consistency::Responder witness{.node = node, .epsilon = parts_.clock.epsilon()};
    const directory::State& directory = parts_.directory();
    if (const directory::Branch* const branch = directory.find(group)) {
        witness.replicas = directory.replicas_wanted(*branch);
        const directory::Member* const member = directory.find(node);
        for (const auto& [id, region] : directory.cluster().regions) {
            if ((member != nullptr && id == member->region) ||
                (reply.replicated_to >> id.value & 1U) != 0) {
                witness.regions.push_back(region.name);
            }
        }
        std::ranges::sort(witness.regions);
    }
    consistency::add_part(*context.certificate,
                          consistency::certify(request, reply, std::move(witness)));
    // The leader of an active branch knows only its own region's writes for certain.
    if (const directory::Branch* const branch = directory.find(group);
        branch != nullptr && branch->rules().strongest_level != model::Level::kStrong &&
        context.certificate->level == model::Level::kStrong) {
        context.certificate->level = branch->rules().strongest_level;
        context.certificate->age_us = reply.age_us;
    }
    if (context.is_causal && context.certificate->level == model::Level::kSession) {
        context.certificate->level = model::Level::kCausal;
    }
}

}  // namespace distkv::coordinator
