#include "commands/request.h"

#include "commands/coordination/guard.h"
#include "commands/evaluate.h"

namespace distkv::commands {

namespace {

Result<bool> is_as_watched(Workspace& keys, const model::Watched& watched, bool is_replay) {
    OpenKey& key = *TRY(keys.open(watched.key));
    if (key.changed) {  // An earlier request of the same batch has changed it.
        return MUTANT(txn_batch_ignores_watch);
    }
    const model::Version version = version_of(key.core, keys.now());
    if (is_replay && !model::is_absence(watched.version)) {
        // A field expires without a write, so the version does not show it.
        return version != model::Version() && version.hlc <= watched.version.hlc &&
               !TRY(keys.has_lost_fields_since(key, watched.version.hlc));
    }
    if (!model::is_absence(watched.version) || version != model::Version()) {
        return version == watched.version;
    }
    if (watched.version == model::Version() || MUTANT(partition_forgets_gone_keys)) {
        return true;
    }
    // The key is missing now as it was then, but it may have been created and removed in between.
    // The source remembers removals, and a key that has merely expired still has its cells.
    constexpr Hlc kBeforeItsTime{};
    const Hlc remains = version_of(key.core, kBeforeItsTime).hlc;
    return std::max(remains, keys.source().last_gone(watched.key)) <= watched.version.hlc;
}

// Decides when to end the request of a pipeline early, which bounds the size of its reply. The
// client's node sends the remaining operations as a new request.
class EarlyEnd {
public:
    explicit EarlyEnd(bool writes) : writes_(writes) {}

    // Call it after each answer. `bytes` is an upper bound on all of them.
    bool is_due(const model::Reply& reply, std::size_t bytes) {
        if (!writes_ || reply.answers.size() < kAnswersMin || bytes - excess_ <= kKeptBytesMax) {
            return bytes > kReplyBytesMax;
        }
        // The bound is four times too high for a short answer, so the true size decides.
        const std::size_t encoded = model::encode(reply).size();
        excess_ = bytes - std::min(bytes, encoded);
        return encoded > kKeptBytesMax;
    }

private:
    static constexpr std::size_t kReplyBytesMax = std::size_t{1} << 20;
    // A partition remembers a write's reply for retries only if it is short
    // (partition/machine/long_replies.h). This bound leaves room for one more short answer.
    static constexpr std::size_t kKeptBytesMax = 4096 - 256;
    // A request has at least this many answers before that bound applies. Long answers would not
    // fit anyway, and pops of large elements should still share a disk sync.
    static constexpr std::size_t kAnswersMin = 16;

    bool writes_;
    std::size_t excess_ = 0;
};

Result<void> run_all(Workspace& keys, std::span<const model::Op> ops, std::uint64_t first_seed,
                     model::Reply& reply, std::optional<EarlyEnd> end) {
    std::size_t bytes = 0;
    reply.answers.reserve(ops.size());
    for (const model::Op& op : ops) {
        if (end && &op != ops.data() && keys.source().has_worked_long()) {
            break;
        }
        keys.set_seed(first_seed++);
        Result<model::OpReply> answer = keys.run(op);
        if (!keys.source().is_complete()) {
            keys.source().note_trial(op);
            if (answer || answer.error().code != Errc::kInvalid) {
                continue;
            }
        }
        if (!answer) {
            return std::unexpected(std::move(answer).error());
        }
        // Thousands of reads may each ask for the same large value.
        bytes += model::bytes_max_of(reply.answers.emplace_back(*std::move(answer)));
        if (bytes > base::limits::kRequestBytesMax) {
            return fail(Errc::kInvalid, "the reply would exceed {} bytes; read fewer keys at once",
                        base::limits::kRequestBytesMax);
        }
        if (end && end->is_due(reply, bytes)) {
            break;
        }
    }
    return {};
}

Result<void> run_request(Workspace& keys, const model::Request& request, std::uint64_t seed,
                         model::Reply& reply) {
    if (!request.replay) {
        // Requests have consecutive seeds, and so have the operations of each. The multiplication
        // keeps operations of different requests from getting the same seed.
        constexpr std::uint64_t kOddAndLarge = 0xd1342543de82ef95;
        const bool may_end_early = request.is_pipeline && request.watched.empty();
        return run_all(keys, request.ops, seed * kOddAndLarge, reply,
                       may_end_early ? std::optional(EarlyEnd(request.writes())) : std::nullopt);
    }
    // COMMIT replays the commands at the time of their snapshot, so that they give the same
    // replies. That is safe because all their keys are watched: none has changed or expired since.
    keys.commit_time() = keys.now();
    keys.set_now(request.replay->as_of);
    Result<void> ran = run_all(keys, request.ops, request.replay->seed, reply, std::nullopt);
    keys.set_now(std::exchange(keys.commit_time(), {}));
    return ran;
}

}  // namespace

Result<void> evaluate(Workspace& keys, const model::Request& request, std::uint64_t seed,
                      model::Reply& reply) {
    for (const model::Watched& watched : request.watched) {
        if (!TRY(is_as_watched(keys, watched, request.replay.has_value()))) {
            // A repeat under an idempotency key must get its stored answer, although its first run
            // has changed the watched key. That does not apply to COMMIT, whose client already has
            // replies that depend on the watched keys.
            if (!request.replay && TRY(has_used_key(keys, request.ops))) {
                break;
            }
            reply.watched_changed = true;
            return {};
        }
    }
    keys.previous_message() = request.previous_message;
    Result<void> ran = run_request(keys, request, seed, reply);
    reply.has_published = request.previous_message && !keys.previous_message();
    return ran;
}

Result<void> evaluate(Workspace& keys, std::span<const model::Op> ops, std::uint64_t first_seed,
                      model::Reply& reply) {
    return run_all(keys, ops, first_seed, reply, std::nullopt);
}

}  // namespace distkv::commands
