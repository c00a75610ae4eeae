#include "core/durable/follow/followers.h"

#include <msgpack.hpp>

#include "core/base/assertion.h"
#include "core/call/deferral.h"
#include "core/durable/follow/page_check.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/remote/peer/remote_ref.h"

namespace motet::durable {

namespace {

constexpr int64_t kMaxFollowersOfNode = 256 << 10;  // a waiter and its feed take about 2 KiB
constexpr int64_t kMaxCachedOfNode = int64_t{64} << 20;
constexpr int64_t kMaxProgressOfNode = int64_t{256} << 20;

void pack_items(BodyPacker &packer, const std::vector<std::string> &items) {
    packer.pack_array(static_cast<uint32_t>(items.size()));
    for (const std::string &item : items) {
        pack_value(packer, view_of(item));
    }
}

ByteVector encode_page(const News &news, const Contracts &contracts) {
    std::vector<std::string> retired, state;
    if (const contract::Schema *schema =
            news.items.empty() ? nullptr : contracts.reader_of(schema_name_of(news.type))) {
        retired = contracts.retired_in(schema->class_name());
        std::ranges::move(contracts.releases().listed_in(schema->class_name(), &contract::Hosting::retired),
                          std::back_inserter(retired));
        std::ranges::sort(retired);
        retired.erase(std::unique(retired.begin(), retired.end()), retired.end());
        for (const contract::Field &field : schema->fields_of_state()) {
            state.push_back(field.key);
        }
    }
    return encode_body<FollowPage>(
        news.type, [&](BodyPacker &packer) { pack_items(packer, news.items); }, news.after, news.mark,
        news.commit.writer, news.commit.number, retired, state);
}

}  // namespace

Followers::~Followers() {
    for (auto &[name, entry] : entries_) {
        account(entry, 0);
        count(name, entry, 0);
        load_.waiters -= std::ssize(entry.waiters);
    }
    load_.feeds -= std::ssize(entries_);
    MOTET_ASSERT(load_.feeds > 0 || (load_.waiters == 0 && load_.cached == 0 && load_.progress == 0));
}

void Followers::account(Entry &entry, int64_t bytes) {
    (std::holds_alternative<ProgressFeed>(entry.feed) ? load_.progress : load_.cached) +=
        bytes - std::exchange(entry.bytes, bytes);
    MOTET_ASSERT(load_.cached >= 0 && load_.progress >= 0);
}

void Followers::count(const Name &name, Entry &entry, int64_t followers) {
    if (followers != entry.followers) {
        load_.counts.add({layout_.path, name.first}, followers - std::exchange(entry.followers, followers));
    }
}

int64_t Followers::Entry::waiting_followers() const {
    int64_t sum = 0;
    for (const auto &[question, cursor, until] : waiters) {
        if (!question->read && question->is_awaited()) {
            sum += std::clamp<int64_t>(cursor.followers, 1, FollowFields::kMaxFollowers);
        }
    }
    return sum;
}

// REQUIRES: it can be followed.
Followers::Entry &Followers::entry_of(const Name &name, Nanos now) {
    auto found = entries_.find(name);
    if (found == entries_.end()) {
        const std::string &what = name.second;
        const std::string entities = layout_.path.substr(layout_.path.rfind('/') + 1);
        const auto table = std::ranges::find(layout_.tables, what, &store::Table::collection);
        MOTET_ASSERT(what[0] == kTaskPrefix || what == kFollowedState || table != layout_.tables.end());
        found = entries_
                    .emplace(name, what[0] == kTaskPrefix ? Entry{ProgressFeed(load_.page_items)}
                                   : what == kFollowedState
                                       ? Entry{StateFeed(entities)}
                                       : Entry{ListFeed(entities + "." + what + ".row", load_.page_items),
                                               static_cast<size_t>(table - layout_.tables.begin())})
                    .first;
        ++load_.feeds;
    }
    found->second.used_at = now;
    changed_.insert(name);
    return found->second;
}

void Followers::add_waiter(const Name &name, Waiter waiter, Nanos now) {
    Entry &entry = entry_of(name, now);
    entry.waiters.push_back(std::move(waiter));
    ++load_.waiters;
}

void Followers::take(std::shared_ptr<Question> question, Nanos now) {
    if (const RowRead *read = question->read.get()) {
        return add_waiter({question->key, kTaskPrefix + read->task}, {question, {}, now}, now);
    }
    const Status status =
        question->message->type() == types::follow ? add_follower(question, now) : add_progress(*question, now);
    if (!status.ok()) {
        refuse(*question, status.code(), name_in_text({layout_.path, question->key}) + ": " + status.message(),
               status.reason());
    }
}

Status Followers::add_follower(const std::shared_ptr<Question> &question, Nanos now) {
    std::optional<FollowFields> cursor =
        decode<FollowFields>(question->message->payload(), {.text = kMaxStoredNameSize});
    const std::string what = cursor ? folded(cursor->what) : "";
    if (!cursor || question->message->payload().size() > 1024 || (what == kFollowedProgress) == cursor->task.empty()) {
        return {Code::INVALID, "a follower names a list, the state, or the progress with the name of a task"};
    }
    if (!layout_.can_be_followed(what)) {
        const std::string_view of_class = std::string_view(layout_.path).substr(layout_.path.rfind('/') + 1);
        if (Contracts::of(question->message->sender()->system())
                .is_allowed_elsewhere(of_class, &contract::Hosting::followed, what)) {
            return Status(Code::UNHANDLED, "it needs a host of another release: this one does not let callers follow " +
                                               excerpt(cursor->what))
                .with(Reason::given_back);
        }
        const std::vector<std::string> &open = layout_.settings.followed;
        return {Code::UNTRUSTED, excerpt(cursor->what) +
                                     " cannot be followed; its class must list it in the option followed, which has " +
                                     (open.empty() ? "nothing" : joined(open))};
    }
    // Clients can take only half of the room, so that they cannot lock out the members.
    const auto *remote = dynamic_cast<const RemoteRef *>(question->message->sender());
    if (const int64_t limit = kMaxFollowersOfNode / (remote && !remote->peer().is_member ? 2 : 1);
        std::max(load_.waiters, load_.feeds) >= limit) {
        return {Code::QUEUE_FULL, "its node already has " + std::to_string(limit) + " followers"};
    }
    const Name name{question->key, what == kFollowedProgress ? kTaskPrefix + cursor->task : what};
    const Nanos until = cursor->continues ? now + kLongestWait : now;
    add_waiter(name, {question, std::move(*cursor), until}, now);
    return {};
}

Status Followers::add_progress(const Question &question, Nanos now) {
    const std::optional<Progress> progress = decode<Progress>(question.message->payload(), {.text = 1024});
    if (!progress || progress->serial == 0) {
        return {Code::MALFORMED, "the progress of a task cannot be read"};
    }
    const bool has_room = load_.progress < kMaxProgressOfNode;
    Entry &entry = entry_of({question.key, kTaskPrefix + std::string(progress->task)}, now);
    ProgressFeed &feed = std::get<ProgressFeed>(entry.feed);
    const ProgressAnswer result = feed.take(*progress, has_room, now);
    account(entry, feed.shrink(0));
    if (!has_room && !result.has_ended) {
        return {Code::QUEUE_FULL, "its node already holds 256 MiB of progress"};
    }
    answer(question, types::task_progress, encode_fields(result));
    return {};
}

void Followers::confirmed(const std::string &key, const Step &step, store::LastCommit commit) {
    for (auto each = entries_.lower_bound({key, ""}); each != entries_.end() && each->first.first == key; ++each) {
        const std::string &what = each->first.second;
        auto &feed = each->second.feed;
        const auto is_of_it = [&what](const store::Message &message) {
            return message.is_of_task && what == kTaskPrefix + message.name;
        };
        const auto ends_task = [&](const store::Reminder &change) {
            return change.cancels_all() || is_of_it(change.message);
        };
        if (auto *list = std::get_if<ListFeed>(&feed); list && step.rows) {
            list->confirmed(*step.rows, each->second.table, commit);
            if (step.has_deleted()) {
                each->second.need.reset();
            }
        } else if (auto *state = std::get_if<StateFeed>(&feed); state && step.save) {
            state->set(*step.save);
            each->second.need.reset();
        } else if (auto *progress = std::get_if<ProgressFeed>(&feed);
                   progress &&
                   (std::ranges::any_of(step.reminders, ends_task) ||
                    (step.handled && is_of_it(*step.handled) && !step.comes_again() && step.fate != Fate::is_parked))) {
            progress->end();
        } else {
            continue;
        }
        changed_.insert(each->first);
    }
}

// Progress stays, because an entity that is about to move can still read it.
void Followers::fail_all(const std::string &why, const std::string *key) {
    for (auto each = key ? entries_.lower_bound({*key, ""}) : entries_.begin();
         each != entries_.end() && (!key || each->first.first == *key);) {
        Entry &entry = each->second;
        load_.waiters -= static_cast<int64_t>(entry.waiters.remove_if([&why](const Waiter &waiter) {
            if (!waiter.question->read) {
                refuse(*waiter.question, Code::STOPPED, why);
            }
            return !waiter.question->read;
        }));
        if (std::holds_alternative<ProgressFeed>(entry.feed)) {
            ++each;
            continue;
        }
        account(entry, 0);
        count(each->first, entry, 0);
        --load_.feeds;
        changed_.erase(each->first);
        each = entries_.erase(each);
    }
}

// A follower is known here only while its ask waits, and a busy list answers all asks again and again. So the count of
// followers is the most that have waited at once since the last tick.
bool Followers::tick(Nanos now) {
    constexpr Nanos kIdle = 5 * kSecond;
    for (auto each = entries_.begin(); each != entries_.end();) {
        Entry &entry = each->second;
        auto *progress = std::get_if<ProgressFeed>(&entry.feed);
        const bool has_task = progress && progress->expire(now);
        load_.waiters -= static_cast<int64_t>(
            entry.waiters.remove_if([](const Waiter &waiter) { return !waiter.question->is_awaited(); }));
        MOTET_ASSERT(load_.waiters >= std::ssize(entry.waiters) && load_.feeds >= std::ssize(entries_));
        count(each->first, entry, std::exchange(entry.most_waiters, entry.waiting_followers()));
        if (entry.waiters.empty() && !has_task && now - entry.used_at >= kIdle) {
            account(entry, 0);
            count(each->first, entry, 0);
            --load_.feeds;
            changed_.erase(each->first);
            each = entries_.erase(each);
            continue;
        }
        if (progress || (!entry.waiters.empty() && entry.waiters.front().until <= now)) {
            changed_.insert(each->first);
        }
        ++each;
    }
    return has_work();
}

std::vector<Followers::Need> Followers::serve(Nanos now) {
    std::vector<Need> needs;
    for (const Name &name : std::exchange(changed_, {})) {
        Entry &entry = entries_.at(name);
        entry.most_waiters = std::max(entry.most_waiters, entry.waiting_followers());
        serve(name, entry, now, needs);
        const int64_t most = load_.cached < kMaxCachedOfNode ? kMaxPageBytes : 0;
        account(entry, std::visit([most](auto &feed) { return feed.shrink(most); }, entry.feed));
        if (!entry.need.expired()) {
            changed_.insert(name);
        }
    }
    return needs;
}

// Most followers of a feed have the same cursor, and share one page.
void Followers::serve(const Name &name, Entry &entry, Nanos now, std::vector<Need> &needs) {
    auto *list = std::get_if<ListFeed>(&entry.feed);
    auto *progress = std::get_if<ProgressFeed>(&entry.feed);
    const size_t others = needs.size();
    std::optional<std::tuple<int64_t, uint64_t, bool, int64_t>> last;
    News news;
    ByteVector page;
    const auto is_served = [&](Waiter &waiter) {
        auto &[question, cursor, until] = waiter;
        if (question->read) {
            const bool is_known = progress->is_known() || now >= complete_at_;
            if (is_known) {
                answer(*question, question->message->type(), make_page(progress->items()));
            }
            return is_known;
        }
        if (list) {
            list->accept(cursor);
        }
        if (const auto own = std::tie(cursor.after, cursor.mark, cursor.continues, cursor.writer);
            !last || *last != own) {
            last = own;
            news = list       ? list->news(cursor)
                   : progress ? progress->news(cursor, now >= complete_at_)
                              : std::get<StateFeed>(entry.feed).news(cursor);
            page = encode_page(news, load_.contracts);
        }
        if (news.kind == News::Kind::needs_store && entry.need.expired()) {  // that of the oldest waiter
            needs.push_back(
                {name, list ? std::optional(list->range(cursor)) : std::nullopt, question, std::make_shared<char>()});
            entry.need = needs.back().ticket;
        } else if (news.kind == News::Kind::gap) {
            report_gap(*question, name, news);
            return true;
        } else if (news.kind == News::Kind::page || (news.kind == News::Kind::none && now >= until)) {
            answer(*question, types::follow_page, page);
            return true;
        }
        return false;
    };
    if (const size_t served = entry.waiters.remove_if(is_served); served > 0) {
        load_.waiters -= static_cast<int64_t>(served);
        entry.used_at = now;
    }
    if (list && needs.size() > others) {
        needs.back().range->table = layout_.tables[entry.table];
        needs.back().range->key = name.first;
    }
}

void Followers::report_gap(const Question &question, const Name &name, const News &gap) const {
    refuse(question, Code::NOT_FOUND,
           "the " + name.second + " of " + name_in_text({layout_.path, name.first}) + " have a gap: " + gap.type);
}

// Returns nullptr if the feed has ended or changed since it has asked.
Followers::Entry *Followers::find_needy(const Need &need) {
    const auto found = entries_.find(need.feed);
    if (found == entries_.end() || found->second.need.lock() != need.ticket) {
        return nullptr;
    }
    found->second.need.reset();
    return &found->second;
}

// A cursor that counts from the end has moved if rows were added meanwhile. Its follower still gets this page, or it
// would never get one from a busy list.
void Followers::take_rows(const Need &need, const store::FoundRows &found) {
    Entry *const needy = find_needy(need);
    if (!needy) {
        return;
    }
    Entry &entry = *needy;
    ListFeed &list = std::get<ListFeed>(entry.feed);
    const News news = found.error.empty() ? list.take(*need.range, found) : News();
    const ByteVector page = encode_page(news, load_.contracts);
    load_.waiters -= static_cast<int64_t>(entry.waiters.remove_if([&](Waiter &waiter) {
        if (!found.error.empty()) {
            refuse(*waiter.question, Code::FAILED, found.error);
            return true;
        }
        if (waiter.cursor.writer != 0) {  // one that has come after the read can name a later commit than that has seen
            const bool is_lost = waiter.cursor.writer == need.range->writer &&
                                 !ListFeed::accept(waiter.cursor, found) && waiter.question == need.question;
            if (is_lost) {
                report_gap(*waiter.question, need.feed, ListFeed::gap_of_lost_commit());
            }
            return is_lost;
        }
        const bool is_its = news.kind == News::Kind::page &&
                            (waiter.question == need.question || list.range(waiter.cursor).first == need.range->first);
        if (is_its) {
            answer(*waiter.question, types::follow_page, page);
        }
        return is_its;
    }));
}

void Followers::take_state(const Need &need, std::shared_ptr<const store::State> state) {
    if (Entry *entry = find_needy(need)) {
        std::get<StateFeed>(entry->feed).set(std::move(state));
    }
}

}  // namespace motet::durable
