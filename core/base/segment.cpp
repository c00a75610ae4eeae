#include "core/base/segment.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstring>
#include <list>
#include <map>
#include <mutex>
#include <new>
#include <string>
#include <string_view>

#include "core/base/block_pool.h"
#include "core/base/fork.h"
#include "core/base/lock_check.h"
#include "core/base/machine.h"

namespace motet {

namespace {

constexpr int kMaxSegmentFiles = 64;
constexpr size_t kMaxFreeSegments = 32;
constexpr size_t kMaxFreeBytes = size_t{128} << 20;
constexpr size_t kSecretSize = sizeof(SegmentName::secret);
constexpr int kSealFutureWrite = 0x10;  // since Linux 5.1; glibc 2.28 has no name for it
constexpr int kSegmentSeals = F_SEAL_SHRINK | F_SEAL_GROW | kSealFutureWrite;
constexpr char kSegmentFile[] = "motet-segment";
constexpr std::string_view kSegmentLink = "/memfd:motet-segment (deleted)";

std::atomic<int> segment_files{0};

size_t page_size() {
    static const auto size = static_cast<size_t>(sysconf(_SC_PAGESIZE));
    return size;
}

size_t round_up(size_t size, size_t step) { return (size + step - 1) / step * step; }

rlim_t soft_limit(int resource) {
    rlimit limit{};
    getrlimit(resource, &limit);
    return limit.rlim_cur;
}

// The pages of a segment, and the private page before them.
class Segment {
  public:
    // Throws std::bad_alloc.
    explicit Segment(size_t capacity) : capacity_(round_up(capacity, page_size())) {
        void *pages =
            mmap(nullptr, page_size() + capacity_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        data_ = pages != MAP_FAILED ? static_cast<uint8_t *>(pages) + page_size() : throw std::bad_alloc();
    }
    Segment(const Segment &) = delete;
    Segment &operator=(const Segment &) = delete;
    ~Segment() {
        munmap(data_ - page_size(), page_size() + capacity_);
        segment_files.fetch_sub(file_.get() >= 0 ? 1 : 0, std::memory_order_relaxed);
        if (depth_ != fork_depth()) {
            file_.release();  // the fork has closed it
        }
    }

    uint8_t *data() const { return data_; }
    size_t capacity() const { return capacity_; }

    // Replaces the pages by those of a file, if the process can spare one. Throws std::bad_alloc.
    void share() {
        if (has_file_pages_ || segment_files.load(std::memory_order_relaxed) >= kMaxSegmentFiles ||
            capacity_ > soft_limit(RLIMIT_FSIZE)) {
            return;
        }
        Descriptor file(memfd_create(kSegmentFile, MFD_CLOEXEC | MFD_ALLOW_SEALING));
        if (file.get() < 0 || static_cast<rlim_t>(file.get()) >= soft_limit(RLIMIT_NOFILE) / 4 ||
            ftruncate(file.get(), static_cast<off_t>(capacity_)) != 0) {
            return;
        }
        if (mmap(data_, capacity_, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, file.get(), 0) == MAP_FAILED) {
            throw std::bad_alloc();
        }
        has_file_pages_ = true;
        if (fcntl(file.get(), F_ADD_SEALS, kSegmentSeals) == 0) {
            close_in_child(file.get());
            file_ = std::move(file);
            segment_files.fetch_add(1, std::memory_order_relaxed);
        }
    }

    std::optional<SegmentName> name() {
        if (file_.get() < 0 || depth_ != fork_depth()) {
            return std::nullopt;
        }
        if (secret_ == 0 && getrandom(&secret_, kSecretSize, GRND_NONBLOCK) == kSecretSize) {
            store_secret();
        }
        return secret_ != 0 ? std::optional(SegmentName{static_cast<uint32_t>(file_.get()), secret_}) : std::nullopt;
    }

    // Ends the name. Returns false if another process still reads the segment.
    bool take_back() {
        if (secret_ != 0 && flock(file_.get(), LOCK_EX | LOCK_NB) == 0) {
            secret_ = 0;
            store_secret();
            flock(file_.get(), LOCK_UN);
        }
        return secret_ == 0;
    }

    size_t size = 0;     // in use
    uint64_t epoch = 0;  // of the pool in which it can be used again; 0: never
    Nanos freed_at = 0;

  private:
    void store_secret() { std::memcpy(data_ + capacity_ - kSecretSize, &secret_, kSecretSize); }

    const size_t capacity_;
    const uint32_t depth_ = fork_depth();
    uint8_t *data_;
    bool has_file_pages_ = false;
    Descriptor file_;      // invalid also if it could not be sealed
    uint64_t secret_ = 0;  // 0: it has no name
};

// Segments move between lists, so that they are unmapped without the lock.
class SegmentPool {
  public:
    using List = std::list<Segment>;

