#include "node/secrets/keeper.h"

#include "access/passwords.h"
#include "access/tokens.h"
#include "audit/chain.h"
#include "node/joining/token.h"

namespace distkv::node {

using admin::Authority;
using admin::SecretsReport;
using admin::SecretsState;
using admin::Trust;
using enum admin::SecretsStep;

namespace {

constexpr Duration kSignerAnswersWithin = 3s;
// A replacement does not wait for a node that has been silent for this long.
constexpr Duration kAwayAfter = 5s;
// Certificates become due for renewal, and settings expire, without any change in the directory. So
// the keeper also checks at this interval.
constexpr Duration kLookAtSecretsAnyway = 10min;
// A session token lasts through this many replacements.
constexpr std::size_t kFormerKeysMax = 16;

}  // namespace

// A question to a signer. It asks for a certificate, or for the authority's key if `request` is
// empty.
struct SecretsKeeper::Question {
    std::string authority;
    std::optional<CertificateRequest> request;
    admin::Fields fields() { return {{"authority", authority}, {"request", request}}; }
};

SecretsKeeper::SecretsKeeper(const Parts& parts, Admission admission)
    : parts_(parts), admission_(std::move(admission)) {
    parts_.calls.serve(peer::Service::kSigners, [this](peer::Call& call, Bytes question) {
        return serve(call.from.node, std::move(question));
    });
}

const model::SharedSettings& SecretsKeeper::settings() const {
    parts_.service.users().follow();
    return parts_.service.users().known().settings;
}

bool SecretsKeeper::may_record() const {
    return parts_.directory.state().cluster().feature_level >= model::kFeatureLevel2;
}

bool SecretsKeeper::is_away(NodeId node) const {
    return node != parts_.world.node() && !parts_.probes.is_up(node) &&
           parts_.probes.silence_of(node) >= kAwayAfter;
}

bool SecretsKeeper::has_bad_disk(NodeId node) const {
    const control::Conditions its = parts_.probes.conditions_of(node);
    return its.has(control::Condition::kDiskLow) || its.has(control::Condition::kDiskHangs);
}

std::string SecretsKeeper::draw_secret() const {
    return admission_.draw_secret ? admission_.draw_secret()
                                  : std::to_string(parts_.world.rng().next());
}

// The loop must be cheap on an idle node. It wakes together with other timers, and calls look()
// only if one of its inputs has changed.
Task<void> SecretsKeeper::run() {
    World& world = parts_.world;
    Keyring* const keyring = admission_.keyring;
    const auto inputs = [&] {
        return std::tuple(settings().version, admin::count_removals(parts_.directory.state()),
                          may_record(), parts_.directory.is_fresh(),
                          parts_.directory.leads_in_term(), keyring ? keyring->reloads() : 0,
                          world.mono_now().time_since_epoch() / kLookAtSecretsAnyway);
    };
    // A revocation must hold before any request sees the settings that have it. Otherwise its
    // certificate could still fetch a token that the revocation does not end.
    struct Restore {
        std::function<void()>& hook;
        std::function<void()> former = hook;
        ~Restore() { hook = former; }
    } const restore{parts_.service.users().on_change};
    restore.hook = [this, &restore] {
        apply_exceptions(SecretsState(parts_.service.users().known().settings));
        restore.former();
    };
    const auto pause = [this] { return is_replacing_ ? 250ms : 1000ms; };
    std::optional<decltype(inputs())> settled;
    for (std::string told;; co_await world.sleep_aligned(pause())) {
        // A peer has refused this node's certificate as revoked. That proves a removal only if the
        // directory does not answer either: the peer may belong to a cluster that was recovered
        // without this node, while the node's own cluster is still alive.
        if (keyring != nullptr && keyring->take_revocation() && !parts_.probes.is_removed()) {
            if (const Result<void> heard = co_await parts_.directory.catch_up(); !heard) {
                parts_.probes.note_removal("a node that refuses its certificate as revoked");
            }
        }
        const auto now = inputs();
        if (now == settled && !(is_replacing_ && parts_.directory.leads_in_term() != 0)) {
            continue;
        }
        const Result<void> done = co_await look();
        settled = done ? std::optional(now) : std::nullopt;
        // kNotFound: another node has changed the settings first.
        const std::string why =
            done || done.error().code == Errc::kNotFound ? "" : done.error().detail;
        if (why != std::exchange(told, why) && !why.empty()) {
            world.log().warn("secrets_not_current", {{"why", why}});
        }
    }
}

Task<Result<void>> SecretsKeeper::look() {
    SecretsState state(settings());
    apply_exceptions(state);
    is_replacing_ = state.trust.step != kDone;
    // A node whose copy of the directory is stale leaves its files alone, because an operator may
    // have repaired them so that it can reach the others again.
    if (!may_record() || !parts_.directory.is_fresh() || parts_.probes.is_removed()) {
        co_return Result<void>();
    }
    const Result<void> followed = co_await follow(state);
    apply_exceptions(SecretsState(settings()));
    CO_TRY(co_await report(state, followed));
    if (parts_.directory.leads_in_term() != 0) {
        state = SecretsState(settings());
        Changes changes = tidy(state);
        changes.append_range(advance(state));
        CO_TRY(co_await submit(std::move(changes)));
    }
    co_return followed;
}

void SecretsKeeper::apply_exceptions(const SecretsState& state) {
    std::set<std::string> members;
    for (const auto& [node, its] : state.reports) {
        // The keys of members are accepted whichever authority has signed them, but only if the
        // cluster has its own. An operator who supplies all certificates decides alone which are
        // valid.
        if (!state.trust.authorities.empty() && !MUTANT(secrets_forget_absent_members)) {
            members.insert({its.key, its.next_key});
        }
    }
    // A node that was away may hear that an authority is revoked before its files have the next.
    // It would then refuse every member that gets a new key, and could not catch up through them.
    // So until it has reported the present step, it also trusts the authorities of these settings.
    std::set<std::string> authorities;
    if (const auto own = state.reports.find(parts_.world.node());
        own == state.reports.end() || own->second.progress != state.trust.progress()) {
        authorities.insert_range(state.trust.authorities | std::views::transform(&Authority::key));
    }
    if (admission_.keyring != nullptr) {
        admission_.keyring->set_exceptions({std::from_range, std::views::keys(state.revoked)},
                                           std::move(members), std::move(authorities));
    }
}

// ---- What each node does

Task<Result<void>> SecretsKeeper::follow(SecretsState& state) {
    world::Disk& disk = parts_.world.disk();
    if (const std::string wanted = state.trust.secret; !wanted.empty() && wanted != secret()) {
        admission_.secrets.secret = wanted;
        has_saved_secret_ = false;
    }
    CO_TRY(co_await follow_authority(state));
    if (!has_saved_secret_) {
        CO_TRY(co_await disk.replace(kSecretFile, secret() + "\n"));
        has_saved_secret_ = true;
    }
    if (state.trust.secret_generation == 0) {
        co_return Result<void>();
    }
    const Result<audit::SigningKey> key = co_await audit::SigningKey::read(parts_.world);
    if (key && key->generation < state.trust.secret_generation) {
        const audit::SigningKey next =
            key->replaced_by(draw_secret(), state.trust.secret_generation);
        CO_TRY(co_await disk.replace(audit::kKeyFile, admin::to_json(next).line() + "\n"));
    } else if (!key && key.error().code != Errc::kNotFound) {
        co_return std::unexpected(key.error());
    }
    co_return Result<void>();
}

Task<Result<void>> SecretsKeeper::follow_authority(SecretsState& state) {
    Trust& trust = state.trust;
    Keyring::Facts here = CO_TRY(co_await facts());
    if (admission_.keyring == nullptr || here.brings_certificate) {
        co_return Result<void>();
    }
    if (trust.authorities.empty()) {
        // The first authority is taken from the files. Every node that is a member by now was given
        // its key when it joined, so all of them count as signers.
        const directory::State& directory = parts_.directory.state();
        const Authority first{.key = here.signs_for, .certificate = here.authorities};
        trust.authorities = {first};
        trust.signers =
            std::views::keys(directory.contents().members) |
            std::views::filter(std::bind_front(admin::is_member, std::cref(directory))) |
            std::ranges::to<std::vector>();
        trust.are_signers_inherited = trust.signers.size() > 1;
        Changes changes(first.key.empty() ? 0 : 1, state.store_trust());
        co_return co_await submit(std::move(changes));
    }
    const auto trust_them = [all = trust.authorities](Keyring& ring) { return ring.trust(all); };
    CO_TRY(co_await with_keyring(trust_them));
    here = CO_TRY(co_await facts());
    // Until kCertifying, clients that do not know the new authority need the old certificate.
    const bool is_outdated =
        trust.step >= kCertifying
            ? here.issuer != trust.authorities[0].key
            : !std::ranges::contains(trust.authorities, here.issuer, &Authority::key);
    if (is_outdated ||
        (here.renew_at < parts_.service.cluster().now() && trust.step != kTrusting)) {
        const auto ask = [is_outdated](Keyring& ring) { return ring.request(is_outdated); };
        CertificateRequest request = CO_TRY(co_await with_keyring(ask));
        const std::string certificate = CO_TRY(co_await ask_signers(std::move(request)));
        // The others must know the new key before this node depends on it.
        SecretsReport announced = state.reports[parts_.world.node()];
        const Keyring::Certificate made = CO_TRY(admission_.keyring->describe(certificate));
        announced.key = here.own.key;
        announced.next_key = made.key;
        announced.expires = std::max(made.expires, here.own.expires).word;
        state.reports[parts_.world.node()] = announced;
        Changes changes{SecretsState::store_report(parts_.world.node(), announced)};
        CO_TRY(co_await submit(std::move(changes)));
        const auto install = [certificate](Keyring& ring) { return ring.install(certificate); };
        CO_TRY(co_await with_keyring(install));
        CO_TRY(co_await with_keyring(trust_them));
        parts_.world.log().info("certificate_renewed", {{"new_key", is_outdated}});
    }
    co_return co_await follow_signers(state, std::move(here));
}

Task<Result<void>> SecretsKeeper::follow_signers(SecretsState& state, Keyring::Facts here) {
    Trust& trust = state.trust;
    const NodeId self = parts_.world.node();
    const std::vector<NodeId> holders = state.holders(parts_.directory.state());
    const auto hold = [this](std::string key) {
        return with_keyring([key = std::move(key)](Keyring& ring) { return ring.hold(key); });
    };
    if (!std::ranges::contains(trust.signers, self)) {
        // A former signer deletes the key only when a present signer has it, or it could be lost.
        if (std::ranges::find_first_of(holders, trust.signers) != holders.end()) {
            CO_TRY(co_await hold(""));
        }
        co_return Result<void>();
    }
    // The node that makes the new authority needs the old key, to sign the new authority with it.
    // The other signers fetch the new key only from kDrawing on, when the old authority is no
    // longer trusted and so cannot be used to impersonate a signer.
    const bool makes = trust.step == kMaking && trust.signers.front() == self;
    if (here.signs_for != trust.authorities[0].key && !holders.empty() &&
        (makes || trust.step >= kDrawing)) {
        std::string key = CO_TRY(co_await ask_signers(std::nullopt));
        CO_TRY(co_await hold(std::move(key)));
    }
    if (!makes) {
        co_return Result<void>();
    }
    const auto make = [all = trust.authorities](Keyring& ring) { return ring.make_authority(all); };
    const Authority made = CO_TRY(co_await with_keyring(make));
    // A copy, because the caller's report must still name the present step.
    SecretsState next = state;
    next.trust.authorities.insert(next.trust.authorities.begin(), made);
    next.trust.step = kTrusting;
    Changes changes{next.store_trust()};
    co_return co_await submit(std::move(changes));
}

Task<Result<void>> SecretsKeeper::report(const SecretsState& state, Result<void> followed) {
    const Keyring::Facts here = CO_TRY(co_await facts());
    const std::string password = co_await id_of(here.password);
    const auto found = state.reports.find(parts_.world.node());
    const SecretsReport before = found == state.reports.end() ? SecretsReport() : found->second;
    const SecretsReport now{.progress = followed ? state.trust.progress() : before.progress,
                            .key = here.own.key,
                            .expires = here.own.expires.word,
                            .signs_for = here.signs_for,
                            .brings_certificate = here.brings_certificate,
                            .admits_users = here.admits_users,
                            .password = password,
                            .trouble = followed || followed.error().code == Errc::kNotFound
                                           ? ""
                                           : followed.error().detail.substr(0, 256)};
    Changes changes(now == before ? 0 : 1, SecretsState::store_report(parts_.world.node(), now));
    co_return co_await submit(std::move(changes));
}

// Returns an id for the password, or an empty text if it is not one of the default user's.
Task<std::string> SecretsKeeper::id_of(std::string password) {
    const service::Account* const first = parts_.service.users().find(access::kDefaultUser);
    if (password.empty() || first == nullptr) {
        co_return "";
    }
    std::vector<std::string> question = first->user.passwords;
    question.push_back(password);
    if (question != password_id_.first) {
        const auto search = [password, hashes = first->user.passwords] {
            const auto found = std::ranges::find_if(hashes, [&](const std::string& hash) {
                return access::is_hash_of(access::digest_of_password(password), hash);
            });
            return found == hashes.end() ? "" : admin::id_of_password(*found);
        };
        password_id_.second = co_await service::compute(parts_.world, search);
        password_id_.first = std::move(question);
    }
    co_return password_id_.second;
}

// ---- What the directory's leader does

// Revokes the keys of removed nodes, and deletes settings that have expired.
SecretsKeeper::Changes SecretsKeeper::tidy(const SecretsState& state) const {
    const directory::State& directory = parts_.directory.state();
    Changes changes;
    for (const auto& [node, its] : state.reports) {
        // The settings may have come from a peer, and be newer than this copy of the members.
        if (node >= directory.cluster().next_node || admin::is_member(directory, node)) {
            continue;
        }
        SecretsReport left{.password = state.is_password(its.password) ? its.password : ""};
        for (const std::string& key : {its.key, its.next_key}) {
            if (!key.empty() && state.member_with(directory, key) != directory::kNoNode) {
                left.key = key;
                left.expires = its.expires;
            } else if (!key.empty()) {
                const admin::Expiring revoked{{its.expires}, fmt::format("node-{}", node)};
                changes.push_back(
                    {admin::expiring_name(access::kRevokedKey, key), revoked.setting()});
            }
        }
        if (left != its) {
            changes.push_back(SecretsState::store_report(node, left));
        }
    }
    const Hlc now = parts_.service.cluster().now();
    for (const auto& [name, text] : settings().texts) {
        if (name.starts_with(access::kExpiringPrefix) && admin::Expiring::in(text).until < now) {
            changes.push_back({name, std::nullopt, model::SettingChange::Only::kIfUnchanged, text});
        }
    }
    return changes;
}

// Returns the changes that take a replacement to its next step. There are none until every member
// that is up and can write has reported the present step.
SecretsKeeper::Changes SecretsKeeper::advance(SecretsState& state) const {
    Trust& trust = state.trust;
    const auto is_awaited = [&](NodeId node) {
        return admin::is_member(parts_.directory.state(), node) && !is_away(node) &&
               !has_bad_disk(node) && state.reports[node].progress != trust.progress();
    };
    const bool has_maker = !trust.authorities.empty();
    if (trust.step == kDone || (trust.step == kMaking && has_maker) ||
        !state.what_clients_need().empty() ||
        (trust.step != kMaking &&
         std::ranges::any_of(std::views::keys(parts_.directory.state().contents().members),
                             is_awaited))) {
        return {};
    }
    trust.step = has_maker || trust.step >= kDrawing
                     ? admin::SecretsStep(std::to_underlying(trust.step) + 1)
                     : kDrawing;
    Changes changes;
    const model::SharedSettings& all = settings();
    if (trust.step == kDistrusting && admission_.keyring == nullptr) {
        return {};  // This node lacks the TLS that the others have, so it cannot take this step.
    }
    if (trust.step == kDistrusting) {
        // The old authorities are revoked, because a node's files may go on listing them: its own
        // certificate needs one until it is renewed, and the node never changes the operator's
        // settings.
        for (const Authority& old : trust.authorities | std::views::drop(1)) {
            const Hlc until = admission_.keyring->describe(old.certificate)
                                  .value_or(Keyring::Certificate{.expires = time::kHlcMax})
                                  .expires;
            const admin::Expiring revoked{until, "a former authority"};
            changes.push_back(
                {admin::expiring_name(access::kRevokedKey, old.key), revoked.setting()});
        }
        trust.authorities.resize(1);
    } else if (trust.step == kDrawing) {
        trust.secret = draw_secret();
        trust.secret_generation = trust.generation;
        changes.push_back({Bytes(access::kNextKeySetting),
                           fmt::format("{}.{}", draw_secret(), trust.generation)});
        for (const auto& [id, token] : admin::all_expiring(all, kJoinTokenKind)) {
            changes.push_back({admin::expiring_name(kJoinTokenKind, id)});
        }
    } else if (trust.step == kSwitching) {
        std::string former(all.text_of(access::kKeySetting));
        for (const auto key : std::views::split(all.text_of(access::kFormerKeysSetting), ' ') |
                                  std::views::take(kFormerKeysMax - 1)) {
            former.append(" ").append_range(key);
        }
        changes = {{Bytes(access::kFormerKeysSetting), former},
                   {Bytes(access::kKeySetting), Bytes(all.text_of(access::kNextKeySetting))},
                   {Bytes(access::kNextKeySetting)}};
    } else if (trust.step == kDone) {
        trust.removals_covered = trust.removals_at_begin;
    }
    changes.push_back(state.store_trust());
    return changes;
}

Task<Result<void>> SecretsKeeper::submit(Changes changes) {
    if (changes.empty()) {
        co_return Result<void>();
    }
    co_return co_await parts_.service.cluster().change_settings(std::move(changes),
                                                                parts_.service.budget());
}

Task<Result<void>> SecretsKeeper::change(std::function<Result<Changes>()> decide,
                                         time::Budget budget) {
    if (!may_record()) {
        co_return fail(Errc::kInvalid, "this needs feature level 2; upgrade all nodes first");
    }
    service::Cluster& cluster = parts_.service.cluster();
    for (;;) {
        if (const Result<void> current = co_await cluster.change_settings({}, budget); !current) {
            co_return fail(Errc::kRetry, current.error().detail);
        }
        Changes changes = CO_TRY(decide());
        const Result<void> done = co_await cluster.change_settings(std::move(changes), budget);
        if (done || done.error().code != Errc::kNotFound) {
            co_return done;
        }
    }
}

// ---- Signing

Task<Result<Keyring::Facts>> SecretsKeeper::facts() {
    if (admission_.keyring == nullptr) {
        co_return Keyring::Facts();
    }
    co_return co_await with_keyring([](Keyring& ring) { return ring.facts(); });
}

Task<Result<std::string>> SecretsKeeper::ask_signers(std::optional<CertificateRequest> request) {
    const SecretsState state(settings());
    const std::vector<NodeId> holders = state.holders(parts_.directory.state());
    std::string why =
        "no node holds the key of the authority; `distkv secrets replace --signers N` makes a new "
        "one";
    for (const NodeId node : holders) {
        const Question question{state.trust.authorities.front().key, request};
        Result<Bytes> answer = fail(Errc::kUnknown, "");
        if (!is_away(node)) {
            answer =
                co_await parts_.calls.ask(world::control_address(node), peer::Service::kSigners,
                                          admin::to_json(question).line(), kSignerAnswersWithin);
        }
        if (answer || answer.error().code == Errc::kInvalid) {
            co_return answer;
        }
        why = fmt::format(
            "no node that holds the key of the authority has answered ({}); if all are lost for "
            "good, remove them and run `distkv secrets replace --signers N`",
            admin::plain_text(admin::to_json(holders)));
    }
    co_return fail(Errc::kRetry, why);
}

Task<Result<Bytes>> SecretsKeeper::serve(NodeId from, Bytes bytes) {
    const Question question = CO_TRY(admin::from_json<Question>(bytes));
    const Trust trust = SecretsState(settings()).trust;
    const directory::State& directory = parts_.directory.state();
    const bool is_allowed = question.request ? admin::is_member(directory, question.request->node)
                                             : std::ranges::contains(trust.signers, from);
    // The error is kRetry, because this node's records may merely be older than the caller's.
    if (admission_.keyring == nullptr || trust.authorities.empty() ||
        trust.authorities.front().key != question.authority || !is_allowed ||
        !admin::is_member(directory, from)) {
        co_return fail(Errc::kRetry, "this node does not sign that");
    }
    const auto answer = [question, authority = trust.authorities.front()](Keyring& ring) {
        return question.request ? ring.sign(authority, *question.request)
                                : ring.authority_key(authority);
    };
    co_return co_await with_keyring(answer);
}

}  // namespace distkv::node
