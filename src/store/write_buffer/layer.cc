#include "write_buffer/layer.h"

namespace distkv::write_buffer {

using storage::Cursor;
using storage::Lookup;
using storage::Presence;
using Kind = storage::Batch::Kind;

namespace {

class Merged : public Cursor {
public:
    Merged(Layer layer, std::unique_ptr<Cursor> below, storage::Range range)
        : layer_(std::move(layer)), below_(std::move(below)), range_(std::move(range)) {}

    Result<SeekResult> seek(ByteView key) override {
        const ByteView from = std::max(key, ByteView(range_.from));
        // If the cursor below is there already, a seek would pass the same removed rows again.
        const bool is_there = shows_own_ && own_->key < from &&
                              (below_is_ == SeekResult::kEnd || from <= below_->key());
        shows_own_ = false;
        name_ = layer_.buffer->names().lower_bound(from);
        find_own();
        below_is_ = is_there ? below_is_ : TRY(below_->seek(from));
        return settle();
    }
    Result<SeekResult> next() override {
        if (shows_own_) {
            TRY(pass_own());
        } else {
            CHECK(below_is_ == SeekResult::kAtKey);
            below_is_ = TRY(below_->next());
        }
        return settle();
    }
    [[nodiscard]] ByteView key() const override { return shows_own_ ? own_->key : below_->key(); }
    [[nodiscard]] ByteView value() const override {
        return shows_own_ ? own_->value : below_->value();
    }

private:
    [[nodiscard]] bool is_beyond(ByteView key) const {
        return !range_.until.empty() && key >= range_.until;
    }

    // Moves name_ on to the first name that the layer says something about.
    void find_own() {
        own_.reset();
        for (; name_ != layer_.buffer->names().end() && !is_beyond(name_->first); ++name_) {
            if (const Buffer::Change* const change = layer_.buffer->newest(name_, layer_.count)) {
                own_ = *change;
                return;
            }
        }
    }

    // Passes what the own change replaces too.
    Result<void> pass_own() {
        shows_own_ = false;
        if (below_is_ == SeekResult::kAtKey && below_->key() == own_->key) {
            below_is_ = TRY(below_->next());
        }
        ++name_;
        find_own();
        return {};
    }

    // Passes what is removed, and picks the side whose key comes first.
    Result<SeekResult> settle() {
        while (below_is_ != SeekResult::kWouldBlock) {
            shows_own_ = own_ && (below_is_ == SeekResult::kEnd || own_->key <= below_->key());
            if (shows_own_ && own_->kind == Kind::kPut) {
                return SeekResult::kAtKey;
            }
            if (shows_own_) {
                TRY(pass_own());
                continue;
            }
            const auto until = below_is_ == SeekResult::kAtKey
                                   ? layer_.buffer->removed_until(below_->key(), layer_.count)
                                   : std::nullopt;
            if (!until) {
                break;
            }
            below_is_ = is_beyond(*until) ? SeekResult::kEnd : TRY(below_->seek(*until));
        }
        shows_own_ = false;
        return below_is_;
    }

    Layer layer_;
    std::unique_ptr<Cursor> below_;
    storage::Range range_;
    SeekResult below_is_ = SeekResult::kEnd;
    Buffer::Names::const_iterator name_;
    std::optional<Buffer::Change> own_;  // Of name_. Nothing: the layer has no more in the range.
    bool shows_own_ = false;
};

}  // namespace

std::optional<Lookup> Layer::get(ByteView key) const {
    if (!buffer->touches(key, Bytes(key) + '\0')) {
        return std::nullopt;
    }
    const auto name = buffer->names().find(key);
    const auto* const change =
        name == buffer->names().end() ? nullptr : buffer->newest(name, count);
    if (change != nullptr && change->kind == Kind::kPut) {
        return Lookup{Presence::kFound, Bytes(change->value)};
    }
    const bool is_removed = change != nullptr || buffer->removed_until(key, count);
    return is_removed ? std::optional(Lookup{}) : std::nullopt;
}

std::unique_ptr<Cursor> Layer::over(std::unique_ptr<Cursor> below, storage::Range range) const {
    return std::make_unique<Merged>(*this, std::move(below), std::move(range));
}

}  // namespace distkv::write_buffer