    // Never destroyed, because threads can free segments while the process ends.
    static SegmentPool &get() {
        alignas(SegmentPool) static char place[sizeof(SegmentPool)];
        static SegmentPool &pool = *new (place) SegmentPool;
        return pool;
    }

    // Returns a list with a free segment that is at most twice as large, or an empty one.
    List take_free(size_t capacity) {
        List taken;
        const std::lock_guard lock(mutex_);
        const auto found = std::find_if(free_.begin(), free_.end(), [&, epoch = epoch_](Segment &segment) {
            return segment.epoch == epoch && segment.capacity() >= capacity && segment.capacity() / 2 <= capacity &&
                   segment.take_back();
        });
        if (found != free_.end()) {
            taken.splice(taken.end(), free_, found);
        }
        return taken;
    }

    List take_free_for(Nanos age) {
        List taken;
        const std::lock_guard lock(mutex_);
        while (!free_.empty() && clock_.mono() - free_.back().freed_at >= age) {
            taken.splice(taken.end(), free_, std::prev(free_.end()));
        }
        return taken;
    }

    uint64_t epoch() {
        const std::lock_guard lock(mutex_);
        return epoch_;
    }

    // Begins the use of the only segment of a list. Throws std::bad_alloc.
    uint8_t *use(List one, size_t size) {
        uint8_t *const data = one.front().data();
        one.front().size = size;
        const std::lock_guard lock(mutex_);
        used_.emplace(data, std::move(one));
        count_large_block(static_cast<std::ptrdiff_t>(size));
        return data;
    }

    void free(uint8_t *data) {
        List ended;
        const std::lock_guard lock(mutex_);
        ended = std::move(used_.extract(data).mapped());
        count_large_block(-static_cast<std::ptrdiff_t>(ended.front().size));
        ended.front().freed_at = clock_.mono();
        free_.splice(free_.begin(), ended);
        size_t count = 0;
        size_t bytes = 0;
        for (auto next = free_.begin(); next != free_.end();) {
            const auto segment = next++;
            if (segment->epoch == epoch_ && count < kMaxFreeSegments && bytes + segment->capacity() <= most_free_) {
                ++count;
                bytes += segment->capacity();
            } else {
                ended.splice(ended.end(), free_, segment);
            }
        }
    }

    uint8_t *find(const uint8_t *address) {
        const std::lock_guard lock(mutex_);
        const auto after = used_.upper_bound(address);
        const Segment *segment = after == used_.begin() ? nullptr : &std::prev(after)->second.front();
        return segment != nullptr && std::less()(address, segment->data() + segment->size) ? segment->data() : nullptr;
    }

    std::optional<SegmentName> name(const uint8_t *data) {
        const std::lock_guard lock(mutex_);
        return used_.at(data).front().name();
    }

  private:
    // A forked child shares the files, and may read them for ever. So neither process uses them again.
    SegmentPool() { pthread_atfork(before_fork, after_fork, after_fork); }
    static void before_fork() MOTET_UNANALYZED { get().mutex_.lock(); }
    static void after_fork() MOTET_UNANALYZED {
        ++get().epoch_;
        get().mutex_.unlock();
    }

