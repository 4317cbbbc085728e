#include "admin/secrets/trust.h"

#include "access/tokens.h"
#include "access/users.h"
#include "wire/crypto.h"

namespace distkv::admin {

using model::SettingChange;

namespace {

constexpr std::string_view kTrustSetting = "access:trust";
constexpr std::string_view kReportPrefix = "access:node:";

// Returns the settings with that prefix, by the rest of their names.
std::map<std::string, std::string_view> settings_under(const model::SharedSettings& settings,
                                                       std::string_view prefix) {
    std::map<std::string, std::string_view> found;
    for (auto at = settings.texts.lower_bound(prefix);
         at != settings.texts.end() && at->first.starts_with(prefix); ++at) {
        found.emplace(at->first.substr(prefix.size()), at->second);
    }
    return found;
}

}  // namespace

std::uint64_t Trust::progress() const {
    constexpr std::uint64_t kSteps = std::to_underlying(SecretsStep::kDone);
    return generation == 0 ? 0
                           : (generation * kSteps) +
                                 std::to_underlying(std::min(step, SecretsStep::kSwitching));
}

std::string Trust::all_authorities() const {
    return base::joined(authorities | std::views::transform(&Authority::certificate), "");
}

Expiring Expiring::in(std::string_view setting) {
    const std::string_view word = setting.substr(0, setting.find(' '));
    return {.until = {base::to_number<std::uint64_t>(word).value_or(0)},
            .text = std::string(setting.substr(std::min(word.size() + 1, setting.size())))};
}

std::string Expiring::setting() const {
    return fmt::format("{} {}", until.word, text);
}

std::string expiring_name(std::string_view kind, std::string_view id) {
    return fmt::format("{}{}:{}", access::kExpiringPrefix, kind, id);
}

std::map<std::string, Expiring> all_expiring(const model::SharedSettings& settings,
                                             std::string_view kind) {
    std::map<std::string, Expiring> all;
    for (const auto& [id, text] : settings_under(settings, expiring_name(kind, ""))) {
        all.emplace(id, Expiring::in(text));
    }
    return all;
}

SettingChange change_from(const model::SharedSettings& settings, std::string name,
                          std::optional<std::string> text) {
    std::string before(settings.text_of(name));
    return {std::move(name), std::move(text), SettingChange::Only::kIfUnchanged, std::move(before)};
}

SecretsState::SecretsState(const model::SharedSettings& all)
    : revoked(all_expiring(all, access::kRevokedKey)), stored_trust_(all.text_of(kTrustSetting)) {
    trust = from_json<Trust>(stored_trust_).value_or(Trust());
    for (const auto& [node, text] : settings_under(all, kReportPrefix)) {
        reports.emplace(NodeId{base::to_number<std::uint64_t>(node).value_or(0)},
                        from_json<SecretsReport>(text).value_or(SecretsReport()));
    }
    const std::string_view first_user =
        all.text_of(fmt::format("{}{}", access::kUserSetting, access::kDefaultUser));
    const access::User user = access::user_from_setting(access::kDefaultUser, first_user);
    passwords_.insert_range(user.passwords | std::views::transform(id_of_password));
}

SettingChange SecretsState::store_trust() const {
    return {std::string(kTrustSetting), to_json(trust).line(), SettingChange::Only::kIfUnchanged,
            stored_trust_};
}

SettingChange SecretsState::store_report(NodeId node, const SecretsReport& report) {
    return {fmt::format("{}{}", kReportPrefix, node),
            report == SecretsReport() ? std::nullopt : std::optional(to_json(report).line())};
}

std::vector<NodeId> SecretsState::holders(const directory::State& state) const {
    std::vector<NodeId> nodes;
    for (const auto& [node, report] : reports) {
        if (!trust.authorities.empty() && report.signs_for == trust.authorities.front().key &&
            is_member(state, node)) {
            nodes.push_back(node);
        }
    }
    return nodes;
}

NodeId SecretsState::member_with(const directory::State& state, std::string_view key) const {
    for (const auto& [node, report] : reports) {
        if (report.key == key && is_member(state, node)) {
            return node;
        }
    }
    return directory::kNoNode;
}

std::string SecretsState::what_clients_need() const {
    if (trust.step != SecretsStep::kTrusting || trust.are_clients_ready) {
        return "";
    }
    std::string needs;
    if (!trust.authorities.front().is_vouched_for) {
        needs +=
            "The old authority cannot vouch for the new one, so give all clients the text that "
            "`distkv secrets authority` prints, as their ca.pem. ";
    }
    if (std::ranges::any_of(reports | std::views::values, &SecretsReport::admits_users)) {
        needs += fmt::format(
            "Users with a certificate of the old authority will be locked out, so make them new "
            "ones on node {} with `distkv cert client NAME --out DATA/tls`. ",
            trust.signers.front());
    }
    return needs.empty() ? "" : needs + "Then run `distkv secrets replace --clients-ready`.";
}

std::vector<std::string> SecretsState::warnings(const directory::State& state) const {
    std::vector<std::string> all;
    if (const std::uint64_t removals = count_removals(state); removals > trust.removals_covered) {
        const std::uint64_t count = removals - trust.removals_covered;
        all.push_back(fmt::format(
            "{} the cluster's secrets; `distkv secrets replace` ends that.",
            count == 1 ? "A removed node knows" : fmt::format("{} removed nodes know", count)));
    } else if (trust.step != SecretsStep::kDone) {
        all.emplace_back("The secrets are being replaced; `distkv secrets status` shows how far.");
    } else if (trust.are_signers_inherited) {
        all.emplace_back(
            "Every node holds the key of the authority; `distkv secrets replace --signers N` makes "
            "one that only node N has.");
    }
    std::vector<NodeId> behind;
    for (const auto& [node, member] : state.contents().members) {
        const auto report = reports.find(node);
        if (trust.step == SecretsStep::kDone && !member.is_removed() &&
            member.state != directory::MemberState::kJoining &&
            (report == reports.end() ? 0 : report->second.progress) != trust.progress()) {
            behind.push_back(node);
        }
    }
    if (!behind.empty()) {
        all.push_back(
            fmt::format("These nodes still have old secrets: {}; `distkv secrets status` says why.",
                        plain_text(to_json(behind))));
    }
    for (const auto& [node, report] : reports) {
        if (is_member(state, node)) {
            continue;
        }
        if (is_password(report.password)) {
            all.push_back(fmt::format(
                "The password of the user default is in a file on the removed node {}; change it "
                "with ACL SETUSER default resetpass >PASSWORD.",
                node));
        }
        if (const NodeId twin = member_with(state, report.key);
            !report.key.empty() && twin != directory::kNoNode) {
            all.push_back(fmt::format(
                "The certificate of the removed node {} cannot be revoked while node {} uses its "
                "key; give that node one of its own.",
                node, twin));
        }
    }
    return all;
}

std::vector<std::string> secrets_warnings(const directory::State& state, service::Service& service,
                                          const TlsFacts& tls) {
    const bool has_secrets = tls.with_peers || !service.users().is_open();
    return has_secrets && state.cluster().feature_level >= model::kFeatureLevel2
               ? SecretsState(state.contents().settings).warnings(state)
               : std::vector<std::string>();
}

std::string id_of_password(std::string_view hash) {
    const wire::Digest digest = wire::digest_of(hash);
    return base::hex(Bytes(digest.begin(), digest.begin() + 8));
}

bool is_member(const directory::State& state, NodeId node) {
    const directory::Member* const member = state.find(node);
    return member != nullptr && !member->is_removed();
}

// The directory forgets removed nodes in time, but never reuses an id. So the count is the number
// of ids that were given out, less the present members.
std::uint64_t count_removals(const directory::State& state) {
    const auto members = std::ranges::count(state.contents().members | std::views::values, false,
                                            &directory::Member::is_removed);
    return state.cluster().next_node.value - 1 - static_cast<std::uint64_t>(members);
}

}  // namespace distkv::admin
