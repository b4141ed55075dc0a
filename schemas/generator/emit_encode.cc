// Generates the encoder of a table: one write_struct template for each struct, inner structs first. It works with a
// SizeCounter and with a Writer. The size of a tagged field is found by running its encoder with a SizeCounter.
// Texts in messages are shortened to Kafka's limit, because an error message that contains names from a request can
// exceed it. Texts in records are never shortened, because a record must not lose a part of its content. So the
// controller must refuse texts above the limit: no node could decode such a record.
#include <algorithm>

#include "schemas/generator/emit.h"
#include "schemas/generator/emit_body.h"

namespace hayward::generator {
namespace {

class Encoder final : StructBody {
 public:
  Encoder(const Table& table, const Struct& s, const Target& target)
      : StructBody(table, s, "w", "w.write_uvarint(0);"), cuts_text_(target.kind == "messages") {}

  Code emit() {
    const Code body = whole();
    Code code;
    code.line("template <class Sink>");
    code.line(std::string("void write_struct(Sink&") + (body.mentions("w") ? " w" : "") + ", const " +
              qualified(table_, struct_.name) + "&" + (body.mentions("x") ? " x" : "") + ", std::int16_t" +
              (body.mentions("version") ? " version" : "") + ") {");
    code.add(body);
    code.line("}");
    return code;
  }

 private:
  void item(const Field& f, const std::string& w, const std::string& compact, const std::string& lead) override {
    const VersionRange present = f.versions.meet(struct_.context);
    const std::string x = "x." + f.member;
    const std::string nullable = expression(f.nullable, present);
    if (f.is_array) {
      std::string count = "count(" + x + ")";
      if (nullable == "true") count = "count_or_null(" + x + ")";
      else if (nullable != "false") count = nullable + " ? count_or_null(" + x + ") : " + count;
      body_.line(w + ".write_count(" + count + ", " + compact + ");");
      body_.line("for (const auto& item : " + x + ") " + scalar(f, w, "item", compact) + ";");
    } else if (f.kind == Kind::structure && !f.nullable.empty()) {
      body_.line(lead + w + ".write_i8(" + x + " ? 1 : -1);");
      body_.line(lead + "if (" + x + ") " + scalar(f, w, "*" + x, compact) + ";");
    } else if (!f.nullable.empty() || f.kind == Kind::records) {
      const std::string what = wire_name(f.kind) + "(";
      const std::string blank = f.kind == Kind::string ? "std::string_view{}" : "Bytes{}";
      const std::string filled = x + ".value_or(" + blank + ")";
      if (nullable == "false")
        body_.line(lead + w + ".write_" + what + code_that_shortens_text(f, filled) + ", " + compact + ");");
      else
        body_.line(lead + w + ".write_nullable_" + what +
                   code_that_shortens_text(f, nullable == "true" ? x : nullable + " ? " + x + " : " + filled) + ", " +
                   compact + ");");
    } else {
      body_.line(lead + scalar(f, w, x, compact) + ";");
    }
  }

  std::string code_that_shortens_text(const Field& f, const std::string& value) const {
    return cuts_text_ && f.kind == Kind::string ? "cut_to_fit(" + value + ")" : value;
  }

  std::string scalar(const Field& f, const std::string& w, const std::string& x, const std::string& compact) const {
    if (f.kind == Kind::structure) return "write_struct(" + w + ", " + x + ", version)";
    const std::string value = f.own_type == "ErrorCode" ? "static_cast<std::int16_t>(" + x + ")"
                              : f.own_type.empty()      ? code_that_shortens_text(f, x)
                                                        : x + ".value";
    return w + ".write_" + wire_name(f.kind) + "(" + value + (has_length(f.kind) ? ", " + compact : "") + ")";
  }

  void tagged(const std::vector<const Field*>& fields) override {
    std::vector<const Field*> ascending = fields;
    std::ranges::sort(ascending, {}, [](const Field* f) { return *f->tag; });
    body_.line("std::uint32_t tags = 0;");
    for (const Field* f : ascending) body_.line("if (" + condition_for_set_field(*f) + ") ++tags;");
    body_.line("w.write_uvarint(tags);");
    for (const Field* f : ascending) {
      body_.open("if (" + condition_for_set_field(*f) + ") {");
      body_.open("write_tagged(w, " + std::to_string(*f->tag) + ", [&](auto& field) {");
      item(*f, "field", "true", "");
      body_.close("});");
      body_.close();
    }
  }

  std::string condition_for_set_field(const Field& f) const {
    const std::string guard = tag_guard(f);
    return (guard.empty() ? "" : guard + " && ") + is_not_default(table_, f);
  }

  bool cuts_text_;
};

}  // namespace

std::string emit_encode(const Table& table, const Target& target) {
  Code code;
  for (const Struct& s : table.structs) {
    code.add(Encoder(table, s, target).emit());
    code.line();
  }
  return code.text();
}

}  // namespace hayward::generator
