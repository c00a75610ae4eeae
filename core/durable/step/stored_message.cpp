#include "core/durable/step/stored_message.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/call/deferral.h"
#include "core/call/post.h"
#include "core/durable/step/origin.h"
#include "core/durable/step/step.h"
#include "core/durable/step/step_spans.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/path.h"
#include "core/local/message/decode.h"
#include "core/local/message/fields.h"
#include "core/store/inbox.h"
#include "core/store/rules.h"

namespace motet::durable {

TypeId learn_type(std::string_view name) {
    TypeTable &table = TypeTable::of_process();
    const Result<TypeId> type = table.learn(name);
    if (type.ok()) {
        table.release(type.value());
    }
    return type.ok() ? type.value() : 0;
}

int64_t line_of_process(std::string_view key, const ActorRef *sender) {
    const std::string path = sender ? sender->path() : "";
    return store::line_of(key, {"#process", path.substr(0, path.find('/', path.find("://") + 3))});
}

Status refusal_in(TypeId reply, Bytes payload) {
    Status failure = reply == types::failure ? decode_failure(payload) : Status();
    return failure.code() == Code::REFUSAL ? std::move(failure) : Status();
}

namespace {

// The sender of a message that returns to the node of an ask which has ended is no longer a call.
bool has_lost_caller(const Envelope &post, bool is_repeated) {
    if (const Call *call = Call::of(post.sender())) {
        return is_repeated && call->status() != Code::OK;
    }
    const Result<ActorPath> sender = ActorPath::parse(post.sender() ? post.sender()->path() : "");
    return is_repeated || (sender.ok() && !sender.value().elements.empty() && sender.value().elements[0] == "temp");
}

// A post that only another release understands is stored, and waits there.
Status check_posted(const Contracts &contracts, const store::Message &post, const ActorRef *sender) {
    const contract::Schema *reader = contracts.reader_of(post.type);
    const Bytes payload = view_of(post.data);
    if (!reader || !reader->is_method || contract::has_declared_form(*reader, payload)) {
        return contracts.check(post.type, payload);
    }
    auto [refusal, wait] = contracts.methods().check_arguments(*reader, payload, sender);
    return wait == CallCheck::Wait::for_host ? Status()
           : wait == CallCheck::Wait::no     ? std::move(refusal)
                                             : deferral(refusal.code(), refusal.message());
}

}  // namespace

Result<store::Message> make_row(TypeId type, Bytes payload) {
    const char *name = TypeTable::of_process().name(type);
    if (!name || type < types::first_user || is_engines(name)) {
        return Status(Code::INVALID, "only types of programs can be stored, and not " +
                                         (name ? std::string(name) : "an unknown type"));
    }
    store::Message row;
    row.type = name;
    if (payload.size() > Step::kMaxBytes) {
        return Status(Code::TOO_LARGE, row.type + " has " + std::to_string(payload.size()) +
                                           " bytes, but a step can store at most 16 MiB");
    }
    if (row.type.find('+') == std::string::npos && !all_refs(payload, is_lasting_path)) {
        return Status(Code::INVALID, row.type + " has an actor reference, which would not outlive its process; store "
                                                "the reference of an entity, or a path such as /user/accounts as text");
    }
    row.data.assign(reinterpret_cast<const char *>(payload.data()), payload.size());
    return row;
}

Result<store::Message> make_post(const Layout &layout, std::optional<std::string> key, TypeId type, Bytes payload) {
    if (!key && layout.has_entities()) {
        return Status(Code::INVALID, "a post to " + layout.path + " needs a key: post to the reference of one entity");
    }
    Result<store::Message> row = make_row(type, payload);
    if (row.ok()) {
        row.value().actor = {layout.path, std::move(key).value_or("")};
        row.value().count = layout.count;
    }
    return row;
}

// An ask that wants a reply repeats its post until its deadline, so the id must last at least that long.
Result<OpenedPost> open_post(System &system, const Layout &layout, const std::string &key, const Envelope &post,
                             uint64_t seed) {
    const std::optional<PostFields> fields = decode<PostFields>(post.payload());
    if (!fields || fields->id.size() > kMaxStoredNameSize) {
        return Status(Code::MALFORMED, "a stored call needs a method, and an idempotency key of at most " +
                                           std::to_string(kMaxStoredNameSize) + " bytes");
    }
    const Call *call = fields->wants_reply ? Call::of(post.sender()) : nullptr;
    if (call && (fields->id.empty() || call->is_stream())) {
        return Status(Code::INVALID, call->is_stream() ? "a stream cannot have an idempotency key"
                                                       : "the idempotency key of a call cannot be empty");
    }
    Result<store::Message> row = make_post(layout, key, learn_type(fields->type), fields->payload);
    const Contracts &contracts = Contracts::of(system);
    Status fits = row.ok() ? contracts.methods().check_call(row.value().type) : std::move(row.status());
    if (fits.ok()) {
        fits = check_posted(contracts, row.value(), post.sender());
    }
    if (!fits.ok()) {
        return fits;
    }
    row.value().trace = stored_trace(system, post.trace(), call != nullptr);
    // A call may run without a row, and its span must still show how long it has waited.
    if (call && post.trace().sampled()) {
        const Now now = system.clock().now();
        row.value().stored = (now.wall - (now.mono - call->start())) / kMillisecond;
    }
    row.value().line = call ? 0 : line_of_process(key, post.sender());
    if (fields->id.empty()) {
        return OpenedPost{.stored = {std::move(row.value()), ""}, .carried = fields->carried};
    }
    // The id must outlast the repetitions of its call. But a client must not decide how long the store keeps a reply.
    constexpr Nanos kLongestOfClient = 3600 * kSecond;
    const Nanos repeats = call ? call->time_left() : 0;
    const Nanos lasts =
        std::max(layout.settings.remember_ids, fields->client != 0 ? std::min(repeats, kLongestOfClient) : repeats);
    Origin origin{.kind = Origin::Kind::caller,
                  .id = std::string(fields->id),
                  .lasts = lasts / kMillisecond,
                  .digest = digest_at_host(*fields, contracts),
                  .client = static_cast<int64_t>(fields->client),
                  .seed = call ? seed | 1 : 0};
    row.value().origin = origin.encode();
    return OpenedPost{{std::move(row.value()), std::move(origin.id), store::kNever, origin.digest, origin.client,
                       origin.is_awaited()},
                      call != nullptr,
                      fields->repetition,
                      origin.lasts,
                      fields->wants_reply && has_lost_caller(post, fields->repetition > 0),
                      fields->carried};
}

std::string type_in_text(const store::Message &message) {
    return printable(Origin::kind_of(message) == Origin::Kind::outcome ? Origin::of(message).done.type : message.type);
}

Envelope *make_envelope(const store::Message &message, const Contracts *contracts) {
    const auto make = [trace = view_of(message.trace)](const std::string &name, const std::string &data) {
        const TypeId type = name.empty() ? 0 : learn_type(name);
        return Envelope::certain(is_engines(name) ? 0 : type, view_of(data), nullptr,
                                 TraceContext::from_bytes(trace.data(), std::min(trace.size(), TraceContext::kSize)));
    };
    if (Origin::kind_of(message) == Origin::Kind::outcome) {
        const Origin origin = Origin::of(message);
        const Origin::Callback &call = origin.done;
        return make(call.type, contracts ? contracts->methods().with_outcome(call.type, call.data, message.type,
                                                                             view_of(message.data))
                                         : call.data);
    }
    return make(Origin::kind_of(message) == Origin::Kind::inbox ? "" : message.type, message.data);
}

// No later attempt would make a row fit, so that is a refusal, which parks it. It gets one more run if its release may
// only be unknown yet.
std::pair<Envelope *, CallCheck> open_inbox_post(const store::Message &post, const Layout &layout,
                                                 const Contracts &contracts) {
    const std::string of_class = layout.name();
    std::string_view method = post.type;
    method.remove_prefix(std::min(of_class.size() + 1, method.size()));
    method.remove_suffix(std::min(store::kInboxSuffix.size(), method.size()));
    auto [checked, schema, payload] =
        contracts.methods().call_from_sql(of_class, layout.settings.open_to_sql, method, post.data);
    const bool is_final =
        checked.wait == CallCheck::Wait::no || (checked.wait == CallCheck::Wait::briefly && !post.error.empty());
    if (!checked.refusal.ok() && is_final) {
        checked = {{Code::REFUSAL, "the row of the inbox does not fit: " + checked.refusal.message()}};
    }
    return {Envelope::certain(schema ? learn_type(schema->name) : 0, view_of(payload), nullptr, {}),
            std::move(checked)};
}

}  // namespace motet::durable
