// The three frames of the handshake: HELLO, WELCOME and REJECT. Their bodies are MessagePack maps, in which unknown
// keys are skipped.
// Knows: the content of the handshake. Must never know: sockets, decisions.
#pragma once

#include <optional>
#include <string>

#include "core/local/message/address.h"
#include "core/local/message/wire.h"

namespace motet::wire {

// The first message on a connection: it identifies the sender, and names the expected receiver.
struct Hello {
    UniqueAddress from;
    Address to;
    uint8_t version = kVersion;  // of the protocol; a node speaks only one
    std::string motet_version;   // the release of the sender, safe to log; empty: it has not named one
    std::string cookie;
    uint64_t known_peer_uid = 0;      // uid of the last receiving instance that the sender knows; 0: none
    uint64_t sent = 0;                // messages that it has sent to that instance on this lane, on earlier connections
    uint64_t session_generation = 0;  // greater than before: the sender has forgotten this peer; 0: unknown
    uint64_t resets = 0;              // how often it has given up all connections to the receiver
    uint64_t secret = 0;              // sent only to the address of the receiver
    uint64_t echo = 0;                // the secret of the last HELLO in the name of the receiver; 0: none
    uint64_t known_generation = 0;    // the last session_generation of known_peer_uid that it knows; 0: none
};

struct Welcome {
    UniqueAddress from;
    Address called;                   // as in the HELLO
    uint64_t session_generation = 0;  // as in Hello
};

enum class RejectCode : uint8_t {
    wrong_address = 1,   // the receiver has another address
    wrong_version = 2,   // the nodes speak different versions of the protocol
    wrong_cookie = 3,    // the cookies differ
    quarantined = 4,     // this instance of the sender is quarantined
    no_handshake = 5,    // records of an unknown instance, or for an earlier one: repeat the handshake
    no_new_peers = 6,    // the receiver accepts no new peers
    wrong_identity = 7,  // the sender has not proved that it is the node at its address
    client = 8,          // the sender has only the rights of a client, and cannot become a member
    unknown = 255,       // a code of a later version
};

struct Reject {
    UniqueAddress from;
    std::optional<Address> called;  // as in the HELLO, if this is the reply to one
    RejectCode code = RejectCode::unknown;
    std::string reason;  // a message with the values
};

// Return a whole frame. to: the uid of the receiver; 0 if it is unknown.
ByteBuffer write_hello(const Hello &hello, Lane lane);
ByteBuffer write_welcome(const Welcome &welcome, Lane lane, uint64_t to);
ByteBuffer write_reject(const Reject &reject, Lane lane, uint64_t to);

// Decode the body of a frame. Errors: MALFORMED, with the problem.
Result<Hello> read_hello(const FrameHeader &header, Bytes body);
Result<Welcome> read_welcome(const FrameHeader &header, Bytes body);
Result<Reject> read_reject(const FrameHeader &header, Bytes body);

}  // namespace motet::wire
