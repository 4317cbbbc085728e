// Operations on many partitions, as a pipeline has them: one request for each partition.
//
// Where this node leads, the first attempt at a write runs inline, without a task of its own.
// Otherwise a pipeline of sixteen writes would keep a hundred coroutine frames until the disk has
// synced. Everything else, and every retry, takes the path of a single request.
#include <algorithm>
#include <utility>

#include "coordinator/coordinator.h"
#include "coordinator/number.h"
#include "model/slot.h"
#include "world/deadline.h"
#include "world/scope.h"

namespace distkv::coordinator {

using base::Errc;
using base::Result;
using model::Done;
using model::Op;
using model::Reply;
using model::Request;
using world::Task;

class Coordinator::Each {
public:
    Each(Coordinator& owner, model::Context context, std::span<const Op> ops)
        : owner_(owner),
          world_(owner.parts_.world),
          context_(std::move(context)),
          ops_(ops),
          done_(ops.size()),
          tasks_(world_.scheduler()) {}

    Task<std::vector<Result<Done>>> run() {
        split();
        for (Part& part : parts_) {
            begin(part);
        }
        const time::MonoTime began = world_.mono_now();
        for (Part& part : parts_) {
            if (!part.begun) {
                continue;
            }
            const base::GroupId group = part.places[0].route.group;
            const Result<void> written = co_await world::with_deadline(
                world_.scheduler(),
                std::min(began + owner_.patience_for(group), context_.budget.deadline()),
                owner_.parts_.partitions.await_write(group, context_.write_level, *part.begun));
            if (written) {
                owner_.retries_.succeeded();
                ++owner_.counts_.local;
                settle(part, std::move(part.begun->reply));
            } else {
                tasks_.spawn("again", again(part, written.error()));
            }
        }
        co_await tasks_.join();
        co_return std::move(done_);
    }

private:
    struct Place {
        Route route;
        model::SlotId slot;
        std::size_t op = 0;
    };
    struct Part {
        std::span<const Place> places;
        model::ProposalId id;
        std::optional<partition::Partitions::Begun> begun;
    };

    void split() {
        places_.reserve(ops_.size());
        for (std::size_t i = 0; i < ops_.size(); ++i) {
            const model::SlotId slot = model::slot_of(ops_[i].key);
            if (const Result<Route> where = owner_.route(context_.keyspace, slot)) {
                places_.push_back({*where, slot, i});
            } else {
                done_[i] = std::unexpected(where.error());
            }
        }
        std::ranges::sort(places_, {},
                          [](const Place& one) { return std::pair(one.route.group, one.op); });
        parts_.reserve(places_.size());
        for (auto from = places_.begin(); from != places_.end();) {
            const auto until = std::find_if(from, places_.end(), [&](const Place& one) {
                return one.route.group != from->route.group;
            });
            parts_.push_back({.places = {from, until}});
            from = until;
        }
    }

    // Assigns in place, so that a reused request allocates nothing.
    void fill(const Part& part, Request& request) const {
        request.context = context_;
        request.policy_version = part.places[0].route.policy_version;
        request.ops.resize(part.places.size());
        for (std::size_t i = 0; i < part.places.size(); ++i) {
            request.ops[i] = ops_[part.places[i].op];
        }
        if (request.writes()) {
            request.context.level = model::Level::kSession;  // As in execute_named().
        }
        request.id = part.id;
        request.needs_from = part.id.sequence == 0 ? 0 : first_->lowest();
    }

    [[nodiscard]] bool writes_here(const Part& part) const {
        const shard::GroupView* const group = owner_.parts_.host.find(part.places[0].route.group);
        return group != nullptr && group->leads && owner_.has_level_2() &&
               context_.explanation == nullptr && context_.certificate == nullptr &&
               std::ranges::any_of(part.places, [this](const Place& one) {
                   return model::writes(ops_[one.op].action);
               });
    }

    // Returns nullopt if nothing has happened, and the part must take the path of a single request.
    std::optional<Result<partition::Partitions::Begun>> try_here(Part& part) {
        if (!writes_here(part) || context_.budget.spent(world_.mono_now())) {
            return std::nullopt;
        }
        const Result<time::Hlc> stamp = owner_.parts_.clock.stamp_now();
        if (!stamp) {
            return std::nullopt;
        }
        if (!first_) {
            first_.emplace(owner_.outstanding_, stamp->word);
        }
        part.id = owner_.id_of(*stamp);
        Request& request = owner_.asked_now_;
        fill(part, request);
        if (const Result<void> valid = model::check(request); !valid) {
            return std::unexpected(valid.error());
        }
        return owner_.parts_.partitions.begin_write(part.places[0].route.group, request);
    }

    void begin(Part& part) {
        auto begun = try_here(part);
        if (begun && *begun) {
            ++owner_.counts_.requests;
            part.begun = **std::move(begun);
        } else if (begun &&
                   (begun->error().code == Errc::kInvalid || begun->error().code == Errc::kFull)) {
            ++owner_.counts_.requests;
            settle(part, std::unexpected(begun->error()));
        } else {
            part.id = {};
            tasks_.spawn("part", ask(part));
        }
    }

    Task<void> ask(const Part& part) {
        Request request;
        fill(part, request);
        settle(part, co_await owner_.execute_there(part.places[0].slot, std::move(request)));
    }

    // Retries a write under the same id, so it takes effect once.
    Task<void> again(const Part& part, base::Error first) {
        ++owner_.counts_.retries;
        Request request;
        fill(part, request);
        request.is_repeated = first.code != Errc::kRetry;
        settle(part, co_await owner_.execute_once(std::move(request)));
    }

    void settle(const Part& part, Result<Reply> reply) {
        for (std::size_t i = 0; i < part.places.size(); ++i) {
            if (reply) {
                done_[part.places[i].op] =
                    Done{std::move(reply->answers.at(i)), reply->at, reply->age_us};
            } else {
                done_[part.places[i].op] = std::unexpected(reply.error());
            }
        }
    }

    Coordinator& owner_;
    world::World& world_;
    model::Context context_;
    std::span<const Op> ops_;
    std::vector<Result<Done>> done_;
    std::vector<Place> places_;  // Sorted by partition, then by the order of the operations.
    std::vector<Part> parts_;
    std::optional<Number> first_;  // The first write's number; it keeps all later answers, too.
    world::Scope tasks_;           // Declared last, so its tasks end before the members they use.
};

Task<std::vector<Result<Done>>> Coordinator::execute_each(model::Context context,
                                                          std::span<const Op> ops) {
    Each each(*this, std::move(context), ops);
    co_return co_await each.run();
}

}  // namespace distkv::coordinator
