#include "core/features/contract/mismatch.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/base/text.h"
#include "core/features/contract/releases.h"

namespace motet::contract {

namespace {

using Finding = Mismatch::Finding;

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

std::set<std::string> classes_in(const Catalog &catalog) {
    std::set<std::string> classes;
    for (const ClassSchema &each : class_schemas_of(catalog)) {
        classes.emplace(each.schema->class_name());
    }
    return classes;
}

void compare_direction(const NameIndex &writer, const NameIndex &reader, bool first_writes,
                       std::vector<Mismatch> &out) {
    const std::set<std::string> classes = classes_in(reader.catalog());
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
            differences = compare_payloads(*written, *read, nullptr, classes.contains(read->name));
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

// Compares what one release of a class writes with what another understands.
class ClassComparison {
  public:
    ClassComparison(const Catalog &writer, const Catalog &reader, std::string name)
        : writer_(writer), reader_(reader), name_(std::move(name)), host_(hosting_in(reader, name_)) {}

    void add_to(std::vector<Mismatch> &out, bool is_of_rollback) const {
        for (const auto &written : writer_.schemas()) {
            if (written->class_name() != name_ || writer_.is_replaced(*written)) {
                continue;
            }
            const Schema *read = reader_.find(written->name);
            for (Difference &difference : compare(*written, read, is_of_rollback)) {
                const bool is_incompatible = difference.verdict == Verdict::incompatible;
                if (difference.verdict > Verdict::compatible && (!is_of_rollback || is_incompatible || !read)) {
                    const Finding finding = is_of_rollback    ? Finding::rollback
                                            : is_incompatible ? Finding::judged
                                                              : Finding::note;
                    out.push_back({std::move(difference), written->name, !is_of_rollback, written->language,
                                   read ? read->language : "", finding});
                }
            }
        }
    }

  private:
    std::vector<Difference> compare(const Schema &written, const Schema *read, bool is_of_rollback) const {
        static const Hosting kOfCaller;
        const Hosting &host = host_ ? *host_ : kOfCaller;
        if (written.hosting) {
            return host_ ? compare_options(*written.hosting, is_of_rollback) : std::vector<Difference>();
        }
        const std::string method = written.is_method ? written.name_in_class("") : "";
        if (!read && !method.empty() && !host.retires(method)) {
            return {{host.is_stored ? Verdict::incompatible : Verdict::suspect,
                     written.name + ": the reader lacks this method, so its calls wait; if none are left, retire " +
                         method}};
        }
        const bool is_in_memory = host_ && !host.is_stored && written.name == name_;
        return read && !is_in_memory ? compare_payloads(written, *read, &host) : std::vector<Difference>();
    }

    std::vector<Difference> compare_options(const Hosting &written, bool is_of_rollback) const {
        std::vector<Difference> found;
        const auto add = [&](const std::string &text) { found.push_back({Verdict::incompatible, name_ + text}); };
        if (written.version > host_->version) {
            add(": the writer has the version " + std::to_string(written.version) + ", and the reader " +
                std::to_string(host_->version) +
                (is_of_rollback ? ", so saved keys wait until it gets the higher one" : ", so it reads no saved key"));
        }
        const auto has = [](const std::vector<std::string> &names, const std::string &name) {
            return std::ranges::any_of(names, [&name](const std::string &each) { return equal_folded(each, name); });
        };
        for (const auto &[same, other] :
             {std::pair(&Hosting::lists, &Hosting::maps), {&Hosting::maps, &Hosting::lists}}) {
            const auto added =
                std::ranges::find_if(host_->*same, [&, kind = same](auto &name) { return !has(written.*kind, name); });
            for (const std::string &name : written.*same) {
                if (has(host_->*other, name)) {
                    add('.' + name +
                        ": only one of the two has its rows in a list, so the reader cannot use their table; give the "
                        "new collection another name");
                } else if (!is_of_rollback && !has(host_->*same, name) && !host_->retires(name) &&
                           added != (host_->*same).end()) {
                    add('.' + name + ": the reader lacks this collection, and has " + *added +
                        ", so it does not run; keep the stored name, or retire " + name);
                } else if (!has(host_->*same, name) && !host_->retires(name)) {
                    add('.' + name + ": the reader lacks this collection, so keys with rows in it wait, unless " +
                        name + " is retired");
                }
            }
        }
        return found;
    }

    const Catalog &writer_;
    const Catalog &reader_;
    const std::string name_;
    const Hosting *const host_;  // of the reader; nullptr if it only calls the class
};

bool stores(const Catalog &catalog, const std::string &of_class) {
    const Hosting *host = hosting_in(catalog, of_class);
    return host && host->is_stored;
}

// The store knows a class only by its name, so a class under another name would begin with empty keys.
Mismatch vanished(const std::string &name) {
    const Difference loss{Verdict::incompatible,
                          name +
                              ": the reader no longer stores this class, so its states, rows, posts, reminders and "
                              "tasks would be left behind; if you have renamed the class, keep " +
                              name + " as its stored name, and if you have removed it, pass --removed " + name};
    return {loss, name, true, {}, {}, Finding::vanished};
}

Catalog without_classes(const Catalog &catalog, const std::set<std::string> &classes) {
    Catalog rest;
    for (const auto &schema : catalog.schemas()) {
        if (!schema->hosting && !classes.contains(std::string(schema->class_name()))) {
            (void)rest.add(*schema);
        }
    }
    return rest;
}

std::vector<Mismatch> compare_messages(const Catalog &older, const Catalog &newer) {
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
    return mismatches;
}

}  // namespace

std::string_view Mismatch::label() const {
    static constexpr std::string_view kNames[] = {"vanished", "", "note", "rollback"};
    return finding == Finding::judged ? name_of(verdict) : kNames[static_cast<size_t>(finding)];
}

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
    const std::set<std::string> before = classes_in(older), after = classes_in(newer);
    std::vector<Mismatch> mismatches;
    for (const std::string &name : before) {
        if (stores(older, name) && !stores(newer, name)) {
            mismatches.push_back(vanished(name));
        } else if (!after.contains(name)) {
            mismatches.push_back(
                {{Verdict::suspect, name + ": the reader lacks this class"}, name, true, {}, {}, Finding::note});
        }
        if (after.contains(name)) {
            ClassComparison(older, newer, name).add_to(mismatches, false);
            ClassComparison(newer, older, name).add_to(mismatches, true);
        }
    }
    std::ranges::move(compare_messages(without_classes(older, before), without_classes(newer, before)),
                      std::back_inserter(mismatches));
    std::ranges::stable_sort(mismatches, [](const Mismatch &a, const Mismatch &b) {
        return a.finding != b.finding ? a.finding < b.finding : is_worse(a, b);
    });
    return mismatches;
}

}  // namespace motet::contract
