// Rows of a store, as an array in the binary format of PostgreSQL. A row can come from another release, a damaged
// backup or a hand-written UPDATE. Each is used as a post and as a state.
#include "core/durable/step/origin.h"
#include "core/durable/step/stored_message.h"
#include "core/durable/step/unknown_fields.h"
#include "core/local/message/fields.h"
#include "core/store/postgres/postgres_values.h"
#include "core/store/rules.h"
#include "tests/fuzz/fuzz.h"

namespace motet::durable {
namespace {

void use_as_post(const store::Message &post) {
    make_envelope(post)->destroy();
    (void)digest_of({post.type, view_of(post.data)}, nullptr);
    fuzz::require(store::row_of(post).partition >= 0, "a row has a partition");
    fuzz::require(!message_id_of(post).empty(), "a post has an id");
    fuzz::require(store::parse_public_id(store::public_id(post)) == std::pair(post.id, post.nonce),
                  "an operator can name each row");

    store::Batch outcomes;
    add_outcome(outcomes, post, nullptr);
    add_outcome(outcomes, post, &post);
    add_parking(outcomes, post, make_failure(Code::FAILED, "failed"));
    (void)listener_of(post);
    for (const store::Post &outcome : outcomes.posts) {
        fuzz::require(outcome.message.count > 0, "the store can find the partition of an outcome");
        fuzz::require(Origin::of(outcome.message).kind == Origin::Kind::outcome, "an outcome has no outcome itself");
        make_envelope(outcome.message)->destroy();
    }
}

void use_as_state(const store::State &state) {
    static const Result<contract::Schema> schema = contract::Schema::parse(R"({"name": "bank.Account",
        "type": {"record": "Account"}, "records": {"Entry": [{"name": "amount", "type": "i64"}],
        "Account": [{"name": "owner", "type": "text"}, {"name": "entries", "type": {"list": {"record": "Entry"}}}]}})");
    const contract::Releases none;
    (void)describe_erased_fields(schema.value(), state, {"bank.Account", 0, "\x80"}, {"note"}, none);
    if (const auto kept = find_kept_fields(&schema.value(), state, {}, {"note"}, none); kept.ok() && kept.value()) {
        store::State next{"bank.Account", 0, "\x80"};
        kept.value()->add_to(next);
        fuzz::require(entries_of_map(view_of(next.data)).value().size() == kept.value()->entries.size(),
                      "a save has all fields that are kept");
    }
    fuzz::require(describe_erased_fields(schema.value(), state, state, {}, none).empty(),
                  "saving the same state erases nothing");
}

}  // namespace
}  // namespace motet::durable

MOTET_FUZZER(stored_row, data, size) {
    using namespace motet;
    constexpr std::string_view kColumns[] = {"rows"};
    constexpr std::string_view kFields[] = {"key", "count", "id", "type", "data", "trace", "origin", "nonce"};
    std::string missing;
    store::PgRow answer(kColumns, missing);
    answer.values = {fuzz::as_text(data, size)};
    for (const store::PgRow &row : answer.rows("rows", kFields)) {
        durable::use_as_post({.actor = {"/user/accounts", row.bytes("key")},
                              .count = row.small("count"),
                              .id = row.number("id"),
                              .type = row.bytes("type"),
                              .data = row.bytes("data"),
                              .trace = row.bytes("trace"),
                              .origin = row.bytes("origin"),
                              .nonce = row.number("nonce")});
        durable::use_as_state({row.bytes("type"), 0, row.bytes("data")});
    }
}
