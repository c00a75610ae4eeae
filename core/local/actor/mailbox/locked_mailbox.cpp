#include "core/local/actor/mailbox/locked_mailbox.h"

#include <mutex>
#include <utility>

#include "core/local/message/type_table.h"

namespace motet {

LockedMailbox::LockedMailbox(MailboxSettings settings) : settings_(std::move(settings)) {
    levels_[0];
    for (const auto &[type, level] : settings_.priorities) {
        levels_[level];
    }
}

LockedMailbox::~LockedMailbox() {
    EnvelopeList left;
    close(left);
    while (Envelope *envelope = left.pop_front()) {
        envelope->destroy();
    }
}

static int64_t bytes_of(const Envelope &envelope) { return static_cast<int64_t>(envelope.payload().size()); }

EnvelopeList &LockedMailbox::level_of(const Envelope &envelope) {
    auto found = settings_.priorities.find(is_poison(envelope.type()) ? types::poison_pill : envelope.type());
    if (found != settings_.priorities.end()) {
        return levels_.find(found->second)->second;
    }
    // Terminated comes after all messages of its subject, and a mark after all others, whatever their priority.
    const bool comes_last = envelope.type() == types::terminated || envelope.type() == types::catch_up_mark;
    return comes_last ? levels_.rbegin()->second : levels_.find(0)->second;
}

bool LockedMailbox::is_writable(size_t size) const {
    const std::lock_guard lock(lock_);
    return settings_.overflow == Overflow::drop_oldest || fits(size);
}

bool LockedMailbox::has_bytes_for(size_t size) const {
    return bytes_ < settings_.size || passes_heavy_messages(size, waiting_, settings_.size);
}

bool LockedMailbox::fits(size_t size) const {
    const bool full = settings_.capacity > 0 && waiting_ >= settings_.capacity;
    return !full && has_bytes_for(size);
}

LockedMailbox::Pushed LockedMailbox::push(Envelope *envelope, bool beyond_limit) {
    std::lock_guard lock(lock_);
    Pushed result;
    if (closed_) {
        result.code = Code::STOPPED;
        return result;
    }
    const size_t size = envelope->payload().size();
    for (bool full = !fits(size); full; full = !has_bytes_for(size)) {
        if (settings_.overflow != Overflow::drop_oldest) {
            if (beyond_limit) {
                break;
            }
            result.code = Code::MAILBOX_FULL;
            return result;
        }
        Envelope *oldest = pop_from(false);
        if (is_owed(oldest->type())) {
            put(oldest);  // it must not be dropped
            break;
        }
        result.dropped.push_back(oldest);
    }
    put(envelope);
    if (settings_.high_watermark > 0 && waiting_ >= settings_.high_watermark) {
        result.high_watermark = !std::exchange(is_high_, true);
    }
    return result;
}

void LockedMailbox::append(Envelope *envelope) {
    std::lock_guard lock(lock_);
    if (closed_) {
        envelope->destroy();
        return;
    }
    put(envelope);
}

void LockedMailbox::put(Envelope *envelope) {
    level_of(*envelope).push_back(envelope);
    ++waiting_;
    bytes_ += bytes_of(*envelope);
}

// Takes the oldest message of the highest priority (first), or of the lowest.
Envelope *LockedMailbox::pop_from(bool first) {
    auto step = [this](auto begin, auto end) MOTET_REQUIRES(lock_) -> Envelope * {
        for (auto level = begin; level != end; ++level) {
            if (Envelope *envelope = level->second.pop_front()) {
                return count_taken(envelope);
            }
        }
        return nullptr;
    };
    return first ? step(levels_.begin(), levels_.end()) : step(levels_.rbegin(), levels_.rend());
}

Envelope *LockedMailbox::pop() {
    std::lock_guard lock(lock_);
    Envelope *envelope = pop_from(true);
    if (waiting_ < settings_.high_watermark / 2) {
        is_high_ = false;
    }
    return envelope;
}

Envelope *LockedMailbox::count_taken(Envelope *envelope) {
    if (envelope) {
        --waiting_;
        bytes_ -= bytes_of(*envelope);
    }
    return envelope;
}

EnvelopeList LockedMailbox::pop_if(const std::function<bool(const Envelope &)> &is_wanted) {
    EnvelopeList found;
    EnvelopeList taken;
    const std::lock_guard lock(lock_);
    for (auto &[priority, level] : levels_) {
        level.move_if(is_wanted, found);
    }
    while (Envelope *each = found.pop_front()) {
        taken.push_back(count_taken(each));
    }
    return taken;
}

void LockedMailbox::close(EnvelopeList &left) {
    std::lock_guard lock(lock_);
    closed_ = true;
    while (Envelope *envelope = pop_from(true)) {
        left.push_back(envelope);
    }
}

int64_t LockedMailbox::bytes() const {
    std::lock_guard lock(lock_);
    return bytes_;
}

int64_t LockedMailbox::waiting() const {
    std::lock_guard lock(lock_);
    return waiting_;
}

}  // namespace motet
