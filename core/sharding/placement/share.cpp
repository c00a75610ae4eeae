#include "core/sharding/placement/share.h"

#include <algorithm>
#include <charconv>
#include <map>

#include "core/local/message/decode.h"
#include "core/sharding/placement/participation.h"

namespace motet {

namespace {

static_assert(std::string_view(kPathsKey).size() + kMaxRecords * Participation::kSize +
                  std::string_view(kSharesKey).size() + kMaxSharesSize + kMaxTypesSize + kMaxMotetVersionSize <=
              kMaxReservedSize);

// The value of kSharesKey is a row of 16-bit words in big endian. A record has two for the path, the weight, the number
// of ranges, and two for each range. An incomplete last record does not count.
std::map<uint32_t, Share> decode_shares(std::string_view value) {
    constexpr size_t kHeadSize = 8;
    constexpr size_t kRangeSize = 4;
    const auto take_word = [&value] {
        const auto word = static_cast<uint16_t>(static_cast<uint8_t>(value[0]) << 8 | static_cast<uint8_t>(value[1]));
        value.remove_prefix(2);
        return word;
    };
    std::map<uint32_t, Share> shares;
    while (value.size() >= kHeadSize) {
        const uint32_t upper = take_word();
        const uint32_t path = upper << 16 | take_word();
        Share share{.weight = take_word()};
        const size_t ranges = take_word();
        if (value.size() < ranges * kRangeSize) {
            break;
        }
        while (share.preferred.size() < ranges) {
            const uint16_t first = take_word();
            share.preferred.push_back({first, take_word()});
        }
        shares[path] = std::move(share);
    }
    return shares;
}

std::string encode_shares(const std::map<uint32_t, Share> &shares) {
    std::string value;
    const auto add_word = [&value](size_t word) { value += {static_cast<char>(word >> 8), static_cast<char>(word)}; };
    for (const auto &[path, share] : shares) {
        add_word(path >> 16);
        add_word(path);
        add_word(static_cast<size_t>(share.weight));
        add_word(share.preferred.size());
        for (const Share::Range &range : share.preferred) {
            add_word(range.first);
            add_word(range.last);
        }
    }
    return value;
}

// These remove what they have read from the text, and the spaces after it.
void skip_spaces(std::string_view &text) { text.remove_prefix(std::min(text.find_first_not_of(' '), text.size())); }

bool take_sign(std::string_view &text, char sign) {
    const bool found = text.starts_with(sign);
    text.remove_prefix(found ? 1 : 0);
    skip_spaces(text);
    return found;
}

std::optional<uint16_t> take_number(std::string_view &text) {
    uint16_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    skip_spaces(text);
    return error == std::errc() ? std::optional(number) : std::nullopt;
}

std::optional<std::vector<Share::Range>> parse_ranges(std::string_view text) {
    std::vector<Share::Range> ranges;
    for (skip_spaces(text); !text.empty();) {
        const std::optional<uint16_t> first = take_number(text);
        const std::optional<uint16_t> last = take_sign(text, '-') ? take_number(text) : first;
        if (!first || !last || *last < *first || (!take_sign(text, ',') && !text.empty())) {
            return std::nullopt;
        }
        if (!ranges.empty() && ranges.back().last + 1 == *first) {  // the typed options list each number
            ranges.back().last = *last;
        } else if (ranges.size() < Share::kMaxRanges) {
            ranges.push_back({*first, *last});
        } else {
            return std::nullopt;
        }
    }
    return ranges;
}

}  // namespace

bool Share::prefers(size_t partition) const {
    return std::any_of(preferred.begin(), preferred.end(),
                       [partition](const Range &range) { return range.first <= partition && partition <= range.last; });
}

Status Share::set_preferred(std::string_view text) {
    constexpr size_t kMaxShown = 100;
    std::optional<std::vector<Range>> ranges = parse_ranges(text);
    if (!ranges) {
        return Status(Code::BAD_VALUE, "partitions.preferred: \"" + std::string(text.substr(0, kMaxShown)) +
                                           "\" is not allowed; use at most " + std::to_string(kMaxRanges) +
                                           " numbers or ranges with commas, such as \"0-9, 17\"");
    }
    preferred = std::move(*ranges);
    return {};
}

Status Share::check(int partitions) const {
    for (const Range &range : preferred) {
        if (range.last >= partitions) {
            return Status(Code::BAD_VALUE, "partitions.preferred: there is no partition " + std::to_string(range.last) +
                                               "; use 0 to " + std::to_string(partitions - 1));
        }
    }
    return {};
}

namespace {

struct ShareRequest {
    Field weight;  // so that the error can show any integer
    std::string_view preferred;

    static constexpr std::string_view names[] = {"weight", "preferred"};
    static constexpr size_t kRequired = 1;
    auto fields(auto use) { return use(weight, preferred); }
};

}  // namespace

Result<Share> Share::from_request(Bytes body, int partitions) {
    const auto fields = decode<ShareRequest>(body);
    if (!fields || !fields->weight.is(Field::Kind::integer)) {
        return Status(Code::MALFORMED, "expected a map with the integer \"weight\" and the text \"preferred\"");
    }
    const auto &[weight, preferred] = *fields;
    if (weight.integer > kMaxWeight) {  // also a negative one
        const std::string found =
            weight.negative ? std::to_string(static_cast<int64_t>(weight.integer)) : std::to_string(weight.integer);
        return Status(Code::BAD_VALUE,
                      "partitions.weight: " + found + " is not allowed; use 0 to " + std::to_string(kMaxWeight));
    }
    Share share{.weight = static_cast<int>(weight.integer)};
    if (Status status = share.set_preferred(preferred); !status.ok()) {
        return status;
    }
    if (Status status = share.check(partitions); !status.ok()) {
        return status;
    }
    return share;
}

Share Share::of(const Member &member, uint32_t path) {
    const auto found = member.data.find(kSharesKey);
    return found == member.data.end() ? Share() : decode_shares(found->second)[path];
}

Status Share::write_to(std::string &value, uint32_t path) const {
    std::map<uint32_t, Share> shares = decode_shares(value);
    shares.erase(path);
    if (*this != Share()) {
        shares[path] = *this;
    }
    std::string changed = encode_shares(shares);
    if (changed.size() > kMaxSharesSize) {
        return Status(Code::TOO_LARGE, "the weights and preferences of this node would take " +
                                           std::to_string(changed.size()) + " bytes; at most " +
                                           std::to_string(kMaxSharesSize) +
                                           " are allowed: 8 per path, and 4 per range");
    }
    value = std::move(changed);
    return {};
}

static constexpr uint32_t kDrainRecord = 0;  // in place of the hash of a path

bool is_drained(std::string_view shares) { return decode_shares(shares).contains(kDrainRecord); }

bool is_drained(const Member &member) { return Share::of(member, kDrainRecord) != Share(); }

Status mark_drained(std::string &shares, bool drained) {
    return (drained ? Share::none() : Share()).write_to(shares, kDrainRecord);
}

}  // namespace motet
