#include "core/features/ticket/protocol.h"

#include <msgpack.hpp>

#include "core/base/text.h"
#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet {

namespace {

struct SpanFinishedKeys {
    static constexpr std::string_view names[] = {"duration", "uncertainty", "orphaned"};
};
struct TicketQuestionKeys {
    static constexpr std::string_view names[] = {"key", "finish", "asked", "duration", "uncertainty", "request"};
};
struct TicketAnswerKeys {
    static constexpr std::string_view names[] = {"finish", "asked", "open", "elapsed", "code", "error"};
};

struct FinishFields {
    std::string ticket;
    std::optional<std::string> error;
    std::optional<std::map<std::string, std::string>> attributes;
    MSGPACK_DEFINE_MAP(ticket, error, attributes)
};

std::optional<FinishFields> unpack_finish(Bytes body) {
    constexpr size_t kMaxNesting = 3;
    const size_t size = body.size();
    try {
        const msgpack::unpack_limit limit(0, Span::kMaxAttributes, size, size, 0, kMaxNesting);
        return msgpack::unpack(reinterpret_cast<const char *>(body.data()), size, nullptr, nullptr, limit)
            ->as<FinishFields>();
    } catch (const msgpack::unpack_error &) {
        return std::nullopt;
    } catch (const msgpack::type_error &) {
        return std::nullopt;
    }
}

bool is_unsigned(const Field &field) { return field.is(Field::Kind::integer) && !field.negative; }

// The limit is 73 years, so that sums of times do not overflow.
bool is_time_span(const Field &field) { return is_unsigned(field) && field.integer <= INT64_MAX / 4; }

}  // namespace

Result<FinishRequest> FinishRequest::decode(Bytes body) {
    if (body.size() > kMaxSize) {
        return Status(Code::TOO_LARGE, "a FinishSpan of " + std::to_string(body.size()) + " bytes; at most " +
                                           std::to_string(kMaxSize) + " are accepted");
    }
    const std::optional<FinishFields> fields = unpack_finish(body);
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
    FinishRequest request{std::move(*parsed), fields->error.value_or(""), {}};
    if (fields->attributes) {
        request.attributes.assign(fields->attributes->begin(), fields->attributes->end());
    }
    return request;
}

ByteVector encode_span_finished(Nanos duration, Nanos uncertainty, bool orphaned) {
    return encode_body<SpanFinishedKeys>(duration, uncertainty, orphaned);
}

ByteVector TicketQuestion::encode() const {
    return encode_body<TicketQuestionKeys>(key, finish, asked, duration, uncertainty, request);
}

std::optional<TicketQuestion> TicketQuestion::decode(Bytes body) {
    const auto fields = find_fields(body, TicketQuestionKeys::names);
    if (!fields) {
        return std::nullopt;
    }
    const auto &[key, finish, asked, duration, uncertainty, request] = *fields;
    if (!is_unsigned(key) || !is_unsigned(finish) || !is_time_span(asked) || !is_time_span(duration) ||
        !is_time_span(uncertainty) || !request.is(Field::Kind::binary)) {
        return std::nullopt;
    }
    return TicketQuestion{key.integer,
                          finish.integer,
                          static_cast<Nanos>(asked.integer),
                          static_cast<Nanos>(duration.integer),
                          static_cast<Nanos>(uncertainty.integer),
                          {reinterpret_cast<const uint8_t *>(request.bytes.data()), request.bytes.size()}};
}

ByteVector TicketAnswer::encode() const {
    return encode_body<TicketAnswerKeys>(finish, asked, open, elapsed, std::string_view(code_name(outcome.code())),
                                         outcome.message());
}

std::optional<TicketAnswer> TicketAnswer::decode(Bytes body) {
    const auto fields = find_fields(body, TicketAnswerKeys::names);
    if (!fields) {
        return std::nullopt;
    }
    const auto &[finish, asked, open, elapsed, code, error] = *fields;
    const std::optional<Code> named = code.is(Field::Kind::text) ? code_named(code.bytes) : std::nullopt;
    if (!is_unsigned(finish) || !is_time_span(asked) || !open.is(Field::Kind::boolean) || !is_time_span(elapsed) ||
        !named || !error.is(Field::Kind::text)) {
        return std::nullopt;
    }
    return TicketAnswer{finish.integer, static_cast<Nanos>(asked.integer), open.integer != 0,
                        static_cast<Nanos>(elapsed.integer), Status(*named, printable(error.bytes))};
}

}  // namespace motet
