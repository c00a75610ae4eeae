// The part of Ask that reads a stream.
#include <algorithm>

#include "core/local/actor/ask/ask.h"
#include "core/local/message/signals.h"

namespace motet {

// An item that comes after the reader has left is not a lost message.
Code Ask::deliver_item(Envelope *item) {
    const Nanos now = system_->clock().mono();
    std::unique_lock lock(mutex_);
    const bool is_open = reader_ != nullptr;
    const bool is_mixed = is_open && !reader_->window.is_producer(item->sender() ? item->sender()->incarnation() : 0);
    if (is_open && !is_mixed &&
        patiently([&]() MOTET_REQUIRES(mutex_) { return reader_->window.receive(item->payload().size()); })) {
        reader_->active_at = now;
        const auto on_item = reader_->on_item;
        lock.unlock();
        (*on_item)(item);
        return Code::OK;
    }
    lock.unlock();
    item->destroy();
    if (is_open) {
        close(Code::CANCELED, patiently([&] {
                  return Status(Code::MALFORMED,
                                "stream from " + target_->path() + ": " +
                                    (is_mixed ? "items of two producers" : "more items than the reader has allowed") +
                                    "; only one actor may send them");
              }),
              nullptr);
    }
    return status();
}

// Takes the end of the stream, or an ordinary reply as its last item.
Code Ask::end_stream(Envelope *envelope) {
    if (ended()) {
        return system_->dead_letters().take(envelope, Code::STOPPED, *this);
    }
    std::optional<uint64_t> sent = 0;
    if (envelope->type() == types::stream_end) {
        sent = decode_stream_end(envelope->payload());
        envelope->destroy();
    } else {
        (void)deliver_item(envelope);
    }
    std::unique_lock lock(mutex_);
    const bool is_whole = sent && (!reader_ || reader_->window.received() >= *sent);
    lock.unlock();
    close(kReplied, is_whole ? Status() : patiently([&] {
              return Status(Code::TRANSPORT, "stream from " + target_->path() + ": some of its items were lost");
          }),
          nullptr);
    return Code::OK;
}

void Ask::receive(Envelope *envelope, AskHolder &node, uint64_t time, SharedIo *input) {
    if (envelope->type() == types::failure || envelope->type() == types::stream_end) {
        (void)deliver(envelope);
        return;
    }
    patiently([&] {
        const std::lock_guard lock(mutex_);
        const auto is_known = [&](const Sent &sent) {
            return sent.node.get() == &node && sent.role == Sent::Role::producer;
        };
        if (done_ && std::ranges::none_of(sent_, is_known)) {
            sent_.push_back({Ptr<AskHolder>(&node), time, input, Sent::Role::producer});
        }
    });
    (void)deliver_item(envelope);
}

void Ask::read(uint64_t count) {
    const Nanos now = system_->clock().mono();
    std::unique_lock lock(mutex_);
    if (!reader_) {
        return;
    }
    reader_->active_at = now;
    const std::optional<Credit> credit = reader_->window.read(count);
    lock.unlock();
    if (credit) {
        send_credit(*credit);
    }
}

// Credit that is not sent for lack of memory is repeated by the timer.
void Ask::send_credit(Credit credit) {
    grant(credit).notify();
    (void)if_memory_allows([&] {
        std::unique_lock lock(mutex_);
        const std::vector<Sent> nodes = sent_;
        lock.unlock();
        for (const Sent &sent : nodes) {
            if (sent.role == Sent::Role::producer) {
                sent.node->update_call({wire::CallAction::credit, incarnation_, credit.items, credit.bytes});
            }
        }
    });
}

}  // namespace motet
