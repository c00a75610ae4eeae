#include "core/features/ticket/ticket.h"

#include "core/base/text.h"
#include "core/local/actor/path.h"

namespace motet {

namespace {

constexpr std::string_view kTicketVersion = "motet1";
constexpr size_t kMaxTicketName = 128;

// Removes the first word from a text, and the space after it.
std::string_view take_ticket_word(std::string_view &text) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    return word;
}

template <typename Number> bool take_ticket_number(std::string_view &text, Number &number) {
    const std::optional<Number> read = whole_number<Number>(take_ticket_word(text));
    number = read.value_or(0);
    return read.has_value();
}

bool is_ticket_actor(std::string_view text) {
    const Result<ActorPath> path = ActorPath::parse(text);
    return path.ok() && path.value().address && path.value().incarnation != 0 &&
           path.value().elements == std::vector<std::string>{"system", kTicketActorName};
}

}  // namespace

Ticket Ticket::of(const Span &span, std::string home, uint64_t key) {
    return {std::move(home), key,
            span.context,    span.parent,
            span.start.wall, printable(std::string_view(span.name).substr(0, kMaxTicketName))};
}

std::string Ticket::text() const {
    return std::string(kTicketVersion) + " " + home + " " + std::to_string(key) + " " + context.to_traceparent() + " " +
           std::to_string(parent) + " " + std::to_string(start) + " " + name;
}

std::optional<Ticket> Ticket::parse(std::string_view text) {
    Ticket ticket;
    if (take_ticket_word(text) != kTicketVersion) {
        return std::nullopt;
    }
    ticket.home = take_ticket_word(text);
    if (!is_ticket_actor(ticket.home) || !take_ticket_number(text, ticket.key)) {
        return std::nullopt;
    }
    const std::optional<TraceContext> parsed = TraceContext::from_traceparent(take_ticket_word(text));
    if (!parsed || !take_ticket_number(text, ticket.parent) || !take_ticket_number(text, ticket.start) ||
        ticket.start < 0) {
        return std::nullopt;
    }
    ticket.context = *parsed;
    ticket.name = text;
    return ticket;
}

}  // namespace motet
