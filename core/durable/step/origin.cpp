#include "core/durable/step/origin.h"

#include <msgpack.hpp>
#include <sodium.h>

#include <utility>

#include "core/base/hash.h"
#include "core/call/post.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/content_hash.h"
#include "core/features/contract/contracts.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/store/rules.h"

namespace motet::durable {

namespace {

std::string name_of_type(TypeId type) { return TypeTable::of_process().name(type); }

std::string string_of(const ByteVector &bytes) { return {bytes.begin(), bytes.end()}; }

// Each format has the method in the same bits, so a node of Motet 0.1.0 can still compare that.
int64_t with_method(std::string_view type, uint64_t rest) {
    constexpr uint64_t kBits = 0xfffff;
    return static_cast<int64_t>((Random::mix(stable_hash(type.substr(type.rfind('.') + 1))) & kBits) | (rest & ~kBits));
}

int64_t digest_in_format_22(std::string_view type, const CallHashes &of_caller) {
    constexpr uint64_t kOfSignature = ~uint64_t{0} << 40;
    return with_method(type, (Random::mix(of_caller.arguments) & ~kOfSignature) |
                                 (Random::mix(of_caller.signature) & kOfSignature));
}

store::Message make_posted(const store::Message &post) {
    store::Message posted;
    posted.type = name_of_type(types::posted);
    posted.data = "\x80";
    posted.trace = post.trace;
    return posted;
}

void call_back(store::Batch &batch, const store::Message &post, const Origin &origin, const Origin::Callback &call,
               store::Message outcome) {
    if (!call.type.empty()) {
        outcome.actor = post.sender;
        outcome.sender = {};
        outcome.count = std::max(origin.count, 1);  // the database divides by it
        outcome.origin = Origin{.kind = Origin::Kind::outcome, .done = call}.encode();
        batch.posts.push_back(post_of(std::move(outcome)));
    }
}

void add_receipt(store::Batch &batch, const store::Message &post, Origin origin, std::string type, std::string data) {
    batch.receipts.push_back({post.actor, std::move(origin.id), batch.now + origin.lasts, origin.digest, origin.client,
                              std::move(type), std::move(data), origin.is_awaited(),
                              store::partition_of_key(post.actor.key, post.count)});
}

void add_failure(store::Batch &batch, const store::Message &post, const Status &failure) {
    const Origin origin = Origin::of(post);
    if (origin.kind == Origin::Kind::caller) {
        add_receipt(batch, post, origin, name_of_type(types::failure),
                    string_of(with_reason(encode_stored_failure(failure.code(), failure.message()), failure.reason())));
    } else if (origin.kind == Origin::Kind::call) {
        store::Message notice = make_failure(failure.code(), failure.message());
        notice.trace = post.trace;
        call_back(batch, post, origin, origin.failed, std::move(notice));
    }
}

// kind_of() relies on the first two bytes, and an origin with calls must have both of them.
std::optional<Origin> decode_origin(std::string_view stored) {
    using Kind = Origin::Kind;
    constexpr uint8_t kShortArray = 0x90, kWithCalls = 10;
    std::optional<Origin> origin = decode<Origin>(view_of(stored));
    if (!origin) {
        return std::nullopt;
    }
    const Bytes head = view_of(stored);
    const bool is_known = origin->kind == Kind::none || (origin->kind >= Kind::caller && origin->kind <= Kind::outcome);
    const bool is_whole = (head[0] & 0xf0) == kShortArray && head[1] == std::to_underlying(origin->kind) &&
                          (origin->kind < Kind::call || head[0] >= kShortArray + kWithCalls);
    return is_known && is_whole ? std::move(origin) : std::nullopt;
}

}  // namespace

bool Origin::is_readable(std::string_view stored) { return stored.empty() || decode_origin(stored); }

Origin Origin::of(const store::Message &message) {
    return message.origin.empty() ? Origin() : decode_origin(message.origin).value_or(Origin());
}

Status unreadable_work(std::string_view column) {
    return {Code::REFUSAL, "its stored column " + std::string(column) +
                               " cannot be decoded, so it has not run; repair that and retry it, or delete it"};
}

// The first byte begins the array, and the second one is the kind.
Origin::Kind Origin::kind_of(const store::Message &message) {
    return message.origin.size() < 2 ? Kind::none : static_cast<Kind>(message.origin[1]);
}

std::string Origin::encode() const {
    const bool has_calls = kind >= Kind::call;
    ByteSink sink;
    sink.bytes.reserve(64 + id.size());
    BodyPacker packer(sink);
    packer.pack_array(!has_calls      ? 8
                      : trace.empty() ? 10
                                      : 11)
        .pack(static_cast<int>(kind))
        .pack(id)
        .pack(count)
        .pack(first);
    packer.pack(lasts).pack(digest).pack(client).pack(seed);
    if (has_calls) {
        packer.pack_array(2).pack(done.type).pack(done.data);
        packer.pack_array(2).pack(failed.type).pack(failed.data);
        if (!trace.empty()) {
            packer.pack(trace);
        }
    }
    return string_of(sink.bytes);
}

int64_t digest_of(const PostFields &call, const contract::Schema *reader) {
    return with_method(call.type, contract::hash_of_values(reader, call.payload));
}

// A host accepts unknown fields only if they are retired, or have their defaults.
int64_t digest_at_host(const PostFields &call, const Contracts &contracts) {
    const contract::Schema *own = contracts.reader_of(call.type);
    if (own && own->is_method && contracts.methods().check_arguments(*own, call.payload, nullptr).refusal.ok()) {
        return with_method(call.type, contract::hash_of_known_values(*own, call.payload));
    }
    return digest_of(call, own ? own : contracts.releases().find_host(call.type, call.payload));
}

bool has_digest(const PostFields &call, int64_t digest, const Contracts &contracts) {
    const auto is_of_release = [&](const contract::ClassSchema &other) {
        const contract::Schema *schema = other.schema.get();
        const CallHashes hashes{stable_hash(schema->canonical), contract::hash_of_content(schema, call.payload)};
        return digest == digest_in_format_22(call.type, hashes) ||
               (other.is_hosted && digest == digest_of(call, schema));
    };
    const uint64_t arguments = call.arguments != 0 ? call.arguments : contract::hash_of_content(nullptr, call.payload);
    return digest == digest_at_host(call, contracts) || digest == digest_of(call, contracts.reader_of(call.type)) ||
           digest == digest_of(call, nullptr) ||
           digest == digest_in_format_22(call.type, {call.signature, arguments}) ||
           std::ranges::any_of(contracts.releases().named(call.type), is_of_release);
}

std::string derived_id(const std::string &input) {
    unsigned char hash[16];
    char digits[2 * sizeof hash + 1];
    crypto_generichash(hash, sizeof hash, view_of(input).data(), input.size(), nullptr, 0);
    return sodium_bin2hex(digits, sizeof digits, hash, sizeof hash);
}

// The handler of a post that wants a reply can begin without a row, and a crash then leaves nothing of it. The
// repetition must get the same id, so that comes from the post itself. A client must not be able to find two posts with
// one id, which needs a cryptographic hash.
std::string message_id_of(const store::Message &message) {
    const Origin origin = Origin::of(message);
    if (origin.seed == 0) {
        return store::public_id(message);
    }
    const uint64_t content = contract::loose_hash_of_content(view_of(message.data));
    const std::string text = store::store_id_of(origin.seed) + store::store_id_of(stable_hash(message.type) + content) +
                             std::to_string(message.actor.key.size()) + ':' + message.actor.key + origin.id;
    return derived_id(message.actor.path + '\0' + text);
}

store::Post post_of(store::Message message) {
    Origin origin = Origin::of(message);
    return {std::move(message), origin.kind == Origin::Kind::caller ? std::move(origin.id) : "",
            store::kNever,      origin.digest,
            origin.client,      origin.is_awaited()};
}

// A sender takes a failure to mean that its post has had no effect, so a reply that cannot be stored fails the step.
// The step stands only if its caller has just been told that the post is stored, and may never want the reply.
Result<store::Message> make_reply(const store::Message &post, TypeId type, Bytes payload) {
    const Origin::Kind kind = Origin::kind_of(post);
    if (type == types::failure) {
        const Status failure = decode_failure(payload);
        return make_failure(failure.code(), failure.message());
    }
    const bool is_wanted =
        kind == Origin::Kind::caller || (kind == Origin::Kind::call && !Origin::of(post).done.type.empty());
    if (!is_wanted || type < types::first_user) {
        return store::Message();
    }
    Result<store::Message> row =
        kind == Origin::Kind::caller && payload.size() > kMaxRememberedReply
            ? Status(Code::TOO_LARGE, "it has " + std::to_string(payload.size()) + " bytes, and at most 1 MiB is kept")
            : make_row(type, payload);
    if (!row.ok() && kind == Origin::Kind::caller && !Origin::of(post).is_awaited()) {
        return make_failure(row.status().code(),
                            "the call has taken effect, but its result cannot be stored: " + row.status().message());
    }
    return row;
}

store::Message make_failure(Code code, std::string_view text, Reason reason) {
    store::Message failure;
    failure.type = name_of_type(types::failure);
    failure.data = string_of(with_reason(encode_failure(code, text.substr(0, 64 << 10)), reason));
    return failure;
}

Listener listener_of(const store::Message &message) {
    const Origin origin = Origin::of(message);
    const bool repeats = !message.schedule.empty() && Origin::is_readable(message.origin);
    return origin.is_awaited()           ? Listener::caller
           : !origin.failed.type.empty() ? Listener::failed
           : repeats                     ? Listener::schedule
                                         : Listener::none;
}

void add_outcome(store::Batch &batch, const store::Message &post, const store::Message *reply, bool frees_id) {
    if (reply && is_engines(reply->type)) {
        add_failure(batch, post, decode_failure(view_of(reply->data)));
        if (frees_id) {
            batch.receipts.back().frees_id = true;
        }
        return;
    }
    Origin origin = Origin::of(post);
    if (origin.kind == Origin::Kind::caller) {
        add_receipt(batch, post, std::move(origin), reply ? reply->type : name_of_type(types::posted),
                    reply ? reply->data : "\x80");
    } else if (origin.kind == Origin::Kind::call) {
        call_back(batch, post, origin, origin.done, reply ? *reply : make_posted(post));
    }
}

// A refusal would be taken for the end of the call, which a retry can still run.
void add_parking(store::Batch &batch, const store::Message &post, const store::Message &failure) {
    if (Origin::of(post).kind == Origin::Kind::caller) {
        const Status error = decode_failure(view_of(failure.data));
        add_failure(batch, post, {Code::FAILED, "the post is parked until `motet state retry`: " + error.message()});
        batch.receipts.back().expires = store::kNever;
    }
}

}  // namespace motet::durable
