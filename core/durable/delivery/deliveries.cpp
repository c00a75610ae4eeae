#include "core/durable/delivery/deliveries.h"

#include <algorithm>
#include <array>

#include "core/base/assertion.h"
#include "core/base/text.h"
#include "core/durable/step/origin.h"
#include "core/durable/step/stored_message.h"
#include "core/store/rules.h"

namespace motet::durable {

namespace {

using Wait = DurableActor::Wait;

// Stored messages enter the queues of the dispatchers, where ordinary messages then wait behind them. So only some keys
// of a path are delivered ahead of the threads, and one whose actor must start counts this many times.
constexpr int64_t kStartWeight = 8;

constexpr int64_t kMaxAheadOfKey = int64_t{1} << 20;
constexpr int64_t kMaxAheadOfPath = int64_t{32} << 20;   // above it, a key gets only its first message
constexpr int64_t kMaxLargeOfPath = int64_t{192} << 20;  // above it, only a small one
constexpr int64_t kMaxBytesOfPath = int64_t{256} << 20;
constexpr int64_t kMaxSmall = int64_t{16} << 10;
constexpr int64_t kBytesOfBusyKey = 1024;

constexpr Nanos kFailedStartPause = kSecond / 2;
constexpr Nanos kPatience = 10 * kSecond;  // of a mailbox, while the reads do not reach its confirmed posts
constexpr Nanos kReadGrain = 10 * kMillisecond;

// Rounds a time up, so that many messages share a read.
Nanos coarse(Nanos time) { return (time / kReadGrain + 1) * kReadGrain; }

bool is_from_outside(const store::Message &message) {
    return message.due == store::kPost && !is_unstored(message) &&
           (message.origin.empty() || Origin::kind_of(message) == Origin::Kind::caller);
}

// Returns since when a message could have been handled.
store::Millis due_since(const store::Message &message) {
    return message.due == store::kPost ? message.stored : message.due;
}

}  // namespace

Deliveries::Deliveries(System &system, const ClaimGroup &partition, const Actors &actors, const Ptr<Cell> &parent,
                       store::Millis claimed, std::vector<store::Attempt> first_changes)
    : system_(system), partition_(partition), actors_(actors), parent_(parent), claimed_(claimed),
      catches_up_until_(system.clock().mono() + kSecond), reads_{0}, attempts_(std::move(first_changes)) {
    for (const auto &[key, actor] : actors) {
        expected_.emplace(key, Expected{catches_up_until_});
        set_expected(key, true);
        DurableActor::of(actor.get())->posts().set_counts({});
    }
}

std::vector<store::Attempt> Deliveries::unrecord_starts() const {
    std::vector<store::Attempt> changes;
    for (const BusyKeys *keys : {&recent_, &held_}) {
        for (const auto &[key, busy] : *keys) {
            if (busy.unrecorded) {
                changes.push_back(*busy.unrecorded);
            }
        }
    }
    return changes;
}

DurableActor *Deliveries::find_actor(const std::string &key) const {
    const auto found = actors_.find(key);
    return found == actors_.end() ? nullptr : DurableActor::of(found->second.get());
}

Deliveries::Busy *Deliveries::find_busy(const std::string &key) {
    for (BusyKeys *keys : {&recent_, &held_}) {
        if (const auto found = keys->find(key); found != keys->end()) {
            return &found->second;
        }
    }
    return nullptr;
}

void Deliveries::opened(DurableActor &actor) {
    if (catches_up_until_ != 0) {
        expected_.emplace(actor.id.key, Expected{catches_up_until_});
    }
    actor.posts().set_expected(expected_.contains(actor.id.key));
    actor.posts().set_counts(lines_.of(actor.id.key));
    if (Busy *busy = find_busy(actor.id.key); busy && busy->stage == Busy::Stage::starting) {
        offer(actor.id.key, *busy);
    }
}

void Deliveries::closed(const DurableActor &actor) {
    Busy *busy = find_busy(actor.id.key);
    if (!busy || busy->stage != Busy::Stage::offered) {
        return;
    }
    if (const std::optional<store::Message> first = actor.first_stored()) {
        constexpr StepNumber kOfHooks = 2;  // its start and its stop
        const bool has_worked = actor.taken() > 0 || find_actor(actor.id.key)->open_step().last_step() > kOfHooks;
        give_back(*first, has_worked ? 0 : kFailedStartPause);
    } else {
        busy->unstored.clear();  // a close has cut off their steps, which can still be stored
        release(actor.id.key);
    }
}

void Deliveries::dropped(const std::string &key, const Step *failed, Nanos now) {
    Busy *busy = find_busy(key);
    if (!busy || busy->stage != Busy::Stage::offered) {
        return;
    }
    busy->needs_read = true;
    busy->takes_unstored = false;
    expected_[key] = {now + kPatience};
    set_expected(key, true);
    if (!failed || !failed->handled) {  // otherwise its commit frees the key
        if (busy->unrecorded) {
            attempts_.push_back(*busy->unrecorded);
        }
        release(key);
    }
}

// The sender of an erased post is told by the operator, so it must not also learn that the post was parked.
void Deliveries::edited(const std::string &key, bool is_erased, Nanos now) {
    std::erase_if(attempts_, [&](const store::Attempt &each) {
        return each.then == store::Attempt::Then::parks && each.message.backlog == store::backlog_of(key);
    });
    sent_ = {};
    if (const Busy *busy = find_busy(key)) {
        if (busy->unrecorded) {
            attempts_.push_back(*busy->unrecorded);
        }
        release(key);
    }
    std::erase_if(given_up_, [&](const store::Message &each) {
        return each.actor.key == key && (is_erased || !is_unstored(each));
    });
    expected_[key] = {now + kPatience};
    set_expected(key, true);
    has_unread_posts_ = true;
    read_at(0);
}

void Deliveries::confirmed(const DurableActor &actor, const Step &step, Now now) {
    constexpr store::Millis kSoon = 10'000;
    for (const store::Reminder &reminder : step.reminders) {
        const store::Millis left = reminder.message.due - now.wall / kMillisecond;
        if (reminder.change != store::Reminder::Change::cancel && left < kSoon) {
            read_at(coarse(now.mono + std::max<store::Millis>(left, 0) * kMillisecond));
        }
    }
    if (step.handled && !step.keeps_place) {
        step.comes_again() ? lines_.stall(actor.id.key, step.handled->line) : lines_.ended(*step.handled);
    }
    Busy *busy = find_busy(actor.id.key);
    if (!busy) {
        return;
    }
    if (step.handled && is_unstored(*step.handled) && !busy->unstored.empty()) {
        MOTET_ASSERT(busy->unstored.front().message.origin == step.handled->origin);
        busy->unstored.pop_front();
        if (step.comes_again()) {  // its batch has stored it
            busy->needs_read = true;
            return release(actor.id.key);
        }
    }
    if (step.comes_again()) {
        busy->needs_read = true;
        if (const Nanos pause = pause_after(step.handled->attempts); pause < kSoon * kMillisecond) {
            read_at(coarse(now.mono + pause));
        }
    }
    if (step.handled) {
        const int64_t size = std::min(store::row_size(*step.handled), busy->bytes);
        busy->bytes -= size;
        bytes_ -= size;
        busy->rows -= busy->rows > 0 ? 1 : 0;
    }
    apply_reminders(step, busy->waiting);
    if (busy->stage == Busy::Stage::offered ? !actor.has_stored() : busy->waiting.empty()) {
        release(actor.id.key);
    }
}

// ---- Reading

static Wait wait_of(const DurableActor *actor, bool is_offered) {
    return !actor ? Wait::start : is_offered ? actor->wait() : Wait::turn;
}

void Deliveries::add_load(PathLoad &load) const {
    load.bytes += bytes_ + kBytesOfBusyKey * (std::ssize(recent_) + std::ssize(held_));
    for (const auto &[key, busy] : recent_) {
        // Posts that are not stored yet do not count, or they could starve the stored ones.
        const Wait wait =
            !busy.unstored.empty() ? Wait::commit : wait_of(find_actor(key), busy.stage == Busy::Stage::offered);
        load.queued += wait == Wait::start ? kStartWeight : wait == Wait::turn ? 1 : 0;
    }
}

// While more messages wait than the threads can take, it reads again only when there is room for many.
//
// A read must see the changes that keep a key from being delivered. The release of a key can wait, since the store
// goes on hiding that key meanwhile.
bool Deliveries::is_due(const PathLoad &load, Nanos now) {
    const auto holds = [](const store::Backlog &change) { return change.due == store::kAtClaim; };
    if (next_read() > now || !attempts_.empty() || !gathers_.empty() || std::ranges::any_of(backlogs_, holds)) {
        return false;
    }
    reads_.erase(reads_.begin(), reads_.upper_bound(now));
    const bool waits = last_.has_more && load.queued > load.thresholds.queued_keys / 2 && now < last_.time + kSecond;
    if (waits) {
        read_at(coarse(now));
    }
    return !waits;
}

// It looks at one row even if no message can be delivered, so that the backlogs still grow and reach their limit.
store::Read::Partition Deliveries::begin_read(const store::Claim &claim, const PathLoad &load, Nanos now) {
    store::Read::Partition read{claim, {}};
    read.most_ahead = load.bytes < kMaxAheadOfPath ? kMaxAheadOfKey : 0;
    read.full_at = partition_.layout->settings.max_backlog;
    last_.time = now;
    last_.quota = last_.rows_in_memory = 0;
    read.seen = seen_;
    if (system_.guardians().closing()) {
        return read;
    }
    const int64_t room = load.bytes < kMaxBytesOfPath ? load.thresholds.queued_keys - load.queued : 0;
    last_.quota =
        static_cast<int32_t>(room > 0 ? room / (last_.has_started_actors ? kStartWeight : 1) / load.readers + 1 : 0);
    read.most_backlogs = last_.quota;
    read.most = last_.quota + 1;
    for (auto &[key, busy] : recent_) {
        busy.needs_read = true;
        busy.takes_unstored = false;
        read.busy.push_back(key);
        last_.rows_in_memory += busy.rows;
    }
    return read;
}

bool Deliveries::is_full(const store::Message &message) const {
    return !last_.full.empty() &&
           (last_.full.contains(store::backlog_of(message.actor.key)) || last_.full.contains(message.line));
}

// Plans to move misplaced rows into their backlogs. A read that meets many of them has probably seen only the first, so
// the plan covers more rows than that read.
void Deliveries::plan_gathers(const store::Due &due, const PathLoad &load) {
    constexpr int64_t kMaxGathered = 16'384;  // by all partitions of a read
    const int64_t share = kMaxGathered / load.readers;
    const auto &[path, partition] = partition_.id;
    if (due.strays > 0) {
        const int32_t met = last_.quota + 1;  // at most
        const int64_t more = 2 * due.strays >= met ? 8 * int64_t{std::max(met, last_.gathered)} : 0;
        gathers_.push_back({path, partition, last_.rows_in_memory + met + static_cast<int32_t>(std::min(more, share))});
    }
    last_.gathered = gathers_.empty() ? 0 : gathers_.front().most;
    for (const int64_t backlog : due.mixed) {
        const int64_t read = load.thresholds.backlog_read;
        const int64_t most = std::clamp(share / std::ssize(due.mixed), read, 8 * read);
        gathers_.push_back({path, partition, static_cast<int32_t>(most), backlog});
    }
}

void Deliveries::deliver(store::Due due, PathLoad &load, Nanos now) {
    last_.full = {due.full.begin(), due.full.end()};
    hold_crowding(due);
    for (; !too_large_.empty() && load.bytes < kMaxLargeOfPath; too_large_.pop_front()) {
        const auto &[key, size] = too_large_.front();
        if (const Busy *busy = find_busy(key); busy && busy->stage == Busy::Stage::too_large) {
            load.bytes += size;
            release(key);
        }
    }
    plan_gathers(due, load);
    if (!due.messages.empty() && due.messages.back().backlog_due != 0) {
        // A key takes only so much at once. With its oldest posts first, no sender can starve the line of another.
        std::ranges::stable_sort(due.messages, {},
                                 [](const store::Message &each) { return each.due == store::kPost ? each.id : 0; });
    }
    const size_t before = recent_.size();
    const bool has_met_post = due.strays > 0 || !due.skipped.empty() || due.messages.empty() ||
                              std::ranges::any_of(due.messages, [](auto &each) { return each.due == store::kPost; });
    last_.has_more = due.has_more;
    last_.has_more = !admit(due.messages, load, now) || due.has_more;
    const bool hides_posts = (last_.has_more && has_met_post) || !backlogs_.empty();
    has_unread_posts_ = hides_posts || due.has_backlogs;
    end_waits(hides_posts || !gathers_.empty(), now);
    if (last_.has_more && load.bytes < kMaxBytesOfPath && !system_.guardians().closing()) {
        read_at(recent_.size() > before || !due.skipped.empty() ? 0 : coarse(now));
    }
    if (has_unread_posts_ || !expected_.empty()) {  // only a read ends these, and the poll may see no reason for one
        read_at((now / kSecond + 1) * kSecond);
    }
    review(now);
}

// Gives the messages to their keys, which become busy. Returns false if it has left some for a later read.
bool Deliveries::admit(std::vector<store::Message> &messages, PathLoad &load, Nanos now) {
    const int32_t quota = load.queued < load.thresholds.queued_keys ? last_.quota : 0;
    int32_t left[] = {quota, quota, quota};
    bool is_complete = true;
    std::set<std::string> left_out;  // keys, whose later posts must not overtake those that were left
    BusyKeys added;
    for (store::Message &message : messages) {
        auto entry = added.find(message.actor.key);
        if (entry == added.end()) {
            int32_t &own = left[message.backlog_due != 0 ? 0 : message.due == store::kPost ? 1 : 2];
            if (own == 0 || left_out.contains(message.actor.key) || find_busy(message.actor.key)) {
                left_out.insert(message.actor.key);
                is_complete = false;
                continue;
            }
            --own;
            entry = added.try_emplace(message.actor.key).first;
            entry->second.has_expected = !last_.has_more;
            if (load.bytes >= kMaxLargeOfPath && store::row_size(message) > kMaxSmall) {
                entry->second.stage = Busy::Stage::too_large;
                too_large_.emplace_back(message.actor.key, store::row_size(message));
                continue;
            }
        } else if (entry->second.bytes >= kMaxAheadOfKey || load.bytes >= kMaxAheadOfPath) {
            entry->second.has_expected = false;
            continue;
        }
        Busy &busy = entry->second;
        busy.bytes += store::row_size(message);
        load.bytes += store::row_size(message);
        busy.rows += message.backlog_due == 0 ? 1 : 0;
        busy.has_expected = busy.has_expected && message.backlog_due == 0;
        busy.waiting.push_back(std::move(message));
    }
    last_.has_started_actors = last_.has_started_actors && added.empty();
    while (!added.empty()) {
        MOTET_ASSERT(!find_busy(added.begin()->first));  // no second delivery to a busy key
        auto &[key, busy] = *recent_.insert(added.extract(added.begin())).position;
        const bool must_start = !find_actor(key);
        last_.has_started_actors = last_.has_started_actors || must_start;
        load.queued += must_start ? kStartWeight : 1;
        bytes_ += busy.bytes;
        busy.since = now;
        if (busy.stage != Busy::Stage::too_large) {
            begin(key, busy, load.thresholds);
        }
    }
    return is_complete;
}

// A message can end its process, and leave no failure behind. To find it, the store must know that its handler has
// begun, which costs a commit. So that is recorded only for a message that the previous owner may have begun too. That
// owner can have been some steps ahead of its commits, but no more than an actor may have unconfirmed.
void Deliveries::begin(const std::string &key, Busy &busy, const store::Thresholds &thresholds) {
    const DurableActor *actor = find_actor(key);
    const bool is_early = !actor || actor->taken() <= thresholds.unconfirmed_steps;
    const auto may_have_begun = [&](const store::Message &message) {
        return message.starts > 0 || (is_early && due_since(message) <= claimed_);
    };
    if (std::ranges::any_of(busy.waiting, may_have_begun)) {
        busy.has_expected = busy.has_expected && busy.waiting.size() == 1;
        busy.waiting.resize(1);
        bytes_ +=
            store::row_size(busy.waiting.front()) - std::exchange(busy.bytes, store::row_size(busy.waiting.front()));
        busy.rows = std::min(busy.rows, 1);
    }
    const store::Message &first = busy.waiting.front();
    busy.takes_unstored = busy.has_expected && !may_have_begun(first);  // or a caller's post could be blamed for it
    if (first.is_alone) {
        blame(first);
    } else if (first.starts > 0) {
        busy.stage = Busy::Stage::suspect;
        suspects_.push_back(key);
    } else if (may_have_begun(first)) {
        record_start(busy, false);
    } else {
        offer(key, busy);
    }
}

// The process has ended while this message was the only suspect that ran. All its starts count as crashes, with the
// first one, which was not recorded.
void Deliveries::blame(const store::Message &message) {
    const std::string key = message.actor.key;
    const int32_t crashes = message.starts + 1;
    const std::string error = "its process ended while the method ran";
    // No caller can be told at once, since it has been repeating its call through the crashes.
    const Listener listener = listener_of(message) == Listener::failed ? Listener::failed : Listener::none;
    const Fate fate = fate_of(Cause::error, listener, crashes >= kMostCrashes);
    system_.log().error("the stored call " + store::public_id(message) + " (" + type_in_text(message) + ") for " +
                        name_in_text(message.actor) + " seems to end its process, which has ended in " +
                        std::to_string(crashes) + " of its runs; " +
                        (fate == Fate::is_repeated ? "`motet state discard` can delete it"
                         : fate == Fate::is_parked ? "it is parked"
                                                   : "its sender is told"));
    fate == Fate::is_repeated ? lines_.stall(key, message.line) : lines_.ended(message);
    if (fate == Fate::is_repeated) {
        const store::Millis due = wall_time(system_) + pause_after_crashes(crashes);
        attempts_.emplace_back(store::yielding_of(message, message.attempts, error, due)).starts = message.starts;
    } else {
        // If its sender is told, the batch deletes the row. The attempt then only holds back the next read.
        const auto then = fate == Fate::is_parked ? store::Attempt::Then::parks : store::Attempt::Then::stays;
        attempts_.push_back({store::row_of(message), then, message.attempts, error});
        given_up_.emplace_back(message).error = error;
    }
    forget(key);
}

void Deliveries::record_start(Busy &busy, bool is_alone) {
    MOTET_ASSERT(busy.waiting.size() == 1 && !busy.unrecorded);  // otherwise the wrong message could be blamed
    const store::Message &message = busy.waiting.front();
    busy.stage = Busy::Stage::recording;
    busy.unrecorded = std::make_unique<store::Attempt>(store::Attempt{
        store::row_of(message), store::Attempt::Then::stays, message.attempts, message.error, message.starts});
    store::Attempt &record = attempts_.emplace_back(*busy.unrecorded);
    ++record.starts;
    record.is_alone = is_alone;
}

void Deliveries::offer(const std::string &key, Busy &busy) {
    MOTET_ASSERT(busy.stage == Busy::Stage::starting || busy.stage == Busy::Stage::recording);  // so not twice
    MOTET_ASSERT(!busy.waiting.empty());
    DurableActor *actor = find_actor(key);
    busy.stage = actor ? Busy::Stage::offered : Busy::Stage::starting;
    if (actor) {
        if (busy.has_expected) {
            lines_.recount(key, busy.waiting);
        }
        if (const auto expected = expected_.find(key); expected != expected_.end()) {
            expected->second.posts -= std::ranges::count_if(busy.waiting, is_from_outside);
            busy.has_expected = busy.has_expected || expected->second.posts <= 0;
        }
        actor->offer(std::exchange(busy.waiting, {}));
        if (busy.has_expected) {
            set_expected(key, false);
        }
    } else if (parent_ && parent_->allows_handlers()) {
        (void)parent_->tell(types::durable_start, view_of(key), nullptr, {});
    }
}

// Holds each busy key that has many more posts, because each read passes over them, and they count towards its limit.
void Deliveries::hold_crowding(const store::Due &due) {
    const int64_t most = std::min(64 * store::kRowSize, partition_.layout->settings.max_backlog / 16);
    for (const store::Due::Skipped &post : due.skipped) {
        seen_ = std::max(seen_, post.id);
        if (Busy *busy = find_busy(post.key); busy && (busy->skipped += post.size) > most) {
            hold(post.key, *busy);
        }
    }
    for (const store::Message &message : due.messages) {
        seen_ = message.due == store::kPost && message.backlog_due == 0 ? std::max(seen_, message.id) : seen_;
    }
}

// A key that waits for a thread stays longer, because it is what tells that the threads are behind. One that waits for
// a commit is about to be free, and holding it would only add work for a store that is slow already.
void Deliveries::review(Nanos now) {
    constexpr Nanos kSlow = 250 * kMillisecond;
    constexpr Nanos kStartWait = kSecond;
    constexpr Nanos kTurnWait = 5 * kSecond;
    for (auto next = recent_.begin(); next != recent_.end();) {
        const auto each = next++;
        auto &[key, busy] = *each;
        const Nanos age = now - busy.since;
        const auto is_slow = [&](Wait wait) {
            return wait == Wait::handler || (wait != Wait::commit && age >= kTurnWait);
        };
        if (busy.stage == Busy::Stage::starting && age >= kStartWait) {
            give_back(busy.waiting.front(), kFailedStartPause);
        } else if (busy.stage <= Busy::Stage::suspect ||
                   (busy.stage == Busy::Stage::offered && age >= kSlow && is_slow(wait_of(find_actor(key), true)))) {
            MOTET_ASSERT(!held_.contains(key));
            hold(key, busy);
            held_.insert(recent_.extract(each));
        }
    }
}

void Deliveries::hold(const std::string &key, Busy &busy) {
    if (!std::exchange(busy.is_held, true)) {
        backlogs_.push_back({{partition_.id.first, key}, partition_.id.second, store::kAtClaim});
    }
}

void Deliveries::set_backlog(const std::string &key, Nanos pause, int64_t line) {
    const Now now = system_.clock().now();
    backlogs_.push_back({{partition_.id.first, key}, partition_.id.second, (now.wall + pause) / kMillisecond, line});
    read_at(pause == 0 ? 0 : coarse(now.mono + pause));
}

// An actor has left the messages of a key. If it has handled none at all, they wait for a moment, because the next
// actor may fail to start too. The first one gets back the fields with which it was read, so that a recorded start does
// not count against it. The mailbox of the next actor waits for them.
void Deliveries::give_back(const store::Message &first, Nanos pause) {
    const std::string key = first.actor.key;
    if (is_unstored(first)) {
        return release(key);
    }
    attempts_.push_back({store::row_of(first), store::Attempt::Then::waits, first.attempts, first.error, first.starts});
    const Nanos now = system_.clock().mono();
    expected_[key] = {.until = now + kPatience, .hidden_until = pause > 0 ? coarse(now + pause) : 0};
    set_expected(key, true);
    set_backlog(key, pause);
    if (first.line != 0 && first.backlog_due != 0) {  // it may be in its line, where it stays
        set_backlog(key, pause, first.line);
    }
    forget(key);
}

void Deliveries::release(const std::string &key) {
    if (find_busy(key)->is_held) {
        set_backlog(key, 0);
    }
    forget(key);
}

void Deliveries::forget(const std::string &key) {
    BusyKeys::node_type busy = recent_.extract(key);
    if (!busy) {
        busy = held_.extract(key);
    }
    MOTET_ASSERT(!busy.empty() && !find_busy(busy.key()));  // it was in exactly one of the two
    for (Unstored &each : busy.mapped().unstored) {
        given_up_.push_back(std::move(each.message));
        busy.mapped().needs_read = true;
    }
    bytes_ -= busy.mapped().bytes;
    MOTET_ASSERT(recent_.empty() && held_.empty() ? bytes_ == 0 : bytes_ >= 0);
    if (busy.mapped().needs_read) {
        has_unread_posts_ = true;
        read_at(0);
    }
}

// ---- Posts from outside

void Deliveries::count_lines(std::span<const store::Takeover::Line> lines) {
    for (const store::Takeover::Line &each : lines) {
        lines_.add(each.key, each.line, each.count);
        if (each.is_failing) {
            lines_.stall(each.key, each.line);
        }
    }
}

void Deliveries::expect(const std::string &key, int64_t line, Nanos now) {
    if (line != 0) {
        lines_.add(key, line, 1);
    }
    has_unread_posts_ = true;
    if (Busy *busy = find_busy(key)) {
        busy->has_expected = false;
        busy->needs_read = true;
    }
    ++expected_.emplace(key, Expected{now + kPatience, 0}).first->second.posts;
    set_expected(key, true);
    read_at(0);
}

// key can be a part of the entry that it erases.
void Deliveries::set_expected(const std::string &key, bool is_expected) {
    const auto entry = expected_.find(key);
    if (entry == expected_.end()) {
        return;
    }
    if (DurableActor *actor = find_actor(key)) {
        actor->posts().set_expected(is_expected);
    }
    if (!is_expected) {
        expected_.erase(entry);
    }
}

// Follows a read, so no wait ends while the store is away. A busy key gets its posts with a later read.
void Deliveries::end_waits(bool hides_posts, Nanos now) {
    catches_up_until_ = hides_posts && now < catches_up_until_ ? catches_up_until_ : 0;
    for (auto next = expected_.begin(); next != expected_.end();) {
        const auto &[key, expected] = *next++;
        if (const Busy *busy = find_busy(key);
            busy ? busy->stage <= Busy::Stage::suspect
                 : (!hides_posts && now >= expected.hidden_until) || now >= expected.until) {
            set_expected(key, false);
        }
    }
    if (!hides_posts && last_.quota > 0) {  // a read without a quota has looked at no backlog
        lines_.drop_if([this](const std::string &key) { return !find_busy(key) && !expected_.contains(key); });
    }
}

bool Deliveries::takes_unstored(const std::string &key) {
    const Busy *busy = find_busy(key);
    const bool has_room = !busy || (busy->takes_unstored && !busy->is_held && busy->bytes < kMaxAheadOfKey &&
                                    bytes_ < kMaxLargeOfPath / partition_.layout->count);
    return has_room && !has_unread_posts_ && !has_changes() && !system_.guardians().closing();
}

bool Deliveries::deliver_unstored(const store::Message &message, const store::Receipt &receipt, Nanos now) {
    const std::string &key = message.actor.key;
    Busy *busy = find_busy(key);
    const bool is_first = !busy;
    if (!given_up_.empty() || (busy && !busy->takes_unstored)) {
        return false;
    }
    if (busy && busy->stage == Busy::Stage::offered && !find_actor(key)->offer_more(message)) {
        busy->takes_unstored = false;
        return false;
    }
    if (is_first) {
        busy = &recent_[key];
        busy->needs_read = false;
        busy->takes_unstored = true;
    }
    busy->since = busy->stage == Busy::Stage::offered || is_first ? now : busy->since;
    busy->bytes += store::row_size(message);
    bytes_ += store::row_size(message);
    busy->unstored.push_back({message, receipt});
    if (busy->stage != Busy::Stage::offered) {
        busy->waiting.push_back(message);
    }
    if (is_first) {
        offer(key, *busy);
    }
    return true;
}

const store::Receipt *Deliveries::find_unstored(const std::string &key, const std::string &once) {
    if (const Busy *busy = find_busy(key)) {
        const auto found =
            std::ranges::find(busy->unstored, once, [](auto &each) -> auto & { return each.receipt.once; });
        return found == busy->unstored.end() ? nullptr : &found->receipt;
    }
    return nullptr;
}

// ---- Changes of rows

void Deliveries::add_changes(store::Batch &batch) {
    batch.attempts.insert(batch.attempts.end(), attempts_.begin(), attempts_.end());
    batch.backlogs.insert(batch.backlogs.end(), backlogs_.begin(), backlogs_.end());
    batch.gathers.insert(batch.gathers.end(), gathers_.begin(), gathers_.end());
    for (const store::Message &message : given_up_) {
        if (is_unstored(message)) {
            batch.posts.push_back(post_of(message));
        } else if (const store::Message failure = make_failure(Code::FAILED, message.error);
                   listener_of(message) == Listener::failed) {
            batch.handled.push_back(store::row_of(message));
            add_outcome(batch, message, &failure);
        } else {
            add_parking(batch, message, failure);
        }
    }
    sent_ = {attempts_.size(), backlogs_.size(), given_up_.size()};
}

// A start is recorded only between two batches, so this one had them all.
void Deliveries::confirm_changes() {
    const auto [attempts, backlogs, given_up] = std::exchange(sent_, {});
    MOTET_ASSERT(attempts <= attempts_.size() && backlogs <= backlogs_.size() && given_up <= given_up_.size());
    if (!std::exchange(gathers_, {}).empty() || backlogs > 0) {
        read_at(0);
    }
    attempts_.erase(attempts_.begin(), attempts_.begin() + static_cast<ptrdiff_t>(attempts));
    backlogs_.erase(backlogs_.begin(), backlogs_.begin() + static_cast<ptrdiff_t>(backlogs));
    given_up_.erase(given_up_.begin(), given_up_.begin() + static_cast<ptrdiff_t>(given_up));
    for (auto each = recent_.begin(); attempts > 0 && each != recent_.end(); ++each) {
        if (auto &[key, busy] = *each; busy.stage == Busy::Stage::recording) {
            busy.since = system_.clock().mono();
            offer(key, busy);
        }
    }
}

// ---- Suspects

std::optional<Deliveries::Trial> Deliveries::try_suspect(uint64_t random, bool is_alone) {
    MOTET_ASSERT(has_suspect());
    std::swap(suspects_[random % suspects_.size()], suspects_.back());
    const std::string key = std::move(suspects_.back());
    suspects_.pop_back();
    const auto found = held_.find(key);
    if (found == held_.end() || found->second.stage != Busy::Stage::suspect) {
        return std::nullopt;
    }
    Busy &busy = recent_.insert(held_.extract(found)).position->second;
    record_start(busy, is_alone);
    return Trial{key, attempts_.back()};
}

bool Deliveries::is_running(const Trial &trial) const {
    return std::ranges::any_of(std::array{&recent_, &held_}, [&](const BusyKeys *keys) {
        const auto found = keys->find(trial.key);
        return found != keys->end() && found->second.unrecorded &&
               found->second.unrecorded->message.id == trial.record.message.id;
    });
}

void Deliveries::note_company(Trial &trial) {
    if (std::exchange(trial.record.is_alone, false)) {
        attempts_.push_back(trial.record);
    }
}

}  // namespace motet::durable