    const SystemClock clock_{};
    const size_t most_free_ = std::min(kMaxFreeBytes, memory_limit() / 16);
    std::mutex mutex_;
    uint64_t epoch_ MOTET_GUARDED_BY(mutex_) = 1;
    List free_ MOTET_GUARDED_BY(mutex_);                             // the newest first
    std::map<const uint8_t *, List> used_ MOTET_GUARDED_BY(mutex_);  // lists of one
};

// Throws std::bad_alloc.
SegmentPool::List new_segment(SegmentPool &pool, size_t capacity) {
    const uint64_t epoch = pool.epoch();
    SegmentPool::List one;
    try {
        one.emplace_back(round_up(capacity, std::bit_ceil(capacity) / 16));  // so that it fits similar sizes
    } catch (const std::bad_alloc &) {
        pool.take_free_for(0);
        one.emplace_back(capacity);
    }
    one.front().epoch = epoch;
    return one;
}

std::string path_of_file(const std::string &process, int64_t file) {
    return "/proc/" + process + "/fd/" + std::to_string(file);
}

// Opening a file of another kind could block, or have an effect. So this first looks at its name.
Descriptor open_segment_file(int process, uint32_t number) {
    const Descriptor place(::open(path_of_file(std::to_string(process), number).c_str(), O_PATH | O_CLOEXEC));
    const std::string path = path_of_file("self", place.get());
    std::array<char, kSegmentLink.size() + 1> link;
    const ssize_t size = readlink(path.c_str(), link.data(), link.size());
    const bool is_segment = size > 0 && std::string_view(link.data(), static_cast<size_t>(size)) == kSegmentLink;
    return Descriptor(is_segment ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1);
}

}  // namespace

uint8_t *allocate_segment(size_t size) noexcept {
    try {
        SegmentPool &pool = SegmentPool::get();
        SegmentPool::List one = pool.take_free(size + kSecretSize);
        if (one.empty()) {
            one = new_segment(pool, size + kSecretSize);
        }
        one.front().share();  // also a free one, which may be from a time when files were short
        return pool.use(std::move(one), size);
    } catch (const std::bad_alloc &) {
        return nullptr;
    }
}

void free_segment(uint8_t *segment) noexcept { SegmentPool::get().free(segment); }

void release_free_segments(Nanos age) noexcept {
    try {
        SegmentPool::get().take_free_for(age);
    } catch (const std::bad_alloc &) {  // there is no pool yet
    }
}

uint8_t *find_segment(const uint8_t *address) noexcept {
    try {
        return SegmentPool::get().find(address);
    } catch (const std::bad_alloc &) {  // there is no pool yet
        return nullptr;
    }
}

std::optional<SegmentName> name_segment(const uint8_t *segment) noexcept { return SegmentPool::get().name(segment); }

Extent whole_pages(Extent extent) {
    const size_t begin = round_up(extent.offset, page_size());
    const size_t end = std::max(begin, extent.end() / page_size() * page_size());
    return {static_cast<uint32_t>(begin), static_cast<uint32_t>(end - begin)};
}

// The lock comes before the check of the secret: the owner changes the secret only while no reader has one.
std::optional<ForeignSegment> ForeignSegment::open(int process, const SegmentName &name, size_t size) {
    Descriptor file = open_segment_file(process, name.file);
    const int seals = fcntl(file.get(), F_GET_SEALS);
    struct stat status{};
    uint64_t secret = 0;
    const bool valid = seals >= 0 && (seals & kSegmentSeals) == kSegmentSeals && fstat(file.get(), &status) == 0 &&
                       static_cast<size_t>(status.st_size) >= size + kSecretSize &&
                       flock(file.get(), LOCK_SH | LOCK_NB) == 0 &&
                       pread(file.get(), &secret, kSecretSize, status.st_size - off_t{kSecretSize}) == kSecretSize &&
                       secret == name.secret && secret != 0;
    return valid ? std::optional(ForeignSegment(std::move(file), size)) : std::nullopt;
}

uint8_t *ForeignSegment::make_empty() const {
    try {
        SegmentPool::List one;
        one.emplace_back(size_);
        return SegmentPool::get().use(std::move(one), size_);
    } catch (const std::bad_alloc &) {
        return nullptr;
    }
}

bool ForeignSegment::copy(Extent extent, uint8_t *segment) const {
    return pread(file_.get(), segment + extent.offset, extent.size, extent.offset) == ssize_t{extent.size};
}

// A private mapping that is never written has the pages of the file. A library that ignores that an array is read-only,
// as PyTorch does, must not crash only for large ones. So a write is allowed, and copies its page.
bool ForeignSegment::map(Extent extent, uint8_t *segment) const {
    return mmap(segment + extent.offset, extent.size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED, file_.get(),
                extent.offset) != MAP_FAILED;
}

}  // namespace motet
