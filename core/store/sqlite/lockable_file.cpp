#include "core/store/sqlite/lockable_file.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <map>
#include <mutex>

#include "core/base/fork.h"
#include "core/base/lock_check.h"

namespace motet::store {

namespace {

struct flock flock_of(LockableFile::Lock lock, LockableFile::Range range) {
    struct flock request = {};
    request.l_type = static_cast<short>(lock);
    request.l_start = range.start;
    request.l_len = range.length;
    return request;
}

bool has_foreign_lock(const Descriptor &file) {
    struct flock found = flock_of(LockableFile::Lock::exclusive, {0, 0});
    return fcntl(file.get(), F_OFD_GETLK, &found) == 0 && found.l_type != F_UNLCK;
}

// Closing a descriptor would end the POSIX locks that the program has on the same file through its own SQLite, which
// could then delete a log that is in use. So a descriptor stays open as a spare while anything has a lock on its file,
// and the next LockableFile of that file takes it.
//
// The mutex also keeps a fork from coming between the creation of a descriptor or mapping and its mark for children.
struct SpareDescriptors {
    std::mutex mutex;
    std::multimap<Inode, Descriptor> all MOTET_GUARDED_BY(mutex);
    uint32_t depth MOTET_GUARDED_BY(mutex) = fork_depth();

    // Never destroyed, because a store can close while the process ends.
    static SpareDescriptors &of_process() {
        static SpareDescriptors *const spares = [] {
            auto *made = new SpareDescriptors;
            hold_at_fork(made->mutex);
            return made;
        }();
        return *spares;
    }

    void close_unused() MOTET_REQUIRES(mutex) {
        if (std::exchange(depth, fork_depth()) != fork_depth()) {
            for (auto &spare : all) {
                spare.second.release();  // the fork has closed it
            }
        }
        std::erase_if(all, [](const auto &spare) { return !has_foreign_lock(spare.second); });
    }
};

}  // namespace

Inode inode_of(const std::string &path) {
    struct stat file = {};
    return stat(path.c_str(), &file) == 0 ? Inode(file.st_dev, file.st_ino) : Inode();
}

bool LockableFile::open(const std::string &path, std::optional<mode_t> mode) {
    SpareDescriptors &spares = SpareDescriptors::of_process();
    const std::lock_guard lock(spares.mutex);
    spares.close_unused();
    if (auto spare = spares.all.extract(inode_of(path))) {
        inode_ = spare.key();
        descriptor_ = std::move(spare.mapped());
        return true;
    }
    Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC | (mode ? O_CREAT : 0), mode.value_or(0)));
    if (file.get() < 0 && errno == EISDIR) {
        file = Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    }
    if (file.get() >= 0 && file.get() <= STDERR_FILENO) {  // what the program prints would overwrite the file
        file = Descriptor(fcntl(file.get(), F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
    }
    struct stat found = {};
    if (file.get() < 0 || fstat(file.get(), &found) != 0) {
        return false;
    }
    close_in_child(file.get());
    inode_ = {found.st_dev, found.st_ino};
    descriptor_ = std::move(file);
    return true;
}

void LockableFile::close() {
    if (!is_open()) {
        return;
    }
    set(Lock::none, {0, 0});
    SpareDescriptors &spares = SpareDescriptors::of_process();
    const std::lock_guard lock(spares.mutex);
    spares.close_unused();
    if (Descriptor file = std::move(descriptor_); has_foreign_lock(file)) {
        spares.all.emplace(inode_, std::move(file));
    }
}

bool LockableFile::set(Lock lock, Range range) const {
    struct flock request = flock_of(lock, range);
    if (fcntl(descriptor(), F_OFD_SETLK, &request) == 0) {
        return true;
    }
    errno = errno == EACCES ? EAGAIN : errno;  // POSIX allows both
    return false;
}

std::optional<LockableFile::Range> LockableFile::obstacle(Lock lock, Range range) const {
    struct flock found = flock_of(lock, range);
    if (fcntl(descriptor(), F_OFD_GETLK, &found) != 0) {
        return range;
    }
    return found.l_type == F_UNLCK ? std::nullopt : std::optional(Range{found.l_start, found.l_len});
}

bool LockableFile::agree(Range range, uint64_t value) const {
    const int64_t before = 1 + static_cast<int64_t>(value % static_cast<uint64_t>(range.length - 2));
    const int64_t own = range.start + before;
    if (set(Lock::shared, {own}) && !obstacle(Lock::exclusive, {range.start, before}) &&
        !obstacle(Lock::exclusive, {own + 1, range.length - before - 1})) {
        return true;
    }
    set(Lock::none, {own});
    return false;
}

// A mapping refers to the open file description, so a forked child that had it would keep the locks.
LockableFile::Mapping LockableFile::map(size_t offset, size_t size, int protection) const {
    const size_t before = offset % static_cast<size_t>(sysconf(_SC_PAGESIZE));
    const std::lock_guard lock(SpareDescriptors::of_process().mutex);
    void *page =
        mmap(nullptr, before + size, protection, MAP_SHARED, descriptor(), static_cast<off_t>(offset - before));
    if (page == MAP_FAILED) {
        return nullptr;
    }
    madvise(page, before + size, MADV_DONTFORK);
    return {static_cast<char *>(page) + before, Unmap{before, size}};
}

void LockableFile::Unmap::operator()(char *address) const { munmap(address - before, before + size); }

}  // namespace motet::store
