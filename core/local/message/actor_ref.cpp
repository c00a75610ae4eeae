#include "core/local/message/actor_ref.h"

namespace motet {

std::string without_proxies(std::string path) {
    const size_t proxy = path.find(kProxyPrefix);
    const size_t host = proxy == std::string::npos || proxy < 2 ? std::string::npos : path.rfind('/', proxy - 2);
    if (host == std::string::npos || path[proxy - 1] != '/') {
        return path;
    }
    std::string_view name = std::string_view(path).substr(host + 1, proxy - host - 2);
    if (name.starts_with(kSenderPrefix)) {
        name.remove_prefix(kSenderPrefix.size());
    }
    const size_t parent = path.find('/', proxy);
    const size_t key = parent == std::string::npos ? parent : path.find('/', parent + 1);
    return key == std::string::npos ? path.substr(0, host + 1).append(name) : std::string(name).append(path, key);
}

}  // namespace motet
