#include "core/features/contract/mismatch.h"

#include <algorithm>
#include <map>

namespace motet::contract {

namespace {

std::string_view without_codec(std::string_view name) { return name.substr(0, name.find('+')); }

// Finds the types of one program by other names than their present ones.
class NameIndex {
  public:
    explicit NameIndex(const Catalog &catalog) : catalog_(catalog) {
        for (const auto &schema : catalog.schemas()) {
            if (catalog.is_replaced(*schema)) {
                continue;
            }
            by_stem_.emplace(without_codec(schema->name), schema.get());
            for (const std::string &former : schema->was) {
                by_former_name_.emplace(former, schema.get());
            }
        }
    }

    // Returns the type that reads messages with a name; nullptr if there is none.
    const Schema *reader_of(std::string_view name) const {
        const Schema *present = catalog_.find(name);
        return present ? present : find(by_former_name_, name);
    }

    const Schema *with_any_codec(std::string_view name) const { return find(by_stem_, without_codec(name)); }

    const Catalog &catalog() const { return catalog_; }

  private:
    using ByName = std::map<std::string_view, const Schema *>;

    static const Schema *find(const ByName &schemas, std::string_view name) {
        const auto found = schemas.find(name);
        return found == schemas.end() ? nullptr : found->second;
    }

    const Catalog &catalog_;
    ByName by_former_name_;
    ByName by_stem_;
};

// Returns the type that a reader has in place of one whose name it does not know: with a former name, or another codec.
const Schema *counterpart_of(const Schema &written, const NameIndex &writer, const NameIndex &reader) {
    for (const std::string &former : written.was) {
        if (const Schema *read = reader.catalog().find(former)) {
            return read;
        }
    }
    const Schema *read = reader.with_any_codec(written.name);
    return read && !writer.reader_of(read->name) ? read : nullptr;
}

// The reader of a request sends the reply.
bool replies_match(const Schema &written, const Schema &read, const NameIndex &writer) {
    const Schema *reply = writer.reader_of(read.reply);
    return written.reply.empty() || read.reply.empty() || written.reply == read.reply ||
           (reply && reply->name == written.reply);
}

void compare_direction(const NameIndex &writer, const NameIndex &reader, bool first_writes,
                       std::vector<Mismatch> &out) {
    for (const auto &written : writer.catalog().schemas()) {
        const Schema *by_name = reader.reader_of(written->name);
        const Schema *read = by_name ? by_name : counterpart_of(*written, writer, reader);
        if (written->receive_only || !read || writer.catalog().is_replaced(*written)) {
            continue;
        }
        std::vector<Difference> differences;
        if (!by_name) {
            differences = {{Verdict::incompatible, written->name + ": the reader has this type only as " + read->name}};
        } else {
            differences = compare_payloads(*written, *read);
        }
        if (!replies_match(*written, *read, writer)) {
            differences.push_back({Verdict::incompatible, read->name + ": the writer expects the reply " +
                                                              written->reply + ", and the reader sends " +
                                                              read->reply});
        }
        for (Difference &difference : differences) {
            if (difference.verdict > Verdict::compatible) {
                out.push_back({std::move(difference), first_writes ? written->name : read->name, first_writes,
                               written->language, read->language});
            }
        }
    }
}

}  // namespace

std::string Mismatch::describe(std::string_view first, std::string_view second) const {
    const auto side = [](std::string_view place, const std::string &language) {
        return std::string(place) + (language.empty() ? "" : ", in " + language);
    };
    return text + " (writer: " + side(first_writes ? first : second, writer_language) +
           "; reader: " + side(first_writes ? second : first, reader_language) + ')';
}

std::vector<Mismatch> compare_catalogs(const Catalog &first, const Catalog &second) {
    const NameIndex of_first(first);
    const NameIndex of_second(second);
    std::vector<Mismatch> mismatches;
    compare_direction(of_first, of_second, true, mismatches);
    compare_direction(of_second, of_first, false, mismatches);
    std::stable_sort(mismatches.begin(), mismatches.end(), is_worse);
    return mismatches;
}

std::vector<Mismatch> compare_releases(const Catalog &older, const Catalog &newer) {
    std::vector<Mismatch> mismatches = compare_catalogs(older, newer);
    const NameIndex of_older(older);
    const NameIndex of_newer(newer);
    for (const auto &schema : older.schemas()) {
        if (!schema->receive_only && !of_newer.reader_of(schema->name) &&
            !counterpart_of(*schema, of_older, of_newer)) {
            const Difference removed{Verdict::suspect, schema->name + ": the reader lacks this type"};
            mismatches.push_back({removed, schema->name, true, schema->language, {}});
        }
    }
    std::stable_sort(mismatches.begin(), mismatches.end(), is_worse);
    return mismatches;
}

}  // namespace motet::contract
