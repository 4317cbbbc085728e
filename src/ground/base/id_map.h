// A std::map by id that finds most entries in one step.
//
// A request looks its group up a dozen times, and each level of a tree costs a cache miss. Ids are
// given out in a row, so their low bits index a small table. Ids that collide use the tree.
#pragma once

#include "base/prelude.h"

namespace distkv::base {

template <class Key, class Value>
class IdMap {
public:
    using Tree = std::map<Key, Value>;

    IdMap() = default;
    IdMap(const IdMap&) = delete;
    IdMap& operator=(const IdMap&) = delete;

    // Returns null if there is no such entry. An entry never moves.
    [[nodiscard]] const Value* find(Key key) const { return find_in(*this, key); }
    [[nodiscard]] Value* find(Key key) { return find_in(*this, key); }
    [[nodiscard]] bool contains(Key key) const { return find(key) != nullptr; }

    Value& operator[](Key key) {
        Shortcut& shortcut = shortcuts_[key.value % kShortcuts];
        if (shortcut.value == nullptr || shortcut.key != key) {
            shortcut = {key, &tree_[key]};
        }
        return *shortcut.value;
    }

    // Returns whether there was such an entry.
    bool erase(Key key) {
        if (Shortcut& shortcut = shortcuts_[key.value % kShortcuts]; shortcut.key == key) {
            shortcut = {};
        }
        return !tree_.extract(key).empty();
    }
    void clear() {
        shortcuts_ = {};
        tree_.clear();
    }

    [[nodiscard]] std::size_t size() const { return tree_.size(); }
    [[nodiscard]] bool empty() const { return tree_.empty(); }
    [[nodiscard]] Tree::const_iterator begin() const { return tree_.begin(); }
    [[nodiscard]] Tree::const_iterator end() const { return tree_.end(); }

private:
    static constexpr std::size_t kShortcuts = 512;
    struct Shortcut {
        Key key;
        Value* value = nullptr;
    };

    static auto find_in(auto& self, Key key) -> decltype(&self.tree_.at(key)) {
        const Shortcut& shortcut = self.shortcuts_[key.value % kShortcuts];
        if (shortcut.value != nullptr && shortcut.key == key) {
            return shortcut.value;
        }
        const auto found = self.tree_.find(key);
        return found == self.tree_.end() ? nullptr : &found->second;
    }

    std::array<Shortcut, kShortcuts> shortcuts_{};
    Tree tree_;
};

}  // namespace distkv::base
