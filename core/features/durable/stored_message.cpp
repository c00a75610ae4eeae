#include "core/features/durable/stored_message.h"

#include "core/base/text.h"
#include "core/features/contract/contracts.h"
#include "core/features/durable/step.h"
#include "core/local/actor/path.h"
#include "core/local/message/fields.h"
#include "core/local/message/wrapper.h"

namespace motet::durable {

namespace {

TypeId learn_type(std::string_view name) {
    TypeTable &table = TypeTable::of_process();
    const Result<TypeId> type = table.learn(name);
    if (type.ok()) {
        table.release(type.value());
    }
    return type.ok() ? type.value() : 0;
}

// Replaces a wrapper by the message inside. Returns false if it has none.
bool open_wrapper(TypeId &type, Bytes &payload) {
    const auto inner = content_of_wrapper(payload);
    if (!inner) {
        return false;
    }
    type = learn_type(inner->type);
    payload = inner->payload;
    return true;
}

}  // namespace

std::string name_in_text(const store::ActorId &actor) {
    return actor.key.empty() ? actor.path : actor.path.substr(actor.path.rfind('/') + 1) + '/' + name_of_key(actor.key);
}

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

Result<store::Message> make_post(System &system, const Layout &layout, std::optional<std::string> key, TypeId type,
                                 Bytes payload, const TraceContext &trace) {
    if (layout.settings.is_work_queue()) {
        key = std::to_string(system.secret_number());  // each job has its own actor
    } else if (!key && layout.has_entities()) {
        return Status(Code::INVALID, "a post to " + layout.path + " needs a key: post to the reference of one entity");
    }
    if (type == types::consistent_hashable_envelope) {
        (void)open_wrapper(type, payload);  // otherwise make_row() refuses it
    }
    Result<store::Message> row = make_row(type, payload);
    if (row.ok()) {
        row.value().actor = {layout.path, std::move(key).value_or("")};
        row.value().count = layout.count;
        if (!trace.none()) {
            row.value().trace.resize(TraceContext::kSize);
            trace.to_bytes(reinterpret_cast<uint8_t *>(row.value().trace.data()));
        }
    }
    return row;
}

Result<store::Post> open_post(System &system, const Layout &layout, const std::string &key, const Envelope &post) {
    TypeId type = post.type();
    Bytes payload = post.payload();
    const Field id = find_folded_field(payload, "id");
    if (!id.is_optional(Field::Kind::text) || id.bytes.size() > kMaxStoredNameSize || !open_wrapper(type, payload)) {
        return Status(Code::MALFORMED,
                      "a Post needs a message, and an id of at most " + std::to_string(kMaxStoredNameSize) + " bytes");
    }
    Result<store::Message> row = make_post(system, layout, key, type, payload, post.trace());
    Status fits =
        row.ok() ? Contracts::of(system).check(row.value().type, view_of(row.value().data)) : std::move(row.status());
    if (!fits.ok()) {
        return fits;
    }
    return store::Post{std::move(row.value()),
                       id.bytes.empty() ? "" : std::to_string(key.size()) + ":" + key + std::string(id.bytes),
                       wall_time(system) + layout.settings.remember_ids / kMillisecond};
}

Envelope *make_envelope(const store::Message &message) {
    const Bytes trace = view_of(message.trace);
    return Envelope::certain(is_engines(message.type) ? 0 : learn_type(message.type), view_of(message.data), nullptr,
                             TraceContext::from_bytes(trace.data(), trace.size()));
}

}  // namespace motet::durable
