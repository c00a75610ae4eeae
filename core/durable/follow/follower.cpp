#include "core/durable/follow/follower.h"

#include <msgpack.hpp>

#include "core/base/assertion.h"
#include "core/call/deferral.h"
#include "core/call/post_repeater.h"
#include "core/durable/follow/followers.h"
#include "core/durable/follow/page_check.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet::durable {

namespace {

constexpr Nanos kPageTimeout = Followers::kLongestWait + 10 * kSecond;

class Follower;
class Crowds;
using FollowerList = std::vector<Ptr<Follower>>;

// A page that has been decoded.
struct SharedPage {
    OwnedEnvelope reply;
    FollowPage fields;  // they point into the reply
    TypeId type = 0;
    std::string schema_name;
};

// The followers of this node that have one cursor, and wait for the same ask. The lock of Crowds guards it.
struct Crowd final : RefCounted {
    Crowd(Crowds &of, std::string its_name, Ref its_entity, FollowFields its_cursor)
        : all(of), name(std::move(its_name)), entity(std::move(its_entity)), cursor(std::move(its_cursor)) {}

    Crowds &all;
    const std::string name;
    const Ref entity;
    const FollowFields cursor;
    FollowerList members;
    Ptr<Ask> ask;
    uint64_t turn = 0;  // only the answer to the ask with this number counts
    bool is_recount_due = false;
    Timer recount;
};

// Followers that have caught up all ask for the same page, so they share one ask. One whose reader is slow misses the
// next ask of its crowd, and makes its own. So it holds up no other.
class Crowds final : public Extension {
  public:
    // REQUIRES: all have one entity, and one cursor from a page.
    void join(FollowerList followers) MOTET_OUTWARD;
    void leave(Follower &follower) MOTET_OUTWARD;

  private:
    void ask(Crowd &crowd) MOTET_OUTWARD;
    FollowerList disband(Crowd &crowd) MOTET_REQUIRES(mutex_);
    void recount_soon(Crowd &crowd) MOTET_REQUIRES(mutex_);

    std::mutex mutex_;
    std::map<std::string, Ptr<Crowd>> open_ MOTET_GUARDED_BY(mutex_);  // by name, those that others can join
};

// It waits for one thing at a time: a page, room in the stream, or the end of a pause. So it needs no lock.
class Follower final : public RefCounted {
  public:
    Follower(Ref its_entity, OwnedEnvelope request, FollowFields its_cursor)
        : entity(std::move(its_entity)), cursor(std::move(its_cursor)), request_(std::move(request)),
          reader_text_(decode_field<std::string_view>(request_->payload(), "reader").value_or("")),
          crowds_(entity->system().extensions().get<Crowds>()) {}

    const Ref entity;
    FollowFields cursor;
    Crowd *crowd = nullptr;  // under the lock of Crowds

    void begin() {
        stream().wait(key_of_end(), Call::Until::ended,
                      [self = Ptr<Follower>(this)](Code) { self->crowds_.leave(*self); });
        ask();
    }

    // The end of a stream by its deadline may never be announced, so each look at it also releases this follower.
    bool is_wanted() const {
        if (stream().status() != Code::OK) {
            stream().forget(key_of_end());
        }
        return stream().status() == Code::OK;
    }

    // Gives the answer to an ask to those that have waited for it.
    static void answer(FollowerList followers, const Status &status, Envelope *reply) {
        if (followers.empty()) {
            return OwnedEnvelope(reply).reset();
        }
        const Ptr<Follower> first = followers.front();
        const auto page = reply ? first->open_page(OwnedEnvelope(reply)) : status;
        if (!page.ok()) {
            for (const Ptr<Follower> &each : followers) {
                reply ? each->fail(page.status()) : each->recover(page.status());
            }
            return;
        }
        std::shared_ptr<const contract::Schema> passed;
        std::erase_if(followers, [&](const Ptr<Follower> &each) {
            if (const Status fits = each->check_items(*page.value(), passed); !fits.ok()) {
                each->fail(fits);
                return true;
            }
            return !each->take(page.value());
        });
        first->crowds_.join(std::move(followers));
    }

  private:
    uint64_t key_of_end() const { return reinterpret_cast<uintptr_t>(this); }  // among the waiters of the stream
    System &system() const { return entity->system(); }
    Call &stream() const { return *request_->sender()->call(); }

    // The first page must show all that was committed before the follow began, so it shares no earlier ask.
    void ask() {
        if (cursor.continues) {
            return crowds_.join({Ptr<Follower>(this)});
        }
        if (!is_wanted()) {
            return;
        }
        const auto done = [self = Ptr<Follower>(this)](const Status &status, Envelope *page) {
            answer({self}, status, page);
        };
        const AskOptions options = AskOptions(kPageTimeout, request_->sender()).without_caller();
        const auto sent = Ask::send(system(), *entity, types::follow, encode_fields(cursor), options, {}, done);
        if (!sent.ok()) {
            fail(sent.status());
        }
    }

