#include "core/features/contract/download.h"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace motet::contract {

static size_t memory_of(const Type &type) {
    size_t memory = sizeof(Type) + type.names.capacity() * sizeof(std::string);
    for (const Type &part : type.parts) {
        memory += memory_of(part);
    }
    return memory;
}

// The texts of the names and defaults are not longer than the JSON.
static size_t memory_of(const Schema &schema) {
    size_t memory = sizeof(Schema) + 3 * schema.json.size() + schema.canonical.size() + memory_of(schema.type) +
                    schema.was.capacity() * sizeof(std::string);
    for (const Record &record : schema.records) {
        memory += sizeof(Record);
        for (const Field &field : record.fields) {
            memory += sizeof(Field) + field.was.capacity() * sizeof(std::string) + memory_of(field.type);
        }
    }
    return memory;
}

std::string json_for(const Schema &schema, Rights reader) {
    if (reader != Rights::client || schema.records.empty()) {
        return schema.json;
    }
    nlohmann::json root = nlohmann::json::parse(schema.json);
    for (nlohmann::json &record : root["records"]) {
        for (nlohmann::json &field : record) {
            if (field.contains("default") && !field["default"].is_null()) {
                field.erase("default");
                field["computed-default"] = true;
            }
        }
    }
    return root.dump();
}

std::string lines_for(const Catalog &catalog, const Request &request, size_t page_size, Rights reader) {
    std::string lines;
    for (uint64_t next = request.first; next < std::min<uint64_t>(request.count, catalog.schemas().size()); ++next) {
        const std::string json = json_for(*catalog.schemas()[next], reader);
        if (!lines.empty() && lines.size() + json.size() > page_size) {
            break;
        }
        lines += json + '\n';
    }
    return lines;
}

Status Download::add(std::string_view lines) {
    for (size_t end = 0; !complete() && (end = lines.find('\n')) != lines.npos; lines.remove_prefix(end + 1)) {
        if ((size_ += end) > kMaxCatalogSize) {
            return Status(Code::TOO_LARGE, "its schemas have more than " + std::to_string(kMaxCatalogSize) + " bytes");
        }
        ++received_;
        digest_.add(lines.substr(0, end));
        Result<Schema> schema = Schema::parse(lines.substr(0, end));
        memory_ += 100 + (schema.ok() ? memory_of(schema.value()) : 0);  // with its hash
        const Result<bool> added = schema.ok() ? catalog_.add(std::move(schema.value())) : std::move(schema.status());
        if (!added.ok() && left_out_.empty()) {
            constexpr size_t kReadable = 500;  // bytes
            left_out_ = added.status().message().substr(0, kReadable);
        }
    }
    if (complete() && digest_.bytes() != summary_.digest) {
        return Status(Code::MALFORMED, "its schemas do not have the digest that it has announced");
    }
    return {};
}

}  // namespace motet::contract
