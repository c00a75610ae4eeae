#include "core/features/contract/verdict.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <set>

#include "core/base/text.h"

namespace motet::contract {

namespace {

bool is_within(Range inner, Range outer) { return inner.least >= outer.least && inner.most <= outer.most; }

Verdict compatible_if(bool holds) { return holds ? Verdict::compatible : Verdict::narrower; }

// Returns the range of a kind of integer, or of an enum with numbers.
std::optional<Range> numbers_of(const Type &type) {
    if (type.kind != Kind::numbered_enum) {
        return range_of(type.kind);
    }
    Range range{0, 0};
    for (const std::string &digits : type.names) {
        if (digits.starts_with('-')) {
            range.least = std::min<int64_t>(range.least, std::stoll(digits));
        } else {
            range.most = std::max<uint64_t>(range.most, std::stoull(digits));
        }
    }
    return range;
}

// For two different kinds without parts.
Verdict verdict_of_scalars(const Type &written, Kind read) {
    const std::optional<Range> numbers = numbers_of(written);
    const bool is_integer = range_of(written.kind).has_value();
    if (const std::optional<Range> accepted = range_of(read); numbers && accepted) {
        return compatible_if(is_within(*numbers, *accepted));
    }
    if (is_integer && encoding_of(read) == Encoding::real) {
        const int64_t exact = int64_t{1} << (read == Kind::f32 ? 24 : 53);
        return compatible_if(is_within(*numbers, {-exact, static_cast<uint64_t>(exact)}));
    }
    if ((is_integer && read == Kind::duration) || (written.kind == Kind::duration && range_of(read))) {
        return Verdict::suspect;
    }
    if (encoding_of(written.kind) != encoding_of(read)) {
        return Verdict::incompatible;
    }
    if (read == Kind::text || read == Kind::f64) {
        return Verdict::compatible;
    }
    return is_integer || written.kind == Kind::text || read == Kind::f32 ? Verdict::narrower : Verdict::incompatible;
}

// An array whose dtype or rank is not set has any.
Verdict verdict_of_arrays(const Type &written, std::string_view dtype, std::optional<uint64_t> rank) {
    const auto judge = [](bool equal, bool written_is_set, bool read_is_set) {
        return equal            ? Verdict::same
               : !read_is_set   ? Verdict::compatible
               : written_is_set ? Verdict::incompatible
                                : Verdict::narrower;
    };
    return std::max(judge(written.dtype == dtype, !written.dtype.empty(), !dtype.empty()),
                    judge(written.rank == rank, written.rank.has_value(), rank.has_value()));
}

// Returns whether one field could be the other one under a new name. Languages differ in widths, so these do not count.
bool are_alike(const Type &a, const Type &b) {
    if (a.kind == Kind::optional || b.kind == Kind::optional) {
        return a.kind == Kind::optional ? are_alike(a.parts[0], b) : are_alike(a, b.parts[0]);
    }
    if ((range_of(a.kind) && range_of(b.kind)) ||
        (encoding_of(a.kind) == Encoding::real && encoding_of(b.kind) == Encoding::real)) {
        return true;
    }
    return a.kind == b.kind && (a.kind == Kind::tagged_union ||
                                std::equal(a.parts.begin(), a.parts.end(), b.parts.begin(), b.parts.end(), are_alike));
}

// Compares each pair of records once, from a queue. So recursive types end, and long chains do not fill the stack.
class PayloadComparison {
  public:
    PayloadComparison(const Schema &writer, const Schema &reader, const Hosting *host, bool is_of_class)
        : writer_(writer), reader_(reader), host_(host),
          is_plain_(!host && !is_of_class && reader.class_name() == reader.name) {}

    std::vector<Difference> run() {
        try {
            if (writer_.is_method && reader_.is_method && writer_.is_stream != reader_.is_stream) {
                add(Verdict::incompatible, reader_.name, [] { return "only one of the two methods returns a stream"; });
            }
            compare(writer_.type, reader_.type, reader_.name);
            for (; !waiting_.empty(); waiting_.pop_front()) {
                const RecordPair &next = waiting_.front();
                around_ = next.around;
                compare_fields(writer_.records[next.written], reader_.records[next.read], next.place);
            }
        } catch (const TooMuchWork &) {
            add(Verdict::suspect, reader_.name, [] { return "the schemas differ too much to be compared"; });
        }
        std::stable_sort(differences_.begin(), differences_.end(), is_worse);
        return std::move(differences_);
    }

