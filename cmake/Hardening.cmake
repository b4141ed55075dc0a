# The hardening flags of Debian (dpkg-buildflags with hardening=+all), and the bounds checks of the standard library.
# They are spelled out, so that every distribution gets them. Fortified calls need optimization, and hide errors from
# the sanitizers.
if(CMAKE_BUILD_TYPE MATCHES "Rel" AND NOT HAYWARD_SANITIZE)
  add_compile_options(-fPIE -fstack-protector-strong -fstack-clash-protection -Wformat -Werror=format-security
                      -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -D_GLIBCXX_ASSERTIONS)
  add_link_options(-pie LINKER:-z,relro,-z,now)
endif()