    void fail(const Status &status) const {
        if (is_wanted()) {
            Ask::fail(*request_, status.code(), status.message(), nullptr);
        }
    }

    // Until the first page, a timeout can mean that the name is wrong, and its text says so. A follower has no timeout
    // of its own, so only the log can tell that it waits for another release.
    void recover(const Status &error) {
        constexpr int kFailuresBeforeWarning = 10;  // about five seconds
        const bool can_pass = PostRepeater::can_pass(error.code(), !cursor.continues) ||
                              (error.code() == Code::TIMEOUT && cursor.continues) || is_deferral(error);
        if (!can_pass || system().guardians().closing()) {
            return fail(can_pass ? Status(Code::CLOSED, "the system was closed") : error);
        }
        const auto due = [](RefCounted &object, int64_t, uint64_t) { static_cast<Follower &>(object).ask(); };
        if (is_deferral(error) && failures_ == kFailuresBeforeWarning) {
            if (const std::optional<std::string> more = system().log().admit("followers", system().clock().mono())) {
                system().log().warning("a follower waits: " + error.message() + *more);
            }
        }
        const Nanos pause = std::min(20 * kMillisecond << std::min(failures_++, 6), kSecond);
        system().timers().schedule(timer_, pause, {due, Ptr<RefCounted>(this)});
    }

    // passed: a reader for which the page has been checked. It becomes this one's.
    Status check_items(const SharedPage &shared, std::shared_ptr<const contract::Schema> &passed) {
        const FollowPage &page = shared.fields;
        const std::string &type = shared.schema_name;
        if (page.items.empty()) {
            return {};
        }
        if (!reader_text_.empty() && (!reader_ || reader_->name != type)) {
            auto made = system().extensions().get<PageReaders>().get(reader_text_, type);
            if (!made.ok()) {
                return std::move(made.status());
            }
            reader_ = std::move(made.value());
        }
        if (reader_ && reader_ == passed) {
            return {};
        }
        const Contracts &contracts = Contracts::of(system());
        const contract::Schema *schema = reader_ ? reader_.get() : contracts.reader_of(type);
        const Status fits = schema ? check_page(page, *schema, contracts.retired_in(schema->class_name())) : Status();
        passed = fits.ok() ? reader_ : passed;
        return fits.ok() ? Status() : Status(fits.code(), entity->public_path() + ": " + fits.message());
    }

    Result<std::shared_ptr<const SharedPage>> open_page(OwnedEnvelope reply) const {
        std::optional<FollowPage> page =
            reply->type() == types::follow_page ? decode<FollowPage>(reply->payload()) : std::nullopt;
        const TypeId type = page && !page->items.empty() ? learn_type(page->type) : 0;
        if (!page || (!page->items.empty() && type < types::first_user)) {
            return Status(Code::MALFORMED, "the host of " + entity->path() + " has sent a page that cannot be read");
        }
        std::string name = schema_name_of(page->type);
        return std::make_shared<const SharedPage>(
            SharedPage{std::move(reply), std::move(*page), type, std::move(name)});
    }

    // This and the next return whether the stream has got the whole page, so that the next one is due.
    bool take(const std::shared_ptr<const SharedPage> &page) {
        MOTET_ASSERT(!page_);  // the stream has got all of the page before
        cursor.after = page->fields.after;
        cursor.mark = page->fields.mark;
        cursor.writer = page->fields.writer;
        cursor.number = page->fields.number;
        cursor.continues = true;
        failures_ = 0;
        page_ = page;
        sent_ = 0;
        return pass_on();
    }

    bool pass_on() {
        for (; sent_ < page_->fields.items.size(); ++sent_) {
            const Code code = stream().send(page_->type, page_->fields.items[sent_], nullptr, request_->trace());
            if (code == Code::QUEUE_FULL) {
                stream().wait(0, Call::Until::writable, [self = Ptr<Follower>(this)](Code) {
                    if (self->pass_on()) {
                        self->ask();
                    }
                });
                return false;
            }
            if (code != Code::OK) {
                stream().forget(key_of_end());
                return false;
            }
        }
        page_ = nullptr;
        return true;
    }

