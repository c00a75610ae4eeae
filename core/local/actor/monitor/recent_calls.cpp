#include "core/local/actor/monitor/recent_calls.h"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <mutex>

#include "core/base/hash.h"
#include "core/base/spin_lock.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/path.h"

namespace motet {

namespace {

constexpr size_t kLogsOfSet = 8;

uint64_t tag_of_names(std::string_view name, const ActorName &key) { return stable_hash(name) ^ key.hash(); }

size_t first_log_of(uint64_t tag) { return tag % (RecentCalls::kKeys / kLogsOfSet) * kLogsOfSet; }

}  // namespace

struct CallError {
    void set(std::string_view text) { size = static_cast<uint8_t>(text.copy(bytes.data(), bytes.size())); }

    uint8_t size;
    std::array<char, RecentCalls::kLongestError> bytes;
};
using CallErrors = std::array<CallError, RecentCalls::kCallsOfKey>;

struct alignas(64) RecentCalls::Log {
    size_t last() const { return (count - 1) % kCallsOfKey; }

    SpinLock lock;
    uint64_t tag;
    uint64_t count;
    std::array<CallRecord, kCallsOfKey> calls;
};

// It is valid when it is all zeros, so the kernel provides only the pages that are used: 6 MiB for all keys, and up to
// 20 MiB more for errors.
//
// A key can have one of the eight logs of a set, as in the cache of a processor. Their hints fill one cache line, and
// each has the upper half of a tag and the millisecond of its last call. Two threads can choose the same log, so only
// the tag in the log counts.
struct RecentCalls::Memory {
    std::array<std::atomic<uint64_t>, kKeys> hints;
    std::array<Log, kKeys> logs;
    std::array<CallErrors, kKeys> errors;
};

RecentCalls::~RecentCalls() {
    if (Memory *used = memory_.load()) {
        munmap(used, sizeof(Memory));
    }
}

uint64_t RecentCalls::tag_of(std::string_view path, std::string_view key) {
    const std::string above = host_path("");
    return tag_of_names(path.substr(path.starts_with(above) ? above.size() : 0), ActorName::of(name_of_key(key)));
}

uint64_t RecentCalls::tag_of(const Cell &entity) {
    return tag_of_names(entity.entity_group()->name(), entity.tree().name());
}

RecentCalls::Memory *RecentCalls::memory() noexcept {
    Memory *present = memory_.load(std::memory_order_acquire);
    if (present || !is_on_) {
        return present;
    }
    void *made = mmap(nullptr, sizeof(Memory), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (made == MAP_FAILED) {
        return nullptr;
    }
    (void)madvise(made, sizeof(Memory), MADV_NOHUGEPAGE);
    if (!memory_.compare_exchange_strong(present, static_cast<Memory *>(made))) {
        munmap(made, sizeof(Memory));
    }
    return memory_.load();
}

template <typename Change> void RecentCalls::change(uint64_t tag, Nanos now, const Change &apply) noexcept {
    Memory *const all = memory();
    if (!all) {
        return;
    }
    const auto time = static_cast<uint32_t>(now >> 20);
    size_t chosen = first_log_of(tag);
    int64_t oldest = INT64_MIN;
    for (size_t each = chosen, end = chosen + kLogsOfSet; each < end; ++each) {
        const uint64_t hint = all->hints[each].load(std::memory_order_relaxed);
        if (hint != 0 && hint >> 32 == tag >> 32) {
            chosen = each;
            break;
        }
        if (const int64_t age = hint == 0 ? INT64_MAX : static_cast<int32_t>(time - static_cast<uint32_t>(hint));
            age > oldest) {
            oldest = age;
            chosen = each;
        }
    }
    all->hints[chosen].store(tag >> 32 << 32 | time, std::memory_order_relaxed);
    Log &log = all->logs[chosen];
    if (log.lock.try_lock()) {
        log.count = std::exchange(log.tag, tag) == tag ? log.count : 0;
        apply(log, all->errors[chosen]);
        log.lock.unlock();
    }
}

void RecentCalls::add(uint64_t tag, const CallRecord &call, std::string_view error) noexcept {
    change(tag, call.begun_at + call.duration, [&](Log &log, CallErrors &errors) {
        ++log.count;
        log.calls[log.last()] = call;
        if (call.code != Code::OK) {
            errors[log.last()].set(error);
        }
    });
}

void RecentCalls::add_timed(uint64_t tag, const CallRecord &call) noexcept {
    change(tag, call.begun_at + call.duration, [&](Log &log, CallErrors &) {
        CallRecord &last = log.calls[log.last()];
        if (log.count > 0 && last.duration < 0 && last.type == call.type && last.begun_at >= call.begun_at) {
            last.begun_at = call.begun_at;
            last.duration = call.duration;
        } else {
            ++log.count;
            log.calls[log.last()] = call;
        }
    });
}

void RecentCalls::add_error(uint64_t tag, const CallRecord &call, std::string_view error, bool was_timed) noexcept {
    change(tag, call.begun_at, [&](Log &log, CallErrors &errors) {
        CallRecord &last = log.calls[log.last()];
        if (was_timed && log.count > 0 && last.code == Code::OK && last.type == call.type &&
            last.trace_low == call.trace_low) {
            last.code = call.code;
        } else {
            ++log.count;
            log.calls[log.last()] = call;
        }
        errors[log.last()].set(error);
    });
}

std::vector<RecentCalls::Found> RecentCalls::find(uint64_t tag) const {
    std::vector<Found> found;
    Memory *const all = memory_.load(std::memory_order_acquire);
    for (size_t each = first_log_of(tag); all && found.empty() && each < first_log_of(tag) + kLogsOfSet; ++each) {
        if (all->hints[each].load(std::memory_order_relaxed) >> 32 != tag >> 32) {
            continue;
        }
        Log &log = all->logs[each];
        std::unique_lock lock(log.lock);
        const uint64_t count = log.tag == tag ? log.count : 0;
        const std::array<CallRecord, kCallsOfKey> calls = log.calls;
        const CallErrors errors = all->errors[each];
        lock.unlock();
        for (uint64_t back = 1; back <= std::min<uint64_t>(count, kCallsOfKey); ++back) {
            const size_t place = (count - back) % kCallsOfKey;
            const size_t size = calls[place].code == Code::OK ? 0 : errors[place].size;
            found.push_back({calls[place], std::string(errors[place].bytes.data(), size)});
        }
    }
    return found;
}

}  // namespace motet
