// Tickets, and the messages that finish them.
#include "core/features/ticket/end_estimate.h"
#include "core/features/ticket/protocol.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(ticket, data, size) {
    using namespace motet;
    using fuzz::require;
    if (const std::optional<Ticket> ticket = Ticket::parse(fuzz::as_text(data, size))) {
        const std::optional<Ticket> again = Ticket::parse(ticket->text());
        require(again && again->text() == ticket->text(), "a ticket that was written can be read");
    }
    (void)FinishRequest::decode({data, size});
    if (const std::optional<TicketQuestion> question = TicketQuestion::decode({data, size})) {
        (void)FinishRequest::decode(question->request);
        require(TicketQuestion::decode(question->encode()).has_value(), "a question that was written can be read");
    }
    if (const std::optional<TicketAnswer> answer = TicketAnswer::decode({data, size})) {
        EndEstimate estimate;
        if (estimate.add(answer->elapsed, answer->asked, kSecond)) {
            require(estimate.duration() >= 0 && estimate.uncertainty() >= 0, "no time is negative");
        }
    }
}
