#include "node/explain/requests.h"

#include <iterator>

#include "node/explain/waterfall.h"

namespace distkv::node {

using admin::ListRequests;

namespace {

constexpr Duration kKeptListedWithin = std::chrono::seconds(1);
constexpr Duration kCollectorTimeout = std::chrono::seconds(5);
// Small, because encoding the JSON blocks the reactor.
constexpr std::size_t kRequestsOfAnExport = 16;

Task<std::vector<KeptRequest>> kept_by_node(Running& running, ListRequests wanted) {
    const auto find = [wanted](Running& there) { return there.served.recorder().find(wanted); };
    auto each = co_await running.reactors.ask_all(find);
    auto all = each | std::views::join | std::views::as_rvalue | std::ranges::to<std::vector>();
    keep_newest(all, wanted.limit);
    co_return all;
}

Result<void> check_listing(const ListRequests& wanted) {
    if (wanted.limit == 0 || wanted.limit > ListRequests::kLimitMax) {
        return fail(Errc::kInvalid, "limit must be a number from 1 to {}", ListRequests::kLimitMax);
    }
    return {};
}

}  // namespace

Requests::Requests(Running& running, double distance_share)
    : running_(running), recorder_(running.served.recorder()), distance_share_(distance_share) {
    running.service.set_explainer(
        {.finish =
             [this](service::Recording recording) {
                 const std::optional<KeptRequest> asked = recorder_.finish(std::move(recording));
                 if (!asked) {
                     return service::Told();
                 }
                 const admin::Waterfall all = waterfall(*asked);
                 return service::Told{admin::to_json(all), lines_of(all)};
             },
         .exports_traces = [this] { return !recorder_.options().otlp.empty(); }});
    running.calls.serve(peer::Service::kRequests,
                        [this](peer::Call&, Bytes question) -> Task<Result<Bytes>> {
                            const auto wanted = CO_TRY(admin::from_json<ListRequests>(question));
                            CO_TRY(check_listing(wanted));
                            co_return encode(co_await kept_by_node(running_, wanted));
                        });
}

Task<void> Requests::run() {
    world::Scope exporting(running_.world.scheduler());
    for (;; co_await running_.world.sleep_for(std::chrono::seconds(1))) {
        recorder_.begin_second();
        if (exporting.size() == 0 && !recorder_.options().otlp.empty()) {
            exporting.spawn("export_traces", export_unsent());
        }
    }
}

// ---- For operators

Task<Result<admin::RequestList>> Requests::list(const ListRequests& wanted) {
    CO_TRY(check_listing(wanted));
    admin::RequestList all;
    std::vector<KeptRequest> found = co_await kept_by_node(running_, wanted);
    const auto ask = [&](NodeId node) -> Task<void> {
        const auto answer =
            co_await running_.calls.ask(world::control_address(node), peer::Service::kRequests,
                                        admin::to_json(wanted).line(), kKeptListedWithin);
        if (auto its = answer ? decode_kept_requests(*answer) : std::unexpected(answer.error())) {
            std::ranges::move(*its, std::back_inserter(found));
        } else {
            all.unanswered.push_back(node);
        }
    };
    world::Scope asking(running_.world.scheduler());
    for (const auto& [node, member] : running_.directory.state().contents().members) {
        if (node != running_.world.node() && !member.is_removed()) {
            asking.spawn("ask_for_requests", ask(node));
        }
    }
    co_await asking.join();
    std::ranges::sort(all.unanswered);
    keep_newest(found, wanted.limit);
    for (const KeptRequest& request : found) {
        all.requests.push_back(waterfall(request));
    }
    co_return all;
}

http::HttpRoute Requests::route() {
    return admin::route(admin::kListRequests, this,
                        [](Requests* self, const ListRequests& wanted, admin::Call&) {
                            return self->list(wanted);
                        });
}

void Requests::write_metrics(metrics::MetricsText& text) const {
    const Recorder::Counts& counts = recorder_.counts();
    text.family("distkv_requests_kept_total", metrics::Kind::kCounter,
                "Requests whose explanation was kept, by the reason.");
    for (std::size_t why = 0; why < counts.kept.size(); ++why) {
        text.sample({{"reason", admin::kKeptNames[why]}}, counts.kept.at(why));
    }
    text.family("distkv_traces_total", metrics::Kind::kCounter,
                "Kept requests that the collector has taken, or that were dropped on the way.");
    text.sample({{"outcome", "exported"}}, exported_);
    text.sample({{"outcome", "dropped"}}, not_exported_ + counts.unsent_dropped);
}

// ---- For the collector

// A trace is not worth a retry: the node drops what the collector does not take.
Task<void> Requests::export_unsent() {
    for (auto some = recorder_.take_unsent(kRequestsOfAnExport); !some.empty();
         some = recorder_.take_unsent(kRequestsOfAnExport)) {
        wire::Json::Array spans;
        for (const KeptRequest& request : some) {
            add_spans(request, waterfall(request), spans);
        }
        const NodeId here = running_.world.node();
        const Result<void> posted = co_await post(
            otlp_body(std::move(spans), here, running_.served.topology().region_of(here)));
        (posted ? exported_ : not_exported_) += some.size();
        if (!std::exchange(is_failing_, !posted) && !posted) {
            running_.world.log().warn("traces_not_exported", {{"why", posted.error().detail}});
        }
        if (!posted) {
            co_return;
        }
    }
}

Task<Result<void>> Requests::post(std::string body) {
    admin::HttpQuestion question{.endpoint = recorder_.options().otlp,
                                 .method = "POST",
                                 .target = "/v1/traces",
                                 .body = std::move(body),
                                 .is_json = true};
    const admin::HttpCallResult said = CO_TRY(co_await admin::http_call(
        running_.world, std::move(question), running_.world.budget(kCollectorTimeout)));
    if (said.status / 100 != 2) {
        co_return fail(Errc::kRetry, "the collector says {}", said.status);
    }
    co_return Result<void>();
}

}  // namespace distkv::node
