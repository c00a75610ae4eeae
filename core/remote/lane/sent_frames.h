// SentFrames are the frames of one lane that were sent, but that the peer has not acknowledged. They may be lost with
// their connection. So they are sent again on the next one, and the peer drops those that it has.
//
// Knows: numbers and bytes. Must never know: connections, what a frame contains.
#pragma once

#include <cstdint>
#include <list>
#include <utility>

#include "core/base/assertion.h"
#include "core/base/shared_bytes.h"
#include "core/remote/lane/shared_buffer.h"

namespace motet {

class SentFrames {
  public:
    struct Frame {
        uint64_t sequence;
        uint64_t messages;  // that begin in it
        Ptr<SharedBytes> bytes;
    };

    // buffer: for the frames to all peers; nullptr: no limit.
    explicit SentFrames(std::shared_ptr<SharedBuffer> buffer = nullptr) : size_(std::move(buffer)) {}

    // REQUIRES: no frame must be sent again.
    void add(Frame frame) {
        MOTET_ASSERT(!again());
        size_.resize(size_.size() + frame.bytes->view().size());
        frames_.push_back(std::move(frame));
    }

    // The peer has all frames up to this number. Returns how many messages began in those that are newly acknowledged.
    uint64_t acknowledged(uint64_t sequence) {
        uint64_t messages = 0;
        size_t size = size_.size();
        while (!frames_.empty() && frames_.front().sequence <= sequence) {
            messages += frames_.front().messages;
            size -= frames_.front().bytes->view().size();
            if (again_ == frames_.begin()) {
                ++again_;
            }
            frames_.pop_front();
        }
        size_.resize(size);
        return messages;
    }

    // There is a new connection, on which all frames must be sent again.
    void begin_again() { again_ = frames_.begin(); }

    // Returns the next of them; nullptr if all were sent again.
    const Frame *again() const { return again_ == frames_.end() ? nullptr : &*again_; }
    void sent_again() { ++again_; }

    // Forgets all frames. Returns how many messages began in them.
    uint64_t clear() { return acknowledged(UINT64_MAX); }

    const std::list<Frame> &frames() const { return frames_; }  // the oldest first
    bool empty() const { return frames_.empty(); }
    size_t size() const { return size_.size(); }  // in bytes

    // Returns whether no more frames must be sent before the peer has acknowledged some.
    bool is_full(size_t most) const { return size() >= most || (size() >= kMinWindow && !size_.admits(size())); }

  private:
    static constexpr size_t kMinWindow = size_t{512} * 1024;  // twice what a peer acknowledges at once

    std::list<Frame> frames_;  // takes no memory when there is none
    std::list<Frame>::const_iterator again_ = frames_.end();
    SharedBuffer::Part size_;
};

}  // namespace motet
