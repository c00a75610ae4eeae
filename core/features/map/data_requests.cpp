#include "core/features/map/data_requests.h"

#include "core/base/json.h"
#include "core/base/text.h"
#include "core/features/map/entry_body.h"
#include "core/features/map/parts.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

constexpr size_t kMaxQuorums = 10'000;  // requests that wait for other copies; each holds a key and a few names

// Returns a field of a request, which must have a kind.
Result<Field> field_of(Bytes body, std::string_view name, Field::Kind kind, const char *kind_name) {
    const auto field = decode_field<Field>(body, name);
    if (!field || !field->is(kind)) {
        return Status(Code::MALFORMED,
                      "expected a map with the field " + std::string(name) + ", which is " + kind_name);
    }
    return Field(*field);
}

Result<DataChange> read_change(TypeId type, Bytes body) {
    using Kind = DataChange::Kind;
    if (type == types::remove_data) {
        return DataChange{.kind = Kind::remove};
    }
    Result<Field> read = type == types::add_to_counter ? field_of(body, "amount", Field::Kind::integer, "an integer")
                         : type == types::set_flag     ? field_of(body, "on", Field::Kind::boolean, "a boolean")
                         : type == types::set_register ? field_of(body, "value", Field::Kind::text, "a text")
                                                       : field_of(body, "element", Field::Kind::text, "a text");
    if (!read.ok()) {
        return std::move(read.status());
    }
    const Field &field = read.value();
    switch (type) {
    case types::add_to_counter:
        if (!field.negative && field.integer > INT64_MAX) {
            return Status(Code::INVALID, "an amount of " + std::to_string(field.integer) + "; accepted are " +
                                             std::to_string(INT64_MIN) + " to " + std::to_string(INT64_MAX));
        }
        return DataChange{.kind = Kind::add_to_counter, .amount = field.integer};
    case types::set_flag:
        return DataChange{.kind = field.integer != 0 ? Kind::switch_on : Kind::switch_off};
    case types::set_register:
        return DataChange{.kind = Kind::set_register, .text = field.bytes};
    default:
        return DataChange{.kind = type == types::add_to_set ? Kind::add_to_set : Kind::remove_from_set,
                          .text = field.bytes};
    }
}

}  // namespace

DataRequests::DataRequests(Cell &self, const Copies &copies, Replica &replica, Subscribers &subscribers)
    : self_(self), copies_(copies), replica_(replica), subscribers_(subscribers),
      crdts_(replica, self.system().secret_number()), quorums_(replica) {}

Status DataRequests::serve(Context &context, const Envelope &request) {
    const std::string name(self_.system().types().name(request.type()));
    Result<Field> field = field_of(request.payload(), "key", Field::Kind::text, "a text");
    if (!field.ok()) {
        return Status(Code::MALFORMED, name + ": " + field.status().message());
    }
    const std::string_view key = field.value().bytes;
    if (!Part::is_key(key) && !(key.empty() && is_read(request.type()))) {
        return Status(Code::INVALID, name + ": the key " + excerpt(key) + " is not 1 to " + std::to_string(kMaxKey) +
                                         " bytes of UTF-8 without a slash at the end");
    }
    const Status done = run(context, request, key);
    return done.ok() ? Status() : Status(done.code(), name + " \"" + std::string(key) + "\": " + done.message());
}

// A change is applied at once, so the changes of one sender keep their order. Only the reply waits.
Status DataRequests::run(Context &context, const Envelope &request, std::string_view key) {
    const bool reads = is_read(request.type());
    if (reads && !request.sender()) {
        return Status(Code::MALFORMED, "expected a sender");
    }
    if (request.type() == types::subscribe_data) {
        Status added = subscribers_.add_to_data(hold(request.sender()), std::string(key));
        if (added.ok()) {
            self_.watch(*hold(request.sender()));
        }
        return added;
    }
    Result<Consistency> consistency = read_consistency(request.payload());
    if (!consistency.ok()) {
        return std::move(consistency.status());
    }
    std::string prefix = Part::at_and_below(key);
    if (reads) {
        if (Status readable = replica_.entries().check_readable(prefix); !readable.ok()) {
            return readable;
        }
    } else {
        Result<DataChange> change = read_change(request.type(), request.payload());
        if (!change.ok()) {
            return std::move(change.status());
        }
        change.value().key = key;
        change.value().trace = context.trace();
        if (Status valid = check(change.value()); !valid.ok()) {
            return valid;
        }
        prefix = crdts_.apply(self_.system().clock().now().wall, change.value());
    }
    if (!request.sender()) {
        return {};
    }
    Asker asker{hold(request.sender()), context.trace(), request.type(), std::string(key)};
    if (consistency.value() == Consistency::local) {
        reply(asker);
    } else {
        askers_.emplace(quorums_.begin({std::move(prefix), !reads, consistency.value() == Consistency::all}),
                        std::move(asker));
    }
    return {};
}

