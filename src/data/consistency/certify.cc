#include "consistency/certify.h"

#include "consistency/need.h"

namespace distkv::consistency {

using model::Certificate;
using model::Level;

namespace {

auto weakness_of(const Certificate& certificate) {
    return std::pair(
        std::ranges::find(model::kLevels, certificate.level, &model::NamedLevel::level),
        certificate.age_us.value_or(UINT64_MAX));
}

}  // namespace

Certificate certify(const model::Request& request, const model::Reply& reply, Responder responder) {
    const model::Context& context = request.context;
    const Need need = need_of(context);
    // Only the home's leader says that its age is 0. It answers strongly unless asked not to.
    const bool is_strong = request.writes() || context.level == Level::kStrong ||
                           (reply.age_us == 0 && !need.takes_anything() && !need.is_snapshot);
    const bool is_by_majority = !is_strong && need.who == Answerer::kHomeMajority;
    const std::uint64_t majority = (responder.replicas / 2) + 1;
    Certificate certificate{
        .level = is_strong ? Level::kStrong : context.level,
        .age_us = is_strong || is_by_majority ? 0 : reply.age_us,
        .at = reply.at,
        .node = responder.node,
        .quorums = {.n = responder.replicas, .r = is_by_majority ? majority : 1, .w = majority}};
    certificate.vector = reply.vector;
    if (responder.epsilon) {
        certificate.epsilon_us =
            std::chrono::ceil<std::chrono::microseconds>(*responder.epsilon).count();
    }
    if (request.writes()) {
        certificate.write_level = context.write_level;
        certificate.regions = std::move(responder.regions);
    }
    return certificate;
}

void add_part(Certificate& whole, const Certificate& part) {
    if (whole.node == NodeId{}) {
        whole = part;
        return;
    }
    Certificate both = weakness_of(part) > weakness_of(whole) ? part : whole;
    // The oldest part's age, even if another part has the weaker level.
    both.age_us = whole.age_us && part.age_us ? std::max(whole.age_us, part.age_us) : std::nullopt;
    const Certificate& write = whole.write_level ? whole : part;
    both.at = whole.write_level || part.write_level ? std::max(whole.at, part.at) : both.at;
    both.write_level = write.write_level;
    both.regions = write.regions;
    std::erase_if(both.regions, [&](const std::string& region) {
        return part.write_level && !std::ranges::binary_search(part.regions, region);
    });
    both.vector = whole.vector;
    both.vector.join(part.vector);
    whole = std::move(both);
}

}  // namespace distkv::consistency
