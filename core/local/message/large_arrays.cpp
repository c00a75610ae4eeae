#include "core/local/message/large_arrays.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "core/local/message/scanner.h"
#include "core/local/message/value_check.h"

namespace motet {

namespace {

class ArrayFinder {
  public:
    ArrayFinder(Bytes payload, size_t most_other) : payload_(payload), scanner_(payload), most_other_(most_other) {}

    std::vector<Extent> find() && {
        const bool valid = skip(0) && scanner_.at_end() && payload_.size() - large_bytes(found_) <= most_other_;
        std::ranges::sort(found_, {}, &Extent::offset);
        return valid ? std::move(found_) : std::vector<Extent>();
    }

  private:
    static size_t large_bytes(const std::vector<Extent> &extents) {
        size_t sum = 0;
        for (const Extent &extent : extents) {
            sum += extent.size;
        }
        return sum;
    }

    // Skips a value. Returns nothing if it is malformed, or if too many values were read.
    std::optional<Field> skip(size_t depth) {
        const Field value = scanner_.next();
        bool valid =
            !scanner_.failed() && ++values_ <= most_other_ && (!value.is_container() || depth < kMaxValueDepth);
        if (value.is(Field::Kind::map)) {
            valid = valid && skip_entries(value.count, depth + 1);
        } else {
            for (uint32_t i = 0; valid && i < value.count; ++i) {
                valid = skip(depth + 1).has_value();
            }
        }
        return valid ? std::optional(value) : std::nullopt;
    }

    static std::string_view text(const std::optional<Field> &value) {
        return value && value->is(Field::Kind::text) ? value->bytes : "";
    }

    bool skip_entries(uint64_t count, size_t depth) {
        bool is_array = false;
        bool has_booleans = false;
        Extent elements;
        for (; count > 0; --count) {
            const std::optional<Field> key = skip(depth);
            const std::string_view name = text(key);
            const std::optional<Field> value = key ? skip(depth) : std::nullopt;
            if (!value) {
                return false;
            }
            is_array = is_array || (name == "$type" && text(value) == "motet.Array");
            has_booleans = has_booleans || (name == "dtype" && text(value) == "bool");
            if (name == "data" && value->is(Field::Kind::binary)) {
                const auto offset = value->bytes.data() - reinterpret_cast<const char *>(payload_.data());
                elements = {static_cast<uint32_t>(offset), static_cast<uint32_t>(value->bytes.size())};
            }
        }
        if (is_array && !has_booleans && elements.size >= kLargeArray) {
            found_.push_back(elements);
        }
        return true;
    }

    const Bytes payload_;
    Scanner scanner_;
    const size_t most_other_;
    size_t values_ = 0;  // each has a byte that is not an element
    std::vector<Extent> found_;
};

}  // namespace

std::vector<Extent> find_large_arrays(Bytes payload, size_t most_other) {
    return ArrayFinder(payload, most_other).find();
}

}  // namespace motet
