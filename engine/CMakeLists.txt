# host/driver uses core, and core uses base. host/ring and host/shard do not use core. Only host/ring links liburing.
find_package(PkgConfig REQUIRED)
pkg_check_modules(LIBURING REQUIRED IMPORTED_TARGET liburing>=2.3)

find_package(OpenSSL 3 REQUIRED)
hayward_library(hayward_base PURE DIRS base LINKS hayward_runtime)
find_library(UNISTRING unistring REQUIRED)
target_link_libraries(hayward_base PRIVATE OpenSSL::Crypto ${UNISTRING})
find_library(PCRE2 pcre2-8 REQUIRED)  # evaluates Java's regular expressions
hayward_library(hayward_patterns PURE DIRS base/patterns LINKS hayward_base ${PCRE2})

# The core, from the lowest layer to the highest. tests/tidy checks the includes against the same order.
hayward_library(hayward_events PURE DIRS core LINKS hayward_base)
hayward_library(hayward_image RUNS_PER_PARTITION DIRS core/image LINKS hayward_events hayward_messages hayward_records hayward_batch)
hayward_library(hayward_authorizer PURE DIRS core/authorizer LINKS hayward_image)
hayward_library(hayward_raft PURE DIRS core/raft core/raft/state core/raft/roles core/raft/requests core/raft/voters
  core/raft/guards LINKS hayward_image)
hayward_library(hayward_shards PURE DIRS core/shards LINKS hayward_authorizer hayward_raft)
hayward_library(hayward_control PURE DIRS core/control/request core/control/configs core/control/partitions core/control/topics
  core/control/brokers core/control/security core/control/quorum LINKS hayward_authorizer hayward_raft hayward_patterns)
# Only one call goes to a higher layer: when the image replays a config, it asks control/ whether the key exists.
target_link_libraries(hayward_image INTERFACE hayward_control)
hayward_library(hayward_core PURE DIRS core/snapshots core/node core/node/brokers core/node/requests core/node/events
  core/node/download LINKS hayward_control hayward_shards)

hayward_library(hayward_ring PURE DIRS host/ring host/shard LINKS hayward_base)
target_link_libraries(hayward_ring PRIVATE PkgConfig::LIBURING)
hayward_library(hayward_driver DIRS host/driver LINKS hayward_shards hayward_ring)
