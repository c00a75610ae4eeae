// Work that Motet repeats makes its calls again. CallKeys gives each call of one run the idempotency key that it has
// had in the earlier runs, so that it takes effect once. docs/internals/store.md has the design.
#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/call/call_rules.h"
#include "core/local/actor/ask/ask_wrapper.h"
#include "core/local/message/signals.h"

namespace motet {

// The name of the first entry in a call that has such a key, and in its reply.
constexpr std::string_view kOnce = "$once";

struct DerivedKey {
    std::string_view id;
    Nanos lasts = 0;  // for how long its receiver remembers it; 0: as long as any other key

    // Returns nothing unless a call has one.
    static std::optional<DerivedKey> in(Bytes call);
};

// The reply to a call that has changed nothing. Later calls carry it, and the first that changes something stores it.
struct PassiveReply {
    std::string_view path;
    Bytes key;
    std::string_view id;
    std::string_view type;
    Bytes data;

    auto fields(auto use) { return use(path, key, id, type, data); }
};

// What follows the key of a call. A post has the same in a field of its own.
struct CarriedReplies {
    std::string_view id;
    Nanos lasts = 0;  // as in DerivedKey
    std::vector<PassiveReply> replies;
    bool are_due = false;  // they are too many to be carried on, so even a call without an effect must store them

    static constexpr size_t kRequired = 3;
    auto fields(auto use) { return use(id, lasts, replies, are_due); }

    // REQUIRES: the call has a DerivedKey.
    static CarriedReplies in(Bytes call);
};

// Return a reply with the mark that it is stored, or that its caller must carry it for this actor.
ByteVector marked_as_stored(Bytes reply);
ByteVector marked_as_passive(Bytes reply, std::string_view path, std::string_view key);

// Any thread can use it.
class CallKeys final : public AskScope {
    using Place = std::pair<uint64_t, uint32_t>;  // a series of equal calls, and a number in it

    struct Carried {
        std::optional<Place> place;  // none: the caller of this work has had the reply
        uint64_t target = 0;         // a hash of its path
        ByteVector encoded;          // a PassiveReply
        bool has_value = false;      // so its call can be a read
        int32_t carriers = 0;        // the calls that may have stored it
    };

    struct Replies {
        std::list<std::shared_ptr<Carried>> all;  // the oldest first. A deque would take 512 bytes for each target
        size_t bytes = 0;

        void add(std::shared_ptr<Carried> reply);
        size_t remove(const std::vector<std::shared_ptr<Carried>> &sorted);  // returns their bytes
    };

  public:
    // work: an id that is the same in each run.
    CallKeys(std::string work, Nanos lasts) : work_(std::move(work)), lasts_(lasts) {}

    // Takes over what the call that has started this work has carried, since its first effect can be in a further call.
    void inherit(const CarriedReplies &carried);

    // The key of one call. Equal calls are numbered. A call whose reply no later run can get passes its key on to the
    // next equal one, so the keys do not depend on how often a run has tried in vain.
    class Lease {
      public:
        // Take an envelope, and return the one that replaces it.
        [[nodiscard]] Envelope *sign(Envelope *question) const;
        [[nodiscard]] Envelope *take_reply(Envelope *reply);

        // Must come before the caller learns of the end. is_certain: a handler has answered.
        void end(bool is_certain);

      private:
        friend class CallKeys;
        Ptr<CallKeys> keys_;
        std::optional<Place> place_;  // none: the call has a key of the program
        uint64_t target_ = 0;         // as in Carried
        std::string id_;
        bool is_post_ = false;
        bool are_due_ = false;  // see CarriedReplies
        std::vector<std::shared_ptr<Carried>> carried_;
        bool is_stored_ = false;  // the mutex of the keys guards this and the next
        std::optional<Carried> passive_;
    };

    // Returns nullptr unless the question is the call of a method, or a post.
    std::unique_ptr<Lease> lease(const CallRules &rules, const ActorRef &target, const Envelope &question);

    // Returns whether a call has had an effect, or may have.
    bool may_have_effect() const;

  private:
    void carry(Carried reply) MOTET_REQUIRES(mutex_);
    void set_aside(std::shared_ptr<Carried> reply) MOTET_REQUIRES(mutex_);
    bool is_full() const MOTET_REQUIRES(mutex_);
    void free(Place place) MOTET_REQUIRES(mutex_);

    const std::string work_;
    const Nanos lasts_;
    mutable std::mutex mutex_;
    std::unordered_map<uint64_t, uint32_t> counts_ MOTET_GUARDED_BY(mutex_);  // of the numbers that each series has had
    std::set<Place> unused_ MOTET_GUARDED_BY(mutex_);                         // among these
    Replies reads_ MOTET_GUARDED_BY(mutex_);     // each call carries these replies with a value
    Replies commands_ MOTET_GUARDED_BY(mutex_);  // and these without one
    std::unordered_map<uint64_t, Replies> aside_ MOTET_GUARDED_BY(mutex_);  // only calls to their target carry these
    size_t bytes_aside_ MOTET_GUARDED_BY(mutex_) = 0;
    int64_t with_effect_ MOTET_GUARDED_BY(mutex_) = 0;  // the calls that have had one, or may have
};

}  // namespace motet
