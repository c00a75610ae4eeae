// IncomingPosts holds the posts from outside for one actor, from their arrival until they are stored. They pass by its
// mailbox, so that a busy handler does not delay them. The actor does not end before them, because the posts that its
// successor stores must come later.
//
// Any thread can use it. Knows: which posts the writer has taken. Must never know: their content, the store.
#pragma once

#include "core/durable/step/output.h"

namespace motet::durable {

class IncomingPosts {
  public:
    IncomingPosts(Cell &actor, WriterQueue &queue) : actor_(actor), queue_(queue) {}

    // ---- For the actor

    // Takes a motet.Post, which becomes a dead letter if too many wait on this node. Returns false, and leaves it to
    // the caller, once the actor has begun to end.
    bool add(Envelope *post) MOTET_OUTWARD;

    // Accepts no further posts. Returns whether the actor may end; after false, it gets a wake-up.
    // can_be_stored: it also waits for those that the writer has not taken.
    bool finish(bool can_be_stored);

    // Moves the posts that are left to the front of the actor's messages, whose fate they then share.
    void close();

    bool is_empty() const;

    // Returns whether the mailbox must wait, because a confirmed post is on its way from the store.
    bool is_expected() const { return confirmed_.load() != arrived_.load(); }

    // Return a count of the confirmations, and what that count was when all posts so far had been given to the actor.
    // Both wrap around.
    uint32_t confirmed() const { return confirmed_.load(); }
    uint32_t arrived() const { return arrived_.load(); }

    // The stored posts that calls must wait for; see LineCounts. If await_empty() returns false, the actor gets a
    // wake-up when a line has become empty.
    bool has_lines() const { return has_lines_.load(); }
    int64_t count_in(int64_t line) const;
    bool await_empty(int64_t line);

    // ---- For the writer, which gives each post that it has taken to one of the last four functions

    void set_expected(bool is_expected) MOTET_OUTWARD;
    void set_count(int64_t line, int64_t count) MOTET_OUTWARD;
    void set_counts(std::map<int64_t, int64_t> by_line) MOTET_OUTWARD;

    // Returns whether a post waits. After false, the next one causes a Request::Kind::posts.
    bool has_more();

    // Returns the oldest post. After nullptr, the next post causes a Request::Kind::posts.
    OwnedEnvelope take();

    void confirm(OwnedEnvelope post) MOTET_OUTWARD;
    void release(OwnedEnvelope post) MOTET_OUTWARD;  // it gets its answer from elsewhere
    void refuse(OwnedEnvelope post, Code code, std::string_view why) MOTET_OUTWARD;
    void refuse(OwnedEnvelope post, const Status &why) MOTET_OUTWARD;
    void put_back(OwnedEnvelope post) MOTET_OUTWARD;

  private:
    static int64_t size_of(const Envelope &post) { return std::ssize(post.payload()) + int64_t{sizeof post}; }
    void drop_ended() MOTET_OUTWARD;
    void end_taken(int64_t size);

    Cell &actor_;
    WriterQueue &queue_;
    std::atomic<uint32_t> confirmed_{0};
    std::atomic<uint32_t> arrived_{0};
    std::atomic<bool> has_lines_{false};

    mutable std::mutex mutex_;
    std::map<int64_t, int64_t> lines_ MOTET_GUARDED_BY(mutex_);
    bool awaits_line_ MOTET_GUARDED_BY(mutex_) = false;
    EnvelopeList waiting_ MOTET_GUARDED_BY(mutex_);
    int32_t taken_ MOTET_GUARDED_BY(mutex_) = 0;
    bool is_announced_ MOTET_GUARDED_BY(mutex_) = false;
    enum class State : uint8_t { open, finishing, finished, closed };
    State state_ MOTET_GUARDED_BY(mutex_) = State::open;
};

}  // namespace motet::durable
