#include "core/local/actor/selection.h"

#include <algorithm>
#include <mutex>
#include <unordered_set>

#include "core/local/actor/cell.h"
#include "core/local/actor/flow/admission.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"

namespace motet {

// Returns whether an element is a pattern or "..".
static bool is_step(const std::string &element) { return element == ".." || is_pattern(element); }

Selection::Selection(System &system, std::vector<std::string> elements, uint64_t incarnation)
    : system_(&system), elements_(std::move(elements)), incarnation_(incarnation),
      hop_(std::any_of(elements_.begin(), elements_.end(), is_step) ? make_counted<Hop>(path()) : Ptr<Hop>()) {}

Selection::~Selection() = default;

const Selection *Selection::of_exact_path(const ActorRef *ref) {
    const auto *selection = ref && typeid(*ref) == typeid(Selection) ? static_cast<const Selection *>(ref) : nullptr;
    return selection && !selection->hop_ ? selection : nullptr;
}

Ref Selection::follow(Ref resolved, const ActorPath &path) {
    Cell *const actor = Cell::from(resolved.get());
    if (!actor || path.incarnation != 0) {
        return resolved;
    }
    auto selection = make_counted<Selection>(actor->system(), path.elements, 0);
    {
        const std::lock_guard lock(selection->lock_);
        selection->actor_ = Ptr<Cell>(actor);
    }
    return selection;
}

Ptr<Cell> Selection::actor_of(ActorRef &ref) {
    const Selection *selection = of_exact_path(&ref);
    Ptr<Cell> present = selection ? selection->present_actor() : Ptr<Cell>();
    return present ? present : last_actor_of(ref);
}

Ptr<Cell> Selection::last_actor_of(ActorRef &ref) {
    const Selection *selection = of_exact_path(&ref);
    return selection ? selection->last_actor() : Ptr<Cell>(Cell::from(&ref));
}

Ptr<Cell> Selection::last_actor() const {
    const std::lock_guard lock(lock_);
    return actor_;
}

// An actor closes its mailbox before it frees its name, so one that has not stopped is still the right one.
Ptr<Cell> Selection::present_actor() const {
    if (Ptr<Cell> last = last_actor(); last && !last->stopped()) {
        return last;
    }
    const std::vector<Ref> found = lookup(*system_, elements_);
    if (found.empty() || (incarnation_ != 0 && found[0]->incarnation() != incarnation_)) {
        return {};
    }
    const Ptr<Cell> present(Cell::from(found[0].get()));
    Ptr<Cell> former = present;  // freed after the lock is released
    const std::lock_guard lock(lock_);
    std::swap(actor_, former);
    return present;
}

std::vector<Ref> Selection::receivers() const {
    if (!hop_) {
        const Ptr<Cell> actor = present_actor();
        return actor ? std::vector<Ref>{actor} : std::vector<Ref>();
    }
    std::vector<Ref> found = lookup(*system_, elements_);
    std::erase_if(found, [this](const Ref &ref) { return incarnation_ != 0 && ref->incarnation() != incarnation_; });
    return found;
}

std::vector<Ref> Selection::lookup(System &system, const std::vector<std::string> &elements) {
    Ptr<Cell> root = system.guardians().root();
    std::vector<Ptr<Cell>> found;
    if (root) {
        found.push_back(std::move(root));
    }
    for (const std::string &element : elements) {
        std::vector<Ptr<Cell>> next;
        std::unordered_set<const Cell *> parents;  // siblings have the same parent, which is found once
        for (const Ptr<Cell> &cell : found) {
            if (element == "..") {
                Ptr<Cell> parent = cell->parent() ? Ptr<Cell>(cell->parent()) : cell;
                if (parents.insert(parent.get()).second) {
                    next.push_back(std::move(parent));
                }
            } else if (is_pattern(element)) {
                for (Ptr<Cell> &child : cell->children().all()) {
                    if (matches(element, child->name())) {
                        next.push_back(std::move(child));
                    }
                }
            } else if (Ptr<Cell> child = cell->children().find(element)) {
                next.push_back(std::move(child));
            }
        }
        found = std::move(next);
    }
    return {found.begin(), found.end()};
}

Code Selection::deliver(Envelope *envelope) {
    if (!hop_) {
        const Ptr<Cell> actor = present_actor();
        return actor ? actor->deliver(envelope) : system_->dead_letters().take(envelope, Code::STOPPED, *this);
    }
    const std::vector<Ref> receivers = this->receivers();
    if (receivers.empty()) {
        return system_->dead_letters().take(envelope, Code::STOPPED, *this);
    }
    if (const Code refusal = admit_tell(*this, envelope); refusal != Code::OK) {
        return refusal;
    }
    envelope->pass(hop_);
    Code code = Code::OK;
    for (size_t i = 0; i + 1 < receivers.size(); ++i) {
        if (Envelope *copy = envelope->copy()) {
            copy->accepted = envelope->accepted;
            receivers[i]->deliver(copy);
        } else {
            code = Code::NO_MEMORY;
        }
    }
    Code last = receivers.back()->deliver(envelope);
    return last == Code::OK ? code : last;
}

Code Selection::check_room(Room &room) {
    const std::vector<Ref> all = receivers();
    return all.empty() ? Code::STOPPED
           : !hop_     ? all[0]->check_room(room)
                       : check_all(room, all.size(), [&](size_t index) -> ActorRef     &{ return *all[index]; });
}

void Selection::deliver_system(SystemMessage *message) {
    const std::vector<Ref> receivers = this->receivers();
    if (receivers.size() == 1) {
        receivers[0]->deliver_system(message);
        return;
    }
    if (message->kind == SystemKind::watch) {
        message->subject->deliver_system(SystemMessage::certain(
            {.kind = SystemKind::terminated, .subject = hold(this), .existence_confirmed = false}));
    }
    delete message;
}

std::string Selection::path() const {
    std::string path = system_->address().text();
    for (const std::string &element : elements_) {
        path += "/" + element;
    }
    return elements_.empty() ? path + "/" : path;
}

}  // namespace motet