    const OwnedEnvelope request_;
    const std::string_view reader_text_;  // in the request
    std::shared_ptr<const contract::Schema> reader_;
    Crowds &crowds_;
    std::shared_ptr<const SharedPage> page_;
    size_t sent_ = 0;  // of its items
    int failures_ = 0;
    Timer timer_;
};

void Crowds::join(FollowerList followers) {
    if (followers.empty()) {
        return;
    }
    const Follower &first = *followers.front();
    const Ref entity = first.entity;
    const FollowFields cursor = first.cursor;
    const ByteVector fields = encode_fields(cursor);
    const std::string name = std::string(fields.begin(), fields.end()) + entity->path();
    std::vector<Ptr<Crowd>> founded;
    {
        const std::lock_guard lock(mutex_);
        Ptr<Crowd> &crowd = open_[name];
        for (const Ptr<Follower> &each : followers) {
            if (!crowd || std::ssize(crowd->members) >= FollowFields::kMaxFollowers) {
                crowd = founded.emplace_back(make_counted<Crowd>(*this, name, entity, cursor));
            } else if (founded.empty()) {
                recount_soon(*crowd);
            }
            each->crowd = crowd.get();
            crowd->members.push_back(each);
        }
    }
    for (const Ptr<Follower> &each : followers) {
        if (!each->is_wanted()) {
            leave(*each);
        }
    }
    for (const Ptr<Crowd> &crowd : founded) {
        ask(*crowd);
    }
}

void Crowds::leave(Follower &follower) {
    const Ptr<Follower> self(&follower);  // these three are released after the lock
    Ptr<Crowd> crowd;
    Ptr<Ask> ask;
    if (const std::lock_guard lock(mutex_); follower.crowd) {
        crowd = Ptr<Crowd>(std::exchange(follower.crowd, nullptr));
        std::erase(crowd->members, self);
        if (crowd->members.empty()) {
            (void)disband(*crowd);
            ask = std::move(crowd->ask);
        } else {
            recount_soon(*crowd);
        }
    }
    if (ask) {
        ask->cancel();
    }
}

// Replaces an earlier ask.
void Crowds::ask(Crowd &crowd) {
    FollowFields cursor = crowd.cursor;
    std::unique_lock lock(mutex_);
    const uint64_t turn = ++crowd.turn;
    cursor.followers = std::ssize(crowd.members);
    Ptr<Ask> outdated = std::move(crowd.ask);
    lock.unlock();
    if (outdated) {
        outdated->cancel();
    }
    if (cursor.followers == 0) {
        return;
    }
    const auto done = [this, own = Ptr<Crowd>(&crowd), turn](const Status &status, Envelope *page) {
        std::unique_lock held(mutex_);
        const Ptr<Ask> ended = own->turn == turn ? std::move(own->ask) : nullptr;
        FollowerList members = own->turn == turn ? disband(*own) : FollowerList();
        held.unlock();
        Follower::answer(std::move(members), status, page);
    };
    Result<Ptr<Ask>> sent = Ask::send(crowd.entity->system(), *crowd.entity, types::follow, encode_fields(cursor),
                                      AskOptions(kPageTimeout).without_caller(), {}, done);
    if (!sent.ok()) {
        return done(sent.status(), nullptr);
    }
    lock.lock();
    const bool is_current = crowd.turn == turn;
    crowd.ask = is_current ? sent.value() : crowd.ask;
    lock.unlock();
    if (!is_current) {
        sent.value()->cancel();
    }
}

FollowerList Crowds::disband(Crowd &crowd) {
    ++crowd.turn;
    if (const auto found = open_.find(crowd.name); found != open_.end() && found->second.get() == &crowd) {
        open_.erase(found);
    }
    for (const Ptr<Follower> &each : crowd.members) {
        each->crowd = nullptr;
    }
    return std::exchange(crowd.members, {});
}

// The host counts its followers by their asks, so it gets a new one unless a page comes first.
void Crowds::recount_soon(Crowd &crowd) {
    const auto due = [](RefCounted &object, int64_t, uint64_t) {
        auto &own = static_cast<Crowd &>(object);
        std::unique_lock lock(own.all.mutex_);
        own.is_recount_due = false;
        lock.unlock();
        own.all.ask(own);
    };
    if (!std::exchange(crowd.is_recount_due, true)) {
        crowd.entity->system().timers().schedule(crowd.recount, kSecond, {due, Ptr<RefCounted>(&crowd)});
    }
}

}  // namespace

void follow(Ref entity, Envelope *request) {
    OwnedEnvelope own(request);
    std::optional<FollowFields> fields = decode<FollowFields>(own->payload());
    const Status valid =
        fields ? resolve_cursor(*fields)
               : Status(Code::INVALID, "a Follow has the text `what`, and can have `after`, `cursor` and `task`");
    if (!valid.ok()) {
        Ask::fail(*own, valid.code(), valid.message(), nullptr);
        return;
    }
    hold_ask(*own);
    make_counted<Follower>(std::move(entity), std::move(own), std::move(*fields))->begin();
}

}  // namespace motet::durable
