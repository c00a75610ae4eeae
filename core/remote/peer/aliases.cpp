#include "core/remote/peer/aliases.h"

#include <vector>

namespace motet {

// NOLINTNEXTLINE(performance-unnecessary-value-param): it does not see that try_emplace() moves the cell
void Aliases::add(const ActorRef &other, Ptr<Cell> cell) {
    std::string path = other.full_path();
    sweep_if_due();
    const std::lock_guard lock(mutex_);
    cells_.try_emplace(std::move(path), std::move(cell));
    is_empty_.store(false);
}

void Aliases::note_end() { sweep_if_due(); }

// The number of changes between two sweeps grows with the table, so each change takes constant time on average.
void Aliases::sweep_if_due() {
    std::vector<Ptr<Cell>> unused;  // freed after the lock is released
    const std::lock_guard lock(mutex_);
    if (++changes_ < cells_.size() / 2) {
        return;
    }
    changes_ = 0;
    for (auto entry = cells_.begin(); entry != cells_.end();) {
        if (entry->second->references() == 1) {
            unused.push_back(std::move(entry->second));
            entry = cells_.erase(entry);
        } else {
            ++entry;
        }
    }
    is_empty_.store(cells_.empty());
}

Ref Aliases::replace(Ref ref) const {
    if (is_empty_.load() || !ref || ref->incarnation() == 0 || ref->is_ask() || Cell::from(ref.get())) {
        return ref;
    }
    const std::string path = ref->path();
    Ref cell = find(path);
    cell = cell ? std::move(cell) : find(with_incarnation(path, ref->incarnation()));
    return cell ? cell : ref;
}

Ref Aliases::find(const std::string &path) const {
    const std::lock_guard lock(mutex_);
    const auto found = cells_.find(path);
    return found == cells_.end() ? Ref() : Ref(found->second);
}

void Aliases::clear() {
    Table left;  // freed after the lock is released
    const std::lock_guard lock(mutex_);
    left.swap(cells_);
    is_empty_.store(true);
}

}  // namespace motet
