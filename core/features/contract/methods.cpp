#include "core/features/contract/methods.h"

#include <algorithm>

#include <msgpack.hpp>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/features/contract/content_hash.h"
#include "core/features/contract/contracts.h"
#include "core/features/contract/json_payload.h"
#include "core/features/contract/payload_check.h"
#include "core/features/contract/verdict.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/path.h"
#include "core/local/message/body.h"
#include "core/local/message/codec.h"
#include "core/local/message/fields.h"
#include "core/local/message/type_table.h"

namespace motet::contract {

namespace {

constexpr std::string_view kReply = ".reply";
constexpr std::string_view kPage = ".page";
constexpr std::string_view kNil = "\xc0";

std::string_view text_of(Bytes bytes) { return {reinterpret_cast<const char *>(bytes.data()), bytes.size()}; }
Bytes bytes_of(std::string_view text) { return {reinterpret_cast<const uint8_t *>(text.data()), text.size()}; }

std::string_view name_of_type(TypeId type) {
    const char *name = TypeTable::of_process().name(type);
    return name ? name : "";
}

// Returns "deposit" for accounts.deposit; nothing unless the type is the class, a dot and one word.
std::optional<std::string_view> member_of(std::string_view of_class, std::string_view type) {
    const size_t dot = type.rfind('.');
    return dot != type.npos && type.substr(0, dot) == of_class ? std::optional(type.substr(dot + 1)) : std::nullopt;
}

Status only_an_outcome(std::string_view type) {
    return {Code::UNTRUSTED, std::string(type) + " has a parameter named outcome, which Motet fills, so it runs only "
                                                 "as the done or failed of a post or task; rename that parameter if "
                                                 "others are to call it"};
}

const Field *find_field(const Schema &schema, const Type &record, std::string_view key) {
    if (record.kind != Kind::record) {
        return nullptr;
    }
    const std::vector<Field> &fields = schema.records[record.record].fields;
    const auto found = std::ranges::find(fields, key, &Field::key);
    return found == fields.end() ? nullptr : &*found;
}

// Returns whether a type is a record that reads a map with only these keys.
bool reads_map_of(const Schema &schema, const Type &type, std::initializer_list<std::string_view> keys) {
    return type.kind == Kind::record && std::ranges::all_of(schema.records[type.record].fields, [&](const Field &each) {
               return !each.required || std::ranges::find(keys, each.key) != keys.end();
           });
}

// Returns a schema with the records of another one, for a part of its payload.
Schema part_of(const Schema &whole, Type type) {
    Schema part = whole;
    part.name = "outcome";
    part.type = std::move(type);
    part.canonical = canonical_form(part);
    return part;
}

Status unfit_outcome(const Schema &callback, const std::string &given, const std::string &why = "") {
    return {Code::TYPE_MISMATCH, "the outcome of " + callback.name + " is declared as " +
                                     describe(callback, callback.outcome()->type) + ", but " + given + why};
}

Status check_failed(const Schema &failed) {
    const Type &declared = failed.outcome()->type;
    const Type &type = declared.kind == Kind::optional ? declared.parts.front() : declared;
    const bool fits =
        type.kind == Kind::any || (find_field(failed, type, "error") && reads_map_of(failed, type, {"code", "error"}));
    return fits ? Status() : unfit_outcome(failed, "a method that is named as failed gets a Failure");
}

// Returns the bytes of the entry "value" of a map, without its key.
std::optional<std::string_view> value_in(Bytes map) {
    for (const MapEntry &entry : entries_of_map(map).value_or(std::vector<MapEntry>())) {
        if (equal_folded(entry.name, "value")) {
            const std::string_view whole = text_of(entry.whole);
            return whole.substr(static_cast<size_t>(entry.name.end() - whole.begin()));
        }
    }
    return std::nullopt;
}

// Turns the page {"value": [{"id": 1, "value": X}, ...]} into the list of each X.
std::string items_in(Bytes page) {
    Scanner scanner(bytes_of(value_in(page).value_or(kNil)));
    const uint32_t count = scanner.next().count;
    std::string list(text_of(encode_value([count](BodyPacker &packer) { packer.pack_array(count); })));
    for (uint32_t left = count; left > 0 && !scanner.failed(); --left) {
        const char *start = scanner.position();
        for (uint64_t values = 1; values > 0 && !scanner.failed();) {
            values += scanner.next().inner() - 1;
        }
        list += value_in(bytes_of({start, scanner.position()})).value_or(kNil);
    }
    return list;
}

// wanted: nullptr if the callback is not declared.
std::string outcome_of(std::string_view reply_type, Bytes reply, const Type *wanted) {
    const std::string_view nothing = wanted && wanted->kind == Kind::record ? "\x80" : kNil;
    return reply_type.ends_with(kPage) ? items_in(reply)
           : reply_type.ends_with(kReply) || reply_type == name_of_type(types::posted) || reply.empty()
               ? std::string(value_in(reply).value_or(nothing))
               : std::string(text_of(reply));
}

// Unknown parameters are kept, because another release may have them. As in any stored call, a reference must outlive
// its process.
Result<std::string> payload_of_arguments(const Schema &method, std::string_view arguments) {
    const auto plain = [](const std::string &json, const std::string &place) {
        Result<std::string> packed = json_to_msgpack(json);
        if (!packed.ok() || !all_refs(bytes_of(packed.value()), is_lasting_path)) {
            throw UnfitJson(
                place + ": " +
                (packed.ok() ? "only the reference of an entity can be stored" : packed.status().message()));
        }
        return std::move(packed.value());
    };
    try {
        return payload_of_json({method.name, method.json, true, plain, false}, arguments);
    } catch (const UnfitJson &unfit) {
        return Status(Code::TYPE_MISMATCH, unfit.what());
    }
}

}  // namespace

// Other nodes can name any number of types, so the entry of such a type is kept only if it is declared.
Methods::Entry Methods::look_up(TypeId of_class, TypeId type) const {
    if (type < types::first_user) {
        return {};
    }
    std::atomic<const Entry *> &recent = recent_[static_cast<size_t>(type + 31 * (of_class & 0xffff)) % recent_.size()];
    if (const Entry *known = recent.load(std::memory_order_acquire);
        known && known->type == type && known->of_class == of_class) [[likely]] {
        return *known;
    }
    const std::string name(name_of_type(type)), class_name(name_of_type(of_class));
    const std::lock_guard lock(mutex_);
    Entry found{of_class, type, find_role(class_name, name), contracts_.reader_of(name)};
    if (found.schema && !found.schema->is_method && found.role != Role::result) {
        found.schema = nullptr;
    }
    if (type < TypeTable::kFirstLearned || found.schema) {
        recent.store(&*entries_.insert(found).first, std::memory_order_release);
    }
    return found;
}

// A call that this release does not know must never reach a handler for other messages, which could take it as done.
// So a type without a schema counts as a call if it has the name of one.
Methods::Role Methods::find_role(std::string_view of_class, std::string_view type) const {
    const Schema *schema = contracts_.reader_of(type);
    const std::optional<std::string_view> member = member_of(of_class, type);
    if (schema && schema->is_method) {
        return !member             ? Role::unknown
               : schema->outcome() ? Role::callback
               : schema->is_stream ? Role::stream
                                   : Role::runs;
    }
    if (const Schema *call = type.ends_with(kReply) ? contracts_.reader_of(type.substr(0, type.rfind('.'))) : nullptr;
        call && call->is_method) {
        return Role::result;
    }
    if (schema || !member) {
        return Role::runs;
    }
    const std::string word = folded(*member);
    const Schema *meant = contracts_.reader_of(std::string(of_class) + '.' + word);
    return word == *member || (meant && meant->is_method) ? Role::unknown : Role::runs;
}

Status Methods::unknown(std::string_view of_class, std::string_view type) const {
    const std::string prefix = std::string(of_class) + '.';
    std::vector<std::string> names;
    const Catalog catalog = contracts_.catalog();
    for (const std::shared_ptr<const Schema> &schema : catalog.schemas()) {
        if (schema->is_method && !schema->outcome() && !catalog.is_replaced(*schema) &&
            member_of(of_class, schema->name)) {
            names.push_back(schema->name.substr(prefix.size()));
        }
    }
    std::ranges::sort(names);
    const std::string word = folded(member_of(of_class, type).value_or(""));
    const bool is_misspelled = std::ranges::binary_search(names, word);
    return {Code::UNHANDLED,
            std::string(of_class) + " has no method " + printable(type) +
                (is_misspelled   ? "; a call has its name in lower case without underscores: " + prefix + word
                 : names.empty() ? "; it has none"
                                 : "; its methods are " + listed(names))};
}

// A caller on this node has the same release, so no news can explain its call.
CallCheck::Wait Methods::wait_of(std::string_view type, Bytes payload, const std::string &name,
                                 const ActorRef *sender) const {
    Releases &releases = contracts_.releases();
    if (releases.find_host(type, payload)) {
        return CallCheck::Wait::for_host;
    }
    const Ask *own = Ask::from(sender);
    return (!own || !own->has_caller) && releases.may_yet_learn(name, clock_.mono()) ? CallCheck::Wait::briefly
                                                                                     : CallCheck::Wait::no;
}

CallCheck Methods::check_unknown(std::string_view of_class, const Envelope &call) const {
    const std::string type(name_of_type(call.type()));
    const std::optional<std::string_view> member = member_of(of_class, type);
    return {unknown(of_class, type), member ? wait_of(type, call.payload(), type, call.sender()) : CallCheck::Wait::no};
}

// A value that the method would not get is lost, unless it is the default or is retired. The outcome is a result, of
// which a reader may skip new fields.
CallCheck Methods::check_arguments(const Schema &method, Bytes payload, const ActorRef *sender) const {
    if (has_declared_form(method, payload)) {
        return {};
    }
    const Hosting host{.retired = contracts_.retired_in(method.class_name())};
    std::string lost;
    visit_skipped(method, payload, [&](const Skipped &field) {
        const bool is_of_outcome = method.outcome() && field.place.starts_with("outcome.");
        const bool is_harmless =
            field.value.empty() || host.retires(method.name_in_class(field.place)) ||
            (is_of_outcome ? field.missing.empty() || field.is_nil() || field.place == "outcome.code"
                           : contracts_.releases().is_default(method.name, field));
        if (lost.empty() && !is_harmless) {
            lost = printable(method.name_in_class(field.place.substr(0, 200)));
        }
    });
    if (!lost.empty()) {
        // As for a missing method, a task waits in any case, because the release that serves it may start later.
        const bool is_task = find_folded_field(payload, "$task").is(motet::Field::Kind::text);
        const CallCheck::Wait wait = wait_of(method.name, payload, method.name + lost, sender);
        return {{Code::TYPE_MISMATCH, "this release of " + std::string(method.class_name()) + " does not know " + lost +
                                          ", and runs no call without a value that it was given"},
                is_task ? CallCheck::Wait::for_host : wait};
    }
    Status fits = check_payload(method, payload);
    const CallCheck::Wait wait = fits.ok() ? CallCheck::Wait::no : wait_of(method.name, payload, method.name, sender);
    return {std::move(fits), wait};
}

bool Methods::always_runs(TypeId of_class, const Envelope &message) const {
    const Entry entry = look_up(of_class, message.type());
    return entry.role == Role::runs && (!entry.schema || has_declared_form(*entry.schema, message.payload()));
}

CallCheck Methods::check(TypeId of_class, const Envelope &message, bool is_outcome) const {
    const Entry entry = look_up(of_class, message.type());
    if (entry.role == Role::unknown) {
        return check_unknown(std::string(name_of_type(of_class)), message);
    }
    if (entry.role == Role::callback && !is_outcome) {
        return {only_an_outcome(name_of_type(message.type()))};
    }
    if (entry.role == Role::stream && !is_stream(message.sender())) {  // it would do only a part of its work
        return {{Call::of(message.sender()) ? Code::INVALID_STATE : Code::UNHANDLED,
                 std::string(name_of_type(message.type())) + " returns a stream, but was called for one result"}};
    }
    return entry.schema && entry.role != Role::result
               ? check_arguments(*entry.schema, message.payload(), message.sender())
               : CallCheck();
}

bool Methods::is_call(TypeId type) const {
    const Schema *schema = look_up(0, type).schema;
    return schema && schema->is_method;
}

CallHashes Methods::hashes_of(std::string_view type, Bytes payload) const {
    const Schema *schema = contracts_.reader_of(type);
    return {schema ? stable_hash(schema->canonical) : 0, hash_of_content(schema, payload)};
}

uint64_t Methods::hash_of_arguments(std::string_view type, Bytes payload) const {
    return hash_of_values(contracts_.reader_of(type), payload);
}

Status Methods::check_result(const Envelope &reply) const {
    const bool may_be_one = reply.type() < TypeTable::kFirstLearned || name_of_type(reply.type()).ends_with(kReply);
    const Schema *schema = may_be_one ? look_up(0, reply.type()).schema : nullptr;
    if (!schema || schema->is_method || has_declared_form(*schema, reply.payload())) {
        return {};
    }
    const std::string why = describe_misreading(*schema, reply.payload(), contracts_.retired_in(schema->class_name()));
    return why.empty()
               ? Status()
               : Status(Code::TYPE_MISMATCH, "the call has run, but this release cannot read its result: " + why);
}

Status Methods::check_done(const std::string &call, bool is_stream, const Schema &done) const {
    const Schema *called = contracts_.reader_of(call);
    const Schema *reply = called ? contracts_.reader_of(called->reply) : nullptr;
    if (!reply) {
        return {};
    }
    const Type &wanted = done.outcome()->type;
    const Field *value = find_field(*reply, reply->type, "value");
    if (called->is_method && !value) {
        const bool fits = wanted.kind == Kind::any || wanted.kind == Kind::optional || reads_map_of(done, wanted, {});
        return fits ? Status() : unfit_outcome(done, call + " has no result");
    }
    const Type result = called->is_method ? value->type : reply->type;
    const Schema given = part_of(*reply, is_stream ? Type{Kind::list, {result}} : result);
    const std::vector<Difference> differences = compare_payloads(given, part_of(done, wanted));
    if (differences.empty() || differences.front().verdict != Verdict::incompatible) {
        return {};
    }
    return unfit_outcome(done, call + " gives " + describe(given, given.type), " (" + differences.front().text + ')');
}

Status Methods::check_call(const std::string &call, bool is_stream, const std::string &done,
                           const std::string &failed) const {
    const auto with_parameter = [this](const std::string &type) {
        const Schema *schema = type.empty() ? nullptr : contracts_.reader_of(type);
        return schema && schema->outcome() ? schema : nullptr;
    };
    if (with_parameter(call)) {
        return only_an_outcome(call);
    }
    if (const Schema *on_done = with_parameter(done)) {
        const std::lock_guard lock(mutex_);
        if (std::tuple pair(call, is_stream, done); !fitting_.contains(pair)) {
            if (Status fits = check_done(call, is_stream, *on_done); !fits.ok()) {
                return fits;
            }
            fitting_.insert(std::move(pair));
        }
    }
    const Schema *on_failed = with_parameter(failed);
    return on_failed ? check_failed(*on_failed) : Status();
}

// A callback that this release does not declare gets the entry all the same.
std::string Methods::with_outcome(const std::string &callback, const std::string &payload, std::string_view reply_type,
                                  Bytes reply) const {
    const Schema *schema = contracts_.reader_of(callback);
    const Field *parameter = schema ? schema->outcome() : nullptr;
    std::optional<std::vector<MapEntry>> entries = entries_of_map(bytes_of(payload));
    if ((schema && !parameter) || !entries) {
        return payload;
    }
    std::erase_if(*entries, [](const MapEntry &entry) { return equal_folded(entry.name, "outcome"); });
    std::string filled(text_of(encode_value(
        [&](BodyPacker &packer) { packer.pack_map(static_cast<uint32_t>(entries->size() + 1)).pack("outcome"); })));
    filled += outcome_of(reply_type, reply, parameter ? &parameter->type : nullptr);
    for (const MapEntry &entry : *entries) {
        filled += text_of(entry.whole);
    }
    return filled;
}

Status Methods::check_open_to_sql(const std::string &of_class, const std::string &method) const {
    const std::string type = of_class + '.' + folded(method);
    const Schema *schema = contracts_.reader_of(type);
    const std::string fault = !schema || !schema->is_method || schema->name != type ? unknown(of_class, type).message()
                              : schema->outcome() ? type + " takes an outcome, which only Motet may give it"
                              : schema->is_stream ? type + " returns a stream, which a post cannot receive"
                                                  : "";
    return fault.empty() ? Status() : Status(Code::BAD_VALUE, "open_to_sql: " + fault);
}

// The payload depends on the schema that reads the JSON, so each other release gets a conversion of its own.
Methods::SqlCall Methods::call_from_sql(const std::string &of_class, const std::vector<std::string> &open,
                                        std::string_view method, std::string_view arguments) const {
    const std::string type = of_class + '.' + folded(method);
    const Schema *own = contracts_.reader_of(type);
    SqlCall call{.method = own && own->is_method && member_of(of_class, own->name) ? own : nullptr};
    const bool is_open = call.method && has_name(open, *member_of(of_class, own->name));
    Result<std::string> payload =
        is_open ? payload_of_arguments(*own, arguments)
                : Status(Code::UNTRUSTED, of_class + " has no method " + excerpt(method) +
                                              " that is open to SQL; its option open_to_sql has " +
                                              (open.empty() ? "none" : listed(open)));
    if (payload.ok()) {
        call.payload = std::move(payload.value());
        call.checked = check_arguments(*own, bytes_of(call.payload), nullptr);
    } else {
        call.checked = {std::move(payload.status())};
    }
    Releases &releases = contracts_.releases();
    if (call.checked.refusal.ok() || call.checked.wait == CallCheck::Wait::for_host) {
        return call;
    }
    const auto understands = [&](const ClassSchema &other) {
        const Result<std::string> converted = payload_of_arguments(*other.schema, arguments);
        return other.is_hosted && converted.ok() && releases.find_host(type, bytes_of(converted.value()));
    };
    if ((is_open || has_name(releases.listed_in(of_class, &Hosting::sql), method)) &&
        std::ranges::any_of(releases.named(type), understands)) {
        call.checked.wait = CallCheck::Wait::for_host;
    } else if (!is_open && releases.may_yet_learn(type, clock_.mono())) {
        call.checked.wait = CallCheck::Wait::briefly;
    }
    return call;
}

void Methods::forget() {
    const std::lock_guard lock(mutex_);
    for (std::atomic<const Entry *> &entry : recent_) {
        entry.store(nullptr, std::memory_order_relaxed);
    }
    fitting_.clear();
}

}  // namespace motet::contract
