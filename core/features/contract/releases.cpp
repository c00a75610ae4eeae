#include "core/features/contract/releases.h"

#include <algorithm>
#include <set>

#include "core/base/hash.h"
#include "core/base/text.h"

namespace motet::contract {

namespace {

void add_records_in(const Type &type, std::set<size_t> &records) {
    if (type.kind == Kind::record) {
        records.insert(type.record);
    }
    for (const Type &part : type.parts) {
        add_records_in(part, records);
    }
}

// Returns the fields at Skipped::place. The records of a union can each have one.
std::vector<const Field *> fields_at(const Schema &schema, std::string_view place) {
    std::set<size_t> records;
    add_records_in(schema.type, records);
    for (;;) {
        const size_t dot = place.find('.');
        const std::string key = folded(place.substr(0, dot));
        std::vector<const Field *> found;
        for (const size_t record : std::exchange(records, {})) {
            for (const Field &field : schema.records[record].fields) {
                if (field.key == key || std::ranges::binary_search(field.was, key)) {
                    found.push_back(&field);
                    add_records_in(field.type, records);
                }
            }
        }
        if (dot == place.npos || found.empty()) {
            return found;
        }
        place.remove_prefix(dot + 1);
    }
}

// A release from before a rename has the field under its former name, and may give it another default.
std::set<std::string> with_former_names(const std::vector<ClassSchema> &releases, const std::string &place) {
    std::set<std::string> places{place};
    for (const ClassSchema &release : releases) {
        for (const Field *field : fields_at(*release.schema, place)) {
            for (const std::string &former : field->was) {
                places.insert(place.substr(0, place.rfind('.') + 1) + former);
            }
        }
    }
    return places;
}

// Adds the fields in a type of another release that the own schema lacks. around: the records that enclose the type.
void add_further(const Schema &own, const Schema &other, const Type &type, const std::string &outer,
                 const std::set<size_t> &around, std::vector<std::string> &found) {
    std::set<size_t> records;
    add_records_in(type, records);
    for (const size_t record : records) {
        std::set<size_t> inner = around;
        if (!inner.insert(record).second) {
            continue;
        }
        for (const Field &field : other.records[record].fields) {
            if (const std::string place = outer + field.name; fields_at(own, place).empty()) {
                found.push_back(own.name_in_class(place));
            } else {
                add_further(own, other, field.type, place + '.', inner, found);
            }
        }
    }
}

}  // namespace

bool has_field_at(const Schema &schema, std::string_view place) { return !fields_at(schema, place).empty(); }

const Hosting *hosting_in(const Catalog &catalog, std::string_view of_class) {
    const Schema *options = catalog.find(std::string(of_class).append(Hosting::kSuffix));
    return options && options->hosting ? &*options->hosting : nullptr;
}

Openings openings_in(const std::set<const Catalog *> &catalogs, const Openings &earlier) {
    constexpr std::string_view kFollow = "follow.";
    const auto keeps_closed = [kFollow](const Catalog &catalog, const std::string &of_class, const std::string &name) {
        const Hosting *host = hosting_in(catalog, of_class);
        return host && !has_name(host->open, name) &&
               (name.starts_with(kFollow) ? has_name(host->followed, name.substr(kFollow.size()))
                                          : catalog.find(of_class + '.' + name) != nullptr);
    };
    Openings found = earlier;
    std::erase_if(found, [](const auto &each) { return each.second; });
    for (const Catalog *catalog : catalogs) {
        for (const std::shared_ptr<const Schema> &schema : catalog->schemas()) {
            if (!schema->hosting || catalog->is_replaced(*schema)) {
                continue;
            }
            const std::string of_class(schema->class_name());
            for (const std::string &open : schema->hosting->open) {
                const std::string name = folded(open);
                found.emplace(of_class + '.' + name, std::ranges::none_of(catalogs, [&](const Catalog *other) {
                                  return keeps_closed(*other, of_class, name);
                              }));
            }
        }
    }
    return found;
}

std::vector<ClassSchema> class_schemas_of(const Catalog &catalog) {
    std::vector<ClassSchema> found;
    for (const std::shared_ptr<const Schema> &schema : catalog.schemas()) {
        const bool is_hosted = hosting_in(catalog, schema->class_name()) != nullptr;
        if ((is_hosted || schema->is_method) && !catalog.is_replaced(*schema)) {
            found.push_back({schema, is_hosted});
        }
    }
    return found;
}

std::string fingerprint_of_class(const Catalog &catalog, std::string_view of_class) {
    uint64_t sum = 0;
    for (const std::shared_ptr<const Schema> &schema : catalog.schemas()) {
        sum += schema->class_name() == of_class && !catalog.is_replaced(*schema) ? stable_hash(schema->canonical) : 0;
    }
    return '#' + std::to_string(sum);
}

int64_t hash_of_release(const Catalog &catalog, std::string_view of_class, int32_t version) {
    uint64_t sum = stable_hash(std::to_string(version));
    for (const std::shared_ptr<const Schema> &schema : catalog.schemas()) {
        sum += schema->class_name() == of_class && !catalog.is_replaced(*schema) ? stable_hash(names_in(*schema)) : 0;
    }
    return static_cast<int64_t>(sum >> 1 | 1);
}

std::string describe_renaming(const Schema &reader, Bytes payload, const std::vector<std::string> &retired,
                              const std::vector<std::string> &unwanted) {
    if (has_declared_form(reader, payload)) {
        return {};
    }
    std::vector<std::string> unknown, missing;
    std::string record;
    visit_skipped(reader, payload, [&](const Skipped &field) {
        const std::string name = reader.name_in_class(field.place);
        const std::string own = field.place.substr(0, field.place.rfind('.') + 1);
        const auto is_retired = [&](const std::string &each) {
            return has_name(retired, reader.name_in_class(own + each));
        };
        if (std::ranges::all_of(field.missing, is_retired) || field.is_nil() || has_name(retired, name) ||
            has_name(unwanted, name) ||
            (!unknown.empty() && (own != record || std::ranges::count(unknown, excerpt(name)) > 0))) {
            return;
        }
        for (size_t at = 0; unknown.empty() && at < field.missing.size(); ++at) {
            missing.push_back(excerpt(reader.name_in_class(own + field.missing[at])));
        }
        record = own;
        constexpr size_t kMostNamed = 20;
        if (unknown.size() < kMostNamed) {
            unknown.push_back(excerpt(name));
        }
    });
    return unknown.empty()
               ? ""
               : "it has " + listed(unknown) + ", which this program does not know, and lacks " + listed(missing) +
                     ". That looks like a rename. Give a renamed field its former name; if its old values "
                     "may be erased, list their field in the option retired of the class";
}

std::string describe_misreading(const Schema &reader, Bytes payload, const std::vector<std::string> &retired) {
    const std::string renaming = describe_renaming(reader, payload, retired);
    const Status fits = renaming.empty() ? check_payload(reader, payload) : Status();
    return fits.ok() ? renaming : fits.message();
}

void Releases::add(ClassSchema found) {
    const Schema &schema = *found.schema;
    const std::lock_guard lock(mutex_);
    for (auto [each, end] = known_.equal_range(schema.name); each != end; ++each) {
        if (each->second.is_hosted >= found.is_hosted && each->second.schema->canonical == schema.canonical) {
            return;
        }
    }
    if (size_t &bytes = bytes_[found.is_hosted]; bytes + schema.json.size() <= kMaxCatalogSize) {
        bytes += schema.json.size();
        known_.emplace(schema.name, std::move(found));
        further_.clear();
    }
}

std::vector<ClassSchema> Releases::named(std::string_view name) const {
    std::vector<ClassSchema> found;
    const std::lock_guard lock(mutex_);
    for (auto [each, end] = known_.equal_range(name); each != end; ++each) {
        found.push_back(each->second);
    }
    return found;
}

// If the defaults of two releases differ, the value may be meant, and so it counts. A caller's schema is asked only if
// no host has had the field. Nil needs no schema, since it is the default of every optional field that has no other.
bool Releases::is_default(std::string_view type, const Skipped &field) const {
    const std::vector<ClassSchema> releases = field.value.empty() ? std::vector<ClassSchema>() : named(type);
    std::optional<bool> agree[2];  // by is_hosted
    for (const std::string &place : with_former_names(releases, field.place)) {
        for (const auto &[schema, is_hosted] : releases) {
            for (const Field *known : fields_at(*schema, place)) {
                if (!known->required) {
                    agree[is_hosted] = agree[is_hosted].value_or(true) && is_default_of(*schema, *known, field.value);
                }
            }
        }
    }
    return agree[true].value_or(agree[false].value_or(field.is_nil()));
}

// One that has all fields is better than one that would skip their defaults. A host that lacks a callback gives it the
// outcome in any case, which its method need not take.
const Schema *Releases::find_host(std::string_view type, Bytes payload) const {
    const Schema *found = nullptr;
    for (const auto &[schema, is_hosted] : named(type)) {
        if (!is_hosted || !check_payload(*schema, payload).ok()) {
            continue;
        }
        bool skips = false, loses = false;
        visit_skipped(*schema, payload, [&](const Skipped &field) {
            skips = true;
            const bool is_outcome = field.place == "outcome" || field.place.starts_with("outcome.");
            loses = loses || !(field.value.empty() || is_outcome || is_default(type, field));
        });
        if (!skips) {
            return schema.get();
        }
        found = loses ? found : schema.get();
    }
    return found;
}

std::vector<std::string> Releases::further_fields(const Schema &own) const {
    const std::lock_guard lock(mutex_);
    const auto [entry, is_new] = further_.try_emplace(&own);
    for (auto [each, end] = known_.equal_range(own.name); is_new && each != end; ++each) {
        if (const auto &[other, is_hosted] = each->second; is_hosted && other->canonical != own.canonical) {
            add_further(own, *other, other->type, "", {}, entry->second);
        }
    }
    return entry->second;
}

bool Releases::has_other_host(std::string_view of_class, const Catalog &own) const {
    const std::lock_guard lock(mutex_);
    for (auto each = known_.lower_bound(of_class); each != known_.end() && each->first.starts_with(of_class); ++each) {
        const auto &[schema, is_hosted] = each->second;
        const Schema *same = own.find(schema->name);
        if (is_hosted && schema->class_name() == of_class && (!same || same->canonical != schema->canonical)) {
            return true;
        }
    }
    return false;
}

std::vector<std::string> Releases::listed_in(std::string_view of_class,
                                             std::vector<std::string> Hosting::*option) const {
    std::vector<std::string> all;
    for (const auto &[schema, is_hosted] : named(std::string(of_class).append(Hosting::kSuffix))) {
        if (schema->hosting) {
            std::ranges::copy(*schema->hosting.*option, std::back_inserter(all));
        }
    }
    return all;
}

bool Releases::may_yet_learn(const std::string &name, Nanos now) {
    constexpr Nanos kMoment = 2 * kSecond, kRemembered = 600 * kSecond;
    constexpr size_t kMostNames = 1024;
    is_wished_.store(true);
    const std::lock_guard lock(mutex_);
    std::erase_if(met_, [since = now - kRemembered](const auto &each) { return each.second.second <= since; });
    if (met_.size() == kMostNames && !met_.contains(stable_hash(name))) {
        return false;
    }
    auto &[first, last] = met_.try_emplace(stable_hash(name), now, now).first->second;
    last = now;
    return now - first < kMoment;
}

}  // namespace motet::contract
