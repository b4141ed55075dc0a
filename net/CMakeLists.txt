# The network: listeners, connections, frames and request headers, and connections to other controllers.
find_package(OpenSSL 3 REQUIRED)
hayward_library(hayward_net DIRS wire system tls sasl inbound outbound
                LINKS hayward_core hayward_driver hayward_ring OpenSSL::SSL ${CMAKE_DL_LIBS})
target_compile_definitions(hayward_net PRIVATE HAYWARD_VERSION="${PROJECT_VERSION}")

# The process loads libcurl at run time, when it first needs it (see http_client.cc). So the build uses only the
# headers.
find_package(CURL REQUIRED)
hayward_library(hayward_http_client DIRS system/http_client LINKS ${CMAKE_DL_LIBS})
target_include_directories(hayward_http_client PRIVATE ${CURL_INCLUDE_DIRS})

# Login methods that need a third party: an identity provider, or Kerberos.
find_package(simdjson REQUIRED)
find_path(GSSAPI gssapi/gssapi_krb5.h REQUIRED)  # the build uses only the headers, as for libcurl
hayward_library(hayward_oauth DIRS sasl/oauth LINKS hayward_net hayward_http_client simdjson::simdjson)
hayward_library(hayward_kerberos DIRS sasl/kerberos LINKS hayward_net ${CMAKE_DL_LIBS})
