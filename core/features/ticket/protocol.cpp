#include "core/features/ticket/protocol.h"

#include <map>
#include <msgpack.hpp>

#include "core/base/text.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

struct SpanFinishedKeys {
    static constexpr std::string_view names[] = {"duration", "uncertainty", "orphaned"};
};

struct TicketAnswerFields {
    uint64_t finish = 0;
    Nanos asked = 0;
    bool open = false;
    Nanos elapsed = 0;
    std::string_view code;
    std::string_view error;

    static constexpr std::string_view names[] = {"finish", "asked", "open", "elapsed", "code", "error"};
    auto fields(auto use) { return use(finish, asked, open, elapsed, code, error); }
};

struct FinishFields {
    std::string_view ticket;
    std::string error;
    std::map<std::string, std::string> attributes;

    static constexpr std::string_view names[] = {"ticket", "error", "attributes"};
    static constexpr size_t kRequired = 1;
    auto fields(auto use) { return use(ticket, error, attributes); }
};

// The limit is 73 years, so that sums of times do not overflow.
bool is_time_span(Nanos time) { return time >= 0 && time <= INT64_MAX / 4; }

}  // namespace

Result<FinishRequest> FinishRequest::decode(Bytes body) {
    if (body.size() > kMaxSize) {
        return Status(Code::TOO_LARGE, "a FinishSpan of " + std::to_string(body.size()) + " bytes; at most " +
                                           std::to_string(kMaxSize) + " are accepted");
    }
    const auto fields =
        motet::decode<FinishFields>(body, {.depth = 3, .array = 0, .map = Span::kMaxAttributes, .extension = 0});
    if (!fields) {
        return Status(Code::MALFORMED,
                      "FinishSpan: expected a map with the texts \"ticket\" and \"error\", and at most " +
                          std::to_string(Span::kMaxAttributes) + " texts in the map \"attributes\"");
    }
    std::optional<Ticket> parsed = Ticket::parse(fields->ticket);
    if (!parsed) {
        return Status(Code::MALFORMED, "FinishSpan: " + excerpt(fields->ticket) +
                                           " is not a ticket; use the unchanged result of a hand-off");
    }
    return FinishRequest{std::move(*parsed), fields->error, {fields->attributes.begin(), fields->attributes.end()}};
}

ByteVector encode_span_finished(Nanos duration, Nanos uncertainty, bool orphaned) {
    return encode_body<SpanFinishedKeys>(duration, uncertainty, orphaned);
}

ByteVector TicketQuestion::encode() const { return encode_fields(*this); }

std::optional<TicketQuestion> TicketQuestion::decode(Bytes body) {
    const auto read = motet::decode<TicketQuestion>(body);
    const bool is_valid =
        read && is_time_span(read->asked) && is_time_span(read->duration) && is_time_span(read->uncertainty);
    return is_valid ? read : std::nullopt;
}

ByteVector TicketAnswer::encode() const {
    return encode_fields(
        TicketAnswerFields{finish, asked, open, elapsed, code_name(outcome.code()), outcome.message()});
}

std::optional<TicketAnswer> TicketAnswer::decode(Bytes body) {
    const auto read = motet::decode<TicketAnswerFields>(body);
    const std::optional<Code> code = read ? code_named(read->code) : std::nullopt;
    if (!code || !is_time_span(read->asked) || !is_time_span(read->elapsed)) {
        return std::nullopt;
    }
    return TicketAnswer{read->finish, read->asked, read->open, read->elapsed, Status(*code, printable(read->error))};
}

}  // namespace motet
