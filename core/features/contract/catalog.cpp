#include "core/features/contract/catalog.h"
#include "core/base/text.h"

namespace motet::contract {

Result<Catalog> Catalog::parse(std::string_view file) {
    Result<std::vector<std::string>> texts = Schema::split_file(file);
    if (!texts.ok()) {
        return std::move(texts.status());
    }
    Catalog catalog;
    for (const std::string &text : texts.value()) {
        Result<Schema> schema = Schema::parse(text);
        Result<bool> added = schema.ok() ? catalog.add(std::move(schema.value())) : std::move(schema.status());
        if (!added.ok()) {
            return std::move(added.status());
        }
    }
    return catalog;
}

Result<bool> Catalog::add(Schema schema) {
    if (const Schema *known = find(schema.name)) {
        const bool may_change_outcome = schema.replaces && schema.outcome() && known->json != schema.json;
        if (known->canonical == schema.canonical && !may_change_outcome) {
            return false;
        }
        if (!schema.replaces) {
            return Status(Code::ALREADY_EXISTS, "the message type " + schema.name +
                                                    " is declared with another schema: " + known->json + ", not " +
                                                    schema.json);
        }
    }
    if (schemas_.size() == kMaxCatalogTypes || size_ + schema.json.size() > kMaxCatalogSize) {
        return Status(Code::TOO_LARGE, "the message type " + schema.name + " cannot be declared: a node has at most " +
                                           std::to_string(kMaxCatalogTypes) + " types, with schemas of " +
                                           std::to_string(kMaxCatalogSize) + " bytes in all");
    }
    const Schema &added = *schemas_.emplace_back(std::make_shared<const Schema>(std::move(schema)));
    by_name_[added.name] = &added;
    size_ += added.json.size();
    return true;
}

const Schema *Catalog::find(std::string_view name) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : found->second;
}

std::string Catalog::json() const {
    std::string lines;
    for (const auto &[name, schema] : by_name_) {
        lines += (lines.empty() ? "\n" : ",\n") + schema->json;
    }
    return "{\"types\": [" + lines + "\n]}\n";
}

std::string Catalog::table() const {
    std::string lines;
    for (const auto &[name, schema] : by_name_) {
        const auto of_field = [&](const Field &field) { return field.name + ": " + describe(*schema, field.type); };
        const std::string content = schema->type.kind == Kind::record
                                        ? joined(schema->records[schema->type.record].fields, "; ", of_field)
                                        : describe(*schema, schema->type);
        lines += schema->name + '\t' + schema->fingerprint() + '\t' + (schema->reply.empty() ? "-" : schema->reply) +
                 '\t' + (content.empty() ? "-" : content) + '\n';
    }
    return lines;
}

}  // namespace motet::contract
