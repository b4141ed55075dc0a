// Moves copies of the metadata log through pipes, as tar streams.
//
// The container image has no `tar`, so `kubectl cp` does not work with it. A copy is only a few folders and regular
// files, so this reads no other entries. A tar stream has checksums only for its headers. The log's own checksums cover
// the rest, when `recover` reads the files. All functions throw on errors; see stop.h.
#pragma once

#include <cstdio>
#include <filesystem>

namespace hayward::tools::recovery {

// Writes the metadata log of a log directory or a backup, and the file with its cluster id. The directory may be in
// use. After an error, the tar stream has no end, so that a reader can notice it.
void pack_copy(const std::filesystem::path& directory, std::FILE* out);

// Unpacks one whole tar stream of the format ustar, pax or GNU into the empty folder `target`. Returns the folder with
// the copy or the copies, which is below `target` if all names in the tar stream begin with the same folders.
std::filesystem::path unpack_copies(std::FILE* in, const std::filesystem::path& target);

}  // namespace hayward::tools::recovery
