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

// Text has no control characters, except for white space, colors, the end mark of DOS, and the zeros of UTF-16.
bool is_binary(unsigned char c) { return c < ' ' && c != 0 && std::isspace(c) == 0 && c != 0x1A && c != 0x1B; }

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

bool is_comment_line(std::string_view line) {
  line = config::trim(without_byte_order_mark(line));
  return line.starts_with('#') || line.starts_with("//") || line.starts_with(';');
}

bool is_commented_out(std::string_view body) {
  const auto lines = config::split_list(body, '\n');
  return lines.size() > 1 && std::ranges::all_of(lines, is_comment_line);
}

// In base64, each DER object begins with "M". A word of a comment can do so too, but it is shorter.
bool begins_with_body(std::string_view text) {
  constexpr std::size_t least_digits = 32;
  return text.size() >= least_digits && text.starts_with('M') &&
         text.substr(0, least_digits).find_first_not_of(base64_digits) == nowhere;
}

// Whether the mark at `at` is only a word in a sentence of a comment.
bool is_mentioned(std::string_view text, std::size_t at) {
  constexpr std::size_t longest_comment = 200;  // so that the search stays short
  const std::size_t from = at - std::min(at, longest_comment);
  const std::size_t begin = from + (text.substr(from, at - from).find_last_of("\r\n") + 1);
  std::string_view line = text.substr(begin, longest_comment);
  line = line.substr(0, line.find_first_of("\r\n"));
  if (line.size() == longest_comment || !is_comment_line(line)) return false;
  for (std::size_t i = 1; i < line.size(); ++i) {
    if ((line[i - 1] == '-' || line[i - 1] == ' ') && begins_with_body(line.substr(i))) return false;
  }
  // A line with nothing but the mark can begin or end a block that was commented out.
  return std::ranges::any_of(line, [](unsigned char c) { return std::islower(c) != 0; });
}

bool is_padded(std::string_view body) {
  return !body.contains(':') &&
         std::ranges::count_if(body, [](unsigned char c) { return std::isspace(c) == 0; }) % 4 == 0;
}

// Finds the remains of a block whose first line is missing or damaged. In base64, long DER objects begin with "MI".
std::size_t find_remains(std::string_view comment) {
  constexpr std::size_t line_length = 60;
  for (std::size_t at = comment.find("MI"); at != nowhere; at = comment.find("MI", at + 1)) {
    const std::string_view digits = comment.substr(at, line_length);
    if (digits.size() == line_length && digits.find_first_not_of(base64_digits) == nowhere) return at;
  }
  for (const std::string_view mark : {"END X509 CRL-", "END CERTIFICATE-"}) {
    for (std::size_t at = comment.find(mark); at != nowhere; at = comment.find(mark, at + 1))
      if (!is_mentioned(comment, at)) return at;
  }
  return nowhere;
}

