#include "net/sasl/kerberos/gss_library.h"

#include <array>

#include "net/system/shared_library.h"

namespace hayward::net::sasl::gss {
namespace {

Library load() {
  Library found;
  SharedLibrary file("libgssapi_krb5.so.2");
  file.find("gss_acquire_cred_from", found.acquire_cred_from);
  file.find("gss_release_cred", found.release_cred);
  file.find("gss_import_name", found.import_name);
  file.find("gss_display_name", found.display_name);
  file.find("gss_release_name", found.release_name);
  file.find("gss_accept_sec_context", found.accept_sec_context);
  file.find("gss_init_sec_context", found.init_sec_context);
  file.find("gss_delete_sec_context", found.delete_sec_context);
  file.find("gss_wrap", found.wrap);
  file.find("gss_unwrap", found.unwrap);
  file.find("gss_display_status", found.display_status);
  file.find("gss_release_buffer", found.release_buffer);
  found.error = file.error();
  return found;
}

// The object identifiers of two types of names, and of the Kerberos mechanism (RFC 1964, RFC 2743). They are defined
// here, because the library exports them only as variables, and this file looks up only functions.
char host_based_oid[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04";
char principal_oid[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01";
char kerberos_oid[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";

}  // namespace

gss_OID_desc host_based_name{10, host_based_oid}, principal_name{10, principal_oid}, kerberos{9, kerberos_oid};

// The object is never destroyed, because a login may still use it when the process ends.
const Library& library() {
  static const Library& loaded = *new Library(load());
  return loaded;
}

std::string explain(OM_uint32 major, OM_uint32 minor) {
  std::string reason;
  for (const auto& [code, type] : {std::pair{major, GSS_C_GSS_CODE}, std::pair{minor, GSS_C_MECH_CODE}}) {
    OM_uint32 unused = 0, more = 0;
    Text text;
    library().display_status(&unused, code, type, &kerberos, &more, text.put());
    reason += (reason.empty() ? "" : ": ") + std::string(as_text(text.bytes()));
  }
  return reason;
}

std::expected<Name, std::string> read_name(std::string_view text, gss_OID_desc& type) {
  Name name;
  OM_uint32 minor = 0;
  gss_buffer_desc buffer = view(as_bytes(text));
  const OM_uint32 major = library().import_name(&minor, &buffer, &type, name.put());
  if (GSS_ERROR(major)) return std::unexpected(explain(major, minor));
  return name;
}

std::expected<Credential, std::string> acquire(const std::string& principal, const std::string& key_tab,
                                               gss_cred_usage_t usage) {
  if (!library().error.empty()) return std::unexpected("Kerberos cannot be loaded: " + library().error);
  const auto name = read_name(principal, principal_name);
  if (!name) return std::unexpected(name.error());
  // The tickets for our own logins stay in the memory of this process.
  const std::string cache = "MEMORY:" + principal;
  std::array<gss_key_value_element_desc, 2> elements = {
      {{usage == GSS_C_ACCEPT ? "keytab" : "client_keytab", key_tab.c_str()}, {"ccache", cache.c_str()}}};
  const gss_key_value_set_desc store{usage == GSS_C_INITIATE ? 2u : 1u, elements.data()};
  gss_OID_set_desc mechanisms{1, &kerberos};
  Credential credential;
  OM_uint32 minor = 0;
  const OM_uint32 major =
      library().acquire_cred_from(&minor, name->get(), GSS_C_INDEFINITE, &mechanisms, usage,
                                  key_tab.empty() ? GSS_C_NO_CRED_STORE : &store, credential.put(), nullptr, nullptr);
  if (GSS_ERROR(major)) return std::unexpected(explain(major, minor));
  return credential;
}

std::expected<Credential, std::string> acquire_cached(const std::string& principal, const std::string& cache) {
  const auto name = principal.empty() ? std::expected<Name, std::string>() : read_name(principal, principal_name);
  if (!name) return std::unexpected(name.error());
  gss_key_value_element_desc element{"ccache", cache.c_str()};
  const gss_key_value_set_desc store{1, &element};
  gss_OID_set_desc mechanisms{1, &kerberos};
  Credential credential;
  OM_uint32 minor = 0;
  OM_uint32 lifetime_s = 0;
  const OM_uint32 major =
      library().acquire_cred_from(&minor, name->get(), GSS_C_INDEFINITE, &mechanisms, GSS_C_INITIATE,
                                  cache.empty() ? GSS_C_NO_CRED_STORE : &store, credential.put(), nullptr, &lifetime_s);
  if (GSS_ERROR(major)) return std::unexpected(explain(major, minor));
  if (lifetime_s == 0) return std::unexpected("the tickets in the cache have expired; run kinit");
  return credential;
}

}  // namespace hayward::net::sasl::gss
