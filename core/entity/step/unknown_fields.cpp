#include "core/entity/step/unknown_fields.h"

#include <msgpack.hpp>

#include <algorithm>

#include "core/base/text.h"
#include "core/entity/step/stored_message.h"

#include "core/local/message/body.h"
#include "core/local/message/codec.h"
#include "core/local/message/fields.h"

namespace motet::durable {

// Returns the data of a state as MessagePack, for which it may need the buffer. Returns nothing for the payloads of a
// program's own codec, into which the engine cannot look.
static Bytes packed_data(const store::State &state, std::string &buffer) {
    const std::string_view codec = codec_of(state.type);
    if (codec == "json") {
        Result<std::string> packed = json_to_msgpack(state.data);
        buffer = packed.ok() ? std::move(packed.value()) : "";
        return view_of(buffer);
    }
    return codec == "msgpack" ? view_of(state.data) : Bytes();
}

static contract::SkippedFields skipped_in_state(const contract::Schema *reader, const store::State &state,
                                                bool with_nil) {
    std::string buffer;
    return contract::skipped_fields(reader, packed_data(state, buffer), with_nil);
}

void KeptFields::add_to(store::State &next) const {
    std::string buffer;
    const std::optional<std::vector<MapEntry>> own =
        next.type == type ? entries_of_map(packed_data(next, buffer)) : std::nullopt;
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
    Result<std::string> data = buffer.empty() ? std::move(body) : json_from_msgpack(view_of(body));
    if (data.ok()) {
        next.data = std::move(data.value());
    }
}

Result<std::shared_ptr<const KeptFields>> find_kept_fields(const contract::Schema *reader, const store::State &stored,
                                                           const std::vector<std::string> &retired) {
    std::string buffer;
    const bool is_record = reader && reader->type.kind == contract::Kind::record;
    const std::optional<std::vector<MapEntry>> entries =
        is_record ? entries_of_map(packed_data(stored, buffer)) : std::nullopt;
    if (!entries) {
        return std::shared_ptr<const KeptFields>();
    }
    const std::vector<contract::Field> &fields = reader->records[reader->type.record].fields;
    std::vector<bool> is_present(fields.size());
    KeptFields kept{reader->name, {}};
    std::vector<std::string> unknown, missing;
    for (const MapEntry &entry : *entries) {
        const auto is_same = [&entry](const std::string &name) { return equal_folded(name, entry.name); };
        const auto field = std::ranges::find_if(fields, [&](const contract::Field &each) {
            return is_same(each.key) || std::ranges::any_of(each.was, is_same);
        });
        if (field != fields.end()) {
            is_present[static_cast<size_t>(field - fields.begin())] = true;
        } else if (entry.name != "$type" && std::ranges::none_of(retired, is_same)) {
            kept.entries.emplace_back(entry.name, std::string(entry.whole.begin(), entry.whole.end()));
            if (!entry.is_nil) {
                unknown.push_back(excerpt(entry.name));
            }
        }
    }
    for (size_t i = 0; i < fields.size() && !unknown.empty(); ++i) {
        if (!is_present[i]) {
            missing.push_back(excerpt(fields[i].name));
        }
    }
    if (!missing.empty()) {
        return Status(Code::TYPE_MISMATCH,
                      "it has " + contract::listed(unknown) + ", which this program does not know, and lacks " +
                          contract::listed(missing) +
                          ". That looks like a rename. Give a renamed field its former name; if its old values may "
                          "be erased, list their field in durable.retired-fields");
    }
    return kept.entries.empty() ? nullptr : std::make_shared<const KeptFields>(std::move(kept));
}

// passed: the unknown fields that the new value has too. act: what would erase the others.
static std::string describe_loss(contract::SkippedFields erased, const contract::SkippedFields &passed,
                                 const std::vector<std::string> &retired, std::string_view act, bool has_schema) {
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
           (has_schema ? ", which this program does not know. Keep the field, or give a renamed one its former name"
                       : ". Write the field, if only as nil, or declare a schema for this type") +
           "; if its values are no longer needed, list it in durable.retired-fields";
}

// The stored state is compared with the schema, and not with the next state. So the keys of a map can vanish, and a
// writer can leave out a field that is empty. The next state matters only if it has fields that the schema lacks: the
// program then passes unknown fields through, or has no schema.
std::string describe_erased_fields(const contract::Schema *reader, const store::State &stored, const store::State &next,
                                   const std::vector<std::string> &retired) {
    const bool is_same_type = next.type == (reader ? reader->name : stored.type);
    if (!reader && !is_same_type) {
        return {};
    }
    contract::SkippedFields erased = skipped_in_state(reader, stored, false);
    const contract::SkippedFields passed =
        !erased.empty() && is_same_type ? skipped_in_state(reader, next, true) : contract::SkippedFields();
    return describe_loss(std::move(erased), passed, retired, "save", reader != nullptr);
}

// The payload of a row is {"value": X}. A user knows X by the name of its collection.
static contract::SkippedFields skipped_in_row(const store::Table &table, const contract::Schema *reader,
                                              std::string_view row, bool with_nil) {
    contract::SkippedFields named;
    for (const auto &[key, name] : contract::skipped_fields(reader, view_of(row), with_nil)) {
        if (const size_t dot = name.find('.'); dot != std::string::npos) {
            const std::string whole = table.collection + name.substr(dot);
            named.emplace(folded(whole), whole);
        }
    }
    return named;
}

void UnknownRowFields::note(const store::Table &table, const store::RowId &id, const contract::Schema &reader,
                            std::string_view row) {
    contract::SkippedFields fields = skipped_in_row(table, &reader, row, false);
    if (fields.empty()) {
        return;
    }
    const std::lock_guard lock(mutex_);
    OfCollection &noted = collections_[table.collection];
    if (noted.ids.size() < kMaxNoted) {
        noted.ids.insert(id);
    }
    if (noted.fields.size() < kMaxNoted) {
        noted.fields.merge(fields);
    }
}

std::string UnknownRowFields::describe_erased(const store::Table &table, const store::RowId &id,
                                              const contract::Schema *reader, std::string_view next,
                                              const std::vector<std::string> &retired) const {
    const std::lock_guard lock(mutex_);
    const auto noted = collections_.find(table.collection);
    if (noted == collections_.end() || (noted->second.ids.size() < kMaxNoted && !noted->second.ids.contains(id))) {
        return {};
    }
    return describe_loss(noted->second.fields, skipped_in_row(table, reader, next, true), retired, "put", true);
}

}  // namespace motet::durable