  private:
    struct TooMuchWork {};
    struct Path {
        std::string fields;           // as in Skipped::place, each with a dot after it
        std::vector<size_t> records;  // of the reader
    };
    struct RecordPair {
        size_t written;
        size_t read;
        std::string place;
        Path around;
    };

    void spend(size_t steps) {
        constexpr size_t kMaxSteps = 200'000;
        if ((steps_ += steps) > kMaxSteps) {
            throw TooMuchWork();
        }
    }

    template <class Text> void add(Verdict verdict, const std::string &place, const Text &text) {
        constexpr size_t kMaxOfVerdict = 20;
        if (verdict != Verdict::same && (host_ || counts_[static_cast<size_t>(verdict)]++ < kMaxOfVerdict)) {
            differences_.push_back({verdict, place + ": " + text()});
        }
    }

    void add_types(Verdict verdict, const Type &written, const Type &read, const std::string &place) {
        // Python's int has the values of u64 too, but a program that shares it with other languages does not use them.
        const bool is_narrower =
            verdict == Verdict::narrower && !(written.kind == Kind::integer && read.kind == Kind::i64);
        const bool changes_unit =
            verdict == Verdict::suspect && (written.kind == Kind::duration || read.kind == Kind::duration);
        add(host_ && (is_narrower || changes_unit) ? Verdict::incompatible : verdict, place, [&] {
            return "the writer has " + describe(writer_, written) + ", and the reader has " + describe(reader_, read) +
                   (changes_unit ? "; a duration is sent as nanoseconds" : "");
        });
    }

    void compare(const Type &written, const Type &read, const std::string &place) {
        spend(1 + written.names.size() + read.names.size());
        if (encoding_of(written.kind) == Encoding::other || encoding_of(read.kind) == Encoding::other) {
            compare_open(written, read, place);
        } else if (written.kind == Kind::array) {
            const std::string_view dtype = dtype_of_list(read);
            add_types(read.kind == Kind::array ? verdict_of_arrays(written, read.dtype, read.rank)
                      : dtype.empty()          ? Verdict::incompatible
                                               : std::max(Verdict::compatible, verdict_of_arrays(written, dtype, 1)),
                      written, read, place);
        } else if (encoding_of(written.kind) == Encoding::list && encoding_of(read.kind) == Encoding::list) {
            compare_lists(written, read, place);
        } else if (written.kind != read.kind) {
            add_types(verdict_of_scalars(written, read.kind), written, read, place);
        } else if (read.kind == Kind::map) {
            compare(written.parts[0], read.parts[0], place + "[key]");
            compare(written.parts[1], read.parts[1], place + "[]");
        } else if (read.kind == Kind::record) {
            enqueue(written, read, place);
        } else if (!read.names.empty()) {
            compare_members(written, read, place);
        }
    }

    // For the kinds that have no single encoding, on either side.
    void compare_open(const Type &written, const Type &read, const std::string &place) {
        if (written.kind == read.kind && read.parts.empty()) {
            return;
        }
        const bool loses_nil = written.kind == Kind::optional && read.kind != Kind::optional && read.kind != Kind::any;
        if (written.kind == Kind::opaque || read.kind == Kind::opaque || loses_nil) {
            add_types(Verdict::incompatible, written, read, place);
        } else if (read.kind == Kind::any) {
            add_types(Verdict::compatible, written, read, place);
        } else if (read.kind == Kind::optional) {
            const bool both = written.kind == Kind::optional;
            add_types(both ? Verdict::same : Verdict::compatible, written, read, place);
            compare(both ? written.parts[0] : written, read.parts[0], place);
        } else if (written.kind == Kind::any) {
            add_types(Verdict::narrower, written, read, place);
        } else {
            const size_t count = written.kind == Kind::either ? written.parts.size() : 1;
            for (size_t index = 0; index < count; ++index) {
                const Type &part = written.kind == Kind::either ? written.parts[index] : written;
                const Type *other = read.kind == Kind::either ? alternative_for(read, encoding_of(part.kind)) : &read;
                other ? compare(part, *other, place) : add_types(Verdict::incompatible, written, read, place);
            }
            if (read.kind == Kind::either && read.parts.size() != count) {
                add_types(Verdict::compatible, written, read, place);
            }
        }
    }

