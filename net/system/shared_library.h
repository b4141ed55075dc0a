// SharedLibrary: a library that is loaded when it is first needed. Most controllers never need libcurl or Kerberos.
// These depend on about 30 other libraries, so every start would take longer and need more memory if they were always
// loaded.
// Owner: the code that calls the library. The library is never unloaded.
#pragma once

#include <dlfcn.h>

#include <string>

namespace hayward::net {

class SharedLibrary {
 public:
  explicit SharedLibrary(const char* file) : handle_(dlopen(file, RTLD_NOW | RTLD_LOCAL)) {
    if (handle_ == nullptr) error_ = dlerror();
  }

  // Sets `function` to the function with this name.
  template <class Function>
  void find(const char* name, Function*& function) {
    if (!error_.empty()) return;
    function = reinterpret_cast<Function*>(dlsym(handle_, name));
    if (function == nullptr) error_ = dlerror();
  }

  // Says why the library or a function was not found. Empty if the library and all functions were found.
  const std::string& error() const { return error_; }

 private:
  void* handle_;
  std::string error_;
};

}  // namespace hayward::net
