#include "tools/server/security/key_store/file_parts.h"

#include <openssl/pkcs7.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include "engine/base/base64.h"
#include "tools/server/config/text.h"

namespace hayward::key_store {
namespace {

using Form = FilePart::Form;

constexpr std::size_t nowhere = std::string_view::npos;
constexpr std::string_view begin_mark = "-BEGIN";
constexpr std::string_view end_mark = "-END";
constexpr std::string_view label_characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 .#";
constexpr std::string_view base64_digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";

// Text has no control characters, except for white space, colors, the end mark of DOS, and zeros that fill up a file.
bool is_binary(unsigned char c) { return c < ' ' && c != 0 && std::isspace(c) == 0 && c != 0x1A && c != 0x1B; }

// In UTF-16, each character of PEM stands between zeros.
bool begins_with_utf16(std::string_view bytes) {
  return bytes.size() > 2 && bytes[0] == '\0' && bytes[1] >= ' ' && bytes[1] <= '~' && bytes[2] == '\0';
}

// Adds the list, certificate or bundle at the beginning of `bytes` to the part. Returns its size, or 0.
std::size_t decode_object(std::string_view bytes, FilePart& part) {
  const auto* start = reinterpret_cast<const unsigned char*>(bytes.data());
  const unsigned char* at = start;
  const auto decode = [&](auto function) { return function(nullptr, &(at = start), static_cast<long>(bytes.size())); };
  if (X509_CRL* list = decode(d2i_X509_CRL)) {
    part.lists.emplace_back(list, X509_CRL_free);
  } else if (X509* certificate = decode(d2i_X509)) {
    part.certificates.emplace_back(certificate);
  } else {
    const std::unique_ptr<PKCS7, net::tls::Free<PKCS7_free>> bundle(decode(d2i_PKCS7));
    if (bundle == nullptr || !PKCS7_type_is_signed(bundle.get()) || bundle->d.sign == nullptr) return 0;
    while (X509* each = sk_X509_shift(bundle->d.sign->cert)) part.certificates.emplace_back(each);
    while (X509_CRL* each = sk_X509_CRL_shift(bundle->d.sign->crl)) part.lists.emplace_back(each, X509_CRL_free);
  }
  return static_cast<std::size_t>(at - start);
}

// Like Kafka, skips the header lines ("Name: value") at the beginning, and needs no padding.
std::optional<Buffer> decode_body(std::string_view body) {
  if (const std::size_t colon = body.rfind(':'); colon != nowhere) {
    const std::size_t headers_end = std::min(body.find_first_of("\r\n", colon), body.size());
    for (const std::string& line : config::split_list(body.substr(0, headers_end), '\n'))
      if (!line.contains(':')) return std::nullopt;
    body.remove_prefix(headers_end);
  }
  std::string digits(body);
  std::erase_if(digits, [](unsigned char c) { return std::isspace(c); });
  if (digits.empty() || digits.find_first_not_of(base64_digits) != nowhere) return std::nullopt;
  digits.append((4 - digits.size() % 4) % 4, '=');
  return from_base64(digits);
}

// In base64, each DER object begins with "M". A word of a comment can do so too, but it is shorter.
bool begins_with_body(std::string_view text, std::size_t least_digits) {
  return text.size() >= least_digits && text.starts_with('M') &&
         text.substr(0, least_digits).find_first_not_of(base64_digits) == nowhere;
}

// A long line is no comment, because it can be a whole block that `cat` has joined with a comment.
bool is_in_comment(std::string_view text, std::size_t at) {
  constexpr std::size_t longest_comment = 200;
  const std::size_t from = at - std::min(at, longest_comment);
  std::string_view line = text.substr(from + (text.substr(from, at - from).find_last_of("\r\n") + 1), longest_comment);
  line = line.substr(0, line.find_first_of("\r\n"));
  const std::string_view words = config::trim(without_byte_order_mark(line));
  return line.size() < longest_comment && (words.starts_with('#') || words.starts_with("//") || words.starts_with(';'));
}

// Returns the size of the text if no block follows. As in Kafka, the number of dashes does not matter. A mark in a
// comment counts if a body follows, because `cat` joins a comment without a line break with the next file.
std::size_t find_begin(std::string_view text, std::size_t from) {
  for (std::size_t at = text.find(begin_mark, from); at != nowhere; at = text.find(begin_mark, at + 1)) {
    const std::size_t label_end = std::min(text.find_first_not_of(label_characters, at + 1), text.size());
    const std::size_t body_at = std::min(text.find_first_not_of("- \t\r\n", label_end), text.size());
    if (is_in_comment(text, at) && !begins_with_body(text.substr(body_at), 32)) continue;
    if (label_end == text.size() || text[label_end] == '-') return at;
    const bool is_cut = text[label_end] == '\r' || text[label_end] == '\n';
    if (is_cut && text.substr(0, at).ends_with("----")) return at;
  }
  return text.size();
}

// Finds the remains of a block whose first line is missing or damaged. In base64, long DER objects begin with "MI".
std::size_t find_remains(std::string_view text) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = text.substr(at);
    const bool is_end = rest.starts_with("END X509 CRL-") || rest.starts_with("END CERTIFICATE-");
    if (!is_end && !(rest.starts_with("MI") && begins_with_body(rest, 60))) continue;
    // A body that only begins in a comment is not commented out.
    const std::size_t in_next_line = std::min(at + 80, text.size());
    if (!is_in_comment(text, at) || (!is_end && !is_in_comment(text, in_next_line))) return at;
  }
  return nowhere;
}

