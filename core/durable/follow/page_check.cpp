#include "core/durable/follow/page_check.h"

#include <algorithm>

#include "core/features/contract/releases.h"

namespace motet::durable {

Result<std::shared_ptr<const contract::Schema>> PageReaders::get(std::string_view json, std::string_view type) {
    const std::string key = std::string(type) + ' ' + std::string(json);
    const std::lock_guard lock(mutex_);
    if (std::shared_ptr<const contract::Schema> known = known_[key].lock()) {
        return known;
    }
    std::erase_if(known_, [](const auto &each) { return each.second.expired(); });
    Result<contract::Schema> parsed = contract::Schema::parse(json);
    if (!parsed.ok()) {
        return std::move(parsed.status());
    }
    parsed.value().name = type;
    auto made = std::make_shared<const contract::Schema>(std::move(parsed.value()));
    known_[key] = made;
    return made;
}

// A follower may want only some fields of a state. If its host has all of those, one that is missing was merely added
// after the last save.
Status check_page(const FollowPage &page, const contract::Schema &reader, std::vector<std::string> retired) {
    retired.insert(retired.end(), page.retired.begin(), page.retired.end());
    const auto is_of_host = [&](const contract::Field &field) {
        const auto is_it = [&field](const std::string &name) { return equal_folded(name, field.key); };
        return std::ranges::any_of(page.state, is_it) || std::ranges::any_of(retired, is_it);
    };
    std::vector<std::string> unwanted;
    if (std::ranges::all_of(reader.fields_of_state(), is_of_host)) {
        unwanted = page.state;
    }
    if (reader.class_name() != reader.name) {  // a row has its id beside its value, and progress its kind
        unwanted.push_back(reader.name_in_class(""));
    }
    for (const Bytes item : page.items) {
        if (const std::string why = contract::describe_renaming(reader, item, retired, unwanted); !why.empty()) {
            return {Code::TYPE_MISMATCH, "a " + printable(reader.name) + " cannot be read: " + why};
        }
        if (Status fits = page.type.ends_with(".row") ? contract::check_defaults_of_row(reader, item) : Status();
            !fits.ok()) {
            return fits;
        }
    }
    return {};
}

}  // namespace motet::durable
