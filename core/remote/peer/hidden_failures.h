// HiddenFailures keeps the text of a bug from a client, because it can have the data of other users. The client gets
// the code and an id, and the log gets the id and the text.
// Knows: failures, the log. Must never know: which peers are clients.
#pragma once

#include <mutex>

#include "core/local/actor/system.h"

namespace motet {

class HiddenFailures {
  public:
    // Returns the failure that a client may see. That is the same envelope, or a new one in its place.
    Envelope *for_client(System &system, Envelope *failure, const std::string &node) MOTET_OUTWARD;

  private:
    std::string id_of(System &system, std::string_view text);

    std::once_flag has_key_;
    SipKey key_ = {};
};

}  // namespace motet
