#include "core/route/shared_mailbox.h"

#include <mutex>
#include <thread>

#include "core/actor/system.h"

namespace motet {

// Gives a routee the next message when it has handled one.
class SharedMailbox::Taker final : public Attendant {
  public:
    Taker(std::shared_ptr<SharedMailbox> mailbox, Cell &routee)
        : mailbox_(std::move(mailbox)), place_(std::make_shared<Place>(routee)) {
        mailbox_->join(place_);
    }
    ~Taker() override { mailbox_->leave(place_); }

    void begins(const Envelope &envelope) override {
        if (envelope.type() == types::pre_restart || envelope.type() == types::post_stop) {
            mailbox_->leave(place_);
        }
    }

    void ended(const Envelope &envelope, Code code) override {
        const bool given = place_->given.load(std::memory_order_relaxed) == &envelope;
        if (given) {
            place_->given.store(nullptr, std::memory_order_relaxed);
        }
        const bool well = code == Code::OK || code == Code::UNHANDLED;
        const bool begun = envelope.type() == types::pre_start || envelope.type() == types::post_restart;
        // A failed routee gets the next message when it continues: as a new instance, or at once after "resume".
        const Supervisor supervisor(place_->cell->props().supervision);
        if (well ? begun || given : given && supervisor.decide(code, FailedAt::work).directive == Directive::resume) {
            mailbox_->take_next(place_);
        }
    }

  private:
    const std::shared_ptr<SharedMailbox> mailbox_;
    const std::shared_ptr<Place> place_;
};

Ptr<const Props> SharedMailbox::for_routees(const Props &props) {
    Ptr<Props> taking = props.copy();
    taking->make_attendant = [mailbox = shared_from_this()](Cell &routee) {
        return std::make_unique<Taker>(mailbox, routee);
    };
    return taking;
}

void SharedMailbox::join(const std::shared_ptr<Place> &place) {
    std::lock_guard lock(lock_);
    places_.push_back(place);
}

void SharedMailbox::leave(const std::shared_ptr<Place> &place) {
    std::lock_guard lock(lock_);
    place->left = true;
    std::erase(places_, place);
    std::erase(free_, place);
}

void SharedMailbox::leave(const Cell &routee) {
    std::vector<std::shared_ptr<Place>> left;
    {
        std::lock_guard lock(lock_);
        for (const std::shared_ptr<Place> &place : places_) {
            if (place->cell == &routee) {
                place->left = true;
                left.push_back(place);
            }
        }
        std::erase_if(free_, [](const std::shared_ptr<Place> &place) { return place->left; });
    }
    for (const std::shared_ptr<Place> &place : left) {
        while (place->gifts.load(std::memory_order_acquire) != 0) {
            std::this_thread::yield();
        }
    }
}

Code SharedMailbox::put(Envelope *envelope, Cell &router) {
    std::shared_ptr<Place> place;
    Ptr<Cell> routee;
    Backlog::Pushed pushed;
    DeadLetters &dead_letters = router.system().dead_letters();
    if (router.system().mailboxes().crowded(*envelope)) {
        return dead_letters.take(envelope, Code::MAILBOX_FULL, router);
    }
    {
        std::lock_guard lock(lock_);
        if (!free_.empty()) {
            place = std::move(free_.back());
            free_.pop_back();
            place->gifts.fetch_add(1, std::memory_order_relaxed);
            routee = Ptr<Cell>(place->cell);  // it exists, because its instance has not left
        } else {
            pushed = queue_.push(envelope);
        }
    }
    if (place) {
        return give(envelope, place, std::move(routee));
    }
    while (Envelope *dropped = pushed.dropped.pop_front()) {
        dead_letters.take(dropped, Code::MAILBOX_FULL, router);
    }
    return pushed.code == Code::OK ? Code::OK : dead_letters.take(envelope, pushed.code, router);
}

void SharedMailbox::take_next(const std::shared_ptr<Place> &place) {
    Envelope *next = nullptr;
    {
        std::lock_guard lock(lock_);
        if (place->left) {
            return;
        }
        next = queue_.pop();
        if (!next) {
            free_.push_back(place);
            return;
        }
        place->gifts.fetch_add(1, std::memory_order_relaxed);
    }
    give(next, place, Ptr<Cell>(place->cell));
}

Code SharedMailbox::give(Envelope *envelope, const std::shared_ptr<Place> &place, Ptr<Cell> routee) {
    place->given.store(envelope, std::memory_order_relaxed);
    const Code code = routee->deliver(envelope);
    place->gifts.fetch_sub(1, std::memory_order_release);
    if (code != Code::OK) {  // its own mailbox is full of other messages, or it has stopped
        std::lock_guard lock(lock_);
        place->given.store(nullptr, std::memory_order_relaxed);
        if (!place->left) {
            free_.push_back(place);
        }
    }
    return code;
}

void SharedMailbox::close(Cell &router) {
    EnvelopeList left;
    queue_.close(left);
    while (Envelope *envelope = left.pop_front()) {
        router.system().dead_letters().take(envelope, Code::STOPPED, router);
    }
}

}  // namespace motet
