#include "core/durable/step/unknown_fields.h"

#include <msgpack.hpp>

#include <algorithm>
#include <map>

#include "core/base/text.h"
#include "core/durable/step/stored_message.h"

#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet::durable {

// The names of unknown fields, by their folded forms.
using SkippedFields = std::map<std::string, std::string>;

// releases: unless nullptr, the fields that have their defaults are left out.
static SkippedFields skipped_in(const contract::Schema &reader, Bytes payload, const contract::Releases *releases) {
    SkippedFields found;
    contract::visit_skipped(reader, payload, [&](const contract::Skipped &field) {
        std::string key = folded(field.place);
        if (!found.contains(key) && !(releases && releases->is_default(reader.name, field))) {
            found.emplace(std::move(key), field.place);
        }
    });
    return found;
}

void KeptFields::add_to(store::State &next) const {
    const std::optional<std::vector<MapEntry>> own = entries_of_map(view_of(next.data));
    if (!own) {
        return;
    }
    std::string body;
    auto count = static_cast<uint32_t>(own->size());
    for (const MapEntry &entry : *own) {
        body.append(entry.whole.begin(), entry.whole.end());
    }
    for (const auto &kept : entries) {
        if (std::ranges::none_of(*own, [&kept](const MapEntry &each) { return equal_folded(each.name, kept.first); })) {
            body += kept.second;
            ++count;
        }
    }
    ByteSink head;
    BodyPacker(head).pack_map(count);
    body.insert(body.begin(), head.bytes.begin(), head.bytes.end());
    next.data = std::move(body);
}

std::string describe_unknown_values(const contract::Schema &reader, Bytes payload, const Layout &layout,
                                    const std::vector<std::string> &dispensable, const contract::Releases &releases) {
    constexpr size_t kMostNamed = 10;
    std::vector<std::string> names;
    contract::visit_skipped(reader, payload, [&](const contract::Skipped &field) {
        const std::string name = reader.name_in_class(field.place);
        if (!field.value.empty() && names.size() < kMostNamed && !contract::has_name(dispensable, name) &&
            !contract::has_name(names, name) && !releases.is_default(reader.name, field)) {
            names.push_back(printable(name.substr(0, 200)));
        }
    });
    return names.empty() ? "" : describe_unknown(names, layout);
}

std::string describe_unknown(const std::vector<std::string> &names, const Layout &layout) {
    return "it has a value in " + joined(names) +
           ", which this release does not know. If that field was removed, list it in the option retired. After a "
           "rollback, `motet state ignore " +
           (layout.has_entities() ? layout.name() : layout.path) + ' ' + joined(names, " ") +
           "` lets this release go on";
}

bool stores_field(const contract::Schema &schema, const std::string &name) {
    const size_t dot = std::min(name.find('.'), name.size());
    const std::string of_class(schema.class_name());
    return schema.name == of_class ? contract::has_field_at(schema, name)
                                   : schema.name == of_class + '.' + folded(name.substr(0, dot)) + ".row" &&
                                         contract::has_field_at(schema, "value" + name.substr(dot));
}

bool knows_field(const contract::Catalog &own, const Layout &layout, const std::string &name) {
    return layout.can_run && std::ranges::any_of(own.schemas(), [&](const auto &schema) {
               return schema->class_name() == layout.of_class && !own.is_replaced(*schema) &&
                      stores_field(*schema, name);
           });
}

Result<std::shared_ptr<const KeptFields>> find_kept_fields(const contract::Schema *reader, const store::State &stored,
                                                           const Layout &layout,
                                                           const std::vector<std::string> &dispensable,
                                                           const contract::Releases &releases) {
    const Bytes data = view_of(stored.data);
    if (!reader || contract::has_declared_form(*reader, data)) {
        return std::shared_ptr<const KeptFields>();
    }
    const std::vector<std::string> &retired = layout.settings.retired_fields;
    std::string why = contract::describe_renaming(*reader, data, dispensable);
    if (why.empty()) {
        why = describe_unknown_values(*reader, data, layout, dispensable, releases);
    }
    if (!why.empty()) {
        return Status(Code::TYPE_MISMATCH, std::move(why));
    }
    const auto entries = reader->type.kind == contract::Kind::record ? entries_of_map(data) : std::nullopt;
    KeptFields kept;
    for (const MapEntry &entry : entries.value_or(std::vector<MapEntry>())) {
        const auto is_same = [&entry](const std::string &name) { return equal_folded(name, entry.name); };
        const auto reads_it = [&is_same](const contract::Field &field) {
            return is_same(field.key) || std::ranges::any_of(field.was, is_same);
        };
        if (entry.name != "$type" && std::ranges::none_of(reader->records[reader->type.record].fields, reads_it) &&
            std::ranges::none_of(retired, is_same)) {
            kept.entries.emplace_back(entry.name, std::string(entry.whole.begin(), entry.whole.end()));
        }
    }
    return kept.entries.empty() ? nullptr : std::make_shared<const KeptFields>(std::move(kept));
}

// passed: the unknown fields that the new value has too.
static std::string describe_loss(SkippedFields erased, const SkippedFields &passed,
                                 const std::vector<std::string> &retired) {
    for (const std::string &name : retired) {
        erased.erase(folded(name));
    }
    std::vector<std::string> names;
    for (const auto &[key, name] : erased) {
        if (!passed.contains(key)) {
            names.push_back(excerpt(name));
        }
    }
    if (names.empty()) {
        return {};
    }
    return "this save would erase " + contract::listed(names) +
           ", which this program does not know. Keep the field, or give a renamed one its former name; if its values "
           "are no longer needed, list it in the option retired of the class";
}

// The stored state is compared with the schema, and not with the next state. So the keys of a map can vanish, and a
// writer can leave out a field that is empty. The next state matters only for the unknown fields that it has kept.
std::string describe_erased_fields(const contract::Schema &reader, const store::State &stored, const store::State &next,
                                   const std::vector<std::string> &retired, const contract::Releases &releases) {
    if (contract::has_declared_form(reader, view_of(stored.data))) {
        return {};
    }
    return describe_loss(skipped_in(reader, view_of(stored.data), &releases),
                         skipped_in(reader, view_of(next.data), nullptr), retired);
}

void RowFaults::note_unreadable(std::string error) {
    const std::lock_guard lock(mutex_);
    unreadable_ = std::move(error);
}

std::string RowFaults::unreadable() const {
    const std::lock_guard lock(mutex_);
    return unreadable_;
}

void RowFaults::begin_check() {
    const std::lock_guard lock(mutex_);
    ++checks_;
}

void RowFaults::end_check(const Status &result) {
    const std::lock_guard lock(mutex_);
    --checks_;
    if (!result.ok()) {
        unchecked_ = "a row that it replaces could not be read: " + result.message();
    }
}

std::optional<Status> RowFaults::verdict() const {
    const std::lock_guard lock(mutex_);
    if (!unreadable_.empty()) {
        return Status(Code::TYPE_MISMATCH, unreadable_);
    }
    if (!unchecked_.empty()) {
        return Status(Code::NOT_STORED, unchecked_);
    }
    return checks_ > 0 ? std::nullopt : std::optional(Status());
}

}  // namespace motet::durable