// The text between two DER objects.
class TextSplitter {
 public:
  TextSplitter(std::string_view bytes, std::size_t first_line, std::vector<FilePart>& parts)
      : line_(first_line), parts_(parts) {
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      if (bytes[i] == '\0') continue;
      text_ += bytes[i];
      is_wide_.push_back(i > 0 && bytes[i - 1] == '\0');
    }
  }

  void split() {
    const std::string_view text = text_;
    for (std::size_t at = 0; at < text.size();) {
      const std::size_t begin = find_begin(at);
      if (const std::size_t remains = find_remains(text.substr(at, begin - at)); remains != nowhere)
        parts_.push_back({Form::damaged, place_of(at + remains), ""});
      if (begin == text.size()) return;
      at = begin + read_block(begin, find_begin(begin + 1));
    }
  }

 private:
  // Returns the size of the text if no block follows. As in Kafka, the number of dashes does not matter.
  std::size_t find_begin(std::size_t from) const {
    for (std::size_t at = text_.find(begin_mark, from); at != nowhere; at = text_.find(begin_mark, at + 1)) {
      if (is_mentioned(text_, at) && !has_body_below(at)) continue;
      const std::size_t label_end = text_.find_first_not_of(label_characters, at + 1);
      if (label_end == nowhere || text_[label_end] == '-') return at;
      const bool is_cut = text_[label_end] == '\r' || text_[label_end] == '\n';
      if (is_cut && std::string_view(text_).substr(0, at).ends_with("----")) return at;
    }
    return text_.size();
  }

  // A file without a final line break can end with a comment, which `cat` joins with the first line of a block.
  // And a note can stand before the mark of a block that is commented out.
  bool has_body_below(std::size_t at) const {
    const std::size_t next_line = text_.find_first_not_of(" \t\r\n#/;", text_.find_first_of("\r\n", at));
    return next_line != nowhere && begins_with_body(std::string_view(text_).substr(next_line));
  }

  // Returns how much of the text belongs to the block.
  std::size_t read_block(std::size_t begin, std::size_t next_begin) {
    const std::string_view block = std::string_view(text_).substr(begin, next_begin - begin);
    const std::size_t label_end = std::min(block.find_first_of("-\r\n", 1), block.size());
    const std::size_t body_at = std::min(block.find_first_not_of('-', label_end), block.size());
    const std::size_t end = block.find(end_mark, body_at);
    const std::string_view label = block.substr(begin_mark.size(), label_end - begin_mark.size());
    FilePart part{Form::damaged, place_of(begin), std::string(config::trim(label))};
    if (end == nowhere || body_at == label_end) {
      parts_.push_back(std::move(part));
      return block.size();
    }
    const std::string_view body = block.substr(body_at, block.find_last_not_of('-', end) + 1 - body_at);
    if (is_commented_out(body)) return end + end_mark.size();
    if (auto content = decode_body(body)) {
      const bool shares_line = next_begin < text_.size() && block.find_first_of("\r\n") == nowhere;
      part.form = shares_line ? Form::shared_line : Form::pem;
      if (is_wide_[begin + 1]) part.form = Form::utf16;
      part.content = std::move(*content);
      std::string_view rest = as_text(part.content);
      while (const std::size_t size = rest.empty() ? 0 : decode_object(rest, part)) rest.remove_prefix(size);
      part.has_unknown_bytes = !rest.empty();
      // The padding was not left out on purpose, but a part of the block is missing.
      if (part.label.contains("CERTIFICATE") && part.certificates.empty() && !is_padded(body))
        part.form = Form::damaged;
    }
    parts_.push_back(std::move(part));
    return end + end_mark.size();
  }

  // `at` must not be less than in the previous call.
  std::string place_of(std::size_t at) {
    line_ +=
        static_cast<std::size_t>(std::ranges::count(std::string_view(text_).substr(counted_, at - counted_), '\n'));
    counted_ = at;
    return "line " + std::to_string(line_);
  }

  std::string text_;           // without zeros
  std::vector<bool> is_wide_;  // for each character: whether a zero was before it
  std::size_t counted_ = 0;
  std::size_t line_;  // of the character at counted_
  std::vector<FilePart>& parts_;
};

}  // namespace

std::vector<FilePart> split_file(std::string_view file) {
  constexpr char sequence_tag = 0x30;
  constexpr std::size_t header_bytes = 20;  // in DER, these contain the tag of a number or of an identifier
  std::vector<FilePart> parts;
  std::size_t text_at = 0;
  std::size_t line = 1;
  const auto take_text = [&](std::size_t end, std::size_t next_text_at) {
    TextSplitter(file.substr(text_at, end - text_at), line, parts).split();
    line += static_cast<std::size_t>(std::ranges::count(file.substr(text_at, next_text_at - text_at), '\n'));
    text_at = next_text_at;
  };
  std::size_t at = 0;
  // The search for DER ends at unknown data, because what is inside it is not a part of the file.
  while (at < file.size() && !is_binary(static_cast<unsigned char>(file[at]))) {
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
  if (at < file.size()) parts.push_back({Form::damaged, "byte " + std::to_string(at), ""});
  net::tls::forget_errors();
  return parts;
}

std::string describe(const FilePart& part) {
  if (part.form == Form::der) return "the DER data at " + part.place;
  if (part.label.empty() || part.label.size() > 40) return "the data at " + part.place;
  return "the block " + part.label + " at " + part.place;
}

}  // namespace hayward::key_store