    void compare_lists(const Type &written, const Type &read, const std::string &place) {
        const auto count_of = [](const Type &list) { return list.kind == Kind::tuple ? list.parts.size() : 1; };
        const auto item_of = [](const Type &list, size_t index) -> const Type & {
            return list.parts[list.kind == Kind::tuple ? index : 0];
        };
        if (written.kind != read.kind) {
            add_types(compatible_if(read.kind == Kind::list), written, read, place);
        } else if (count_of(written) != count_of(read)) {
            return add_types(Verdict::incompatible, written, read, place);
        }
        const bool numbered = written.kind == Kind::tuple || read.kind == Kind::tuple;
        for (size_t index = 0; index < count_of(written.kind == Kind::tuple ? written : read); ++index) {
            compare(item_of(written, index), item_of(read, index),
                    place + '[' + (numbered ? std::to_string(index) : "") + ']');
        }
    }

    // For two enums or two unions.
    void compare_members(const Type &written, const Type &read, const std::string &place) {
        const auto key_of = [&](const std::string &name) {
            return read.kind == Kind::named_enum ? folded(name) : name;
        };
        std::map<std::string, size_t> known;
        for (size_t index = 0; index < read.names.size(); ++index) {
            known[key_of(read.names[index])] = index;
        }
        std::vector<std::string> unknown;
        for (size_t index = 0; index < written.names.size(); ++index) {
            const auto found = known.find(key_of(written.names[index]));
            const std::optional<size_t> member = found == known.end() ? read.fallback : found->second;
            if (found == known.end()) {
                unknown.push_back(written.names[index]);
            }
            if (member && read.kind == Kind::tagged_union) {
                enqueue(written.parts[index], read.parts[*member], place + '(' + written.names[index] + ')');
            }
        }
        if (!unknown.empty()) {
            const bool is_erased = host_ && writes_back() &&
                                   !std::ranges::all_of(unknown, [this](const auto &name) { return is_retired(name); });
            add(read.fallback && !is_erased ? Verdict::compatible : Verdict::incompatible, place, [&] {
                return "the writer can send " + listed(unknown) + ", and the reader " +
                       (read.fallback ? "takes " + read.names[*read.fallback] +
                                            (is_erased ? " instead, which it does not save over it" : " instead")
                                      : "has only " + listed(read.names) + " and no fallback");
            });
        } else if (read.names.size() > written.names.size()) {
            add_types(Verdict::compatible, written, read, place);
        }
    }

    // A class retires a field by the path to it, so each use of a record counts there, except for one inside itself.
    void enqueue(const Type &written, const Type &read, const std::string &place) {
        constexpr size_t kLongestPlace = 200;  // bytes
        const bool is_new = seen_.emplace(written.record, read.record).second;
        if (is_new || (host_ && std::ranges::count(around_.records, read.record) == 0)) {
            spend(1 + around_.records.size());
            waiting_.push_back({written.record, read.record,
                                place.size() > kLongestPlace ? reader_.name + "(...)" : place,
                                host_ ? around_ : Path()});
            waiting_.back().around.records.push_back(read.record);
        }
    }

    bool is_retired(const std::string &field) const {
        return host_->retires(reader_.name_in_class(around_.fields + field));
    }

    // Returns whether the reader is a state or a row, whose next value replaces the one that it has read.
    bool writes_back() const { return !reader_.is_method && !reader_.name.ends_with(".reply"); }

    void compare_fields(const Record &written, const Record &read, const std::string &place) {
        std::map<std::string_view, const Field *> unknown;  // to the reader
        for (const Field &field : written.fields) {
            if (!field.is_outcome) {
                unknown[field.key] = &field;
            }
        }
        spend(unknown.size());
        const auto take = [&](std::string_view key) -> const Field * {
            spend(1);
            const auto entry = unknown.extract(key);
            return entry ? entry.mapped() : nullptr;
        };
        std::vector<const Field *> missing;
        for (const Field &field : read.fields) {
            if (field.is_outcome) {
                continue;
            }
            const Field *present = take(field.key);
            bool found = present != nullptr;
            for (const std::string &key : field.was) {
                if (const Field *former = take(key); former && !present) {
                    compare_field(*former, field, place);
                    found = true;
                }
            }
            if (present) {
                compare_field(*present, field, place);
            } else if (!found) {
                missing.push_back(&field);
            }
        }
        for (const Field *field : missing) {
            add_missing(*field, unknown, place + '.' + field->name);
        }
        for (const auto &entry : unknown) {
            add_unknown(*entry.second, missing, place + '.' + entry.second->name);
        }
    }

