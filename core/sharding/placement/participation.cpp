#include "core/sharding/placement/participation.h"

#include <arpa/inet.h>

#include <array>
#include <bit>

#include "core/base/hash.h"

namespace motet {

namespace {

// The value is a row of records. Each is a path and a layout, as 32 bits in big endian.
Participation record_at(std::string_view value, size_t offset) {
    uint64_t bits = 0;
    for (const char byte : value.substr(offset, Participation::kSize)) {
        bits = bits << 8 | static_cast<uint8_t>(byte);
    }
    return {static_cast<uint32_t>(bits >> 32), static_cast<uint32_t>(bits)};
}

// Returns the offset of the record of a path. An incomplete last record does not count.
std::optional<size_t> find_record(std::string_view value, uint32_t path) {
    const auto bytes = std::bit_cast<std::array<char, sizeof path>>(htonl(path));
    const std::string_view wanted(bytes);
    for (size_t offset = value.find(wanted); offset != value.npos; offset = value.find(wanted, offset + 1)) {
        if (offset % Participation::kSize == 0 && offset + Participation::kSize <= value.size()) {
            return offset;
        }
    }
    return std::nullopt;
}

std::string_view paths_of(const Member &member) {
    const auto found = member.data.find(kPathsKey);
    return found == member.data.end() ? std::string_view() : found->second;
}

bool is_working(const Member &member) { return member.status == MemberStatus::up || member.ending(); }

template <typename Condition> const Member *oldest_of(const State &state, const Condition &counts) {
    const Member *oldest = nullptr;
    for (const MemberRef &member : state.members()) {
        if ((!oldest || older(*member, *oldest)) && counts(*member)) {
            oldest = member.get();
        }
    }
    return oldest;
}

}  // namespace

Participation Participation::in(std::string_view path, uint32_t layout) {
    return {static_cast<uint32_t>(stable_hash(path)), layout};
}

Status Participation::write_to(std::string &value) const {
    const size_t offset = find_record(value, path).value_or(value.size());
    if (offset >= kMaxRecords * kSize) {
        return Status(Code::TOO_LARGE, "it has too many classes, singletons and partitions");
    }
    std::string record;
    for (int shift = 56; shift >= 0; shift -= 8) {
        record += static_cast<char>((uint64_t{path} << 32 | layout) >> shift);
    }
    value.replace(offset, kSize, record);
    return {};
}

void Participation::erase_from(std::string &value) const {
    if (const std::optional<size_t> offset = find_record(value, path)) {
        value.erase(*offset, kSize);
    }
}

std::optional<uint32_t> Participation::layout_at(const Member &member) const { return layout_in(paths_of(member)); }

std::optional<uint32_t> Participation::layout_in(std::string_view value) const {
    const std::optional<size_t> offset = find_record(value, path);
    return offset ? std::optional(record_at(value, *offset).layout) : std::nullopt;
}

bool Participation::is_candidate(const Member &member, std::string_view role) const {
    if (!is_working(member) || (!role.empty() && !member.has_role(role))) {
        return false;
    }
    const std::optional<uint32_t> theirs = layout_at(member);
    return theirs == layout || theirs == kEnded;
}

const Member *Participation::oldest_candidate(const State &state, std::string_view role,
                                              const std::function<bool(const Member &)> &condition) const {
    return oldest_of(
        state, [&](const Member &member) { return is_candidate(member, role) && (!condition || condition(member)); });
}

const Member *Participation::oldest_participant(const State &state) const {
    return oldest_of(state, [this](const Member &member) {
        return is_working(member) && layout_at(member).value_or(kEnded) != kEnded;
    });
}

}  // namespace motet