Result<DataRequests::Consistency> DataRequests::read_consistency(Bytes body) const {
    const auto read = decode_field<std::string_view>(body, "consistency", "");
    if (!read) {
        return Status(Code::MALFORMED, "expected a map whose field consistency is a text");
    }
    const std::string_view text = *read;
    if (text.empty() || text == "local") {
        return Consistency::local;
    }
    if (text != "majority" && text != "all") {
        return Status(Code::INVALID, "the consistency is " + excerpt(text) + "; accepted are local, majority and all");
    }
    if (copies_.is_client()) {
        return Status(Code::INVALID_STATE,
                      "a client of a cluster does not know all copies; use local, or ask the map of a member");
    }
    if (askers_.size() >= kMaxQuorums) {
        return Status(Code::QUEUE_FULL, std::to_string(askers_.size()) + " requests wait for other copies");
    }
    return text == "all" ? Consistency::all : Consistency::majority;
}

// The members do not wait for a client before they compact a counter, so they could count its share twice.
Status DataRequests::check(const DataChange &change) const {
    if (copies_.is_client()) {
        return Status(Code::INVALID_STATE, "a client of a cluster only reads its copy; ask the map of a member");
    }
    const size_t most = change.kind == DataChange::Kind::set_register ? kMaxValue : kMaxKey;
    if (change.text.size() > most || !is_utf8(change.text)) {
        return Status(change.text.size() > most ? Code::TOO_LARGE : Code::INVALID,
                      "a text of " + std::to_string(change.text.size()) + " bytes; accepted are up to " +
                          std::to_string(most) + " of UTF-8");
    }
    const size_t size = change.key.size() + change.text.size() + Part::kMaxAdded + Part::kType.size();
    if (size + kMaxAround > replica_.max_exchange()) {
        return Status(Code::TOO_LARGE, "to send it to other nodes takes " + std::to_string(size + kMaxAround) +
                                           " bytes; remote.max-message-size is " +
                                           std::to_string(replica_.max_exchange()));
    }
    return change.removes() ? Status() : replica_.entries().check_room(size);
}

// The copy on the node with the lowest uid compacts.
void DataRequests::tick() {
    const std::set<uint64_t> &peers = replica_.peers();
    const bool is_first = peers.empty() || self_.system().uid() < *peers.begin();
    crdts_.tick(self_.system().clock().now().wall, is_first && ready() && !copies_.is_client(),
                copies_.all_there() && copies_.all_known());
    quorums_.tick();
}

void DataRequests::send_pending() {
    if (askers_.empty()) {
        return;
    }
    for (const Replica::Sending &sending : quorums_.take_sendings()) {
        copies_.tell(sending.to, types::map_quorum, *sending.exchange);
    }
    for (const Quorums::Outcome &outcome : quorums_.take_outcomes(copies_.count())) {
        const Asker asker = std::move(askers_.extract(outcome.request).mapped());
        if (outcome.answered >= outcome.needed) {
            reply(asker);
        } else {
            report_timeout(asker, outcome);
        }
    }
}

// The data can have grown while other copies answered.
void DataRequests::reply(const Asker &asker) {
    const Entries &entries = replica_.entries();
    if (!is_read(asker.type)) {
        (void)Context::answer(self_, asker.ref.get(), types::data_updated, encode_data_updated(asker.key), asker.trace);
    } else if (const Status readable = entries.check_readable(Part::at_and_below(asker.key)); !readable.ok()) {
        fail(asker, readable.code(), readable.message());
    } else if (const ByteVector data = encode_merged_data(asker.key, entries);
               Context::answer(self_, asker.ref.get(), types::merged_data, data, asker.trace) == Code::TOO_LARGE) {
        fail(asker, Code::TOO_LARGE,
             "its " + std::to_string(data.size()) + " bytes exceed remote.max-message-size; use the keys below it");
    }
}

void DataRequests::report_timeout(const Asker &asker, const Quorums::Outcome &outcome) {
    fail(asker, Code::TIMEOUT,
         std::to_string(outcome.answered) + " of the " + std::to_string(outcome.needed) +
             " needed copies have answered within " + std::to_string(Quorums::kMaxTicks) + " s" +
             (is_read(asker.type) ? "" : "; the change is not undone, and still spreads"));
}

void DataRequests::fail(const Asker &asker, Code code, const std::string &why) {
    const std::string text = std::string(self_.system().types().name(asker.type)) + " \"" + asker.key + "\": " + why;
    (void)Context::answer(self_, asker.ref.get(), types::failure, encode_failure(code, text), asker.trace);
}

}  // namespace motet
