#include "core/entity/placement/version_record.h"

namespace motet {

static constexpr uint32_t kVersionRecordMask = 0x55555555;
static constexpr int kReachBits = 12;

VersionRecord VersionRecord::of(const Member &member, uint32_t path) {
    const uint32_t bits = Participation{path ^ kVersionRecordMask}.layout_at(member).value_or(0);
    return {bits >> kReachBits, bits & kAll};
}

Status VersionRecord::write_to(std::string &value, uint32_t path) const {
    const Participation record{path ^ kVersionRecordMask, version << kReachBits | reach};
    if (version > 0) {
        return record.write_to(value);
    }
    record.erase_from(value);
    return {};
}

}  // namespace motet
