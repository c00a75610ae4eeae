// A Ticket is the right to finish a span that was handed off. Programs see it as one line of text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/trace/span.h"

namespace motet {

constexpr const char *kTicketActorName = "tickets";  // below /system

struct Ticket {
    std::string home;  // the full path of the ticket actor on the node that started the span
    uint64_t key = 0;  // a secret number, under which the home keeps the span

    // These let another node export the span if its home is lost.
    TraceContext context;
    uint64_t parent = 0;
    Nanos start = 0;  // by the wall clock of the home
    std::string name;

    static Ticket of(const Span &span, std::string home, uint64_t key);

    std::string text() const;
    // Returns nothing if the text is malformed, or names an actor that is not a ticket actor.
    static std::optional<Ticket> parse(std::string_view text);

    bool operator==(const Ticket &) const = default;
};

}  // namespace motet
