// LockableFile is an open file with locks on ranges of its bytes, which processes of one machine use to share it.
// Knows: descriptors, locks, mappings. Must never know: what a locked byte means.
#pragma once

#include <fcntl.h>
#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/descriptor.h"

namespace motet::store {

using Inode = std::pair<uint64_t, uint64_t>;  // the device and the number; zeros if there is no file

Inode inode_of(const std::string &path);

// The locks are open file description locks (fcntl(2)). Classic POSIX locks belong to the process, and all of them end
// when the program closes any descriptor of the file. These belong to this object, and conflict with all other locks of
// both kinds, even in the same process. They end with the object or its process; a forked child does not keep them.
// A locked range can lie beyond the end of the file.
class LockableFile {
  public:
    enum class Lock : short { none = F_UNLCK, shared = F_RDLCK, exclusive = F_WRLCK };

    struct Range {
        int64_t start = 0;
        int64_t length = 1;  // 0: without an end
    };

    struct Unmap {
        size_t before;  // the bytes between the start of the page and the address
        size_t size;
        void operator()(char *address) const;
    };
    using Mapping = std::unique_ptr<char, Unmap>;

    LockableFile() = default;
    LockableFile(const LockableFile &) = delete;
    ~LockableFile() { close(); }

    // Opens the file for reading and writing. With a mode, a missing file is created. Sets errno if it fails.
    // A folder takes only shared locks.
    bool open(const std::string &path, std::optional<mode_t> mode = std::nullopt);
    void close();

    bool is_open() const { return descriptor_.get() >= 0; }
    int descriptor() const { return descriptor_.get(); }
    Inode inode() const { return inode_; }

    // Replaces the own locks in a range, without waiting. If another lock is in the way, errno is EAGAIN.
    bool set(Lock lock, Range range) const;

    // Returns the whole range of one lock of another owner that keeps this object from setting that lock. If the
    // kernel cannot tell, it returns the given range, because a free range is what allows a caller to go on.
    std::optional<Range> obstacle(Lock lock, Range range) const;

    // Locks the byte of a range that a value selects, unless another owner has locked any other byte there. So all
    // owners that succeed have the same value, as long as they keep their locks.
    bool agree(Range range, uint64_t value) const;

    // Maps a part of the file as shared memory, with a protection of mmap(2). Returns nullptr, and sets errno, if it
    // fails.
    Mapping map(size_t offset, size_t size, int protection) const;

  private:
    Descriptor descriptor_;
    Inode inode_;
};

}  // namespace motet::store
