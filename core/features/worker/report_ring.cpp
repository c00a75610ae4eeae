#include "core/features/worker/report_ring.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <atomic>
#include <cerrno>

#include "core/base/assertion.h"
#include "core/features/worker/child_process.h"

namespace motet {

struct ReportRing::Shared {
    // A report is one word: the number, and below it two bits for the outcome and three for the kind.
    static constexpr int kOutcomeShift = 3;
    static constexpr int kNumberShift = 5;

    alignas(64) std::atomic<uint64_t> written;
    alignas(64) std::atomic<uint64_t> read;
    alignas(64) std::atomic<uint64_t> wants_signal;
    alignas(64) std::atomic<uint64_t> reports[kCapacity];
};

void ReportRing::Unmap::operator()(Shared *shared) const { munmap(shared, sizeof(Shared)); }

Result<Descriptor> ReportRing::create_file() {
    const char *const failed = "cannot create shared memory for the process";
    if (rlimit limit{}; getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < sizeof(Shared)) {
        return io_error(failed, EFBIG);  // ftruncate() would cause a signal
    }
    Descriptor file(memfd_create("motet-reports", MFD_CLOEXEC | MFD_ALLOW_SEALING));
    if (file.get() < 0 || ftruncate(file.get(), sizeof(Shared)) != 0 ||
        fcntl(file.get(), F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) != 0) {
        return io_error(failed, errno);
    }
    return file;
}

Status ReportRing::map(const Descriptor &file) {
    const char *const failed = "cannot map the memory that a worker process shares with its parent";
    if (struct stat status{}; fstat(file.get(), &status) != 0 || status.st_size != off_t{sizeof(Shared)}) {
        return io_error(failed, EBADF);
    }
    void *const memory = mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
    if (memory == MAP_FAILED) {
        return io_error(failed, errno);
    }
    shared_.reset(static_cast<Shared *>(memory));
    return {};
}

bool ReportRing::write(JobReport report) {
    MOTET_ASSERT(shared_);
    if (position_ - shared_->read.load(std::memory_order_acquire) >= kCapacity) {
        return false;
    }
    const uint64_t word = static_cast<uint64_t>(report.number) << Shared::kNumberShift |
                          static_cast<uint64_t>(report.outcome) << Shared::kOutcomeShift |
                          static_cast<uint64_t>(report.kind);
    shared_->reports[position_ % kCapacity].store(word, std::memory_order_relaxed);
    shared_->written.store(++position_);
    return true;
}

bool ReportRing::take_request() { return shared_->wants_signal.load() != 0 && shared_->wants_signal.exchange(0) != 0; }

std::optional<JobReport> ReportRing::read() {
    if (!shared_ || shared_->written.load() <= position_) {
        return std::nullopt;
    }
    const uint64_t word = shared_->reports[position_ % kCapacity].load(std::memory_order_relaxed);
    shared_->read.store(++position_, std::memory_order_release);
    return JobReport{static_cast<JobReport::Kind>(word % 8), static_cast<int64_t>(word >> Shared::kNumberShift),
                     static_cast<CallOutcome>((word >> Shared::kOutcomeShift) % 4)};
}

bool ReportRing::request_signal() {
    if (shared_) {
        shared_->wants_signal.store(1);
    }
    return !shared_ || shared_->written.load() <= position_;
}

}  // namespace motet
