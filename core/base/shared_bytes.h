// SharedBytes are bytes with several holders, on any thread. The last holder recycles their memory.
#pragma once

#include <utility>

#include "core/base/assertion.h"
#include "core/base/byte_buffer.h"
#include "core/base/ref_counted.h"

namespace motet {

class SharedBytes final : public RefCounted {
  public:
    explicit SharedBytes(ByteBuffer bytes) : bytes_(std::move(bytes)) {}

    Bytes view() const { return bytes_.view(); }

    // REQUIRES: there is no other holder.
    ByteBuffer take_back() {
        MOTET_ASSERT(references() == 1);
        return std::move(bytes_);
    }

  private:
    ~SharedBytes() override { ByteBuffer::recycle(std::move(bytes_)); }

    ByteBuffer bytes_;
};

}  // namespace motet
