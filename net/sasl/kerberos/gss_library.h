// The functions of libgssapi_krb5 that gssapi.cc needs, and classes that own its objects. The library is loaded at run
// time.
// Owner: net/sasl/kerberos. Runs on any thread.
#pragma once

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>

#include <expected>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "schemas/runtime/bytes.h"

namespace hayward::net::sasl::gss {

// The functions of libgssapi_krb5.
struct Library {
  decltype(&gss_acquire_cred_from) acquire_cred_from = nullptr;
  decltype(&gss_release_cred) release_cred = nullptr;
  decltype(&gss_import_name) import_name = nullptr;
  decltype(&gss_display_name) display_name = nullptr;
  decltype(&gss_release_name) release_name = nullptr;
  decltype(&gss_accept_sec_context) accept_sec_context = nullptr;
  decltype(&gss_init_sec_context) init_sec_context = nullptr;
  decltype(&gss_delete_sec_context) delete_sec_context = nullptr;
  decltype(&gss_wrap) wrap = nullptr;
  decltype(&gss_unwrap) unwrap = nullptr;
  decltype(&gss_display_status) display_status = nullptr;
  decltype(&gss_release_buffer) release_buffer = nullptr;
  std::string error;  // "" when all functions were found
};

// The first call loads the library.
const Library& library();

// The object identifiers of two types of names, and of the Kerberos mechanism.
extern gss_OID_desc host_based_name, principal_name, kerberos;

// Owns an object of the library, and frees it with `release`, one of the functions in Library.
template <class Object, auto release>
class Owned {
 public:
  Owned() = default;
  Owned(Owned&& other) noexcept : object_(std::exchange(other.object_, nullptr)) {}
  Owned& operator=(Owned&&) = delete;
  ~Owned() {
    OM_uint32 minor = 0;
    if (object_ == nullptr) return;
    if constexpr (std::is_same_v<Object, gss_ctx_id_t>) (library().*release)(&minor, &object_, nullptr);
    else (library().*release)(&minor, &object_);
  }
  Object get() const { return object_; }
  Object* put() { return &object_; }

 private:
  Object object_ = nullptr;
};
using Name = Owned<gss_name_t, &Library::release_name>;
using Credential = Owned<gss_cred_id_t, &Library::release_cred>;
using Context = Owned<gss_ctx_id_t, &Library::delete_sec_context>;

class Text {
 public:
  Text() = default;
  Text(const Text&) = delete;
  Text& operator=(const Text&) = delete;
  ~Text() {
    OM_uint32 minor = 0;
    library().release_buffer(&minor, &buffer_);
  }
  gss_buffer_t put() { return &buffer_; }
  Bytes bytes() const { return {static_cast<const std::byte*>(buffer_.value), buffer_.length}; }
  Buffer copy() const { return {bytes().begin(), bytes().end()}; }

 private:
  gss_buffer_desc buffer_ = GSS_C_EMPTY_BUFFER;
};

inline gss_buffer_desc view(Bytes bytes) { return {bytes.size(), const_cast<std::byte*>(bytes.data())}; }

// The text of an error.
std::string explain(OM_uint32 major, OM_uint32 minor);

std::expected<Name, std::string> read_name(std::string_view text, gss_OID_desc& type);

// Gets the credential of `principal`. `key_tab` is the file with its keys; "": the default file. `usage` says whether
// the credential is for accepting clients or for our own logins.
std::expected<Credential, std::string> acquire(const std::string& principal, const std::string& key_tab,
                                               gss_cred_usage_t usage);
// Gets the credential from the tickets in `cache`. Empty texts stand for the default cache, and for its principal.
std::expected<Credential, std::string> acquire_cached(const std::string& principal, const std::string& cache);

}  // namespace hayward::net::sasl::gss
