// What the operating system reports about a socket, and about the descriptors of this process.
// Knows: descriptors. Must never know: ZeroMQ, frames.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace motet {

// Returns the port or path of a listening socket, or of the socket that has accepted a connection, as a key for
// comparisons. Empty: the descriptor is not a socket.
std::string local_place(int socket);

// Returns the other end of a connection, for the log: "10.0.0.1:2552".
std::string remote_place(int socket);

// Returns how many bytes the process has read from a connection; nothing if it is not a TCP connection.
std::optional<uint64_t> bytes_read(int socket);

// Returns whether a TCP connection is established, and is not sending a packet again.
bool is_tcp_lossless(int socket);

// Returns how many files the process has open; SIZE_MAX if no descriptor is left to count them.
size_t open_files();

// Returns the end of a text about a failure, if the process cannot open a file now: ": " and that cause. Otherwise
// empty.
std::string describe_lack_of_files();

// Returns the number of open files from which the process is close to its limit.
size_t open_files_high_watermark();

}  // namespace motet