bool is_padded(std::string_view body) {
  return !body.contains(':') &&
         std::ranges::count_if(body, [](unsigned char c) { return std::isspace(c) == 0; }) % 4 == 0;
}

// Reads the block at the beginning of `text` into the part. Returns its size.
std::size_t read_block(std::string_view text, FilePart& part) {
  const std::string_view block = text.substr(0, find_begin(text, 1));
  const std::size_t label_end = std::min(block.find_first_of("-\r\n", 1), block.size());
  const std::size_t body_at = std::min(block.find_first_not_of('-', label_end), block.size());
  const std::size_t end = block.find(end_mark, body_at);
  part.label = config::trim(block.substr(begin_mark.size(), label_end - begin_mark.size()));
  if (end == nowhere || body_at == label_end) return block.size();
  const std::string_view body = block.substr(body_at, block.find_last_not_of('-', end) + 1 - body_at);
  if (auto content = decode_body(body)) {
    const bool shares_line = block.size() < text.size() && block.find_first_of("\r\n") == nowhere;
    part.form = shares_line ? Form::shared_line : Form::pem;
    part.content = std::move(*content);
    std::string_view rest = as_text(part.content);
    while (const std::size_t size = rest.empty() ? 0 : decode_object(rest, part)) rest.remove_prefix(size);
    part.has_unknown_bytes = !rest.empty();
    // The padding was not left out on purpose, but a part of the block is missing.
    if (part.label.contains("CERTIFICATE") && part.certificates.empty() && !is_padded(body)) part.form = Form::damaged;
  }
  // The dashes at the end belong to this block, so that a comment can follow them. But the next block needs its own.
  const std::size_t after = block.find_first_not_of('-', block.find_first_not_of(label_characters, end + 1));
  return after == nowhere ? end + end_mark.size() : after;
}

// Splits the text between two DER objects, which begins at this line of the file.
void split_text(std::string_view text, std::ptrdiff_t line, std::vector<FilePart>& parts) {
  const auto line_at = [&](std::size_t at) { return line + std::ranges::count(text.substr(0, at), '\n'); };
  const auto add_part = [&](std::size_t at) -> FilePart& {
    return parts.emplace_back(FilePart{Form::damaged, "line " + std::to_string(line_at(at)), ""});
  };
  while (!text.empty()) {
    const std::size_t begin = find_begin(text, 0);
    if (const std::size_t remains = find_remains(text.substr(0, begin)); remains != nowhere) add_part(remains);
    if (begin == text.size()) return;
    const std::size_t end = begin + read_block(text.substr(begin), add_part(begin));
    line = line_at(end);
    text.remove_prefix(end);
  }
}

}  // namespace

std::vector<FilePart> split_file(std::string_view file) {
  constexpr char sequence_tag = 0x30;
  constexpr std::size_t header_bytes = 20;  // in DER, these contain the tag of a number or of an identifier
  std::vector<FilePart> parts;
  std::size_t text_at = 0;
  std::ptrdiff_t line = 1;
  const auto take_text = [&](std::size_t end, std::size_t next_text_at) {
    split_text(file.substr(text_at, end - text_at), line, parts);
    line += std::ranges::count(file.substr(text_at, next_text_at - text_at), '\n');
    text_at = next_text_at;
  };
  std::size_t at = 0;
  // The search for DER ends at unknown data, because what is inside it is not a part of the file.
  while (at < file.size() && !is_binary(static_cast<unsigned char>(file[at])) && !begins_with_utf16(file.substr(at))) {
    if (file[at] == sequence_tag && std::ranges::any_of(file.substr(at, header_bytes), is_binary)) {
      FilePart part{Form::der, "byte " + std::to_string(at), ""};
      if (const std::size_t size = decode_object(file.substr(at), part)) {
        take_text(at, at + size);
        parts.push_back(std::move(part));
        at += size;
        continue;
      }
    }
    // The remains of an object may have no control character. But text never has its first bytes, a tag and a length.
    if (file[at] == sequence_tag && file.substr(at + 1, 1).find_first_of("\x81\x82\x83\x84") != nowhere) break;
    ++at;
  }
  take_text(file.size(), file.size());
  if (at < file.size())
    parts.push_back(
        {begins_with_utf16(file.substr(at)) ? Form::utf16 : Form::damaged, "byte " + std::to_string(at), ""});
  net::tls::forget_errors();
  return parts;
}

std::string describe(const FilePart& part) {
  if (part.form == Form::der) return "the DER data at " + part.place;
  if (part.label.empty() || part.label.size() > 40) return "the data at " + part.place;
  return "the block " + part.label + " at " + part.place;
}

}  // namespace hayward::key_store
