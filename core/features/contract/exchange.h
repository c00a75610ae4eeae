// Exchange compares the message types of this node with those of the members, and of other nodes that are associated.
// Each node shares only a Summary. The schemas of a digest are fetched once, however many nodes have it. Pure.
// Knows: the digest of each node. Must never know: threads, actors, messages of programs.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/clock.h"
#include "core/features/contract/download.h"
#include "core/features/contract/mismatch.h"
#include "core/local/message/address.h"

namespace motet::contract {

enum class Mode { off, warn, refuse };  // messages.contracts

// The memory for the schemas of nodes that are not members, in bytes.
constexpr size_t kMaxGuestMemory = 64 * 1024 * 1024;

struct MemberTypes {
    UniqueAddress node;
    std::string summary;  // from its member data
    bool reachable = true;
};

// The worst mismatch of one type with one node.
struct Report {
    std::string type;
    Address node;
    Verdict verdict;
    std::string description;
};

class Exchange {
  public:
    struct Send {
        Address to;
        TypeId type;
        ByteVector payload;
    };
    struct Effects {
        std::vector<Send> sends;
        std::vector<Report> reports;
        std::vector<std::string> warnings;
        std::vector<std::pair<UniqueAddress, std::optional<Status>>> decisions;  // about the nodes of vet()
        std::vector<std::pair<Catalog, bool>> catalogs;  // that differ from the own one, and whether a member has it
        bool waits = false;                              // schemas are missing: call advance() again in a second
        bool waits_for_member = false;
    };

    // max_message: remote.max-message-size.
    Exchange(Mode mode, uint64_t uid, size_t max_message = SIZE_MAX)
        : mode_(mode), uid_(uid), page_size_(std::min(kPageSize, max_message / 2)) {}

    // Returns false if the type is not new. Errors: INCOMPATIBLE (with a member, if this node or that one refuses),
    // and those of Catalog::add(). An error changes nothing.
    Result<bool> declare(Schema schema);
    const Catalog &own() const { return own_; }

    // Returns those that have arrived. They stay valid until the next input.
    std::set<const Catalog *> catalogs_of_members() const;

    // Returns nothing if this node shares no types.
    std::optional<Summary> summary();

    // Each of these inputs takes effect in the next advance().
    void set_members(const std::vector<MemberTypes> &members);  // the others that have a summary
    // rights: of that node. While they are unknown, it gets no summary, because a client gets other schemas.
    void on_associated(const Address &node, std::optional<Rights> rights = Rights::member);
    void on_disassociated(const Address &node);
    Code on_message(const Address &from, TypeId type, Bytes payload,
                    Rights rights = Rights::member);  // OK or MALFORMED

    // Asks whether a node may join. The decision is OK or INCOMPATIBLE. It is empty if the schemas that it needs do
    // not arrive within a few seconds; the node then asks again.
    void vet(Nanos now, const UniqueAddress &joiner, std::string_view summary);

    Effects advance(Nanos now);

    // Returns what has been reported about the nodes that are still there.
    std::vector<Report> reports() const;

  private:
    struct Peer {
        Summary summary;
        bool member = false;
        bool was_member = false;
        bool reachable = false;                  // as a member
        bool announced = false;                  // it is associated, and has sent its summary
        std::optional<Nanos> joins_until;        // it waits for a decision
        std::string failure;                     // why its schemas cannot be had; empty: they can
        bool crowded_out = false;                // as a guest, it has exceeded kMaxGuestMemory
        size_t compared_with = 0;                // the number of own types at the last comparison
        std::map<std::string, Report> reported;  // by type

        bool can_serve() const {
            return failure.empty() && (member ? reachable : joins_until || (announced && !crowded_out));
        }
        bool is_guest() const { return !member && !joins_until; }
    };

    // The types of all nodes with one digest.
    struct Release {
        explicit Release(const Summary &summary) : download(summary) {}

        Download download;
        std::optional<UniqueAddress> source;
        std::optional<Nanos> retry_at;  // nothing: the next request is due
        int timeouts = 0;
        bool of_guests = true;
        bool warned = false;  // of the timeouts
        std::vector<Mismatch> mismatches;
        size_t compared_with = 0;   // the number of own types in mismatches
        size_t given_with[2] = {};  // the same for Effects::catalogs, by whether the peer was a member
    };
    struct Associate {
        std::optional<Rights> rights;
        uint64_t announced = 0;  // the count of the last summary that it was sent
    };
    using Key = std::pair<uint64_t, std::string>;  // count and digest

    static Key key_of(const Peer &peer) { return {peer.summary.count, peer.summary.digest}; }
    Peer &update(const UniqueAddress &node, const Summary &summary);
    const Catalog *catalog_of(const Peer &peer) const;  // nullptr: it is not complete
    void on_page(const UniqueAddress &from, const Page &page);
    Summary summary_for(Rights reader);
    void fetch(Nanos now);
    void request(Nanos now, const Key &key, const std::vector<UniqueAddress> &sources);
    void compare(const UniqueAddress &node, Peer &peer);
    std::optional<Status> decide(const UniqueAddress &node, const Peer &joiner) const;

    const Mode mode_;
    const uint64_t uid_;
    const size_t page_size_;
    Catalog own_;
    Digest digest_;
    Summary summary_;  // of own_, computed when it is needed
    Digest digest_for_clients_;
    Summary summary_for_clients_;  // the same for the schemas as clients get them
    std::map<Address, Associate> associated_;
    std::map<UniqueAddress, Peer> peers_;
    std::map<Key, Release> releases_;
    Effects effects_;
};

}  // namespace motet::contract
