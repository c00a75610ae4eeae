// The file of an authority, and a signed list of keys. The input stands for each of them.
#include "core/remote/keys/key_authority.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(key_authority, data, size) {
    using namespace motet;
    const std::string_view text = fuzz::as_text(data, size);
    if (const Result<KeyAuthority> own = KeyAuthority::parse(text); own.ok()) {
        const Result<ListValidity> validity = own.value().verify(text, "shop", 1);
        fuzz::require(!validity.ok() || validity.value().until > 1, "an accepted list has not expired");
    }
    static const Result<KeyAuthority> other =  // the example of RFC 8410
        KeyAuthority::parse(
            "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n-");
    fuzz::require(other.ok() && !other.value().verify(text, "shop", 1).ok(), "another authority has signed nothing");
}