    void add_unknown(const Field &field, const std::vector<const Field *> &missing, const std::string &place) {
        const std::string name = host_ ? reader_.name_in_class(around_.fields + field.name) : "";
        const bool is_in_memory = host_ && !host_->is_stored && around_.fields.empty() && writes_back();
        if (host_ && !host_->retires(name) && !missing.empty() && !reader_.is_method) {
            add(Verdict::incompatible, place, [&] {
                return "the reader lacks this field, and has " + missing.front()->name +
                       ", so it takes the record for a renamed one, and does not read it; declare the former name, or "
                       "retire " +
                       name;
            });
        } else if (host_ && !host_->retires(name) && !is_in_memory && (writes_back() || reader_.is_method)) {
            add(host_->is_stored || !reader_.is_method ? Verdict::incompatible : Verdict::suspect, place, [&] {
                return std::string("the reader lacks this field, so work that meets ") +
                       (field.preset.empty() ? "its value" : "another value than its default") + " waits, unless " +
                       name + " is retired";
            });
        } else {
            add(Verdict::compatible, place, [] { return "the reader skips this field"; });
        }
    }

    void compare_field(const Field &written, const Field &read, const std::string &outer) {
        const std::string place = outer + '.' + read.name;
        const size_t size = around_.fields.size();
        around_.fields.append(read.name) += '.';
        compare(written.type, read.type, place);
        around_.fields.resize(size);
        if (!written.preset.empty() && !read.preset.empty() && written.preset != read.preset) {
            add(Verdict::suspect, place, [&] {
                return "the default is " + shortened(written.preset) + " for the writer, and " +
                       shortened(read.preset) + " for the reader";
            });
        }
    }

    void add_missing(const Field &field, const std::map<std::string_view, const Field *> &unknown,
                     const std::string &place) {
        if (is_plain_ && !field.required && !unknown.empty()) {
            return add(Verdict::incompatible, place, [&] {
                return "the writer lacks this field, and has " + unknown.begin()->second->name +
                       ", which the reader takes for a misspelling; declare the former name, or remove one field and "
                       "add the other in two releases";
            });
        }
        spend(unknown.size());
        const auto alike = std::find_if(unknown.begin(), unknown.end(),
                                        [&](const auto &entry) { return are_alike(entry.second->type, field.type); });
        const bool renamed = alike != unknown.end();
        const Verdict verdict = field.required                            ? Verdict::incompatible
                                : renamed && !host_ && !reader_.is_method ? Verdict::suspect
                                                                          : Verdict::compatible;
        add(verdict, place, [&] {
            return std::string("the writer lacks this field, and the reader ") +
                   (field.required ? "requires it" : "takes its default") +
                   (renamed ? "; the writer has " + alike->second->name + ", which may be another name for it" : "");
        });
    }

    static std::string shortened(const std::string &json) {
        constexpr size_t kReadable = 60;  // bytes
        return json.size() <= kReadable ? printable(json) : excerpt(json);
    }

    const Schema &writer_;
    const Schema &reader_;
    const Hosting *const host_;
    const bool is_plain_;
    Path around_;  // the present type
    std::set<std::pair<size_t, size_t>> seen_;
    std::deque<RecordPair> waiting_;
    std::vector<Difference> differences_;
    std::array<size_t, static_cast<size_t>(Verdict::incompatible) + 1> counts_{};
    size_t steps_ = 0;
};

}  // namespace

std::string_view name_of(Verdict verdict) {
    static constexpr std::string_view kNames[] = {"same", "compatible", "narrower", "suspect", "incompatible"};
    return kNames[static_cast<size_t>(verdict)];
}

std::vector<Difference> compare_payloads(const Schema &writer, const Schema &reader, const Hosting *host,
                                         bool is_of_class) {
    return writer.canonical == reader.canonical ? std::vector<Difference>()
                                                : PayloadComparison(writer, reader, host, is_of_class).run();
}

}  // namespace motet::contract
