// Functions for arrays and tagged fields. All generated decoders and encoders use them.
// Owner: schemas/runtime. Runs on any shard.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "schemas/runtime/array.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/error_code.h"
#include "schemas/runtime/ids.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/utf8.h"
#include "schemas/runtime/writer.h"

namespace hayward {

struct ArrayForm {
  bool compact;
  bool nullable;
  std::size_t min_element_size;  // the smallest encoded size of an element in this version of the message
};

// Reads a count, then calls read_item(T&) for each element. Allocates memory only for as many elements as the remaining
// bytes can contain.
template <class T, class ReadItem>
void read_array(Reader& r, ArrayForm form, Arena& arena, Array<T>& out, ReadItem&& read_item) {
  out = Array<T>{};
  const std::int32_t count = r.read_count(form.compact, form.min_element_size);
  if (count < 0) {
    if (form.nullable) out = Array<T>::null();
    else r.fail();
    return;
  }
  if (!arena.may_decode(static_cast<std::size_t>(count) * sizeof(T))) return r.fail();
  if (count == 0) return;
  T* const items = arena.allocate<T>(static_cast<std::size_t>(count));
  std::size_t size = 0;
  while (size < static_cast<std::size_t>(count) && r.ok()) read_item(*std::construct_at(items + size++));
  out = Array<T>(items, size);
}

// Without this limit, a request with millions of tagged fields could block the thread that decodes it. Kafka's messages
// have at most ten tagged fields.
inline constexpr std::uint32_t max_tagged_fields = 1000;

// Calls read_field(tag, reader) for each tagged field, with a reader over the bytes of the field. read_field returns
// false for an unknown tag, which is skipped. A known field must use all its bytes. Tags may come in any order; if a
// tag is repeated, the last one counts.
template <class ReadField>
void read_tagged_fields(Reader& r, ReadField&& read_field) {
  const std::uint32_t count = r.read_uvarint();
  if (count > max_tagged_fields) return r.fail();
  for (std::uint32_t i = 0; i < count && r.ok(); ++i) {
    const std::uint32_t tag = r.read_uvarint();
    const std::uint32_t size = r.read_uvarint();
    Reader field(r.read_raw(size));
    if (r.ok() && read_field(tag, field) && (!field.ok() || field.remaining() != 0)) r.fail();
  }
}

// Skips a section of tagged fields, for example at the end of a header.
[[gnu::always_inline]] inline void skip_tagged_fields(Reader& r) {
  if (r.remaining() > 0 && *r.rest().data() == std::byte{0}) r.read_i8();  // nearly every section is empty
  else read_tagged_fields(r, [](std::uint32_t, Reader&) { return false; });
}

// Writes a tagged field: its tag, its size, and the content that write_content(sink) writes.
template <class Sink, class WriteContent>
void write_tagged(Sink& w, std::uint32_t tag, WriteContent&& write_content) {
  SizeCounter size;
  write_content(size);
  w.write_uvarint(tag);
  w.write_uvarint(size.size());
  write_content(w);
}

template <class T>
std::int64_t count(const Array<T>& array) {
  return static_cast<std::int64_t>(array.size());
}
template <class T>
std::int64_t count_or_null(const Array<T>& array) {
  return array.is_null() ? -1 : count(array);
}

inline bool same_bytes(Bytes a, Bytes b) { return std::ranges::equal(a, b); }
inline bool same_bytes(const std::optional<Bytes>& a, const std::optional<Bytes>& b) {
  return a.has_value() == b.has_value() && (!a || std::ranges::equal(*a, *b));
}

}  // namespace hayward
