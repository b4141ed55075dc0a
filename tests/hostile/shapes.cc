// See shapes.h.
#include "tests/hostile/shapes.h"

#include <algorithm>
#include <charconv>
#include <limits>

namespace hayward::hostile {
namespace {

using generator::Field;
using generator::Kind;
using generator::Struct;
using generator::Table;

bool is_text(const Field& f) { return f.kind == Kind::string || f.kind == Kind::bytes || f.kind == Kind::records; }
bool is_number(const Field& f) { return f.kind >= Kind::int8 && f.kind <= Kind::float64; }
// Returns true if serial numbers can make the values of this field different. Excludes int8 fields, because they are
// enumerations.
bool can_be_numbered(const Field& f) {
  return f.kind == Kind::string || f.kind == Kind::bytes || f.kind == Kind::uuid || f.kind == Kind::int32 ||
         f.kind == Kind::int64;
}

// One value on the path from a message to one of its fields. The path begins with the message itself, and then has one
// value for each field name in the path.
struct Place {
  const Field* field = nullptr;  // nullptr for the message itself
  Value* value = nullptr;        // for an array: the whole array, not one of its items
};

// Finds the field at `path`. In an array, the path continues in the last item; an empty array first gets an item.
std::vector<Place> walk(const Table& table, int version, Value& message, std::string_view path) {
  std::vector<Place> places{{nullptr, &message}};
  const Struct* type = &table.root();
  Value* at = &message;
  while (!path.empty()) {
    const std::size_t dot = path.find('.');
    const std::string_view name = path.substr(0, dot);
    path = dot == std::string_view::npos ? "" : path.substr(dot + 1);
    Value* value = type == nullptr ? nullptr : find_field(*type, *at, name);
    if (value == nullptr) return {};
    const Field* field = &type->fields[static_cast<std::size_t>(value - at->fields.data())];
    if (!field->versions.contains(version)) return {};
    places.push_back({field, value});
    value->null = false;
    if (field->is_array && value->items.empty()) value->items.push_back(default_item(table, *field));
    at = field->is_array ? &value->items.back() : value;
    type = field->kind == Kind::structure ? &table.find(field->struct_name) : nullptr;
  }
  return places;
}

// Repeats the last item of `array` until the message has `size` bytes.
void fill(const Table& table, int version, Value& message, Value& array, std::size_t size) {
  array.repeat_last = 0;
  const std::size_t without = encoded_size(table, message, version);
  array.repeat_last = 1000;
  const std::size_t per_item = (encoded_size(table, message, version) - without + 999) / 1000;
  // Later items can be longer than the first thousand, because their serial numbers have more digits.
  const std::size_t longest = per_item + 5;
  const bool numbered = per_item * 1000 != encoded_size(table, message, version) - without;
  const std::size_t item = numbered ? longest : std::max<std::size_t>(per_item, 1);
  array.repeat_last = size <= without ? 0 : (size - without) / item;
}

// Repeats the pattern as often as it fits into `size` bytes, but at least once.
std::string repeated(std::string_view pattern, std::size_t size) {
  std::string text(pattern);
  text.reserve(size);
  const std::size_t whole = size - size % pattern.size();
  while (text.size() < whole) text.append(text, 0, whole - text.size());
  return text;
}

struct TextShape {
  std::string_view name;
  std::string_view pattern;
};
constexpr TextShape text_shapes[] = {
    {"long", "a"},
    {"latin1", "\xe9"},            // not valid UTF-8
    {"cut", "\xe2\x82"},           // the first two bytes of a character of three bytes
    {"wide", "\xf0\x9f\x90\x84"},  // a character that needs two chars in Java
    {"zero", {"\0", 1}},
};

bool apply_to_array(const Edit& edit, const Table& table, int version, Value& message,
                    const std::vector<Place>& places) {
  const Field& field = *places.back().field;
  Value& array = *places.back().value;
  if (edit.shape == "null") {
    array.null = true;
  } else if (edit.shape == "none") {
    array.items.clear();
  } else if (edit.shape == "repeat") {
    fill(table, version, message, array, edit.size);
  } else if (edit.shape == "blank") {
    array.items = {default_item(table, field)};
    fill(table, version, message, array, edit.size);
  } else if (edit.shape == "square") {  // an array of n items that contain n items each
    Value* outer = nullptr;
    for (const Place& place : places) {
      if (place.value != &array && place.field != nullptr && place.field->is_array) outer = place.value;
    }
    if (outer == nullptr) return false;
    std::size_t inner = 1;
    while (inner * inner * 8 < edit.size) inner *= 2;
    array.repeat_last = inner;
    fill(table, version, message, *outer, edit.size);
  } else {
    return false;
  }
  return true;
}

bool apply_to_text(const Edit& edit, Value& value) {
  for (const TextShape& shape : text_shapes) {
    if (shape.name == edit.shape) value.text = repeated(shape.pattern, edit.size);
    if (shape.name == edit.shape) return true;
  }
  return false;
}

bool apply_to_number(const Edit& edit, const Field& field, Value& value) {
  int bits = 64;
  if (field.kind == Kind::int8) bits = 8;
  if (field.kind == Kind::int16 || field.kind == Kind::uint16) bits = 16;
  if (field.kind == Kind::int32) bits = 32;
  const std::int64_t highest = std::numeric_limits<std::int64_t>::max() >> (64 - bits);
  if (edit.shape == "highest") value.number = highest;
  else if (edit.shape == "lowest") value.number = -highest - 1;
  else if (edit.shape == "value") value.number = static_cast<std::int64_t>(edit.size);
  else if (edit.shape == "negative") value.number = -1;
  else return false;
  return true;
}

void collect(const Table& table, int version, const Struct& type, const std::string& before, int arrays,
             std::vector<Possible>& all) {
  for (const Field& f : type.fields) {
    if (!f.versions.contains(version)) continue;
    const std::string path = before + f.name;
    const int inside = arrays + (f.is_array ? 1 : 0);
    if (f.nullable.contains(version)) all.push_back({path, "null", false});
    if (f.is_array) {
      all.push_back({path, "none", false});
      for (const char* shape : {"repeat", "blank"}) all.push_back({path, shape});
      if (arrays > 0) all.push_back({path, "square"});
    } else if (is_text(f)) {
      for (const TextShape& shape : text_shapes) all.push_back({path, std::string(shape.name)});
    } else if (is_number(f)) {
      for (const char* shape : {"highest", "lowest", "negative"}) all.push_back({path, shape, false});
      if (f.kind != Kind::int8) all.push_back({path, "value"});
    }
    if (inside > 0 && can_be_numbered(f)) all.push_back({path, "numbered"});
    if (inside > 1 && can_be_numbered(f)) all.push_back({path, "numbered_outside"});
    if (f.kind == Kind::structure) collect(table, version, table.find(f.struct_name), path + ".", inside, all);
  }
}

}  // namespace

std::optional<Edit> Edit::parse(std::string_view text) {
  const std::size_t first = text.find(':');
  const std::size_t second = text.rfind(':');
  if (first == std::string_view::npos || first == second) return std::nullopt;
  Edit edit{std::string(text.substr(0, first)), std::string(text.substr(first + 1, second - first - 1)), 0};
  const char* const end = text.data() + text.size();
  const auto [at, error] = std::from_chars(text.data() + second + 1, end, edit.size);
  return error == std::errc{} && at == end ? std::optional(edit) : std::nullopt;
}

std::vector<Possible> possible_edits(const Table& table, int version) {
  std::vector<Possible> all;
  if (table.flexible.contains(version)) all = {{"", "unknown_tags"}, {"", "unknown_tag"}};
  collect(table, version, table.root(), "", 0, all);
  return all;
}

bool apply(const Edit& edit, const Table& table, int version, Value& message) {
  const std::vector<Place> places = walk(table, version, message, edit.path);
  if (places.empty()) return false;
  const auto [field, value] = places.back();
  if (field == nullptr) {
    value->unknown_tags = edit.shape == "unknown_tags" ? edit.size / 4 : 1;
    value->unknown_tag_size = edit.shape == "unknown_tags" ? 0 : edit.size;
    return table.flexible.contains(version) && edit.shape.starts_with("unknown_tag");
  }
  if (edit.shape == "numbered" || edit.shape == "numbered_outside") {
    if (!can_be_numbered(*field)) return false;
    std::vector<Value*> arrays;
    for (const Place& place : places) {
      if (place.field != nullptr && place.field->is_array) arrays.push_back(place.value);
    }
    if (arrays.empty()) return false;
    (field->is_array ? value->items.back() : *value).numbered = true;
    fill(table, version, message, edit.shape == "numbered" ? *arrays.back() : *arrays.front(), edit.size);
    return true;
  }
  if (field->is_array) return apply_to_array(edit, table, version, message, places);
  if (edit.shape == "null") return value->null = true;
  return is_text(*field) ? apply_to_text(edit, *value) : apply_to_number(edit, *field, *value);
}

}  // namespace hayward::hostile
