#include "node/explain/recorder.h"

#include "node/settings/settings.h"

namespace distkv::node {

using admin::Kept;

TraceOptions trace_options(const Settings& settings) {
    return {.per_second = settings.trace_per_second,
            .slow = std::chrono::milliseconds(settings.trace_slow_ms),
            .otlp = settings.trace_otlp};
}

std::string hex_of(const service::TraceId& id) {
    return fmt::format("{:016x}{:016x}", id[0], id[1]);
}

void fields(auto& f, base::Like<KeptRequest> auto& request) {
    constexpr std::size_t kErrorBytesMax = 256;
    constexpr std::size_t kExplanationBytesMax = std::size_t{1} << 16;
    f(request.id, request.node, request.began, request.span.from_us, request.span.until_us);
    f.choice(request.why, Kept::kSampled, "reason");
    f.choice(request.cache, service::ClientCache::kTracked, "cache");
    f.maybe(request.error, "error", base::BytesUpTo{kErrorBytesMax});
    f.nested(request.how, kExplanationBytesMax, model::decode_explanation);
}

void fields(auto& f, base::Like<std::vector<KeptRequest>> auto& requests) {
    f.version(1);
    f.list(requests, admin::ListRequests::kLimitMax, "request");
}

Bytes encode(const std::vector<KeptRequest>& requests) {
    return base::to_bytes(requests);
}

Result<std::vector<KeptRequest>> decode_kept_requests(ByteView bytes) {
    return base::from_bytes<std::vector<KeptRequest>>(bytes);
}

std::optional<KeptRequest> Recorder::finish(service::Recording recording) {
    const MonoTime now = world_.mono_now();
    const Duration took = now - recording.began;
    const bool is_slow = took >= options_.slow && options_.per_second > 0;
    const bool is_sampled =
        !recording.is_asked_for && !is_slow &&
        ((recording.parent && recording.parent->is_sampled) || std::exchange(wants_sample_, false));
    if (!recording.is_asked_for && !is_slow && !is_sampled) {
        return std::nullopt;
    }
    KeptRequest request{.id = {world_.rng().next(), world_.rng().next()},
                        .why = is_slow      ? Kept::kSlow
                               : is_sampled ? Kept::kSampled
                                            : Kept::kAsked,
                        .node = world_.node(),
                        .began = Hlc::at(world_.wall_now() - took),
                        .span = model::Span::of(recording.began, now),
                        .how = std::move(recording.how),
                        .error = std::move(recording.error),
                        .cache = recording.cache,
                        .parent = recording.parent};
    if (!request.how.subject.command.empty()) {
        keep(request);
    }
    return recording.is_asked_for ? std::optional(std::move(request)) : std::nullopt;
}

void Recorder::keep(KeptRequest request) {
    for (model::Step& step : request.how.steps) {
        if (step.error) {
            step.error->detail = {};
        }
    }
    if (request.error) {
        request.error = "the client got an error";
    }
    if (!options_.otlp.empty()) {
        if (unsent_.size() < kUnsentMax) {
            unsent_.push_back(request);
        } else {
            ++counts_.unsent_dropped;
        }
    }
    const auto why = std::to_underlying(request.why);
    ++counts_.kept.at(why);
    std::deque<KeptRequest>& kept = kept_.at(why);
    if (kept.size() == kKeptMax) {
        kept.pop_front();
    }
    kept.push_back(std::move(request));
}

std::vector<KeptRequest> Recorder::find(const admin::ListRequests& wanted) const {
    std::vector<KeptRequest> found;
    for (const std::deque<KeptRequest>& kept : kept_) {
        for (const KeptRequest& request : kept) {
            if (wanted.kept.value_or(request.why) == request.why &&
                (!wanted.id || hex_of(request.id).starts_with(*wanted.id))) {
                found.push_back(request);
            }
        }
    }
    keep_newest(found, wanted.limit);
    return found;
}

std::vector<KeptRequest> Recorder::take_unsent(std::size_t most) {
    std::vector<KeptRequest> taken;
    for (; taken.size() < most && !unsent_.empty(); unsent_.pop_front()) {
        taken.push_back(std::move(unsent_.front()));
    }
    return taken;
}

void keep_newest(std::vector<KeptRequest>& requests, std::uint64_t limit) {
    std::ranges::sort(requests, std::greater(),
                      [](const KeptRequest& one) { return std::pair(one.began, one.id); });
    requests.resize(std::min(requests.size(), limit));
}

}  // namespace distkv::node
