#include "core/entity/step/unknown_fields.h"

#include <msgpack.hpp>

#include <algorithm>
#include <map>

#include "core/base/text.h"
#include "core/entity/step/stored_message.h"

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

Result<std::shared_ptr<const KeptFields>> find_kept_fields(const contract::Schema *reader, const store::State &stored,
                                                           const std::vector<std::string> &retired) {
    const Bytes data = view_of(stored.data);
    if (!reader || contract::has_declared_form(*reader, data)) {
        return std::shared_ptr<const KeptFields>();
    }
    if (std::string renaming = contract::describe_renaming(*reader, data, retired); !renaming.empty()) {
        return Status(Code::TYPE_MISMATCH, std::move(renaming));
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

// passed: the unknown fields that the new value has too. act: what would erase the others.
static std::string describe_loss(SkippedFields erased, const SkippedFields &passed,
                                 const std::vector<std::string> &retired, std::string_view act) {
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
    return "this " + std::string(act) + " would erase " + contract::listed(names) +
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
                         skipped_in(reader, view_of(next.data), nullptr), retired, "save");
}

// The payload of a row is {"value": X}. A user knows X by the name of its collection.
void UnknownRowFields::note(const store::Table &table, const contract::Schema &reader, std::string_view row,
                            const std::vector<std::string> &retired, const contract::Releases &releases) {
    SkippedFields named;
    for (const auto &[key, name] : skipped_in(reader, view_of(row), &releases)) {
        if (const size_t dot = name.find('.'); dot != std::string::npos) {
            const std::string whole = table.collection + name.substr(dot);
            named.emplace(folded(whole), whole);
        }
    }
    if (std::string loss = describe_loss(std::move(named), {}, retired, "put"); !loss.empty()) {
        const std::lock_guard lock(mutex_);
        loss_ = std::move(loss);
    }
}

std::string UnknownRowFields::loss() const {
    const std::lock_guard lock(mutex_);
    return loss_;
}

void UnknownRowFields::note_unreadable(std::string error) {
    const std::lock_guard lock(mutex_);
    unreadable_ = std::move(error);
}

std::string UnknownRowFields::unreadable() const {
    const std::lock_guard lock(mutex_);
    return unreadable_;
}

}  // namespace motet::durable
