// The messages by which nodes exchange their schemas. docs/wire-protocol.md describes them.
#pragma once

#include <array>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/local/message/signals.h"

namespace motet::contract {

// Stands for all types of a node, in its member data and in a message. Types are only ever added, so the higher count
// is the later one.
struct Summary {
    uint64_t count = 0;
    std::string digest;
    bool refuses = false;  // messages.contracts = refuse

    static constexpr size_t kSize = 19;  // bytes
    std::string bytes() const;
    static std::optional<Summary> parse(std::string_view bytes);
};

// A hash of schemas that does not depend on their order. It is cryptographic, because nodes take the schemas of a
// digest from any peer that has it.
class Digest {
  public:
    void add(std::string_view schema);
    std::string bytes() const;  // 16

  private:
    std::set<std::array<uint8_t, 32>> hashes_;
};

struct Announcement {
    uint64_t uid;  // of the sender
    Summary summary;
};

// Asks for schemas by their positions in the order of declaration, from first to before count.
struct Request {
    uint64_t first;
    uint64_t count;

    static constexpr std::string_view names[] = {"first", "count"};
    auto fields(auto use) { return use(first, count); }
};

// Some of these, from first on. Each is a line with its line feed.
struct Page {
    uint64_t uid;  // of the sender
    uint64_t first;
    std::string_view lines;

    static constexpr std::string_view names[] = {"uid", "first", "lines"};
    auto fields(auto use) { return use(uid, first, lines); }
};

ByteVector encode(const Announcement &announcement);
ByteVector encode(const Request &request);
ByteVector encode(const Page &page);

// Return nothing for a malformed payload.
std::optional<Announcement> decode_announcement(Bytes payload);
std::optional<Request> decode_request(Bytes payload);
std::optional<Page> decode_page(Bytes payload);  // refers to the payload

// Encodes the event ContractMismatch.
ByteVector encode_mismatch(std::string_view type, std::string_view node, bool incompatible,
                           std::string_view description);

}  // namespace motet::contract
