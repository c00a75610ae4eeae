#include "core/local/actor/lifecycle/family.h"

#include <mutex>

#include "core/local/actor/cell.h"

namespace motet {

static constexpr size_t kLeastBuckets = 4;
static constexpr size_t kKeptBuckets = 64;  // of a family that has become empty

Family::~Family() {
    for (const Ptr<Cell> &child : all()) {  // the system could not wait for their end
        child->tree().sibling_ = nullptr;
        child->release();
    }
}

constinit Family Family::empty_open_(false);
constinit Family Family::empty_closed_(true);

void Family::resize(size_t size) {
    auto buckets = std::make_unique<Cell *[]>(size);
    for (size_t i = 0; i < size_; ++i) {
        for (Cell *cell = buckets_[i]; cell;) {
            Cell *next = cell->tree().sibling_;
            Cell *&chain = buckets[cell->tree().name().hash() & (size - 1)];
            cell->tree().sibling_ = std::exchange(chain, cell);
            cell = next;
        }
    }
    buckets_ = std::move(buckets);
    size_ = size;
}

Cell *Family::lookup(const ActorName &name, uint64_t hash) const {
    Cell *cell = size_ == 0 ? nullptr : *chain(hash);
    while (cell && !(cell->tree().name() == name)) {
        cell = cell->tree().sibling_;
    }
    return cell;
}

Status Family::add(Cell &child) {
    const uint64_t hash = child.tree().name().hash();
    std::lock_guard lock(lock_);
    if (closed_) {
        return Status(Code::STOPPED,
                      "actor \"" + child.name() + "\" was not created: its parent is stopping or restarting");
    }
    if (lookup(child.tree().name(), hash)) {
        return Status(Code::ALREADY_EXISTS, "actor name \"" + child.name() + "\": a sibling with this name exists");
    }
    const size_t count = count_.load(std::memory_order_relaxed);
    if (count == size_) {
        resize(size_ == 0 ? kLeastBuckets : 2 * size_);
    }
    child.retain();
    child.tree().sibling_ = std::exchange(*chain(hash), &child);
    last_count_ += child.props().stops_last ? 1 : 0;
    count_.store(count + 1, std::memory_order_release);
    return {};
}

Ptr<Cell> Family::remove(Cell &child, bool &awaited) {
    const uint64_t hash = child.tree().name().hash();
    std::lock_guard lock(lock_);
    Cell **link = size_ == 0 ? nullptr : chain(hash);
    while (link && *link && *link != &child) {
        link = &(*link)->tree().sibling_;
    }
    if (!link || !*link) {
        return nullptr;
    }
    *link = std::exchange(child.tree().sibling_, nullptr);
    if (restarts_) {
        restarts_->erase(&child);
    }
    const size_t left = count_.load(std::memory_order_relaxed) - 1;
    count_.store(left, std::memory_order_release);
    if (left == 0 && size_ > kKeptBuckets) {
        buckets_.reset();
        size_ = 0;
    }
    const bool stops_last = last_count_ > 0 && child.props().stops_last;
    last_count_ -= stops_last ? 1 : 0;
    awaited = closed_ && left == (stops_last ? 0 : last_count_);
    return Ptr<Cell>::adopt(&child);
}

Ptr<Cell> Family::find(std::string_view name) const {
    ActorName wanted = ActorName::of(name);
    std::lock_guard lock(lock_);
    return Ptr<Cell>(lookup(wanted, wanted.hash()));
}

bool Family::contains(const Cell &child) const {
    std::lock_guard lock(lock_);
    return lookup(child.tree().name(), child.tree().name().hash()) == &child;
}

std::vector<Ptr<Cell>> Family::all() const {
    if (empty()) {
        return {};
    }
    std::lock_guard lock(lock_);
    return list(true);
}

std::vector<Ptr<Cell>> Family::first_to_stop() const {
    std::lock_guard lock(lock_);
    return list(last_count_ == 0);
}

std::vector<Ptr<Cell>> Family::take_last_to_stop() {
    std::lock_guard lock(lock_);
    if (!closed_ || last_are_taken_ || count_.load(std::memory_order_relaxed) != last_count_) {
        return {};
    }
    std::vector<Ptr<Cell>> last = list(true);
    last_are_taken_ = true;
    return last;
}

// A child keeps its props while it is in the family.
std::vector<Ptr<Cell>> Family::list(bool with_last) const {
    std::vector<Ptr<Cell>> result;
    result.reserve(count_.load(std::memory_order_relaxed));
    for (size_t i = 0; i < size_; ++i) {
        for (Cell *cell = buckets_[i]; cell; cell = cell->tree().sibling_) {
            if (with_last || !cell->props().stops_last) {
                result.emplace_back(cell);
            }
        }
    }
    return result;
}

ActorName Family::next_name() {
    std::lock_guard lock(lock_);
    return ActorName::generated(generated_++);
}

// Returns nullptr if the child has ended meanwhile.
Family::Restarts *Family::restarts_of(const Cell &child) {
    if (lookup(child.tree().name(), child.tree().name().hash()) != &child) {
        return nullptr;
    }
    if (!restarts_) {
        restarts_ = std::make_unique<std::unordered_map<const Cell *, Restarts>>();
    }
    return &(*restarts_)[&child];
}

bool Family::count_restart(const Cell &child, const Supervisor &supervisor, Nanos now) {
    std::lock_guard lock(lock_);
    Restarts *restarts = restarts_of(child);
    return !restarts || supervisor.count_restart(restarts->history, now);
}

uint64_t Family::order_restart(const Cell &child) {
    std::lock_guard lock(lock_);
    Restarts *restarts = restarts_of(child);
    return restarts ? ++restarts->last_order : 0;
}

uint64_t Family::last_order(const Cell &child) const {
    std::lock_guard lock(lock_);
    return restarts_ && restarts_->contains(&child) ? restarts_->at(&child).last_order : 0;
}

bool Family::is_closed() const {
    std::lock_guard lock(lock_);
    return closed_;
}

void Family::close(bool closed) {
    std::lock_guard lock(lock_);
    closed_ = closed;
    last_are_taken_ = last_are_taken_ && closed;
}

}  // namespace motet
