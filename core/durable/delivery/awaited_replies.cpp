#include "core/durable/delivery/awaited_replies.h"

#include <algorithm>
#include <iterator>

#include "core/base/assertion.h"
#include "core/call/post.h"
#include "core/durable/step/stored_message.h"
#include "core/local/actor/ask/ask.h"

namespace motet::durable {

// An ask, its id and its entry take less than 1 KiB, so these are at most 256 MiB.
constexpr int64_t kMaxAwaitedOfNode = 256 << 10;

static const store::Receipt &confirmation() {
    static const store::Receipt posted{.actor = {}, .once = {}, .type = "motet.Posted", .data = "\x80"};
    return posted;
}

// Clients can take only half of the room, so that they cannot lock out the members.
Status AwaitedReplies::check_room(const store::Receipt &receipt) {
    constexpr size_t kMaxOfId = 256;  // add() looks at each of them
    if (const int64_t limit = kMaxAwaitedOfNode / (receipt.client != 0 ? 2 : 1); queue_.add_awaited(0) >= limit) {
        return {Code::QUEUE_FULL,
                std::to_string(limit) + " calls with an idempotency key already wait on its node; repeat it later"};
    }
    if (waiters_.count({receipt.actor.key, receipt.once}) >= kMaxOfId) {
        return {Code::QUEUE_FULL,
                std::to_string(kMaxOfId) + " calls with this idempotency key already wait; repeat it later"};
    }
    return {};
}

// An ask repeats its post when it has waited for long, and must not get two replies for that.
void AwaitedReplies::add(const store::Receipt &receipt, const Envelope &post, Cell &receiver, bool wants_reply,
                         int64_t repetition) {
    if (!post.sender()) {
        return;
    }
    std::pair id(receipt.actor.key, receipt.once);
    Waiter waiter{hold(post.sender()), Ptr<Cell>(&receiver), post.trace(), wants_reply, repetition};
    for (auto [each, end] = waiters_.equal_range(id); each != end; ++each) {
        if (ActorRef::same(*each->second.ask, *waiter.ask)) {
            waiter.repetition = std::max(repetition, each->second.repetition);
            each->second = std::move(waiter);
            return;
        }
    }
    waiters_.emplace(std::move(id), std::move(waiter));
    queue_.add_awaited(1);
}

std::vector<AwaitedReplies::Waiter> AwaitedReplies::take(std::pair<Waiters::iterator, Waiters::iterator> range) {
    std::vector<Waiter> taken;
    for (auto each = range.first; each != range.second; ++each) {
        if (const Call *call = each->second.ask->call(); !call || call->status() == Code::OK) {
            taken.push_back(each->second);
        }
    }
    const int64_t of_node = queue_.add_awaited(-std::distance(range.first, range.second));
    waiters_.erase(range.first, range.second);
    MOTET_ASSERT(of_node >= std::ssize(waiters_));
    return taken;
}

void AwaitedReplies::answer(const store::Receipt &receipt) {
    for (const Waiter &each : take(waiters_.equal_range({receipt.actor.key, receipt.once}))) {
        if (!receipt.frees_id) {
            answer(each.wants_reply ? receipt : confirmation(), *each.ask, *each.receiver, each.trace);
            continue;
        }
        if (each.repetition > 0) {
            failed_[0][each.ask->incarnation()] = each.repetition;
        }
        each.ask->deliver(Envelope::certain(types::failure, with_repetition(view_of(receipt.data), each.repetition),
                                            each.receiver.get(), each.trace));
    }
}

bool AwaitedReplies::is_overtaken(const ActorRef *ask, int64_t repetition) const {
    return ask && std::ranges::any_of(failed_, [&](const auto &period) {
               const auto found = period.find(ask->incarnation());
               return found != period.end() && repetition < found->second;
           });
}

void AwaitedReplies::answer(const store::Receipt &receipt, const ActorRef &ask, const Cell &receiver,
                            const TraceContext &trace) {
    if (const TypeId type = learn_type(receipt.type); type != 0) {
        hold(&ask)->deliver(Envelope::certain(type, view_of(receipt.data), &receiver, trace));
    } else {
        Ask::fail(&ask, trace, Code::FAILED,
                  "the call has taken effect, but its host cannot use the name of the type of its result", &receiver);
    }
}

void AwaitedReplies::fail(const std::string &key, const std::string &once, const std::string &why) {
    for (const Waiter &each : take(waiters_.equal_range({key, once}))) {
        Ask::fail(each.ask.get(), each.trace, Code::OUTCOME_UNKNOWN, why, each.receiver.get());
    }
}

void AwaitedReplies::end_all(Code code, const std::string &why, const std::string *key) {
    std::vector<Waiter> failed;
    for (auto next = waiters_.begin(); next != waiters_.end();) {
        if (const auto each = next++; !key || each->first.first == *key) {
            std::ranges::move(take({each, next}), std::back_inserter(failed));
        }
    }
    for (const Waiter &each : failed) {
        Ask::fail(each.ask.get(), each.trace, code, why, each.receiver.get());
    }
}

void AwaitedReplies::sweep() {
    constexpr int kPeriod = 10;  // sweeps, of which there is one each second
    if (++sweeps_ % kPeriod == 0) {
        failed_[1] = std::exchange(failed_[0], {});
    }
    const size_t ended = std::erase_if(waiters_, [](const auto &each) {
        const Call *call = each.second.ask->call();
        return call && call->status() != Code::OK;
    });
    const int64_t of_node = queue_.add_awaited(-static_cast<int64_t>(ended));
    MOTET_ASSERT(of_node >= std::ssize(waiters_));
}

}  // namespace motet::durable
