#include "core/sharding/placement/release_record.h"

namespace motet {

static constexpr uint32_t kReleaseRecordMask = 0x55555555;
static constexpr int kReachBits = 12;

ReleaseRecord ReleaseRecord::of(const Member &member, uint32_t path) {
    const uint32_t bits = Participation{path ^ kReleaseRecordMask}.layout_at(member).value_or(0);
    return {bits >> kReachBits, bits & kAll};
}

Status ReleaseRecord::write_to(std::string &value, uint32_t path) const {
    const Participation record{path ^ kReleaseRecordMask, number << kReachBits | reach};
    if (number > 0) {
        return record.write_to(value);
    }
    record.erase_from(value);
    return {};
}

}  // namespace motet
