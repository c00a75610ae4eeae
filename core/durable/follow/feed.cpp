#include "core/durable/follow/feed.h"

#include <msgpack.hpp>

#include "core/base/assertion.h"
#include "core/base/config/value.h"
#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/durable/step/stored_message.h"
#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet::durable {

namespace {

constexpr size_t kMarkDigits = 8, kWriterDigits = 16;

uint64_t from_hex(std::string_view digits) { return whole_number<uint64_t>(digits, 16).value_or(0); }

int64_t size_in_memory(const std::string &item) { return std::ssize(item) + int64_t{sizeof item}; }

// An item is a map that begins with its id. Only the first byte, the size of that map, depends on its value.
bool has_number(std::string_view item, int64_t number) {
    return item.substr(1).starts_with(make_item(number, {}).substr(1));
}

// Returns an event of progress. item: one that make_item() has made, whose value the event gets.
std::string make_event(std::string_view kind, std::string_view item = {}) {
    const std::vector<MapEntry> entries = entries_of_map(view_of(item)).value_or(std::vector<MapEntry>());
    const bool has_value = entries.size() == 2;
    ByteSink event;
    BodyPacker(event).pack_map(has_value ? 2 : 1).pack("kind").pack(kind);
    if (has_value) {
        event.write(reinterpret_cast<const char *>(entries[1].whole.data()), entries[1].whole.size());
    }
    return {event.bytes.begin(), event.bytes.end()};
}

// Adds the items that fit into one page, and moves the cursor behind them.
void fill_page(News &news, int32_t most, auto first, auto last) {
    news.kind = News::Kind::page;
    for (int64_t bytes = 0; first != last && bytes < kMaxPageBytes && std::ssize(news.items) < most; ++first) {
        bytes += std::ssize(news.items.emplace_back(*first));
        ++news.after;
        MOTET_ASSERT(has_number(news.items.back(), news.after));  // no gap, and no item twice
    }
}

}  // namespace

Status resolve_cursor(FollowFields &fields) {
    constexpr size_t kNumberAt = kMarkDigits + kWriterDigits;
    const std::string text = std::exchange(fields.cursor, {});
    const std::string digits = text.substr(0, text.find('.')),
                      marks = text.substr(std::min(digits.size() + 1, text.size()));
    const std::optional<int64_t> number = text.empty() ? fields.after : parse_integer(digits);
    const bool has_marks = marks.size() > kNumberAt && marks.size() < kNumberAt + kWriterDigits &&
                           marks.find_first_not_of("0123456789abcdef") == marks.npos;
    if (!number || (digits != text && (!has_marks || *number <= 0 || digits != std::to_string(*number)))) {
        return {Code::INVALID, "a follower resumes after the cursor of a row, or a number, and not " + excerpt(text)};
    }
    fields.after = *number;
    if (has_marks) {
        fields.mark = from_hex(marks.substr(0, kMarkDigits));
        fields.writer = static_cast<int64_t>(from_hex(marks.substr(kMarkDigits, kWriterDigits)));
        fields.number = static_cast<int64_t>(from_hex(marks.substr(kNumberAt)));
    }
    return {};
}

int64_t ListFeed::resolve(const FollowFields &cursor) const {
    if (cursor.after < 0) {
        return std::max(counter_->last + cursor.after, counter_->trimmed);
    }
    return cursor.after == 0 && !cursor.continues ? counter_->trimmed : cursor.after;
}

// A list that has never had a row has no incarnation yet, so its followers accept whichever comes.
uint64_t ListFeed::mark() const { return counter_->last == 0 ? 0 : static_cast<uint32_t>(counter_->incarnation) | 1; }

News ListFeed::empty_page(int64_t after) const {
    return {.after = after, .mark = mark(), .type = type_, .commit = {counter_->writer, counter_->number}};
}

std::string ListFeed::item_of(int64_t number, std::string_view row) const {
    char digits[kWriterDigits];
    const char *const end = std::to_chars(digits, std::end(digits), counter_->number, 16).ptr;
    std::string item = make_item(number, row);
    ByteSink entry;
    BodyPacker(entry).pack("cursor").pack(std::to_string(number) + '.' + hex(mark(), kMarkDigits) +
                                          hex(static_cast<uint64_t>(counter_->writer), kWriterDigits) +
                                          std::string(std::cbegin(digits), end));
    ++item[0];  // the size of the map
    return item.append(entry.bytes.begin(), entry.bytes.end());
}

