#include "tools/server/security/key_store/revocation_lists.h"

#include <utility>

#include "tools/server/process/read_file.h"
#include "tools/server/security/key_store/file_parts.h"

namespace hayward::key_store {
namespace {

bool may_hide_list(const FilePart& part) {
  const std::string& label = part.label;
  if (part.form == FilePart::Form::damaged)
    return !label.ends_with("KEY") && !label.ends_with("PARAMETERS") && !label.contains("CERTIFICATE");
  return part.has_unknown_bytes && (label.contains("CRL") || label.contains("PKCS") || label == "CMS");
}

}  // namespace

std::expected<RevocationFile, std::string> read_revocation_lists(const std::string& path) {
  const auto found = [&](const std::string& what) {
    return std::unexpected("hayward.ssl.crl.location: expected revocation lists (PEM or DER) in " + path + ", found " +
                           what);
  };
  const auto file = tools::read_file(path);
  if (!file) return found("no readable file: " + file.error().reason());
  RevocationFile content;
  for (FilePart& part : split_file(*file)) {
    if (part.form == FilePart::Form::utf16) return found("that " + describe(part) + " " + save_as_utf8);
    if (may_hide_list(part))
      return found("that " + describe(part) + " is damaged or of an unknown kind. Get the lists again");
    if (part.lists.empty() && part.certificates.empty())
      content.notes.push_back(path + ": " + describe(part) + " is not a revocation list, and is ignored. Remove it");
    for (auto& list : part.lists) content.lists.push_back(std::make_shared<net::tls::RevocationList>(std::move(list)));
    for (auto& certificate : part.certificates) content.certificates.push_back(std::move(certificate));
  }
  if (content.lists.empty()) return found("none");
  return content;
}

}  // namespace hayward::key_store
