#include "core/features/ticket/ticket_table.h"

namespace motet {

namespace {

constexpr size_t kTicketEntrySize = 160;  // in the containers of the table

size_t bytes_of_open(const Span &span) {
    size_t size = kTicketEntrySize + sizeof(Span) + span.name.size();
    for (const auto &[key, value] : span.attributes) {
        const auto *text = std::get_if<std::string>(&value);
        size += sizeof(Attribute) + key.size() + (text ? text->size() : 0);
    }
    return size;
}

}  // namespace

Status TicketTable::open(uint64_t key, std::unique_ptr<Span> &span, Nanos now) {
    const size_t size = bytes_of_open(*span);
    if (open_bytes_ + size > max_bytes_) {
        return Status(Code::QUEUE_FULL, "the span was not handed off: " + std::to_string(open_.size()) +
                                            " unfinished spans take " + std::to_string(open_bytes_) +
                                            " bytes, and trace.ticket-memory is " + std::to_string(max_bytes_));
    }
    make_space(size);
    open_[key] = {std::move(span), now + timeout_};
    open_deadlines_.insert({now + timeout_, key});
    open_bytes_ += size;
    return {};
}

const Span *TicketTable::find_open(uint64_t key) const {
    const auto found = open_.find(key);
    return found == open_.end() ? nullptr : found->second.span.get();
}

std::unique_ptr<Span> TicketTable::close(uint64_t key, uint64_t finish, std::string refusal, Nanos now) {
    return close(key, Closed{finish, std::move(refusal)}, now);
}

std::unique_ptr<Span> TicketTable::close(uint64_t key, Closed closed, Nanos now) {
    const size_t size = kTicketEntrySize + closed.refusal.size();
    std::map<uint64_t, Closed> entry{{key, std::move(closed)}};
    make_space(size);
    closed_deadlines_.emplace_back(now + timeout_, key);
    closed_.merge(entry);
    closed_bytes_ += size;
    auto was_open = open_.extract(key);
    if (!was_open) {
        return nullptr;
    }
    open_deadlines_.erase({was_open.mapped().deadline, key});
    open_bytes_ -= bytes_of_open(*was_open.mapped().span);
    return std::move(was_open.mapped().span);
}

Status TicketTable::outcome(uint64_t key, uint64_t finish) const {
    const auto found = closed_.find(key);
    if (found == closed_.end()) {
        return Status(Code::NOT_FOUND, "the node that started the span does not know this ticket: the span has ended "
                                       "long ago, or the ticket was changed");
    }
    return found->second.finish == finish ? Status() : Status(Code::INVALID_STATE, found->second.refusal);
}

std::vector<std::unique_ptr<Span>> TicketTable::expire(Nanos now) {
    while (!closed_deadlines_.empty() && closed_deadlines_.front().first <= now) {
        forget_oldest();
    }
    std::vector<std::unique_ptr<Span>> expired;
    while (!open_deadlines_.empty() && open_deadlines_.begin()->first <= now) {
        expired.push_back(close(open_deadlines_.begin()->second,
                                Closed{std::nullopt, "the span has already ended: it was not finished within " +
                                                         std::to_string(timeout_ / kMillisecond) +
                                                         " ms, the trace.ticket-timeout of its node"},
                                now));
    }
    return expired;
}

Nanos TicketTable::deadline() const {
    return std::min(open_deadlines_.empty() ? INT64_MAX : open_deadlines_.begin()->first,
                    closed_deadlines_.empty() ? INT64_MAX : closed_deadlines_.front().first);
}

void TicketTable::make_space(size_t size) {
    while (!closed_deadlines_.empty() && open_bytes_ + closed_bytes_ + size > max_bytes_) {
        forget_oldest();
    }
}

void TicketTable::forget_oldest() {
    const auto oldest = closed_.extract(closed_deadlines_.front().second);
    closed_bytes_ -= kTicketEntrySize + oldest.mapped().refusal.size();
    closed_deadlines_.pop_front();
}

}  // namespace motet
