#include "core/remote/lane/large_sender.h"

#include "core/base/trace/wire_context.h"
#include "core/remote/lane/shared_payload.h"

#include <algorithm>

namespace motet {

namespace {

constexpr size_t kPiece = 192 * 1024;                 // of a message in one frame, so that messages can take turns
constexpr size_t kMaxHeldNames = size_t{256} * 1024;  // bytes of names; beyond it, hold() has no effect

}  // namespace

LargeSender::~LargeSender() {
    drop([](Envelope *envelope, const ActorRef &) { envelope->destroy(); });
}

bool LargeSender::look_up(std::string_view path, TargetCache &cache) const {
    const std::lock_guard lock(mutex_);
    const bool large = full_ || targets_.count(std::string(path)) > 0;
    cache.store(version_.load(std::memory_order_relaxed) << 1 | (large ? 1 : 0), std::memory_order_relaxed);
    return large;
}

Code LargeSender::append(const Ref &target, std::string_view path, const OutboundMessage &message, Envelope *envelope) {
    const size_t size = message.payload.size();
    if (size > settings_.max_message) {
        return Code::TOO_LARGE;
    }
    Item item{
        target, path, envelope, message, message.type_name, std::string(message.hops), std::string(message.baggage), 0};
    uint8_t trace[wire::kTraceSize];
    std::string sender;
    if (wire::envelope_size(describe(item, trace, sender)) - size + wire::kLargeHeaderSize > settings_.max_frame) {
        return Code::TOO_LARGE;  // its names alone do not fit in a frame
    }
    item.memory = envelope->heavy() ? std::make_unique<ReservedBlock>(size) : nullptr;
    item.actors = Barriers::between(message.sender != nullptr ? message.sender->incarnation() : 0, path);
    const size_t bytes = size + item.baggage.size();
    const std::lock_guard lock(mutex_);
    if (!fits(bytes, path) && (message.overdraft == 0 || queue_.size() > settings_.max_queued + message.overdraft)) {
        return Code::QUEUE_FULL;
    }
    add_target(path);
    count(path, bytes);
    item.count = ++appended_;
    barriers_.add(item.actors, item.count);
    waiting_.push_back(std::move(item));
    return Code::OK;
}

// Adds an actor that gets large messages. An ask gets only one reply, so it is not added.
void LargeSender::add_target(std::string_view path) {
    if (path.empty() || full_ || targets_.contains(std::string(path))) {
        return;
    }
    full_ = targets_.size() >= kMaxLargeTargets || names_ + path.size() > kMaxNames;
    if (!full_) {
        targets_.emplace(path, 0);
        names_ += path.size();
    }
    version_.fetch_add(1, std::memory_order_release);
}

size_t LargeSender::queued() const {
    const std::lock_guard lock(mutex_);
    return queue_.size();
}

void LargeSender::set_client(bool is_client) {
    const std::lock_guard lock(mutex_);
    queue_.set_client(is_client);
}

bool LargeSender::fits(size_t size, std::string_view path) const {
    const auto known = targets_.find(std::string(path));
    return motet::has_space(queue_.size(), size, settings_.max_queued, known == targets_.end() ? 0 : known->second) &&
           queue_.admits(queue_.size() + size);
}

bool LargeSender::has_space(size_t size, std::string_view path) const {
    const std::lock_guard lock(mutex_);
    return fits(size, path) && (!path.empty() || has_common_space(queue_.size(), size, settings_.max_queued));
}

// Counts bytes that wait, or no longer wait.
void LargeSender::count(std::string_view path, size_t size, bool more) {
    queue_.resize(queue_.size() + (more ? size : -size));
    if (const auto target = targets_.find(std::string(path)); target != targets_.end()) {
        target->second += more ? size : -size;
    }
}

void LargeSender::hold(std::string_view path, Nanos until) {
    const std::lock_guard lock(mutex_);
    const auto found = held_.find(path);
    if (until == 0) {
        if (found != held_.end()) {
            release(found);
        }
    } else if (found != held_.end()) {
        found->second.until = until;
    } else if (!full_ && names_ + path.size() <= kMaxHeldNames) {
        add_target(path);  // so that all later messages to it use this lane
        held_[std::string(path)].until = until;
    }
}

// Messages that were held back are sent before all later ones.
void LargeSender::release(std::map<std::string, HeldMessages, std::less<>>::iterator held) {
    waiting_.splice(waiting_.begin(), held->second.items);
    held_.erase(held);
}

Nanos LargeSender::release(Nanos now) {
    Nanos next = INT64_MAX;
    for (Item &item : open_) {
        item.reply_by = item.reply_by <= now ? 0 : item.reply_by;
        next = std::min(next, item.reply_by == 0 ? INT64_MAX : item.reply_by);
    }
    const std::lock_guard lock(mutex_);
    for (auto each = held_.begin(); each != held_.end();) {
        const auto held = each++;
        if (held->second.until <= now) {
            release(held);
        } else {
            next = std::min(next, held->second.until);
        }
    }
    return next;
}

bool LargeSender::is_empty() const {
    const std::lock_guard lock(mutex_);
    return open_.empty() && waiting_.empty() &&
           std::ranges::all_of(held_, [](const auto &held) { return held.second.items.empty(); });
}

// A message was sent or withdrawn.
void LargeSender::forget(const Item &item) {
    count(item.path, item.message.payload.size() + item.baggage.size(), false);
    barriers_.remove(item.actors, item.count);
}

void LargeSender::set_barrier(uint64_t id, const ActorRef &sender, std::string_view path) {
    const std::lock_guard lock(mutex_);
    barriers_.set(id, Barriers::between(sender.incarnation(), path));
}

std::vector<uint64_t> LargeSender::take_passed_barriers() {
    const std::lock_guard lock(mutex_);
    return barriers_.take_passed();
}

bool LargeSender::may_begin(const Item &item) const {
    return std::none_of(open_.begin(), open_.end(), [&](const Item &open) {
        return open.path == item.path && open.message.target_ask == item.message.target_ask;
    });
}

// Begins as many messages as may be in flight. If a message to an actor is in flight, later ones to the same actor
// wait.
void LargeSender::begin_more() {
    constexpr int kPassedOver = 64;
    const std::lock_guard lock(mutex_);
    int passed_over = 0;
    for (auto item = waiting_.begin();
         item != waiting_.end() && passed_over < kPassedOver && open_.size() < wire::kMaxOpenLarge;) {
        if (const auto held = held_.empty() ? held_.end() : held_.find(item->path); held != held_.end()) {
            held->second.items.splice(held->second.items.end(), waiting_, item++);
            continue;
        }
        const size_t size = item->message.payload.size();
        if (!open_.empty() && open_bytes_ + size > settings_.max_queued) {
            return;
        }
        if (!may_begin(*item)) {
            ++passed_over;
            ++item;
            continue;
        }
        open_bytes_ += size;
        open_.push_back(std::move(*item));
        item = waiting_.erase(item);
    }
}

wire::Envelope LargeSender::describe(const Item &item, uint8_t *trace, std::string &sender) const {
    const OutboundMessage &message = item.message;
    wire::Envelope envelope;
    envelope.target = message.target_ask != 0 ? wire::Name::of_ask(message.target_ask) : wire::Name::of(message.target);
    envelope.type = wire::Name::of(item.type);
    envelope.has_sender = message.sender != nullptr;
    if (message.sender_ask != 0) {
        envelope.sender = wire::Name::of_ask(message.sender_ask);
    } else if (message.sender != nullptr) {
        sender = sender_path(*message.sender, own_);
        const bool own = sender.size() > own_.size() && sender[own_.size()] == '/' && sender.starts_with(own_);
        envelope.sender = wire::Name::of(std::string_view(sender).substr(own ? own_.size() : 0));
    }
    if (message.trace != nullptr && !message.trace->none()) {
        write_wire_context(*message.trace, trace);
        envelope.trace = Bytes(trace, wire::kTraceSize);
        envelope.baggage = item.baggage;
    }
    envelope.selection = message.selection;
    envelope.hops = item.hops;
    envelope.call = message.call;
    envelope.payload = message.payload;
    return envelope;
}

bool LargeSender::take(uint64_t after, OutboundLane::Frame &frame, Nanos reply_by) {
    for (size_t index = open_.size(); index-- > 0;) {
        if (open_[index].is_taken) {
            finish(index);
        }
    }
    begin_more();
    if (std::all_of(open_.begin(), open_.end(), [](const Item &item) { return item.reply_by != 0; })) {
        return false;
    }
    do {
        turn_ = (turn_ + 1) % open_.size();
    } while (open_[turn_].reply_by != 0);
    frame.bytes = ByteBuffer::recycled();
    wire::begin_frame(frame.bytes);
    frame.epoch = 1;  // names are in full, without tables
    frame.messages = open_[turn_].number == 0 ? 1 : 0;
    frame.asks = {};
    write(open_[turn_], after, reply_by, frame);
    return true;
}

// Writes the next piece of a message. The first piece describes the message.
void LargeSender::write(Item &item, uint64_t after, Nanos reply_by, OutboundLane::Frame &frame) {
    ByteBuffer &out = frame.bytes;
    const Bytes payload = item.message.payload;
    const size_t most = std::min(settings_.max_frame, kPiece);
    if (item.number == 0) {
        uint8_t trace[wire::kTraceSize];
        std::string sender;
        wire::Large large{++last_number_, static_cast<uint32_t>(payload.size()), after, describe(item, trace, sender)};
        const size_t head = wire::envelope_size(large.envelope) - payload.size() + wire::kLargeHeaderSize;
        item.number = large.number;
        ByteBuffer offer;
        if (reply_by != 0 && can_share(item.message.type, item.type)) {
            if (std::optional<wire::Offer> shared = offer_payload(item.envelope->message())) {
                shared->number = item.number;
                wire::write_offer(offer, *shared);
            }
        }
        const bool offers = !offer.empty() && head + offer.size() <= settings_.max_frame;
        item.reply_by = offers ? reply_by : 0;
        item.is_offered = offers;
        item.sent = offers ? 0 : std::min(payload.size(), most - std::min(most, head));
        large.envelope.payload = payload.first(item.sent);
        wire::write_large(out, large);
        frame.asks.add(item.message.sender, large.envelope, out);
        out.append(offers ? offer.view() : Bytes());
        return;
    }
    const size_t size = std::min(payload.size() - item.sent, most - wire::kRecordHeaderSize - sizeof(item.number));
    wire::write_piece(out, {item.number, payload.subspan(item.sent, size)});
    item.sent += size;
}

void LargeSender::sent() {
    if (!open_.empty() && open_[turn_].sent == open_[turn_].message.payload.size()) {
        finish(turn_);
    }
}

// The next take() ends a message that was taken, because a piece of another one may be waiting for sent().
void LargeSender::on_reply(const wire::OfferReply &reply) {
    for (Item &item : open_) {
        if (item.number == reply.number && item.number != 0) {
            item.reply_by = 0;
            item.is_taken = reply.taken;
            item.is_offered = reply.taken;
        }
    }
}

void LargeSender::finish(size_t index) {
    Item &item = open_[index];
    const size_t size = item.message.payload.size();
    {
        const std::lock_guard lock(mutex_);
        forget(item);
    }
    if (item.envelope != nullptr) {
        item.envelope->destroy();
    }
    open_bytes_ -= size;
    open_.erase(open_.begin() + static_cast<ptrdiff_t>(index));
}

void LargeSender::withdraw(QueuedAsks::Which which, const DropMessage &each) {
    std::list<Item> withdrawn;
    {
        const std::lock_guard lock(mutex_);
        const auto take_from = [&](std::list<Item> &items) {
            for (auto next = items.begin(); next != items.end();) {
                if (const auto item = next++;
                    item->message.call.time_left > 0 && QueuedAsks::includes(which, item->message.sender)) {
                    withdrawn.splice(withdrawn.end(), items, item);
                }
            }
        };
        for (auto &[path, held] : held_) {
            take_from(held.items);
        }
        take_from(waiting_);
        for (const Item &item : withdrawn) {
            forget(item);
        }
    }
    for (const Item &item : withdrawn) {
        each(item.envelope, *item.target);
    }
}

void LargeSender::withdraw(OutboundLane::Frame &taken, const DropMessage &each) {
    Item &item = open_[turn_];
    item.sent = item.message.payload.size();
    taken.bytes.clear();
    wire::begin_frame(taken.bytes);
    taken.messages = 0;
    taken.asks = {};
    each(std::exchange(item.envelope, nullptr), *item.target);
}

void LargeSender::drop(const DropMessage &each, const DropMessage &offered) {
    std::list<Item> waiting;
    const std::vector<Item> open = std::exchange(open_, {});
    open_bytes_ = 0;
    {
        const std::lock_guard lock(mutex_);
        while (!held_.empty()) {
            release(held_.begin());
        }
        waiting.swap(waiting_);
        barriers_.clear();
        targets_.clear();
        names_ = 0;
        full_ = false;
        version_.fetch_add(1, std::memory_order_release);
        queue_.resize(0);
    }
    for (const Item &item : open) {
        if (item.envelope != nullptr) {
            (item.is_offered && offered ? offered : each)(item.envelope, *item.target);
        }
    }
    for (const Item &item : waiting) {
        each(item.envelope, *item.target);
    }
}

}  // namespace motet
