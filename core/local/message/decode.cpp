#include "core/local/message/decode.h"

#include <algorithm>
#include <bit>

namespace motet {

bool Decoder::next(Field &head) {
    head = scanner_.next();
    if (scanner_.failed()) {
        return false;
    }
    switch (head.kind) {
    case Field::Kind::array:
        return depth_ < limits_.depth && head.count <= limits_.array;
    case Field::Kind::map:
        return depth_ < limits_.depth && head.count <= limits_.map;
    case Field::Kind::text:
        return head.bytes.size() <= limits_.text;
    case Field::Kind::binary:
        return head.bytes.size() <= limits_.binary;
    case Field::Kind::ref:
    case Field::Kind::extension:
        return head.bytes.size() < limits_.extension;
    default:
        return true;
    }
}

bool Decoder::skip_inner(const Field &head) {
    Field skipped;
    return read_inner(head.inner(), [&] { return read(skipped); });
}

// A known key that comes twice is refused, because two readers could otherwise take different values from one message.
bool Decoder::read_map(const Field &head, std::span<const Target> targets, const std::string_view *names,
                       size_t required) {
    uint64_t seen = 0;  // one bit for each target
    const auto read_entry = [&] {
        std::string_view key;
        Field value;
        if (!read(key) || !next(value)) {
            return false;
        }
        const auto index = static_cast<size_t>(std::find(names, names + targets.size(), key) - names);
        if (index == targets.size()) {
            return skip_inner(value);
        }
        const bool is_first = (seen >> index & 1) == 0;
        seen |= uint64_t{1} << index;
        const bool keeps_default = index >= required && value.is(Field::Kind::absent);
        if (is_first && (keeps_default || targets[index].convert(*this, value, targets[index].value))) {
            return true;
        }
        failed_field_ = names[index];
        return false;
    };
    if (!head.is(Field::Kind::map) || !read_inner(head.count, read_entry)) {
        return false;
    }
    if (const auto first_missing = static_cast<size_t>(std::countr_one(seen)); first_missing < required) {
        failed_field_ = names[first_missing];
        return false;
    }
    return true;
}

bool Decoder::read_array(const Field &head, std::span<const Target> targets, size_t required) {
    auto target = targets.begin();
    const auto read_element = [&] {
        Field value;
        if (target == targets.end()) {
            return read(value);
        }
        const Target &into = *target++;
        return next(value) && into.convert(*this, value, into.value);
    };
    return head.is(Field::Kind::array) && head.count >= required && read_inner(head.count, read_element);
}

bool Decoder::convert(const Field &head, Field &value) {
    value = head;
    return skip_inner(head);
}

bool Decoder::convert(const Field &head, bool &value) {
    value = head.integer != 0;
    return head.is(Field::Kind::boolean);
}

bool Decoder::convert(const Field &head, std::string_view &value) {
    value = head.bytes;
    return head.is(Field::Kind::text);
}

bool Decoder::convert(const Field &head, std::string &value) {
    value = head.bytes;
    return head.is(Field::Kind::text);
}

bool Decoder::convert(const Field &head, Bytes &value) {
    value = {reinterpret_cast<const uint8_t *>(head.bytes.data()), head.bytes.size()};
    return head.is(Field::Kind::binary);
}

bool Decoder::convert(const Field &head, std::vector<uint8_t> &value) {
    Bytes bytes;
    const bool valid = convert(head, bytes);
    value.assign(bytes.begin(), bytes.end());
    return valid;
}

bool Decoder::convert(const Field &head, RefPath &value) {
    value.path = head.bytes;
    return head.is(Field::Kind::ref);
}

}  // namespace motet
