#include "core/durable/step/row_reader.h"

#include "core/base/text.h"
#include "core/durable/step/rows_ref.h"
#include "core/durable/step/stored_message.h"
#include "core/durable/step/unknown_fields.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/open_asks.h"

namespace motet::durable {

namespace {

// The reader of NAME.page has its rows as NAME.row. Returns nullptr if it has declared no such type.
const contract::Schema *row_schema_of(const Question &question) {
    constexpr std::string_view kPage = ".page";
    const char *name = TypeTable::of_process().name(question.message->type());
    const std::string_view page = name ? name : "";
    return page.ends_with(kPage) ? Contracts::of(question.message->sender()->system())
                                       .reader_of(std::string(page.substr(0, page.size() - kPage.size())) + ".row")
                                 : nullptr;
}

// Returns why this release would not read a row as it was written.
std::string check_row(const Question &question, const contract::Schema &schema, std::string_view row) {
    const RowRead &read = *question.read;
    if (!contract::has_declared_form(schema, view_of(row))) {
        const std::vector<std::string> dispensable = read.queue->dispensable(*read.layout);
        std::string why = contract::describe_misreading(schema, view_of(row), dispensable);
        if (why.empty()) {
            why = describe_unknown_values(schema, view_of(row), *read.layout, dispensable,
                                          Contracts::of(question.message->sender()->system()).releases());
        }
        if (!why.empty()) {
            return why;
        }
    }
    const Status fits = contract::check_defaults_of_row(schema, view_of(row));
    return fits.ok() ? "" : fits.message();
}

// A text has no neighbor, so the rest begins with the last row that was found, which then must not count.
RowRead rest_of(RowRead read, const store::FoundRows &found) {
    for (const auto &[id, data] : found.rows) {
        if (!read.edits.contains(id)) {
            read.edits[id] = std::make_shared<const store::Row>(store::Row{data, {}});
        }
    }
    (read.range.is_reversed ? read.range.last : read.range.first) = found.rows.back().id;
    read.range.most_bytes = static_cast<int64_t>(Step::kMaxBytes + found.rows.back().data.size());
    return read;
}

// An empty range has no row up to its farthest edit.
void note_first(const RowRead &read, const std::map<store::RowId, std::string_view> &rows) {
    const bool is_reversed = read.range.is_reversed;
    if (!rows.empty()) {
        read.on_first(is_reversed ? rows.rbegin()->first : rows.begin()->first);
    } else if (!read.edits.empty()) {
        read.on_first(is_reversed ? read.edits.begin()->first : read.edits.rbegin()->first);
    }
}

}  // namespace

bool answer_read(Question &question, const store::FoundRows &found) {
    const RowRead &read = *question.read;
    const auto name = [&range = read.range] {
        return "the " + range.table->collection + " of " + name_in_text({range.table->path, range.key});
    };
    if (!found.error.empty()) {
        refuse(question, Code::FAILED, name() + " cannot be read: " + found.error);
        return true;
    }
    std::map<store::RowId, std::string_view> rows;
    int64_t stored = 0;
    for (const auto &[id, data] : found.rows) {
        rows.emplace(id, data);
        stored += std::ssize(data);
    }
    for (const auto &[id, row] : read.edits) {
        row ? void(rows[id] = row->data) : void(rows.erase(id));
    }
    while (std::ssize(rows) > read.limit) {
        rows.erase(read.range.is_reversed ? rows.begin() : std::prev(rows.end()));
    }
    // The store has stopped at its limit, but the edits may have deleted or replaced the large rows.
    if (stored >= read.range.most_bytes && std::ssize(found.rows) < read.range.most) {
        int64_t count = 0, bytes = 0;
        for (const auto &[id, data] : rows) {
            if (read.range.is_reversed ? id >= found.rows.back().id : id <= found.rows.back().id) {
                ++count;
                bytes += std::ssize(data);
            }
        }
        if (count < read.limit && std::cmp_greater_equal(bytes, Step::kMaxBytes)) {
            refuse(question, Code::TOO_LARGE, name() + ": these rows have more than 16 MiB; read fewer at once");
            return true;
        }
        if (count < read.limit) {
            question.read = std::make_shared<const RowRead>(rest_of(read, found));
            return false;
        }
    }
    if (std::ssize(rows) > RowsRef::kMaxRead) {
        refuse(question, Code::TOO_LARGE,
               name() + ": this range has more than 10,000 rows; read it in pages, with limit and after");
        return true;
    }
    if (read.on_first) {
        note_first(read, rows);
    }
    const contract::Schema *schema = row_schema_of(question);
    std::vector<std::string> items;
    for (const auto &[id, data] : rows) {
        items.push_back(make_item(id, data));
        if (const std::string why = schema ? check_row(question, *schema, data) : ""; !why.empty()) {
            const std::string error = name() + " cannot be read: " + why;
            if (read.faults) {
                read.faults->note_unreadable(error);
            }
            refuse(question, Code::TYPE_MISMATCH, error);
            return true;
        }
    }
    answer(question, question.message->type(), make_page(items));
    return true;
}

Code RowReader::deliver(Envelope *envelope) {
    if (envelope->type() < types::first_user || !envelope->sender() || !envelope->sender()->is_ask()) {
        return system().dead_letters().take(envelope, Code::INVALID, *this, 0,
                                            "a reader must be asked, with any message of the program");
    }
    if (const std::string page = page_type(); !page.empty() && page != system().types().name(envelope->type())) {
        return system().dead_letters().take(envelope, Code::INVALID, *this, 0,
                                            "these rows must be read with the type " + page);
    }
    hold_ask(*envelope);
    const auto question = std::make_shared<Question>(Question{OwnedEnvelope(envelope), {}, {}, read_});
    if (!cached_ || !answer_read(*question, *cached_)) {
        queue_.push({.kind = Request::Kind::question, .cell = actor_, .question = question});
    }
    return Code::OK;
}

// The schema of the rows is found by this type, so another one would leave them unchecked. Returns an empty text if any
// type will do.
std::string RowReader::page_type() const {
    return class_ != 0 && read_->range.table
               ? system().types().name(class_) + ('.' + folded(read_->range.table->collection)) + ".page"
               : "";
}

}  // namespace motet::durable