bool ListFeed::is_of_erased_list(const FollowFields &cursor) const { return cursor.mark != 0 && cursor.mark != mark(); }

void ListFeed::accept(FollowFields &cursor) const {
    if (counter_ && counter_->writer == cursor.writer && counter_->number >= cursor.number) {
        cursor.writer = 0;
    }
}

bool ListFeed::accept(FollowFields &cursor, const store::FoundRows &found) {
    cursor.writer = found.reached >= cursor.number ? 0 : cursor.writer;
    return cursor.writer == 0;
}

News ListFeed::gap_of_lost_commit() {
    return {.kind = News::Kind::gap,
            .type = "the store has lost rows since the follower's last one, as in a restore or a failover; begin "
                    "again at 0"};
}

News ListFeed::news(const FollowFields &cursor) const {
    if (!counter_) {
        return {News::Kind::needs_store};
    }
    if (is_of_erased_list(cursor)) {
        return {.kind = News::Kind::gap,
                .type = "the follower's row " + std::to_string(cursor.after) +
                        " is of another list, such as one that was erased; begin again at 0"};
    }
    const int64_t last = counter_->last, trimmed = counter_->trimmed;
    News news = empty_page(resolve(cursor));
    if (news.after > last) {
        return {.kind = News::Kind::gap,
                .type = "the last row has the number " + std::to_string(last) + ", but the follower has had " +
                        std::to_string(news.after) +
                        "; the entity may have been erased or the store restored, so begin again at 0"};
    }
    // A follower that was there already still gets rows that were removed just after their commit.
    const bool is_in_memory = last - news.after <= std::ssize(items_);
    if (news.after < trimmed && !(cursor.continues && is_in_memory)) {
        return {.kind = News::Kind::gap,
                .type = "the rows up to " + std::to_string(trimmed) + " were removed, but the follower has had only " +
                        std::to_string(news.after) + "; begin again at 0"};
    }
    if (!is_in_memory || cursor.writer != 0) {
        news.kind = News::Kind::needs_store;
    } else if (news.after < last) {
        fill_page(news, page_items_, items_.end() - (last - news.after), items_.end());
    }
    return news;
}

store::RowRange ListFeed::range(const FollowFields &cursor) const {
    if (!counter_ || is_of_erased_list(cursor) || cursor.writer != 0) {
        return {.table = {}, .key = {}, .writer = cursor.writer};
    }
    return {{}, {}, std::min(resolve(cursor), counter_->last) + 1, counter_->last, false, page_items_, kMaxPageBytes};
}

News ListFeed::take(const store::RowRange &range, const store::FoundRows &found) {
    counter_ = counter_.value_or(found.counter);
    if (range.most == 0 ||
        found.counter.trimmed >= std::get<int64_t>(*range.first)) {  // the next news() names that gap
        return {};
    }
    News news = empty_page(std::get<int64_t>(*range.last));
    news.kind = News::Kind::page;
    int64_t bytes = 0;
    for (const auto &[id, data] : found.rows) {
        news.items.push_back(item_of(std::get<int64_t>(id), data));
        bytes += std::ssize(data);
    }
    if (std::ssize(found.rows) >= range.most || bytes >= range.most_bytes) {
        news.after = std::get<int64_t>(found.rows.back().id);
    }
    return news;
}

// Any change but an append empties the memory, so the followers that are behind read the store.
void ListFeed::confirmed(const StepRows &rows, size_t table, store::LastCommit commit) {
    const std::optional<store::Counter> before = counter_;
    if (const auto counter = rows.counters.find(table); counter != rows.counters.end()) {
        counter_ = counter->second;  // the one that a read is about to bring can be older
        counter_->writer = commit.writer;
        counter_->number = commit.number;
    }
    if (!before) {
        return;
    }
    int64_t last = before->last;
    for (auto each = rows.changes.lower_bound({table, 0}); each != rows.changes.end() && each->first.first == table;
         ++each) {
        const int64_t number = std::get<int64_t>(each->first.second);
        if (number != last + 1 || !each->second) {
            shrink(0);
        }
        if (number > last && each->second) {
            bytes_ += size_in_memory(items_.emplace_back(item_of(number, each->second->data)));
            last = number;
        }
    }
    if (last != counter_->last) {
        shrink(0);
    }
    MOTET_ASSERT(items_.empty() || has_number(items_.back(), counter_->last));
}

