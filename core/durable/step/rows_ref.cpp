#include "core/durable/step/rows_ref.h"

#include <algorithm>
#include <ranges>

#include "core/base/assertion.h"
#include "core/base/config/value.h"
#include "core/base/json.h"
#include "core/base/text.h"
#include "core/durable/step/indexes.h"
#include "core/durable/step/row_reader.h"
#include "core/durable/step/row_skips.h"
#include "core/durable/step/stored_message.h"
#include "core/durable/step/unknown_fields.h"
#include "core/features/contract/contracts.h"
#include "core/features/contract/sql_json.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/message/value_check.h"

namespace motet::durable {

namespace {

Result<StepRows *> writable_rows(const OpenStep::Access &open, size_t more) {
    constexpr size_t kOfChange = 128;
    Result<Step *> step = open.writable(more + kOfChange);
    if (!step.ok()) {
        return std::move(step.status());
    }
    return &step.value()->changed_rows();
}

// Adds the changes of a step within a range, unless there are later ones. Returns whether it has cleared all rows.
bool add_edits(RowEdits &edits, const Step *step, size_t table, const store::RowRange &range) {
    if (!step || !step->rows) {
        return false;
    }
    const StepRows &rows = *step->rows;
    for (auto each = rows.changes.lower_bound({table, range.first.value_or(0)});
         each != rows.changes.end() && each->first.first == table && (!range.last || each->first.second <= *range.last);
         ++each) {
        edits.emplace(each->first.second, each->second);
    }
    return rows.cleared.contains(table) && rows.cleared.at(table) == INT64_MAX;
}

// Begins a read behind the deletions that an earlier one of its step has passed.
void skip_deletions(RowRead &read, StepRows &rows) {
    std::optional<store::RowId> &bound = read.range.is_reversed ? read.range.last : read.range.first;
    const RowSkips::Start start{read.table, read.range.is_reversed, bound};
    if (!rows.skips) {
        rows.skips = std::make_shared<RowSkips>();
    }
    if (std::optional<store::RowId> first = rows.skips->find(start)) {
        bound = std::move(first);
    }
    read.on_first = [skips = rows.skips, start, puts = rows.skips->puts()](const store::RowId &id) {
        skips->add(start, id, puts);
    };
}

// Ends a read at the row with which its own step has written enough for it.
void end_at_own_rows(RowRead &read, const StepRows &rows) {
    store::RowRange &range = read.range;
    if (range.first && range.last && *range.first > *range.last) {
        return;
    }
    const auto begin = rows.changes.lower_bound({read.table, range.first.value_or(0)});
    const auto end = range.last ? rows.changes.upper_bound({read.table, *range.last})
                                : rows.changes.lower_bound({read.table + 1, 0});
    const auto walk = [&](auto changes, std::optional<store::RowId> &bound) {
        int32_t left = read.limit;
        for (const auto &[place, row] : changes) {
            if (row && !read.edits.contains(place.second) && --left == 0) {
                bound = place.second;
                return;
            }
        }
    };
    const std::ranges::subrange changes(begin, end);
    range.is_reversed ? walk(changes | std::views::reverse, range.first) : walk(changes, range.last);
}

// Returns how many rows a read needs from the store, so that enough are left after its edits.
int32_t count_needed(const RowRead &read) {
    const auto is_deletion = [](const auto &each) { return !each.second; };
    return read.limit + static_cast<int32_t>(std::ranges::count_if(read.edits, is_deletion));
}

}  // namespace

Result<RowsRef> RowsRef::of(const StepRef &step, std::string_view collection) {
    const std::vector<store::TableRef> &tables = step.actor().partition->layout->tables;
    for (size_t index = 0; index < tables.size(); ++index) {
        if (tables[index]->kind != store::Table::Kind::state && equal_folded(tables[index]->collection, collection)) {
            return RowsRef(step, index);
        }
    }
    return Status(Code::INVALID, name_in_text(step.actor().id) + " has no collection " + excerpt(collection) +
                                     "; declare it as a field of the class");
}

Status RowsRef::invalid(const std::string &why) const {
    return {Code::INVALID, "the " + table().collection + " of " + name_in_text(actor_.id) + ": " + why};
}

// least: the lowest number that a list accepts.
Result<store::RowId> RowsRef::parse(std::string_view id, int64_t least) const {
    constexpr size_t kMaxId = 512;
    if (is_list()) {
        const std::optional<int64_t> number = parse_integer(id);
        if (!number || *number < least) {
            return invalid("the rows of a list have numbers from 1, and not " + excerpt(id));
        }
        return store::RowId(*number);
    }
    if (id.empty() || id.size() > kMaxId || !is_utf8(id) || id.find('\0') != std::string_view::npos) {
        return invalid("an id has 1 to 512 bytes of UTF-8 without NUL, and is not " + excerpt(id));
    }
    return store::RowId(std::string(id));
}

Result<int64_t> RowsRef::last_number() const {
    if (!is_list()) {
        return invalid("only the rows of a list have numbers, and this is a map");
    }
    const OpenStep::Access open(actor_.open_step(), step_.number());
    if (Status running = open.check_running(); !running.ok()) {
        return running;
    }
    return counter(open).last;
}

// A put must not erase a value that this release does not know. So if another one has further fields, the row is read
// like any other, although the handler does not wait for that; see RowChecks.
Status RowsRef::check_replaced(std::string_view id, const contract::Schema &schema) const {
    constexpr Nanos kTimeToRead = 30 * kSecond;
    System &system = step_.system();
    const std::vector<std::string> further = Contracts::of(system).releases().further_fields(schema);
    const auto are_dispensable = [&] {
        const std::vector<std::string> names = actor_.open_step().queue.dispensable(*actor_.partition->layout);
        return std::ranges::all_of(further, [&](const std::string &each) { return contract::has_name(names, each); });
    };
    if (further.empty() || are_dispensable()) {
        return {};
    }
    Result<Ref> reader = get(id);
    std::shared_ptr<RowFaults> faults;
    if (const OpenStep::Access open(actor_.open_step(), step_.number()); reader.ok() && open.step()) {
        open.step()->checks_rows = true;
        faults = open.step()->row_faults;
    }
    if (!faults) {
        return std::move(reader.status());
    }
    faults->begin_check();
    const auto done = [faults](Status result, Envelope *page) {
        const OwnedEnvelope own(page);
        faults->end_check(result);
    };
    const TypeId type = learn_type(schema.name.substr(0, schema.name.rfind('.')) + ".page");
    Result<Ptr<Ask>> sent =
        Ask::send(system, *reader.value(), type, {}, AskOptions(kTimeToRead).without_caller(), {}, done);
    if (!sent.ok()) {
        faults->end_check(sent.status());
    }
    return std::move(sent.status());
}

// The JSON is made here, so that the writer's thread has no such work, and the step learns of a malformed payload.
Status RowsRef::put(std::optional<std::string_view> id, TypeId type, Bytes payload) const {
    Result<store::RowId> place = id ? parse(*id, 1)
                                 : is_list()
                                     ? Result<store::RowId>(store::RowId())
                                     : invalid("only a list can append a row, and this is a map; give it an id");
    Result<store::Message> made = place.ok() ? make_row(type, payload) : std::move(place.status());
    if (!made.ok()) {
        return std::move(made.status());
    }
    const contract::Schema *schema = Contracts::of(step_.system()).reader_of(made.value().type);
    if (!schema && actor_.open_step().of_class != 0) {
        return invalid("a row needs a declared type, and " + made.value().type + " is none");
    }
    Result<std::string> json = contract::sql_json(schema, payload, "value");
    if (!json.ok()) {
        return invalid("a row is the MessagePack map {\"value\": X}, but " + json.status().message());
    }
    constexpr size_t kLevelsOfPage = 2;
    Status fits = check_stored_value(payload, kLevelsOfPage);
    if (fits = fits.ok() ? check_indexed_values(table(), json.value()) : std::move(fits); !fits.ok()) {
        return invalid("a row cannot be stored: " + fits.message());
    }
    auto row = std::make_shared<const store::Row>(store::Row{std::move(made.value().data), std::move(json.value())});
    if (Status begun = id && schema ? check_replaced(*id, *schema) : Status(); !begun.ok()) {
        return begun;
    }

    const OpenStep::Access open(actor_.open_step(), step_.number());
    Result<StepRows *> rows = writable_rows(open, row->data.size() + row->json.size());
    if (!rows.ok()) {
        return std::move(rows.status());
    }
    const store::Counter now = counter(open);
    if (!id) {
        place.value() = now.last + 1;
        const int64_t incarnation =
            now.last > 0 ? now.incarnation : static_cast<int64_t>(step_.system().secret_number() >> 1);
        rows.value()->counters[index_] = {now.last + 1, now.trimmed, incarnation};
    } else if (const int64_t *number = std::get_if<int64_t>(&place.value());
               number && (*number <= now.trimmed || *number > now.last)) {
        return invalid("the row " + std::to_string(*number) +
                       (*number > now.last ? " was never appended" : " was cleared") +
                       ", so it cannot be replaced; append a new one");
    }
    if (const std::shared_ptr<RowSkips> &skips = rows.value()->skips) {
        skips->note_put(index_, place.value());
    }
    rows.value()->changes[{index_, std::move(place.value())}] = std::move(row);
    return {};
}

Status RowsRef::erase(std::string_view id) const {
    Result<store::RowId> place = parse(id, 1);
    const OpenStep::Access open(actor_.open_step(), step_.number());
    Result<StepRows *> rows = place.ok() ? writable_rows(open, id.size()) : std::move(place.status());
    if (!rows.ok()) {
        return std::move(rows.status());
    }
    const int64_t stored = is_list() && open.state().counters ? open.state().counters[index_].last : 0;
    if (is_list() && std::get<int64_t>(place.value()) > stored) {  // later reads need not pass over its deletion
        rows.value()->changes.erase({index_, place.value()});
    } else {
        rows.value()->changes[{index_, std::move(place.value())}] = nullptr;
    }
    return {};
}

Status RowsRef::clear(int64_t through) const {
    if (!is_list() && through != INT64_MAX) {
        return invalid("only a list can be cleared up to a number, and this is a map");
    }
    const OpenStep::Access open(actor_.open_step(), step_.number());
    const store::Counter now = counter(open);
    through = is_list() ? std::min(through, now.last) : through;
    if (through <= now.trimmed) {
        return open.check_running();
    }
    Result<StepRows *> rows = writable_rows(open, 0);
    if (!rows.ok()) {
        return std::move(rows.status());
    }
    StepRows &own = *rows.value();
    const bool is_long = through - now.trimmed >= actor_.open_step().queue.thresholds.cleared_rows;
    own.has_long_clear = own.has_long_clear || own.cleared.contains(index_) || is_long;
    own.clear(index_, through);
    if (is_list()) {
        own.counters[index_] = {now.last, through, now.incarnation};
    }
    return {};
}

Result<Ref> RowsRef::get(std::string_view id) const {
    Result<store::RowId> place = parse(id, INT64_MIN);
    if (!place.ok()) {
        return std::move(place.status());
    }
    return make_reader({.range = {.table = {}, .key = {}, .first = place.value(), .last = place.value()}, .limit = 1});
}

// A text has no predecessor, so a bound is read too, and then left out as if the step had deleted it.
Result<Ref> RowsRef::read(std::string_view after, std::string_view before, int32_t limit) const {
    if (limit == kAll) {
        limit = kMaxRead + 1;  // answer_read() refuses a page that has this last row
    } else if (limit < -kMaxRead || limit > kMaxRead) {
        return invalid("one read returns at most 10,000 rows, and not " + std::to_string(std::abs(int64_t{limit})));
    }
    RowRead read{.range = {.table = {}, .key = {}, .is_reversed = limit < 0}, .limit = std::abs(limit)};
    for (const auto &[text, bound] : {std::pair(after, &read.range.first), {before, &read.range.last}}) {
        if (text.empty()) {
            continue;
        }
        Result<store::RowId> place = parse(text, INT64_MIN);
        if (!place.ok()) {
            return std::move(place.status());
        }
        *bound = place.value();
        read.edits.emplace(std::move(place.value()), nullptr);
    }
    return make_reader(std::move(read));
}

// No read waits for a commit. What the store may still lack is laid over its answer.
Result<Ref> RowsRef::make_reader(RowRead read) const {
    store::RowRange &range = read.range;
    range.table = actor_.partition->layout->tables[index_];
    range.key = actor_.id.key;
    read.table = index_;
    read.layout = actor_.partition->layout;
    read.queue = &actor_.open_step().queue;
    range.most_bytes = Step::kMaxBytes;

    const OpenStep::Access open(actor_.open_step(), step_.number());
    if (Status running = open.check_running(); !running.ok()) {
        return running;
    }
    Step *step = open.step();
    read.step = step ? step->number : kCurrentStep;
    read.load = step ? step->load : actor_.open_step().load();
    if (step && !step->row_faults) {
        step->row_faults = std::make_shared<RowFaults>();
    }
    read.faults = step ? step->row_faults : nullptr;
    const bool meets_own_rows = step && step->rows && read.limit > 0 && (!range.first || range.first != range.last);
    if (meets_own_rows) {
        skip_deletions(read, *step->rows);
    }
    if (is_list()) {  // this also passes over rows that wait for a vacuum
        range.first = std::max(range.first.value_or(0), store::RowId(counter(open).trimmed + 1));
    }
    if (meets_own_rows) {
        end_at_own_rows(read, *step->rows);
    }
    const bool is_cleared = add_edits(read.edits, step, index_, range);
    range.most = count_needed(read);
    const bool is_current = step && !actor_.is_void(read.load);  // otherwise, its memory may be out of date
    std::optional<store::FoundRows> cached;
    if (const RowCache *cache = open.state().rows.get(); is_cleared || read.limit == 0) {
        cached.emplace();
    } else if (cache && is_current) {
        cached = cache->find(index_, range);
    }
    if (!cached) {
        const std::vector<std::shared_ptr<const Step>> earlier = actor_.output().unconfirmed();
        for (auto each = earlier.rbegin(); each != earlier.rend(); ++each) {
            const bool has_cleared = add_edits(read.unconfirmed, each->get(), index_, range);
            MOTET_ASSERT(!has_cleared);  // that is a long clear, which no step follows before it is stored
        }
        read.edits.insert(read.unconfirmed.begin(), read.unconfirmed.end());
        range.most = count_needed(read);
        if (is_current && range.first && range.first == range.last && read.edits.contains(*range.first)) {
            cached.emplace();
        }
    }
    return Ref::adopt(new RowReader(actor_.open_step(), std::move(read), std::move(cached)));
}

Result<Ref> RowsRef::read_progress(const StepRef &step, std::string_view task) {
    DurableActor &actor = step.actor();
    if (task.empty() || !actor.partition->layout->has_entities()) {
        return Status(Code::INVALID, "only the tasks of an entity have progress, and each has a name");
    }
    const OpenStep::Access open(actor.open_step(), step.number());
    if (Status running = open.check_running(); !running.ok()) {
        return running;
    }
    return Ref::adopt(
        new RowReader(actor.open_step(), {.range = {}, .load = actor.open_step().load(), .task = std::string(task)}));
}

}  // namespace motet::durable
