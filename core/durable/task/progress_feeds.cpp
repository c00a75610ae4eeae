#include "core/durable/task/progress_feeds.h"

#include <msgpack.hpp>

#include "core/base/assertion.h"
#include "core/durable/step/output.h"
#include "core/durable/step/stored_message.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet::durable {

namespace {

constexpr size_t kProgressOfNode = size_t{256} << 20;
constexpr size_t kProgressOfAsk = size_t{512} << 10;
constexpr size_t kBesideItem = 16;  // its id in a page
constexpr Nanos kProgressTimeout = 2 * kSecond;
constexpr Nanos kAfterFailure = 60 * kSecond;
constexpr Nanos kAtOnce = 1;

Ref entity_of_task(System &system, const store::Task &task) {
    Result<Ref> entity = EntityRef::make(system, task.path.substr(task.path.rfind('/') + 1), task.key);
    return entity.ok() ? entity.value() : nullptr;
}

}  // namespace

Status ProgressFeeds::add(Number number, const store::Task &task, bool is_of_entity, std::string item) {
    auto found = feeds_.find(number);
    const size_t size = item.size() + kBesideItem;
    if ((found == feeds_.end() ? 0 : found->second.bytes) + size > kMaxProgressBytes) {
        return {Code::TOO_LARGE,
                "the items of a task can have 15 MiB together, and those of " + task.type + " have more"};
    }
    if (bytes_ + size > kProgressOfNode) {
        return {Code::QUEUE_FULL, "the tasks that run on its node have reached 256 MiB of items; lower their limit"};
    }
    if (found == feeds_.end()) {
        const Progress head{{}, {}, static_cast<uint64_t>(task.serial), task.started, task.runs, 0, {}};
        Feed feed{is_of_entity ? entity_of_task(system_, task) : nullptr, task.name, task.type, head};
        found = feeds_.emplace(number, std::move(feed)).first;
    }
    Feed &feed = found->second;
    MOTET_ASSERT(feed.stage == Feed::Stage::runs);  // no item follows the outcome
    if (feed.known == feed.items.size()) {          // otherwise an ask is under way, or has failed
        schedule(number, feed, kAtOnce);
    }
    feed.items.push_back(std::move(item));
    feed.bytes += size;
    bytes_ += size;
    MOTET_ASSERT(feed.bytes <= kMaxProgressBytes && feed.bytes <= bytes_ && bytes_ <= kProgressOfNode);
    return {};
}

std::span<const std::string> ProgressFeeds::items(Number number) const {
    const auto found = feeds_.find(number);
    return found == feeds_.end() ? std::span<const std::string>() : found->second.items;
}

void ProgressFeeds::withdraw(Number number) {
    if (const auto found = feeds_.find(number); found != feeds_.end() && found->second.entity) {
        ask(number, found->second, true);
    }
    erase(number);
}

// The followers of the progress first get its last items.
void ProgressFeeds::succeed(Number number) {
    const auto found = feeds_.find(number);
    if (found == feeds_.end() || !found->second.entity || found->second.known == found->second.items.size()) {
        return withdraw(number);
    }
    MOTET_ASSERT(found->second.stage == Feed::Stage::runs);
    found->second.stage = Feed::Stage::has_succeeded;
    schedule(number, found->second, kAtOnce);
}

// The entity can move before it handles the failure, so the feed goes on until then.
void ProgressFeeds::fail(Number number, std::function<void()> then) {
    const auto found = feeds_.find(number);
    if (found == feeds_.end() || !found->second.entity) {
        erase(number);
        return then();
    }
    Feed &feed = found->second;
    MOTET_ASSERT(feed.stage == Feed::Stage::runs);
    feed.stage = Feed::Stage::has_failed;
    feed.failed_at = system_.clock().mono();
    feed.then = std::move(then);
    schedule(number, feed, kAtOnce);
}

Nanos ProgressFeeds::advance(Nanos now) {
    while (!due_.empty() && due_.begin()->first <= now) {
        const Number number = due_.extract(due_.begin()).value().second;
        Feed &feed = feeds_.at(number);
        feed.at = 0;
        ask(number, feed, false);
    }
    return due_.empty() ? INT64_MAX : due_.begin()->first;
}

void ProgressFeeds::schedule(Number number, Feed &feed, Nanos time) {
    if (feed.entity && !feed.is_asking) {
        due_.erase({feed.at, number});
        due_.emplace(feed.at = time, number);
    }
}

void ProgressFeeds::ask(Number number, Feed &feed, bool is_withdrawn) {
    MOTET_ASSERT(is_withdrawn || !feed.is_asking);  // one ask at a time
    MOTET_ASSERT(feed.known <= feed.items.size());
    size_t end = feed.known;
    for (size_t bytes = 0; !is_withdrawn && end < feed.items.size() && bytes < kProgressOfAsk; ++end) {
        bytes += feed.items[end].size() + kBesideItem;
    }
    const auto items = [&](BodyPacker &packer) {
        packer.pack_array(static_cast<uint32_t>(end - feed.known));
        for (size_t at = feed.known; at < end; ++at) {
            pack_value(packer, view_of(feed.items[at]));
        }
    };
    const auto done = [this, inbox = inbox_, number](Status, Envelope *envelope) {
        const OwnedEnvelope reply(envelope);
        const bool is_answer = reply && reply->type() == types::task_progress;
        const auto answer = is_answer ? decode<ProgressAnswer>(reply->payload()) : std::nullopt;
        inbox->post([this, number, answer] { on_answer(number, answer); });
    };
    const ByteVector body = encode_body<Progress>(feed.task, feed.type, feed.head.serial, feed.head.started,
                                                  feed.head.run, uint64_t{feed.known}, items, is_withdrawn);
    feed.is_asking = true;
    feed.has_sent_items = end > feed.known;
    if (!Ask::send(system_, *feed.entity, types::task_progress, body, AskOptions(kProgressTimeout).without_caller(), {},
                   done)
             .ok()) {
        done({}, nullptr);
    }
}

void ProgressFeeds::on_answer(Number number, std::optional<ProgressAnswer> answer) {
    const auto found = feeds_.find(number);
    if (found == feeds_.end()) {
        return;
    }
    Feed &feed = found->second;
    const Nanos now = system_.clock().mono();
    const size_t before = feed.known;
    const bool has_ended = answer && answer->has_ended;
    feed.is_asking = false;
    feed.known = answer ? std::min<size_t>(answer->count, feed.items.size()) : before;
    const bool is_stuck = feed.known == before && feed.has_sent_items;
    const bool goes_on = answer && !has_ended && !is_stuck && feed.known < feed.items.size();
    if (feed.then && (!goes_on || now - feed.failed_at >= kProgressTimeout)) {
        std::exchange(feed.then, nullptr)();
    }
    if (feed.stage == Feed::Stage::runs && has_ended) {
        on_doubt_();
    } else if (feed.stage != Feed::Stage::runs && has_ended) {
        return erase(number);
    } else if ((feed.stage == Feed::Stage::has_succeeded && !goes_on) ||
               (feed.stage == Feed::Stage::has_failed && now - feed.failed_at >= kAfterFailure)) {
        return withdraw(number);
    }
    schedule(number, feed, goes_on ? kAtOnce : now + kProgressPause);
}

void ProgressFeeds::erase(Number number) {
    if (auto feed = feeds_.extract(number)) {
        due_.erase({feed.mapped().at, number});
        bytes_ -= feed.mapped().bytes;
    }
    MOTET_ASSERT(due_.size() <= feeds_.size() && (!feeds_.empty() || bytes_ == 0));
}

}  // namespace motet::durable