int64_t ListFeed::shrink(int64_t most) {
    for (; bytes_ > most; items_.pop_front()) {
        bytes_ -= size_in_memory(items_.front());
    }
    MOTET_ASSERT(items_.empty() == (bytes_ == 0));
    return bytes_;
}

uint64_t StateFeed::mark() {
    if (mark_ == 0 && state_) {
        mark_ = stable_hash(state_->data) | 1;
    }
    return mark_;
}

News StateFeed::news(const FollowFields &cursor) {
    if (mark() != 0 && mark() == cursor.mark) {
        return {.mark = mark()};
    }
    return state_ ? News{News::Kind::page, 0, mark(), state_->type, {state_->data}} : News{News::Kind::needs_store};
}

void StateFeed::set(std::shared_ptr<const store::State> state) {
    state_ = state ? std::move(state) : std::make_shared<const store::State>(store::State{type_, 0, "\x80"});
    mark_ = 0;
}

int64_t StateFeed::shrink(int64_t most) {
    if (state_ && std::ssize(state_->data) > most) {
        mark();
        state_ = nullptr;
    }
    return state_ ? std::ssize(state_->data) : 0;
}

News ProgressFeed::news(const FollowFields &cursor, bool is_complete) const {
    MOTET_ASSERT(!has_ended_ || (!is_live_ && items_.empty()));
    const uint64_t mark = Random::mix(serial_ + static_cast<uint64_t>(run_.second)) | 1;
    News news{.after = cursor.after, .mark = cursor.mark, .type = type_};
    if (is_live_) {
        const int64_t position = cursor.mark == mark ? std::max<int64_t>(cursor.after, 0) : 0;
        if (position < std::ssize(items_)) {
            news.after = position;
            news.mark = mark;
            fill_page(news, page_items_, items_.begin() + position, items_.end());
            for (std::string &item : news.items) {
                item = make_event("item", item);
            }
            if (position == 0) {
                news.items.insert(news.items.begin(), make_event("begin"));
            }
        }
    } else if (cursor.mark != 0 && (is_known() || is_complete)) {
        news = {News::Kind::page, 0, 0, type_, {make_event("end")}};
    }
    return news;
}

// The items of a run that is withdrawn stay for a while. Its outcome can be on its way, and lose against a cancel.
ProgressAnswer ProgressFeed::take(const Progress &progress, bool has_room, Nanos now) {
    const std::pair run(progress.started, progress.run);
    const bool is_same_task = progress.serial == serial_;
    if (is_same_task ? has_ended_ : !has_ended_ && is_known() && run.first < run_.first) {
        return {0, true};
    }
    if (!is_same_task || run > run_) {
        drop_items();
        serial_ = progress.serial;
        run_ = run;
        is_live_ = true;
        has_ended_ = false;
        type_ = std::string(progress.type) + ".event";
    } else if (run < run_) {
        return {progress.first + progress.items.size(), false};
    }
    heard_at_ = now;
    for (uint64_t next = items_.size(); has_room && bytes_ < int64_t{4} * int64_t{kMaxProgressBytes} &&
                                        next >= progress.first && next - progress.first < progress.items.size();
         ++next) {
        const Bytes item = progress.items[next - progress.first];
        bytes_ += size_in_memory(items_.emplace_back(
            make_item(static_cast<int64_t>(next + 1), {reinterpret_cast<const char *>(item.data()), item.size()})));
    }
    is_live_ = is_live_ && !progress.is_withdrawn;
    return {items_.size(), false};
}

void ProgressFeed::drop_items() {
    items_ = std::vector<std::string>();
    bytes_ = 0;
}

void ProgressFeed::end() {
    drop_items();
    is_live_ = false;
    has_ended_ = true;
}

bool ProgressFeed::expire(Nanos now) {
    if (is_known() && now - heard_at_ > 20 * kProgressPause) {
        *this = ProgressFeed(page_items_);
    }
    return is_known();
}

}  // namespace motet::durable
