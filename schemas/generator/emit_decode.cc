// Generates the decoder of a table: one read_struct function for each struct, inner structs first, then the public
// decode().
// Invalid UTF-8 text becomes up to three times longer when it is decoded. In a record, such text is shortened to
// Kafka's limit, so that the next snapshot can store it. In a message, such text keeps its full length, as in Java. If
// it is above the limit, the controller refuses to append a record that contains it.
#include "schemas/generator/emit.h"
#include "schemas/generator/emit_body.h"

namespace hayward::generator {
namespace {

class Decoder final : StructBody {
 public:
  Decoder(const Table& table, const Struct& s, const Target& target)
      : StructBody(table, s, "r", "skip_tagged_fields(r);"), cuts_text_(target.kind == "records") {}

  Code emit() {
    const Code body = whole();
    const auto parameter = [&](const std::string& type, const std::string& name) {
      return type + (body.mentions(name) ? " " + name : "");
    };
    Code code;
    code.line("void read_struct(" + parameter("Reader&", "r") + ", " + parameter("std::int16_t", "version") + ", " +
              parameter("Arena&", "arena") + ", " + qualified(table_, struct_.name) + "& " +
              (body.mentions("x") ? "x" : "") + ") {");
    code.add(body);
    code.line("}");
    return code;
  }

 private:
  void item(const Field& f, const std::string& r, const std::string& compact, const std::string& lead) override {
    const VersionRange present = f.versions.meet(struct_.context);
    const std::string x = "x." + f.member;
    const std::string nullable = expression(f.nullable, present);
    if (f.is_array) {
      body_.open("read_array(" + r + ", {" + compact + ", " + nullable + ", " + min_size(table_, f, present) +
                 "}, arena, " + x + ", [&](auto& item) {");
      if (f.kind == Kind::structure) body_.line("read_struct(" + r + ", version, arena, item);");
      else body_.line("item = " + scalar(f, r, compact) + ";");
      body_.close("});");
    } else if (f.kind == Kind::structure && !f.nullable.empty()) {
      const std::string blank = qualified(table_, f.struct_name) + "{}";
      body_.line(lead + "if (" + r + ".read_i8() >= 0) read_struct(" + r + ", version, arena, " + x + ".emplace(" +
                 blank + "));");
    } else if (f.kind == Kind::structure) {
      body_.line(lead + "read_struct(" + r + ", version, arena, " + x + ");");
    } else if (nullable == "false") {
      body_.line(lead + x + " = " + scalar(f, r, compact) + ";");
    } else {
      const std::string read_null = call(f, r, "read_nullable_", compact);
      if (nullable == "true") body_.line(lead + x + " = " + read_null + ";");
      else body_.line(lead + x + " = " + nullable + " ? " + read_null + " : " + call(f, r, "read_", compact) + ";");
    }
  }

  std::string call(const Field& f, const std::string& r, const std::string& verb, const std::string& compact) const {
    const std::string name = r + "." + verb + wire_name(f.kind);
    if (f.kind != Kind::string) return name + "(" + (has_length(f.kind) ? compact : "") + ")";
    const std::string text = name + "(" + compact + ", arena)";
    return cuts_text_ ? "cut_to_fit(" + text + ")" : text;
  }

  std::string scalar(const Field& f, const std::string& r, const std::string& compact) const {
    const std::string value = call(f, r, "read_", compact);
    if (f.own_type == "ErrorCode") return "static_cast<ErrorCode>(" + value + ")";
    return f.own_type.empty() ? value : f.own_type + "{" + value + "}";
  }

  void tagged(const std::vector<const Field*>& fields) override {
    body_.open("read_tagged_fields(r, [&](std::uint32_t tag, Reader& field) {");
    body_.open("switch (tag) {");
    for (const Field* f : fields) tagged_field(*f);
    body_.line("default: return false;");
    body_.close();
    body_.close("});");
  }

  // Like Kafka, the generated decoder refuses a tag that the version does not define.
  void tagged_field(const Field& f) {
    const std::string guard = tag_guard(f);
    body_.open("case " + std::to_string(*f.tag) + ":");
    if (!guard.empty()) body_.line("if (!(" + guard + ")) return field.fail(), true;");
    item(f, "field", "true", "");
    body_.line("return true;");
    body_.dedent();
  }

  bool cuts_text_;
};

}  // namespace

std::string emit_decode(const Table& table, const Target& target) {
  Code code;
  for (const Struct& s : table.structs) {
    code.add(Decoder(table, s, target).emit());
    code.line();
  }
  return code.text();
}

}  // namespace hayward::generator
