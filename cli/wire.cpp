// `motet wire`: prints frames as text, from hexadecimal digits or from a capture.
#include <motet/error.hpp>
#include <motet/wire.h>

#include <cctype>
#include <iostream>
#include <optional>

#include "commands.h"

namespace motet::cli {
namespace {

constexpr std::string_view kMagic = "MOTT";
constexpr size_t kHeaderSize = 40;
constexpr size_t kSizeAt = 36;  // of the field with the number of bytes after the header

void print_frame(std::string_view frame) {
    const auto *bytes = reinterpret_cast<const uint8_t *>(frame.data());
    const int64_t length = detail::check_number(motet_wire_describe(bytes, frame.size(), nullptr, 0), "a frame");
    std::string text(static_cast<size_t>(length), '\0');
    motet_wire_describe(bytes, frame.size(), text.data(), text.size() + 1);
    std::cout << text;
}

// Returns the bytes for pairs of hexadecimal digits, with any spaces between them. Returns nothing for other text.
std::optional<std::string> from_hex(std::string digits) {
    std::erase_if(digits, [](unsigned char letter) { return std::isspace(letter) != 0; });
    return digits.empty() ? std::nullopt : bytes_of_hex(digits);
}

std::string not_hex(const std::string &text) {
    return "expected pairs of hexadecimal digits and not \"" + text.substr(0, 60) + "\"";
}

// Prints every whole frame in a file, whatever is around it.
void print_capture(const std::string &path) {
    const std::string file = read_file(path);
    bool found = false;
    for (size_t at = file.find(kMagic); at != std::string::npos && at + kHeaderSize <= file.size();
         at = file.find(kMagic, at)) {
        size_t size = kHeaderSize;
        for (size_t byte = 0; byte < 4; ++byte) {
            size += size_t{static_cast<uint8_t>(file[at + kSizeAt + byte])} << 8 * byte;
        }
        std::cout << "byte " << at << ": ";
        if (size > file.size() - at) {
            std::cout << "a frame of " << size << " bytes, of which " << file.size() - at << " are here\n";
            ++at;
            continue;
        }
        print_frame(std::string_view(file).substr(at, size));
        at += size;
        found = true;
    }
    if (!found) {
        throw std::runtime_error("no frame in \"" + path + "\"");
    }
}

}  // namespace

ExitCode print_frames(const WireOptions &options) {
    if (!options.capture.empty()) {
        print_capture(options.capture);
        return kDone;
    }
    for (const std::string &hex : options.frames) {
        const std::optional<std::string> frame = from_hex(hex);
        print_frame(frame ? *frame : throw UsageError(not_hex(hex)));
    }
    for (std::string line; options.frames.empty() && std::getline(std::cin, line);) {
        const std::optional<std::string> frame = from_hex(line);
        print_frame(frame ? *frame : throw std::runtime_error(not_hex(line)));
    }
    return kDone;
}

}  // namespace motet::cli
