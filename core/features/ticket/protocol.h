// Encodes and decodes the messages about tickets: those of programs, and those between two nodes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/features/ticket/ticket.h"
#include "core/local/message/signals.h"

namespace motet {

// A FinishSpan. It travels on the control lane, so it must be small.
struct FinishRequest {
    static constexpr size_t kMaxSize = 8192;

    Ticket ticket;
    std::string error;
    std::vector<Attribute> attributes;

    // Errors: TOO_LARGE, MALFORMED.
    static Result<FinishRequest> decode(Bytes body);
};

ByteVector encode_span_finished(Nanos duration, Nanos uncertainty, bool orphaned);

// Without a request, it asks for the time since the start of the span. With one, it finishes the span.
struct TicketQuestion {
    uint64_t key = 0;     // of the ticket
    uint64_t finish = 0;  // a secret number for one FinishSpan
    Nanos asked = 0;      // the time since that request
    Nanos duration = 0;
    Nanos uncertainty = 0;
    Bytes request = {};  // the body of the FinishSpan

    ByteVector encode() const;
    static std::optional<TicketQuestion> decode(Bytes body);

    static constexpr std::string_view names[] = {"key", "finish", "asked", "duration", "uncertainty", "request"};
    auto fields(auto use) { return use(key, finish, asked, duration, uncertainty, request); }
};

struct TicketAnswer {
    uint64_t finish = 0;  // of the question
    Nanos asked = 0;      // of the question
    bool open = false;    // the span is still open
    Nanos elapsed = 0;    // if it is open: the time since its start
    Status outcome = {};  // if it is not open: OK if this finish has ended it

    ByteVector encode() const;
    static std::optional<TicketAnswer> decode(Bytes body);
};

}  // namespace motet
