// Segments: the memory of large payloads, which other processes of this machine can read.
//
// A page fault costs more than a copy of the page, so the process keeps some free segments for reuse. A segment is a
// memory file with a sealed size, or plain memory if files are short. A reader in another process holds a shared lock
// on the file, and the segment is not used again while it does. The kernel ends that lock with the last mapping of the
// reader, also after a crash.
//
// Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/clock.h"
#include "core/base/descriptor.h"

namespace motet {

// Returns size bytes that begin a page; nullptr if there is no memory. The page before them is usable too, and is never
// shared. The bytes count as a large block (block_pool.h).
uint8_t *allocate_segment(size_t size) noexcept;
void free_segment(uint8_t *segment) noexcept;

// Gives the segments back to the kernel that have been free for this time.
void release_free_segments(Nanos age) noexcept;

// Returns the segment in use that contains an address; nullptr if there is none.
uint8_t *find_segment(const uint8_t *address) noexcept;

// What another process needs to read a segment. It is valid until the segment is used again.
struct SegmentName {
    uint32_t file = 0;    // its descriptor in the process of the owner
    uint64_t secret = 0;  // the last bytes of the file
};

// Returns nothing if the segment is not a file.
std::optional<SegmentName> name_segment(const uint8_t *segment) noexcept;

// Some bytes of a segment or payload.
struct Extent {
    uint32_t offset = 0;
    uint32_t size = 0;

    size_t end() const { return size_t{offset} + size; }
    friend bool operator==(const Extent &, const Extent &) = default;
};

// Returns the whole pages within an extent.
Extent whole_pages(Extent extent);

// A segment of another process of the same user. Its owner can still change the bytes, but not their number.
class ForeignSegment {
  public:
    // Returns nothing if the name is not valid, the segment has fewer bytes than size, or it cannot be opened.
    static std::optional<ForeignSegment> open(int process, const SegmentName &name, size_t size);

    // Returns a segment of zeros for copy() and map(); nullptr if there is no memory. Free it with free_segment().
    uint8_t *make_empty() const;

    // Put bytes at the same place of such a segment, as a copy or as a read-only view. They return false after an
    // error. REQUIRES: the extent is within the size; for map(), it consists of whole pages.
    bool copy(Extent extent, uint8_t *segment) const;
    bool map(Extent extent, uint8_t *segment) const;

  private:
    ForeignSegment(Descriptor file, size_t size) : file_(std::move(file)), size_(size) {}

    Descriptor file_;
    size_t size_;
};

}  // namespace motet
